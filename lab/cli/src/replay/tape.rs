//! What was said in a run, look by look: enough to move through it without playing it.

use std::panic::{AssertUnwindSafe, catch_unwind};

use base::Timestamp;
use play::{Backend, words};
use sim::World;

use super::again::{End, Run};

/// One look at the world, after a change.
pub(super) struct Look {
    pub(super) at: Timestamp,
    /// New lines of the timeline.
    pub(super) lines: Vec<String>,
    /// Rules that have just broken.
    pub(super) broken: Vec<String>,
}

impl Look {
    /// Whether a rule breaks, or one of these texts in small letters is said.
    pub(super) fn is_stop(&self, breaks: &[String]) -> bool {
        let is_printed = |text: &String| {
            let mut wordings = self.lines.iter().flat_map(|line| words::wordings(line));
            wordings.any(|line| line.to_lowercase().contains(text))
        };
        !self.broken.is_empty() || breaks.iter().any(is_printed)
    }
}

/// The looks at a run.
pub(super) struct Tape {
    pub(super) looks: Vec<Look>,
    pub(super) end: End,
    /// A node has asserted that it is broken. What led there is what somebody wants to see.
    pub(super) has_crashed: bool,
}

impl Tape {
    /// Plays a run up to the first look that `goes_on` says no to.
    pub(super) fn of(run: &Run, goes_on: impl Fn(&Look) -> bool) -> anyhow::Result<Self> {
        let (mut looks, mut heard, mut told) = (Vec::new(), 0, 0);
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

    /// The last look that is not later than a time: nothing changes between the two.
    pub(super) fn place_at(&self, time: Timestamp) -> usize {
        self.looks
            .partition_point(|it| it.at <= time)
            .saturating_sub(1)
    }

    /// When a look was taken.
    pub(super) fn time_of(&self, place: usize) -> Timestamp {
        self.looks.get(place).map_or(Timestamp::ZERO, |it| it.at)
    }

    /// The place of the last look.
    pub(super) fn last(&self) -> usize {
        self.looks.len().saturating_sub(1)
    }

    /// The places of the looks at which something was said.
    pub(super) fn steps(&self) -> impl DoubleEndedIterator<Item = usize> {
        let looks = self.looks.iter().enumerate();
        looks
            .filter(|(_, it)| !it.lines.is_empty())
            .map(|(place, _)| place)
    }
}

/// The lines of the timeline from an entry of the log on.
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

fn rule_text(broken: &play::checkers::Violation) -> String {
    let at = millis(broken.at);
    format!(
        "invariant {} is violated at {at}: {}",
        broken.checker, broken.what
    )
}

/// A time for people.
pub(super) fn millis(at: Timestamp) -> String {
    let micros = at.0 / 1_000;
    format!("{}.{:03} ms", micros / 1_000, micros % 1_000)
}
