//! What became of the writes of a `command` or `sql-writes` workload.

use std::fmt::{self, Display, Formatter};

use serde::Serialize;

use super::Millis;

/// Ranges of lost writes that text lists; JSON has all.
const RANGES_MAX: usize = 20;

/// The writes of a workload. What only the final read can tell is `None` without one.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub struct Writes {
    /// Writes that exited with 0.
    pub acknowledged: usize,
    /// Those of them that the final read did not find.
    pub lost: Option<usize>,
    /// Writes that failed or timed out; they may or may not have been stored.
    pub indeterminate: usize,
    /// Those of them that the final read found.
    pub indeterminate_applied: Option<usize>,
    /// Writes that the final read found more than once.
    pub duplicated: Option<usize>,
    /// The lost writes, in the order of their numbers.
    pub lost_writes: Vec<LostWrites>,
    /// How often its server failed over, was moved or was restarted.
    pub failovers: usize,
    /// The writes over time, at most about a thousand intervals; only for the kind `command`.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub timeline: Vec<Interval>,
    /// Why the workload proves nothing, although no write is known to be lost.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub inconclusive: Option<String>,
}

/// The writes that began in a short time.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Interval {
    /// When the first of them began.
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
    pub first: u64,
    /// The last number.
    pub last: u64,
    /// How many they are.
    pub count: usize,
    /// When the first was acknowledged.
    pub acknowledged_from: Millis,
    /// When the last was.
    pub acknowledged_until: Millis,
    /// The first line that the first of them printed: some clients exit with 0 after an error.
    pub output: String,
    /// The latest fault or disruptive action before they began.
    pub previous_fault: Option<StepRef>,
    /// The one that caused `failover`, if any did; without a failover, the first after they began.
    pub next_fault: Option<StepRef>,
    /// The failover or restart that lost them: the first one after they were last known to be
    /// stored.
    pub failover: Option<FailoverRef>,
}

/// A start of a workload's server on another node, or again on the same one.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct FailoverRef {
    /// The server's role.
    pub group: String,
    /// Where it ran before.
    pub from: String,
    /// Where it started; the same node for a restart.
    pub to: String,
    /// When it began to start.
    pub at: Millis,
}

/// A step that was played.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct StepRef {
    /// The time of the lab at which it began.
    pub at: Millis,
    /// Where it stands, such as `line 30`.
    pub place: String,
    /// What the lab file says.
    pub text: String,
}

impl Writes {
    /// The lost writes in one line, if there are any.
    pub(crate) fn loss(&self) -> Option<String> {
        let (lost, all) = (self.lost.filter(|it| *it > 0)?, self.acknowledged);
        let ranges = self.listed(LostWrites::numbers).join(", ");
        Some(format!(
            "{lost} of {all} acknowledged writes were lost: {ranges}"
        ))
    }

    /// A line for each range of lost writes.
    #[must_use]
    pub fn lost_lines(&self) -> Vec<String> {
        self.listed(ToString::to_string)
    }

    fn listed(&self, text: impl Fn(&LostWrites) -> String) -> Vec<String> {
        let more = self.lost_writes.len().saturating_sub(RANGES_MAX);
        let more = (more > 0).then(|| format!("and {more} more ranges"));
        let shown = self.lost_writes.iter().take(RANGES_MAX);
        shown.map(text).chain(more).collect()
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

impl LostWrites {
    fn numbers(&self) -> String {
        match self.count {
            1 => self.first.to_string(),
            _ => format!("{}-{}", self.first, self.last),
        }
    }
}

impl Display for LostWrites {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        let (numbers, from) = (self.numbers(), self.acknowledged_from.seconds());
        write!(f, "lost {numbers}: acknowledged at {from:.3} s")?;
        if self.count > 1 {
            write!(f, " to {:.3} s", self.acknowledged_until.seconds())?;
        }
        match (&self.failover, &self.next_fault) {
            (Some(failover), Some(cause)) => write!(f, ", before {cause} caused {failover}")?,
            (Some(failover), None) => write!(f, ", before {failover}")?,
            (None, _) => f.write_str(", with no failover or restart after that")?,
        }
        match self.output.as_str() {
            "" => Ok(()),
            output => write!(f, "; write {} printed `{output}`", self.first),
        }
    }
}

impl Display for FailoverRef {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        let (group, from, to, at) = (&self.group, &self.from, &self.to, self.at.seconds());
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
        let (text, place, at) = (&self.text, &self.place, self.at.seconds());
        write!(f, "`{text}` ({place}, at {at:.3} s)")
    }
}
