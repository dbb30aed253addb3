//! One update: agreed to by everybody, then applied by everybody.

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
    /// Members that have agreed durably.
    pub(super) agreed: NodeSet,
    /// Enough have.
    committed: bool,
}

impl Gum {
    /// Sends the next proposal; the lock is here.
    pub(super) fn begin(&mut self, cx: &Context<'_>, out: &mut Outbox<Output>) {
        let Some(token) = &self.token else {
            return;
        };
        match self.proposals.front() {
            None => return,
            // Members that are slower than a majority may have the lock before the last update.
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

    /// The changes of a claimed proposal are known; there may be none.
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

    /// The lock owner asks this member to agree.
    pub(super) fn prepare(
        &mut self,
        cx: &Context<'_>,
        from: NodeId,
        update: Update,
        out: &mut Outbox<Output>,
    ) {
        if update.key.number > due(cx) {
            // Others were faster with the ones before: their agreement was enough.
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

    /// Takes up what had come too early, once it is due.
    pub(super) fn catch_up(&mut self, cx: &Context<'_>, out: &mut Outbox<Output>) {
        if let Some((from, update)) = self.ahead.remove(&due(cx)) {
            self.prepare(cx, from, update, out);
        }
    }

    /// A member has agreed.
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
        let (members, agreed) = (cx.facts.members(), current.agreed);
        if !current.committed && Configuration::of(&cx.facts.settings).can_commit(members, agreed) {
            current.committed = true;
            self.timers.clear(Timer::Reply);
            Self::to_all(cx, Message::Commit { number }, out);
        }
    }

    /// An update is applied here.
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

/// The number of the update that this member can agree to next.
fn due(cx: &Context<'_>) -> u64 {
    let agreed = cx.facts.prepared.as_ref().map(|update| update.key.number);
    agreed.unwrap_or(cx.facts.applied).max(cx.facts.applied) + 1
}
