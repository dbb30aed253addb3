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
    /// Why the workload proves nothing, although no write is known to be lost.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub inconclusive: Option<String>,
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
    /// The first one after they began.
    pub next_fault: Option<StepRef>,
}

/// A step that was played.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct StepRef {
    /// When.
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
        match (&self.next_fault, &self.previous_fault) {
            (Some(next), _) => write!(f, ", before {next}")?,
            (None, Some(previous)) => write!(f, ", after {previous}")?,
            (None, None) => {}
        }
        match self.output.as_str() {
            "" => Ok(()),
            output => write!(f, "; write {} printed `{output}`", self.first),
        }
    }
}

impl Display for StepRef {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        let (text, place, at) = (&self.text, &self.place, self.at.seconds());
        write!(f, "`{text}` ({place}, at {at:.3} s)")
    }
}
