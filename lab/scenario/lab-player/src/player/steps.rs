//! The methods of [`Player`] that take the steps: they begin a step as a [`Task`], and advance that
//! by handing it to the part that does its work. None of them lets time pass.

use lab_file::model::{Action, DrillStep, Ending, Expectation, Step, StepKind};
use lab_report::report::{StepType, Verdict};

use super::answers::Answers;
use super::asked::Asked;
use super::check::Check;
use super::decision::Decision;
use super::drill::{self, DrillTask};
use super::exec::Run;
use super::rows::drill_step_type;
use super::shutdown::Shutdown;
use super::task::{Sequence, Task, changes_lab, emulated_type, needs_read};
use super::{Player, faults, polled};

impl Player<'_> {
    /// Advances a task as far as possible; returns whether it is over.
    pub(super) fn poll(&mut self, task: &mut Task<'_>) -> bool {
        while let Some(next) = self.advance(task) {
            *task = next;
        }
        matches!(task, Task::Done)
    }

    /// Returns the task's next state if the current one has ended.
    fn advance<'s>(&mut self, task: &mut Task<'s>) -> Option<Task<'s>> {
        let Self { testbed, rows, .. } = self;
        let is_over = match task {
            Task::Waiting(step) => return self.begin_if_ready(step),
            Task::Starting(starting) => {
                let is_over = starting.poll(testbed);
                if is_over && let Some(session) = testbed.target.session_mut() {
                    session.mark_start();
                    self.began = testbed.now();
                }
                is_over
            }
            Task::Serial(sequence) => self.poll_sequence(sequence),
            Task::Parallel(tasks) => self.poll_parallel(tasks),
            Task::Until { at, .. } if testbed.now() < *at => false,
            Task::Until { row, .. } => {
                rows.decide(testbed, *row, Decision::PASSED);
                rows.restart_clock(Some(*row));
                rows.waited_until = testbed.now();
                true
            }
            Task::Answers(answers) => answers.poll(testbed, rows, &mut self.unawaited),
            Task::Shutdown(shutdown) => shutdown.poll(testbed, rows),
            Task::Watches(checks, range) => {
                checks.retain_mut(|check| !check.poll(testbed, rows));
                !self.client_limits.awaits(testbed, rows, range) && checks.is_empty()
            }
            Task::Drawing {
                step,
                random,
                drawing,
                awaits_read,
            } => {
                while drawing.is_due(testbed.now()) {
                    // No deadline is needed: the end of the clients' read counts as a change, after
                    // which this task is polled again.
                    *awaits_read = !testbed.clients_have_read();
                    if *awaits_read {
                        return None;
                    }
                    self.faults.draw(testbed, rows, step, random, drawing);
                }
                faults::end_drawing(testbed, rows, step, drawing)
            }
            Task::Command { run, row } => {
                let decision = run.decision(testbed.target)?;
                return Some(self.finish(*row, decision));
            }
            Task::Drill { task, row } => {
                let decision = task.poll(testbed, &mut rows.drill)?;
                return Some(self.finish(*row, decision));
            }
            Task::Guarded { check, steps } => {
                if !check.poll(testbed, rows) {
                    return None;
                }
                rows.restart_clock(Some(check.row));
                if rows.has_passed(check.row) {
                    return Some(self.begin_parts(steps));
                }
                true
            }
            Task::Asked { asked, inner } => {
                self.poll(inner) && asked.poll(&mut self.testbed, &mut self.rows, self.pupil)
            }
            Task::HandedOver(row) => polled::poll_handed_over(testbed, rows, *row),
            Task::Done => false,
        };
        is_over.then_some(Task::Done)
    }

    fn poll_sequence(&mut self, sequence: &mut Sequence<'_>) -> bool {
        let backend = self.testbed.target.name();
        while let Some(first) = sequence.left.front_mut() {
            // Comparing the clock around this call leaves out the events of parallel branches.
            let clock = self.rows.clock;
            let is_over = self.poll(first);
            if self.rows.clock != clock {
                sequence.is_watching = false;
                let next = sequence.next_expectations(backend);
                self.early
                    .start_clocks(&mut self.testbed, &next, self.rows.clock.row);
            }
            if !is_over {
                if !sequence.is_watching && sequence.only_checks(backend) {
                    sequence.is_watching = true;
                    let next = sequence.next_expectations(backend);
                    self.early.watch_together(&mut self.testbed, &next);
                }
                return false;
            }
            sequence.left.pop_front();
        }
        true
    }

    /// Advances parallel steps; returns whether all are over. The faults and actions of an instant
    /// begin before its expectations, so that the order of the steps does not decide.
    fn poll_parallel(&mut self, tasks: &mut Vec<Task<'_>>) -> bool {
        let is_nested = std::mem::replace(&mut self.defers_checks, true);
        tasks.retain_mut(|task| !self.poll(task));
        self.defers_checks = is_nested;
        if !is_nested {
            tasks.retain_mut(|task| !self.poll(task));
        }
        tasks.is_empty()
    }

    /// Begins a step unless it has to wait, or a failure has stopped the scenario.
    fn begin_if_ready<'s>(&mut self, step: &'s Step) -> Option<Task<'s>> {
        let Self { testbed, rows, .. } = self;
        let is_deferred = self.defers_checks && matches!(step.kind, StepKind::Expect(_));
        let waits = is_deferred
            || (rows.first_failure.is_none() && polled::awaits_target(testbed.target, step))
            || (needs_read(step) && !testbed.clients_have_read());
        if waits {
            return None;
        }
        if changes_lab(step) {
            self.client_limits.end_steps(testbed, rows);
        }
        Some(match rows.stop_after_failure(testbed.target.lab()) {
            true => Task::Done,
            false => self.begin(step),
        })
    }

    pub(super) fn begin<'s>(&mut self, step: &'s Step) -> Task<'s> {
        let Self { testbed, rows, .. } = self;
        let name = step.name.as_ref();
        if !step.backends.includes(testbed.target.name()) {
            rows.skip(testbed, step);
            return Task::Done;
        }
        if let Some(step_type) = emulated_type(step)
            && let Err(why) = testbed.target.emulated()
        {
            let row = rows.begin(testbed, step.position, name, step_type, &step.text);
            return self.finish(row, Decision::not_applicable(why));
        }
        if let Some(task) = polled::hand_over(testbed, rows, step) {
            return task;
        }
        match &step.kind {
            StepKind::Serial(steps) => self.begin_parts(steps),
            StepKind::Parallel(steps) => Task::Parallel(steps.iter().map(Task::Waiting).collect()),
            StepKind::Repeat { times, steps } => {
                Task::Serial((0..*times).map(|_| Task::serial(steps)).collect())
            }
            StepKind::When { condition, steps } => {
                let check = self
                    .begin_check(condition, name, StepType::When)
                    .map(Box::new);
                check.map_or(Task::Done, |check| Task::Guarded { check, steps })
            }
            StepKind::Ask { question, steps } => {
                let row = rows.begin(
                    testbed,
                    question.position,
                    name,
                    StepType::Ask,
                    &question.text,
                );
                self.call_watcher();
                Task::Asked {
                    asked: Asked::put(
                        step,
                        question,
                        row,
                        self.testbed.target.session(),
                        self.pupil,
                    ),
                    inner: Box::new(self.begin_parts(steps)),
                }
            }
            StepKind::Random(random) => {
                testbed
                    .target
                    .session_mut()
                    .map_or(Task::Done, |session| Task::Drawing {
                        step,
                        random,
                        drawing: Box::new(session.begin_drawing(random)),
                        awaits_read: false,
                    })
            }
            StepKind::Run(span) => {
                let row = rows.begin(
                    testbed,
                    step.position,
                    name,
                    StepType::Run,
                    &lab_file::span_text(*span),
                );
                Task::Until {
                    at: testbed.now() + *span,
                    row,
                }
            }
            StepKind::Fault(fault) => {
                self.call_watcher();
                let Self { testbed, rows, .. } = self;
                let row = rows.begin_fault(testbed, step, fault);
                if fault.may_miss {
                    let _was_hit = self.faults.attempt(testbed, rows, row, fault);
                    return Task::Done;
                }
                self.faults.inject(testbed, rows, row, fault);
                let world = testbed.target.world().filter(|_| fault.waits);
                world
                    .and_then(|it| Shutdown::of_fault(row, it))
                    .map_or(Task::Done, Task::Shutdown)
            }
            StepKind::Drill(part) => self.begin_drill_step(step, part),
            StepKind::Do(action, ending) => self.begin_action(step, action, *ending),
            StepKind::Expect(expectations) => self.begin_expectations(expectations, name),
        }
    }

    /// Begins the parts of one step, such as its fault and its expectations. The expectations'
    /// `within` may count from this moment.
    fn begin_parts<'s>(&mut self, steps: &'s [Step]) -> Task<'s> {
        self.early.start_step_clocks(&mut self.testbed, steps);
        Task::serial(steps)
    }

    fn begin_action<'s>(&mut self, step: &Step, action: &'s Action, ending: Ending) -> Task<'s> {
        self.call_watcher();
        let row = self
            .rows
            .begin_action(&mut self.testbed, step, action, ending);
        let target = &mut *self.testbed.target;
        match action {
            Action::Exec {
                nodes,
                command,
                timeout,
            } => match Run::of_action(target, nodes, command, *timeout) {
                Ok(run) => Task::Command { run, row },
                Err(why) => self.finish(row, why.into()),
            },
            _ if ending == Ending::Any => {
                let not_begun = target.session_mut().and_then(|it| it.attempt(action).err());
                self.finish(
                    row,
                    Decision {
                        verdict: Verdict::Passed,
                        detail: not_begun.map(|it| it.to_string()),
                    },
                )
            }
            _ => Task::Answers(Answers::to(action, ending, row, target.now())),
        }
    }

    fn begin_drill_step<'s>(&mut self, step: &Step, part: &'s DrillStep) -> Task<'s> {
        let Self { testbed, rows, .. } = self;
        let next_row = rows.steps.len();
        rows.restart_clock(next_row.checked_sub(1));
        match part {
            DrillStep::Begin(part, server) => {
                rows.drill
                    .begin_part(*part, server, step.position, next_row, testbed.now())
            }
            DrillStep::End => rows.end_part(),
            _ => {
                let row = rows.begin(
                    testbed,
                    step.position,
                    None,
                    drill_step_type(part),
                    &step.text,
                );
                let task = match (part, testbed.target.world()) {
                    (_, None) => Ok(Task::Done),
                    (DrillStep::Burst { clients, lasts }, _) => {
                        drill::burst(*clients, *lasts, testbed).map(|at| Task::Until { at, row })
                    }
                    (_, Some(world)) => DrillTask::begin(part, world, &testbed.clients)
                        .map(|task| Task::Drill { task, row }),
                };
                return task.unwrap_or_else(|decision| self.finish(row, decision));
            }
        }
        Task::Done
    }

    fn begin_expectations<'s>(
        &mut self,
        expectations: &[Expectation],
        name: Option<&String>,
    ) -> Task<'s> {
        let first = self.rows.steps.len();
        let mut waiting = Vec::new();
        for expectation in expectations {
            let Some(mut check) = self.begin_check(expectation, name, StepType::Expect) else {
                continue;
            };
            // An `always` expectation is checked at once, because the next step may change the lab
            // at this same instant.
            if !expectation.timing.always {
                waiting.push(check);
            } else if !check.poll(&mut self.testbed, &mut self.rows) {
                self.always.push(check);
            }
        }
        Task::Watches(waiting, first..self.rows.steps.len())
    }

    /// Begins to check an expectation or condition; `None` if its row is decided already, or it has
    /// become a limit on a client's outages.
    fn begin_check(
        &mut self,
        expectation: &Expectation,
        name: Option<&String>,
        step_type: StepType,
    ) -> Option<Check> {
        let Self { testbed, rows, .. } = self;
        let row = rows.begin(
            testbed,
            expectation.position,
            name,
            step_type,
            &expectation.text,
        );
        let is_condition = step_type == StepType::When;
        let early = self.early.take(expectation);
        if let Err(why) = testbed.can_evaluate(&expectation.claim) {
            let verdict = match is_condition {
                true => Verdict::Inconclusive,
                false => Verdict::NotApplicable,
            };
            rows.decide(testbed, row, Decision::new(verdict, why));
            return None;
        }
        if !is_condition
            && self
                .client_limits
                .begin(testbed, rows, row, expectation, early.as_ref())
        {
            return None;
        }
        Check::begin(expectation, row, early, testbed, rows)
    }

    fn finish<'s>(&mut self, row: usize, decision: Decision) -> Task<'s> {
        self.rows.decide(&mut self.testbed, row, decision);
        Task::Done
    }
}
