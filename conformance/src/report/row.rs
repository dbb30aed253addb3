//! The result of one run: one case on one release.

use std::fmt;
use std::time::Duration;

use base::Generation;
use serde::Serialize;

use crate::case::{Case, Mark, Verdict};
use crate::compare::Before;
use crate::measurement::{Measurement, NodeMeasurement};
use crate::sources::Document;
use crate::timed::Timed;
use crate::timeline::Timeline;

/// The result of one case on one generation.
#[derive(Debug, Clone, Serialize)]
pub struct Row {
    /// Id of the case.
    pub case: String,
    /// The title of the case.
    pub title: String,
    /// The generation that this run was for, in the lab file's syntax; absent where there is none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub generation: Option<String>,
    /// The ids of the required behaviours in `clauses.toml` that the case covers.
    pub clauses: &'static [&'static str],
    /// The sections of `reference.toml`, the list of documented facts, that the case rests on, each
    /// with its reliability.
    pub source: &'static [(&'static str, Mark)],
    /// The documents that state what the case asserts, for the subject's product.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub documents: Vec<Document>,
    /// The verdict.
    pub verdict: Verdict,
    /// The reason, unless the verdict is `passed`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub why: Option<String>,
    /// Whether it did not pass, and was rerun at a lower speed.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub slower: bool,
    /// Whether that rerun passed. The verdict is still the first run's.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub flaky: bool,
    /// The reasons why earlier attempts were discarded as void and repeated, such as a node's
    /// quarantine that other cases caused.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub voided: Vec<String>,
    /// Invariants that the subject did not check; absent if the case did not get to an assertion.
    /// They are left out of a row's JSON, because the report lists them once for all rows.
    #[serde(skip)]
    pub unchecked: Option<Vec<String>>,
    /// Remarks that do not affect the verdict, such as a tuned setting.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub notes: Vec<String>,
    /// Values in which the subject differs from the case's expectation, without failing it.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub differences: Vec<String>,
    /// The measurements on each node.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub nodes: Vec<NodeMeasurement>,
    /// The measured times.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub times: Vec<Timed>,
    /// The headline comparison: the one that failed, or else the case's main time or state.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub measurement: Option<Measurement>,
    /// The reason for which the user lists the run as a known failure, if it has failed or passed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub known_failure: Option<String>,
    /// The history of a run that did not pass, which the page draws.
    #[serde(skip)]
    pub timeline: Option<Timeline>,
    /// The result of the earlier run that this one is compared with.
    #[serde(skip)]
    pub before: Option<Before>,
    /// The wall time of the run. It is left out of JSON, so that equal runs give equal JSON.
    #[serde(skip)]
    pub took: Duration,
}

impl Row {
    pub(crate) fn new(
        case: &Case,
        generation: Generation,
        verdict: Verdict,
        why: Option<String>,
        took: Duration,
    ) -> Self {
        Self {
            generation: Some(generation.to_string()),
            clauses: case.clauses,
            documents: Document::of_windows(&case.id),
            ..Self::plain((&case.id, &case.title), case.source, (verdict, why), took)
        }
    }

    /// Returns the row of a case that has an id and a title, but no release and no clauses.
    #[must_use]
    pub fn plain(
        (case, title): (&str, &str),
        source: &'static [(&'static str, Mark)],
        (verdict, why): (Verdict, Option<String>),
        took: Duration,
    ) -> Self {
        Self {
            case: case.to_owned(),
            title: title.to_owned(),
            generation: None,
            clauses: &[],
            source,
            verdict,
            why,
            slower: false,
            flaky: false,
            voided: Vec::new(),
            unchecked: None,
            notes: Vec::new(),
            differences: Vec::new(),
            nodes: Vec::new(),
            times: Vec::new(),
            measurement: None,
            documents: Vec::new(),
            known_failure: None,
            timeline: None,
            before: None,
            took,
        }
    }

    /// Returns the verdict for display, such as `failed (flaky)`.
    #[must_use]
    pub fn label(&self) -> String {
        let known = if self.has_failed_as_known() {
            " (known)"
        } else {
            ""
        };
        self.verdict.label_with(self.flaky) + known
    }

    /// Returns the case id, with the generation if there is one.
    #[must_use]
    pub fn name(&self) -> String {
        match &self.generation {
            Some(generation) => format!("{} {generation}", self.case),
            None => self.case.clone(),
        }
    }

    /// Returns whether the run has failed, and is listed as a known failure.
    #[must_use]
    pub fn has_failed_as_known(&self) -> bool {
        self.verdict == Verdict::Failed && self.known_failure.is_some()
    }

    /// Returns what has become of a run that is listed as a known failure, and the listed reason.
    #[must_use]
    pub fn known_words(&self) -> Option<(&'static str, &str)> {
        let kind = match self.has_failed_as_known() {
            true => "known failure",
            false => "listed as a known failure, but passed",
        };
        Some((kind, self.known_failure.as_ref()?))
    }

    /// Replaces the release and the sources of Windows by the documents of Pacemaker.
    pub(crate) fn leave_windows(&mut self) {
        (self.generation, self.source) = (None, &[]);
        self.documents = Document::of_pacemaker(&self.case);
    }

    /// Returns the component: the case id up to its last slash.
    pub(super) fn component(&self) -> &str {
        self.case
            .rsplit_once('/')
            .map_or(&self.case, |parts| parts.0)
    }
}

impl fmt::Display for Row {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let why = self.why.as_deref().unwrap_or("no reason given");
        let name = self.name();
        let title = &self.title;
        write!(f, "{}: {name} ({title})\n    {why}", self.label())
    }
}
