//! The subject for one case on a real cluster. All times are those of this machine, which no fault
//! affects.
//!
//! A *subject* is the interface through which a conformance case drives the cluster under test.

use std::sync::Arc;
use std::time::Duration;

use base::Timestamp;
use conformance::{
    Health, Observation, Of, PlainReply, PollChecks, Refusal, Shape, Subject, Violation,
};
use remote_sessions::{Answer, transcript};

use crate::cluster::{Cluster, Looks};
use crate::environment::Clock;
use crate::factory::Shared;
use crate::hazards::{split_brain, weakness};
use crate::look::Look;
use crate::observer::Observer;
use crate::operation::RemoteOperation;
use crate::recorder::Recordings;
use crate::script::{FORMS_NONE, Script};
use crate::survey::{self, Survey};
use crate::verify::Faults;
use crate::{broken, unfit};

/// The minimum time between two polls.
const REST: Duration = Duration::from_millis(100);
/// How long a command waits for a member with quorum.
const MEMBER_MAX: Duration = Duration::from_secs(60);
/// How long a fault waits for the cluster to be healthy.
const HEALTH_MAX: Duration = Duration::from_secs(60);
/// How long a cluster may take to be as healthy as before a case: the default PendingTimeout.
const RECOVERY_MAX: Duration = Duration::from_secs(180);
/// A poll that takes longer than this is taken to be blocked in the cluster service.
const BLOCKED: Duration = Duration::from_secs(3);
/// The timeout with which cases wait for something that has no documented bound. The clock of such
/// a wait pauses while a node boots.
const UNDOCUMENTED: Duration = Duration::from_secs(300);
const SHORT_WAIT: Duration = Duration::from_secs(40);
/// The time by which a timed fault may overrun.
const OVERRUN_MAX: Duration = Duration::from_secs(2);

pub(crate) const OUT_OF_TIME: &str =
    "the time of the profile is over, and an earlier case has not passed; run this case by its id";

/// The times at which something began and ended.
#[derive(Clone, Copy, Debug, Default)]
struct Span {
    began: Duration,
    ended: Duration,
}

#[derive(Debug)]
pub(crate) struct Real {
    shared: Shared,
    script: Script,
    observer: Observer,
    clock: Clock,
    began: Timestamp,
    /// The time span of the last fault or command.
    done: Span,
    /// The time span of the last poll.
    looked: Span,
    /// Whether nothing was changed since the last poll.
    is_fresh: bool,
    /// Whether nothing but properties of roles was changed since the last poll, which then still
    /// shows where the next command has to go.
    is_routable: bool,
    /// Whether the case is measuring a time that it asserts.
    is_timed: bool,
    /// The start of the last poll that did not show the awaited condition.
    unmet: Duration,
    /// The nodes' latest status reports.
    looks: Looks,
    recordings: Recordings,
    faults: Faults,
    checks: PollChecks,
    deadline: Option<Timestamp>,
    /// Whether the case has taken nodes or links away from a healthy cluster.
    has_disturbed: bool,
    /// A reason why a failure would not be the cluster's fault.
    caveat: Option<String>,
    /// A reason why the case's observations cannot be trusted.
    doubt: Option<Refusal>,
}

impl Real {
    pub(crate) fn new(
        shared: Shared,
        clock: Clock,
        survey: Arc<Survey>,
        deadline: Option<Timestamp>,
    ) -> Self {
        Self {
            shared,
            script: Script::new(Arc::clone(&survey)),
            observer: Observer::new(survey),
            began: clock.now(),
            clock,
            done: Span::default(),
            looked: Span::default(),
            is_fresh: false,
            is_routable: false,
            is_timed: false,
            unmet: Duration::ZERO,
            looks: Looks::new(),
            recordings: Recordings::default(),
            faults: Faults::default(),
            checks: PollChecks::default(),
            deadline,
            has_disturbed: false,
            caveat: None,
            doubt: None,
        }
    }

    fn now(&self) -> Duration {
        // `speed` is above 1 only if a lab with faster clocks stands in for the cluster.
        self.clock.since(self.began) * self.script.survey.file.speed
    }

    /// Runs operations batch by batch, and stops at the first refusal.
    fn carry_out(&mut self, operations: &[RemoteOperation]) -> Result<PlainReply, Refusal> {
        if operations.iter().any(|it| it.place().is_none()) {
            self.await_member();
        }
        if operations.iter().any(RemoteOperation::disturbs) {
            self.await_health()
                .map_err(|why| broken(format!("the fault was not injected: {why}")))?;
            self.has_disturbed = true;
            self.checks.expect_lost_nodes(&self.script.survey.shape());
        }
        let mut began = None;
        for batch in self.script.survey.batches(operations) {
            let changed = self
                .change(&batch, false)
                .inspect_err(|why| self.distrust(broken(why)));
            let (answer, span) = changed.map_err(broken)?;
            // Preparing a fault does not count towards its time.
            if !matches!(batch.first(), Some(RemoteOperation::Expire { .. })) {
                self.done = Span {
                    began: *began.get_or_insert(span.began),
                    ..span
                };
            }
            if !answer.ok {
                return Ok(PlainReply::Refused(answer.code, answer.text));
            }
        }
        Ok(PlainReply::Done)
    }

    fn demand(&mut self, operations: &[RemoteOperation]) -> Result<(), Refusal> {
        match self.carry_out(operations)? {
            PlainReply::Refused(_, why) => Err(broken(why)),
            _ => Ok(()),
        }
    }

    /// Runs a batch and verifies that its faults are in effect. Returns the answer, and the time
    /// span within which the batch took effect.
    fn change(
        &mut self,
        batch: &[RemoteOperation],
        is_timed: bool,
    ) -> Result<(Answer, Span), String> {
        self.is_routable &= batch
            .iter()
            .all(|it| matches!(it, RemoteOperation::Set(..)) && it.overwrites().is_none());
        self.is_fresh = false;
        if let [RemoteOperation::Fail(resource)] = batch {
            self.observer.expect_failure(resource);
        }
        let shared = Arc::clone(&self.shared);
        let survey = &self.script.survey;
        let guarded = &mut *shared.lock();
        self.faults.before(&mut guarded.cluster, survey, batch)?;
        self.faults
            .before_healing(&mut guarded.cluster, batch, is_timed)?;
        let began = self.now();
        let answer = guarded.change(batch, &survey.members)?;
        let ended = self.clock.now();
        let ended = self
            .faults
            .after(&mut guarded.cluster, batch)?
            .unwrap_or(ended);
        let ended = ended.since(self.began) * survey.file.speed;
        Ok((answer, Span { began, ended }))
    }

    fn distrust(&mut self, why: Refusal) {
        if self.doubt.is_none() {
            transcript::write("", "error", &why.to_string());
            self.doubt = Some(why);
        }
    }

    fn end_due_faults(&mut self) {
        let due = self.script.next_due().unwrap_or_default();
        let operations = self.script.due(self.now());
        for batch in self.script.survey.batches(&operations) {
            // Power hooks need not end a fault on time: no case relies on the moment at which a
            // node boots.
            let is_exact = !batch.iter().any(RemoteOperation::is_hook);
            match self.change(&batch, true) {
                Ok((_, Span { ended, .. })) if is_exact && ended > due + OVERRUN_MAX => {
                    let over = (ended - due).as_secs_f32();
                    self.caveat = Some(format!("a fault lasted {over:.1} s too long"));
                }
                Ok(_) => {}
                Err(why) => self.distrust(broken(why)),
            }
        }
    }

    fn await_member(&mut self) {
        if !self.is_routable && !self.observe().quorate() {
            self.wait(MEMBER_MAX, &mut Observation::quorate);
        }
    }

    /// Waits until the cluster lacks nothing but the nodes that the case itself has taken away.
    fn await_health(&mut self) -> Result<(), String> {
        let networks = self.script.survey.network_health();
        networks.and_then(|it| it.complaint()).map_or(Ok(()), Err)?;
        let is_first = !self.has_disturbed;
        self.wait(HEALTH_MAX, &mut |seen| weakness(seen, is_first).is_none());
        weakness(&self.observer.seen, is_first).map_or(Ok(()), Err)
    }

    fn look(&mut self) {
        self.end_due_faults();
        let began = self.now();
        let read = self.observer.records.clone();
        let was_blocked = self.look_once();
        // A poll is not atomic, so repeat it: a moving program may show on two nodes, and an event
        // may be newer than the states beside it.
        if was_blocked || self.observer.runs_twice() || self.observer.records != read {
            self.look_once();
        }
        self.looked = Span {
            began,
            ended: self.now(),
        };
        self.is_fresh = true;
        self.observer.seen.at = self.looked.ended;
        self.is_routable = !self.has_disturbed && self.observer.seen.quorate();
    }

    /// Returns the pause between polls, from `REST` to ten times `REST`. Within those limits it is
    /// at least as long as the last poll took, and grows with the time since the last change, since
    /// late events need less precise times.
    fn rest(&self) -> Duration {
        if self.is_timed {
            return REST;
        }
        let took = self.looked.ended.saturating_sub(self.looked.began);
        let calm = self.looked.ended.saturating_sub(self.done.ended);
        (took.max(calm / 10) / self.script.survey.file.speed).clamp(REST, REST * 10)
    }

    /// Polls all nodes, and returns whether the poll was blocked on any of them. While it is
    /// blocked, the nodes' processes are watched, since a split brain may be over before the
    /// cluster service answers again.
    fn look_once(&mut self) -> bool {
        let shared = Arc::clone(&self.shared);
        let mut was_blocked = false;
        loop {
            self.end_due_faults();
            let cluster = &mut shared.lock().cluster;
            let wait = if was_blocked { REST * 3 } else { BLOCKED };
            if let Some(looks) = cluster.poll(&self.observer.records, wait) {
                self.take(cluster, looks);
                return was_blocked;
            }
            was_blocked = true;
            if let Some(looks) = split_brain(cluster, &self.looks) {
                self.observer.take(&looks, cluster.speaker.as_deref());
                // Skip the check if the case has script resources that record their calls: those
                // scripts also run on standby nodes, which is not a violation.
                if self.script.recorders.is_empty() {
                    self.check_invariants();
                }
                return true;
            }
        }
    }

    fn take(&mut self, cluster: &mut Cluster, mut looks: Looks) {
        let now = self.now();
        match self.recordings.read(cluster, &self.script, &mut looks, now) {
            Ok(calls) => self.observer.seen.calls.extend(calls),
            Err(why) => self.distrust(broken(why)),
        }
        self.observer.take(&looks, cluster.speaker.as_deref());
        self.check_invariants();
        // A quarantine casts doubt on the case, because the cluster also counts a node's losses in
        // earlier cases. The rollback clears that count, so another attempt can succeed.
        let quarantined = looks.values().flatten().flat_map(Look::quarantined).next();
        if let Some(node) = quarantined {
            let why = format!("{node} was quarantined, for which earlier cases count too");
            self.distrust(Refusal::Void(why));
        }
        if let Err(why) = self.faults.watch(cluster, &looks) {
            self.distrust(broken(why));
        }
        self.looks = looks;
    }

    fn check_invariants(&mut self) {
        self.observer.seen.at = self.now();
        self.checks.take(&self.observer.seen);
    }

    /// Returns whether the outcome of the case is known, whatever it still waits for.
    fn is_decided(&mut self, ends_at_violation: bool) -> bool {
        if self.deadline.is_some_and(|it| self.clock.now() > it) {
            self.distrust(broken(OUT_OF_TIME));
        }
        self.doubt.is_some() || (ends_at_violation && !self.checks.violations().is_empty())
    }
}

impl Subject for Real {
    fn form(&mut self, _lab: &str) -> Result<(), Refusal> {
        Err(unfit(FORMS_NONE))
    }

    fn adopt(&mut self, lab: &str) -> Result<(), Refusal> {
        self.finish()?;
        // Somebody may have given the cluster a role since the last case.
        let survey = survey::fit(&mut self.shared.lock().cluster, survey::Paused::Refused)
            .map_err(broken)?;
        *self = Self {
            checks: std::mem::take(&mut self.checks),
            // The survey was a poll.
            is_routable: true,
            ..Self::new(
                Arc::clone(&self.shared),
                self.clock.clone(),
                Arc::new(survey),
                self.deadline,
            )
        };
        self.checks.restart();
        let operations = self.script.adopt(lab)?;
        self.demand(&operations)?;
        self.is_routable = false;
        Ok(())
    }

    fn shape(&self) -> Option<Shape> {
        Some(self.script.survey.shape())
    }

    fn finish(&mut self) -> Result<(), Refusal> {
        let guarded = &mut *self.shared.lock();
        let stood = self.faults.before_rollback(&mut guarded.cluster);
        guarded.take_back().map_err(broken)?;
        let booted = self.faults.after_rollback(&mut guarded.cluster);
        // The doubt stays: if it ends a case in `adopt`, the runner learns its kind only from here.
        self.doubt.clone().map_or(Ok(()), Err)?;
        stood.and(booted).map_err(broken)
    }

    fn damage(&mut self) -> Option<String> {
        if !self.has_disturbed {
            return None;
        }
        let end = self.now() + RECOVERY_MAX;
        loop {
            let now = survey::fit(&mut self.shared.lock().cluster, survey::Paused::Refused);
            let why = now.map_or_else(Some, |it| it.damage(&self.script.survey))?;
            if self.now() > end {
                return Some(format!(
                    "the cluster has not recovered after the rollback: {why}"
                ));
            }
            self.clock.sleep(REST * 10);
        }
    }

    fn caveat(&self) -> Option<String> {
        self.faults.caveat().or_else(|| self.caveat.clone())
    }

    fn violations(&self) -> Vec<Violation> {
        self.checks.violations().to_vec()
    }

    fn findings(&self) -> Vec<String> {
        self.checks.findings()
    }

    fn logged_errors(&self) -> Vec<String> {
        self.observer.errors.clone()
    }

    fn unchecked(&self) -> Vec<&'static str> {
        PollChecks::unchecked()
    }

    fn stopwatch(&self) -> Option<(Duration, Duration)> {
        let least = self.unmet.saturating_sub(self.done.ended);
        Some((least, self.looked.ended.saturating_sub(self.done.began)))
    }

    fn fault(&mut self, fault: &str) -> Result<(), Refusal> {
        self.faults(&[fault.to_owned()])
    }

    fn faults(&mut self, faults: &[String]) -> Result<(), Refusal> {
        self.observe();
        let operations = self.script.faults(faults, &self.observer.seen)?;
        self.demand(&operations)
    }

    fn act(&mut self, action: &str) -> Result<(), Refusal> {
        match self.answer(action)? {
            // A refusal without an error code comes from the command, not from the cluster.
            PlainReply::Refused(0, why) => Err(broken(why)),
            _ => Ok(()),
        }
    }

    fn answer(&mut self, action: &str) -> Result<PlainReply, Refusal> {
        if !self.is_routable {
            self.observe();
        }
        let operations = self.script.action(action, &self.observer.seen)?;
        let told = self.carry_out(&operations)?;
        if matches!(told, PlainReply::Refused(0, _)) {
            self.caveat = Some("the refusal has no error number that could be read".to_owned());
        }
        Ok(told)
    }

    fn property(
        &mut self,
        through: Option<&str>,
        of: &Of,
        name: &str,
    ) -> Result<PlainReply, Refusal> {
        let read = self.script.read(of, name)?;
        let through = through.map(|it| self.script.member(it)).transpose()?;
        if through.is_none() {
            self.await_member();
        }
        let through = through.as_ref().map(|it| it.alias.as_str());
        let answer = self
            .shared
            .lock()
            .cluster
            .run(&read, through)
            .map_err(broken)?;
        Ok(match answer.ok {
            true => PlainReply::Value(answer.text),
            false => PlainReply::Refused(answer.code, answer.text),
        })
    }

    fn health(&mut self, resource: &str, health: Health) -> Result<(), Refusal> {
        let operations = self.script.health(resource, health)?;
        self.demand(&operations)
    }

    fn elapsed(&mut self) -> Duration {
        self.now()
    }

    fn lateness(&self) -> Duration {
        let unseen_since = self.unmet.max(self.done.ended);
        self.done.ended.saturating_sub(self.done.began)
            + self.looked.ended.saturating_sub(unseen_since)
    }

    fn observe(&mut self) -> &Observation {
        if !self.is_fresh {
            self.look();
        }
        &self.observer.seen
    }

    fn wait_closely(
        &mut self,
        bound: Duration,
        until: &mut dyn FnMut(&Observation) -> bool,
    ) -> bool {
        self.is_timed = true;
        let held = self.wait(bound, until);
        self.is_timed = false;
        held
    }

    fn wait(&mut self, bound: Duration, until: &mut dyn FnMut(&Observation) -> bool) -> bool {
        let mut end = self.now() + bound;
        let speed = self.script.survey.file.speed;
        // A short wait without faults goes on, so that the other nodes are measured to the end.
        let ends_at_violation =
            self.has_disturbed || bound > SHORT_WAIT || !self.checks.violations().is_empty();
        self.unmet = Duration::ZERO;
        while !until(self.observe()) {
            self.unmet = self.looked.began;
            if bound >= UNDOCUMENTED && self.faults.is_booting() {
                end = self.now() + bound;
            }
            if self.unmet >= end || self.is_decided(ends_at_violation) {
                return false;
            }
            let next = self.script.next_due().map_or(end, |it| it.min(end));
            self.clock
                .sleep(self.rest().min(next.saturating_sub(self.now()) / speed));
            self.is_fresh = false;
        }
        true
    }
}
