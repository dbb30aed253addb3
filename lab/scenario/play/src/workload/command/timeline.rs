//! The writes of a `command` workload over time, for a plot.

use std::time::Duration;

use base::Timestamp;

use super::{CommandClient, Write};
use crate::report::writes::Interval;

/// A longer run has longer intervals.
const INTERVALS_MAX: u32 = 1_000;
const INTERVAL_MIN: Duration = Duration::from_millis(10);

impl CommandClient {
    /// The intervals in which writes began.
    pub(super) fn timeline(&self) -> Vec<Interval> {
        let begin = |it: &Write| it.started.since(Timestamp::ZERO);
        let length = self.writes.last().map(begin).unwrap_or_default();
        let width = (length / INTERVALS_MAX).max(INTERVAL_MIN).as_nanos();
        let number = |it: &Write| begin(it).as_nanos() / width;
        let intervals = self
            .writes
            .chunk_by(|one, next| number(one) == number(next));
        intervals.filter_map(|it| self.interval(it)).collect()
    }

    fn interval(&self, writes: &[Write]) -> Option<Interval> {
        let latency = |it: &Write| Some(it.acknowledged.as_ref()?.0.since(it.started));
        let latencies = || writes.iter().filter_map(latency);
        Some(Interval {
            at: writes.first()?.started.into(),
            acknowledged: latencies().count(),
            failed: writes.len() - latencies().count(),
            lost: writes.iter().filter(|it| self.is_lost(it)).count(),
            latency: latencies().max().map(Into::into),
        })
    }
}
