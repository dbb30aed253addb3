//! Checks an expectation's time limit `within` as counted from the start of its step, while the
//! step's fault, action or `run` is still going on.
//!
//! From schema version `lab: 4`, an expectation that misses this limit fails. In older files it
//! gets a warning, unless it belongs to the recovery after a round.

use base::Timestamp;
use file::model::{Expectation, Mode, Step, StepKind};

use super::Player;
use super::watch::Watch;
use crate::claims::Mismatch;

/// The time limit of an expectation whose step has begun.
#[derive(Debug)]
pub(super) struct StepLimit {
    /// Checks the expectation's claim (its condition) from the time `limit` on, until the regular
    /// check of the expectation begins.
    watch: Watch,
    pub(super) began: Timestamp,
    /// `NEVER` for an expectation without `within`.
    pub(super) limit: Timestamp,
    /// The mismatch found at or after the limit, if the claim did not hold.
    pub(super) missed: Option<Mismatch>,
    /// The claim is about a passing state, and has held by the limit.
    pub(super) was_seen: bool,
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
                self.step_limits.push(StepLimit {
                    watch: Watch::new(expectation.clone(), began),
                    began,
                    limit: expectation
                        .timing
                        .within
                        .map_or(Timestamp::NEVER, |it| began + it),
                    missed: None,
                    was_seen: false,
                });
            }
        }
    }

    /// Checks the claims whose time limit has passed before the regular check of their expectation
    /// has begun.
    pub(super) fn watch_step_limits(&mut self) {
        let (now, mut limits) = (self.now(), std::mem::take(&mut self.step_limits));
        for limit in &mut limits {
            let timing = limit.watch.expectation().timing;
            let is_once = timing.mode == Mode::Once && timing.held_for.is_none();
            if !matches!(limit.missed, Some(Mismatch::False(_)))
                && !limit.was_seen
                && (is_once || now >= limit.limit)
            {
                let found = limit.watch.check_in_passing(&mut self.facts());
                limit.was_seen = is_once && found.is_ok();
                let is_current = self.target.observed_at() >= limit.limit;
                let missed = found.err().filter(|_| now >= limit.limit).map(|it| {
                    if is_current {
                        it
                    } else {
                        super::polled::between_polls()
                    }
                });
                limit.missed = missed.or(limit.missed.take());
            }
        }
        self.step_limits = limits;
    }

    pub(super) fn step_limit_deadline(&self) -> Option<Timestamp> {
        let limits = self.step_limits.iter().map(|it| it.limit);
        limits
            .filter(|it| *it > self.now() && *it < Timestamp::NEVER)
            .min()
    }

    /// Takes the limit of an expectation that begins now, if it has one.
    pub(super) fn take_step_limit(&mut self, expectation: &Expectation) -> Option<StepLimit> {
        let mut limits = self.step_limits.iter();
        let place = limits.position(|it| it.watch.expectation() == expectation)?;
        Some(self.step_limits.remove(place))
    }
}
