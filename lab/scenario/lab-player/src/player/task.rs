//! Steps as state machines: each is polled after every change and at its deadline.

use std::ops::Range;

use base::Timestamp;
use lab_file::model::{Action, DrillStep, Ending, Expectation, RandomFaults, Step, StepKind};
use lab_report::report::{StepType, Verdict};
use lab_session::session::{Drawing, Unfit, is_disruptive};

use super::Player;
use super::answers::Answers;
use super::asked::Asked;
use super::check::Check;
use super::crash_states::CrashTest;
use super::drill::{self, Awaiting};
use super::drill_command::CommandStep;
use super::exec::Run;
use super::sequence::Sequence;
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
    Asked(Asked<'s>),
    /// A drill (a ready-made fault scenario) waits for the server under test.
    Awaiting(Awaiting<'s>),
    /// A drill runs a command of the user's.
    DrillCommand(CommandStep<'s>),
    /// A server is started on crash states: disk contents as a power loss could leave them.
    CrashStates(Box<CrashTest<'s>>),
    /// A target without a session carries out the fault or action of this row.
    HandedOver(usize),
    /// Over.
    Done,
}

impl<'s> Task<'s> {
    pub(super) fn serial(steps: &'s [Step]) -> Self {
        Self::Serial(steps.iter().map(Task::Waiting).collect())
    }

    /// Begins the parts of one step, such as its fault and its expectations. The expectations'
    /// `within` may count from this moment.
    pub(super) fn parts(steps: &'s [Step], player: &mut Player<'_>) -> Self {
        player.start_step_clocks(steps);
        Self::serial(steps)
    }

    /// Advances as far as possible; returns whether the step is over.
    pub(super) fn poll(&mut self, player: &mut Player<'_>) -> bool {
        loop {
            let Some(next) = self.advance(player) else {
                return matches!(self, Self::Done);
            };
            *self = next;
        }
    }

    /// Returns the task's next state if the current one has ended.
    fn advance(&mut self, player: &mut Player<'_>) -> Option<Self> {
        let is_over = match self {
            Self::Starting(starting) => starting.poll(player),
            Self::Waiting(step)
                if player.defers_checks && matches!(step.kind, StepKind::Expect(_)) =>
            {
                false
            }
            Self::Waiting(step) if player.awaits_target(step) => false,
            Self::Waiting(step) if needs_read(step) && !player.clients_have_read() => false,
            Self::Waiting(step) => {
                if changes_lab(step) {
                    player.end_client_limits_of_steps();
                }
                if !player.stop_after_failure() {
                    return Some(begin(step, player));
                }
                true
            }
            Self::Serial(sequence) => sequence.poll(player),
            Self::Parallel(tasks) => poll_parallel(tasks, player),
            Self::Until { at, .. } if player.now() < *at => false,
            Self::Until { row, .. } => {
                player.decide(*row, Verdict::Passed, None);
                player.restart_clock(Some(*row));
                player.waited_until = player.now();
                true
            }
            Self::Answers(answers) => answers.poll(player),
            Self::Shutdown(shutdown) => shutdown.poll(player),
            Self::Watches(watches, rows) => {
                watches.retain_mut(|watch| !watch.poll(player));
                !player.awaits_client_limits(rows) && watches.is_empty()
            }
            Self::Drawing {
                step,
                random,
                drawing,
                awaits_read,
            } => {
                while drawing.is_due(player.now()) {
                    // No deadline is needed: the end of the clients' read counts as a change, after
                    // which this task is polled again.
                    *awaits_read = !player.clients_have_read();
                    if *awaits_read {
                        return None;
                    }
                    player.draw(step, random, drawing);
                }
                player.end_drawing(step, drawing)
            }
            Self::Command { run, row } => run.poll_action(player, *row),
            Self::Guarded { check, steps } => {
                check
                    .poll(player)
                    .then(|| player.restart_clock(Some(check.row)))?;
                return Some(match player.has_passed(check.row) {
                    true => Self::parts(steps, player),
                    false => Self::Done,
                });
            }
            Self::Asked(asked) => asked.poll(player),
            Self::Awaiting(awaiting) => awaiting.poll(player),
            Self::CrashStates(test) => test.poll(player),
            Self::DrillCommand(step) => step.poll(player),
            Self::HandedOver(row) => player.poll_handed_over(*row),
            Self::Done => false,
        };
        is_over.then_some(Self::Done)
    }

    /// Returns when the task has to be polled even if nothing changes.
    pub(super) fn deadline(&self) -> Option<Timestamp> {
        match self {
            Self::HandedOver(_)
            | Self::DrillCommand(_)
            | Self::Waiting(_)
            | Self::Command { .. }
            | Self::Done => None,
            Self::Serial(sequence) => sequence.deadline(),
            Self::Parallel(tasks) => tasks.iter().filter_map(Task::deadline).min(),
            Self::Until { at, .. } => Some(*at),
            Self::Drawing {
                drawing,
                awaits_read,
                ..
            } => (!awaits_read).then(|| drawing.deadline()),
            Self::Guarded { check, .. } => check.deadline(),
            Self::Asked(asked) => asked.deadline(),
            Self::Awaiting(awaiting) => Some(awaiting.deadline),
            Self::CrashStates(test) => Some(test.deadline),
            Self::Answers(answers) => Some(answers.deadline()),
            Self::Shutdown(shutdown) => Some(shutdown.deadline()),
            Self::Starting(starting) => starting.next_check,
            Self::Watches(watches, _) => watches.iter().filter_map(Check::deadline).min(),
        }
    }
}

/// Advances parallel steps; returns whether all are over. The faults and actions of an instant
/// begin before its expectations, so that the order of the steps does not decide.
fn poll_parallel(tasks: &mut Vec<Task<'_>>, player: &mut Player<'_>) -> bool {
    let is_nested = std::mem::replace(&mut player.defers_checks, true);
    tasks.retain_mut(|task| !task.poll(player));
    player.defers_checks = is_nested;
    if !is_nested {
        tasks.retain_mut(|task| !task.poll(player));
    }
    tasks.is_empty()
}

/// Returns whether a step injects a fault or acts on the cluster.
fn changes_lab(step: &Step) -> bool {
    matches!(
        step.kind,
        StepKind::Fault(_) | StepKind::Do(..) | StepKind::Random(_)
    )
}

/// Returns whether a step begins with something that may lose writes, so that workload clients must
/// read their data back first. They read before the whole step, so that the read is not counted in
/// the step's `within`.
fn needs_read(step: &Step) -> bool {
    match &step.kind {
        StepKind::Fault(_) | StepKind::Random(_) | StepKind::Drill(DrillStep::Burst { .. }) => true,
        StepKind::Do(action, _) => is_disruptive(action),
        StepKind::Serial(steps) => steps.first().is_some_and(needs_read),
        StepKind::Parallel(steps) => steps.iter().any(needs_read),
        _ => false,
    }
}

/// Returns the type of a step that only an emulated lab can play.
fn emulated_type(step: &Step) -> Option<StepType> {
    match &step.kind {
        StepKind::Random(_) => Some(StepType::Fault),
        StepKind::Do(_, Ending::Any) => Some(StepType::Do),
        StepKind::Drill(part) => Some(drill::step_type(part)),
        StepKind::Ask { .. } => Some(StepType::Ask),
        _ => None,
    }
}

/// Begins a step.
pub(super) fn begin<'s>(step: &'s Step, player: &mut Player<'_>) -> Task<'s> {
    if !step.backends.includes(player.target.name()) {
        skip(step, player);
        return Task::Done;
    }
    if let Some(step_type) = emulated_type(step)
        && let Err(why) = player.target.emulated()
    {
        let row = player.begin(step.position, step.name.as_ref(), step_type, &step.text);
        player.decide(row, Verdict::NotApplicable, Some(why.to_string()));
        return Task::Done;
    }
    if let Some((row, is_begun)) = player.hand_over(step) {
        return if is_begun {
            Task::HandedOver(row)
        } else {
            Task::Done
        };
    }
    let name = step.name.as_ref();
    match &step.kind {
        StepKind::Serial(steps) => Task::parts(steps, player),
        StepKind::Parallel(steps) => Task::Parallel(steps.iter().map(Task::Waiting).collect()),
        StepKind::Repeat { times, steps } => {
            let rounds = (0..*times).map(|_| Task::serial(steps));
            Task::Serial(rounds.collect())
        }
        StepKind::When { condition, steps } => {
            let check = Check::begin(condition, name, StepType::When, player);
            check.map_or(Task::Done, |check| Task::Guarded {
                check: Box::new(check),
                steps,
            })
        }
        StepKind::Ask { question, steps } => Task::Asked(Asked::put(step, question, steps, player)),
        StepKind::Random(random) => {
            player
                .target
                .session_mut()
                .map_or(Task::Done, |it| Task::Drawing {
                    step,
                    random,
                    drawing: Box::new(it.begin_drawing(random)),
                    awaits_read: false,
                })
        }
        StepKind::Run(span) => {
            let text = lab_file::span_text(*span);
            let row = player.begin(step.position, name, StepType::Run, &text);
            let at = player.now() + *span;
            Task::Until { at, row }
        }
        StepKind::Fault(fault) => {
            player.call_watcher();
            let row = player.begin_fault(step, fault);
            if fault.may_miss {
                let _was_hit = player.attempt_fault(row, fault);
                return Task::Done;
            }
            player.inject(row, fault);
            let shutdown = Shutdown::of_fault(row, player).filter(|_| fault.waits);
            shutdown.map_or(Task::Done, Task::Shutdown)
        }
        StepKind::Drill(part) => {
            player.restart_clock(player.rows.len().checked_sub(1));
            drill::begin(step, part, player)
        }
        StepKind::Do(action, ending) => act(step, action, *ending, player),
        StepKind::Expect(expectations) => {
            let first = player.rows.len();
            Task::Watches(
                watches(expectations, name, player),
                first..player.rows.len(),
            )
        }
    }
}

fn act<'s>(step: &Step, action: &'s Action, ending: Ending, player: &mut Player<'_>) -> Task<'s> {
    player.call_watcher();
    let row = player.begin_action(step, action, ending);
    match action {
        Action::Exec {
            nodes,
            command,
            timeout,
        } => Run::of_action(player, row, (nodes, command, *timeout))
            .map_or(Task::Done, |run| Task::Command { run, row }),
        _ if ending == Ending::Any => {
            let not_begun = player
                .target
                .session_mut()
                .and_then(|it| it.attempt(action).err());
            player.decide(row, Verdict::Passed, not_begun.map(|it| it.to_string()));
            Task::Done
        }
        _ => Task::Answers(Answers::to(action, ending, row, player.now())),
    }
}

/// Reports a step that is for other backends, and all steps inside it, as skipped.
fn skip(step: &Step, player: &mut Player<'_>) {
    let own = |step_type: StepType| {
        let text = step.text.strip_prefix(&format!("{}:", step_type.label()));
        vec![(
            step.position,
            step_type,
            text.unwrap_or(&step.text).trim_start(),
        )]
    };
    let rows = match &step.kind {
        StepKind::Expect(all) => {
            let all = all.iter();
            all.map(|it| (it.position, StepType::Expect, it.text.as_str()))
                .collect()
        }
        StepKind::Fault(_) | StepKind::Random(_) => own(StepType::Fault),
        StepKind::Do(..) => own(StepType::Do),
        StepKind::Run(_) => own(StepType::Run),
        StepKind::Drill(DrillStep::Begin(..) | DrillStep::End) => return,
        StepKind::Drill(part) => own(drill::step_type(part)),
        _ => return step.kind.inner().iter().for_each(|it| skip(it, player)),
    };
    for (position, step_type, text) in rows {
        let mut row = player.row(position, step.name.as_ref(), step_type, text);
        (row.verdict, row.for_other_backends) = (Verdict::NotApplicable, true);
        row.detail = Some("the step is for other backends".to_owned());
        player.rows.push(row);
    }
}

/// Begins expectations; returns those that are waited for.
fn watches(
    expectations: &[Expectation],
    name: Option<&String>,
    player: &mut Player<'_>,
) -> Vec<Check> {
    let mut waiting = Vec::new();
    for expectation in expectations {
        let check = Check::begin(expectation, name, StepType::Expect, player);
        match expectation.timing.always {
            // Check an `always` expectation at once, because the next step may change the lab at
            // this same instant.
            true => {
                let open = check.and_then(|mut it| (!it.poll(player)).then_some(it));
                player.always.extend(open);
            }
            false => waiting.extend(check),
        }
    }
    waiting
}

/// Returns the verdict of a step that could not run: not applicable if the backend lacks the
/// ability, or else inconclusive.
pub(super) fn verdict_of(why: &Unfit) -> Verdict {
    match why {
        Unfit::Unable(_) => Verdict::NotApplicable,
        Unfit::PicksNothing(_)
        | Unfit::NotDrawn(_)
        | Unfit::TwoSides(_)
        | Unfit::NobodyToAsk
        | Unfit::NoPower(_)
        | Unfit::UpAlready(_)
        | Unfit::Unplanned(_)
        | Unfit::Unknown(_) => Verdict::Inconclusive,
    }
}
