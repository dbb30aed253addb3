//! The result of the SPC cases, which test a LUN against the SCSI standard, with the findings
//! grouped by cause.
//!
//! The *Windows profile* is a separate set of tests, which decides whether the LUN is fit for a
//! Windows cluster.

use std::fmt;

use serde::Serialize;

use crate::address::Address;
use crate::windows::{Fitness, Validation};
use conformance::Verdict;
use conformance::{Html, Report, Row};
use report_html::Page;

/// Cases that did not pass for one reason.
#[derive(Debug, Clone, Serialize)]
pub struct Cause {
    /// Their verdict.
    pub verdict: Verdict,
    /// The reason, as the first of them gives it.
    pub why: String,
    /// Their ids.
    pub cases: Vec<String>,
}

/// The results of a run of the SPC cases.
#[derive(Debug, Clone, Serialize)]
pub struct Findings {
    /// The cases and the verdict of the run.
    #[serde(flatten)]
    pub report: Report,
    /// The reason why the verdict is worse than that of the worst case.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub reason: Option<&'static str>,
    /// The result of the Windows profile; only a full run has it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub windows: Option<Validation>,
    /// The cases that did not pass, worst verdict and largest group first.
    pub causes: Vec<Cause>,
    /// The changes to the LUN that were not restored.
    pub not_restored: Vec<String>,
}

impl Findings {
    /// Builds the findings. `gap` is a reason why the run cannot pass, whatever its cases'
    /// verdicts.
    pub(super) fn new(
        address: &Address,
        rows: Vec<Row>,
        windows: Option<Validation>,
        gap: Option<&'static str>,
        not_restored: Vec<String>,
    ) -> Self {
        let mut report = Report::new(address.to_string(), rows);
        let floor = match (windows.as_ref().map(|it| it.verdict), gap) {
            (Some(Fitness::NotFit), _) => Some((Verdict::Failed, "not fit for Windows")),
            (_, Some(gap)) => Some((Verdict::Inconclusive, gap)),
            (Some(Fitness::Undetermined), _) => Some((Verdict::Inconclusive, "no Windows verdict")),
            (Some(Fitness::Fit) | None, None) => None,
        };
        let floor = floor.filter(|(verdict, _)| *verdict >= report.verdict);
        report.verdict = floor.map_or(report.verdict, |(verdict, _)| verdict);
        Self {
            causes: causes(&report.cases),
            reason: floor.map(|(_, reason)| reason),
            report,
            windows,
            not_restored,
        }
    }

    /// Returns the report as a page: the Windows profile if it ran, then the SPC cases.
    #[must_use]
    pub fn page(&self) -> Page {
        let mut page = Html(&self.report).page();
        let mut first = report_html::list("Not restored", &self.not_restored);
        if let Some(windows) = &self.windows {
            let profile = windows.page();
            page.lead = profile.lead.or(page.lead);
            page.facts.splice(
                0..0,
                profile
                    .facts
                    .into_iter()
                    .filter(|(label, _)| *label == "LUN"),
            );
            let (verdict, _) = profile.verdict;
            page.facts.push(("For Windows", verdict));
            first += &profile.body;
        }
        page.lead = page.lead.or(self.reason.map(str::to_owned));
        page.body.insert_str(0, &first);
        page
    }
}

fn causes(rows: &[Row]) -> Vec<Cause> {
    let mut causes: Vec<(String, Cause)> = Vec::new();
    for row in rows.iter().filter(|row| row.verdict != Verdict::Passed) {
        let why = reason(row);
        let verdict = row.verdict;
        let key = cause_of(&why);
        let mut known = causes.iter_mut();
        match known.find(|(of, cause)| *of == key && cause.verdict == verdict) {
            Some((_, cause)) => cause.cases.push(row.case.clone()),
            None => {
                let cases = vec![row.case.clone()];
                causes.push((
                    key,
                    Cause {
                        verdict,
                        why,
                        cases,
                    },
                ));
            }
        }
    }
    let mut causes: Vec<Cause> = causes.into_iter().map(|(_, cause)| cause).collect();
    causes.sort_by_key(|it| std::cmp::Reverse((it.verdict, it.cases.len())));
    causes
}

fn reason(row: &Row) -> String {
    let why = row.why.as_deref().unwrap_or_default();
    let lacks = ["the unit has no ", "the unit does not know "];
    match row.verdict == Verdict::NotApplicable && lacks.iter().any(|it| why.starts_with(it)) {
        true => "the LUN does not support the command".to_owned(),
        false => why.to_owned(),
    }
}

/// Returns a reason without the parts that vary between the cases of one deviation: roles, keys and
/// types. A command that is rejected as invalid has one cause, whatever was expected of it.
fn cause_of(why: &str) -> String {
    let actual = why.split(" instead of ").next();
    let why = actual
        .filter(|it| it.contains("CHECK CONDITION 5/"))
        .unwrap_or(why);
    let is_key = |word: &str| word.len() >= 15 && word.chars().all(|it| it.is_ascii_hexdigit());
    let is_role = |word: &str| {
        let roles = ["holder", "registrant", "outsider"];
        roles.iter().any(|role| word.starts_with(role))
    };
    let mut words: Vec<&str> = Vec::new();
    for word in why.split(' ') {
        let varies = is_key(word) || is_role(word) || words.last() == Some(&"type");
        words.push(if varies { "*" } else { word });
    }
    words.dedup();
    words.join(" ")
}

/// How many cases of a cause are named; JSON has them all.
const EXAMPLES: usize = 4;

/// Returns a case's id without its reservation type and its role.
fn behaviour(id: &str) -> String {
    let name = id.rsplit('/').next().unwrap_or(id);
    let name = name.split("-by-the-").next().unwrap_or(name);
    name.replace(|it: char| it.is_ascii_digit(), "")
}

impl fmt::Display for Cause {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let verdict = self.verdict;
        let why = &self.why;
        let count = self.cases.len();
        let plural = if count == 1 { "" } else { "s" };
        write!(f, "{verdict}, {count} case{plural}: {why}")?;
        if verdict == Verdict::NotApplicable {
            return Ok(());
        }
        let mut examples: Vec<&String> = Vec::new();
        for case in &self.cases {
            let is_new = examples.iter().all(|it| behaviour(it) != behaviour(case));
            if is_new && examples.len() < EXAMPLES {
                write!(f, "\n    {case}")?;
                examples.push(case);
            }
        }
        match count - examples.len() {
            0 => Ok(()),
            more => write!(f, " and {more} more"),
        }
    }
}

/// Formats the findings without the Windows profile's verdict, which is printed earlier, before the
/// SPC cases run.
impl fmt::Display for Findings {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let report = &self.report;
        self.causes.iter().try_for_each(|it| writeln!(f, "{it}"))?;
        for what in &self.not_restored {
            writeln!(f, "NOT RESTORED: {what}")?;
        }
        let labels = ["passed", "failed", "inconclusive", "not applicable"];
        let counts = labels.map(|it| format!("{} {it}", report.counts.get(it).unwrap_or(&0)));
        writeln!(f, "SPC cases: {}", counts.join(", "))?;
        let runs = report.cases.len();
        let subject = &report.subject;
        write!(f, "{runs} runs on {subject}: {}", report.verdict)?;
        self.reason.map_or(Ok(()), |it| write!(f, "; {it}"))
    }
}
