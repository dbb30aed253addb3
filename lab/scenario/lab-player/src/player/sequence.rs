//! Runs steps one after the other, and finds the expectations that share a clock.

use std::collections::VecDeque;

use base::Timestamp;
use lab_file::model::{ClockStart, Expectation, Step, StepKind};

use super::Player;
use super::task::Task;

/// Steps that run in order.
pub(super) struct Sequence<'s> {
    /// The step that is under way, and those after it.
    left: VecDeque<Task<'s>>,
    /// The expectations up to the next fault, action or wait are being watched.
    is_watching: bool,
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
    /// Advances as far as possible; returns whether all steps are over.
    pub(super) fn poll(&mut self, player: &mut Player<'_>) -> bool {
        let backend = player.target.name();
        while let Some(first) = self.left.front_mut() {
            // Comparing the clock around this call leaves out the events of parallel branches.
            let clock = player.clock;
            let is_over = first.poll(player);
            if player.clock != clock {
                self.is_watching = false;
                player.start_clocks(&self.next_expectations(backend));
            }
            if !is_over {
                if !self.is_watching && Scan::on(backend).task(&self.left[0]) {
                    self.is_watching = true;
                    player.watch_together(&self.next_expectations(backend));
                }
                return false;
            }
            self.left.pop_front();
        }
        true
    }

    pub(super) fn deadline(&self) -> Option<Timestamp> {
        self.left.front()?.deadline()
    }

    /// Returns the expectations between the current step and the next fault, action or wait.
    fn next_expectations(&self, backend: &'static str) -> Vec<&'s Expectation> {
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
            Task::Asked(asked) => self.task(&asked.inner),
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
