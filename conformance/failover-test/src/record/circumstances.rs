//! The facts about a failover test that an auditor asks for besides its results.

use std::time::{Duration, SystemTime};

use base::{Timestamp, WallTime};
use serde::Serialize;

/// Who has run a test, when, and on which terms.
#[derive(Clone, Debug, Default, Serialize)]
pub struct Circumstances {
    /// When the test began, in UTC by this machine's clock, as in `2027-01-03T07:46:55Z`.
    pub started: String,
    /// When its rollback ended.
    pub ended: String,
    /// The seconds from its start to that of its rollback.
    pub rollback_after_s: f64,
    /// The account and the machine that it was run from.
    pub operator: String,
    /// The version of looksalive.
    pub program: String,
    /// The cluster's software.
    pub software: String,
    /// The longest outage that the operator has agreed to, in seconds.
    pub max_outage_s: f64,
    /// The nodes and roles before the test, each in a clause.
    pub before: Vec<String>,
    /// The same after the rollback; empty if the cluster did not answer.
    pub after: Vec<String>,
    /// Those of `after` that differ.
    pub not_restored: Vec<String>,
    /// The text of the plan, without what looks like a secret.
    pub plan: String,
}

/// The start and the end of a test by this machine's clock, since 1970.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Clock(Duration, Duration);

impl Clock {
    pub(crate) fn ending_now(took: Duration) -> Self {
        let now = SystemTime::UNIX_EPOCH.elapsed().unwrap_or_default();
        Self(now.saturating_sub(took), now)
    }

    /// Returns the clock time of a moment of the test.
    pub(crate) fn time(self, at: Timestamp) -> String {
        clock_time(self.0 + at.since(Timestamp::ZERO))
    }
}

impl Circumstances {
    pub(crate) fn of_this_run(Clock(start, end): Clock) -> Self {
        Self {
            started: clock_time(start),
            ended: clock_time(end),
            operator: real_cluster::operator(),
            program: format!("looksalive {}", version::full()),
            ..Self::default()
        }
    }

    /// Returns the facts for the head of a page.
    pub(super) fn facts(&self) -> [(&'static str, String); 6] {
        [
            ("Started", self.started.clone()),
            ("Ended", self.ended.clone()),
            ("Operator", self.operator.clone()),
            ("Cluster software", self.software.clone()),
            ("Program", self.program.clone()),
            ("Longest outage agreed", format!("{} s", self.max_outage_s)),
        ]
    }
}

/// Formats a time since 1970 as in RFC 3339.
fn clock_time(since_epoch: Duration) -> String {
    let logged = WallTime(since_epoch.as_secs().saturating_mul(1_000)).to_string();
    logged
        .replace('-', "T")
        .replace('/', "-")
        .replace(".000", "Z")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_clock_time_is_in_utc_to_the_second() {
        assert_eq!(
            clock_time(Duration::from_millis(1_000_000_000_999)),
            "2001-09-09T01:46:40Z"
        );
    }
}
