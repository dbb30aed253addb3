//! A set of numbers that is mostly consecutive.

use std::fmt::{self, Display, Formatter};

use serde::{Deserialize, Serialize};

/// The most ranges that text output lists; JSON has all.
pub(super) const SHOWN_MAX: usize = 20;

/// A set of numbers as ascending ranges, each with its first and its last number.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Ranges(pub(super) Vec<(i64, i64)>);

impl Ranges {
    /// Returns whether a number is in one of the ranges.
    pub fn contains(&self, number: i64) -> bool {
        let place = self.0.partition_point(|(_, last)| *last < number);
        self.0.get(place).is_some_and(|(first, _)| *first <= number)
    }

    /// Returns whether there is no number.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Iterates over all numbers in ascending order.
    pub fn iter(&self) -> impl Iterator<Item = i64> {
        self.0.iter().flat_map(|(first, last)| *first..=*last)
    }

    /// Returns how many numbers it has.
    #[must_use]
    pub fn count(&self) -> u64 {
        let lengths = self
            .0
            .iter()
            .map(|(first, last)| last.abs_diff(*first).saturating_add(1));
        lengths.fold(0, u64::saturating_add)
    }
}

impl FromIterator<i64> for Ranges {
    fn from_iter<T: IntoIterator<Item = i64>>(numbers: T) -> Self {
        let mut numbers = Vec::from_iter(numbers);
        numbers.sort_unstable();
        let runs = numbers.chunk_by(|one, next| one.abs_diff(*next) <= 1);
        Self(
            runs.filter_map(|it| Some((*it.first()?, *it.last()?)))
                .collect(),
        )
    }
}

/// Writes the ranges as in `3, 8-10, 15`.
impl Display for Ranges {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        for (place, (first, last)) in self.0.iter().take(SHOWN_MAX).enumerate() {
            f.write_str(if place == 0 { "" } else { ", " })?;
            match first == last {
                true => write!(f, "{first}")?,
                false => write!(f, "{first}-{last}")?,
            }
        }
        match self.0.len().saturating_sub(SHOWN_MAX) {
            0 => Ok(()),
            more => write!(f, ", and {more} more ranges"),
        }
    }
}
