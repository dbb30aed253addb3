//! Arbitration for the witness's vote, and recovery when a view loses that vote (QRM-3 to QRM-5;
//! reference sections 5.1 and 13). A view is one membership of the cluster; it is open once it
//! accepts updates.
//!
//! For example, two nodes and a witness disk have three votes, and the network between the nodes
//! fails. Each node installs a view of its own, which is one vote short, and arbitrates. Node 1
//! holds the reservation and defends it, so it has two votes and keeps quorum. Node 2 loses the
//! challenge and halts. Had node 1 lost power instead, node 2 would have won the disk.

use std::time::Duration;

use base::{Feature, NodeId, NodeSet, Notice, Outbox, QuorumModel, Timestamp, WitnessVerdict};

use super::{Configuration, Message, Output, Quorum, State, Tally, Timer};
use crate::Context;
use crate::witness::{Claim, Event, Input as WitnessInput, State as WitnessState};

/// The time within which another member must acquire a released witness that the view needs.
const VACANCY: Duration = Duration::from_secs(1);

/// Why this node arbitrates.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Arbitration {
    /// The given member requested the arbitration and waits for the result.
    For(NodeId),
    /// This node has lost the witness of its open view, and is the first to try again.
    Retry,
}

/// Returns the deadline of an arbitration that starts now (QuorumArbitrationTimeMax).
pub(super) fn deadline(cx: &Context<'_>) -> Timestamp {
    cx.now.mono + cx.facts.settings.quorum_arbitration_time_max
}

/// Claims the witness for the current view.
pub(super) fn acquire(cx: &Context<'_>, out: &mut Outbox<Output>) {
    let claim = if cx.facts.ready {
        Claim::OpenView
    } else {
        Claim::OpeningView
    };
    out.push(Output::Witness(WitnessInput::Acquire { claim }));
}

fn log_needed(Tally { have, needed, .. }: Tally, out: &mut Outbox<Output>) {
    out.push(Output::Notice(Notice::WitnessNeeded { have, needed }));
}

/// Returns the view's votes without the witness, if exactly one is missing.
fn one_short(cx: &Context<'_>) -> Option<Tally> {
    let tally = cx.facts.configuration().tally(cx.facts.members(), false);
    tally.is_one_short().then_some(tally)
}

impl Quorum {
    /// Returns whether this node has announced that it holds the witness.
    pub(super) fn holds(&self, cx: &Context<'_>) -> bool {
        self.holders.contains(cx.facts.me)
    }

    /// Tells the other members if this node has gained or lost the witness.
    pub(super) fn announce_holding(&mut self, cx: &Context<'_>, out: &mut Outbox<Output>) {
        self.set_holding(cx, cx.facts.holds_witness(), out);
    }

    /// Records whether this node holds the witness, and tells the others if that is new to them.
    pub(super) fn set_holding(&mut self, cx: &Context<'_>, held: bool, out: &mut Outbox<Output>) {
        let me = cx.facts.me;
        if held != self.holds(cx) {
            self.holders = if held {
                self.holders.with(me)
            } else {
                self.holders.without(me)
            };
            let to = cx.facts.members().without(me);
            let message = Message::WitnessHolder { held };
            out.push(Output::Send { to, message });
        }
    }

    /// Returns whether the view lacks quorum without the witness.
    pub(super) fn needs_witness(&self, cx: &Context<'_>) -> bool {
        self.forced.is_none() && cx.facts.needs_witness()
    }

    /// Returns whether the view's quorum depends on the witness's vote.
    fn rests_on_witness(&self, cx: &Context<'_>) -> bool {
        self.state == State::Held && self.needs_witness(cx)
    }

    /// Returns whether quorum depends on the witness and no member is known to hold it.
    pub(super) fn is_vacant(&self, cx: &Context<'_>) -> bool {
        self.holders.is_empty() && self.rests_on_witness(cx)
    }

    /// Returns whether the open view needs a witness that no member holds, or an eviction has
    /// removed a vote that the witness cannot replace. The regroup after the eviction ends such a
    /// view.
    pub(super) fn is_in_doubt(&self, cx: &Context<'_>) -> bool {
        let is_lost = || !Configuration::of(&cx.facts.settings).may_survive(cx.facts.members());
        self.rests_on_witness(cx) && (self.holders.is_empty() || is_lost())
    }

    /// Returns whether the view may arbitrate for the witness.
    ///
    /// The disk of the Disk Only model always qualifies, and so does any disk while a cluster
    /// forms. A failed witness qualifies as soon as a member holds it again, even before an update
    /// has recorded its recovery.
    pub(super) fn may_vote(&self, cx: &Context<'_>, forming: bool) -> bool {
        let settings = &cx.facts.settings;
        let is_out = if forming {
            let since = self.first_view_at.unwrap_or(cx.now.mono);
            settings.witness_failed && settings.witness.is_file() && !is_restart_due(cx, since)
        } else {
            self.witness_is_out && !self.witness_known_held(cx)
        };
        !is_out || settings.model == QuorumModel::DiskOnly
    }

    /// Records, for a new view, whether lost members may challenge for the quorum disk of 2003. A
    /// member that announced its stop is no challenger.
    pub(super) fn note_challengers(&mut self, cx: &Context<'_>) {
        let settings = &cx.facts.settings;
        let reports = cx.facts.reports();
        let members = reports.map(|(node, report)| (node, report.incarnation));
        let before = std::mem::replace(&mut self.members, members.collect());
        let challenges = |(node, incarnation)| {
            !self.members.contains_key(node)
                && cx.facts.knows(*node)
                && cx.facts.objects.leaving.get(node) != Some(incarnation)
        };
        if let Some(least) = settings.generation.defaults().quorum_arbitration_time_min
            && settings.model == QuorumModel::DiskOnly
            && before.iter().any(challenges)
        {
            self.contested_until = cx.now.mono + least;
        }
    }

    pub(super) fn await_witness(&mut self, cx: &Context<'_>) {
        self.state = State::ExpectWitness;
        self.timers.set(Timer::Arbitration, deadline(cx));
    }

    pub(super) fn await_holder(&mut self, cx: &Context<'_>) {
        self.timers.set(Timer::Vacancy, cx.now.mono + VACANCY);
    }

    /// Acquires the witness as the view's arbiter, the member chosen to arbitrate. The owner of a
    /// contested quorum disk wins only after the challengers have had QuorumArbitrationTimeMin.
    pub(super) fn asked_to_arbitrate(
        &mut self,
        cx: &Context<'_>,
        by: NodeId,
        tally: Tally,
        out: &mut Outbox<Output>,
    ) {
        if self.arbitration != Some(Arbitration::Retry) {
            self.arbitration = Some(Arbitration::For(by));
        }
        log_needed(tally, out);
        if cx.facts.unplugged && cx.facts.settings.nodes.len() > 1 {
            self.give_way(cx, out);
        } else if self.holds(cx) && cx.now.mono < self.contested_until {
            self.timers.set(Timer::Defence, self.contested_until);
        } else {
            acquire(cx, out);
        }
    }

    /// Lets a node with a link have the witness, because this one, of 2003, has none. A member
    /// releases the witness and challenges late, in case that no node has a link. Any other node
    /// forms no cluster.
    fn give_way(&mut self, cx: &Context<'_>, out: &mut Outbox<Output>) {
        out.push(Output::Witness(WitnessInput::Release));
        if cx.facts.active {
            let head_start = cx.facts.settings.disk_challenge_wait;
            self.timers.set(Timer::Defence, cx.now.mono + head_start);
        } else {
            self.answer(cx, Message::WitnessLost, out);
        }
    }

    pub(super) fn witness_event(
        &mut self,
        cx: &Context<'_>,
        event: Event,
        out: &mut Outbox<Output>,
    ) {
        let was_held = self.holds(cx);
        self.announce_holding(cx, out);
        match event {
            Event::Acquired => self.log_verdict(cx, WitnessVerdict::Won, out),
            Event::Reconciled { tag } => {
                // The database copy on a former witness disk names the new witness. After adopting
                // that copy, this node holds no valid witness, and the arbitration counts as lost.
                let won = self.holds(cx).then_some(Message::WitnessWon { tag });
                self.answer(cx, won.unwrap_or(Message::WitnessLost), out);
                self.reassess(cx, out);
            }
            Event::NotAcquired { unreachable } => {
                let verdict = if unreachable {
                    WitnessVerdict::Unreachable
                } else {
                    WitnessVerdict::Lost
                };
                self.log_verdict(cx, verdict, out);
                self.answer(cx, Message::WitnessLost, out);
            }
            Event::ReservationLost if was_held && self.ends_with_quorum_disk(cx) => {
                out.push(Output::Notice(Notice::WitnessFailed));
                out.push(Output::QuorumLost);
            }
            Event::ReservationLost | Event::Failed if was_held => {
                Self::log_failure(cx, out);
                if self.rests_on_witness(cx) {
                    self.retry(cx, out);
                }
                self.publish(cx, out);
            }
            Event::Releasing if self.rests_on_witness(cx) => self.await_holder(cx),
            Event::ReservationLost | Event::Failed | Event::Releasing => {}
            // If the view needs the witness and no other member acquires it soon, this one retries.
            Event::Released => {
                let arbitrates = self.arbitration.is_some() && !self.timers.is_set(Timer::Defence);
                if arbitrates || self.rests_on_witness(cx) {
                    self.await_holder(cx);
                }
                self.publish(cx, out);
            }
        }
    }

    /// Returns whether losing the disk's reservation halts this node immediately, as for the quorum
    /// disk of 2003. Later releases retry once.
    fn ends_with_quorum_disk(&self, cx: &Context<'_>) -> bool {
        let settings = &cx.facts.settings;
        let is_cluster = settings.model == QuorumModel::DiskOnly && self.forced.is_none();
        settings.generation.has(Feature::QuorumDevice) && is_cluster && cx.facts.active
    }

    fn answer(&mut self, cx: &Context<'_>, message: Message, out: &mut Outbox<Output>) {
        match (self.arbitration.take(), message) {
            (None, _) => {}
            (Some(Arbitration::For(node)), message) => {
                out.push(Output::Send {
                    to: NodeSet::one(node),
                    message,
                });
            }
            (Some(Arbitration::Retry), Message::WitnessWon { .. }) => self.regained(cx, out),
            (Some(Arbitration::Retry), _) => {
                self.pass_on(cx, out);
                self.publish(cx, out);
            }
        }
    }

    /// Tries to reacquire the witness that this node has lost in an open view.
    fn retry(&mut self, cx: &Context<'_>, out: &mut Outbox<Output>) {
        // Votes may have been added since, so that the witness is no longer enough.
        let Some(tally) = one_short(cx) else {
            return self.give_up(cx, out);
        };
        self.await_witness(cx);
        (self.arbitration, self.fresh) = (Some(Arbitration::Retry), None);
        self.tried = NodeSet::one(cx.facts.me);
        log_needed(tally, out);
        acquire(cx, out);
    }

    /// Returns whether this member has lost the witness of its open view and waits for others to
    /// try.
    pub(super) fn is_passing_on(&self) -> bool {
        let retries = self.arbitration == Some(Arbitration::Retry);
        self.state == State::ExpectWitness && !retries && !self.tried.is_empty()
    }

    /// Asks the next member to acquire the witness. The services halt only if no member succeeds in
    /// time. A member that has announced that it holds the witness is asked first, because all
    /// others would lose.
    pub(super) fn pass_on(&mut self, cx: &Context<'_>, out: &mut Outbox<Output>) {
        let untried = cx.facts.members().difference(self.tried);
        let next = untried
            .intersection(self.holders)
            .first()
            .or(untried.first());
        let Some((arbiter, tally)) = next.zip(one_short(cx)) else {
            return self.give_up(cx, out);
        };
        self.tried.insert(arbiter);
        let to = NodeSet::one(arbiter);
        let message = Message::Arbitrate { arbiter, tally };
        out.push(Output::Send { to, message });
    }

    /// Restores quorum after a member has reacquired the witness.
    pub(super) fn regained(&mut self, cx: &Context<'_>, out: &mut Outbox<Output>) {
        self.timers.clear(Timer::Arbitration);
        self.state = State::Held;
        self.publish(cx, out);
    }

    /// Retries the arbitration after no member has acquired the released witness in time.
    pub(super) fn still_vacant(&mut self, cx: &Context<'_>, out: &mut Outbox<Output>) {
        if self.arbitration.is_none() {
            // While the disk does not confirm the release, a node outside the view can take it.
            if cx.facts.witness.state == WitnessState::Releasing {
                self.set_holding(cx, false, out);
            }
            if self.is_vacant(cx) {
                self.retry(cx, out);
                self.publish(cx, out);
            }
        } else if let Some(tally) = one_short(cx) {
            log_needed(tally, out);
            acquire(cx, out);
        } else {
            self.answer(cx, Message::WitnessLost, out);
        }
    }
}

/// Returns whether nodes that form a cluster may try a witness share that is marked as failed.
///
/// No running cluster restarts the share, so they try it when all configured nodes are present, or
/// after WitnessRestartInterval. A node that has never been a member is not awaited. The interval
/// counts from the first view, because a node that only joins causes a new one every few seconds.
fn is_restart_due(cx: &Context<'_>, since: Timestamp) -> bool {
    let settings = &cx.facts.settings;
    let interval = settings.generation.defaults().witness_restart_interval;
    let not_awaited = cx.facts.members().union(settings.newcomers);
    settings.configured().is_subset(not_awaited) || cx.now.mono.since(since) >= interval
}
