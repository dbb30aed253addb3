//! Runs independent jobs on all processors.

use std::sync::atomic::{AtomicUsize, Ordering};

use crate::Progress;

/// Runs jobs on all processors; returns their results in the order of the jobs.
///
/// # Errors
/// The error of the first job that fails.
pub fn in_parallel<T: Sync, R: Send, Error: Send>(
    jobs: &[T],
    (what, progress): (&str, Progress<'_>),
    run: impl Fn(&T) -> Result<R, Error> + Sync,
) -> Result<Vec<R>, Error> {
    let begun = AtomicUsize::new(0);
    let ended = AtomicUsize::new(0);
    let next = || {
        let at = begun.fetch_add(1, Ordering::Relaxed);
        let result = run(jobs.get(at)?);
        progress(what, ended.fetch_add(1, Ordering::Relaxed) + 1, jobs.len());
        Some((at, result))
    };
    // A new thread is in no span by itself.
    let span = tracing::info_span!("jobs", what);
    let work = || span.in_scope(|| std::iter::from_fn(next).collect::<Vec<_>>());
    // On WebAssembly this call fails, so no threads are started.
    let helpers = std::thread::available_parallelism()
        .map_or(0, |it| it.get().min(jobs.len()).saturating_sub(1));
    let mut results = std::thread::scope(|scope| {
        let helpers: Vec<_> = (0..helpers).map(|_| scope.spawn(work)).collect();
        let theirs = helpers
            .into_iter()
            .flat_map(|it| it.join().unwrap_or_else(|it| std::panic::resume_unwind(it)));
        work().into_iter().chain(theirs).collect::<Vec<_>>()
    });
    results.sort_by_key(|(index, _)| *index);
    results.into_iter().map(|(_, result)| result).collect()
}
