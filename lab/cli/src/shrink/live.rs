//! Reduces a schedule that fails on real processes.
//!
//! Real programs are not deterministic, so faults count as unneeded when one run without them
//! fails, and as needed only when several runs pass.

use std::collections::BTreeMap;
use std::time::Duration;

use file::model::Lab;
use play::report::{RunReport, Verdict};
use sim::swarm::{Failure, minimize};

use crate::backend::Backend;
use crate::schedule::Schedule;
use crate::swarm::{doubt, failures};
use crate::{output, run};

/// Of the faults that a report blames, so many are tried alone.
const SUSPECTS_MAX: usize = 2;

/// What one run has shown.
#[derive(Debug, Default)]
struct Trial {
    failures: Vec<Failure>,
    /// The numbers of the faults that its report blames.
    suspects: Vec<usize>,
}

/// What is left of a failing schedule.
#[derive(Debug)]
pub(super) struct Reduced {
    /// The numbers of the faults that are needed.
    pub(super) faults: Vec<usize>,
    pub(super) failure: Failure,
    /// How many runs with just these faults have failed, and how many there were.
    pub(super) reproduced: (usize, usize),
}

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
        Ok(Trial {
            failures: failures(&report),
            suspects: suspects(&report),
        })
    })?;
    Ok((reduced, runs))
}

/// The faults whose failovers lost writes, and that in whose round a step first failed.
fn suspects(report: &RunReport) -> Vec<usize> {
    let writes = report.workloads.iter().filter_map(|it| it.writes.as_ref());
    let lost = writes
        .flat_map(|it| &it.lost_writes)
        .filter(|it| it.failover.is_some());
    let causes = lost.filter_map(|it| Some(it.next_fault.as_ref()?.place.clone()));
    let failed = report.steps.iter().find(|it| it.verdict == Verdict::Failed);
    let places = causes.chain(failed.map(|it| it.place()));
    let mut numbers: Vec<usize> = places.filter_map(|it| Schedule::number_at(&it)).collect();
    numbers.sort_unstable();
    numbers.dedup();
    numbers
}

fn reduce(
    all: &[usize],
    repeat: usize,
    run: impl FnMut(&[usize]) -> anyhow::Result<Trial>,
) -> anyhow::Result<Option<Reduced>> {
    let mut search = Search {
        run,
        repeat,
        tried: BTreeMap::new(),
        failure: None,
        suspects: Vec::new(),
    };
    if !search.fails(all)? {
        return Ok(None);
    }
    // Runs take long, so the report's own suspects go first: alone, then with what came before.
    let alone = search
        .suspects
        .iter()
        .take(SUSPECTS_MAX)
        .map(|it| vec![*it]);
    let until = |last: &usize| all.iter().copied().filter(|it| it <= last).collect();
    let guesses: Vec<Vec<usize>> = alone.chain(search.suspects.first().map(until)).collect();
    let mut faults = all.to_vec();
    for guess in guesses {
        if search.fails(&guess)? {
            faults = guess;
            break;
        }
    }
    let faults = minimize(faults, |fewer| search.fails(fewer))?;
    while search.counts(&faults).1 < repeat {
        search.run_once(&faults)?;
    }
    let reproduced = search.counts(&faults);
    Ok(search.failure.map(|failure| Reduced {
        faults,
        failure,
        reproduced,
    }))
}

struct Search<R> {
    run: R,
    repeat: usize,
    /// For each set of faults: how many of its runs have failed, and how many there were.
    tried: BTreeMap<Vec<usize>, (usize, usize)>,
    /// The failure that is looked for, as it was last seen.
    failure: Option<Failure>,
    /// Those of the run that showed it.
    suspects: Vec<usize>,
}

impl<R: FnMut(&[usize]) -> anyhow::Result<Trial>> Search<R> {
    fn fails(&mut self, faults: &[usize]) -> anyhow::Result<bool> {
        while matches!(self.counts(faults), (0, runs) if runs < self.repeat) {
            self.run_once(faults)?;
        }
        Ok(self.counts(faults).0 > 0)
    }

    fn counts(&self, faults: &[usize]) -> (usize, usize) {
        self.tried.get(faults).copied().unwrap_or_default()
    }

    fn run_once(&mut self, faults: &[usize]) -> anyhow::Result<()> {
        let Trial { failures, suspects } = (self.run)(faults)?;
        let rule = |it: &Failure| (it.kind, it.invariant.clone(), it.clause.clone());
        let wanted = self.failure.as_ref().map(rule);
        let is_wanted = |it: &Failure| wanted.as_ref().is_none_or(|wanted| *wanted == rule(it));
        let (failed, runs) = self.tried.entry(faults.to_vec()).or_default();
        *runs += 1;
        if let Some(failure) = failures.into_iter().find(is_wanted) {
            *failed += 1;
            (self.failure, self.suspects) = (Some(failure), suspects);
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use play::report::{FailureKind, Millis};

    use super::*;

    const ALL: [usize; 6] = [1, 2, 3, 4, 5, 6];

    fn trial(fails: bool, rule: &str, suspects: &[usize]) -> anyhow::Result<Trial> {
        let failure = Failure {
            kind: FailureKind::Safety,
            invariant: Some(rule.to_owned()),
            clause: None,
            at: Millis(0.0),
            what: String::new(),
        };
        Ok(Trial {
            failures: fails.then_some(failure).into_iter().collect(),
            suspects: suspects.to_vec(),
        })
    }

    #[test]
    fn a_failure_that_shows_in_every_third_run_is_reduced_only_with_repetition() {
        let shrink = |repeat| {
            let mut runs = 0;
            let flaky = |faults: &[usize]| {
                runs += 1;
                trial(
                    faults.contains(&2) && faults.contains(&5) && runs % 3 == 0,
                    "lost",
                    &[5],
                )
            };
            reduce(&ALL, repeat, flaky).unwrap()
        };
        let reduced = shrink(3).unwrap();
        assert_eq!((reduced.faults, reduced.reproduced), (vec![2, 5], (1, 3)));
        assert!(shrink(1).is_none());
    }

    #[test]
    fn a_right_suspect_saves_the_search() {
        let mut tried = Vec::new();
        let run = |faults: &[usize]| {
            tried.push(faults.len());
            trial(faults.contains(&4), "lost", &[4])
        };
        assert_eq!(reduce(&ALL, 2, run).unwrap().unwrap().faults, [4]);
        assert_eq!(tried, [6, 1, 0, 0, 1]);
    }

    #[test]
    fn another_failure_is_no_smaller_version_of_the_first() {
        let run = |it: &[usize]| trial(true, if it == ALL { "lost" } else { "votes" }, &[1]);
        assert_eq!(reduce(&ALL, 1, run).unwrap().unwrap().faults, ALL);
    }
}
