//! What every member remembers of the owner of each group, also of groups that run elsewhere.

use std::collections::{BTreeMap, BTreeSet};

use base::{GroupId, NodeId};

use super::arrival::Arrival;
use crate::rcm::resources::policy::Window;

/// Owners, failover counts, and what was last logged about them.
#[derive(Clone, Debug, Default)]
pub(crate) struct Ownership {
    /// As last seen in the object table.
    owners: BTreeMap<GroupId, NodeId>,
    /// Failovers of each group because of its resources.
    failovers: BTreeMap<GroupId, Window>,
    /// The rules of moves whose new owner the same update names.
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

    /// Keeps the rules of a move for the change of owner that follows.
    pub(crate) fn expect(&mut self, group: GroupId, arrival: Arrival) {
        self.arrivals.insert(group, arrival);
    }

    /// Records the owner. Returns the previous one, and the rules of the move.
    pub(crate) fn set_owner(&mut self, group: GroupId, owner: NodeId) -> (Option<NodeId>, Arrival) {
        self.unplaceable.remove(&group);
        let arrival = self.arrivals.remove(&group).unwrap_or_default();
        (self.owners.insert(group, owner), arrival)
    }

    /// The failovers of a group, if this node knows of any.
    pub(crate) fn failovers(&self, group: GroupId) -> Option<Window> {
        self.failovers.get(&group).copied()
    }

    pub(crate) fn set_failovers(&mut self, group: GroupId, window: Window) {
        self.failovers.insert(group, window);
    }

    /// A cluster that forms starts without failovers.
    pub(crate) fn clear_failovers(&mut self) {
        self.failovers.clear();
    }

    /// Records that nobody can own a group. Returns whether that is new.
    pub(crate) fn set_unplaceable(&mut self, group: GroupId) -> bool {
        self.unplaceable.insert(group)
    }

    /// Records the groups that run on isolated nodes. Returns those of before.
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
