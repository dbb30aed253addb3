//! Writes the files of a conformance run's `--report`.

use std::path::Path;
use std::time::SystemTime;

use conformance::{Earlier, Report, Row, Verdict};
use lab_report::report::Verdict as Status;
use quick_junit::TestSuite;
use serde::Serialize;

use super::printing::Results;
use crate::run::case::Case;
use crate::run::junit;
use crate::suite::svg;
use crate::terminal::output::files::{Folder, Origin};

pub(super) const JSON: &str = "report.json";
const FILES: [&str; 3] = [JSON, "report.html", "junit.xml"];

/// The JSON of a report. Unlike the printed one it has a date, so equal runs give unequal files.
#[derive(Serialize)]
struct Dated<'a> {
    #[serde(flatten)]
    results: &'a Results,
    date: &'a str,
}

/// Checks that the files can be written.
pub(crate) fn check(folder: &Path) -> anyhow::Result<()> {
    Folder(folder).check(&FILES)
}

/// Takes away an earlier report.
pub(crate) fn clear(folder: &Path) -> anyhow::Result<()> {
    crate::run::folder::clear(folder, &FILES)
}

/// Writes the files. The head of the page begins with `facts`.
pub(crate) fn write(
    folder: &Path,
    origin: Origin,
    results: &Results,
    facts: Vec<(&'static str, String)>,
) -> anyhow::Result<()> {
    let reports = results.reports();
    let date = &crate::seeds::results::date(SystemTime::now());
    let json = serde_json::to_string_pretty(&Dated { results, date })? + "\n";
    let mut page = conformance::page(reports, &svg::draw_timelines(reports)?);
    page.facts.splice(0..0, facts);
    page.carry(&serde_json::to_string(&Earlier::of(
        reports,
        Some(date.clone()),
    ))?);
    let xml = junit::of_suites(reports.iter().map(suite))?;
    Folder(folder).write(origin, FILES.into_iter().zip([json, page.to_string(), xml]))
}

fn suite(report: &Report) -> (TestSuite, Vec<Case>) {
    let mut suite = TestSuite::new(report.name());
    suite.add_properties(
        report
            .facts()
            .iter()
            .map(|(name, value)| (*name, value.as_str())),
    );
    suite.add_property(("program", version::full()));
    let mut cases = Vec::from_iter(report.cases.iter().map(case));
    // Skipped cases alone would read as a pass.
    if report
        .cases
        .iter()
        .all(|it| it.verdict == Verdict::NotApplicable)
    {
        let why = Some("no case applies to this subject".to_owned());
        cases.push(crate::run::case::of_run(
            "verdict".to_owned(),
            Status::Inconclusive,
            why,
        ));
    }
    (suite, cases)
}

/// Converts a run. JUnit has no status for a known failure, so that is skipped, with its reason.
fn case(row: &Row) -> Case {
    let verdict = match row.verdict {
        Verdict::Passed => Status::Passed,
        Verdict::Failed if row.has_failed_as_known() => Status::NotApplicable,
        Verdict::Failed => Status::Failed,
        Verdict::Inconclusive => Status::Inconclusive,
        Verdict::NotApplicable => Status::NotApplicable,
    };
    let differences = row.differences.iter().map(|it| format!("differs: {it}"));
    let known = row
        .known_words()
        .into_iter()
        .map(|(kind, why)| format!("{kind}: {why}"));
    let lines = Vec::from_iter(known.chain(row.why.clone()).chain(differences));
    Case {
        name: row.name(),
        verdict,
        detail: (!lines.is_empty()).then(|| lines.join("\n")),
        took: row.took,
    }
}
