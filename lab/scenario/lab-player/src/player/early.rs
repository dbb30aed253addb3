//! Watches the expectations whose clock has started before the scenario has reached them. The clock
//! is the time from which `within` counts. A passing state need only occur once (`once: true`).
//!
//! While a fault or action is under way, only the deadline is checked. Once only other expectations
//! stand before it, an expectation is watched in full, and its step later takes over the watch or
//! its result. So the wait of one expectation never moves the deadline of the next.

use std::collections::BTreeSet;

use base::Timestamp;
use lab_file::model::{Claim, ClockStart, Expectation, Mode, Step, StepKind};
use lab_session::claims::{Mismatch, Truth};

use super::testbed::{Testbed, between_polls};
use super::watch::Watch;

/// What is known of an expectation that the scenario has not reached.
#[derive(Debug)]
pub(super) enum Progress {
    /// Its claim is checked from its deadline on, or all the time for a passing state.
    Counting,
    /// Its claim is about a passing state, but has held since the action before its step began.
    /// That is no result of the action.
    Leftover,
    /// Its claim did not hold at or after its deadline.
    Missed(Mismatch),
    /// Its claim is about a passing state, and has held by its deadline.
    Seen,
    /// It is watched in full.
    Watching,
    /// Its watch has ended at this time.
    Decided(Timestamp, Truth),
    /// It limits a client's outages, which the client records itself.
    Recorded,
}

/// An expectation whose clock has started.
#[derive(Debug)]
pub(super) struct Early {
    id: usize,
    pub(super) watch: Watch,
    pub(super) progress: Progress,
    /// When the clock started.
    pub(super) began: Timestamp,
    /// The row of the earlier step that has started the clock.
    pub(super) started_by: Option<usize>,
    /// Since when only other expectations have stood before it.
    pub(super) is_next_since: Option<Timestamp>,
}

/// Identifies an expectation of the scenario; `for-each` makes equal ones.
fn id_of(expectation: &Expectation) -> usize {
    std::ptr::from_ref(expectation).addr()
}

impl Early {
    /// Returns the time from which the claim has to hold, if that is fixed yet.
    pub(super) fn limit(&self) -> Option<Timestamp> {
        let Expectation { timing, clock, .. } = self.watch.expectation();
        match clock {
            _ if !timing.is_throughout() => timing.within.map(|it| self.began + it),
            ClockStart::Step => Some(self.began),
            _ => self.is_next_since,
        }
    }

    fn check_deadline(&mut self, testbed: &mut Testbed<'_>) {
        let timing = self.watch.expectation().timing;
        let now = testbed.target.now();
        let is_once = timing.mode == Mode::Once && timing.held_for.is_none();
        let passed = self.limit().filter(|it| *it <= now);
        let is_open = matches!(
            self.progress,
            Progress::Counting | Progress::Leftover | Progress::Missed(Mismatch::Unknown(_))
        );
        if !is_open || (!is_once && passed.is_none()) {
            return;
        }
        self.progress = match (self.watch.check_in_passing(testbed), passed) {
            (Ok(()), _) if matches!(self.progress, Progress::Leftover) => return,
            (Err(_), None) => Progress::Counting,
            (Ok(()), _) if is_once => Progress::Seen,
            (Err(why), Some(limit)) if testbed.target.observed_at() >= limit => {
                Progress::Missed(why)
            }
            (Err(_), Some(_)) => Progress::Missed(between_polls()),
            _ => return,
        };
    }
}

/// The expectations whose clock runs, each at most once, until their steps take them.
#[derive(Default)]
pub(super) struct EarlyWatches {
    open: Vec<Early>,
}

impl EarlyWatches {
    /// Starts the clocks of the expectations among the parts of a step that begins now.
    pub(super) fn start_step_clocks(&mut self, testbed: &mut Testbed<'_>, parts: &[Step]) {
        for part in parts {
            if let StepKind::Expect(all) = &part.kind {
                let own = all.iter().filter(|it| it.clock == ClockStart::Step);
                own.for_each(|it| self.add(testbed, it, None));
            }
        }
    }

    /// Starts, or starts again, the clocks of the expectations after the row `started_by`.
    pub(super) fn start_clocks(
        &mut self,
        testbed: &mut Testbed<'_>,
        next: &[&Expectation],
        started_by: Option<usize>,
    ) {
        let mut ids = BTreeSet::from_iter(next.iter().map(|it| id_of(it)));
        self.open.retain(|it| !ids.contains(&it.id));
        for expectation in next.iter().filter(|it| ids.remove(&id_of(it))) {
            self.add(testbed, expectation, started_by);
        }
    }

    /// Begins to watch expectations before which only other expectations are left.
    pub(super) fn watch_together(&mut self, testbed: &mut Testbed<'_>, next: &[&Expectation]) {
        let mut started = BTreeSet::from_iter(self.open.iter().map(|it| it.id));
        for expectation in next.iter().filter(|it| started.insert(id_of(it))) {
            self.add(testbed, expectation, None);
        }
        let now = testbed.now();
        let ids = BTreeSet::from_iter(next.iter().map(|it| id_of(it)));
        let is_new = |it: &&mut Early| it.is_next_since.is_none() && ids.contains(&it.id);
        for early in self.open.iter_mut().filter(is_new) {
            early.is_next_since = Some(now);
            if matches!(early.progress, Progress::Leftover) {
                early.progress = Progress::Counting;
            }
            let expectation = early.watch.expectation();
            if matches!(early.progress, Progress::Counting) {
                early.watch = Watch::new(expectation.clone(), now).counted_from(early.began);
                early.progress = Progress::Watching;
            }
        }
    }

    fn add(
        &mut self,
        testbed: &mut Testbed<'_>,
        expectation: &Expectation,
        started_by: Option<usize>,
    ) {
        if testbed.can_evaluate(&expectation.claim).is_err() {
            return;
        }
        let began = testbed.now();
        let clock = expectation.clock;
        let mut watched = expectation.clone();
        let covers_action = clock == ClockStart::Step && watched.timing.is_throughout();
        // The time of `for` begins to run when the action has ended.
        watched.timing.always |= covers_action;
        let mut watch = Watch::new(watched, began);
        let is_leftover = clock == ClockStart::Latest
            && expectation.timing.mode == Mode::Once
            && !expectation.claim.is_event()
            && watch.check_in_passing(testbed).is_ok();
        self.open.push(Early {
            id: id_of(expectation),
            watch,
            progress: match covers_action {
                _ if is_client_limit(expectation) => Progress::Recorded,
                true => Progress::Watching,
                false if is_leftover => Progress::Leftover,
                false => Progress::Counting,
            },
            began,
            started_by,
            is_next_since: None,
        });
    }

    /// Checks the claims whose deadline has passed, before the steps of this instant.
    pub(super) fn check_deadlines(&mut self, testbed: &mut Testbed<'_>) {
        self.open
            .iter_mut()
            .for_each(|it| it.check_deadline(testbed));
    }

    /// Polls the expectations that are watched in full, after the steps of this instant.
    pub(super) fn poll(&mut self, testbed: &mut Testbed<'_>) {
        for early in self
            .open
            .iter_mut()
            .filter(|it| matches!(it.progress, Progress::Watching))
        {
            if let Some(found) = early.watch.poll(testbed) {
                early.progress = Progress::Decided(testbed.now(), found);
            }
        }
    }

    /// Returns when one of them has to be checked even if nothing changes.
    pub(super) fn deadline(&self, now: Timestamp) -> Option<Timestamp> {
        let deadline = |early: &Early| match early.progress {
            Progress::Watching => early.watch.deadline(),
            _ => early.limit().filter(|it| *it > now),
        };
        self.open.iter().filter_map(deadline).min()
    }

    /// Takes what is known of an expectation that the scenario has reached.
    pub(super) fn take(&mut self, expectation: &Expectation) -> Option<Early> {
        let place = self
            .open
            .iter()
            .position(|it| it.id == id_of(expectation))?;
        Some(self.open.remove(place))
    }
}

/// Returns whether an expectation is checked as a limit on a client's outages.
pub(super) fn is_client_limit(expectation: &Expectation) -> bool {
    matches!(expectation.claim, Claim::Workload { .. }) && expectation.timing.mode != Mode::Once
}
