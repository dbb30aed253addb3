//! Shared logic of the checkers that allow only one node at a time to run a resource or to serve an
//! address or name. An overlap is a period in which several nodes do.
//!
//! The exemptions of [`Grace`] apply. Windows fails a role over without waiting for its lost owner
//! to stop, so Windows has overlaps too. Such overlaps are reported as findings (mere consequences
//! of the settings), not as violations, until the stop deadline: the time by which the survivors
//! expect the lost owner to have stopped.

use base::{NodeId, NodeSet, ResourceId};

use super::deadlines::Deadlines;
use super::grace::Grace;
use super::{Change, Exempt, Reason, Scene};
use crate::lookup::data_disks;

/// A resource, address or name that is active on several nodes at once.
#[derive(Clone, Debug)]
pub(super) struct Shared {
    pub(super) nodes: NodeSet,
    /// The text to report if it is a violation.
    pub(super) what: String,
    /// The resource; `None` for an address or a name.
    pub(super) resource: Option<ResourceId>,
    /// The nodes that remain active only because of an unexpired SQL Server lease.
    pub(super) by_lease: NodeSet,
}

impl Shared {
    pub(super) fn new(nodes: NodeSet, what: String, resource: Option<ResourceId>) -> Self {
        Self {
            nodes,
            what,
            resource,
            by_lease: NodeSet::default(),
        }
    }
}

/// One checker's overlaps.
#[derive(Clone, Debug, Default)]
pub(super) struct Exclusive {
    grace: Grace,
    deadlines: Deadlines,
    exempt: Vec<Exempt>,
    /// The overlap behind each entry of `exempt`.
    shared: Vec<Shared>,
}

impl Exclusive {
    /// Fails if an overlap is not exempt. `overlaps` are those that exist after the change.
    pub(super) fn check(
        &mut self,
        scene: &Scene<'_>,
        change: &Change<'_>,
        overlaps: impl Iterator<Item = Shared>,
    ) -> Result<(), String> {
        // The overlaps from before this change have lasted until now, so check whether they have
        // outlasted their exemptions.
        self.exempt.clear();
        for shared in std::mem::take(&mut self.shared) {
            self.reason(scene, &shared).ok_or(shared.what)?;
        }
        self.grace.see(scene, change);
        self.deadlines.see(scene, change);
        for shared in overlaps {
            let Some((reason, late)) = self.reason(scene, &shared) else {
                return Err(shared.what);
            };
            self.exempt.push(Exempt {
                what: shared.what.clone(),
                reason,
                late,
                resource: shared.resource,
            });
            self.shared.push(shared);
        }
        Ok(())
    }

    pub(super) fn exempt(&self) -> &[Exempt] {
        &self.exempt
    }

    /// Returns why an overlap is exempt; `None` if it is not. If the reason is that a node has not
    /// stopped yet, also returns that node.
    fn reason(&self, scene: &Scene<'_>, shared: &Shared) -> Option<(Reason, Option<NodeId>)> {
        let paused = |node| self.grace.paused(scene, node);
        let mut left: NodeSet = shared
            .nodes
            .iter()
            .filter(|it| paused(*it).is_none())
            .collect();
        if left.len() < 2 {
            return Some((shared.nodes.iter().filter_map(paused).min()?, None));
        }
        if self.are_all_apart(scene, left) {
            return Some((Reason::ForcedQuorum, None));
        }
        let lost = self.lost_owners(scene, shared);
        let held = shared
            .nodes
            .iter()
            .filter(|it| self.is_displaced(scene, shared, *it));
        let cleared = shared.nodes.iter().filter(|node| {
            let mut disks = shared
                .resource
                .iter()
                .flat_map(|it| data_disks(scene.plan, *it));
            disks.any(|it| self.grace.displaced.awaits_check(scene.now, *node, it))
        });
        let late = shared
            .by_lease
            .iter()
            .map(|it| (it, Reason::Lease))
            .chain(lost)
            .chain(held.map(|it| (it, Reason::IoHeld)))
            .chain(cleared.map(|it| (it, Reason::ReservationCleared)));
        let mut first = None;
        for (node, reason) in late {
            if left.contains(node) {
                left.remove(node);
                first = first.or(Some((reason, Some(node))));
            }
            if self.are_all_apart(scene, left) {
                return first;
            }
        }
        None
    }

    /// Returns the lost owners in an overlap that are within their stop deadlines, most recently
    /// lost first. Empty if survivors wait for lost owners, or a disk should have prevented the
    /// overlap.
    fn lost_owners(&self, scene: &Scene<'_>, shared: &Shared) -> Vec<(NodeId, Reason)> {
        let plan = scene.plan;
        let is_on_disk = shared
            .resource
            .is_some_and(|it| plan.model.is_fenced_by_disk(it));
        if is_on_disk || plan.settings.regroup.awaits_lost_owner {
            return Vec::new();
        }
        let since = |node| Some((self.deadlines.lost_since(node, scene.now)?, node));
        let mut lost: Vec<_> = shared.nodes.iter().filter_map(since).collect();
        lost.sort_unstable();
        let latest_first = lost.into_iter().rev();
        latest_first
            .map(|(_, node)| (node, Reason::LostOwner))
            .collect()
    }

    /// Returns whether held I/O hides from a node that it has lost the witness, or a disk of the
    /// resource.
    fn is_displaced(&self, scene: &Scene<'_>, shared: &Shared, node: NodeId) -> bool {
        let displaced = &self.grace.displaced;
        let mut disks = shared
            .resource
            .iter()
            .flat_map(|it| data_disks(scene.plan, *it));
        displaced.lacks_witness(scene.now, node)
            || disks.any(|it| displaced.lacks_disk(scene.now, node, it))
    }

    fn are_all_apart(&self, scene: &Scene<'_>, nodes: NodeSet) -> bool {
        nodes.iter().all(|one| {
            let mut others = nodes.without(one).iter();
            others.all(|other| self.grace.are_apart(scene, one, other))
        })
    }
}
