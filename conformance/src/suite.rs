//! Choosing cases and running them.

use crate::attempt::run_case;
use crate::case::{Case, Source, Verdict};
use crate::cases;
use crate::report::{Report, Row};
use crate::subject::Factory;
use base::Generation;
use libtest_mimic::{Arguments, Completion};
use serde::Serialize;
use std::collections::BTreeSet;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::thread;

/// Which runs are wanted.
#[derive(Debug, Clone, Default)]
pub struct Selection {
    /// Part of the id of a case, or a clause id; absent: everything.
    pub filter: Option<String>,
    /// Only this generation.
    pub generation: Option<Generation>,
    /// Of the runs that are left, the i-th of every n, counted from one.
    pub shard: Option<(u64, u64)>,
    /// Runs that are not needed any more.
    pub done: BTreeSet<(String, Generation)>,
}

/// Hears of every run as it ends.
pub type Heard = Arc<dyn Fn(&Row) + Send + Sync>;

impl Selection {
    fn takes(&self, case: &Case, generation: Generation) -> bool {
        let named = |filter: &String| {
            let has = |id: &String| id.contains(filter.as_str());
            has(&case.id)
                || cases::former_ids(&case.id).iter().any(has)
                || case.clauses.contains(&filter.as_str())
        };
        self.filter.as_ref().is_none_or(named)
            && self.generation.is_none_or(|wanted| wanted == generation)
    }

    /// The runs, in the order of the suite: each case once per generation.
    fn runs(&self) -> Vec<(Arc<Case>, Generation)> {
        let cases = cases::all().into_iter().map(Arc::new);
        let runs = cases.flat_map(|case| {
            case.generations
                .iter()
                .map(move |generation| (Arc::clone(&case), *generation))
        });
        let runs = runs.filter(|(case, generation)| self.takes(case, *generation));
        let own = |place: u64| match self.shard {
            Some((i, n)) => place % n.max(1) == i % n.max(1),
            None => true,
        };
        let runs = (1..).zip(runs).filter(|(place, _)| own(*place));
        let runs = runs.map(|(_, run)| run);
        runs.filter(|(case, generation)| !self.done.contains(&(case.id.clone(), *generation)))
            .collect()
    }
}

/// A case as lists show it.
#[derive(Debug, Clone, Serialize)]
pub struct Listed {
    /// Its id.
    pub id: String,
    /// Its sentence.
    pub title: String,
    /// Clauses that it shows.
    pub clauses: &'static [&'static str],
    /// Rows of the reference that it rests on.
    pub source: &'static [Source],
    /// Generations that it applies to, in the lab file's syntax.
    pub generations: Vec<&'static str>,
}

/// The cases that the selection picks, in reading order.
#[must_use]
pub fn list(selection: &Selection) -> Vec<Listed> {
    let listed = |case: Case| {
        let wanted = case
            .generations
            .iter()
            .filter(|each| selection.takes(&case, **each));
        let generations: Vec<_> = wanted.map(|generation| generation.label()).collect();
        let Case {
            id,
            title,
            clauses,
            source,
            ..
        } = case;
        (!generations.is_empty()).then_some(Listed {
            id,
            title,
            clauses,
            source,
            generations,
        })
    };
    cases::all().into_iter().filter_map(listed).collect()
}

/// Runs the selection silently, so many cases at a time, for reports that machines read.
#[must_use]
pub fn run_silently(
    selection: &Selection,
    factory: &dyn Factory,
    jobs: usize,
    heard: &Heard,
) -> Report {
    let runs = Mutex::new(selection.runs().into_iter());
    let rows = Mutex::new(Vec::new());
    let next = || lock(&runs).next();
    let work = || {
        while let Some((case, generation)) = next() {
            let row = run_case(&case, generation, factory);
            heard(&row);
            lock(&rows).push(row);
        }
    };
    thread::scope(|scope| {
        for _ in 0..jobs.max(1) {
            scope.spawn(work);
        }
    });
    Report::in_order(factory.name(), std::mem::take(&mut *lock(&rows)))
}

fn lock<T>(shared: &Mutex<T>) -> MutexGuard<'_, T> {
    shared.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Runs the selection with libtest's progress lines on standard output. libtest knows fewer words
/// than we do, so print the report's table after it.
#[must_use]
pub fn run_with_progress(
    selection: &Selection,
    factory: Arc<dyn Factory>,
    arguments: &Arguments,
    heard: &Heard,
) -> Report {
    let rows = Arc::new(Mutex::new(Vec::new()));
    let subject = factory.name();
    let trials = selection.runs().into_iter().map(|(case, generation)| {
        let (rows, factory) = (Arc::clone(&rows), Arc::clone(&factory));
        let heard = Arc::clone(heard);
        let name = format!("{} {generation}", case.id);
        libtest_mimic::Trial::ignorable_test(name, move || {
            let row = run_case(&case, generation, factory.as_ref());
            let outcome = in_libtest_words(&row);
            heard(&row);
            lock(&rows).push(row);
            outcome
        })
    });
    let trials = trials.collect();
    let _counts_in_libtest_words = libtest_mimic::run(arguments, trials);
    Report::in_order(subject, std::mem::take(&mut *lock(&rows)))
}

pub(crate) fn in_libtest_words(row: &Row) -> Result<Completion, libtest_mimic::Failed> {
    let why = row.why.clone().unwrap_or_default();
    match row.verdict {
        Verdict::Passed => Ok(Completion::Completed),
        Verdict::Failed if row.flaky => Err(format!("{}: {why}", row.label()).into()),
        Verdict::Failed => Err(why.into()),
        Verdict::Inconclusive | Verdict::NotApplicable => {
            Ok(Completion::ignored_with(format!("{}: {why}", row.label())))
        }
    }
}
