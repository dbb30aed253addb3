//! Counts in messages.

use std::fmt::Display;

/// Returns a count with its noun, such as `1 node` or `2 nodes`. The plural must end in "s".
pub fn counted<T: Display + PartialEq + From<u8>>(count: T, noun: &str) -> String {
    let ending = if count == T::from(1) { "" } else { "s" };
    format!("{count} {noun}{ending}")
}
