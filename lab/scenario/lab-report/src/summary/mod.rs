//! Builds the summary of a run: the lines that the command `run` prints, and that the web page
//! shows one at a time.
//!
//! The summary has the main sentences of the story (the run's narrative), the warnings and errors
//! of the event log, every wait of more than 5 s, and the failures. An event that repeats for many
//! objects is one line.

mod forms;
mod grouping;
mod items;
mod left_down;
mod shorten;

use std::collections::BTreeMap;
use std::ops::Range;
use std::time::Duration;

use base::Timestamp;
use lab_backend::log::{Entry, EntryKind, WorldEvent};
use lab_backend::millis::Millis;
use lab_plan::Plan;
use serde::Serialize;

use crate::report::{RunReport, Verdict};
use crate::story::nodes::Nodes;
use crate::story::waits::Waits;
use crate::story::{Sentence, Topic};
use grouping::Grouping;
use items::{Item, Selector};

pub use shorten::{Row, shorten};

/// One line of a summary.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Line {
    /// The time of the last event that it covers.
    pub at: Millis,
    /// Its text.
    #[serde(flatten)]
    pub sentence: Sentence,
    /// The ids of its events in the Windows event log.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub ids: Vec<u16>,
    /// The names of its objects, if the sentence gives only their count.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub names: Option<String>,
    /// Whether a shortened summary must keep the line, because it is about a cause (such as a
    /// fault), quorum, a failure or a long wait.
    #[serde(skip)]
    pub is_decisive: bool,
    /// The number of log entries up to and including the last entry that the line covers.
    #[serde(skip)]
    pub heard: usize,
    /// Whether the line is exactly the story's sentence for that entry.
    #[serde(skip)]
    pub is_sentence: bool,
}

/// Summarises a run. `story` has the story's sentences, keyed by the index of their log entry.
#[must_use]
pub fn of(
    entries: &[Entry],
    mut story: BTreeMap<usize, Sentence>,
    plan: &Plan,
    report: &RunReport,
) -> Vec<Line> {
    let mut nodes = Nodes::default();
    let mut waits = Waits::default();
    let mut selector = Selector::default();
    let mut grouping = Grouping::default();
    for (place, entry) in entries.iter().enumerate() {
        if entry.is_routine() {
            continue;
        }
        nodes.note(entry);
        for wait in waits.observe(entry, &nodes, plan) {
            let heard = place + usize::from(wait.until >= entry.at);
            if let Some(item) = selector.select_wait(wait, heard) {
                grouping.add(item, plan);
            }
        }
        if let Some(item) = selector.select(entry, place, story.remove(&place), &nodes, plan) {
            grouping.add(item, plan);
        }
    }
    for wait in waits.finish(Timestamp::ZERO + report.elapsed.duration()) {
        grouping.add(Item::of_wait(wait, entries.len()), plan);
    }
    let mut lines = grouping.lines(plan);
    let end = (report.elapsed, entries.len());
    lines.extend(left_down::lines(&report.log.down, end, plan));
    for failure in failures(entries, report) {
        let is_before = |it: &Line| it.heard <= failure.heard && it.at <= failure.at;
        lines.insert(lines.partition_point(is_before), failure);
    }
    lines
}

/// Returns the sentence for the longest wait that has ended within a period, with its setting.
#[must_use]
pub fn longest_wait(entries: &[Entry], plan: &Plan, period: Range<Timestamp>) -> Option<String> {
    let mut nodes = Nodes::default();
    let mut waits = Waits::default();
    let mut all = Vec::new();
    let entries = entries.iter().take_while(|it| it.at <= period.end);
    for entry in entries.filter(|it| !it.is_routine()) {
        nodes.note(entry);
        all.extend(waits.observe(entry, &nodes, plan));
    }
    all.retain(|it| it.until > period.start);
    let mut grouping = Grouping::default();
    let longest = all.into_iter().max_by_key(|it| it.span)?;
    grouping.add(Item::of_wait(longest, 0), plan);
    Some(grouping.lines(plan).pop()?.sentence.say)
}

/// Returns a line for each step that has failed and each invariant that was broken.
fn failures(entries: &[Entry], report: &RunReport) -> Vec<Line> {
    let steps = report
        .steps
        .iter()
        .filter(|it| it.verdict == Verdict::Failed);
    let steps = steps.map(|it| {
        let say = match it.line {
            0 => format!("This action fails: {}.", it.text),
            _ => format!("The step in {} fails: {}.", it.place(), it.text),
        };
        (it.until, say, it.detail.clone())
    });
    let broken = report.violations.iter().map(|it| {
        let say = format!("The invariant {} is broken.", it.invariant);
        (
            Duration::from_micros(it.at_us).into(),
            say,
            Some(it.what.clone()),
        )
    });
    let line = |(at, say, why): (Millis, String, Option<String>)| {
        // A failed scenario heals its faults at the same instant; list the failure before that.
        let is_later = |entry: &Entry| match entry.what {
            EntryKind::World(WorldEvent::Healed(_)) => Millis::from(entry.at) >= at,
            _ => Millis::from(entry.at) > at,
        };
        let topic = Topic::Failure;
        Line {
            at,
            sentence: Sentence { topic, say, why },
            ids: Vec::new(),
            names: None,
            is_decisive: true,
            heard: entries.iter().position(is_later).unwrap_or(entries.len()),
            is_sentence: false,
        }
    };
    steps.chain(broken).map(line).collect()
}

impl RunReport {
    /// Returns the summary: the most important lines of the run's story.
    #[must_use]
    pub fn summary(&self) -> Vec<Line> {
        let log = &self.log;
        let story = log.indexed_sentences().map(|(place, _, it)| (place, it));
        of(&log.entries, story.collect(), &log.plan, self)
    }
}
