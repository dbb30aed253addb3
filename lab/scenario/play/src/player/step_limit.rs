//! Checks an expectation's time limit `within` as counted from the start of its step, while the
//! step's fault, action or `run` is still going on.
//!
//! From schema version `lab: 4`, an expectation that misses this limit fails. In older files it
//! gets a warning.

use base::Timestamp;
use file::model::{Expectation, Step, StepKind};

use super::Player;
use super::watch::Watch;

/// The time limit of an expectation whose step has begun.
#[derive(Debug)]
pub(super) struct StepLimit {
    /// Checks the expectation's claim (its condition) from the time `limit` on, until the regular
    /// check of the expectation begins.
    watch: Watch,
    pub(super) began: Timestamp,
    pub(super) limit: Timestamp,
    /// The mismatch found at or after the limit, if the claim did not hold.
    pub(super) missed: Option<String>,
}

impl Player<'_> {
    /// Starts the clocks of the expectations among the parts of a step that begins now.
    pub(super) fn begin_step_limits(&mut self, parts: &[Step]) {
        let began = self.now();
        for part in parts {
            let StepKind::Expect(all) = &part.kind else {
                continue;
            };
            for expectation in all.iter().filter(|it| it.follows_action) {
                let limit = expectation.timing.within.map(|within| StepLimit {
                    watch: Watch::new(expectation.clone(), began),
                    began,
                    limit: began + within,
                    missed: None,
                });
                self.step_limits.extend(limit);
            }
        }
    }

    /// Checks the claims whose time limit has passed before the regular check of their expectation
    /// has begun.
    pub(super) fn watch_step_limits(&mut self) {
        let (now, mut limits) = (self.now(), std::mem::take(&mut self.step_limits));
        for limit in &mut limits {
            if limit.missed.is_none() && now >= limit.limit {
                limit.missed = limit.watch.check_in_passing(&mut self.facts()).err();
            }
        }
        self.step_limits = limits;
    }

    pub(super) fn step_limit_deadline(&self) -> Option<Timestamp> {
        let limits = self.step_limits.iter().map(|it| it.limit);
        limits.filter(|it| *it > self.now()).min()
    }

    /// Takes the limit of an expectation that begins now, if it has one.
    pub(super) fn take_step_limit(&mut self, expectation: &Expectation) -> Option<StepLimit> {
        let mut limits = self.step_limits.iter();
        let place = limits.position(|it| it.watch.expectation() == expectation)?;
        Some(self.step_limits.remove(place))
    }
}
