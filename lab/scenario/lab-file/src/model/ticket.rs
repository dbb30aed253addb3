//! Tickets: exercises in which a student repairs a cluster.

use std::time::Duration;

use super::{Lab, Step};

/// The ticket of a lab. The lab's scenario is its set-up, one repair and its test, in that order.
#[derive(Debug, Clone, PartialEq)]
pub struct Ticket {
    /// What the users report.
    pub complaint: String,
    /// Hints, the weakest first.
    pub hints: Vec<String>,
    /// What had happened.
    pub cause: String,
    /// The nodes whose names the seed rotates.
    pub varied: Vec<String>,
    /// The steps that break the cluster.
    pub setup: Vec<Step>,
    /// The author's repair.
    pub repair: Vec<Step>,
    /// The time after the set-up by which the test has to pass.
    pub deadline: Option<Duration>,
    /// The steps that must pass after a repair.
    pub test: Vec<Step>,
}

impl Lab {
    /// Returns the lab with the varied nodes of its ticket renamed for a seed. Seed 1 renames none.
    ///
    /// # Errors
    /// The lab is invalid with those names; the text is ready to print.
    pub fn varied(self, seed: u64) -> Result<Self, String> {
        let names = self.ticket.as_ref().map_or(&[][..], |it| &it.varied);
        let Some(shift @ 1..) = seed
            .wrapping_sub(1)
            .checked_rem(names.len() as u64)
            .and_then(|it| usize::try_from(it).ok())
        else {
            return Ok(self);
        };
        let is_border = |it: char| !it.is_alphanumeric() && it != '-' && it != '_';
        let renamed = self.text.split_inclusive(is_border).flat_map(|part| {
            let (word, border) = part.split_at(part.trim_end_matches(is_border).len());
            [
                names
                    .iter()
                    .position(|it| it == word)
                    .map_or(word, |it| &names[(it + shift) % names.len()]),
                border,
            ]
        });
        let mut checked = crate::check(
            &format!("{} with seed {seed}", self.name),
            String::from_iter(renamed).as_bytes(),
        );
        checked
            .lab
            .take()
            .ok_or_else(|| crate::render::render(&checked, false))
    }
}
