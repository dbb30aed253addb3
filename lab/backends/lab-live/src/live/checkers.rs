//! The invariants that a lab on the wall clock checks, and the timing of those checks.

use std::collections::BTreeSet;
use std::time::Duration;

use base::Timestamp;
use lab_backend::LabState;
use lab_backend::checkers::Checkers;
use lab_plan::Plan;
use runtime::Clock;
use top::rcm::ResourceParameters;

use super::history::{Event, History, Instance};
use super::processes::{ProcessFinder, is_program};
use crate::LabFolder;

/// Invariants that hold regardless of the order in which the nodes' reports arrive.
const IN_ANY_ORDER: [&str; 9] = [
    "db-references",
    "epochs",
    "no-leaks",
    "no-lost-commit",
    "one-primary-replica",
    "replica-tags",
    "states",
    "view-agreement",
    "votes",
];
/// Invariants about several machines at one instant, which [`History`] checks.
const IN_ORDER: [&str; 5] = [
    "address-unique",
    "name-owned-once",
    "one-primary",
    "reservation",
    "single-owner",
];
/// How long an event may take to reach the lab, in real time.
const TRANSIT_MAX: Duration = Duration::from_secs(1);
/// The real-time interval of scans for strays (programs that run although no resource host serves
/// their resource), while there are any.
const SCAN_EVERY: Duration = Duration::from_millis(100);

/// Keeps only the checkers of [`IN_ANY_ORDER`] and [`IN_ORDER`], since the others need the
/// simulator. Those of `IN_ORDER` are left to [`History`], which passes them events in time order.
pub(super) fn select_checkers(checkers: &mut Checkers) {
    checkers.keep(|name| IN_ANY_ORDER.contains(&name) || IN_ORDER.contains(&name));
    checkers.defer(&IN_ORDER);
}

/// The evidence that the checkers of a live lab need.
#[derive(Debug)]
pub(crate) struct Checks {
    clock: Clock,
    pub(super) history: History,
    pub(crate) processes: ProcessFinder,
    /// The strays that the last scan has found, and the time at which that scan began.
    strays: BTreeSet<Instance>,
    scanned_at: Timestamp,
}

impl Checks {
    /// Creates the state for a lab that has started nothing yet.
    pub(super) fn new(plan: &Plan, folder: &LabFolder, clock: Clock) -> Self {
        Self {
            clock,
            history: History::new(plan.members.len()),
            processes: ProcessFinder::new(plan, folder),
            strays: BTreeSet::new(),
            scanned_at: Timestamp::default(),
        }
    }

    /// Records what a resource on a node serves from `at` on and, if the resource runs a program,
    /// scans for its processes.
    pub(super) fn record_serving(
        &mut self,
        at: Timestamp,
        instance: Instance,
        serves: Option<&ResourceParameters>,
        state: &LabState,
    ) {
        let event = match serves {
            Some(parameters) => Event::Started(instance, Box::new(parameters.clone())),
            None => Event::Stopped(instance),
        };
        self.history.record(at, event);
        if is_program(&state.plan, instance.resource) {
            self.scan_for_strays(state);
        }
    }

    /// Returns the real time after which [`Self::check_settled`] is due again.
    pub(super) fn interval(&self) -> Duration {
        match self.strays.is_empty() {
            true => TRANSIT_MAX,
            false => SCAN_EVERY,
        }
    }

    /// Checks the events that are so old that no earlier event can still arrive. Every report that
    /// had reached the lab by `heard_until` must have been processed.
    pub(super) fn check_settled(&mut self, heard_until: Timestamp, state: &mut LabState) {
        let is_scan_due = self.clock.real(heard_until.since(self.scanned_at)) >= SCAN_EVERY;
        if is_scan_due && !self.strays.is_empty() {
            self.scan_for_strays(state);
        }
        let transit = TRANSIT_MAX * self.clock.speed();
        self.history.check_until(heard_until - transit, state);
    }

    /// Checks all events until now. Every report of the nodes must have been processed.
    pub(super) fn check_all(&mut self, state: &mut LabState) {
        self.scan_for_strays(state);
        self.history.check_until(self.scanned_at, state);
    }

    /// Records the strays. Each counts as running from the first scan that finds it to the last, so
    /// its lifetime is never overestimated.
    fn scan_for_strays(&mut self, state: &LabState) {
        let at = self.clock.mono();
        let programs = self.processes.running_programs(&state.plan).into_iter();
        let is_stray = |it: &Instance| !state.outside.runs(it.resource).contains(it.node);
        let found = BTreeSet::from_iter(programs.filter(is_stray));
        for gone in self.strays.difference(&found) {
            self.history
                .record(self.scanned_at, Event::Processes(*gone, false));
        }
        for new in found.difference(&self.strays) {
            self.history.record(at, Event::Processes(*new, true));
        }
        self.strays = found;
        self.scanned_at = at;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_invariant_is_either_checked_or_listed_as_unchecked() {
        let mut checkers = Checkers::standard();
        select_checkers(&mut checkers);
        let named = [&IN_ANY_ORDER[..], &IN_ORDER, checkers.unchecked()].concat();
        assert_eq!(named.len(), Checkers::standard().rules().count());
        assert!(!checkers.unchecked().contains(&"single-owner"));
        checkers.keep(|name| name != "single-owner");
        assert!(checkers.unchecked().contains(&"single-owner"));
    }
}
