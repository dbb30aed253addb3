//! The global update manager, which applies updates atomically and in one order on all members
//! (GUM-1 to GUM-13).
//!
//! When a new view (membership) has quorum, the manager first synchronises all members to the
//! database replica of one member, the source. The view is then open, and only the holder of the
//! lock sends updates, by two-phase commit. The lock is a token: requests go to all members, and
//! the holder passes it on with the queue of waiting members (after Suzuki and Kasami), so no
//! member starves.
//!
//! For example, node 1 holds the lock and sends `Prepare` to nodes 1, 2 and 3. Each logs the update
//! and replies `Prepared`, and only then does node 1 send `Commit`. If node 3 does not reply in
//! time, it is removed from the membership. If node 1 fails between the two phases, the next view's
//! source carries the prepared update in its snapshot, and nodes 2 and 3 both commit it.
//!
//! DatabaseReadWriteMode may let a majority commit. It must be a majority both of the members and
//! of the nodes' votes, so that every later view with quorum has a member that prepared the update.
//! Slower members catch up in order.
//!
//! The manager publishes `ready` and the lock owner. The database manager stores the data.

mod lock;
mod messages;
mod source;
mod synchronise;
#[cfg(test)]
mod tests;
mod update;

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use base::limits::PROPOSALS_MAX;
use base::{Manager, NodeId, NodeSet, Outbox, QuorumState, Timers, Timestamp};

pub use messages::{Failure, Input, Message, Output, Ticket};
pub use source::{Own, choose_source};

use crate::Context;
use crate::database::{Change, Snapshot, Update};
use crate::membership::{Standing, View};
use lock::Token;
use update::Current;

/// The largest number of messages that wait for this member's view to open.
const EARLY_MAX: usize = 4_096;

/// This member's progress in the current view.
#[derive(Clone, Debug, PartialEq, Eq, Default)]
enum Phase {
    /// No view, or no quorum in it.
    #[default]
    Closed,
    /// In a regroup, this node has promised to join another view. It ignores the old view, even if
    /// that has quorum, because further updates would falsify the replica state that it reported.
    Promised,
    /// The view has quorum; waiting for `node` to report its replica after reconciling with the
    /// witness.
    ExpectReconciled { node: NodeId },
    /// This node is the source (the member whose replica the others copy) of a cluster about to
    /// form, and waits for the new epoch to be durable.
    ExpectEpoch,
    /// Waiting for the source's snapshot.
    ExpectSnapshot,
    /// Waiting for the snapshot to be durable.
    ExpectInstalled,
    /// Waiting for all other members to install the snapshot.
    ExpectOpen,
    /// Waiting for the snapshot's prepared update to be applied.
    ExpectLast { number: u64 },
    /// Updates flow.
    Open,
}

base::timers! {
    enum Timer {
        Reply,
    }
}

/// The manager's state.
#[derive(Clone, Debug, Default)]
pub struct Gum {
    phase: Phase,
    source: Option<NodeId>,
    /// As source: number of the synchronisation.
    number: u64,
    formed: bool,
    /// The view has quorum by ForceQuorum.
    forced: bool,
    /// As source: members that are not synchronised yet.
    awaiting: NodeSet,
    /// Messages that arrived before this member was ready for them.
    early: VecDeque<(NodeId, Message)>,
    /// The lock, while this node holds it.
    token: Option<Token>,
    /// How many requests for the lock each member has made in this view.
    lock_requests: BTreeMap<NodeId, u64>,
    /// Whether this node is waiting for the lock.
    requesting: bool,
    /// This node's queued proposals. The changes are `None` for a claim, whose changes are computed
    /// under the lock.
    proposals: VecDeque<(Ticket, Option<Vec<Change>>)>,
    /// The claim whose changes are being computed while this node holds the lock.
    claimed: Option<Ticket>,
    current: Option<Current>,
    /// The sender of each update that the local database is preparing.
    asked: BTreeMap<u64, NodeId>,
    /// Updates that arrived out of order.
    ahead: BTreeMap<u64, (NodeId, Update)>,
    /// The highest update number that this member knows to be committed.
    committed: u64,
    /// Prepared updates that are not acknowledged while the view's quorum is in doubt.
    withheld: BTreeSet<u64>,
    timers: Timers<Timer, { Timer::COUNT }>,
}

impl Gum {
    fn view<'a>(cx: &Context<'a>) -> Option<&'a View> {
        cx.facts.view.as_deref()
    }

    fn to_all(cx: &Context<'_>, message: Message, out: &mut Outbox<Output>) {
        out.push(Output::Send {
            to: cx.facts.members(),
            message,
        });
    }

    fn arm(&mut self, cx: &Context<'_>) {
        let timeout = cx.facts.settings.generation.defaults().update_reply_timeout;
        self.timers.set(Timer::Reply, cx.now.mono + timeout);
    }

    /// Closes the view and fails its pending proposals.
    fn close(&mut self, phase: Phase, out: &mut Outbox<Output>) {
        let current = self.current.take();
        let sent = current.map(|current| (current.ticket, Failure::ViewChanged));
        let unsent = self.proposals.drain(..).map(|(ticket, _)| ticket);
        let unsent = self.claimed.take().into_iter().chain(unsent);
        let unsent = unsent.map(|ticket| (ticket, Failure::NotReady));
        for (ticket, failure) in sent.into_iter().chain(unsent) {
            out.push(Output::Done {
                ticket,
                result: Err(failure),
            });
        }
        if !matches!(self.phase, Phase::Closed | Phase::Promised) {
            out.push(Output::Publish {
                ready: false,
                lock_owner: None,
            });
        }
        *self = Self {
            phase,
            ..Self::default()
        };
    }

    fn propose(
        &mut self,
        cx: &Context<'_>,
        ticket: Ticket,
        changes: Option<Vec<Change>>,
        out: &mut Outbox<Output>,
    ) {
        let changes = match changes {
            Some(changes) if self.claimed == Some(ticket) => {
                self.claimed = None;
                return self.worked_out(cx, ticket, changes, out);
            }
            other => other,
        };
        let failure = match self.phase {
            Phase::Open if self.proposals.len() < PROPOSALS_MAX => None,
            Phase::Open => Some(Failure::Busy),
            _ => Some(Failure::NotReady),
        };
        match failure {
            Some(failure) => out.push(Output::Done {
                ticket,
                result: Err(failure),
            }),
            None => {
                self.proposals.push_back((ticket, changes));
                self.proceed(cx, out);
            }
        }
    }

    /// Acknowledges the prepared updates, unless the view is arbitrating for its witness. Another
    /// partition may win the witness and continue without this view.
    fn agree(&mut self, cx: &Context<'_>, out: &mut Outbox<Output>) {
        if cx.facts.quorum == QuorumState::Arbitrating {
            return;
        }
        for number in std::mem::take(&mut self.withheld) {
            if let Some(sender) = self.asked.remove(&number) {
                out.push(Output::Send {
                    to: NodeSet::one(sender),
                    message: Message::Prepared { number },
                });
            }
        }
    }

    fn message(
        &mut self,
        cx: &Context<'_>,
        from: NodeId,
        message: Message,
        out: &mut Outbox<Output>,
    ) {
        if self.phase == Phase::Promised {
            return;
        }
        if !self.is_ready_for(&message) {
            // Correct members stay far below the bound. Messages beyond it are dropped.
            if self.early.len() < EARLY_MAX {
                self.early.push_back((from, message));
            }
            return;
        }
        match message {
            Message::Reconciled { standing } => {
                self.choose_source(cx, Some((from, standing)), out);
                self.replay(cx, out);
            }
            Message::Synchronise { snapshot } => self.snapshot(from, snapshot, out),
            Message::Synchronised => self.synchronised(cx, from, out),
            Message::Open { next } => self.open(cx, next, out),
            Message::LockWanted { request } => self.wanted(cx, from, request, out),
            Message::Lock {
                served,
                waiting,
                next,
            } => {
                self.locked(
                    cx,
                    Token {
                        served,
                        waiting: waiting.into(),
                        next,
                    },
                    out,
                );
            }
            Message::Prepare { update } => self.prepare(cx, from, update, out),
            Message::Prepared { number } => self.agreed(cx, from, number, out),
            Message::Commit { number } => {
                self.committed = self.committed.max(number);
                out.push(Output::Commit { number });
            }
        }
    }

    /// Returns whether the current phase can handle `message`.
    fn is_ready_for(&self, message: &Message) -> bool {
        match message {
            Message::Reconciled { .. } => matches!(self.phase, Phase::ExpectReconciled { .. }),
            // The source sends a second snapshot to give the prepared update this view's epoch.
            Message::Synchronise { .. } => {
                matches!(self.phase, Phase::ExpectSnapshot | Phase::ExpectOpen)
            }
            Message::Synchronised => !self.awaiting.is_empty(),
            Message::Open { .. } => self.phase == Phase::ExpectOpen,
            _ => self.phase == Phase::Open,
        }
    }

    /// Handles the queued messages that the current phase accepts, in order of arrival.
    fn replay(&mut self, cx: &Context<'_>, out: &mut Outbox<Output>) {
        while let Some(place) = self.early.iter().position(|(_, m)| self.is_ready_for(m)) {
            if let Some((from, message)) = self.early.remove(place) {
                self.message(cx, from, message, out);
            }
        }
    }
}

impl Manager for Gum {
    type Context<'a> = Context<'a>;
    type Input = Input;
    type Output = Output;

    fn handle(&mut self, cx: &mut Context<'_>, input: Input, out: &mut Outbox<Output>) {
        match input {
            Input::Propose { ticket, changes } => self.propose(cx, ticket, Some(changes), out),
            Input::Claim { ticket } => self.propose(cx, ticket, None, out),
            Input::Message { from, message } => self.message(cx, from, message, out),
            Input::Promised => self.close(Phase::Promised, out),
            Input::ViewInstalled => self.close(Phase::Closed, out),
            Input::QuorumHeld { witness, forced } => {
                self.forced = forced;
                self.quorate(cx, witness.map(|(node, _)| node), out);
            }
            Input::Prepared { number } => {
                self.withheld.insert(number);
                self.agree(cx, out);
                if number <= self.committed {
                    out.push(Output::Commit { number });
                }
                self.catch_up(cx, out);
            }
            Input::QuorumChanged => self.agree(cx, out),
            Input::Applied { update } => {
                self.applied(cx, &update, out);
                self.catch_up(cx, out);
                // A claim may have been waiting for this update to be applied.
                if matches!(self.proposals.front(), Some((_, None))) {
                    self.proceed(cx, out);
                }
            }
            Input::Installed => self.installed(cx, out),
        }
    }

    #[inline]
    fn deadline(&self) -> Option<Timestamp> {
        self.timers.deadline()
    }

    fn expire(&mut self, cx: &mut Context<'_>, out: &mut Outbox<Output>) {
        while let Some(Timer::Reply) = self.timers.pop_due(cx.now.mono) {
            let agreed = self.current.as_ref().map(|current| current.agreed);
            let silent = agreed.map_or(self.awaiting, |nodes| cx.facts.members().difference(nodes));
            let nodes = silent.without(cx.facts.me);
            if !nodes.is_empty() {
                out.push(Output::Remove { nodes });
            }
            self.arm(cx);
        }
    }

    fn check(&self, cx: &Context<'_>) {
        assert!(
            self.current.is_none() || self.token.is_some(),
            "an update without the lock"
        );
        assert!(
            self.claimed.is_none() || (self.token.is_some() && self.current.is_none()),
            "changes are worked out without the lock"
        );
        assert!(
            self.phase == Phase::Open || self.token.is_none(),
            "the lock in a closed view"
        );
        let closed = matches!(self.phase, Phase::Closed | Phase::Promised);
        assert!(closed || cx.facts.view.is_some());
    }
}
