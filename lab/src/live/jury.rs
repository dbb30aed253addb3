//! The invariants that a lab on the wall clock checks, and when it does.

use std::time::Duration;

use base::Timestamp;
use play::Machines;
use play::checkers::{Change, Jury, Violation};
use rhs::family;
use rustix::process::Pid;

use super::Live;
use super::catch_up::Heard;
use super::history::History;
use super::processes::Strays;

/// Invariants that hold in whatever order the nodes are heard.
const IN_ANY_ORDER: [&str; 8] = [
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
/// How often programs that no host serves are looked for while there are any, in real time.
const SCAN_EVERY: Duration = Duration::from_millis(100);

/// The checkers of a lab, and what they need.
#[derive(Debug)]
pub(super) struct Checks {
    pub(super) jury: Jury,
    pub(super) history: History,
    /// What both have found.
    pub(super) violations: Vec<Violation>,
    pub(super) strays: Strays,
    /// The children that this process had before the lab, such as those of a shell's pipeline.
    pub(super) children_before: Vec<Pid>,
}

impl Checks {
    /// For a lab of so many nodes that has started nothing yet.
    pub(super) fn new(nodes: usize, lateness: Duration) -> Self {
        Self {
            jury: jury(&IN_ANY_ORDER),
            history: History::new(jury(&IN_ORDER), nodes, lateness),
            violations: Vec::new(),
            strays: Strays::default(),
            children_before: family::children(),
        }
    }

    pub(super) fn keep(&mut self, keep: &dyn Fn(&str) -> bool) {
        self.jury.keep(keep);
        self.history.jury.keep(keep);
    }

    pub(super) fn unchecked(&self) -> Vec<&'static str> {
        let names = self.jury.unchecked().iter().copied();
        names
            .filter(|it| self.history.jury.unchecked().contains(it))
            .collect()
    }

    /// Brings [`Self::violations`] up to date.
    pub(super) fn collect(&mut self) {
        let found = [self.jury.violations(), self.history.jury.violations()];
        if found[0].len() + found[1].len() > self.violations.len() {
            self.violations = found.concat();
            self.violations.sort_by_key(|it| it.at);
        }
    }

    /// After how much real time [`Live::check_history`] is due again.
    pub(super) fn interval(&self) -> Duration {
        match self.strays.found.is_empty() {
            true => TRANSIT_MAX,
            false => SCAN_EVERY,
        }
    }
}

fn jury(names: &[&str]) -> Jury {
    let mut jury = Jury::standard();
    jury.keep(|name| names.contains(&name));
    jury
}

impl Live {
    /// Checks the events that none can overtake any more. Every input that had arrived by
    /// `heard_until` has been taken in.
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
        self.reports().iter().for_each(Heard::catch_up);
        self.take_inputs();
        self.scan_programs();
        self.check_history_until(self.checks.strays.at);
    }

    fn check_history_until(&mut self, until: Timestamp) {
        self.checks.history.check_until(until, &self.plan);
        self.checks.collect();
    }

    /// Takes the lab down, and checks that nothing is left of it.
    pub(super) fn check_for_leaks(&mut self) {
        self.drop_closed_connections(None, self.clock.mono());
        self.seats.iter_mut().for_each(|seat| seat.kill());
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
        self.judge(&Change::LabEnded { leftovers });
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_invariant_is_either_checked_or_listed_as_unchecked() {
        let mut checks = Checks::new(3, Duration::ZERO);
        let named = [&IN_ANY_ORDER[..], &IN_ORDER, &checks.unchecked()].concat();
        assert_eq!(named.len(), Jury::standard().rules().count());
        assert!(!checks.unchecked().contains(&"single-owner"));
        checks.keep(&|name| name != "single-owner");
        assert!(checks.unchecked().contains(&"single-owner"));
    }
}
