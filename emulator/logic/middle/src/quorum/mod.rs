//! The quorum manager: votes, models and the witness (QRM-1 to QRM-12).
//!
//! Duty: decide for each view whether it has quorum. One member decides, the one whose replica the
//! others will be brought to, because its settings are the newest; it counts by the model and, when
//! exactly one vote is missing, has the witness arbitrated for. A view without quorum ends the
//! cluster service on every active member; nodes that were not active keep looking for others.
//! After the view is open the leader adjusts the dynamic weights (reference section 4.2).
//!
//! A witness whose resource has failed or is kept offline has no vote and is not tried until it is
//! online again (section 13). The database remembers that, so that a share that has failed forms no
//! cluster before a retry is due; a disk does, with its copy of the database. 2003 always tries it.
//!
//! An administrator's word (ForceQuorum) stands for missing votes until there are enough; till then
//! no weight is adjusted (reference section 4.3).
//!
//! Publishes the quorum state and the tally. Deliberately not done here: what makes a node form a
//! cluster by force or not at all (membership), the database of such a cluster (gum, database).

mod defender;
mod failures;
mod forced;
mod leave;
mod messages;
#[cfg(test)]
mod tests;
mod updates;
mod weights;
mod witness;

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use base::{
    Feature, HaltReason, Incarnation, Manager, NodeId, NodeSet, Notice, Outbox, PaxosTag,
    QuorumModel, QuorumState, ServiceEvent, Timers, Timestamp, WitnessVerdict,
};

pub use crate::settings::votes::{Configuration, Tally, Vote};
pub use messages::{Input, Message, Output};
pub use weights::adjust;

use crate::Context;
use crate::membership::View;
use crate::settings::votes::WitnessId;
use forced::forced_count;

/// How soon a witness that was given back and is needed must be with another member.
const VACANCY: Duration = Duration::from_secs(1);

/// Where the decision on the current view stands.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default)]
enum State {
    /// No view, or a view without quorum.
    #[default]
    Absent,
    /// Waiting for the decider's word.
    ExpectDecision,
    /// As decider: waiting for the arbiter's word.
    ExpectWitness,
    /// The view has quorum.
    Held,
}

base::timers! {
    enum Timer {
        /// The arbitration has lasted QuorumArbitrationTimeMax, or a waiting node tries again.
        Arbitration,
        Retry,
        /// The witness that this node gave back must be with another member by now.
        Vacancy,
        /// A node that stops waits no longer for its vote to be with the others.
        Leave,
        /// The owner of the quorum disk has waited out QuorumArbitrationTimeMin.
        Defence,
    }
}

/// The manager's state.
#[derive(Clone, Debug, Default)]
pub struct Quorum {
    state: State,
    /// This node was asked to arbitrate and has not answered.
    arbitrating: bool,
    /// Who asked this node to arbitrate.
    asked_by: Option<NodeId>,
    /// The witness that voted for the current view was lost and is tried once more.
    retrying: bool,
    /// Members that have tried since, as the one that lost it knows.
    tried: NodeSet,
    /// The witness that voted for the current view was lost or given back, and nobody has said that
    /// it is with a member again.
    doubted: bool,
    /// The witness is this node's.
    witness_held: bool,
    /// The witness resource has failed or is kept offline.
    witness_is_out: bool,
    /// Other members of the view that hold the witness, as far as they said.
    holders: NodeSet,
    fresh: Option<(NodeId, PaxosTag)>,
    /// The administrator's word that the view rests on.
    forced: Option<NodeSet>,
    tally: Option<Tally>,
    /// The count with which no cluster was formed, as last told.
    unformed: Option<Tally>,
    /// The witness and the model of the settings as last seen, to notice a change of either.
    last_seen: Option<(WitnessId, QuorumModel)>,
    /// Votes have changed since the weights were last looked at: two nodes that stop at the same
    /// time each hand their votes over as if the other one stayed.
    stale: bool,
    /// This node is stopping.
    leaving: bool,
    /// What was said in this life of forming that failed.
    failures: BTreeSet<ServiceEvent>,
    /// The members of the last view, with their lives.
    members: BTreeMap<NodeId, Incarnation>,
    /// Until when a member that was lost may challenge the quorum disk.
    contested_until: Timestamp,
    timers: Timers<Timer, { Timer::COUNT }>,
}

impl Quorum {
    /// The last count.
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
            State::Held if self.doubted => QuorumState::Arbitrating,
            State::Held => QuorumState::Held,
        };
        if self.state == State::Held {
            let held = self.witness_known_held(cx);
            // A pending change is not reported: it may never be committed.
            let committed = Configuration::of(&cx.facts.settings);
            let tally = Self::view(cx).map(|view| committed.tally(view.members, held));
            let before = std::mem::replace(&mut self.tally, tally);
            let changed = |now: &Tally| before.is_some_and(|it| it.total != now.total);
            // Votes that follow the membership or the witness are told like those of a new view.
            if let Some(tally) = tally.filter(|it| it.has_quorum() && changed(it)) {
                out.push(Output::Notice(self.counted(tally, true)));
            }
        }
        out.push(Output::Publish {
            state,
            tally: self.tally,
        });
    }

    /// Whether some member of the view holds the witness, as far as this node knows.
    fn witness_known_held(&self, cx: &Context<'_>) -> bool {
        self.witness_held
            || !self.holders.is_empty()
            || self.fresh.is_some_and(|(node, _)| node != cx.facts.me)
    }

    fn view_installed(&mut self, cx: &Context<'_>, out: &mut Outbox<Output>) {
        self.holders = Self::view(cx).map_or(NodeSet::EMPTY, |view| {
            let holds = view
                .reports
                .iter()
                .filter(|(_, report)| report.holds_witness);
            holds
                .map(|(node, _)| *node)
                .filter(|node| *node != cx.facts.me)
                .collect()
        });
        self.note_challengers(cx);
        self.consider(cx, out);
    }

    /// Whether the view has quorum is open, or open again. Who holds the witness is known from the
    /// view's beginning and by what its members have said since.
    fn consider(&mut self, cx: &Context<'_>, out: &mut Outbox<Output>) {
        self.timers = Timers::default();
        self.left(out);
        self.arbitrating = false;
        self.retrying = false;
        self.tried = NodeSet::EMPTY;
        self.doubted = false;
        self.fresh = None;
        self.forced = None;
        self.state = State::ExpectDecision;
        if Self::view(cx).is_some_and(|view| view.source(None) == cx.facts.me) {
            self.decide(cx, out);
        }
        self.publish(cx, out);
    }

    /// As decider: count, and try the witness when exactly one vote is missing.
    fn decide(&mut self, cx: &Context<'_>, out: &mut Outbox<Output>) {
        let Some(view) = Self::view(cx) else { return };
        let settings = &cx.facts.settings;
        let configuration = cx.facts.configuration();
        let certain = configuration.tally(view.members, self.fresh.is_some());
        let forming = view.active().is_empty();
        if certain.has_quorum() {
            self.announce(view, certain, true, out);
        } else if let Some((tally, held)) = forced_count(cx, view, certain) {
            self.forced = view.forced();
            self.announce(view, tally, held, out);
        } else if configuration.calls_for_witness(view.members, forming)
            && self.may_vote(cx, forming)
            && self.fresh.is_none()
        {
            self.state = State::ExpectWitness;
            let limit = settings.generation.defaults().quorum_arbitration_time_max;
            self.timers.set(Timer::Arbitration, cx.now.mono + limit);
            let arbiter = view.witness_holder().unwrap_or(cx.facts.me);
            let tally = certain;
            out.push(Output::Send {
                to: view.members,
                message: Message::Arbitrate { arbiter, tally },
            });
        } else {
            self.announce(view, certain, false, out);
        }
    }

    fn announce(&mut self, view: &View, tally: Tally, held: bool, out: &mut Outbox<Output>) {
        self.timers.clear(Timer::Arbitration);
        self.state = State::ExpectDecision;
        let (to, message) = (view.members, self.decision(tally, held));
        out.push(Output::Send { to, message });
    }

    fn decision(&self, tally: Tally, held: bool) -> Message {
        let (fresh, forced) = (self.fresh, self.forced);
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
                    self.asked_by = Some(from);
                    self.arbitrate(cx, tally, out);
                }
            }
            Message::WitnessWon { .. } if self.is_passing_on() => {
                self.timers.clear(Timer::Arbitration);
                self.state = State::Held;
                self.publish(cx, out);
            }
            Message::WitnessLost if self.is_passing_on() => self.pass_on(cx, out),
            Message::WitnessWon { tag } if self.state == State::ExpectWitness => {
                self.fresh = Some((from, tag));
                self.decide(cx, out);
            }
            Message::WitnessLost if self.state == State::ExpectWitness => self.give_up(cx, out),
            Message::WitnessWon { .. } | Message::WitnessLost => {}
            Message::WitnessHolder { held } => {
                self.holder_changed(cx, from, held, out);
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

    /// As decider: the witness is not to be had, or not needed any more. The votes may be others
    /// than when it was asked for: the last update of the view before may have come through since.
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
        self.tally = Some(tally);
        out.push(Output::Notice(self.counted(tally, held)));
        if held {
            self.state = State::Held;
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
            out.push(Output::Halt {
                reason: HaltReason::QuorumLost,
            });
            return;
        }
        self.tell_unformed(cx, tally, out);
        if self.witness_held {
            out.push(Output::WitnessUnneeded);
        }
        let pause = cx
            .facts
            .settings
            .generation
            .defaults()
            .quorum_arbitration_time_max;
        self.timers.set(Timer::Retry, cx.now.mono + pause);
    }

    /// A cluster that does not form says why, once for each count (12 R2 and later).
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

    /// What the decider's count is told as.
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
            Input::WitnessHeld => self.arbitrated(cx, WitnessVerdict::Won, out),
            Input::WitnessReconciled { tag } => {
                // The copy on a former witness names its successor, and then has no vote.
                let won = self.witness_held.then_some(Message::WitnessWon { tag });
                self.answer(cx, won.unwrap_or(Message::WitnessLost), out);
                self.unforce(cx, out);
                self.doubt(cx, out);
                if self.state == State::Held {
                    self.publish(cx, out);
                }
            }
            Input::WitnessLost { unreachable } => {
                let lost = WitnessVerdict::Lost;
                let verdict = if unreachable {
                    WitnessVerdict::Unreachable
                } else {
                    lost
                };
                self.tell_not_arbitrated(cx, verdict, out);
                self.arbitrated(cx, verdict, out);
                self.answer(cx, Message::WitnessLost, out);
            }
            Input::ReservationLost => self.reservation_lost(cx, out),
            Input::WitnessFailed => self.witness_failed(cx, out),
            Input::WitnessReleased => self.witness_released(cx, out),
            Input::WitnessServes { serves } => self.witness_serves(cx, serves, out),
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
            Input::SettingsChanged => {
                self.settings_changed(cx, out);
                self.unforce(cx, out);
                self.doubt(cx, out);
                if self.state == State::Held {
                    self.publish(cx, out);
                }
            }
        }
    }

    fn deadline(&self) -> Option<Timestamp> {
        self.timers.deadline()
    }

    fn expire(&mut self, cx: &mut Context<'_>, out: &mut Outbox<Output>) {
        while let Some(timer) = self.timers.pop_due(cx.now.mono) {
            match timer {
                Timer::Arbitration if self.state == State::ExpectWitness => {
                    self.arbitrating = false;
                    self.give_up(cx, out);
                }
                Timer::Retry if self.state == State::Absent => {
                    self.tell_not_formed(cx, out);
                    self.consider(cx, out);
                }
                Timer::Vacancy => self.vacant(cx, out),
                Timer::Leave => self.left(out),
                Timer::Defence if self.arbitrating => out.push(Output::WitnessNeeded),
                Timer::Arbitration | Timer::Retry | Timer::Defence => {}
            }
        }
    }

    fn check(&self, cx: &Context<'_>) {
        if self.state == State::Held {
            assert!(cx.facts.view.is_some(), "quorum without a view");
        }
    }
}
