//! The two-phase commit of one global update.
//!
//! The member with the lock (`token`) sends `Prepare` to all members, and `Commit` once enough have
//! prepared the update. A proposal without changes is a claim: its proposer is told when it has the
//! lock, and only then computes them.

use std::sync::Arc;

use base::{NodeId, NodeSet, Outbox, UpdateKey};

use super::{Gum, Message, Output, Phase, Ticket, Timer};
use crate::Context;
use crate::database::{Change, Update};
use crate::settings::votes::Configuration;

/// The update that this node is sending.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Current {
    pub(super) ticket: Ticket,
    pub(super) number: u64,
    /// The members that have prepared the update durably.
    pub(super) agreed: NodeSet,
    /// Whether enough members have prepared it and `Commit` was sent.
    committed: bool,
}

impl Gum {
    /// Starts the next proposal. This node must hold the lock.
    pub(super) fn begin(&mut self, cx: &Context<'_>, out: &mut Outbox<Output>) {
        let Some(token) = &self.token else {
            return;
        };
        match self.proposals.front() {
            None => return,
            // With majority commits, a slow member may get the lock before it has applied the last
            // update.
            Some((_, None)) if cx.facts.applied + 1 < token.next => return,
            Some(_) => {}
        }
        match self.proposals.pop_front() {
            Some((ticket, Some(changes))) => self.send(cx, ticket, changes, out),
            Some((ticket, None)) => {
                self.claimed = Some(ticket);
                out.push(Output::Locked { ticket });
            }
            None => {}
        }
    }

    /// Sends the changes of a claim, which is a proposal whose changes were computed under the
    /// lock. Completes the proposal at once if there are none.
    pub(super) fn worked_out(
        &mut self,
        cx: &Context<'_>,
        ticket: Ticket,
        changes: Vec<Change>,
        out: &mut Outbox<Output>,
    ) {
        if !changes.is_empty() {
            return self.send(cx, ticket, changes, out);
        }
        let result = Ok(cx.facts.tag);
        out.push(Output::Done { ticket, result });
        self.proceed(cx, out);
    }

    fn send(
        &mut self,
        cx: &Context<'_>,
        ticket: Ticket,
        changes: Vec<Change>,
        out: &mut Outbox<Output>,
    ) {
        let Some(token) = &mut self.token else {
            return;
        };
        let number = token.next;
        token.next += 1;
        let mine = self
            .lock_requests
            .get(&cx.facts.me)
            .copied()
            .unwrap_or_default();
        token.served.insert(cx.facts.me, mine);
        self.current = Some(Current {
            ticket,
            number,
            agreed: NodeSet::EMPTY,
            committed: false,
        });
        self.arm(cx);
        let key = UpdateKey {
            number,
            epoch: cx.facts.synchronised.epoch,
            sender: cx.facts.me,
        };
        let update = Update {
            key,
            tag_epoch: cx.facts.tag.next_epoch,
            changes: Arc::new(changes),
        };
        Self::to_all(cx, Message::Prepare { update }, out);
    }

    pub(super) fn prepare(
        &mut self,
        cx: &Context<'_>,
        from: NodeId,
        update: Update,
        out: &mut Outbox<Output>,
    ) {
        if update.key.number > due(cx) {
            // A majority committed the earlier updates before this member received them.
            if self.ahead.len() < super::EARLY_MAX {
                self.ahead.insert(update.key.number, (from, update));
            }
            return;
        }
        self.asked.insert(update.key.number, from);
        if self.token.is_none() {
            out.push(Output::Publish {
                ready: true,
                lock_owner: Some(from),
            });
        }
        out.push(Output::Prepare { update });
    }

    /// Prepares an update that arrived out of order, once it is next.
    pub(super) fn catch_up(&mut self, cx: &Context<'_>, out: &mut Outbox<Output>) {
        if let Some((from, update)) = self.ahead.remove(&due(cx)) {
            self.prepare(cx, from, update, out);
        }
    }

    /// Counts a member's acknowledgement, and sends `Commit` when there are enough.
    pub(super) fn agreed(
        &mut self,
        cx: &Context<'_>,
        from: NodeId,
        number: u64,
        out: &mut Outbox<Output>,
    ) {
        let Some(current) = self
            .current
            .as_mut()
            .filter(|current| current.number == number)
        else {
            return;
        };
        current.agreed.insert(from);
        let members = cx.facts.members();
        let agreed = current.agreed;
        if !current.committed && Configuration::of(&cx.facts.settings).can_commit(members, agreed) {
            current.committed = true;
            self.timers.clear(Timer::Reply);
            Self::to_all(cx, Message::Commit { number }, out);
        }
    }

    /// Completes the proposal that waited for this update, or opens the new membership for updates
    /// if that waited for it.
    pub(super) fn applied(&mut self, cx: &Context<'_>, update: &Update, out: &mut Outbox<Output>) {
        let number = update.key.number;
        if self.phase == (Phase::ExpectLast { number }) {
            self.opened(cx, out);
            return;
        }
        if let Some(current) = self.current.take_if(|current| current.number == number) {
            out.push(Output::Done {
                ticket: current.ticket,
                result: Ok(cx.facts.tag),
            });
            self.proceed(cx, out);
        }
    }
}

/// Returns the number of the update that this member can prepare next.
fn due(cx: &Context<'_>) -> u64 {
    let agreed = cx.facts.prepared.as_ref().map(|update| update.key.number);
    agreed.unwrap_or(cx.facts.applied).max(cx.facts.applied) + 1
}
