//! At most one node runs a resource (RCM-8).
//!
//! A resource that depends on a disk starts only after its node has won the disk's reservation.
//! Other resources are safe from running twice only if the surviving nodes wait for a lost owner to
//! stop. [`Exclusive`] defines the cases that are tolerated.

use base::{NodeSet, ResourceId};

use super::exclusive::{Exclusive, Shared};
use super::{Change, Checker, Exemptions, Scene};

#[derive(Clone, Debug, Default)]
pub(super) struct SingleOwner {
    exclusive: Exclusive<ResourceId>,
}

impl Checker for SingleOwner {
    fn name(&self) -> &'static str {
        "single-owner"
    }

    fn clause(&self) -> &'static str {
        "RCM-8"
    }

    fn see(&mut self, scene: &Scene<'_>, change: &Change<'_>) -> Result<(), String> {
        let describe = |resource: &ResourceId, nodes: &NodeSet| {
            let name = scene.plan.names.of_resource(*resource);
            let on = scene.nodes(*nodes);
            let what = format!("{name} runs on {on} at once");
            Some(Shared::new(*nodes, what, Some(*resource)))
        };
        let overlaps = scene.outside.running_twice();
        self.exclusive.check(scene, change, overlaps, describe)
    }

    fn exempt(&self) -> Option<&Exemptions> {
        Some(self.exclusive.exempt())
    }
}

#[cfg(test)]
mod tests {
    use lab_file::model::HoldTimer;

    use super::super::Reason;
    use super::super::testing::{Harness, active, node, resource, tag};
    use super::*;
    use crate::log::HoldEvent;
    use crate::lookup::data_disks;

    /// Sets up a split cluster: node 1 has quorum by votes, nodes 2 and 3 by ForceQuorum.
    fn two_sides() -> Harness<SingleOwner> {
        let mut harness = Harness::new(SingleOwner::default());
        harness.shows(active(1, 5, &[1]));
        for by in [2, 3] {
            let mut forced = active(by, 6, &[2, 3]);
            forced.tag = tag(1 << 62 | 1 << 20, 9);
            harness.shows(forced);
        }
        harness
    }

    #[test]
    fn two_sides_are_not_held_against_each_other() {
        let mut harness = two_sides();
        harness.runs(1, 0, true);
        harness.runs(2, 0, true);
        harness.passes(600);
        harness.runs(2, 1, true);
        assert_eq!(harness.verdict(), Ok(()));
        assert_eq!(harness.exempt(), [Reason::ForcedQuorum]);
    }

    #[test]
    fn a_resource_that_runs_twice_on_one_side_is_found() {
        let mut harness = two_sides();
        harness.runs(2, 0, true);
        harness.runs(3, 0, true);
        assert!(harness.verdict().is_err());
    }

    #[test]
    fn what_still_runs_on_a_side_that_ended_is_found_once_it_had_time_to_stop() {
        let mut harness = two_sides();
        harness.runs(1, 0, true);
        harness.runs(2, 0, true);
        harness.ends(1);
        harness.runs(2, 1, true);
        assert_eq!(harness.verdict(), Ok(()));
        harness.passes(600);
        harness.runs(2, 1, false);
        assert!(harness.verdict().is_err());
    }

    #[test]
    fn a_resource_that_runs_on_two_nodes_is_found() {
        let mut harness = Harness::new(SingleOwner::default());
        harness.runs(1, 0, true);
        harness.runs(1, 0, false);
        harness.runs(2, 0, true);
        assert_eq!(harness.verdict(), Ok(()));
        harness.runs(1, 0, true);
        assert!(harness.verdict().is_err());
    }

    /// Node 2 starts a resource of node 1, which it has given five seconds to stop.
    fn taken_over(name: &str, waits: bool) -> Harness<SingleOwner> {
        let mut harness = Harness::new(SingleOwner::default());
        harness.plan.settings.regroup.awaits_lost_owner = waits;
        harness.runs(1, resource(name).0, true);
        harness.records_deadline(2, 1, 5);
        harness.runs(2, resource(name).0, true);
        harness
    }

    #[test]
    fn an_overlap_is_a_finding_until_the_deadline_of_its_lost_owner() {
        for (seconds, is_finding) in [(5, true), (6, false)] {
            let mut harness = taken_over("ip", false);
            assert_eq!(harness.exempt(), [Reason::LostOwner]);
            harness.passes(seconds);
            harness.runs(1, resource("ip").0, false);
            assert_eq!(harness.verdict().is_ok(), is_finding);
        }
    }

    #[test]
    fn an_overlap_on_a_disk_or_in_spite_of_the_wait_is_a_violation() {
        assert!(taken_over("server", false).verdict().is_err());
        assert!(taken_over("ip", true).verdict().is_err());
    }

    #[test]
    fn held_io_exempts_only_what_is_on_a_disk_that_was_taken_and_only_until_it_ends() {
        let overlap = |name, is_taken: bool, seconds_after| {
            let mut harness = Harness::new(SingleOwner::default());
            let disk = data_disks(&harness.plan, resource("server"))
                .next()
                .unwrap();
            let hold = |event| Change::IoHold {
                node: node(1),
                disk,
                event,
            };
            let mut owner = active(1, 5, &[1, 2]);
            owner.disks = [(disk, ())].into_iter().collect();
            harness.shows(owner);
            harness.runs(1, resource(name).0, true);
            harness.sees(&hold(HoldEvent::Began(HoldTimer::ISCSI)));
            let holder = is_taken.then(|| node(2));
            harness.sees(&Change::Holder { disk, holder });
            harness.runs(2, resource(name).0, true);
            harness.passes(50);
            harness.sees(&hold(HoldEvent::Resumed));
            harness.passes(seconds_after);
            harness.runs(1, resource(name).0, false);
            harness.verdict().is_ok()
        };
        assert!(overlap("server", true, 4));
        assert!(!overlap("server", true, 5));
        assert!(!overlap("server", false, 0));
        assert!(!overlap("ip", true, 0));
    }

    /// The first node is paused, the second takes over, and the first resumes.
    fn resumed() -> Harness<SingleOwner> {
        let mut harness = Harness::new(SingleOwner::default());
        harness.runs(1, 0, true);
        harness.freezes(1);
        harness.runs(2, 0, true);
        harness.passes(600);
        assert_eq!(harness.exempt(), [Reason::Paused]);
        harness.thaws(1);
        assert_eq!(harness.exempt(), [Reason::Resuming]);
        harness
    }

    #[test]
    fn a_node_that_resumes_is_exempt_for_its_detection_time_and_its_time_to_stop() {
        // Ten missed heartbeats, two more on their way, and one second to stop.
        for (seconds, is_exempt) in [(13, true), (14, false)] {
            let mut harness = resumed();
            harness.passes(seconds);
            harness.runs(1, 0, false);
            assert_eq!(harness.verdict().is_ok(), is_exempt);
        }
    }

    #[test]
    fn the_next_view_ends_the_exemption_but_an_outdated_one_does_not() {
        for (epoch, is_exempt) in [(6, true), (8, false)] {
            let mut harness = resumed();
            harness.shows(active(2, 7, &[2, 3]));
            harness.shows(active(1, epoch, &[1, 2, 3]));
            harness.passes(2);
            harness.runs(1, 0, false);
            assert_eq!(harness.verdict().is_ok(), is_exempt);
        }
    }

    #[test]
    fn a_short_pause_does_not_exempt_what_happens_long_after_it() {
        let mut harness = Harness::new(SingleOwner::default());
        harness.runs(1, 0, true);
        harness.freezes(1);
        harness.thaws(1);
        harness.passes(20);
        harness.runs(2, 0, true);
        assert!(harness.verdict().is_err());
    }
}
