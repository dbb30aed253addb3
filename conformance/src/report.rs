//! The results of a run of the suite, as a text table and as JSON.
//!
//! A *subject* is the cluster under test: simulated, emulated or real.

mod circumstances;
mod cluster;
mod family;
mod health;
mod html;
mod row;
mod summary;

pub use circumstances::Circumstances;
pub use cluster::TestedCluster;
pub use health::HealthCheck;
pub use html::{Drawings, Html, page};
pub use row::Row;
pub use summary::Summary;

use crate::case::Verdict;
use crate::compare::Comparison;
use crate::kept::Resumed;
use crate::subject::invariants;
use serde::Serialize;
use std::collections::BTreeMap;
use std::fmt;

/// What users expect a test of their cluster to cover, with the components of those cases.
const SCOPE: [(&str, &[&str]); 8] = [
    ("disks", &["built-in/physical-disk"]),
    ("addresses", &["built-in/ip-address"]),
    ("health checks", &["looks-alive", "is-alive", "checks"]),
    ("restarts", &["restart"]),
    ("moves", &["groups"]),
    ("properties", &["properties"]),
    ("quorum", &["quorum", "dynamic-quorum", "witness"]),
    ("failover times", &["failover-timing"]),
];

/// The results of one run of the suite.
#[derive(Debug, Clone, Serialize)]
pub struct Report {
    /// The version of the JSON format.
    pub version: u32,
    /// The name by which the subject was chosen.
    pub subject: String,
    /// The real cluster that was tested.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cluster: Option<TestedCluster>,
    /// What was broken in that cluster before the run.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub health: Option<HealthCheck>,
    /// The profile (a named set of cases, such as `safe`) that selected the cases.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub profile: Option<&'static str>,
    /// The selection and the clock, if the subject is a cluster.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub circumstances: Option<Circumstances>,
    /// The changes since an earlier run.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub comparison: Option<Comparison>,
    /// The results that are older than this run.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub resumed: Option<Resumed>,
    /// Verdict of the run as a whole.
    pub verdict: Verdict,
    /// The number of runs, by verdict label.
    pub counts: BTreeMap<&'static str, usize>,
    /// How many of the failed and inconclusive runs are flaky.
    pub flaky: usize,
    /// The total number of [`Row::differences`] in all runs.
    #[serde(skip_serializing_if = "is_zero")]
    pub differences: usize,
    /// Invariants that were not checked on this subject.
    pub unchecked: Vec<String>,
    /// The runs, in the order of the suite.
    pub cases: Vec<Row>,
}

impl Report {
    /// Builds the report of these runs.
    #[must_use]
    pub fn new(subject: impl Into<String>, cases: Vec<Row>) -> Self {
        let mut counts = BTreeMap::new();
        for row in &cases {
            *counts.entry(row.verdict.label()).or_default() += 1;
        }
        Self {
            version: 1,
            subject: subject.into(),
            cluster: None,
            health: None,
            profile: None,
            circumstances: None,
            comparison: None,
            resumed: None,
            differences: cases.iter().map(|row| row.differences.len()).sum(),
            verdict: overall(&cases),
            counts,
            flaky: cases.iter().filter(|row| row.flaky).count(),
            unchecked: unchecked(&cases),
            cases,
        }
    }

    /// Builds a report with the runs sorted by case and generation, not by completion.
    pub(crate) fn in_order(subject: &str, mut cases: Vec<Row>) -> Self {
        cases.sort_by(|one, two| (&one.case, &one.generation).cmp(&(&two.case, &two.generation)));
        Self::new(subject, cases)
    }

    /// Returns the process exit code for this report: 0, 1 or 2.
    #[must_use]
    pub fn exit_code(&self) -> u8 {
        self.verdict_without_known().exit_code()
    }

    /// Returns the verdict that decides the exit code, for which known failures do not count.
    pub(crate) fn verdict_without_known(&self) -> Verdict {
        if !self.cases.iter().any(Row::has_failed_as_known) {
            return self.verdict;
        }
        let others = self.cases.iter().filter(|it| !it.has_failed_as_known());
        others.map(|it| it.verdict).fold(Verdict::Passed, Ord::max)
    }

    /// Returns the report as one JSON document.
    ///
    /// # Errors
    /// Never in practice: every field can be serialised.
    pub fn json(&self) -> Result<String, serde_json::Error> {
        serde_json::to_string_pretty(self)
    }

    /// Returns a line that names the unchecked invariants, or `None` if all were checked. For a
    /// real cluster it says what was tested, in a user's words.
    #[must_use]
    pub fn unchecked_line(&self) -> Option<String> {
        match self.cluster {
            Some(_) => Some(self.scope()),
            None => unchecked_line(&self.subject, &self.unchecked),
        }
    }

    /// Says what a run on a real cluster has and has not tested.
    fn scope(&self) -> String {
        let ran = |row: &&Row| matches!(row.verdict, Verdict::Passed | Verdict::Failed);
        let mut tested = Vec::new();
        let mut untested = vec!["your own roles"];
        for (subject, components) in SCOPE {
            let has_run = self.cases.iter().filter(ran).any(|it| {
                components.contains(&it.component()) || components.contains(&it.case.as_str())
            });
            if has_run {
                tested.push(subject)
            } else {
                untested.push(subject)
            }
        }
        let tested = (!tested.is_empty())
            .then(|| format!("Tested with roles of our own: {}. ", tested.join(", ")));
        format!(
            "{}Not tested: {}.",
            tested.unwrap_or_default(),
            untested.join(", ")
        )
    }

    /// Returns the verdict for display, such as `passed, with 2 differences`.
    #[must_use]
    pub fn label(&self) -> String {
        self.verdict.to_string() + &Self::reservations(std::slice::from_ref(self))
    }

    /// Returns what must be said beside the verdict of these reports.
    pub(crate) fn reservations(reports: &[Self]) -> String {
        let rows = || reports.iter().flat_map(|it| &it.cases);
        let failed = rows().filter(|it| it.verdict == Verdict::Failed).count();
        let known = rows().filter(|it| it.has_failed_as_known()).count();
        let mut text = match known {
            0 => String::new(),
            _ if known == failed => ", only as known".to_owned(),
            _ => format!(", {known} as known"),
        };
        let unsure = rows().filter(|it| it.verdict == Verdict::Inconclusive);
        if let (1.., count @ 1..) = (known, unsure.count()) {
            text += &format!(", and {count} inconclusive");
        }
        if let count @ 1.. = reports.iter().map(|it| it.differences).sum() {
            text += &format!(", with {}", counted(count, "difference"));
        }
        if let count @ 1.. = rows().filter(|it| it.known_failure.is_some()).count() - known {
            text += &format!("; {} did not occur", counted(count, "known failure"));
        }
        let health = reports.iter().flat_map(|it| &it.health);
        match health.map(|it| it.broken.len()).sum() {
            0_usize => text,
            1 => format!("{text}; 1 thing in the cluster is broken"),
            count => format!("{text}; {count} things in the cluster are broken"),
        }
    }

    /// Returns the lines on known failures and on the comparison with an earlier run.
    pub(crate) fn review_lines(&self) -> impl Iterator<Item = String> {
        let known = self.cases.iter().filter_map(|row| {
            let (kind, reason) = row.known_words()?;
            Some(format!("{kind}: {}\n    {reason}", row.name()))
        });
        known.chain(self.comparison.as_ref().map(ToString::to_string))
    }

    /// Writes the notes, differences, void attempts, flaky count and unchecked invariants.
    fn write_notes(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for row in &self.cases {
            if !row.notes.is_empty() {
                writeln!(f, "note: {}\n    {}", row.case, row.notes.join("\n    "))?;
            }
            for difference in &row.differences {
                writeln!(f, "differs: {}\n    {difference}", row.case)?;
            }
            for why in &row.voided {
                writeln!(f, "repeated after a void attempt: {}\n    {why}", row.case)?;
            }
        }
        if let Some(resumed) = &self.resumed {
            writeln!(f, "resumed: {resumed}\n    {}", resumed.runs.join("\n    "))?;
        }
        if self.flaky > 0 {
            let flaky = self.flaky;
            writeln!(
                f,
                "flaky: {flaky} runs passed only when rerun at a lower speed"
            )?;
        }
        let lines = self.review_lines().chain(self.fact_lines());
        let mut lines = lines.chain(self.unchecked_line());
        lines.try_for_each(|line| writeln!(f, "{line}"))
    }

    /// Returns the "not applicable" reasons that are frequent enough to be listed once, with
    /// counts.
    fn frequent_reasons(&self) -> BTreeMap<&str, usize> {
        let mut reasons = BTreeMap::new();
        for row in &self.cases {
            if let (Verdict::NotApplicable, Some(why)) = (row.verdict, &row.why) {
                *reasons.entry(why.as_str()).or_default() += 1;
            }
        }
        reasons.retain(|_, count| *count >= MANY);
        reasons
    }

    fn components(&self) -> Vec<&str> {
        let mut components: Vec<&str> = self.cases.iter().map(Row::component).collect();
        components.dedup();
        components
    }

    fn count(&self, component: &str, verdict: Verdict) -> usize {
        let counts = |row: &&Row| row.component() == component && row.verdict == verdict;
        self.cases.iter().filter(counts).count()
    }
}

/// Returns a number with a noun whose plural ends in s.
pub(crate) fn counted(count: usize, noun: &str) -> String {
    format!("{count} {noun}{}", if count == 1 { "" } else { "s" })
}

pub(crate) fn is_zero(count: &usize) -> bool {
    *count == 0
}

/// Returns the worst verdict, or inconclusive if there are no applicable runs.
fn overall(cases: &[Row]) -> Verdict {
    let worst = cases.iter().map(|row| row.verdict).max();
    match worst {
        None | Some(Verdict::NotApplicable) => Verdict::Inconclusive,
        Some(worst) => worst,
    }
}

/// Returns the invariants that any run did not check; all of them if no run has a list.
fn unchecked(cases: &[Row]) -> Vec<String> {
    let lists: Vec<_> = cases.iter().flat_map(|row| &row.unchecked).collect();
    let is_unchecked = |name: &String| lists.is_empty() || lists.iter().any(|it| it.contains(name));
    let all = invariants().into_iter().map(str::to_owned);
    all.filter(is_unchecked).collect()
}

pub(crate) fn unchecked_line(subject: &str, unchecked: &[String]) -> Option<String> {
    let names = unchecked.join(", ");
    (!names.is_empty()).then(|| format!("invariants not checked on {subject}: {names}"))
}

/// From this number on, inapplicable cases with the same reason are listed together.
const MANY: usize = 5;

const COLUMNS: [Verdict; 4] = [
    Verdict::Passed,
    Verdict::Failed,
    Verdict::Inconclusive,
    Verdict::NotApplicable,
];

impl fmt::Display for Report {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.health.iter().try_for_each(|it| writeln!(f, "{it}"))?;
        let together = self.frequent_reasons();
        let is_alone = |row: &&Row| {
            let why = row.why.as_deref().unwrap_or_default();
            row.verdict != Verdict::NotApplicable || !together.contains_key(why)
        };
        let open = self
            .cases
            .iter()
            .filter(|row| row.verdict != Verdict::Passed);
        open.filter(is_alone)
            .try_for_each(|row| writeln!(f, "{row}"))?;
        for (why, count) in together.iter() {
            writeln!(f, "not applicable: {}\n    {why}", counted(*count, "case"))?;
        }
        let mut timed: Vec<&Row> = self.cases.iter().collect();
        timed.retain(|row| !row.times.is_empty());
        // List times with a bound last, where they are most visible.
        timed.sort_by_key(|row| row.times.iter().any(|it| it.bound.is_some()));
        for row in timed {
            writeln!(f, "measured: {}", row.name())?;
            row.times.iter().try_for_each(|it| writeln!(f, "{it}"))?;
        }
        self.write_notes(f)?;
        write!(f, "{:<24}", "component")?;
        COLUMNS
            .iter()
            .try_for_each(|verdict| write!(f, " {verdict:>14}"))?;
        for component in self.components() {
            write!(f, "\n{component:<24}")?;
            let cells = COLUMNS.map(|verdict| self.count(component, verdict));
            cells
                .iter()
                .try_for_each(|count| write!(f, " {count:>14}"))?;
        }
        write!(
            f,
            "\n{} on {}: {}",
            counted(self.cases.len(), "run"),
            self.subject,
            self.label()
        )
    }
}
