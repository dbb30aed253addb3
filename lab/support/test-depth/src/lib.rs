//! How far the searches among the tests go: `cargo test` takes a sample, and CI all of each.

use std::env::{VarError, var};
use std::ops::RangeInclusive;

/// Returns `full` if the variable `LOOKSALIVE_SEARCH` is `full`, and otherwise `sample`.
/// `UPDATE_GOLDEN` also chooses `full`, since a sample would write only a part of a file.
///
/// # Panics
///
/// If the variable is neither `full` nor `sample`, since a mistyped value would test less.
pub fn choose<T>(sample: T, full: T) -> T {
    match var("LOOKSALIVE_SEARCH").as_deref() {
        _ if var("UPDATE_GOLDEN").is_ok() => full,
        Ok("full") => full,
        Ok("sample" | "") | Err(VarError::NotPresent) => sample,
        other => panic!("LOOKSALIVE_SEARCH is `sample` or `full`, and not {other:?}"),
    }
}

/// Returns whether searches go all the way.
pub fn is_full() -> bool {
    choose(false, true)
}

/// Returns all cases in a full search, and otherwise every `step`th, from the first.
pub fn sample<I: IntoIterator>(step: usize, cases: I) -> impl Iterator<Item = I::Item> {
    cases.into_iter().step_by(choose(step, 1))
}

/// Returns the seeds that a variable names, such as `17` or `1-500`, or else `usual`.
///
/// # Panics
///
/// If the variable has another form, or names no seed.
pub fn seeds(variable: &str, usual: RangeInclusive<u64>) -> RangeInclusive<u64> {
    let Ok(text) = var(variable) else {
        return usual;
    };
    let (first, last) = text.split_once('-').unwrap_or((&text, &text));
    match (first.parse(), last.parse()) {
        (Ok(first), Ok(last)) if first <= last => first..=last,
        _ => panic!("{variable} is like `17` or `1-500`, and not {text:?}"),
    }
}
