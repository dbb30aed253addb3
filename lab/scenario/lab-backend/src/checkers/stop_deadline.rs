//! When a member records that a lost node will have stopped by a certain time, that node hosts no
//! resource from then on (RCM-8).
//!
//! A failover that waits for the lost owner relies on this deadline. The checker `single-owner`
//! reveals a wrong deadline only if a role without a disk happens to run on two nodes at once.
//! Virtual machines do not count, because they outlive the cluster service. The exemptions are
//! those of [`Grace`].

use std::collections::BTreeSet;

use base::{NodeId, ResourceId};

use super::deadlines::{Deadline, Deadlines};
use super::grace::Grace;
use super::{Change, Checker, Scene, is_active};

#[derive(Clone, Debug, Default)]
pub(super) struct StopDeadline {
    deadlines: Deadlines,
    grace: Grace,
    /// The resources that were running on each node before the current change.
    hosted: BTreeSet<(NodeId, ResourceId)>,
}

impl Checker for StopDeadline {
    fn name(&self) -> &'static str {
        "stop-deadline"
    }

    fn clause(&self) -> &'static str {
        "RCM-8"
    }

    fn see(&mut self, scene: &Scene<'_>, change: &Change<'_>) -> Result<(), String> {
        if !scene.plan.settings.regroup.awaits_lost_owner {
            return Ok(());
        }
        for deadline in self.deadlines.take_passed(scene.now) {
            self.check(scene, deadline)?;
        }
        self.deadlines.see(scene, change);
        self.grace.see(scene, change);
        if let Change::Runs(run) = change {
            let is_guest = scene.plan.products.machines.contains_key(&run.resource);
            match run.runs && !is_guest {
                true => self.hosted.insert((run.node, run.resource)),
                false => self.hosted.remove(&(run.node, run.resource)),
            };
        }
        Ok(())
    }
}

impl StopDeadline {
    fn check(&self, scene: &Scene<'_>, deadline: Deadline) -> Result<(), String> {
        let Deadline { lost, recorder, .. } = deadline;
        let first = self.hosted.range((lost, ResourceId(0))..).next();
        let Some((_, resource)) = first.filter(|(host, _)| *host == lost) else {
            return Ok(());
        };
        let is_paused = |node| {
            self.grace.paused(scene, node).is_some()
                || self.grace.displaced.lacks_witness(scene.now, node)
        };
        // Only an active member relies on its deadline. An inactive recorder starts no resources,
        // and records a new deadline in its next membership view.
        let relies_on_it = scene.snapshot(recorder).is_some_and(is_active);
        if !relies_on_it
            || is_paused(lost)
            || is_paused(recorder)
            || self.grace.are_apart(scene, lost, recorder)
        {
            return Ok(());
        }
        Err(format!(
            "{} has recorded that {} stops by {} ms, but {} still runs there",
            scene.node(recorder),
            scene.node(lost),
            deadline.at.as_millis(),
            scene.plan.names.of_resource(*resource)
        ))
    }
}

#[cfg(test)]
mod tests {
    use super::super::testing::{Harness, active};
    use super::*;

    /// Node 1 runs a resource, and node 2 records a deadline of five seconds for it to stop.
    fn lost() -> Harness<StopDeadline> {
        let mut harness = Harness::new(StopDeadline::default());
        harness.runs(1, 0, true);
        harness.shows(active(2, 2, &[2, 3]));
        harness.records_deadline(2, 1, 5);
        harness
    }

    #[test]
    fn a_node_that_stops_late_is_found_although_nobody_has_taken_over() {
        for (seconds, is_in_time) in [(5, true), (6, false)] {
            let mut harness = lost();
            harness.passes(seconds);
            harness.runs(1, 0, false);
            harness.passes(60);
            harness.sees(&Change::Time);
            assert_eq!(harness.verdict().is_ok(), is_in_time);
        }
    }

    #[test]
    fn a_node_that_is_frozen_or_has_rejoined_is_not_held_to_it() {
        let mut frozen = lost();
        let mut back = lost();
        frozen.freezes(1);
        back.shows(active(1, 3, &[1, 2, 3]));
        for mut harness in [frozen, back] {
            harness.passes(60);
            harness.sees(&Change::Time);
            assert_eq!(harness.verdict(), Ok(()));
        }
    }
}
