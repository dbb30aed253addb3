//! Turns samples into the periods in which a client that asks ten times a second is answered.

use std::time::Duration;

use super::answer::{Answer, Cause};
use super::record::Sample;

/// The time between two requests of the client.
pub(super) const TICK: Duration = Duration::from_millis(100);

/// Who gets the benefit of the doubt.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Reading {
    /// The lab: only a sure no at a tick counts. What is objected to must not pass.
    Lenient,
    /// The objection: all but a sure yes counts. What is not objected to should not fail.
    Strict,
}

impl Reading {
    /// Returns why an answer counts as no, if it does.
    pub(super) fn denial(self, answer: Answer) -> Option<Cause> {
        match answer {
            Answer::No(cause) => Some(cause),
            Answer::Unsure if self == Self::Strict => Some(Cause::Otherwise),
            _ => None,
        }
    }
}

/// A time in which all requests were answered, or none.
#[derive(Clone, Copy, Debug)]
pub(super) struct Period {
    pub(super) from: Duration,
    pub(super) to: Duration,
    /// The place of its first sample.
    pub(super) first: usize,
    /// Why there was no answer, as of its first sample.
    pub(super) denial: Option<Cause>,
}

impl Period {
    /// Tells whether a request between two times was not answered.
    pub(super) fn denies(&self, from: Duration, to: Duration, reading: Reading) -> bool {
        let from = from.max(self.from);
        let to = to.min(self.to);
        let ticks = from.as_nanos() / TICK.as_nanos();
        let is_seen = match reading {
            Reading::Lenient => (ticks + 1) * TICK.as_nanos() < to.as_nanos(),
            Reading::Strict => from <= to,
        };
        self.denial.is_some() && is_seen
    }
}

/// Divides the samples at some places into periods. Each sample lasts until the next.
pub(super) fn periods(
    samples: &[Sample],
    places: std::ops::Range<usize>,
    reading: Reading,
    answer: impl Fn(usize) -> Answer,
) -> Vec<Period> {
    let single = places.map(|first| Period {
        from: samples[first].at,
        to: samples.get(first + 1).unwrap_or(&samples[first]).at,
        first,
        denial: reading.denial(answer(first)),
    });
    let mut periods = joined(single);
    // An outage between two ticks does not divide a period in which the client is answered.
    for period in periods.iter_mut().skip(1) {
        let is_seen = period.denies(period.from, period.to, reading);
        period.denial = period.denial.filter(|_| is_seen);
    }
    joined(periods)
}

fn joined(periods: impl IntoIterator<Item = Period>) -> Vec<Period> {
    let mut all: Vec<Period> = Vec::new();
    for next in periods {
        match all.last_mut() {
            Some(last) if last.denial.is_some() == next.denial.is_some() => last.to = next.to,
            _ => all.push(next),
        }
    }
    all
}
