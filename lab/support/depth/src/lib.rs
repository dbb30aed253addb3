//! How far the searches among the tests go: `cargo test` takes a sample, and CI all of each.

use std::env::{VarError, var};

/// Returns `full` if the variable `LOOKSALIVE_SEARCH` is `full`, and otherwise `sample`.
///
/// # Panics
///
/// If the variable is neither `full` nor `sample`, since a mistyped value would test less.
pub fn choose<T>(sample: T, full: T) -> T {
    match var("LOOKSALIVE_SEARCH").as_deref() {
        Ok("full") => full,
        Ok("sample" | "") | Err(VarError::NotPresent) => sample,
        other => panic!("LOOKSALIVE_SEARCH is `sample` or `full`, and not {other:?}"),
    }
}

/// Returns all cases in a full search, and otherwise every `step`th, from the first.
pub fn sample<I: IntoIterator>(step: usize, cases: I) -> impl Iterator<Item = I::Item> {
    cases.into_iter().step_by(choose(step, 1))
}
