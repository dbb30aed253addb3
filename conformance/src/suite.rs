//! Listing and running a selection of cases.

use crate::attempt::run_case;
use crate::case::{Case, Source, Verdict};
use crate::report::{Report, Row};
use crate::selection::Selection;
use crate::subject::Factory;
use base::Generation;
use libtest_mimic::{Arguments, Completion};
use parking_lot::Mutex;
use serde::Serialize;
use std::sync::Arc;
use std::thread;

/// A callback that receives the result of each run as it ends.
pub type RowListener = Arc<dyn Fn(&Row) + Send + Sync>;

/// A case as lists show it.
#[derive(Debug, Clone, Serialize)]
pub struct ListedCase {
    /// Its id.
    pub id: String,
    /// Its title.
    pub title: String,
    /// The ids of the required behaviours in `clauses.toml` that the case covers.
    pub clauses: &'static [&'static str],
    /// The sections of `reference.toml`, the list of documented facts, that the case rests on.
    pub source: &'static [Source],
    /// Generations that it applies to, in the lab file's syntax.
    pub generations: Vec<&'static str>,
}

/// Lists the selected cases, in reading order.
#[must_use]
pub fn list(selection: &Selection) -> Vec<ListedCase> {
    let listed = |case: Case| {
        let generations: Vec<_> = selection
            .generations(&case)
            .map(Generation::label)
            .collect();
        let Case {
            id,
            title,
            clauses,
            source,
            ..
        } = case;
        (!generations.is_empty()).then_some(ListedCase {
            id,
            title,
            clauses,
            source,
            generations,
        })
    };
    selection.cases().into_iter().filter_map(listed).collect()
}

/// Runs the selection without output, `jobs` cases at a time, for machine-readable reports.
#[must_use]
pub fn run_silently(
    selection: &Selection,
    factory: &dyn Factory,
    jobs: usize,
    heard: &RowListener,
) -> Report {
    let runs = Mutex::new(selection.runs().into_iter());
    let rows = Mutex::new(Vec::new());
    let next = || runs.lock().next();
    let work = || {
        while let Some((case, generation)) = next() {
            let row = run_case(&case, generation, factory);
            heard(&row);
            rows.lock().push(row);
        }
    };
    thread::scope(|scope| {
        for _ in 0..jobs.max(1) {
            scope.spawn(work);
        }
    });
    Report::in_order(factory.name(), std::mem::take(&mut *rows.lock()))
}

/// Runs the selection with libtest's progress lines on standard output. libtest has fewer verdicts
/// than this suite, so the caller should print the report's table afterwards.
#[must_use]
pub fn run_with_progress(
    selection: &Selection,
    factory: Arc<dyn Factory>,
    arguments: &Arguments,
    heard: &RowListener,
) -> Report {
    let rows = Arc::new(Mutex::new(Vec::new()));
    let subject = factory.name();
    let has_releases = factory.cluster().is_none_or(|it| it.is_windows);
    let trials = selection.runs().into_iter().map(|(case, generation)| {
        let rows = Arc::clone(&rows);
        let factory = Arc::clone(&factory);
        let heard = Arc::clone(heard);
        let name = match has_releases {
            true => format!("{} {generation}", case.id),
            false => case.id.clone(),
        };
        libtest_mimic::Trial::ignorable_test(name, move || {
            let row = run_case(&case, generation, factory.as_ref());
            let outcome = in_libtest_words(&row);
            heard(&row);
            rows.lock().push(row);
            outcome
        })
    });
    let trials = trials.collect();
    let _counts_in_libtest_words = libtest_mimic::run(arguments, trials);
    Report::in_order(subject, std::mem::take(&mut *rows.lock()))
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
