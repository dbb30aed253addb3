//! Finds the errors that recur all the time, which explain no single failure. Errors count as the
//! same if they have one *shape*: the same event, subject, code and words without digits.

use std::collections::BTreeMap;
use std::hash::{DefaultHasher, Hash, Hasher};

use serde::Serialize;

use crate::record::Record;
use crate::{Fact, Time};

/// After this many rows of one shape, one is kept every [`SAMPLE_GAP`] seconds.
const KEPT_IN_FULL: u64 = 200;
const SAMPLE_GAP: f64 = 600.0;
const SHAPES_MAX: usize = 100_000;
/// A longer pause, in seconds, ends a series. Hourly errors are still one.
const PAUSE_MAX: i64 = 3_900;
/// A series is background if it has rows in so many different minutes, over so many seconds.
const MINUTES_MIN: usize = 6;
const SPAN_MIN: i64 = 600;
/// The seconds at the start of a series in which it is still new.
const ONSET: i64 = 60;

/// Whether an error is one of a long series.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Recurrence {
    /// It is not.
    Rare,
    /// It begins one, and may explain a failure at that time.
    Onset,
    /// Errors like it have been logged for a while.
    Chronic,
}

/// An error that recurs all the time.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct BackgroundError {
    /// The text of its first row.
    pub text: String,
    /// The number of its event.
    pub event: Option<u16>,
    /// How often it was logged, on all nodes.
    pub count: u64,
    /// The time of its first row.
    pub first: Time,
}

/// For each shape of errors, their number and the time of the last one that was kept.
#[derive(Debug, Default)]
pub(crate) struct Shapes(BTreeMap<u64, (u64, Time)>);

impl Shapes {
    /// Counts an error. Returns its shape, and whether the row is needed as a sample of that.
    pub(crate) fn count(
        &mut self,
        record: &Record,
        subject: Option<&str>,
        code: Option<u32>,
    ) -> (u64, bool) {
        let mut hasher = DefaultHasher::new();
        (record.event, subject, code).hash(&mut hasher);
        let words = record
            .text
            .split(' ')
            .filter(|it| !it.bytes().any(|it| it.is_ascii_digit()));
        words.for_each(|it| hasher.write(it.as_bytes()));
        let shape = hasher.finish();
        let at = record.stamp.map(|it| it.at).unwrap_or_default();
        if self.0.len() >= SHAPES_MAX && !self.0.contains_key(&shape) {
            return (shape, true);
        }
        let (count, kept) = self.0.entry(shape).or_default();
        *count += 1;
        let is_needed = *count <= KEPT_IN_FULL || at.since(*kept).abs() >= SAMPLE_GAP;
        if is_needed {
            *kept = at;
        }
        (shape, is_needed)
    }

    /// Sets the recurrence of `facts`, which are in order of time. Returns the background, the most
    /// frequent first.
    pub(crate) fn mark(&self, facts: &mut [Fact]) -> Vec<BackgroundError> {
        let mut by_shape: BTreeMap<u64, Vec<&mut Fact>> = BTreeMap::new();
        for fact in facts {
            if let Some(shape) = fact.quote.as_ref().and_then(|it| it.shape) {
                by_shape.entry(shape).or_default().push(fact);
            }
        }
        let mut all = Vec::new();
        for (shape, mut rows) in by_shape {
            rows.chunk_by_mut(|a, b| b.at <= a.at.plus(PAUSE_MAX))
                .for_each(mark_series);
            if rows[0].kind.is_only_error()
                && rows.iter().any(|it| it.recurrence != Recurrence::Rare)
            {
                all.push(BackgroundError {
                    text: rows[0].text().to_owned(),
                    event: rows[0].event,
                    count: self
                        .0
                        .get(&shape)
                        .map_or(rows.len() as u64, |(count, _)| *count),
                    first: rows[0].at,
                });
            }
        }
        all.sort_by_key(|it| (std::cmp::Reverse(it.count), it.first));
        all
    }
}

fn mark_series(rows: &mut [&mut Fact]) {
    let first = rows[0].at;
    let last = rows[rows.len() - 1].at;
    let minutes = rows
        .chunk_by(|a, b| a.at.0 / 60_000 == b.at.0 / 60_000)
        .count();
    if minutes >= MINUTES_MIN && last >= first.plus(SPAN_MIN) {
        for row in rows {
            row.recurrence = if row.at <= first.plus(ONSET) {
                Recurrence::Onset
            } else {
                Recurrence::Chronic
            };
        }
    }
}
