//! Runs the seeds of `looksalive swarm` on real processes. Seeds run one at a time, because
//! competing for the CPU would delay the heartbeats of their nodes.

use std::path::Path;

use lab_backend::millis::Millis;
use lab_file::model::Lab;
use lab_report::report::{FailureKind, RunReport, Verdict};
use sim::swarm::{Failure, Outcome};

use super::Attack;
use crate::arguments::backend::Backend;
use crate::run;
use crate::seeds::schedule::Schedule;

/// The additional results of a seed on real processes.
#[derive(Debug, Default)]
pub(super) struct Evidence {
    /// Why the seed is inconclusive, if it is.
    pub(super) doubt: Option<String>,
    /// The number of failovers and restarts that workloads with verified writes went through;
    /// absent if there are no such workloads.
    pub(super) failovers: Option<u64>,
}

/// Runs a seed. A real run cannot be repeated exactly, so if it does not pass, its report is kept
/// below `folder`.
pub(super) fn run_seed(
    (attack, lab, backend): (&Attack, &Lab, Backend),
    seed: u64,
    folder: Option<&Path>,
) -> anyhow::Result<(Outcome, Evidence)> {
    let schedule = Schedule::draw(lab, (seed, attack.length), None)?;
    let has_faults = !schedule.numbers().is_empty();
    let folder = folder.map(|it| it.join(format!("seed-{seed}")));
    let report = run::trial(schedule.lab, seed, backend, folder.as_deref())?;
    let doubt = match report.verdict {
        Verdict::Failed => None,
        Verdict::Passed if has_faults => None,
        Verdict::Passed => Some("no fault was drawn; give it more time with --for".to_owned()),
        Verdict::Inconclusive | Verdict::NotApplicable => Some(doubt(&report)),
    };
    let writes = report.workloads.iter().filter_map(|it| it.writes.as_ref());
    let verified = writes.filter(|it| it.lost.is_some());
    let failovers = verified.map(|it| it.failovers as u64).max();
    let overlaps = report.exempted_overlaps.iter();
    let overlaps = overlaps.map(|it| (it.reason, it.took.duration()));
    let findings = report
        .findings
        .iter()
        .map(|it| (it.reason, it.took.duration()));
    let outcome = Outcome {
        seed,
        nodes: lab.cluster.members.len(),
        elapsed: report.elapsed,
        exempted: overlaps.chain(findings).collect(),
        unverified: false,
        reached: sim::swarm::Reached::default(),
        failure: failures(&report).into_iter().next(),
        trace: report.trace,
    };
    Ok((outcome, Evidence { doubt, failovers }))
}

/// Returns all failures of a run: lost writes first, then invariants, then steps.
pub(crate) fn failures(report: &RunReport) -> Vec<Failure> {
    let no_lost_ack = lab_file::model::Verify::NoLostAck.label();
    let mut violations: Vec<_> = report.violations.iter().collect();
    violations.sort_by_key(|it| it.invariant != no_lost_ack);
    let violations = violations.into_iter().map(|it| Failure {
        kind: FailureKind::Safety,
        invariant: Some(it.invariant.clone()),
        clause: Some(it.clause.clone()),
        at: Millis::from(std::time::Duration::from_micros(it.at_us)),
        what: it.what.clone(),
    });
    let steps = report
        .steps
        .iter()
        .filter(|it| it.verdict == Verdict::Failed);
    let steps = steps.map(|it| Failure {
        kind: FailureKind::Expectation,
        invariant: None,
        clause: Some(it.text.clone()),
        at: it.until,
        what: format!("{}: {}", it.text, it.detail.as_deref().unwrap_or("failed")),
    });
    let mut all: Vec<Failure> = violations.chain(steps).collect();
    let cause = report.program_failures.last();
    let failed_steps = all
        .iter_mut()
        .filter(|it| it.kind == FailureKind::Expectation);
    for (failure, cause) in failed_steps.zip(cause) {
        let last_line = cause.output.last().map(|it| format!(": {it}"));
        failure.what += &format!("; {cause}{}", last_line.unwrap_or_default());
    }
    all
}

/// Returns the reason why a run is inconclusive.
pub(crate) fn doubt(report: &RunReport) -> String {
    let step = report
        .steps
        .iter()
        .find(|it| it.verdict == Verdict::Inconclusive);
    let step = step.map(|it| format!("{}: {}", it.text, it.detail.as_deref().unwrap_or("open")));
    report.why.clone().or(step).unwrap_or_default()
}
