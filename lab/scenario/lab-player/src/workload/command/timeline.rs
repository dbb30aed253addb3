//! Reports the writes of a `command` workload over time: summed up in intervals for a plot, and as
//! a list of single calls.

use std::time::Duration;

use base::Timestamp;
use lab_report::report::writes::{Call, Interval};

use super::CommandClient;
use super::set::{Read, Write};

/// The most intervals in a timeline; a longer run has longer intervals.
const INTERVALS_MAX: u32 = 1_000;
const INTERVAL_MIN: Duration = Duration::from_millis(10);

impl CommandClient {
    /// Divides the run into equal intervals, and sums up the writes that began in each. Intervals
    /// without writes are omitted.
    pub(super) fn timeline(&self) -> Vec<Interval> {
        let begin = |it: &Write| it.started.since(Timestamp::ZERO);
        let length = self.history.writes.last().map(begin).unwrap_or_default();
        let width = (length / INTERVALS_MAX).max(INTERVAL_MIN).as_nanos();
        let number = |it: &Write| begin(it).as_nanos() / width;
        let intervals = self
            .history
            .writes
            .chunk_by(|one, next| number(one) == number(next));
        intervals.filter_map(|it| self.interval(it)).collect()
    }

    /// Returns when writes were acknowledged.
    pub(crate) fn acknowledgements(&self) -> impl Iterator<Item = Timestamp> {
        self.history.writes.iter().filter_map(Write::acknowledged)
    }

    /// Returns all writes and reads in the order of their starts.
    pub(super) fn calls(&self) -> Vec<Call> {
        let write = |it: &Write| Call {
            op: "write",
            start: it.started.into(),
            end: it.ended.map(Into::into),
            values: [it.number].into_iter().collect(),
            error: it.result.clone().err(),
        };
        let read = |it: &Read| Call {
            op: "read",
            start: it.time.start.into(),
            end: Some(it.time.end.into()),
            values: it.result.clone().unwrap_or_default(),
            error: it.result.clone().err(),
        };
        let writes = self.history.writes.iter().map(write);
        let mut calls: Vec<Call> = writes.chain(self.history.reads.iter().map(read)).collect();
        calls.sort_by(|one, other| one.start.0.total_cmp(&other.start.0));
        calls
    }

    fn interval(&self, writes: &[Write]) -> Option<Interval> {
        let latency = |it: &Write| Some(it.acknowledged()?.since(it.started));
        let latencies = || writes.iter().filter_map(latency);
        Some(Interval {
            at: writes.first()?.started.into(),
            acknowledged: latencies().count(),
            failed: writes.len() - latencies().count(),
            lost: writes
                .iter()
                .filter(|it| it.result.is_ok() && self.is_lost(it.number))
                .count(),
            latency: latencies().max().map(Into::into),
        })
    }
}
