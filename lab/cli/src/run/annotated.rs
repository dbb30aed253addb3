//! Reports a run to GitHub Actions, with each failure annotated at its line of the lab file.

use std::path::Path;

use lab_report::report::{RunReport, Step, Verdict};

use super::case::cases;
use crate::terminal::github::{self, Annotation, Level};

/// Prints the annotations of a run, and adds the run to the summary of the workflow step.
pub(super) fn tell(file: &Path, run: &RunReport) -> anyhow::Result<()> {
    let steps = run.steps.iter().filter_map(|step| of_step(file, step));
    let rules = run.violations.iter().map(|broken| Annotation {
        level: Level::Error,
        place: Some((file.to_owned(), 1, 1)),
        title: format!("invariant {}", broken.invariant),
        message: format!("{} ({})", broken.what, broken.clause),
    });
    let why = run.why.iter().map(|why| Annotation {
        level: Level::Warning,
        place: Some((file.to_owned(), 1, 1)),
        title: format!("run {}", run.verdict.label()),
        message: why.clone(),
    });
    let findings: Vec<Annotation> = steps.chain(rules).chain(why).collect();
    github::tell(&findings, &title(run), &text(run))
}

fn of_step(file: &Path, step: &Step) -> Option<Annotation> {
    let level = match step.verdict {
        Verdict::Failed => Level::Error,
        Verdict::Inconclusive => Level::Warning,
        Verdict::Passed | Verdict::NotApplicable => return None,
    };
    let file = step.file.as_deref().map_or(file, Path::new);
    let detail = step.detail.as_deref().unwrap_or_default();
    Some(Annotation {
        level,
        place: Some((file.to_owned(), step.line, step.column)),
        title: format!("{} {}", step.step.label(), step.verdict.label()),
        message: format!("{}\n{detail}", step.text).trim_end().to_owned(),
    })
}

fn title(run: &RunReport) -> String {
    let lab = &run.lab;
    let verdict = run.verdict.label();
    format!("{lab}: {verdict} ({}, seed {})", run.generation, run.seed)
}

/// Formats the summary of the workflow step: the test cases that did not pass, and the number that
/// did.
fn text(run: &RunReport) -> String {
    let cases = cases(run);
    let open = cases.iter().filter(|it| it.verdict != Verdict::Passed);
    let lines = open.map(|case| {
        let detail = case.detail.as_deref().unwrap_or_default();
        format!("{}: {} {detail}\n", case.verdict.label(), case.name)
    });
    let lines: Vec<String> = lines.collect();
    let passed = cases.len() - lines.len();
    let exempted = run.exempted_summary().map(|it| format!("exempted: {it}\n"));
    let exempted = exempted.unwrap_or_default();
    let findings: String = run
        .findings
        .iter()
        .map(|it| format!("finding: {it}\n"))
        .collect();
    format!(
        "{}{}{findings}{exempted}{}{passed} of {} passed\n",
        lines.concat(),
        super::text::writes(run),
        super::text::closing(run),
        cases.len()
    )
}
