//! The invariants that a lab on the wall clock checks, and the timing of those checks.

use std::time::Duration;

use base::Timestamp;
use lab_backend::Backend;
use lab_backend::checkers::{Change, Checkers};
use rhs::family;
use rustix::process::Pid;

use super::Live;
use super::catch_up::ReportCounter;
use super::history::History;
use super::processes::Strays;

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
pub(super) struct Checks {
    pub(super) history: History,
    pub(super) strays: Strays,
    /// The children that this process had before the lab, such as those of a shell's pipeline.
    pub(super) children_before: Vec<Pid>,
}

impl Checks {
    /// Creates the state for a lab of `nodes` nodes that has started nothing yet.
    pub(super) fn new(nodes: usize) -> Self {
        Self {
            history: History::new(nodes),
            strays: Strays::default(),
            children_before: family::children(),
        }
    }

    /// Returns the real time after which [`Live::check_history`] is due again.
    pub(super) fn interval(&self) -> Duration {
        match self.strays.found.is_empty() {
            true => TRANSIT_MAX,
            false => SCAN_EVERY,
        }
    }
}

impl Live {
    /// Checks the events that are so old that no earlier event can still arrive. Every report that
    /// had reached the lab by `heard_until` must have been processed.
    pub(super) fn check_history(&mut self, heard_until: Timestamp) {
        let strays = &self.checks.strays;
        let is_due = self.clock.real(heard_until.since(strays.at)) >= SCAN_EVERY;
        if is_due && !strays.found.is_empty() {
            self.scan_programs();
        }
        let transit = TRANSIT_MAX * self.clock.speed();
        self.check_history_until(heard_until - transit);
    }

    /// Checks everything that the nodes have reported until now.
    pub(super) fn check_all(&mut self) {
        self.reports().iter().for_each(ReportCounter::catch_up);
        self.take_inputs();
        self.scan_programs();
        self.check_history_until(self.checks.strays.at);
    }

    fn check_history_until(&mut self, until: Timestamp) {
        self.checks.history.check_until(until, &mut self.state);
    }

    /// Takes the lab down, and checks that nothing is left of it.
    pub(super) fn check_for_leaks(&mut self) {
        self.drop_closed_connections(None, self.clock.mono());
        self.servers.iter_mut().for_each(|server| server.kill());
        let removed = self.take_down().err();
        let mut leftovers: Vec<String> = removed.iter().map(ToString::to_string).collect();
        leftovers.extend(self.kill_survivors());
        let folder = self.folder.path();
        leftovers.extend(
            folder
                .exists()
                .then(|| format!("folder {}", folder.display())),
        );
        let leftovers = &leftovers;
        self.check(&Change::LabEnded { leftovers });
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
