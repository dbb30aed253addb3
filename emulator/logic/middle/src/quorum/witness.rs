//! The witness as quorum sees it: who holds it, what follows when it is won, lost, given back or
//! fails (QRM-3 to QRM-5).

use base::{Feature, HaltReason, NodeId, NodeSet, Notice, Outbox, QuorumModel, WitnessVerdict};

use super::{Message, Output, Quorum, State, Tally, Timer, VACANCY};
use crate::Context;
use crate::membership::View;
use crate::settings::Witness;

impl Quorum {
    /// The settings changed: votes, model or witness may be others.
    pub(super) fn settings_changed(&mut self, cx: &mut Context<'_>, out: &mut Outbox<Output>) {
        self.stale = true;
        if self.state == State::ExpectWitness && !self.needs_witness(cx) {
            self.give_up(cx, out);
        }
        let settings = &cx.facts.settings;
        let now = (settings.witness_id(), settings.model);
        let Some((witness, model)) = self.last_seen.replace(now) else {
            return;
        };
        if witness != settings.witness_id() {
            self.replace_witness(cx, witness.0, out);
        } else if model != settings.model && self.is_vacant(cx) {
            // It was given back before the view needed it, so nobody watches its return.
            let first = Self::view(cx).and_then(|view| view.members.first());
            if first == Some(cx.facts.me) {
                self.timers.set(Timer::Vacancy, cx.now.mono + VACANCY);
            }
        }
    }

    /// Whoever holds the old witness lets it go and says so. What others have said stands: a member
    /// that took the change over sooner may have the new one by now.
    fn replace_witness(&mut self, cx: &Context<'_>, old: Witness, out: &mut Outbox<Output>) {
        self.hold(cx, false, out);
        self.fresh = None;
        out.push(Output::WitnessReplaced { old });
    }

    pub(super) fn holder_changed(
        &mut self,
        cx: &Context<'_>,
        from: NodeId,
        held: bool,
        out: &mut Outbox<Output>,
    ) {
        if held {
            self.holders.insert(from);
            self.unforce(cx, out);
            self.timers.clear(Timer::Vacancy);
        } else {
            self.holders.remove(from);
        }
        self.doubt(cx, out);
        if self.state == State::Held {
            self.publish(cx, out);
        }
    }

    /// The witness changed hands: tells whether the view may still rest on it.
    pub(super) fn doubt(&mut self, cx: &Context<'_>, out: &mut Outbox<Output>) {
        let vacant = self.is_vacant(cx);
        if vacant != std::mem::replace(&mut self.doubted, vacant) {
            self.publish(cx, out);
        }
    }

    /// Whether the view rests on the witness's vote and nobody is known to hold it.
    pub(super) fn is_vacant(&self, cx: &Context<'_>) -> bool {
        let held = self.witness_held || !self.holders.is_empty();
        self.state == State::Held && !held && self.needs_witness(cx)
    }

    /// As arbiter: have the witness brought here.
    pub(super) fn need_witness(&mut self, tally: Tally, out: &mut Outbox<Output>) {
        let Tally { have, needed, .. } = tally;
        self.arbitrating = true;
        out.push(Output::Notice(Notice::WitnessNeeded { have, needed }));
        out.push(Output::WitnessNeeded);
    }

    /// This node's arbitration ended.
    pub(super) fn arbitrated(
        &mut self,
        cx: &Context<'_>,
        verdict: WitnessVerdict,
        out: &mut Outbox<Output>,
    ) {
        if self.arbitrating {
            out.push(Output::Notice(Notice::WitnessArbitrated { verdict }));
            if verdict == WitnessVerdict::Unreachable {
                cloud_unreachable(cx, out);
            }
        }
        self.hold(cx, verdict == WitnessVerdict::Won, out);
    }

    /// Whether the witness is this node's changed; the other members hear of it.
    pub(super) fn hold(&mut self, cx: &Context<'_>, held: bool, out: &mut Outbox<Output>) {
        if held == self.witness_held {
            return;
        }
        self.witness_held = held;
        out.push(Output::WitnessHeld { held });
        if let Some(view) = Self::view(cx) {
            let to = view.members.without(cx.facts.me);
            let message = Message::WitnessHolder { held };
            out.push(Output::Send { to, message });
        }
    }

    pub(super) fn answer(&mut self, cx: &Context<'_>, message: Message, out: &mut Outbox<Output>) {
        if !std::mem::take(&mut self.arbitrating) {
            return;
        }
        if std::mem::take(&mut self.retrying) {
            match message {
                Message::WitnessWon { .. } => {
                    self.timers.clear(Timer::Arbitration);
                    self.state = State::Held;
                }
                _ => self.pass_on(cx, out),
            }
            return self.publish(cx, out);
        }
        if let Some(asker) = self.asked_by {
            let to = NodeSet::one(asker);
            out.push(Output::Send { to, message });
        }
    }

    /// Whether this member has lost the witness of its open view and waits for others to get it.
    pub(super) fn is_passing_on(&self) -> bool {
        self.state == State::ExpectWitness && !self.retrying && !self.tried.is_empty()
    }

    /// The witness does not come back here: another member may still reach it (section 13: only
    /// when none does in time all services end).
    pub(super) fn pass_on(&mut self, cx: &Context<'_>, out: &mut Outbox<Output>) {
        let Some(view) = Self::view(cx) else { return };
        let tally = cx.facts.configuration().tally(view.members, false);
        let next = view.members.difference(self.tried).first();
        let Some(arbiter) = next.filter(|_| tally.is_one_short()) else {
            return self.give_up(cx, out);
        };
        self.tried.insert(arbiter);
        let to = NodeSet::one(arbiter);
        let message = Message::Arbitrate { arbiter, tally };
        out.push(Output::Send { to, message });
    }

    /// The reservation of the witness disk is gone. In 2003 the owner of the quorum disk is the
    /// cluster, and a defender that lost its reservation ends at once (reference section 5.1);
    /// later it is tried once more.
    pub(super) fn reservation_lost(&mut self, cx: &Context<'_>, out: &mut Outbox<Output>) {
        let settings = &cx.facts.settings;
        let is_cluster = settings.model == QuorumModel::DiskOnly && self.forced.is_none();
        let ends = settings.generation.has(Feature::QuorumDevice) && is_cluster && cx.facts.active;
        if !ends || !self.witness_held {
            return self.witness_failed(cx, out);
        }
        self.hold(cx, false, out);
        out.push(Output::Notice(Notice::WitnessFailed));
        let reason = HaltReason::QuorumLost;
        out.push(Output::Halt { reason });
    }

    /// A witness that voted is gone: the view may have lost its quorum.
    pub(super) fn witness_failed(&mut self, cx: &Context<'_>, out: &mut Outbox<Output>) {
        if !self.witness_held {
            return;
        }
        self.hold(cx, false, out);
        Self::tell_unhealthy(cx, out);
        out.push(Output::Notice(Notice::WitnessFailed));
        cloud_unreachable(cx, out);
        if self.state == State::Held && self.needs_witness(cx) {
            self.retry(cx, out);
        }
        self.publish(cx, out);
    }

    /// The witness resource came into service or went out of it: the votes of the nodes follow.
    pub(super) fn witness_serves(
        &mut self,
        cx: &mut Context<'_>,
        serves: bool,
        out: &mut Outbox<Output>,
    ) {
        self.witness_is_out = !serves;
        // The change may meet another one on its way; then the next update brings it about.
        self.stale = true;
        if self.state == State::Held {
            self.tend(cx, out);
        }
    }

    /// Whether the witness may be tried for its vote. A quorum disk that counts alone is tried by
    /// all, and a disk by whoever forms a cluster.
    /// One that a member holds is back, though the word of that may not have gone round.
    pub(super) fn may_vote(&self, cx: &Context<'_>, forming: bool) -> bool {
        let settings = &cx.facts.settings;
        let is_disk = matches!(settings.witness, Witness::Disk(_));
        let is_out = match forming {
            true => settings.witness_failed && !is_disk && !Self::is_retry_due(cx),
            false => self.witness_is_out && !self.witness_known_held(cx),
        };
        !is_out || settings.model == QuorumModel::DiskOnly
    }

    /// Where no cluster runs, nobody restarts a share that has failed. Those who would form one try
    /// it when they have nobody to wait for, or have waited for WitnessRestartInterval. Nobody
    /// waits for a node that was added and has never been a member.
    fn is_retry_due(cx: &Context<'_>) -> bool {
        let settings = &cx.facts.settings;
        let members = cx.facts.members();
        let interval = settings.generation.defaults().witness_restart_interval;
        let not_awaited = members.union(settings.newcomers);
        settings.nodes.keys().all(|it| not_awaited.contains(*it))
            || cx.now.mono.since(cx.facts.view_at) >= interval
    }

    /// The witness was given back. If the view needs it, another member has it soon, or this one
    /// takes it again.
    pub(super) fn witness_released(&mut self, cx: &Context<'_>, out: &mut Outbox<Output>) {
        self.hold(cx, false, out);
        if self.arbitrating || (self.state == State::Held && self.needs_witness(cx)) {
            self.timers.set(Timer::Vacancy, cx.now.mono + VACANCY);
        }
        self.doubt(cx, out);
        self.publish(cx, out);
    }

    pub(super) fn vacant(&mut self, cx: &Context<'_>, out: &mut Outbox<Output>) {
        let Some(view) = Self::view(cx) else { return };
        if self.arbitrating {
            let alone = cx.facts.configuration().tally(view.members, false);
            if alone.is_one_short() {
                self.need_witness(alone, out);
            } else {
                self.answer(cx, Message::WitnessLost, out);
            }
        } else if self.is_vacant(cx) {
            self.retry(cx, out);
            self.publish(cx, out);
        }
    }

    /// Whether the view has no quorum by its nodes alone.
    pub(super) fn needs_witness(&self, cx: &Context<'_>) -> bool {
        let lacks_votes = |view: &View| !cx.facts.configuration().has_quorum(view.members, false);
        self.forced.is_none() && Self::view(cx).is_some_and(lacks_votes)
    }

    /// One more try at the witness, by this node, which knows it best.
    pub(super) fn retry(&mut self, cx: &Context<'_>, out: &mut Outbox<Output>) {
        let Some(view) = Self::view(cx) else { return };
        let alone = cx.facts.configuration().tally(view.members, false);
        if !alone.is_one_short() {
            // Votes have come to the cluster since: the witness alone does not help any more.
            return self.give_up(cx, out);
        }
        let defaults = cx.facts.settings.generation.defaults();
        let limit = defaults.quorum_arbitration_time_max;
        self.state = State::ExpectWitness;
        self.timers.set(Timer::Arbitration, cx.now.mono + limit);
        self.fresh = None;
        self.retrying = true;
        self.tried = NodeSet::one(cx.facts.me);
        self.need_witness(alone, out);
    }
}

/// A cloud witness has a word of its own for not being reached (2016 and later; event 1568).
fn cloud_unreachable(cx: &Context<'_>, out: &mut Outbox<Output>) {
    if cx.facts.settings.witness == Witness::Cloud {
        out.push(Output::Notice(Notice::CloudWitnessUnreachable));
    }
}
