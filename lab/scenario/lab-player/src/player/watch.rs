//! Tracks an expectation while it is checked, in a scenario or against a running lab. An
//! expectation's claim is the condition that must hold. The cluster has settled when it has
//! finished reacting to all faults.

mod states;

use std::time::Duration;

use base::{GroupId, GroupState, ResourceState, Timestamp};
use lab_backend::trouble::{self, Miss, Overrun};
use lab_file::model::{Claim, ClusterState, Expectation, Mode, ResourceClaim, Timing};
use lab_plan::Plan;
use lab_session::ClusterUnderTest;
use lab_session::claims::{self, Checked, Mismatch, Truth};
use lab_session::session::groups_of;
use lab_session::settling::Rest;

use super::caveat::Caveat;
use super::exec::{Probe, Schedule};
use super::leftover::may_be_leftover;
use super::testbed::{CLIENT_POLL, Testbed, between_polls};

use crate::workload::Record;
use states::{Deadline, Evidence, History, NextCheck, State};

/// How long after `within` the success of a command still counts.
const LAST_RUN: Duration = Duration::from_secs(1);
/// The interval at which an unknown claim is checked while nothing changes.
const REGROUP_POLL: Duration = Duration::from_secs(1);

/// An expectation that is being checked. It passes once its claim has held for the time of `for`
/// and, if its mode asks for that, the cluster has settled. It fails if the claim is false at or
/// after its deadline, or stops holding despite `always`.
///
/// If this computer has delayed the lab, a claim that has missed its deadline is watched for some
/// overtime. It fails all the same, but its [`Miss`] then tells whether it only lacked time.
#[derive(Debug)]
pub(super) struct Watch {
    expectation: Expectation,
    began: Timestamp,
    state: State,
    // Whether the claim has ever been false, and has come true since.
    history: History,
    deadline: Deadline,
    /// The end of the overtime, once that has begun.
    overtime_until: Option<Timestamp>,
    /// How much time a failed expectation has lacked.
    overrun: Overrun,
    next_check: NextCheck,
    // Whether a claim that holds counts at once, or only on the settled cluster.
    evidence: Evidence,
    /// When a provisional claim stopped holding.
    lost_at: Option<Timestamp>,
    pub(super) caveat: Option<Caveat>,
    /// The command of an `exec`.
    probe: Option<Probe>,
    // What earlier checks have found, so that the next can skip the groups that are unchanged.
    checked: Checked,
    /// The latest reason for waiting that was logged.
    logged: String,
}

impl Watch {
    pub(super) fn new(expectation: Expectation, now: Timestamp) -> Self {
        let probe = match &expectation.claim {
            Claim::Exec {
                command,
                nodes,
                exit,
                timeout,
            } => Some(Probe::new(command, nodes, *exit, *timeout)),
            _ => None,
        };
        let Timing { within, mode, .. } = expectation.timing;
        let evidence = match mode {
            Mode::Settled => Evidence::Provisional(None),
            Mode::Recovery => Evidence::Unchecked,
            Mode::Once | Mode::Immediate => Evidence::Immediate,
        };
        let is_open = within.is_none() && matches!(mode, Mode::Settled | Mode::Once);
        Self {
            expectation,
            began: now,
            state: match is_open && mode == Mode::Settled && probe.is_some() {
                true => State::Postponed,
                false => State::Waiting,
            },
            history: History::NeverFalse,
            deadline: match is_open {
                true => Deadline::Recovery(now),
                false => Deadline::CountedFrom(now),
            },
            overtime_until: None,
            // A delay can make a command fail, but changes a state only by upsetting the cluster.
            overrun: match probe {
                Some(_) => Overrun::Unknown,
                None => Overrun::Hopeless,
            },
            next_check: NextCheck::Decision,
            evidence,
            lost_at: None,
            caveat: None,
            probe,
            checked: Checked::default(),
            logged: String::new(),
        }
    }

    /// Counts `within` from an earlier time.
    pub(super) fn counted_from(mut self, start: Timestamp) -> Self {
        if self.expectation.timing.within.is_some() {
            self.deadline = Deadline::CountedFrom(start);
        }
        self
    }

    /// Goes on with these times after an action; `for` counts from `now`.
    pub(super) fn after_action(mut self, timing: Timing, now: Timestamp) -> Self {
        self.expectation.timing = timing;
        if self.holds() {
            self.state = State::Holding(now);
        }
        self
    }

    pub(super) fn expectation(&self) -> &Expectation {
        &self.expectation
    }

    pub(super) fn began(&self) -> Timestamp {
        self.began
    }

    pub(super) fn holds_since(&self) -> Option<Timestamp> {
        match self.state {
            State::Holding(since) => Some(since),
            _ => None,
        }
    }

    /// Returns how much of its `within` the claim took to come true.
    pub(super) fn true_after(&self) -> Option<Duration> {
        let since = self.holds_since().filter(|it| *it <= self.first_by())?;
        self.expectation
            .timing
            .within?
            .checked_sub(self.first_by().since(since))
    }

    /// Returns the time from which its `within` counts.
    pub(super) fn deadline_began(&self) -> Timestamp {
        self.first_by() - self.expectation.timing.within.unwrap_or_default()
    }

    /// Describes the failure of the expectation, which was decided at `end`.
    pub(super) fn miss(&self, end: Timestamp, plan: &Plan) -> Miss {
        Miss {
            period: self.allowed_from()..end,
            overrun: self.overrun,
            roles: needed_roles(self.claim(), plan),
        }
    }

    /// Returns whether the claim holds, and only the cluster has yet to settle.
    pub(super) fn awaits_settling(&self) -> bool {
        matches!(self.evidence, Evidence::Provisional(Some(_)))
    }

    /// Returns whether the expectation belongs to the rounds of a drill or a swarm.
    pub(super) fn is_recovery(&self) -> bool {
        self.expectation.timing.mode == Mode::Recovery
    }

    /// Checks the claim without deciding anything. No command is run, so an `exec` claim fails.
    /// During a regroup, a claim about state that the members must agree on is not failed.
    pub(super) fn check_in_passing(&mut self, testbed: &mut Testbed<'_>) -> Truth {
        let found = testbed.check(&self.expectation.claim, &mut self.checked);
        found.or_else(|why| {
            match self.expectation.timing.mode != Mode::Once
                && claims::awaits_regroup(self.claim(), testbed.target)
            {
                true => Ok(()),
                false => Err(why),
            }
        })
    }

    pub(super) fn claim(&self) -> &Claim {
        &self.expectation.claim
    }

    /// Returns whether the claim has come true, rather than held from before.
    pub(super) fn has_seen_effect(&self) -> bool {
        self.history == History::CameTrue || self.claim().is_event()
    }

    pub(super) fn holds(&self) -> bool {
        self.holds_since().is_some()
    }

    /// Returns whether the command of an `exec` claim is running.
    pub(super) fn is_running(&self) -> bool {
        self.probe.as_ref().is_some_and(Probe::is_running)
    }

    /// Returns the `command` workload that the claim is about.
    pub(super) fn client<'r>(&self, clients: &'r [Record]) -> Option<&'r Record> {
        let Claim::Workload { name, .. } = &self.expectation.claim else {
            return None;
        };
        let mut all = clients.iter();
        all.find(|it| it.name() == name && it.runs_commands())
    }

    /// Returns when the expectation has to be polled even if nothing changes.
    pub(super) fn deadline(&self) -> Option<Timestamp> {
        match (&self.probe, self.next_check) {
            (Some(probe), _) if self.state != State::Postponed => probe.deadline(self.schedule()),
            (_, NextCheck::Decision) => self.decided_at(),
            (_, NextCheck::Retry(at)) => Some(at),
            (_, NextCheck::Write) => None,
        }
    }

    /// Checks the expectation now; returns its result once that is known.
    pub(super) fn poll(&mut self, testbed: &mut Testbed<'_>) -> Option<Truth> {
        let result = self.collect(testbed);
        if let Some(found) = &result {
            let loss = Caveat::of_loss(self.expectation.timing, found.is_ok(), testbed.target);
            self.caveat = loss.or(self.caveat.filter(|_| found.is_ok()));
        }
        let schedule = self.schedule();
        if let (None, Some(probe)) = (&result, &mut self.probe)
            && self.state != State::Postponed
        {
            probe.start_if_due(testbed.target, schedule);
        }
        result
    }

    /// Polls like [`Self::poll`], but starts no command.
    pub(super) fn collect(&mut self, testbed: &mut Testbed<'_>) -> Option<Truth> {
        let now = testbed.target.now();
        if matches!(self.deadline, Deadline::Recovery(at) if at <= now) {
            let next = testbed.unsettled_until(Rest::Recovered).unwrap_or(now);
            self.deadline = Deadline::Recovery(next);
            let is_down = self.history > History::NeverFalse && !self.holds();
            if is_down
                && next > now
                && self.claim().is_served_anywhere()
                && testbed.unsettled_until(Rest::Settled).is_none()
            {
                self.caveat = Some(Caveat::AwaitedReturn);
            }
            if self.state == State::Postponed && next <= now {
                self.state = State::Waiting;
            }
        }
        self.next_check = NextCheck::Decision;
        if self.holds() || now >= self.first_by() {
            // A failure may be final now, so check the groups from the start: the message should
            // name the first group that fails.
            self.checked.begin_at_first();
        }
        let found = match &mut self.probe {
            Some(probe) => probe
                .result(testbed.target.shell()?)?
                .map_err(Mismatch::False),
            None => testbed.check(&self.expectation.claim, &mut self.checked),
        };
        let is_limited = matches!(
            self.claim(),
            Claim::Workload {
                pause_max: Some(_),
                ..
            }
        );
        let is_new = found.is_ok() && !self.holds() && is_limited;
        let client = self.client(&testbed.clients).filter(|_| is_new);
        if client.is_some_and(|it| !it.has_written_since(self.began)) {
            self.next_check = NextCheck::Write;
            return None;
        }
        if found.is_ok() && self.state == State::Overdue {
            return Some(Err(between_polls()));
        }
        if found.is_ok() {
            if let Err(why) = self.check_in_time(testbed.target) {
                return Some(Err(why));
            }
            if self.note_holding(testbed) {
                return Some(found);
            }
            let why = match self.awaits_settling() {
                true => "it holds, but the cluster is still reacting",
                false => "it holds, and has to go on holding",
            };
            self.log_wait(testbed, &why);
            return None;
        }
        let why = found.err()?;
        if now < self.first_by() {
            self.log_wait(testbed, &why);
        }
        self.note_mismatch(why, testbed).map(Err)
    }

    /// Logs why the expectation is open, unless an earlier check has logged the same.
    fn log_wait(&mut self, testbed: &Testbed<'_>, why: &dyn std::fmt::Display) {
        if let Some(log) = testbed
            .log
            .as_ref()
            .filter(|_| self.logged != why.to_string())
        {
            self.logged = why.to_string();
            let line = self.expectation.position.line;
            log.wait(testbed.target.now(), line, &self.logged);
        }
    }

    /// Records that the claim does not hold now; returns the reason if that ends the expectation.
    fn note_mismatch(&mut self, why: Mismatch, testbed: &mut Testbed<'_>) -> Option<Mismatch> {
        let now = testbed.target.now();
        // While a claim is unknown, it counts as what it was before.
        let timing = self.expectation.timing;
        // Only a member of a quorate view regroups, so that is known without an earlier check.
        let was_quorate = matches!(
            self.claim(),
            Claim::Cluster {
                is: ClusterState::Quorate,
                ..
            }
        );
        let is_lasting = timing.mode == Mode::Settled
            || timing.always
            || (timing.held_for.is_some() && was_quorate);
        if (self.holds() || (is_lasting && self.history == History::NeverFalse))
            && claims::awaits_regroup(self.claim(), testbed.target)
        {
            self.next_check = NextCheck::Retry(now + REGROUP_POLL);
            return None;
        }
        self.history = self.history.max(History::WasFalse);
        let has_held = self.holds();
        if has_held {
            self.state = State::Waiting;
        }
        self.evidence = match self.evidence {
            Evidence::Unchecked => Evidence::Own,
            Evidence::Provisional(_) => {
                self.lost_at = has_held.then_some(now).or(self.lost_at);
                Evidence::Provisional(None)
            }
            other => other,
        };
        let is_broken = has_held && self.expectation.timing.always;
        let is_due = now >= self.overtime_until.unwrap_or(self.first_by()) && !self.is_running();
        // Also for a claim that has held: a delay may have put off the cluster's reaction.
        if is_due && !is_broken && self.takes_overtime(testbed.target) {
            return None;
        }
        let is_over = is_broken || is_due;
        if is_over
            && !is_broken
            && timing.within.is_some()
            && self.probe.is_none()
            && testbed.target.observed_at() < self.first_by()
        {
            (self.state, self.next_check) = (State::Overdue, NextCheck::Retry(now + CLIENT_POLL));
            return None;
        }
        let may_be_missed = timing.mode == Mode::Once
            && testbed.target.session().is_none()
            && !self.claim().is_event();
        is_over.then(|| match why {
            Mismatch::False(it) if may_be_missed => {
                Mismatch::Unknown(format!("{it}; polls can miss a passing state"))
            }
            Mismatch::False(it) => Mismatch::False(self.explain(it)),
            Mismatch::Unknown(_) => why,
        })
    }

    /// Records that the claim holds now; returns whether the expectation has passed.
    fn note_holding(&mut self, testbed: &mut Testbed<'_>) -> bool {
        let now = testbed.target.now();
        if self.history == History::WasFalse {
            self.history = History::CameTrue;
        }
        let is_first_check = self.evidence == Evidence::Unchecked;
        if self.is_recovery() && !self.holds() && (is_first_check || self.evidence == Evidence::Own)
        {
            self.evidence = match may_be_leftover(self.claim(), is_first_check, testbed.target) {
                true => Evidence::Provisional(None),
                false => Evidence::Own,
            };
        }
        let since = self.holds_since().unwrap_or(now);
        let timing = self.expectation.timing;
        self.state = State::Holding(since);
        if timing.always || now < since + timing.held_for.unwrap_or_default() {
            return false;
        }
        let stops_waiting = self.is_recovery()
            && now >= self.first_by()
            && testbed.target.reaction().is_none_or(|it| !it.is_undetected);
        if let Evidence::Provisional(next_check) = &mut self.evidence
            && next_check.is_none_or(|it| it <= now)
        {
            *next_check = testbed
                .unsettled_until(Rest::Settled)
                .filter(|_| !stops_waiting);
        }
        !self.awaits_settling()
    }

    fn explain(&self, found: String) -> String {
        let hint = match self.expectation.timing.mode {
            Mode::Settled
                if self.history == History::CameTrue || self.claim().is_about_failure() =>
            {
                "; for a passing state add `once: true`"
            }
            _ => "",
        };
        match self.lost_at {
            Some(at) => format!(
                "{found}; it held only until the cluster had reacted, at {:.1} s{hint}",
                at.since(Timestamp::ZERO).as_secs_f64()
            ),
            None => found,
        }
    }

    /// Returns whether a claim that is false after its `within` is watched for longer.
    fn takes_overtime(&mut self, target: &dyn ClusterUnderTest) -> bool {
        let Timing { within, mode, .. } = self.expectation.timing;
        let Some(world) = target.world().filter(|_| within.is_some()) else {
            return false;
        };
        match trouble::overtime(world, self.allowed_from()..self.first_by()) {
            Ok(until) => {
                self.overtime_until = Some(until);
                return true;
            }
            // Even a short delay can hide a passing state.
            Err(_) if mode == Mode::Once && !self.claim().is_event() => {
                self.overrun = Overrun::By(Duration::ZERO);
            }
            Err(Overrun::Hopeless) => {}
            Err(overrun) => self.overrun = overrun,
        }
        false
    }

    /// Refuses a claim that holds now, if it has come true only after its `within`.
    fn check_in_time(&mut self, target: &dyn ClusterUnderTest) -> Truth {
        let Some(within) = self.expectation.timing.within.filter(|_| !self.holds()) else {
            return Ok(());
        };
        let now = target.now();
        let late = now.since(self.first_by());
        let took = (within + late).as_secs_f64();
        // The last run of a command starts at the end of `within`.
        let is_slow_command = self.probe.is_some() && late > LAST_RUN + target.lateness();
        let overrun = match self.overtime_until {
            // The poll that ends an overtime may itself be late.
            Some(until) => now.min(until).since(self.first_by()),
            None if is_slow_command => late,
            None if self.has_slept(target) => Duration::ZERO,
            // Had the claim been false at the deadline, the poll at that time would have failed it.
            None => return Ok(()),
        };
        self.overrun = Overrun::By(overrun);
        Err(Mismatch::False(match self.probe {
            Some(_) => format!("the command succeeded only after {took:.1} s"),
            None => format!("it was true only after {took:.1} s"),
        }))
    }

    /// Returns whether a delay of the lab has kept a claim that was false from being checked at its
    /// deadline.
    fn has_slept(&self, target: &dyn ClusterUnderTest) -> bool {
        let since_deadline = self.first_by()..target.now();
        let world = target.world();
        self.probe.is_none()
            && self.history > History::NeverFalse
            && world.is_some_and(|it| !trouble::delay_in(it, since_deadline).is_zero())
    }

    /// Returns the time from which a delay of the lab may have held the claim up.
    fn allowed_from(&self) -> Timestamp {
        match self.deadline {
            Deadline::CountedFrom(at) => at,
            Deadline::Recovery(_) => self.began,
        }
    }

    /// Returns the time by which the claim must begin to hold.
    fn first_by(&self) -> Timestamp {
        match self.deadline {
            Deadline::CountedFrom(at) => at + self.expectation.timing.within.unwrap_or_default(),
            Deadline::Recovery(at) => at,
        }
    }

    /// Returns when the expectation is decided if nothing changes.
    fn decided_at(&self) -> Option<Timestamp> {
        let timing = self.expectation.timing;
        match self.holds_since() {
            Some(_) if let Evidence::Provisional(Some(next_check)) = self.evidence => {
                Some(next_check)
            }
            Some(_) if timing.always => None,
            Some(since) => Some(since + timing.held_for.unwrap_or_default()),
            None => Some(self.overtime_until.unwrap_or(self.first_by())),
        }
    }

    fn schedule(&self) -> Schedule {
        Schedule {
            waits_until: self.decided_at().filter(|_| !self.holds()),
            decided_at: self.decided_at(),
            within: self.expectation.timing.within.unwrap_or_default(),
        }
    }
}

/// Returns the roles that must run for a claim to hold.
fn needed_roles(claim: &Claim, plan: &Plan) -> Vec<GroupId> {
    match claim {
        Claim::Group(claim) if claim.is == Some(GroupState::Online) => {
            groups_of(plan, &claim.groups).unwrap_or_default()
        }
        Claim::Resource {
            group,
            is: Some(ResourceClaim::State(ResourceState::Online)),
            ..
        } => Vec::from_iter(plan.names.group(group)),
        _ => Vec::new(),
    }
}
