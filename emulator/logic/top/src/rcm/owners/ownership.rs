//! Tracks the owner and the failovers of every group, including those on other nodes.
//!
//! The object table is the cluster's replicated record of owners and states.

use std::collections::{BTreeMap, BTreeSet};

use base::{GroupId, NodeId};

use super::arrival::Arrival;
use crate::rcm::resources::policy::Window;

/// Owners, failover counts, and what was last logged about them.
#[derive(Clone, Debug, Default)]
pub(crate) struct Ownership {
    /// The owners as last seen in the object table.
    owners: BTreeMap<GroupId, NodeId>,
    /// The failovers of each group that resource failures have caused.
    failovers: BTreeMap<GroupId, Window>,
    /// The flags of moves whose change of owner follows in the same update.
    arrivals: BTreeMap<GroupId, Arrival>,
    /// Groups that were logged as having no possible owner.
    unplaceable: BTreeSet<GroupId>,
    /// Groups that were logged as running on an isolated node.
    unmonitored: BTreeSet<GroupId>,
}

impl Ownership {
    pub(crate) fn owner(&self, group: GroupId) -> Option<NodeId> {
        self.owners.get(&group).copied()
    }

    /// Stores the flags of a move for the change of owner that follows.
    pub(crate) fn expect(&mut self, group: GroupId, arrival: Arrival) {
        self.arrivals.insert(group, arrival);
    }

    /// Records a group's owner. Returns the previous owner, and the flags of the move.
    pub(crate) fn set_owner(&mut self, group: GroupId, owner: NodeId) -> (Option<NodeId>, Arrival) {
        self.unplaceable.remove(&group);
        let arrival = self.arrivals.remove(&group).unwrap_or_default();
        (self.owners.insert(group, owner), arrival)
    }

    /// Returns the failovers of a group, if this node knows of any.
    pub(crate) fn failovers(&self, group: GroupId) -> Option<Window> {
        self.failovers.get(&group).copied()
    }

    pub(crate) fn set_failovers(&mut self, group: GroupId, window: Window) {
        self.failovers.insert(group, window);
    }

    /// Resets all failover counts, when the cluster forms.
    pub(crate) fn clear_failovers(&mut self) {
        self.failovers.clear();
    }

    /// Records that no node can own a group. Returns whether that was not recorded yet.
    pub(crate) fn set_unplaceable(&mut self, group: GroupId) -> bool {
        self.unplaceable.insert(group)
    }

    /// Records the groups that run on isolated nodes. Returns the previous set.
    pub(crate) fn set_unmonitored(&mut self, groups: BTreeSet<GroupId>) -> BTreeSet<GroupId> {
        std::mem::replace(&mut self.unmonitored, groups)
    }

    pub(crate) fn group_deleted(&mut self, group: GroupId) {
        self.owners.remove(&group);
        self.failovers.remove(&group);
        self.unplaceable.remove(&group);
        self.unmonitored.remove(&group);
    }
}
