//! Watches the expectations whose clock has started before the scenario has reached them.
//!
//! While a fault or action is under way, only the deadline is checked. Once only other expectations
//! stand before it, an expectation is watched in full, and its step later takes over the watch or
//! its result. So the wait of one expectation never moves the deadline of the next.

use std::collections::BTreeSet;

use base::Timestamp;
use lab_file::model::{ClockStart, Expectation, Mode, Step, StepKind};
use lab_session::claims::{Mismatch, Truth};

use super::Player;
use super::client_limit::is_client_limit;
use super::facts::Facts;
use super::watch::Watch;

/// The latest fault, action or end of a wait.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct ClockEvent {
    /// Tells the events of one instant apart.
    number: usize,
    /// Its row in the report.
    row: Option<usize>,
}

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

    fn check_deadline(&mut self, facts: &mut Facts<'_>) {
        let (timing, now) = (self.watch.expectation().timing, facts.target.now());
        let is_once = timing.mode == Mode::Once && timing.held_for.is_none();
        let passed = self.limit().filter(|it| *it <= now);
        let is_open = matches!(
            self.progress,
            Progress::Counting | Progress::Leftover | Progress::Missed(Mismatch::Unknown(_))
        );
        if !is_open || (!is_once && passed.is_none()) {
            return;
        }
        self.progress = match (self.watch.check_in_passing(facts), passed) {
            (Ok(()), _) if matches!(self.progress, Progress::Leftover) => return,
            (Err(_), None) => Progress::Counting,
            (Ok(()), _) if is_once => Progress::Seen,
            (Err(why), Some(limit)) if facts.target.observed_at() >= limit => Progress::Missed(why),
            (Err(_), Some(_)) => Progress::Missed(super::polled::between_polls()),
            _ => return,
        };
    }
}

impl Player<'_> {
    /// Notes that the step of a row restarts the clock of the expectations after it.
    pub(super) fn restart_clock(&mut self, row: Option<usize>) {
        self.clock = ClockEvent {
            number: self.clock.number + 1,
            row,
        };
    }

    /// Starts the clocks of the expectations among the parts of a step that begins now.
    pub(super) fn start_step_clocks(&mut self, parts: &[Step]) {
        for part in parts {
            if let StepKind::Expect(all) = &part.kind {
                let own = all.iter().filter(|it| it.clock == ClockStart::Step);
                own.for_each(|it| self.add_early(it, None));
            }
        }
    }

    /// Starts, or starts again, the clocks of the expectations after the latest [`ClockEvent`].
    pub(super) fn start_clocks(&mut self, next: &[&Expectation]) {
        let mut ids = BTreeSet::from_iter(next.iter().map(|it| id_of(it)));
        self.early.retain(|it| !ids.contains(&it.id));
        for expectation in next.iter().filter(|it| ids.remove(&id_of(it))) {
            self.add_early(expectation, self.clock.row);
        }
    }

    /// Begins to watch expectations before which only other expectations are left.
    pub(super) fn watch_together(&mut self, next: &[&Expectation]) {
        let mut started = BTreeSet::from_iter(self.early.iter().map(|it| it.id));
        for expectation in next.iter().filter(|it| started.insert(id_of(it))) {
            self.add_early(expectation, None);
        }
        let (now, ids) = (
            self.now(),
            BTreeSet::from_iter(next.iter().map(|it| id_of(it))),
        );
        let is_new = |it: &&mut Early| it.is_next_since.is_none() && ids.contains(&it.id);
        for early in self.early.iter_mut().filter(is_new) {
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

    fn add_early(&mut self, expectation: &Expectation, started_by: Option<usize>) {
        if self.can_evaluate(&expectation.claim).is_err() {
            return;
        }
        let (began, clock, mut watched) = (self.now(), expectation.clock, expectation.clone());
        let covers_action = clock == ClockStart::Step && watched.timing.is_throughout();
        // The time of `for` begins to run when the action has ended.
        watched.timing.always |= covers_action;
        let mut watch = Watch::new(watched, began);
        let is_leftover = clock == ClockStart::Latest
            && expectation.timing.mode == Mode::Once
            && !expectation.claim.is_event()
            && watch.check_in_passing(&mut self.facts()).is_ok();
        self.early.push(Early {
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
    pub(super) fn check_early_deadlines(&mut self) {
        let mut all = std::mem::take(&mut self.early);
        all.iter_mut()
            .for_each(|it| it.check_deadline(&mut self.facts()));
        self.early = all;
    }

    /// Polls the expectations that are watched in full, after the steps of this instant.
    pub(super) fn watch_early(&mut self) {
        let mut all = std::mem::take(&mut self.early);
        for early in all
            .iter_mut()
            .filter(|it| matches!(it.progress, Progress::Watching))
        {
            if let Some(found) = early.watch.poll(&mut self.facts()) {
                early.progress = Progress::Decided(self.now(), found);
            }
        }
        self.early = all;
    }

    /// Returns when one of them has to be checked even if nothing changes.
    pub(super) fn early_deadline(&self) -> Option<Timestamp> {
        let deadline = |it: &Early| match it.progress {
            Progress::Watching => it.watch.deadline(),
            _ => it.limit().filter(|it| *it > self.now()),
        };
        self.early.iter().filter_map(deadline).min()
    }

    /// Takes what is known of an expectation that the scenario has reached.
    pub(super) fn take_early(&mut self, expectation: &Expectation) -> Option<Early> {
        let place = self
            .early
            .iter()
            .position(|it| it.id == id_of(expectation))?;
        Some(self.early.remove(place))
    }
}
