//! Counts in messages.

use std::fmt::Display;

/// The number of names that a sentence lists before it counts the rest.
const NAMES_SHOWN: usize = 4;

/// Returns a count with its noun, such as `1 node` or `2 nodes`. The plural must end in "s".
pub fn counted<T: Display + PartialEq + From<u8>>(count: T, noun: &str) -> String {
    let ending = if count == T::from(1) { "" } else { "s" };
    format!("{count} {noun}{ending}")
}

/// Joins the first few names with commas, and counts the rest.
#[must_use]
pub fn some_of(names: &[String]) -> String {
    match names.split_at_checked(NAMES_SHOWN) {
        Some((shown, rest)) if rest.len() > 1 => {
            format!("{} and {} more", shown.join(", "), rest.len())
        }
        _ => names.join(", "),
    }
}
