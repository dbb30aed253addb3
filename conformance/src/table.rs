//! The results of several subjects on the same cases, side by side.
//!
//! A *subject* is the cluster under test: simulated, emulated or real.

use crate::case::Verdict;
use crate::report::{Report, Row, unchecked_line};
use serde::Serialize;
use std::collections::BTreeMap;
use std::fmt;

/// One table: case and generation by subject.
#[derive(Debug, Clone, Serialize)]
pub struct Table {
    /// The version of the JSON format.
    pub version: u32,
    /// The subjects, in the order in which they were chosen.
    pub subjects: Vec<String>,
    /// Verdict of all runs together.
    pub verdict: Verdict,
    /// Number of runs by subject and verdict.
    pub counts: BTreeMap<String, BTreeMap<&'static str, usize>>,
    /// Invariants that were not checked, by subject.
    pub unchecked: BTreeMap<String, Vec<String>>,
    /// The cases, in the order of their ids.
    pub cases: Vec<Line>,
    /// The whole report of each subject.
    pub reports: Vec<Report>,
}

/// One case on one generation, on every subject.
#[derive(Debug, Clone, Serialize)]
pub struct Line {
    /// Id of the case.
    pub case: String,
    /// The generation.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub generation: Option<String>,
    /// The outcome on each subject, in the order of subjects.
    pub outcomes: Vec<Outcome>,
}

/// The outcome of a case on one subject.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Outcome {
    /// The verdict.
    pub verdict: Verdict,
    /// The reason, unless the verdict is `passed`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub why: Option<String>,
    /// It passed only when it was run again at a lower speed.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub flaky: bool,
}

impl Line {
    /// Returns whether the subjects to which the case applies have different verdicts.
    #[must_use]
    pub fn differs(&self) -> bool {
        let verdicts = self.outcomes.iter().map(|it| it.verdict);
        let mut applicable = verdicts.filter(|it| *it != Verdict::NotApplicable);
        let first = applicable.next();
        applicable.any(|it| Some(it) != first)
    }
}

impl Table {
    /// Builds a table from the reports of several subjects on one selection.
    #[must_use]
    pub fn of(reports: Vec<Report>) -> Self {
        // Real clusters have one release each, or none, and still share their lines.
        let by_release = reports.iter().any(|it| it.releases().len() > 1);
        let mut lines: BTreeMap<(&str, Option<&str>), Line> = BTreeMap::new();
        for (place, report) in reports.iter().enumerate() {
            for row in &report.cases {
                let key = (
                    row.case.as_str(),
                    row.generation.as_deref().filter(|_| by_release),
                );
                let line = lines.entry(key).or_insert_with(|| Line {
                    case: row.case.clone(),
                    generation: None,
                    outcomes: vec![not_run(); reports.len()],
                });
                line.generation = line.generation.take().or_else(|| row.generation.clone());
                line.outcomes[place] = outcome(row);
            }
        }
        let worst = reports.iter().map(|it| it.verdict).max();
        let counts = reports
            .iter()
            .map(|it| (it.subject.clone(), it.counts.clone()));
        let unchecked = reports
            .iter()
            .map(|it| (it.subject.clone(), it.unchecked.clone()));
        Self {
            version: 1,
            unchecked: unchecked.collect(),
            verdict: worst.unwrap_or(Verdict::Inconclusive),
            counts: counts.collect(),
            cases: lines.into_values().collect(),
            subjects: reports.iter().map(|it| it.subject.clone()).collect(),
            reports,
        }
    }

    /// Returns the process exit code for this table: 0, 1 or 2.
    #[must_use]
    pub fn exit_code(&self) -> u8 {
        let verdicts = self.reports.iter().map(Report::verdict_without_known);
        verdicts.max().unwrap_or(self.verdict).exit_code()
    }

    /// Returns the table as one JSON document.
    ///
    /// # Errors
    /// Never in practice: every field can be serialised.
    pub fn json(&self) -> Result<String, serde_json::Error> {
        serde_json::to_string_pretty(self)
    }

    /// Returns the distinct reasons in order of first use, which numbers their footnotes.
    fn reasons(&self) -> Vec<&str> {
        let mut reasons: Vec<&str> = Vec::new();
        let outcomes = self.cases.iter().flat_map(|it| &it.outcomes);
        for why in outcomes.filter_map(|it| it.why.as_deref()) {
            if !reasons.contains(&why) {
                reasons.push(why);
            }
        }
        reasons
    }
}

fn outcome(row: &Row) -> Outcome {
    Outcome {
        verdict: row.verdict,
        why: row.why.clone(),
        flaky: row.flaky,
    }
}

/// Returns the outcome for a case that was not run on a subject.
fn not_run() -> Outcome {
    Outcome {
        verdict: Verdict::NotApplicable,
        why: Some("it was not run on this subject".to_owned()),
        flaky: false,
    }
}

/// Width of the name of a case with its generation.
const NAME: usize = 56;
/// Width of a verdict with the number of its reason.
const CELL: usize = 26;

impl fmt::Display for Table {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let reasons = self.reasons();
        write!(f, "{:<NAME$}", "case")?;
        for subject in &self.subjects {
            write!(f, " {subject:<CELL$}")?;
        }
        for line in &self.cases {
            let generation = line.generation.as_deref().unwrap_or_default();
            let name = format!("{} {generation}", line.case);
            write!(f, "\n{:<NAME$}", name.trim_end())?;
            for outcome in &line.outcomes {
                write!(f, " {:<CELL$}", cell(outcome, &reasons))?;
            }
            if line.differs() {
                write!(f, " DIFFERS")?;
            }
        }
        for (number, why) in (1..).zip(&reasons) {
            write!(f, "\n[{number}] {why}")?;
        }
        for report in &self.reports {
            let counts = report
                .counts
                .iter()
                .map(|(word, count)| format!("{count} {word}"));
            write!(
                f,
                "\n{}: {}",
                report.subject,
                Vec::from_iter(counts).join(", ")
            )?;
            for line in report.fact_lines().chain(report.review_lines()) {
                write!(f, "\n    {}", line.replace('\n', "\n    "))?;
            }
        }
        for (subject, names) in &self.unchecked {
            unchecked_line(subject, names).map_or(Ok(()), |line| write!(f, "\n{line}"))?;
        }
        let differing = self.cases.iter().filter(|it| it.differs()).count();
        let cases = self.cases.len();
        let verdict = self.verdict;
        write!(
            f,
            "\n{cases} cases, {differing} with different verdicts: {verdict}{}",
            Report::reservations(&self.reports)
        )
    }
}

fn cell(outcome: &Outcome, reasons: &[&str]) -> String {
    let why = outcome.why.as_deref();
    let number = why.and_then(|why| reasons.iter().position(|it| *it == why));
    let number = number
        .map(|it| format!(" [{}]", it + 1))
        .unwrap_or_default();
    format!("{}{number}", outcome.verdict.label_with(outcome.flaky))
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::time::Duration;

    fn row(case: &str, verdict: Verdict, why: Option<&str>) -> Row {
        let result = (verdict, why.map(str::to_owned));
        Row {
            generation: Some("2022".to_owned()),
            ..Row::plain((case, "A sentence."), &[], result, Duration::ZERO)
        }
    }

    fn table() -> Table {
        let sim = vec![
            row("a/one", Verdict::Passed, None),
            row("a/two", Verdict::Passed, None),
        ];
        let real = vec![
            row("a/one", Verdict::NotApplicable, Some("it takes an hour")),
            row("a/two", Verdict::Failed, Some("nobody came")),
        ];
        Table::of(vec![Report::new("sim", sim), Report::new("local", real)])
    }

    #[test]
    fn every_case_has_a_verdict_of_every_subject_and_a_reason_where_one_is_due() {
        let text = table().to_string();
        let lines: Vec<&str> = text.lines().collect();
        assert!(
            lines[0].starts_with("case") && lines[0].contains("sim"),
            "{text}"
        );
        assert!(lines[1].starts_with("a/one 2022"), "{text}");
        assert!(lines[1].contains("passed") && lines[1].contains("not applicable [1]"));
        assert!(
            lines[2].ends_with("DIFFERS") && lines[2].contains("failed [2]"),
            "{text}"
        );
        assert!(text.contains("[1] it takes an hour") && text.contains("[2] nobody came"));
        assert!(
            text.ends_with("2 cases, 1 with different verdicts: failed"),
            "{text}"
        );
    }

    #[test]
    fn a_table_is_as_bad_as_its_worst_subject_and_what_does_not_apply_is_no_difference() {
        let table = table();
        assert_eq!(table.exit_code(), 1);
        assert!(!table.cases[0].differs());
        assert!(table.cases[1].differs());
    }

    #[test]
    fn a_case_that_one_subject_was_not_asked_for_says_so() {
        let sim = vec![row("a/one", Verdict::Passed, None)];
        let table = Table::of(vec![
            Report::new("sim", sim),
            Report::new("local", Vec::new()),
        ]);
        assert_eq!(table.cases[0].outcomes[1], not_run());
    }
}
