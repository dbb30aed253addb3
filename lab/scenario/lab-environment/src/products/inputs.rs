//! The lab state that the models of products read in one update, and the context that collects
//! their effects.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use base::{DiskId, NodeId, NodeSet, NodeState, ProductEvent, RequestId, ResourceId, Timestamp};
use lab_file::model::SqlFault;
use lab_plan::Plan;
use node::NodeSnapshot;
use top::api::AdminReply;

use super::{Effects, ProductFault};
use crate::net::Networks;

/// The state of a lab at one moment, as the product models need it.
#[derive(Clone, Copy)]
pub struct Inputs<'a> {
    /// The time of the lab.
    pub now: Timestamp,
    /// A counter that the backend raises whenever the state of the lab changes.
    pub changes: u64,
    /// The lab's plan.
    pub plan: &'a Plan,
    /// Its networks.
    pub networks: &'a Networks,
    /// Machines with power.
    pub powered: NodeSet,
    /// Machines with power that are not frozen.
    pub awake: NodeSet,
    /// Machines whose cluster service was killed and has not started again.
    pub killed: NodeSet,
    /// Active members of a view with quorum, whose service neither hangs nor is frozen.
    pub active: NodeSet,
    /// Returns the snapshot of a node's cluster service.
    pub snapshot: &'a dyn Fn(NodeId) -> Option<&'a NodeSnapshot>,
    /// The resources that faults have targeted so far; no other one can be broken.
    pub named: &'a BTreeSet<ResourceId>,
    /// Whether a fault has broken a resource on a node.
    pub is_broken: &'a dyn Fn(NodeId, ResourceId) -> bool,
    /// Whether a node's I/O to a disk is stuck in a driver.
    pub is_stuck: &'a dyn Fn(NodeId, DiskId) -> bool,
    /// Whether a node has a path to its own copy of a disk, and the disk works.
    pub has_path: &'a dyn Fn(NodeId, DiskId) -> bool,
    /// Whether a disk has no space left.
    pub is_full: &'a dyn Fn(DiskId) -> bool,
    /// The reply to a request, once there is one.
    pub reply: &'a dyn Fn(RequestId) -> Option<&'a AdminReply>,
}

impl std::fmt::Debug for Inputs<'_> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "Inputs at {:?}", self.now)
    }
}

impl<'a> Inputs<'a> {
    /// Returns a node's snapshot while it is a member of a cluster, including during a regroup.
    pub(super) fn member(&self, node: NodeId) -> Option<&'a NodeSnapshot> {
        (self.snapshot)(node).filter(|it| it.state != NodeState::Joining)
    }

    pub(super) fn are_connected(&self, one: NodeId, other: NodeId) -> bool {
        self.networks.exchange(one.into(), other.into())
    }
}

/// The context of one update: its inputs, and the effects and next deadline that it produces.
pub(super) struct Update<'a> {
    pub inputs: Inputs<'a>,
    pub now: Timestamp,
    pub faults: Vec<ProductFault>,
    /// During the update of SQL Server: the node on which each of its resources was started last,
    /// while it runs there.
    pub servers: BTreeMap<ResourceId, NodeId>,
    pub effects: Effects,
    pub deadline: Option<Timestamp>,
}

impl<'a> Update<'a> {
    pub(super) fn new(
        inputs: Inputs<'a>,
        faults: Vec<ProductFault>,
        events: Vec<(NodeId, ResourceId, ProductEvent)>,
    ) -> Self {
        let effects = Effects {
            events,
            ..Effects::default()
        };
        Self {
            inputs,
            now: inputs.now,
            faults,
            servers: BTreeMap::new(),
            effects,
            deadline: None,
        }
    }

    pub(super) fn log(&mut self, node: NodeId, resource: ResourceId, event: ProductEvent) {
        self.effects.events.push((node, resource, event));
    }

    /// Returns whether time `at` has come. If not, schedules an update for it.
    pub(super) fn has_reached(&mut self, at: Timestamp) -> bool {
        if at > self.now {
            self.update_at(at);
        }
        at <= self.now
    }

    /// Schedules an update.
    pub(super) fn update_at(&mut self, at: Timestamp) {
        self.deadline = Some(self.deadline.map_or(at, |it| it.min(at)));
    }

    /// Returns whether the SQL Server of a resource has a fault on a node. A replica of an
    /// availability group also has the faults of the failover cluster instance that hosts it.
    pub(super) fn has(&self, resource: ResourceId, node: NodeId, fault: SqlFault) -> bool {
        let has = |of| self.faults.contains(&ProductFault::Sql(of, node, fault));
        has(resource) || self.instance(resource, node).is_some_and(has)
    }

    /// Returns whether the SQL Server service that hosts an availability group's replica is started
    /// on a node.
    pub(super) fn is_up(&self, group: ResourceId, node: NodeId) -> bool {
        let runs_here = |instance| self.servers.get(&instance) == Some(&node);
        self.inputs.powered.contains(node)
            && !self.has(group, node, SqlFault::ServiceDown)
            && self.instance(group, node).is_none_or(runs_here)
    }

    fn instance(&self, group: ResourceId, node: NodeId) -> Option<ResourceId> {
        let server = self.inputs.plan.products.sql.get(&group)?;
        server.instances.get(&node).copied()
    }

    /// Returns the latest tick up to now of a timer that began at `start` and has this interval.
    pub(super) fn last_tick(&self, start: Timestamp, interval: Duration) -> Timestamp {
        let past = self.now.since(start).as_nanos() % interval.as_nanos().max(1);
        self.now - Duration::from_nanos(u64::try_from(past).unwrap_or_default())
    }
}
