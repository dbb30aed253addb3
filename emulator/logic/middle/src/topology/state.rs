//! Computes the states of interfaces and networks from all members' reports, identically on every
//! node (reference section 1.3; events 1127, 1129 and 1130, section 9).

use base::{InterfaceState, NetworkId, NetworkState, NodeId, NodeSet};

use crate::object::{InterfaceRow, ObjectTable};

/// One network in a view (the current membership), with its attached members and their reports.
#[derive(Clone, Copy, Debug)]
pub(super) struct Segment<'a> {
    pub(super) network: NetworkId,
    /// Members of the view with an interface on it.
    pub(super) members: NodeSet,
    /// All members of the view.
    pub(super) view: NodeSet,
    pub(super) objects: &'a ObjectTable,
}

impl Segment<'_> {
    fn row(self, node: NodeId) -> InterfaceRow {
        self.objects.interface(node, self.network)
    }

    fn linked(self) -> NodeSet {
        let linked = self.members.iter();
        linked.filter(|node| self.row(*node).linked).collect()
    }

    /// Returns whether two nodes with a link reach each other.
    fn are_joined(self, a: NodeId, b: NodeId) -> bool {
        let misses = |from, to| self.row(from).unreached.contains(to);
        !misses(a, b) && !misses(b, a)
    }

    /// Returns whether the cluster has two members and only one is attached to this network.
    pub(super) fn is_routed_pair(self) -> bool {
        self.view.len() == 2 && self.members.len() == 1
    }

    /// Returns the state of a node's interface (section 13).
    ///
    /// Two nodes on one subnet that lose each other ping outside hosts to find the broken side.
    /// Across a router the side cannot be determined, so both interfaces fail.
    pub(super) fn interface(self, node: NodeId) -> InterfaceState {
        self.interface_among(node, self.linked())
    }

    fn interface_among(self, node: NodeId, linked: NodeSet) -> InterfaceState {
        let row = self.row(node);
        let others = linked.without(node);
        let is_alone = !others.is_empty() && others.iter().all(|it| !self.are_joined(node, it));
        let is_pair = self.members.len() == 2;
        let other_is_cut_off = is_pair && others.iter().any(|it| self.row(it).cut_off);
        match () {
            () if !self.members.contains(node) => InterfaceState::Unavailable,
            () if !row.linked => InterfaceState::Failed,
            () if self.misses_routed_peer(node) => InterfaceState::Failed,
            () if !is_alone => InterfaceState::Up,
            () if is_pair && row.cut_off && !other_is_cut_off => InterfaceState::Failed,
            () if is_pair && !row.cut_off && other_is_cut_off => InterfaceState::Up,
            () => InterfaceState::Unreachable,
        }
    }

    fn misses_routed_peer(self, node: NodeId) -> bool {
        self.is_routed_pair() && !self.row(node).unreached.intersection(self.view).is_empty()
    }

    /// Returns the state of the network.
    pub(super) fn network(self) -> NetworkState {
        let linked = self.linked();
        let works = |node: NodeId| self.interface_among(node, linked) == InterfaceState::Up;
        let has_failed = |node| self.interface_among(node, linked) == InterfaceState::Failed;
        let linked: NodeSet = linked.iter().filter(|it| !has_failed(*it)).collect();
        let all_joined = linked.iter().all(|a| {
            let mut others = linked.without(a).iter();
            others.all(|b| self.are_joined(a, b))
        });
        if self.members.is_empty() {
            NetworkState::Unavailable
        } else if !self.members.iter().any(works) {
            NetworkState::Down
        } else if all_joined {
            NetworkState::Up
        } else {
            NetworkState::Partitioned
        }
    }
}
