//! The actual state of a lab, against which a scenario's expectations are checked.
//!
//! The state reflects what live nodes really run, not what they report: an address that its node
//! has stopped answering for is not online, whatever the node's tables contain. A node is live if
//! its cluster service runs and its machine is not frozen.

use std::collections::BTreeMap;

use base::{
    DiskId, Generation, GroupId, GroupState, NodeId, NodeSet, NodeStanding, NodeState, PaxosTag,
    ResourceId, ResourceState, Timestamp,
};
use lab_environment::RunState;
use middle::quorum::Tally;
use node::NodeSnapshot;
use top::rcm::{ResourceParameters, is_elsewhere};

use crate::backend::Backend;
use crate::checkers::is_active;

/// The observed state of a node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NodeSeen {
    /// The run state of its machine.
    pub run_state: RunState,
    /// The state that the node reports while it is live. A node that is not live counts as Up until
    /// no live active node has it in its membership view, and then as Down.
    pub state: NodeState,
    /// Its isolation or quarantine status according to the newest active membership view; if there
    /// is no such view, according to the node itself.
    pub standing: NodeStanding,
    /// The release that its cluster service runs; `None` while the service is not running.
    pub version: Option<Generation>,
    /// The view that it has installed; empty without one.
    pub view: NodeSet,
    /// Whether it is an active member of a view with quorum.
    pub quorate: bool,
    /// The votes as it counts them.
    pub votes: Option<Tally>,
    /// The Paxos tag (version) of its replica of the cluster database, while it is live.
    pub tag: Option<PaxosTag>,
}

impl NodeSeen {
    /// Returns whether quarantine keeps the node out of the cluster.
    #[must_use]
    pub fn is_kept_out(&self) -> bool {
        self.standing == NodeStanding::Quarantined && !self.quorate
    }
}

/// The observed state of a group.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GroupSeen {
    /// Live nodes on which at least one of its resources is not offline.
    pub owners: NodeSet,
    /// The owner according to the group table of the newest active membership view.
    pub table_owner: Option<NodeId>,
    /// Its state; none while several nodes own it.
    pub state: Option<GroupState>,
    /// How many resources it has.
    pub resources: usize,
}

/// The observed state of a resource.
#[derive(Clone, Debug, PartialEq, Eq, Default)]
pub struct ResourceSeen {
    /// Its state on each live node where it is not offline.
    pub on: BTreeMap<NodeId, ResourceState>,
    /// Live nodes that really run it.
    pub running_on: NodeSet,
}

impl ResourceSeen {
    /// Returns its state; `None` while several nodes have it in a state other than offline.
    #[must_use]
    pub fn state(&self) -> Option<ResourceState> {
        match self.on.len() {
            0 => Some(ResourceState::Offline),
            1 => self.on.values().next().copied(),
            _ => None,
        }
    }
}

/// The ground truth of a lab at one moment.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Observation {
    /// The time of the lab.
    pub at: Timestamp,
    /// Every member.
    pub nodes: BTreeMap<NodeId, NodeSeen>,
    /// Every group, the core group included.
    pub groups: BTreeMap<GroupId, GroupSeen>,
    /// Every resource.
    pub resources: BTreeMap<ResourceId, ResourceSeen>,
    /// The holder of each disk's reservation, according to the SCSI target.
    pub holders: BTreeMap<DiskId, Option<NodeId>>,
}

impl Observation {
    /// Observes all nodes, groups, resources and disks.
    #[must_use]
    pub fn of(world: &dyn Backend) -> Self {
        let observer = Observer::of(world);
        let plan = &world.plan;
        let groups = plan.model.groups.keys();
        let resources = plan.model.resources.keys();
        Self {
            at: world.now(),
            nodes: plan
                .all()
                .iter()
                .map(|it| (it, observer.node(it)))
                .collect(),
            groups: groups.map(|it| (*it, observer.group(*it))).collect(),
            resources: resources.map(|it| (*it, observer.resource(*it))).collect(),
            holders: world
                .plan
                .disks
                .iter()
                .map(|disk| (disk.id, world.holder(disk.id)))
                .collect(),
        }
    }

    /// Returns the nodes that are active members of a view with quorum.
    #[must_use]
    pub fn quorate(&self) -> NodeSet {
        let nodes = self.nodes.iter();
        nodes
            .filter(|(_, seen)| seen.quorate)
            .map(|(node, _)| *node)
            .collect()
    }

    /// Returns the owner of a group; see [`GroupSeen::owner`].
    #[must_use]
    pub fn owner(&self, group: GroupId) -> Option<NodeId> {
        self.groups.get(&group)?.owner()
    }
}

impl GroupSeen {
    /// Returns the node that runs the group, or the owner in the table if none does. `None` if
    /// several nodes run it.
    #[must_use]
    pub fn owner(&self) -> Option<NodeId> {
        match self.owners.len() {
            0 => self.table_owner,
            1 => self.owners.first(),
            _ => None,
        }
    }
}

/// Observes single objects of the lab, at a cost that does not grow with their number.
#[derive(Debug)]
pub struct Observer<'a> {
    world: &'a dyn Backend,
    /// The snapshots of the live nodes.
    snapshots: Vec<&'a NodeSnapshot>,
    authority: Option<&'a NodeSnapshot>,
}

impl<'a> Observer<'a> {
    /// Creates an observer of the lab's current state.
    #[must_use]
    pub fn of(world: &'a dyn Backend) -> Self {
        let snapshots: Vec<&NodeSnapshot> = world
            .live()
            .iter()
            .filter_map(|it| world.snapshot(it))
            .collect();
        let active = snapshots.iter().copied().filter(|it| is_active(it));
        let authority = active.max_by_key(|it| it.view.map(|(view, _)| view.epoch));
        Self {
            world,
            snapshots,
            authority,
        }
    }

    /// Returns the nodes that are active members of a view with quorum.
    #[must_use]
    pub fn quorate(&self) -> NodeSet {
        let active = self.snapshots.iter().filter(|it| is_active(it));
        active
            .map(|it| it.node)
            .collect::<NodeSet>()
            .intersection(self.world.plan.all())
    }

    /// Observes a node.
    #[must_use]
    pub fn node(&self, node: NodeId) -> NodeSeen {
        see_node(self, node)
    }

    /// Detects a live node that reports itself as a member although a peer in its view has a view
    /// without it. Returns Down if the peer's view is later, as after a pause, and Joining
    /// otherwise. Returns `None` if no peer disputes the node's membership.
    #[must_use]
    pub fn disputed(&self, node: NodeId) -> Option<NodeState> {
        let own = self.snapshots.iter().find(|it| it.node == node)?;
        let (view, members) = own.view.filter(|_| own.state != NodeState::Joining)?;
        let peers = self.snapshots.iter().filter(|it| members.contains(it.node));
        let others = peers.filter_map(|it| it.view);
        let without = others.filter(|(_, members)| !members.contains(node));
        let newest = without.map(|(view, _)| view.epoch).max()?;
        Some(match newest > view.epoch {
            true => NodeState::Down,
            false => NodeState::Joining,
        })
    }

    /// Observes a group. One that does not exist is offline and has no owner.
    #[must_use]
    pub fn group(&self, group: GroupId) -> GroupSeen {
        see_group(self, group)
    }

    /// Observes a resource.
    #[must_use]
    pub fn resource(&self, resource: ResourceId) -> ResourceSeen {
        see_resource(self.world, &self.snapshots, resource)
    }
}

/// Returns the snapshot whose tables are authoritative: that of a live active member of the newest
/// view.
pub fn authority(world: &dyn Backend) -> Option<&NodeSnapshot> {
    Observer::of(world).authority
}

fn see_node(observer: &Observer<'_>, node: NodeId) -> NodeSeen {
    let run_state = observer.world.run_state(node);
    let snapshots = &observer.snapshots;
    let snapshot = snapshots.iter().find(|snapshot| snapshot.node == node);
    let counted_in = |it: &&&NodeSnapshot| {
        is_active(it) && it.view.is_some_and(|(_, members)| members.contains(node))
    };
    let state = match snapshot {
        Some(snapshot) => snapshot.state,
        // The cluster has not noticed yet: it still counts the node as a member.
        None if snapshots.iter().any(|it| counted_in(&it)) => NodeState::Up,
        None => NodeState::Down,
    };
    let authority = observer.authority.or(snapshot.copied());
    NodeSeen {
        run_state,
        state,
        standing: authority
            .and_then(|it| it.standings.get(&node))
            .copied()
            .unwrap_or_default(),
        version: snapshot.map(|it| it.version),
        view: snapshot
            .and_then(|it| it.view)
            .map_or(NodeSet::EMPTY, |(_, members)| members),
        quorate: snapshot.is_some_and(|it| is_active(it)),
        votes: snapshot.and_then(|it| it.tally),
        tag: snapshot.map(|it| it.tag),
    }
}

fn see_resource(
    world: &dyn Backend,
    snapshots: &[&NodeSnapshot],
    resource: ResourceId,
) -> ResourceSeen {
    let mut seen = ResourceSeen::default();
    let really = really_on(world, resource);
    let is_hosted = is_hosted(world, resource);
    let has_ended = |node| world.outside.products().is_failing(node, resource);
    for snapshot in snapshots {
        let believed = snapshot.running.get(&resource).copied().unwrap_or_default();
        let runs = really.contains(snapshot.node);
        let works = runs && !has_failed(world, snapshot.node, resource);
        let state = match believed {
            ResourceState::Online if !works => ResourceState::Failed,
            // The node reports it as offline, but it really runs.
            ResourceState::Offline if is_hosted && runs && !has_ended(snapshot.node) => {
                ResourceState::Online
            }
            believed => believed,
        };
        if runs {
            seen.running_on.insert(snapshot.node);
        }
        if state != ResourceState::Offline {
            seen.on.insert(snapshot.node, state);
        }
    }
    for node in unmonitored_hosts(world, resource).iter() {
        seen.running_on.insert(node);
        seen.on.insert(node, ResourceState::Online);
    }
    seen
}

/// Returns the nodes that really run a resource: live nodes, and for a virtual machine also nodes
/// that have lost their cluster service.
pub fn running_on(world: &dyn Backend, resource: ResourceId) -> NodeSet {
    let live = world.live().intersection(really_on(world, resource));
    live.union(unmonitored_hosts(world, resource))
}

/// Returns the machines without a cluster service that still run this virtual machine.
fn unmonitored_hosts(world: &dyn Backend, resource: ResourceId) -> NodeSet {
    match parameters(world, resource) {
        Some(parameters) if parameters.kind().is_machine() => {
            let alone = |node: &NodeId| {
                has_no_service(world, *node)
                    && !world.outside.products().is_failing(*node, resource)
            };
            world.outside.runs(resource).iter().filter(alone).collect()
        }
        _ => NodeSet::EMPTY,
    }
}

/// Returns whether a node's machine is up without a working cluster service. On backends with real
/// processes, the service's process may exist without reporting a snapshot: while it starts, or
/// after the service in it has halted.
fn has_no_service(world: &dyn Backend, node: NodeId) -> bool {
    match world.run_state(node) {
        RunState::Stopped => true,
        RunState::Running => world.snapshot(node).is_none(),
        RunState::Off | RunState::Frozen => false,
    }
}

fn see_group(observer: &Observer<'_>, group: GroupId) -> GroupSeen {
    let world = observer.world;
    let model = &observer.world.plan.model;
    let members = model
        .of_group(group)
        .map(|(id, _)| (id, observer.resource(id)));
    let members: Vec<(ResourceId, ResourceSeen)> = members.collect();
    let owners: NodeSet = members
        .iter()
        .flat_map(|(_, seen)| seen.on.keys().copied())
        .collect();
    let on = |node: NodeId| {
        let plugged = |network| world.networks.of(node.into()).any(|it| it == network);
        let here = members
            .iter()
            .filter(|(id, _)| !is_elsewhere(model, *id, plugged));
        GroupState::derive(here.map(|(_, seen)| seen.on.get(&node).copied().unwrap_or_default()))
    };
    let state = match owners.len() {
        0 => Some(GroupState::Offline),
        1 => owners.first().map(on),
        _ => None,
    };
    GroupSeen {
        owners,
        table_owner: observer
            .authority
            .and_then(|it| it.groups.get(&group))
            .map(|row| row.owner),
        state,
        resources: members.len(),
    }
}

fn parameters(world: &dyn Backend, resource: ResourceId) -> Option<&ResourceParameters> {
    let settings = world.plan.model.resources.get(&resource)?;
    Some(&settings.parameters)
}

fn is_hosted(world: &dyn Backend, resource: ResourceId) -> bool {
    !matches!(
        parameters(world, resource),
        Some(
            ResourceParameters::PhysicalDisk { .. }
                | ResourceParameters::FileShareWitness
                | ResourceParameters::CloudWitness,
        )
    )
}

/// Returns the nodes that really run the resource, or hold its disk or share.
pub fn really_on(world: &dyn Backend, resource: ResourceId) -> NodeSet {
    let holder = match parameters(world, resource) {
        Some(ResourceParameters::PhysicalDisk { disk, .. }) => world.holder(*disk),
        Some(ResourceParameters::FileShareWitness | ResourceParameters::CloudWitness) => world
            .share()
            .and_then(lab_environment::share::Share::holder),
        _ => return world.outside.runs(resource),
    };
    holder.into_iter().collect()
}

/// Returns whether a resource has stopped working on a node in a way that fails its health check.
pub fn has_failed(world: &dyn Backend, node: NodeId, resource: ResourceId) -> bool {
    if world.is_broken(node, resource) || world.outside.products().is_failing(node, resource) {
        return true;
    }
    let settings = world.plan.model.resources.get(&resource);
    match settings.map(|it| &it.parameters) {
        Some(ResourceParameters::PhysicalDisk { disk, .. }) => {
            !world.serves(node, *disk) && !world.io_holds.has(node, *disk)
        }
        Some(ResourceParameters::FileShareWitness | ResourceParameters::CloudWitness) => !world
            .share()
            .is_some_and(|share| share.reaches(node, &world.networks)),
        Some(ResourceParameters::IpAddress { network, .. }) => {
            !world.networks.is_linked(node.into(), *network)
        }
        _ => false,
    }
}
