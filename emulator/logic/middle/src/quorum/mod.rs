//! The quorum manager, which decides whether each view (membership) has quorum (QRM-1 to QRM-12).
//!
//! One member, the decider, counts the votes by the quorum model: the member whose database replica
//! the others copy, because it has the newest settings. If exactly one vote is missing, it asks one
//! member, the arbiter, to acquire the witness. Active members of a view without quorum halt; other
//! nodes keep looking for a cluster. Once the view is open for updates, one member adjusts the
//! dynamic weights (reference section 4.2).
//!
//! A witness whose resource has failed or is kept offline has no vote until it is online again
//! (section 13). The database records this, so nodes that form a cluster do not use a failed share
//! before a retry is due. They may use a failed disk, because it has a copy of the database. Server
//! 2003 always tries the witness.
//!
//! ForceQuorum replaces missing votes until there are enough, and no weight is adjusted meanwhile
//! (reference section 4.3).
//!
//! The manager publishes the quorum state and the tally. The witness manager holds the witness, and
//! membership decides which nodes may form a cluster.

mod arbitration;
mod decision;
mod failures;
mod forced;
mod leave;
mod messages;
#[cfg(test)]
mod tests;
mod updates;
mod weights;

use std::collections::{BTreeMap, BTreeSet};

use base::{
    Diagnostic, Feature, Incarnation, Manager, NodeId, NodeSet, Notice, Outbox, PaxosTag,
    QuorumState, ServiceEvent, Timers, Timestamp,
};

pub use crate::settings::votes::{Configuration, Tally, Vote, WitnessId};
pub use decision::{Decision, WitnessVote, decide};
pub use messages::{Input, Message, Output};
pub use weights::adjust;

use crate::Context;
use crate::membership::View;
use crate::witness::Input as WitnessInput;
use arbitration::Arbitration;

/// The progress of the decision for the current view.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default)]
enum State {
    /// No view, or a view without quorum.
    #[default]
    Absent,
    /// Waiting for the decider's count.
    ExpectDecision,
    /// Waiting for the arbiter's answer.
    ExpectWitness,
    /// The view has quorum.
    Held,
}

base::timers! {
    enum Timer {
        /// The timeout of an arbitration (QuorumArbitrationTimeMax).
        Arbitration,
        /// A node that could not form a cluster tries again.
        Retry,
        /// The deadline for another member to acquire the witness that this node released.
        Vacancy,
        /// The timeout of a stopping node's handover of its vote.
        Leave,
        /// The owner of the quorum disk has waited out QuorumArbitrationTimeMin, or an unplugged
        /// node the head start of the others.
        Defence,
    }
}

/// The manager's state.
#[derive(Clone, Debug, Default)]
pub struct Quorum {
    state: State,
    /// The reason for this node's current arbitration.
    arbitration: Option<Arbitration>,
    /// After this node has lost the witness of its open view: the members that have tried for it.
    tried: NodeSet,
    /// The witness resource has failed or is kept offline.
    witness_is_out: bool,
    /// The members that have announced that they hold the witness, this node included.
    holders: NodeSet,
    /// The arbiter that won the witness for this view, and the tag of its reconciled replica.
    fresh: Option<(NodeId, PaxosTag)>,
    /// The nodes named when quorum was forced, while the view depends on that.
    forced: Option<NodeSet>,
    tally: Option<Tally>,
    /// The last logged tally with which no cluster could form.
    unformed: Option<Tally>,
    /// When this incarnation got its first view.
    first_view_at: Option<Timestamp>,
    /// The witness of the settings as last seen, to notice a change.
    last_witness: Option<WitnessId>,
    /// Whether votes changed since the weights were last checked. Two nodes that stop at the same
    /// time each hand over their vote as if the other stayed.
    stale: bool,
    /// This node is stopping.
    leaving: bool,
    /// The events about failed formation that this incarnation has logged.
    failures: BTreeSet<ServiceEvent>,
    /// The members of the last view, with their incarnations.
    members: BTreeMap<NodeId, Incarnation>,
    /// Until when a member that was lost may challenge the quorum disk.
    contested_until: Timestamp,
    timers: Timers<Timer, { Timer::COUNT }>,
}

impl Quorum {
    /// Returns the latest vote count.
    #[must_use]
    pub fn tally(&self) -> Option<Tally> {
        self.tally
    }

    fn view<'a>(cx: &Context<'a>) -> Option<&'a View> {
        cx.facts.view.as_deref()
    }

    fn publish(&mut self, cx: &Context<'_>, out: &mut Outbox<Output>) {
        let state = match self.state {
            State::Absent | State::ExpectDecision => QuorumState::Absent,
            State::ExpectWitness => QuorumState::Arbitrating,
            State::Held if self.is_in_doubt(cx) => QuorumState::Arbitrating,
            State::Held => QuorumState::Held,
        };
        if self.state == State::Held {
            let tally = self.votes_present(cx);
            let before = self.tally.replace(tally);
            // Log a changed total of votes, as after an adjustment to the membership or the
            // witness, like the count of a new view.
            if tally.has_quorum() && before.is_some_and(|it| it.total != tally.total) {
                out.push(Output::Notice(self.counted(tally, true)));
            }
        }
        out.push(Output::Publish { state });
    }

    /// Returns the tally to report. It excludes a prepared change, which may never be committed.
    fn votes_present(&self, cx: &Context<'_>) -> Tally {
        let committed = Configuration::of(&cx.facts.settings);
        committed.tally(cx.facts.members(), self.witness_known_held(cx))
    }

    /// Returns whether any member is known to hold the witness.
    fn witness_known_held(&self, cx: &Context<'_>) -> bool {
        !self.holders.is_empty() || self.fresh.is_some_and(|(node, _)| node != cx.facts.me)
    }

    fn view_installed(&mut self, cx: &Context<'_>, out: &mut Outbox<Output>) {
        let held = self.holds(cx);
        let reports = cx.facts.reports();
        let holders = reports.filter(|(_, report)| report.holds_witness);
        self.holders = holders.map(|(node, _)| node).collect();
        // This node may have gained or lost the witness since its report in the regroup, and has
        // told only the members of its old view.
        self.set_holding(cx, held, out);
        self.note_challengers(cx);
        self.consider(cx, out);
    }

    /// Updates the quorum state after the votes or the witness's holders have changed.
    fn reassess(&mut self, cx: &Context<'_>, out: &mut Outbox<Output>) {
        self.unforce(cx, out);
        if self.state == State::Held {
            self.publish(cx, out);
        }
    }

    fn settings_changed(&mut self, cx: &Context<'_>, out: &mut Outbox<Output>) {
        self.stale = true;
        if self.state == State::ExpectWitness && !self.needs_witness(cx) {
            self.give_up(cx, out);
        }
        let witness = cx.facts.settings.witness_id();
        if self
            .last_witness
            .replace(witness)
            .is_some_and(|last| last != witness)
        {
            // Keep the others' announcements, because they may already hold the new witness.
            self.announce_holding(cx, out);
            self.fresh = None;
        } else if cx.facts.quorum == QuorumState::Held
            && self.is_vacant(cx)
            && cx.facts.members().first() == Some(cx.facts.me)
        {
            // The witness was released before the view needed it, so no timer waits for a new
            // holder.
            self.await_holder(cx);
        }
        self.reassess(cx, out);
    }

    /// Starts or restarts the decision for the current view. The known holders of the witness are
    /// kept.
    fn consider(&mut self, cx: &Context<'_>, out: &mut Outbox<Output>) {
        self.first_view_at.get_or_insert(cx.now.mono);
        self.timers = Timers::default();
        self.left(out);
        self.arbitration = None;
        self.tried = NodeSet::EMPTY;
        self.fresh = None;
        self.forced = None;
        self.state = State::ExpectDecision;
        if Self::view(cx).is_some_and(|view| view.source(None) == cx.facts.me) {
            self.decide(cx, out);
        }
        self.publish(cx, out);
    }

    fn retry_forming(&mut self, cx: &Context<'_>, out: &mut Outbox<Output>) {
        if self.state == State::Absent {
            self.tell_not_formed(cx, out);
            self.consider(cx, out);
        }
    }

    /// As decider: counts the votes, and arbitrates for the witness if exactly one is missing. A
    /// node without a link decides nothing; the return of a link brings a new view.
    fn decide(&mut self, cx: &Context<'_>, out: &mut Outbox<Output>) {
        let Some(view) = Self::view(cx) else { return };
        if cx.facts.awaits_link() {
            // A member keeps the witness for the moment that its service has left.
            if !cx.facts.active {
                out.push(Output::Witness(WitnessInput::Release));
            }
            return;
        }
        let witness = match self.fresh {
            Some(_) => WitnessVote::Won,
            None if self.may_vote(cx, view.active().is_empty()) => WitnessVote::Untried,
            None => WitnessVote::OutOfService,
        };
        match decide(view, &cx.facts.settings, &cx.facts.configuration(), witness) {
            Decision::Counted(tally) => self.announce(view, tally, tally.has_quorum(), out),
            Decision::Forced { tally, held } => {
                self.forced = view.forced();
                self.announce(view, tally, held, out);
            }
            Decision::Arbitrate { tally, holder } => {
                self.await_witness(cx);
                let arbiter = holder.unwrap_or(cx.facts.me);
                out.push(Output::Send {
                    to: view.members,
                    message: Message::Arbitrate { arbiter, tally },
                });
            }
        }
    }

    fn announce(&mut self, view: &View, tally: Tally, held: bool, out: &mut Outbox<Output>) {
        self.timers.clear(Timer::Arbitration);
        self.state = State::ExpectDecision;
        let to = view.members;
        let message = self.decision(tally, held);
        out.push(Output::Send { to, message });
    }

    fn decision(&self, tally: Tally, held: bool) -> Message {
        let fresh = self.fresh;
        let forced = self.forced;
        Message::Decision {
            tally,
            held,
            fresh,
            forced,
        }
    }

    fn message(
        &mut self,
        cx: &mut Context<'_>,
        from: NodeId,
        message: Message,
        out: &mut Outbox<Output>,
    ) {
        match message {
            Message::Arbitrate { arbiter, tally } => {
                out.push(Output::Arbitrating);
                if arbiter == cx.facts.me {
                    // Run this node's own retry at forming a cluster now. If the retry came just
                    // after the decider's, it would discard the decider's request to arbitrate.
                    if self.timers.is_set(Timer::Retry) {
                        self.retry_forming(cx, out);
                    }
                    self.asked_to_arbitrate(cx, from, tally, out);
                }
            }
            Message::WitnessWon { .. } if self.is_passing_on() => self.regained(cx, out),
            Message::WitnessLost if self.is_passing_on() => self.pass_on(cx, out),
            Message::WitnessWon { tag } if self.state == State::ExpectWitness => {
                self.fresh = Some((from, tag));
                self.decide(cx, out);
            }
            Message::WitnessLost if self.state == State::ExpectWitness => self.give_up(cx, out),
            Message::WitnessWon { .. } | Message::WitnessLost => {}
            Message::WitnessHolder { held } => {
                if held {
                    self.holders.insert(from);
                    self.timers.clear(Timer::Vacancy);
                } else {
                    self.holders.remove(from);
                }
                self.reassess(cx, out);
            }
            Message::Decision {
                tally,
                held,
                fresh,
                forced,
            } => {
                self.fresh = fresh;
                self.forced = forced;
                self.decided(cx, tally, held, out);
            }
        }
    }

    /// As decider: decides without the witness, which is unavailable or no longer needed. The votes
    /// are counted again, because the previous view's last update may have been applied since.
    fn give_up(&mut self, cx: &Context<'_>, out: &mut Outbox<Output>) {
        if let Some(view) = Self::view(cx) {
            let tally = cx.facts.configuration().tally(view.members, false);
            self.announce(view, tally, tally.has_quorum(), out);
        }
    }

    fn decided(
        &mut self,
        cx: &mut Context<'_>,
        tally: Tally,
        held: bool,
        out: &mut Outbox<Output>,
    ) {
        // The decision counts the witness only if its vote was needed. For the log, also count a
        // witness that a member holds anyway.
        let present = self.votes_present(cx);
        let has_more = held && present.total == tally.total && present.have > tally.have;
        let logged = if has_more { present } else { tally };
        self.tally = Some(tally);
        let (voters, witness_votes) = Configuration::of(&cx.facts.settings).voters();
        let step = Diagnostic::Voters {
            tag: cx.facts.tag,
            voters,
            witness_votes,
        };
        out.push(Output::Notice(Notice::Diagnostic { step }));
        out.push(Output::Notice(self.counted(logged, held)));
        if held {
            self.state = State::Held;
            // The witness may have been lost again while the decision was under way.
            if self.is_vacant(cx) && self.fresh.is_some_and(|(node, _)| node == cx.facts.me) {
                self.await_holder(cx);
            }
            self.publish(cx, out);
            out.push(Output::QuorumHeld {
                witness: self.fresh,
                forced: self.forced,
            });
            return self.tend(cx, out);
        }
        self.state = State::Absent;
        self.publish(cx, out);
        if cx.facts.active {
            return out.push(Output::QuorumLost);
        }
        self.tell_unformed(cx, tally, out);
        if self.holds(cx) {
            out.push(Output::Witness(WitnessInput::Release));
        }
        self.timers.set(Timer::Retry, arbitration::deadline(cx));
    }

    /// Logs why no cluster forms, once for each tally (2012 R2 and later).
    fn tell_unformed(&mut self, cx: &Context<'_>, tally: Tally, out: &mut Outbox<Output>) {
        let told = self.unformed.replace(tally) == Some(tally);
        if told || !cx.facts.settings.generation.has(Feature::FormationEvents) {
            return;
        }
        let Tally {
            have,
            needed,
            total,
        } = tally;
        out.push(Output::Notice(Notice::NewestConfigurationAbsent {
            have,
            needed,
            total,
        }));
    }

    /// Returns the notice for the decider's tally.
    fn counted(&self, tally: Tally, held: bool) -> Notice {
        let Tally {
            have,
            needed,
            total,
        } = tally;
        if held && self.forced.is_some() {
            return Notice::QuorumForced {
                have,
                needed,
                total,
            };
        }
        Notice::QuorumCounted {
            have,
            needed,
            total,
            held,
        }
    }
}

impl Manager for Quorum {
    type Context<'a> = Context<'a>;
    type Input = Input;
    type Output = Output;

    fn handle(&mut self, cx: &mut Context<'_>, input: Input, out: &mut Outbox<Output>) {
        match input {
            Input::ViewInstalled => self.view_installed(cx, out),
            Input::Message { from, message } => self.message(cx, from, message, out),
            Input::Witness(event) => self.witness_event(cx, event, out),
            Input::WitnessServes { serves } => {
                self.witness_is_out = !serves;
                // If this change races with another, the next applied update triggers a new check.
                self.stale = true;
                if self.state == State::Held {
                    self.tend(cx, out);
                }
            }
            Input::Opened => {
                self.tend(cx, out);
                self.publish(cx, out);
            }
            Input::Leave => self.leave(cx, out),
            Input::Locked { ticket } => self.locked(cx, ticket, out),
            Input::HandedOver => self.left(out),
            Input::Applied if self.stale => {
                self.stale = false;
                self.tend(cx, out);
            }
            Input::Applied => {}
            Input::SettingsChanged => self.settings_changed(cx, out),
        }
    }

    #[inline]
    fn deadline(&self) -> Option<Timestamp> {
        self.timers.deadline()
    }

    fn expire(&mut self, cx: &mut Context<'_>, out: &mut Outbox<Output>) {
        while let Some(timer) = self.timers.pop_due(cx.now.mono) {
            match timer {
                Timer::Arbitration if self.state == State::ExpectWitness => {
                    self.arbitration = None;
                    self.give_up(cx, out);
                }
                Timer::Retry => self.retry_forming(cx, out),
                Timer::Vacancy => self.still_vacant(cx, out),
                Timer::Leave => self.left(out),
                Timer::Defence if self.arbitration.is_some() => arbitration::acquire(cx, out),
                Timer::Arbitration | Timer::Defence => {}
            }
        }
    }

    fn check(&self, cx: &Context<'_>) {
        if self.state == State::Held {
            assert!(cx.facts.view.is_some(), "quorum without a view");
        }
    }
}
