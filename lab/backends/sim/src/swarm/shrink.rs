//! Reduces a failing plan or schedule: acts (faults and operations) are taken out as long as the
//! same rule still breaks.
//!
//! Real programs are not deterministic, so acts count as unneeded when one run without them fails,
//! and as needed only when several runs pass.

use std::collections::BTreeMap;

use super::Failure;

/// The most acts that are tried alone, of those that a run's report blames for the failure.
const SUSPECTS_MAX: usize = 2;
/// The most sets of acts that one reduction tries.
const SETS_MAX: usize = 4_000;

/// The result of one run.
#[derive(Debug, Default)]
pub struct RunFailures {
    /// Its failures.
    pub failures: Vec<Failure>,
    /// The numbers of the acts that its report blames.
    pub suspects: Vec<usize>,
}

/// The reduced form of a failing plan.
#[derive(Debug)]
pub struct Reduced {
    /// The numbers of the acts that are needed.
    pub acts: Vec<usize>,
    /// The failure that these acts cause.
    pub failure: Failure,
    /// How many runs with just these acts have failed, and how many there were.
    pub reproduced: (usize, usize),
}

/// Reduces the acts with the numbers `all` to a set from which no single act can be removed; `None`
/// if they do not fail. `run` plays a subset, and is called up to `repeat` times for each.
///
/// # Errors
/// The first error that `run` returns.
pub fn reduce<E>(
    all: &[usize],
    repeat: usize,
    run: impl FnMut(&[usize]) -> Result<RunFailures, E>,
) -> Result<Option<Reduced>, E> {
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
    // Runs are slow, so try the report's suspects first: alone, then with all earlier acts.
    let alone = search
        .suspects
        .iter()
        .take(SUSPECTS_MAX)
        .map(|it| vec![*it]);
    let until = |last: &usize| all.iter().copied().filter(|it| it <= last).collect();
    let guesses: Vec<Vec<usize>> = alone.chain(search.suspects.first().map(until)).collect();
    let mut acts = all.to_vec();
    for guess in guesses {
        if search.fails(&guess)? {
            acts = guess;
            break;
        }
    }
    let acts = minimize(acts, |fewer| search.fails(fewer))?;
    while search.counts(&acts).1 < repeat {
        search.run_once(&acts)?;
    }
    let reproduced = search.counts(&acts);
    Ok(search.failure.map(|failure| Reduced {
        acts,
        failure,
        reproduced,
    }))
}

/// Minimises a failing list by delta debugging: ever smaller parts are removed, and stay removed if
/// the rest still `fails`.
fn minimize<E>(
    mut acts: Vec<usize>,
    mut fails: impl FnMut(&[usize]) -> Result<bool, E>,
) -> Result<Vec<usize>, E> {
    let mut part = acts.len().div_ceil(2).max(1);
    while !acts.is_empty() {
        let mut start = 0;
        let before = acts.len();
        while start < acts.len() {
            let mut fewer = acts.clone();
            fewer.drain(start..(start + part).min(acts.len()));
            if fails(&fewer)? {
                acts = fewer;
            } else {
                start += part;
            }
        }
        if part == 1 && acts.len() == before {
            break;
        }
        part = part.div_ceil(2).min(acts.len().max(1));
    }
    Ok(acts)
}

struct Search<R> {
    run: R,
    repeat: usize,
    /// For each set of acts: how many of its runs have failed, and how many there were.
    tried: BTreeMap<Vec<usize>, (usize, usize)>,
    /// The failure that is looked for, as it was last seen.
    failure: Option<Failure>,
    /// The acts blamed by the last run that showed that failure.
    suspects: Vec<usize>,
}

impl<E, R: FnMut(&[usize]) -> Result<RunFailures, E>> Search<R> {
    fn fails(&mut self, acts: &[usize]) -> Result<bool, E> {
        while matches!(self.counts(acts), (0, runs) if runs < self.repeat)
            && self.tried.len() < SETS_MAX
        {
            self.run_once(acts)?;
        }
        Ok(self.counts(acts).0 > 0)
    }

    fn counts(&self, acts: &[usize]) -> (usize, usize) {
        self.tried.get(acts).copied().unwrap_or_default()
    }

    fn run_once(&mut self, acts: &[usize]) -> Result<(), E> {
        let RunFailures { failures, suspects } = (self.run)(acts)?;
        let rule = |it: &Failure| (it.kind, it.invariant.clone(), it.clause.clone());
        let wanted = self.failure.as_ref().map(rule);
        let is_wanted = |it: &Failure| wanted.as_ref().is_none_or(|wanted| *wanted == rule(it));
        let (failed, runs) = self.tried.entry(acts.to_vec()).or_default();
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
    use lab_backend::millis::Millis;
    use lab_report::report::FailureKind;

    use super::*;

    const ALL: [usize; 6] = [1, 2, 3, 4, 5, 6];

    fn trial(fails: bool, rule: &str, suspects: &[usize]) -> Result<RunFailures, ()> {
        let failure = Failure {
            kind: FailureKind::Safety,
            invariant: Some(rule.to_owned()),
            clause: None,
            at: Millis(0.0),
            what: String::new(),
        };
        Ok(RunFailures {
            failures: fails.then_some(failure).into_iter().collect(),
            suspects: suspects.to_vec(),
        })
    }

    #[test]
    fn a_failure_that_shows_in_every_third_run_is_reduced_only_with_repetition() {
        let shrink = |repeat| {
            let mut runs = 0;
            let flaky = |acts: &[usize]| {
                runs += 1;
                trial(
                    acts.contains(&2) && acts.contains(&5) && runs % 3 == 0,
                    "lost",
                    &[5],
                )
            };
            reduce(&ALL, repeat, flaky).unwrap()
        };
        let reduced = shrink(3).unwrap();
        assert_eq!((reduced.acts, reduced.reproduced), (vec![2, 5], (1, 3)));
        assert!(shrink(1).is_none());
    }

    #[test]
    fn a_right_suspect_saves_the_search() {
        let mut tried = Vec::new();
        let run = |acts: &[usize]| {
            tried.push(acts.len());
            trial(acts.contains(&4), "lost", &[4])
        };
        assert_eq!(reduce(&ALL, 2, run).unwrap().unwrap().acts, [4]);
        assert_eq!(tried, [6, 1, 0, 0, 1]);
    }

    #[test]
    fn another_failure_is_no_smaller_version_of_the_first() {
        let run = |it: &[usize]| trial(true, if it == ALL { "lost" } else { "votes" }, &[1]);
        assert_eq!(reduce(&ALL, 1, run).unwrap().unwrap().acts, ALL);
    }
}
