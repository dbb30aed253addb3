//! The invariants that can be checked from outside a cluster, on each poll of its nodes.
//!
//! An *overlap* is a time in which a resource runs on two nodes, or two partitions both claim
//! quorum.

use std::collections::BTreeMap;
use std::time::Duration;

use base::{ResourceState, Timestamp};

use crate::observation::Observation;
use crate::shape::Shape;
use crate::subject::{Violation, invariants};
use crate::words::Worded;

/// The name of an invariant, and the ids of the clauses in `clauses.toml` that require it.
type Invariant = (&'static str, &'static str);
const SINGLE_OWNER: Invariant = ("single-owner", "RCM-8");
const ONE_PRIMARY: Invariant = ("one-primary", "MM-10, QRM-1");

/// How long a node that is cut off may take to stop, with default settings: 10 s for missed
/// heartbeats, and the 135 s of ClusSvcHangTimeout.
const STOP_MAX: Duration = Duration::from_secs(145);
/// How long a running process may contradict the cluster's resource states, which lag behind.
const STATE_LAG_MAX: Duration = Duration::from_secs(10);

/// The invariant checks for the polls of one case.
///
/// A poll reads one node after the other, so a program that moves can appear on two of them. A
/// condition counts only if two consecutive polls show it.
#[derive(Debug, Default)]
pub struct PollChecks {
    /// The conditions that the last poll showed, each with the time when it was first seen.
    open: BTreeMap<String, Duration>,
    /// How long an overlap may last; zero until the case takes a node or a link away.
    allowance: Duration,
    violations: Vec<Violation>,
    /// The longest time of each overlap that was within the allowance.
    overlaps: BTreeMap<String, Duration>,
}

impl PollChecks {
    /// Returns the names of the invariants that polls cannot show.
    #[must_use]
    pub fn unchecked() -> Vec<&'static str> {
        let mut all = invariants();
        all.retain(|name| ![SINGLE_OWNER.0, ONE_PRIMARY.0].contains(name));
        all
    }

    /// Allows overlaps for as long as a lost node may take to stop: Windows starts that node's
    /// groups elsewhere without waiting for the stop.
    pub fn expect_lost_nodes(&mut self, shape: &Shape) {
        self.allowance = STOP_MAX + shape.slack();
    }

    /// Begins the next lab of the case, on a healthy cluster and a new clock.
    pub fn restart(&mut self) {
        (self.open, self.allowance) = Default::default();
    }

    /// Checks one poll.
    pub fn take(&mut self, seen: &Observation) {
        let before = std::mem::take(&mut self.open);
        let overlaps = running_twice(seen).chain(two_quorums(seen));
        let overlaps = overlaps.map(|(invariant, what)| (invariant, what, self.allowance));
        // Look for stray resources (running where the cluster does not show them) only before any
        // node or link fault: afterwards the cluster may lack quorum and show no states to compare.
        let strays = strays(seen).filter(|_| self.allowance.is_zero());
        let all: Vec<_> = overlaps
            .chain(strays.map(|what| (SINGLE_OWNER, what, STATE_LAG_MAX)))
            .collect();
        for (invariant, what, limit) in all {
            let since = before.get(&what).copied();
            self.open.insert(what.clone(), since.unwrap_or(seen.at));
            match since.map(|since| seen.at.saturating_sub(since)) {
                Some(length) if length >= limit => self.violate(invariant, what, seen.at),
                Some(length) if !self.allowance.is_zero() => {
                    let longest = self.overlaps.entry(what).or_default();
                    *longest = length.max(*longest);
                }
                _ => {}
            }
        }
    }

    /// Returns the violations so far, oldest first.
    #[must_use]
    pub fn violations(&self) -> &[Violation] {
        &self.violations
    }

    /// Returns a sentence for each overlap that was within the allowance.
    #[must_use]
    pub fn findings(&self) -> Vec<String> {
        let sentence = |(what, length): (&String, &Duration)| {
            format!("{what} for at least {}, after a fault", length.words())
        };
        self.overlaps.iter().map(sentence).collect()
    }

    fn violate(&mut self, (checker, clause): Invariant, what: String, at: Duration) {
        self.overlaps.remove(&what);
        if self.violations.iter().all(|known| known.what != what) {
            self.violations.push(Violation {
                at: Timestamp::ZERO + at,
                checker,
                clause,
                what,
            });
        }
    }
}

fn running_twice(seen: &Observation) -> impl Iterator<Item = (Invariant, String)> {
    let resources = seen.groups.values().flat_map(|group| &group.resources);
    let twice = resources.filter(|(_, resource)| resource.running_on.len() > 1);
    twice.map(|(name, resource)| {
        let nodes = resource.running_on.words();
        (SINGLE_OWNER, format!("{name} runs on {nodes} at once"))
    })
}

/// Finds two nodes that both claim quorum, each without the other.
fn two_quorums(seen: &Observation) -> Option<(Invariant, String)> {
    let members = || seen.nodes.iter().filter(|(_, node)| node.holds_quorum());
    members().find_map(|(one, first)| {
        let (two, _) = members().find(|(_, second)| second.view.is_disjoint(&first.view))?;
        let what = format!("{one} and {two} both have quorum, each without the other");
        (one != two).then_some((ONE_PRIMARY, what))
    })
}

/// Describes each resource that runs on exactly one node, although the cluster shows it as stopped
/// or on another node.
fn strays(seen: &Observation) -> impl Iterator<Item = String> {
    seen.groups.values().flat_map(|group| {
        group.resources.iter().filter_map(|(name, resource)| {
            let node = resource.running_on.first()?;
            let owner = group.owner.as_ref()?;
            let state = resource.state;
            let is_stopped = matches!(state, ResourceState::Offline | ResourceState::Failed);
            (resource.running_on.len() == 1 && (is_stopped || node != owner)).then(|| {
                format!("{name} runs on {node}, and the cluster shows it {state} on {owner}")
            })
        })
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::tests::healthy;
    use crate::{ResourceSeen, Witness};

    fn program(seen: &mut Observation) -> &mut ResourceSeen {
        let group = seen.groups.get_mut("app").unwrap();
        group.resources.get_mut("prog").unwrap()
    }

    fn overlap(seen: &mut Observation) {
        program(seen).running_on = ["n1".into(), "n2".into()].into();
    }

    fn split(seen: &mut Observation) {
        for (name, node) in &mut seen.nodes {
            node.view = [name.clone()].into();
        }
    }

    /// Polls a cluster that is wrong at these seconds, and healthy before and after.
    fn polled(has_fault: bool, wrong: fn(&mut Observation), seconds: &[u64]) -> PollChecks {
        let mut checks = PollChecks::default();
        if has_fault {
            checks.expect_lost_nodes(&Shape::new(2, Witness::Disk, 1));
        }
        checks.take(&healthy());
        for second in seconds {
            let mut seen = healthy();
            seen.at = Duration::from_secs(*second);
            wrong(&mut seen);
            checks.take(&seen);
        }
        checks.take(&healthy());
        checks
    }

    fn violated(checks: &PollChecks) -> Vec<&str> {
        checks.violations().iter().map(|it| it.checker).collect()
    }

    #[test]
    fn an_overlap_counts_when_a_second_poll_confirms_it() {
        assert!(violated(&polled(false, overlap, &[1])).is_empty());
        assert_eq!(
            violated(&polled(false, overlap, &[1, 1, 2])),
            ["single-owner"]
        );
        assert_eq!(violated(&polled(false, split, &[1, 2])), ["one-primary"]);
    }

    #[test]
    fn after_a_fault_a_short_overlap_is_a_finding_and_a_long_one_a_violation() {
        let short = polled(true, overlap, &[1, 13]);
        assert!(violated(&short).is_empty());
        assert!(short.findings()[0].contains("n1, n2 at once for at least 12.000 s"));
        let long = polled(true, overlap, &[1, 13, 200]);
        assert_eq!(
            (violated(&long), long.findings()),
            (vec!["single-owner"], vec![])
        );
    }

    #[test]
    fn a_program_that_outlives_its_offline_is_found() {
        let offline = |seen: &mut Observation| program(seen).state = ResourceState::Offline;
        assert!(violated(&polled(false, offline, &[1, 5])).is_empty());
        assert_eq!(
            violated(&polled(false, offline, &[1, 12])),
            ["single-owner"]
        );
    }
}
