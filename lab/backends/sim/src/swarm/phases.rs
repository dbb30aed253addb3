//! Runs one seed's plan of acts (faults and operations) to its outcome: first the safety phase, in
//! which anything may fail, then the liveness phase, in which the cluster must recover.

use std::collections::VecDeque;
use std::time::Duration;

use base::{RequestId, Timestamp};
use lab_backend::checkers::Violation;
use lab_backend::{Backend, Stop};
use lab_plan::PlanError;
use lab_report::down::{History, Object};
use lab_report::report::FailureKind;

use super::open_operations::OpenOperations;
use super::own_checks::OwnChecks;
use super::undo::Undo;
use super::{Act, ActKind, Exemptions, Failure, Outcome, Reached, SwarmPlan, caught};
use crate::Session;
use crate::world::World;

/// Runs a plan.
///
/// # Panics
/// When an assertion fails in a node; [`super::run_caught`] turns that panic into a
/// failure.
#[must_use]
pub fn run(plan: &SwarmPlan) -> Outcome {
    match run_kept(plan) {
        Ok((outcome, _)) => outcome,
        Err(why) => unplayed(plan, Failure::of_assertion(&why.to_string())),
    }
}

/// Runs a plan like [`run`], and also returns the final world, for replays.
///
/// # Errors
/// The lab cannot be built.
///
/// # Panics
/// When an assertion fails in a node.
pub fn run_kept(plan: &SwarmPlan) -> Result<(Outcome, World), PlanError> {
    run_watched(plan, &mut |_| true)
}

/// Runs a plan like [`run_kept`], and calls `watch` after every change; `watch` returns whether to
/// continue. A run that `watch` stops does not count as failed.
///
/// # Errors
/// The lab cannot be built.
///
/// # Panics
/// When an assertion fails in a node.
pub fn run_watched(
    plan: &SwarmPlan,
    watch: &mut dyn FnMut(&World) -> bool,
) -> Result<(Outcome, World), PlanError> {
    let mut run = Run::new(plan, watch)?;
    let outcome = run.finish(plan, in_order(&plan.acts));
    Ok((outcome, run.session.into_world()))
}

/// The acts that a run has performed, including those of the recovery.
pub(super) struct Record {
    pub(super) acts: Vec<(Duration, Act)>,
    /// When the run ended.
    pub(super) end: Duration,
    pub(super) failure: Option<Failure>,
    /// The object that has not recovered without help.
    pub(super) left_down: Option<Object>,
}

/// Runs a plan, and returns what was done until it ended or an assertion failed in a node.
pub(super) fn record(plan: &SwarmPlan) -> Result<Record, PlanError> {
    let mut go_on = |_: &_| true;
    let mut run = Run::new(plan, &mut go_on)?;
    run.done = Some(Vec::new());
    let outcome = caught(|| run.finish(plan, in_order(&plan.acts)));
    Ok(Record {
        end: run.world().now().since(Timestamp::ZERO),
        left_down: run.left_down,
        acts: run.done.unwrap_or_default(),
        failure: outcome.map_or_else(Some, |it| it.failure),
    })
}

/// Acts that are still to come, by time.
pub(super) type Agenda<'a> = VecDeque<&'a (Duration, Act)>;

/// Sorts acts by time; those of the same time keep their order.
pub(super) fn in_order<'a>(acts: impl IntoIterator<Item = &'a (Duration, Act)>) -> Agenda<'a> {
    let mut acts: Vec<_> = acts.into_iter().collect();
    acts.sort_by_key(|(at, _)| *at);
    acts.into()
}

/// Returns the outcome of a plan that could not be played to its end.
pub(super) fn unplayed(plan: &SwarmPlan, failure: Failure) -> Outcome {
    Outcome {
        seed: plan.seed,
        trace: String::new(),
        nodes: plan.lab.cluster.members.len(),
        elapsed: Timestamp::ZERO.into(),
        exempted: Exemptions::default(),
        reached: Reached::default(),
        unverified: false,
        failure: Some(failure),
    }
}

/// The requests of an act; `None` if it could not be begun.
pub(super) type Begun = Option<Vec<RequestId>>;

/// A plan while it is played.
pub(super) struct Run<'w> {
    pub(super) session: Session,
    pub(super) undo: Undo,
    pub(super) history: History,
    /// The object that has not recovered without help.
    pub(super) left_down: Option<Object>,
    watch: &'w mut dyn FnMut(&World) -> bool,
    /// Whether `watch` has ended the run.
    pub(super) stopped: bool,
    operations: OpenOperations,
    reached: Reached,
    /// The acts so far, if they are recorded.
    done: Option<Vec<(Duration, Act)>>,
}

impl<'w> Run<'w> {
    pub(super) fn new(
        plan: &SwarmPlan,
        watch: &'w mut dyn FnMut(&World) -> bool,
    ) -> Result<Self, PlanError> {
        Ok(Self {
            session: crate::open(plan.lab.clone(), plan.options)?,
            undo: Undo::default(),
            history: History::default(),
            left_down: None,
            watch,
            stopped: false,
            operations: OpenOperations::default(),
            reached: Reached::default(),
            done: None,
        })
    }

    /// Creates an independent copy of another run.
    pub(super) fn fork(other: &Run<'_>, watch: &'w mut dyn FnMut(&World) -> bool) -> Self {
        Self {
            session: other.session.clone(),
            undo: other.undo.clone(),
            history: other.history.clone(),
            left_down: None,
            watch,
            stopped: other.stopped,
            operations: other.operations.clone(),
            reached: other.reached.clone(),
            done: None,
        }
    }

    pub(super) fn world(&self) -> &World {
        self.session.world()
    }

    /// Plays the remaining `acts` of the plan, and then the liveness phase.
    pub(super) fn finish(&mut self, plan: &SwarmPlan, mut acts: Agenda<'_>) -> Outcome {
        let attacked = self.attack(&mut acts, Timestamp::ZERO + plan.length);
        let failure = attacked.and_then(|()| self.conclude()).err();
        let own = match failure.is_none() && !self.stopped {
            true => plan.own_checks(),
            false => Ok(OwnChecks::default()),
        };
        let unverified = own.as_ref().is_ok_and(|it| it.is_unverified);
        let failure =
            failure.or(own.map_or_else(|why| Some(Failure::of_assertion(&why)), |it| it.failure));
        Outcome {
            seed: plan.seed,
            trace: self.world().trace().hash(),
            nodes: plan.lab.cluster.members.len(),
            elapsed: self.world().now().into(),
            exempted: Exemptions::of(self.world()),
            reached: self.reached.clone(),
            unverified,
            failure,
        }
    }

    /// Runs the safety phase up to `end`, excluding the acts of that instant. Anything may fail,
    /// but no invariant may be violated.
    pub(super) fn attack(&mut self, acts: &mut Agenda<'_>, end: Timestamp) -> Result<(), Failure> {
        loop {
            let next = acts.front().map(|(at, _)| Timestamp::ZERO + *at);
            let until = next.unwrap_or(end).min(end);
            self.run_until(until, |_| false)?;
            if until >= end || self.stopped {
                return Ok(());
            }
            while let Some((at, act)) = acts.front()
                && Timestamp::ZERO + *at <= until
            {
                self.act(act);
                acts.pop_front();
            }
            // Call the watcher now, so that it sees the acts' effects at their own time.
            self.check_and_watch()?;
        }
    }

    /// Runs the liveness phase, waits for all operations to end, and makes the final checks.
    pub(super) fn conclude(&mut self) -> Result<(), Failure> {
        if !self.stopped {
            self.act(&Act::heal());
            self.recover_unaided()?;
        }
        if !self.stopped {
            self.recover_with_help()?;
        }
        self.operations.broken_until = self.world().now();
        while !self.stopped && !self.operations.is_empty(&self.session) {
            self.run_until(self.world().now() + Duration::from_secs(1), |_| false)?;
        }
        if !self.stopped {
            self.session.world_mut().finish_checks();
            self.session.world_mut().end_lab();
        }
        self.violation()
    }

    /// Runs until `is_done` holds or `limit` is reached, as the step `run` of a lab file does.
    pub(super) fn run_until(
        &mut self,
        limit: Timestamp,
        mut is_done: impl FnMut(&Session) -> bool,
    ) -> Result<(), Failure> {
        while self.world().now() < limit && !self.stopped && !is_done(&self.session) {
            let stop = self.session.run_to_change(limit);
            self.check_and_watch()?;
            if stop == Stop::Time {
                break;
            }
        }
        Ok(())
    }

    /// Attempts a step. It is not a failure if the step finds nothing to act on.
    pub(super) fn act(&mut self, act: &Act) -> Begun {
        let now = self.world().now();
        if let Some(done) = &mut self.done {
            done.push((now.since(Timestamp::ZERO), act.clone()));
        }
        if let Some(operation) = act.as_operation() {
            self.undo.note(operation, self.session.lab());
        }
        match &act.kind {
            ActKind::Action(action) => self.session.attempt(action).ok(),
            ActKind::Fault(fault) => {
                let broken_until = &mut self.operations.broken_until;
                *broken_until = (*broken_until).max(now + act.lasts());
                self.session.fault(fault).ok().map(|()| Vec::new())
            }
        }
    }

    fn check_and_watch(&mut self) -> Result<(), Failure> {
        self.violation()?;
        self.history.read(self.session.world());
        self.reached.observe(self.session.world());
        self.stopped |= !(self.watch)(self.session.world());
        self.operations.check(&self.session).map_or(Ok(()), Err)
    }

    fn violation(&self) -> Result<(), Failure> {
        let first = self.world().checkers.violations().first();
        first.map(safety_failure).map_or(Ok(()), Err)
    }
}

fn safety_failure(violation: &Violation) -> Failure {
    Failure {
        kind: FailureKind::Safety,
        invariant: Some(violation.checker.to_owned()),
        clause: Some(violation.clause.to_owned()),
        at: violation.at.into(),
        what: violation.what.clone(),
    }
}
