//! Converts a run into test cases for JUnit, TAP and libtest: one for each step and `command`
//! workload, one for the checked invariants, a skipped one for each unchecked invariant, and one
//! for a verdict that does not come from a step.

use std::time::Duration;

use lab_report::report::{RunReport, Step, Verdict, WorkloadSeen};

/// A test case.
#[derive(Debug)]
pub(crate) struct Case {
    /// Its name; for a step, the position in the lab file and the step's text.
    pub(crate) name: String,
    pub(crate) verdict: Verdict,
    /// The reason for the verdict, or other details.
    pub(crate) detail: Option<String>,
    /// How long it took.
    pub(crate) took: Duration,
}

/// Returns the test cases of a run, in order. The steps of a drill's round are one case.
pub(super) fn cases(run: &RunReport) -> Vec<Case> {
    let rounds = run
        .steps
        .chunk_by(|one, next| one.round.is_some() && one.round == next.round);
    let steps = rounds.map(|it| of_step(Step::of_round(it).as_ref().unwrap_or(&it[0])));
    let unchecked = run.unchecked_invariants.iter().map(|it| {
        let name = format!("invariant {}", it.invariant);
        of_run(name, Verdict::NotApplicable, Some(it.why.clone()))
    });
    let verdict = run.why.clone();
    let verdict = verdict.map(|why| of_run("verdict".to_owned(), run.verdict, Some(why)));
    let steps = steps.chain(run.workloads.iter().filter_map(of_workload));
    let cases = steps.chain([invariants(run)]).chain(unchecked);
    let mut cases: Vec<Case> = cases.chain(verdict).collect();
    let is_open = |it: &&mut Case| matches!(it.verdict, Verdict::Failed | Verdict::Inconclusive);
    let causes = super::text::causes(run);
    if let Some(first) = cases
        .iter_mut()
        .find(is_open)
        .filter(|_| !causes.is_empty())
    {
        let detail = first.detail.get_or_insert_default();
        *detail = format!("{detail}\n{}", causes.trim_end());
    }
    cases
}

pub(crate) fn of_step(step: &Step) -> Case {
    let seconds = (step.until.0 - step.at.0).max(0.0) / 1_000.0;
    Case {
        name: match step.is_whole_round() {
            true => step.place(),
            false => format!("{}: {} {}", step.place(), step.step.label(), step.text),
        },
        verdict: step.verdict,
        detail: step.detail.clone(),
        took: Duration::from_secs_f64(seconds),
    }
}

pub(crate) fn of_workload(seen: &WorkloadSeen) -> Option<Case> {
    let writes = seen.writes.as_ref()?;
    let verdict = match &writes.inconclusive {
        _ if writes.has_failed() => Verdict::Failed,
        Some(_) => Verdict::Inconclusive,
        None => Verdict::Passed,
    };
    let mut lines = seen.write_lines();
    lines.extend(writes.inconclusive.clone());
    let name = format!("workload {}", seen.name);
    Some(of_run(name, verdict, Some(lines.join("\n"))))
}

/// Returns the test case for all invariants. Its detail has a line for each violation, finding,
/// untested program and exempted overlap (a time with two owners at once that an invariant
/// tolerates).
fn invariants(run: &RunReport) -> Case {
    let broken = run.violations.iter();
    let broken = broken.map(|it| format!("{}: {} ({})", it.invariant, it.what, it.clause));
    let exempted = run.exempted_overlaps.iter();
    let lines: Vec<String> = broken
        .chain(run.findings.iter().map(|it| format!("finding: {it}")))
        .chain(exempted.map(|it| format!("exempted: {it}")))
        .chain(run.not_tested.iter().map(|it| format!("not tested: {it}")))
        .chain(run.lab_errors.iter().map(|it| format!("lab error: {it}")))
        .chain(run.settings.lines())
        .collect();
    let verdict = match run.violations.is_empty() {
        true => Verdict::Passed,
        false => Verdict::Failed,
    };
    let detail = (!lines.is_empty()).then(|| lines.join("\n"));
    of_run("invariants".to_owned(), verdict, detail)
}

pub(crate) fn of_run(name: String, verdict: Verdict, detail: Option<String>) -> Case {
    Case {
        name,
        verdict,
        detail,
        took: Duration::ZERO,
    }
}
