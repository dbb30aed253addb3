//! Failures of the programs that resources run.

use std::fmt::{self, Display, Formatter};

use serde::Serialize;

use crate::millis::Millis;
use crate::shell;

/// A program that exited by itself or could not be started, or whose script or health check failed.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct ProgramFailure {
    /// Its resource, as `GROUP/NAME`.
    pub resource: String,
    /// The node on which it ran.
    pub node: String,
    /// When it first failed like this on that node.
    pub at: Millis,
    /// The number of such failures.
    pub count: usize,
    /// The failure as a phrase that follows the resource's name: `exited with 42`.
    pub what: String,
    /// The exit code of the program, script or health check, if it had one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub exit_code: Option<i32>,
    /// The last lines that were printed before the first of these failures.
    pub output: Vec<String>,
}

impl ProgramFailure {
    /// Returns the lines of a program's output that a report shows.
    #[must_use]
    pub fn lines_of(output: &str) -> Vec<String> {
        shell::last_lines(output)
    }
}

/// Writes one line, without the output.
impl Display for ProgramFailure {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        let resource = &self.resource;
        let node = &self.node;
        let at = self.at.seconds();
        write!(f, "{resource} on {node} {}, at {at:.3} s", self.what)?;
        match self.count {
            1 => Ok(()),
            count => write!(f, " ({count} times)"),
        }
    }
}
