//! The state of the steps of a scenario, as a tree of state machines. Each is polled after every
//! change and at its deadline. The tree also tells which expectations come next, and so share a
//! clock.

use std::collections::VecDeque;
use std::ops::Range;

use base::Timestamp;
use lab_file::model::{ClockStart, DrillStep, Ending, Expectation, RandomFaults, Step, StepKind};
use lab_report::report::StepType;
use lab_session::session::{Drawing, is_disruptive};

use super::answers::Answers;
use super::asked::Asked;
use super::check::Check;
use super::drill::DrillTask;
use super::exec::Run;
use super::rows::drill_step_type;
use super::shutdown::Shutdown;
use super::start::Starting;

/// A step under way.
pub(super) enum Task<'s> {
    /// The cluster forms before the first step.
    Starting(Starting),
    /// Not begun.
    Waiting(&'s Step),
    /// Steps that run in sequence.
    Serial(Sequence<'s>),
    /// Steps that run concurrently.
    Parallel(Vec<Self>),
    /// Time passes.
    Until { at: Timestamp, row: usize },
    /// A `do` step waits for the cluster's reply, or for the end of its operation.
    Answers(Answers<'s>),
    /// A fault that stops a cluster service gracefully waits until the node has left the cluster.
    Shutdown(Shutdown),
    /// Expectations that are checked concurrently, with their rows.
    Watches(Vec<Check>, Range<usize>),
    /// The command of `do: exec` runs.
    Command { run: Run, row: usize },
    /// A `random` step draws faults.
    Drawing {
        step: &'s Step,
        random: &'s RandomFaults,
        drawing: Box<Drawing>,
        /// The next fault is due, and waits until the workload clients have read their data back.
        awaits_read: bool,
    },
    /// A condition is waited for; the steps follow if it comes true.
    Guarded {
        check: Box<Check>,
        steps: &'s [Step],
    },
    /// A question was asked; the inner steps determine the right answer.
    Asked { asked: Asked<'s>, inner: Box<Self> },
    /// A step of a drill (a ready-made fault scenario) waits for the server under test.
    Drill { task: DrillTask<'s>, row: usize },
    /// A target without a session carries out the fault or action of this row.
    HandedOver(usize),
    /// Over.
    Done,
}

impl<'s> Task<'s> {
    pub(super) fn serial(steps: &'s [Step]) -> Self {
        Self::Serial(steps.iter().map(Task::Waiting).collect())
    }

    /// Returns when the task has to be polled even if nothing changes.
    pub(super) fn deadline(&self) -> Option<Timestamp> {
        match self {
            Self::HandedOver(_) | Self::Waiting(_) | Self::Command { .. } | Self::Done => None,
            Self::Serial(sequence) => sequence.left.front()?.deadline(),
            Self::Parallel(tasks) => tasks.iter().filter_map(Task::deadline).min(),
            Self::Until { at, .. } => Some(*at),
            Self::Drawing {
                drawing,
                awaits_read,
                ..
            } => (!awaits_read).then(|| drawing.deadline()),
            Self::Guarded { check, .. } => check.deadline(),
            Self::Asked { asked, inner } => inner.deadline().or_else(|| asked.deadline()),
            Self::Drill { task, .. } => task.deadline(),
            Self::Answers(answers) => Some(answers.deadline()),
            Self::Shutdown(shutdown) => Some(shutdown.deadline()),
            Self::Starting(starting) => starting.next_check,
            Self::Watches(watches, _) => watches.iter().filter_map(Check::deadline).min(),
        }
    }
}

/// Returns whether a step injects a fault or acts on the cluster.
pub(super) fn changes_lab(step: &Step) -> bool {
    matches!(
        step.kind,
        StepKind::Fault(_) | StepKind::Do(..) | StepKind::Random(_)
    )
}

/// Returns whether a step begins with something that may lose writes, so that workload clients must
/// read their data back first. They read before the whole step, so that the read is not counted in
/// the step's `within`.
pub(super) fn needs_read(step: &Step) -> bool {
    match &step.kind {
        StepKind::Fault(_) | StepKind::Random(_) | StepKind::Drill(DrillStep::Burst { .. }) => true,
        StepKind::Do(action, _) => is_disruptive(action),
        StepKind::Serial(steps) => steps.first().is_some_and(needs_read),
        StepKind::Parallel(steps) => steps.iter().any(needs_read),
        _ => false,
    }
}

/// Returns the type of a step that only an emulated lab can play.
pub(super) fn emulated_type(step: &Step) -> Option<StepType> {
    match &step.kind {
        StepKind::Random(_) => Some(StepType::Fault),
        StepKind::Do(_, Ending::Any) => Some(StepType::Do),
        StepKind::Drill(part) => Some(drill_step_type(part)),
        StepKind::Ask { .. } => Some(StepType::Ask),
        _ => None,
    }
}

/// Steps that run in order.
pub(super) struct Sequence<'s> {
    /// The step that is under way, and those after it.
    pub(super) left: VecDeque<Task<'s>>,
    /// The expectations up to the next fault, action or wait are being watched.
    pub(super) is_watching: bool,
}

impl<'s> FromIterator<Task<'s>> for Sequence<'s> {
    fn from_iter<I: IntoIterator<Item = Task<'s>>>(tasks: I) -> Self {
        Self {
            left: tasks.into_iter().collect(),
            is_watching: false,
        }
    }
}

impl<'s> Sequence<'s> {
    /// Returns whether the current step has nothing left to do but to check expectations.
    pub(super) fn only_checks(&self, backend: &'static str) -> bool {
        Scan::on(backend).task(&self.left[0])
    }

    /// Returns the expectations between the current step and the next fault, action or wait.
    pub(super) fn next_expectations(&self, backend: &'static str) -> Vec<&'s Expectation> {
        let mut scan = Scan::on(backend);
        self.left.iter().skip(1).all(|it| scan.task(it));
        scan.found
    }
}

/// Collects the expectations with [`ClockStart::Latest`] up to the first fault, action or wait.
/// Each method returns whether it has met none.
struct Scan<'s> {
    backend: &'static str,
    found: Vec<&'s Expectation>,
}

impl<'s> Scan<'s> {
    fn on(backend: &'static str) -> Self {
        Self {
            backend,
            found: Vec::new(),
        }
    }

    fn task(&mut self, task: &Task<'s>) -> bool {
        match task {
            Task::Waiting(step) => self.step(step),
            Task::Serial(sequence) => sequence.left.iter().all(|it| self.task(it)),
            Task::Parallel(tasks) => tasks.iter().all(|it| self.task(it)),
            Task::Asked { inner, .. } => self.task(inner),
            Task::Watches(..) | Task::Done => true,
            _ => false,
        }
    }

    fn step(&mut self, step: &'s Step) -> bool {
        match &step.kind {
            _ if !step.backends.includes(self.backend) => true,
            StepKind::Expect(all) => {
                self.found
                    .extend(all.iter().filter(|it| it.clock == ClockStart::Latest));
                true
            }
            StepKind::Serial(steps)
            | StepKind::Repeat { steps, .. }
            | StepKind::Ask { steps, .. } => steps.iter().all(|it| self.step(it)),
            StepKind::Parallel(branches) => {
                let before = self.found.len();
                let only_checks = branches.iter().all(|it| self.step(it));
                // Otherwise its expectations are about what happens beside them.
                if !only_checks {
                    self.found.truncate(before);
                }
                only_checks
            }
            _ => false,
        }
    }
}
