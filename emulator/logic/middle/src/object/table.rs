//! The tables of owners and states of groups, resources and nodes, and their changes.

use std::collections::BTreeMap;
use std::time::Duration;

use base::{
    GroupId, Incarnation, NetworkId, NodeId, NodeSet, NodeStanding, RequestId, ResourceId,
    ResourceState, SharedMap, StateChangeCause,
};

use super::resource_rows::{ResourceRow, ResourceRows};

/// The core group ("Cluster Group").
pub const CORE_GROUP: GroupId = GroupId(0);

/// How many committed requests are remembered.
const REQUESTS_MAX: usize = 64;

/// One change of the volatile tables; travels in a global update.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum StateChange {
    /// The group belongs to `owner` from here on; all its resources count as offline.
    GroupOwner {
        group: GroupId,
        owner: NodeId,
        cause: StateChangeCause,
    },
    /// The owner reports a resource's state.
    Resource {
        resource: ResourceId,
        group: GroupId,
        state: ResourceState,
    },

    /// This incarnation of the node is stopping gracefully, and hands over its quorum vote first.
    NodeLeaving {
        node: NodeId,
        incarnation: Incarnation,
    },
    /// A move of the group waits until the node `to` can take it. `None` means the best node.
    MoveQueued { group: GroupId, to: Option<NodeId> },
    /// Special rules for the move that the same update makes. The group returns to `back` if it
    /// does not come online on the new owner. If `beside` is set, the move ignores anti-affinity.
    MoveRuled {
        group: GroupId,
        back: Option<NodeId>,
        beside: bool,
    },
    /// The group's queued move has completed or failed.
    MoveUnqueued { group: GroupId },
    /// A resource of the group lacks capacity on this node, and no group is preempted for it.
    NoRoom { group: GroupId, node: NodeId },
    /// A node enters or leaves isolation or quarantine.
    NodeStanding {
        node: NodeId,
        standing: NodeStanding,
    },
    /// No change. A node that has applied this has applied all earlier updates.
    Barrier,
    /// How often the group has failed over because of its resources, as its owner counts.
    GroupFailovers {
        group: GroupId,
        count: FailoverCount,
    },
    /// A node's report on its own interface on a network.
    Interface {
        node: NodeId,
        network: NetworkId,
        row: InterfaceRow,
    },
    /// The group was deleted.
    GroupDeleted { group: GroupId },
    /// The resource was deleted.
    ResourceDeleted { resource: ResourceId },
    /// The same update carries out this request of an administrator.
    RequestCommitted { request: RequestId },
}

/// The failovers of a group within its FailoverPeriod. The count is replicated so that a new owner
/// continues it. It has an age instead of a start time, because nodes' clocks are never compared.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default)]
pub struct FailoverCount {
    /// Failovers in the window.
    pub count: u32,
    /// The time since the period began, when the count was reported.
    pub age: Duration,
}

/// The replicated state of a group.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct GroupRow {
    /// The node that hosts the group, whether or not it is online.
    pub owner: NodeId,
    /// The reason for the last change of owner.
    pub cause: StateChangeCause,
}

/// An interface as its own node reports it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct InterfaceRow {
    /// Whether the interface has a link.
    pub linked: bool,
    /// Members of the view that it does not reach.
    pub unreached: NodeSet,
    /// Whether the interface fails to reach some member and also gets no ping reply from hosts
    /// outside the cluster.
    pub cut_off: bool,
}

impl InterfaceRow {
    /// The report of a healthy interface.
    pub const SOUND: Self = Self {
        linked: true,
        unreached: NodeSet::EMPTY,
        cut_off: false,
    };
}

/// The volatile tables of owners and states, which are equal on all members.
#[derive(Clone, Debug, PartialEq, Eq, Default)]
pub struct ObjectTable {
    /// Groups that ever had an owner since the cluster formed.
    pub groups: SharedMap<GroupId, GroupRow>,
    /// Resources that ever reported a state since the cluster formed.
    pub resources: ResourceRows,
    /// Incarnations of members that are stopping gracefully.
    pub leaving: BTreeMap<NodeId, Incarnation>,
    /// The groups whose move waits for a target node, with that node if one was named.
    pub queued: BTreeMap<GroupId, Option<NodeId>>,
    /// For each group, the nodes that lacked capacity for it and have not stopped a resource since.
    pub full: BTreeMap<GroupId, NodeSet>,
    /// Nodes that are isolated or quarantined.
    pub standings: BTreeMap<NodeId, NodeStanding>,
    /// Failovers of groups that have failed over since the cluster formed.
    pub failovers: BTreeMap<GroupId, FailoverCount>,
    /// The interfaces that are not healthy.
    pub interfaces: BTreeMap<(NodeId, NetworkId), InterfaceRow>,
    /// The latest requests that must not be carried out twice, oldest first.
    pub requests: Vec<RequestId>,
}

impl ObjectTable {
    /// Returns a node's latest report on its interface.
    #[must_use]
    pub fn interface(&self, node: NodeId, network: NetworkId) -> InterfaceRow {
        let known = self.interfaces.get(&(node, network));
        known.copied().unwrap_or(InterfaceRow::SOUND)
    }

    /// Returns whether a node is isolated or quarantined.
    #[must_use]
    pub fn standing(&self, node: NodeId) -> NodeStanding {
        self.standings.get(&node).copied().unwrap_or_default()
    }

    /// Applies one change. The state of a resource whose group has no owner is dropped, because the
    /// group was deleted while the change was in flight.
    pub fn apply(&mut self, change: &StateChange) {
        match change {
            StateChange::GroupOwner {
                group,
                owner,
                cause,
            } => {
                let owner = *owner;
                let cause = *cause;
                self.change_owner(*group, GroupRow { owner, cause });
            }
            StateChange::Resource {
                resource,
                group,
                state,
            } => {
                if let Some(owner) = self.groups.get(group).map(|row| row.owner) {
                    let row = ResourceRow {
                        group: *group,
                        state: *state,
                    };
                    let before = self.resources.insert(*resource, row);
                    let ran = before.is_some_and(|row| row.state == ResourceState::Online);
                    if ran && *state != ResourceState::Online {
                        self.ended_on(owner, *group);
                    }
                }
            }
            StateChange::GroupFailovers { group, count } => {
                self.failovers.insert(*group, *count);
            }
            StateChange::Interface { node, network, row } => {
                if *row == InterfaceRow::SOUND {
                    self.interfaces.remove(&(*node, *network));
                } else {
                    self.interfaces.insert((*node, *network), *row);
                }
            }
            StateChange::MoveQueued { group, to } => {
                self.queued.insert(*group, *to);
            }
            StateChange::MoveUnqueued { group } => {
                self.queued.remove(group);
            }
            StateChange::NoRoom { group, node } => {
                self.full.entry(*group).or_default().insert(*node);
            }
            StateChange::Barrier | StateChange::MoveRuled { .. } => {}
            StateChange::GroupDeleted { group } => self.forget(*group),
            StateChange::ResourceDeleted { resource } => {
                self.resources.remove(*resource);
            }
            StateChange::RequestCommitted { request } => {
                let surplus = (self.requests.len() + 1).saturating_sub(REQUESTS_MAX);
                self.requests.drain(..surplus);
                self.requests.push(*request);
            }
            StateChange::NodeStanding { node, standing } => self.stand(*node, *standing),
            StateChange::NodeLeaving { node, incarnation } => {
                self.leaving.insert(*node, *incarnation);
            }
        }
    }

    fn change_owner(&mut self, group: GroupId, row: GroupRow) {
        let mut ran = false;
        let state = ResourceState::Offline;
        for id in self.resources.of_group(group) {
            let before = self.resources.insert(id, ResourceRow { group, state });
            ran |= before.is_some_and(|it| it.state == ResourceState::Online);
        }
        let before = self.groups.insert(group, row);
        if let Some(before) = before.filter(|_| ran) {
            self.ended_on(before.owner, group);
        }
    }

    fn forget(&mut self, group: GroupId) {
        self.groups.remove(&group);
        for id in self.resources.of_group(group) {
            self.resources.remove(id);
        }
        self.queued.remove(&group);
        self.full.remove(&group);
        self.failovers.remove(&group);
    }

    fn stand(&mut self, node: NodeId, standing: NodeStanding) {
        if standing == NodeStanding::Normal {
            self.standings.remove(&node);
        } else {
            self.standings.insert(node, standing);
        }
    }

    /// Notes that a resource of `group` stopped on `node`, which may free capacity for other
    /// groups.
    fn ended_on(&mut self, node: NodeId, group: GroupId) {
        let others = self.full.iter_mut().filter(|(other, _)| **other != group);
        others.for_each(|(_, full)| full.remove(node));
    }
}

wire::codec!(enum StateChange {
    0 = GroupOwner { group, owner, cause },
    1 = Resource { resource, group, state },
    3 = GroupFailovers { group, count },
    4 = Interface { node, network, row },
    20 = NodeLeaving { node, incarnation },
    21 = Barrier,
    22 = MoveQueued { group, to },
    23 = MoveUnqueued { group },
    24 = NoRoom { group, node },
    25 = NodeStanding { node, standing },
    26 = GroupDeleted { group },
    27 = ResourceDeleted { resource },
    28 = MoveRuled { group, back, beside },
    29 = RequestCommitted { request },
});
wire::codec!(struct FailoverCount { count, age });
wire::codec!(struct GroupRow { owner, cause });
wire::codec!(struct InterfaceRow { linked, unreached, cut_off });
wire::codec!(struct ObjectTable {
    groups, resources, leaving, standings, queued, full, failovers, interfaces, requests,
});
