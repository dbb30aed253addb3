//! The results of a run of the suite, as a text table and as JSON.
//!
//! A *subject* is the cluster under test: simulated, emulated or real.

mod chart;
mod cluster;
mod health;
mod html;
mod summary;

pub use cluster::TestedCluster;
pub use health::HealthCheck;
pub use html::Html;
pub use summary::Summary;

use crate::case::{Case, Mark, Verdict};
use crate::kept::Resumed;
use crate::measurement::{Measurement, NodeMeasurement};
use crate::subject::invariants;
use crate::timed::Timed;
use base::Generation;
use serde::Serialize;
use std::collections::BTreeMap;
use std::fmt;
use std::time::Duration;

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
            took,
        }
    }

    /// Returns the verdict for display, such as `failed (flaky)`.
    #[must_use]
    pub fn label(&self) -> String {
        self.verdict.label_with(self.flaky)
    }

    /// Returns the component: the case id up to its last slash.
    fn component(&self) -> &str {
        self.case
            .rsplit_once('/')
            .map_or(&self.case, |parts| parts.0)
    }
}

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
        self.verdict.exit_code()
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
        let (mut tested, mut untested) = (Vec::new(), vec!["your own roles"]);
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
        let label = match self.differences {
            0 => self.verdict.to_string(),
            1 => format!("{}, with 1 difference", self.verdict),
            count => format!("{}, with {count} differences", self.verdict),
        };
        match self.health.as_ref().map_or(0, |it| it.broken.len()) {
            0 => label,
            1 => format!("{label}; 1 thing in the cluster is broken"),
            count => format!("{label}; {count} things in the cluster are broken"),
        }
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
        self.unchecked_line()
            .map_or(Ok(()), |line| writeln!(f, "{line}"))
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

fn is_zero(count: &usize) -> bool {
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

impl fmt::Display for Row {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let generation = self.generation.as_deref().unwrap_or_default();
        let name = format!("{} {generation}", self.case);
        let why = self.why.as_deref().unwrap_or("no reason given");
        let (name, title) = (name.trim_end(), &self.title);
        write!(f, "{}: {name} ({title})\n    {why}", self.label())
    }
}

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
            writeln!(f, "not applicable: {count} cases\n    {why}")?;
        }
        let mut timed: Vec<&Row> = self.cases.iter().collect();
        timed.retain(|row| !row.times.is_empty());
        // List times with a bound last, where they are most visible.
        timed.sort_by_key(|row| row.times.iter().any(|it| it.bound.is_some()));
        for row in timed {
            let generation = row.generation.as_deref().unwrap_or_default();
            writeln!(f, "measured: {} {generation}", row.case)?;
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
            "\n{} runs on {}: {}",
            self.cases.len(),
            self.subject,
            self.label()
        )
    }
}
