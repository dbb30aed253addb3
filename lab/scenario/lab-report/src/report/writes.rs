//! The results of the writes of a `command` or `sql-writes` workload. Each write stores one number,
//! and reads show which numbers the server still has.

use std::fmt::{self, Display, Formatter};

use lab_backend::millis::Millis;
use serde::Serialize;

use super::ranges::{Ranges, SHOWN_MAX};

/// The write counts of a workload. Counts that need the final read, which follows the scenario, are
/// `None` if that read did not take place.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub struct Writes {
    /// Writes that exited with 0.
    pub acknowledged: usize,
    /// Values that were acknowledged or read, and that the final read did not find.
    pub lost: Option<usize>,
    /// Writes that failed or timed out; they may or may not have been stored.
    pub indeterminate: usize,
    /// Indeterminate writes that the final read found.
    pub indeterminate_applied: Option<usize>,
    /// Writes that a read found more than once.
    pub duplicated: Option<usize>,
    /// The lost writes, in the order of their numbers.
    pub lost_writes: Vec<LostWrites>,
    /// The anomalies of its reads, other than lost writes.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub anomalies: Vec<AnomalySeen>,
    /// Every write and read of a `command` workload, by start time; saved in a separate file.
    #[serde(skip)]
    pub calls: Vec<Call>,
    /// How often its server failed over, was moved or was restarted.
    pub failovers: usize,
    /// How many crash states (disk contents after a simulated power loss) its server has recovered
    /// from.
    pub crash_states: usize,
    /// For each test of crash states, a sentence with the time that they cover.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub recorded: Vec<String>,
    /// The writes over time, at most about a thousand intervals; only for the kind `command`.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub timeline: Vec<Interval>,
    /// Why the workload proves nothing, although no write is known to be lost.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub inconclusive: Option<String>,
}

/// One kind of wrong answer to reads.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct AnomalySeen {
    /// The rule that it breaks, such as `no-stale-read`.
    pub rule: &'static str,
    /// The end of the first read that showed it.
    pub at: Millis,
    /// The description for people.
    pub what: String,
    /// Whether the anomaly fails the run; the lab file may allow it.
    pub fails: bool,
}

/// One write or read of a `command` workload.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Call {
    /// `write` or `read`.
    pub op: &'static str,
    /// When its command began.
    pub start: Millis,
    /// When it ended; absent if the run ended first.
    pub end: Option<Millis>,
    /// The number that it wrote, or those that it read.
    pub values: Ranges,
    /// The error, if it failed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub error: Option<String>,
}

/// The counts of the writes that began in one short interval.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Interval {
    /// When the first of these writes began.
    pub at: Millis,
    /// How many were acknowledged.
    pub acknowledged: usize,
    /// How many failed or timed out.
    pub failed: usize,
    /// How many of the acknowledged ones were lost.
    pub lost: usize,
    /// The longest time until an acknowledgement; absent without one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub latency: Option<Millis>,
}

/// Lost writes with consecutive numbers.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct LostWrites {
    /// The first number.
    pub first: i64,
    /// The last number.
    pub last: i64,
    /// The number of lost writes.
    pub count: usize,
    /// False if the numbers were only read and never acknowledged; `acknowledged_from` and
    /// `acknowledged_until` are then the times of reads.
    pub was_acknowledged: bool,
    /// When the first was acknowledged.
    pub acknowledged_from: Millis,
    /// When the last was acknowledged.
    pub acknowledged_until: Millis,
    /// The latest time at which the server is known to have still had the first number.
    pub last_seen: Millis,
    /// The end of the first read that lacked the numbers; absent for `sql-writes`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub first_missed: Option<Millis>,
    /// The first line of output of the first lost write. It is kept because some clients exit with
    /// 0 after an error.
    pub output: String,
    /// The latest fault or disruptive action before the lost writes began.
    pub previous_fault: Option<StepRef>,
    /// The fault that caused `failover`, if any did; without a failover, the first fault after
    /// `last_seen`.
    pub next_fault: Option<StepRef>,
    /// The failover or restart that lost the writes: the first between `last_seen` and
    /// `first_missed`.
    pub failover: Option<FailoverRef>,
}

/// A start of a workload's server on another node, or again on the same one.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct FailoverRef {
    /// The server's role.
    pub group: String,
    /// The node on which it ran before.
    pub from: String,
    /// The node on which it started; the same node for a restart.
    pub to: String,
    /// When it began to start.
    pub at: Millis,
}

/// A step that was played.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct StepRef {
    /// The time of the lab at which it began.
    pub at: Millis,
    /// Its location, such as `line 30`.
    pub place: String,
    /// Its index among the steps of the report.
    #[serde(skip)]
    pub row: usize,
    /// Its text in the lab file.
    pub text: String,
}

impl Writes {
    /// Returns whether a value was lost, or a read showed an anomaly that is not allowed.
    #[must_use]
    pub fn has_failed(&self) -> bool {
        !self.lost_writes.is_empty() || self.anomalies.iter().any(|it| it.fails)
    }

    /// Returns the lost writes in one line, if there are any.
    pub fn loss(&self) -> Option<String> {
        let lost = self.lost.filter(|it| *it > 0)?;
        let all = self.acknowledged;
        let ranges: Ranges = self
            .lost_writes
            .iter()
            .flat_map(|it| it.first..=it.last)
            .collect();
        Some(
            match self.lost_writes.iter().all(|it| it.was_acknowledged) {
                true => format!("{lost} of {all} acknowledged writes were lost: {ranges}"),
                false => {
                    format!("{lost} values that were acknowledged or read were lost: {ranges}")
                }
            },
        )
    }

    /// Returns a line for each range of lost writes.
    #[must_use]
    pub fn lost_lines(&self) -> Vec<String> {
        let more = self.lost_writes.len().saturating_sub(SHOWN_MAX);
        let more = (more > 0).then(|| format!("and {more} more ranges"));
        let shown = self.lost_writes.iter().take(SHOWN_MAX);
        shown.map(ToString::to_string).chain(more).collect()
    }
}

impl Display for AnomalySeen {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        let allowed = if self.fails { "" } else { " (allowed)" };
        write!(f, "at {:.3} s {}{allowed}", self.at.seconds(), self.what)
    }
}

impl Display for Writes {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        write!(f, "{} acknowledged, ", self.acknowledged)?;
        match self.lost {
            Some(lost) => write!(f, "{lost} lost, ")?,
            None => f.write_str("not read back, ")?,
        }
        write!(f, "{} indeterminate", self.indeterminate)?;
        if let Some(applied @ 1..) = self.indeterminate_applied {
            write!(f, " ({applied} applied)")?;
        }
        match self.duplicated {
            Some(duplicated @ 1..) => write!(f, ", {duplicated} duplicated"),
            _ => Ok(()),
        }
    }
}

impl Display for LostWrites {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        let numbers = Ranges(vec![(self.first, self.last)]);
        let from = self.acknowledged_from;
        let how = if self.was_acknowledged {
            "acknowledged"
        } else {
            "first read"
        };
        write!(f, "lost {numbers}: {how} at {:.3} s", from.seconds())?;
        if self.count > 1 {
            write!(f, " to {:.3} s", self.acknowledged_until.seconds())?;
        }
        match (&self.failover, &self.next_fault) {
            (Some(failover), Some(cause)) => write!(f, ", before {cause} caused {failover}")?,
            (Some(failover), None) => write!(f, ", before {failover}")?,
            (None, Some(fault)) => write!(
                f,
                ", before {fault} took effect, with no failover or restart of a role"
            )?,
            (None, None) => match self.first_missed {
                Some(missed) => write!(
                    f,
                    ", with no failover or restart between {:.3} s and the read at {:.3} s",
                    self.last_seen.seconds(),
                    missed.seconds()
                )?,
                None => f.write_str(", with no failover or restart after that")?,
            },
        }

        match self.output.as_str() {
            "" => Ok(()),
            output => write!(f, "; write {} printed `{output}`", self.first),
        }
    }
}

impl Display for FailoverRef {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        let group = &self.group;
        let from = &self.from;
        let to = &self.to;
        let at = self.at.seconds();
        match from == to {
            true => write!(f, "the restart of {group} on {to} at {at:.3} s"),
            false => write!(
                f,
                "the failover of {group} from {from} to {to} at {at:.3} s"
            ),
        }
    }
}

impl Display for StepRef {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        let text = &self.text;
        let place = &self.place;
        let at = self.at.seconds();
        write!(f, "`{text}` ({place}, at {at:.3} s)")
    }
}
