//! Reduces the schedule (the numbered random faults) of a seed that fails on real processes.

use std::time::Duration;

use lab_file::model::Lab;
use lab_report::report::{RunReport, Verdict};
use sim::swarm::{Reduced, RunFailures, reduce};

use crate::arguments::backend::Backend;
use crate::run;
use crate::seeds::schedule::Schedule;
use crate::seeds::swarm::{doubt, failures};
use crate::terminal::output;

/// Reduces the schedule of a seed, if it fails. Also returns the number of runs.
pub(super) fn shrink(
    (lab, backend): (&Lab, Backend),
    (seed, length): (u64, Option<Duration>),
    all: &[usize],
    repeat: usize,
) -> anyhow::Result<(Option<Reduced>, usize)> {
    let mut runs = 0;
    let reduced = reduce(all, repeat, |faults| {
        let only = Some(faults).filter(|it| *it != all);
        let schedule = Schedule::draw(lab, (seed, length), only)?;
        let report = run::trial(schedule.lab, seed, backend, None)?;
        runs += 1;
        let verdict = match report.verdict {
            Verdict::Inconclusive => format!("inconclusive: {}", doubt(&report)),
            other => other.label().to_owned(),
        };
        let count = all.len();
        output::error_text(&format!(
            "run {runs}, faults {faults:?} of {count}: {verdict}\n"
        ));
        anyhow::Ok(RunFailures {
            failures: failures(&report),
            suspects: suspects(&report),
        })
    })?;
    Ok((reduced, runs))
}

/// Returns the numbers of the faults that probably caused the failure: those whose failovers lost
/// writes, and the one to which the first failed step belongs.
fn suspects(report: &RunReport) -> Vec<usize> {
    let writes = report.workloads.iter().filter_map(|it| it.writes.as_ref());
    let lost = writes
        .flat_map(|it| &it.lost_writes)
        .filter(|it| it.failover.is_some());
    let causes = lost.filter_map(|it| report.steps.get(it.next_fault.as_ref()?.row));
    let failed = report.steps.iter().find(|it| it.verdict == Verdict::Failed);
    let mut numbers: Vec<usize> = causes
        .chain(failed)
        .filter_map(Schedule::number_at)
        .collect();
    numbers.sort_unstable();
    numbers.dedup();
    numbers
}
