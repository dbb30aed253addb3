//! Records a run's timeline change by change, so that the debugger can move without rerunning it.
//!
//! Each change is stored as a [`Look`].

use std::panic::{AssertUnwindSafe, catch_unwind};

use base::Timestamp;
use lab_backend::{Backend, words};
use sim::World;

use super::again::{End, Run};

/// The new output after one change of the simulated world.
pub(super) struct Look {
    pub(super) at: Timestamp,
    /// New lines of the timeline.
    pub(super) lines: Vec<String>,
    /// New invariant violations.
    pub(super) broken: Vec<String>,
}

impl Look {
    /// Returns whether this look has a violation, or a line that contains one of the lower-case
    /// `breaks`.
    pub(super) fn is_stop(&self, breaks: &[String]) -> bool {
        let is_printed = |text: &String| {
            let mut lines = self.lines.iter();
            lines.any(|line| line.to_lowercase().contains(text))
        };
        !self.broken.is_empty() || breaks.iter().any(is_printed)
    }
}

/// The recording of a run: one look for each change.
pub(super) struct Tape {
    pub(super) looks: Vec<Look>,
    pub(super) end: End,
    /// Whether the run panicked. The looks before the panic are kept for debugging.
    pub(super) has_crashed: bool,
}

impl Tape {
    /// Records a run up to the first look for which `goes_on` returns false.
    pub(super) fn of(run: &Run, goes_on: impl Fn(&Look) -> bool) -> anyhow::Result<Self> {
        let mut looks = Vec::new();
        let mut heard = 0;
        let mut told = 0;
        let mut watch = |world: &World| {
            let broken = world.checkers.violations();
            looks.push(Look {
                at: world.now(),
                lines: lines(world, heard),
                broken: broken.iter().skip(told).map(rule_text).collect(),
            });
            (heard, told) = (world.log.entries().len(), broken.len());
            looks.last().is_some_and(&goes_on)
        };
        let end = catch_unwind(AssertUnwindSafe(|| run.play(&mut watch))).ok();
        Ok(Self {
            looks,
            has_crashed: end.is_none(),
            end: end.transpose()?.unwrap_or_default(),
        })
    }

    /// Returns the index of the last look at or before `time`.
    pub(super) fn place_at(&self, time: Timestamp) -> usize {
        self.looks
            .partition_point(|it| it.at <= time)
            .saturating_sub(1)
    }

    /// Returns the time of the look with this index.
    pub(super) fn time_of(&self, place: usize) -> Timestamp {
        self.looks.get(place).map_or(Timestamp::ZERO, |it| it.at)
    }

    /// Returns the index of the last look.
    pub(super) fn last(&self) -> usize {
        self.looks.len().saturating_sub(1)
    }

    /// Returns the indexes of the looks that have timeline lines.
    pub(super) fn steps(&self) -> impl DoubleEndedIterator<Item = usize> {
        let looks = self.looks.iter().enumerate();
        looks
            .filter(|(_, it)| !it.lines.is_empty())
            .map(|(place, _)| place)
    }
}

/// Formats the log entries from the index `from` on, except routine ones.
fn lines(world: &World, from: usize) -> Vec<String> {
    let entries = world.log.entries().iter().skip(from);
    let told = entries.filter(|entry| !entry.is_routine());
    let line = |entry| {
        let event = words::event(entry, &world.plan.names);
        let who = event.node.as_deref().unwrap_or("-");
        format!("{:>14.3}  {who:<4}  {}", event.at.0, event.text)
    };
    told.map(line).collect()
}

fn rule_text(broken: &lab_backend::checkers::Violation) -> String {
    let at = millis(broken.at);
    format!(
        "invariant {} is violated at {at}: {}",
        broken.checker, broken.what
    )
}

/// Formats a time in milliseconds.
pub(super) fn millis(at: Timestamp) -> String {
    let micros = at.0 / 1_000;
    format!("{}.{:03} ms", micros / 1_000, micros % 1_000)
}
