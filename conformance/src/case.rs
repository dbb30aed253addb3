//! Conformance cases and their verdicts. A case is one statement about behaviour, the clauses that
//! it covers, and the code that tests it.
//!
//! A *subject* is the cluster under test: simulated, emulated or real.

use crate::subject::Refusal;
use crate::trial::Trial;
use base::Generation;
use serde::{Deserialize, Serialize};
use std::fmt;

/// One case. It runs once for each of its generations.
pub struct Case {
    /// `component/behaviour`, unique, for filters and reports.
    pub id: String,
    /// The expected behaviour, as a sentence.
    pub title: String,
    /// The clauses of `clauses.toml`, the list of required behaviours, that this case covers.
    pub clauses: &'static [&'static str],
    /// The rows of `reference.toml`, the list of documented facts, that the case's assertions rest
    /// on besides its clauses.
    pub source: &'static [Source],
    /// Generations of Windows Server that it applies to.
    pub generations: &'static [Generation],
    /// The steps and assertions.
    pub run: Steps,
}

/// The steps of a case.
pub(crate) type Steps = Box<dyn Fn(&mut Trial<'_>) -> Result<(), Stop> + Send + Sync>;

impl fmt::Debug for Case {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Case")
            .field("id", &self.id)
            .field("title", &self.title)
            .finish()
    }
}

/// A source in the reference: its section and its reliability.
pub type Source = (&'static str, Mark);

/// The reliability of a row of the reference. There is no variant for unsourced rows, because
/// nothing may be asserted from them.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
pub enum Mark {
    /// Stated by the vendor, whole page read.
    #[serde(rename = "MS")]
    Stated,
    /// Stated by the vendor, only an excerpt could be read.
    #[serde(rename = "MSx")]
    Excerpt,
    /// From a second source: a captured output, a book, a script.
    #[serde(rename = "SEC")]
    Secondary,
    /// Follows from sourced facts.
    #[serde(rename = "INF")]
    Inferred,
}

/// The reason why a case ended before its last step.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Stop {
    /// An assertion did not hold.
    Failed(String),
    /// The case could not reach the state that it tests.
    Inconclusive(String),
    /// The subject lacks something that the case needs.
    NotApplicable(String),
}

impl From<Refusal> for Stop {
    fn from(refusal: Refusal) -> Self {
        match refusal {
            Refusal::NotApplicable(why) => Self::NotApplicable(why),
            Refusal::Broken(why) | Refusal::Void(why) => Self::Inconclusive(why),
        }
    }
}

/// The four verdicts, from best to worst for a run as a whole.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Verdict {
    /// The subject lacks something that the case needs.
    NotApplicable,
    /// Every assertion held.
    Passed,
    /// It ran and proved nothing.
    Inconclusive,
    /// An assertion did not hold.
    Failed,
}

impl Verdict {
    /// Returns the verdict for a case's result, with the reason unless it passed.
    #[must_use]
    pub fn of(ended: Result<(), Stop>) -> (Self, Option<String>) {
        match ended {
            Ok(()) => (Self::Passed, None),
            Err(Stop::Failed(why)) => (Self::Failed, Some(why)),
            Err(Stop::Inconclusive(why)) => (Self::Inconclusive, Some(why)),
            Err(Stop::NotApplicable(why)) => (Self::NotApplicable, Some(why)),
        }
    }

    /// Returns the verdict's name for reports.
    #[must_use]
    pub fn label(self) -> &'static str {
        match self {
            Self::NotApplicable => "not applicable",
            Self::Passed => "passed",
            Self::Inconclusive => "inconclusive",
            Self::Failed => "failed",
        }
    }

    /// Returns the label, marked if the case passed only when it was rerun.
    pub(crate) fn label_with(self, flaky: bool) -> String {
        let mark = if flaky { " (flaky)" } else { "" };
        format!("{self}{mark}")
    }

    /// Returns the process exit code for a run with this verdict: 0, 1 or 2.
    #[must_use]
    pub fn exit_code(self) -> u8 {
        match self {
            Self::Passed => 0,
            Self::Failed => 1,
            Self::Inconclusive | Self::NotApplicable => 2,
        }
    }
}

impl fmt::Display for Verdict {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(self.label())
    }
}
