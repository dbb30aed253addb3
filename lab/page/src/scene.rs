//! The scene (the state that the page draws at one moment), and its changes since the previous
//! moment.

use std::collections::BTreeMap;
use std::sync::Arc;

use base::{
    GroupId, GroupState, NodeId, NodeSet, NodeStanding, PaxosTag, QuorumState, ResourceId,
    ResourceState,
};
use lab_backend::Backend;
use lab_backend::backend::{RolesToCheck, TouchCursor};
use lab_backend::log::Entry;
use lab_backend::observation::{NodeSeen, Observation, Observer, authority};
use lab_environment::net::Rule;
use lab_environment::{FaultId, RunState};
use lab_file::model::ReplicaRole;
use lab_plan::Names;
use middle::database::Hive;
use middle::quorum;
use middle::settings::Settings;
use serde::Serialize;

use crate::disks;
use crate::logged::{Logged, Votes};
use crate::mechanism::{Heartbeats, Silence};
use crate::network_faults::NetworkFaults;
use crate::stale::Inputs;
use crate::topology::Configuration;

/// The count of votes with which a node found that it has no quorum.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
struct FailedCount {
    votes: Votes,
    /// The nodes that were counted.
    view: Vec<String>,
    voters: Vec<String>,
}

/// A node.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct NodeScene {
    /// `off`, `stopped` (without a cluster service), `frozen` or `running`.
    #[serde(rename = "life")]
    run_state: &'static str,
    /// Its state in the cluster, as Windows prints it.
    state: &'static str,
    /// `held`, `asking` while it arbitrates for the witness, or `none`.
    quorum: &'static str,
    /// The members of its current view.
    view: Vec<String>,
    /// The votes as it counts them.
    votes: Option<Votes>,
    /// The voters according to this node; `witness` stands for the witness.
    voters: Vec<String>,
    /// Whether the node counts the witness's vote as held.
    witness: bool,
    /// Whether its cluster runs with forced quorum.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    forced: bool,
    /// Members of its view that this node has declared down, before it has counted the votes
    /// without them.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    lost: Vec<String>,
    /// The last count of votes, if its cluster service has stopped for lack of votes.
    #[serde(skip_serializing_if = "Option::is_none")]
    failed_count: Option<FailedCount>,
    /// Whether `off` means only that its machine does not answer.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    unreachable: bool,
}

impl NodeScene {
    /// Keeps only what other nodes know of this one: its state in the cluster.
    fn become_unreachable(&mut self) {
        *self = Self {
            run_state: "off",
            state: self.state,
            quorum: "none",
            unreachable: true,
            ..Self::default()
        };
    }
}

/// A group.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct GroupScene {
    /// Its state as Windows prints it; `None` while several nodes run it.
    state: Option<&'static str>,
    /// The node that runs it, or else the owner in the cluster's table if that is a member.
    owner: Option<String>,
    /// The nodes that own it, if there are several.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    owners: Vec<String>,
    /// Whether one of its resources actually runs on several nodes.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    split_brain: bool,
    /// Those of several owners on which one of its resources has failed.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    failed_on: Vec<String>,
    /// The state of each resource, as Windows prints it.
    resources: BTreeMap<String, &'static str>,
    /// Of an availability group: the role of each node's replica, with the state of a secondary.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    replicas: BTreeMap<String, String>,
    /// Of a virtual machine: the state of its guest.
    #[serde(skip_serializing_if = "Option::is_none")]
    guest: Option<&'static str>,
    /// Whether its virtual machine is unmonitored, because its owner is isolated.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    unmonitored: bool,
}

/// The changes between two frames. A deleted group is `None`.
#[derive(Clone, Debug, Default, Serialize)]
pub struct Changes {
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    nodes: BTreeMap<String, NodeScene>,
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    groups: BTreeMap<String, Option<GroupScene>>,
    /// The holder of each disk, and that of the witness share under the key `witness`.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    disks: BTreeMap<String, Option<String>>,
    /// Whether each disk is unreachable from all nodes.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    dead: BTreeMap<String, bool>,
    #[serde(rename = "wounds", skip_serializing_if = "Option::is_none")]
    network_faults: Option<NetworkFaults>,
    /// Members, witness and the states of networks.
    #[serde(skip_serializing_if = "Option::is_none")]
    cluster: Option<Configuration>,
    /// All heartbeats that are being missed.
    #[serde(skip_serializing_if = "Option::is_none")]
    silences: Option<Vec<Silence>>,
}

impl Changes {
    pub(crate) fn is_empty(&self) -> bool {
        let Self {
            nodes,
            groups,
            disks,
            dead,
            network_faults,
            cluster,
            silences,
        } = self;
        nodes.is_empty()
            && groups.is_empty()
            && disks.is_empty()
            && dead.is_empty()
            && network_faults.is_none()
            && cluster.is_none()
            && silences.is_none()
    }

    /// Returns the changed roles, each with the names of its resources.
    pub(crate) fn roles(&self) -> impl Iterator<Item = (&String, impl Iterator<Item = &String>)> {
        let all = self.groups.iter();
        all.filter_map(|(name, it)| Some((name, it.as_ref()?.resources.keys())))
    }

    /// Removes what an administrator cannot see: faults, and why a machine does not answer.
    pub(crate) fn hide_causes(&mut self) {
        self.dead.clear();
        self.network_faults = None;
        if let Some(cluster) = &mut self.cluster {
            cluster.pathless.clear();
        }
        for node in self.nodes.values_mut() {
            if matches!(node.run_state, "off" | "frozen") {
                node.become_unreachable();
            }
        }
    }

    /// Merges later changes into these.
    pub(crate) fn extend(&mut self, later: Self) {
        self.nodes.extend(later.nodes);
        self.groups.extend(later.groups);
        self.disks.extend(later.disks);
        self.dead.extend(later.dead);
        self.network_faults = later.network_faults.or(self.network_faults.take());
        self.cluster = later.cluster.or(self.cluster.take());
        self.silences = later.silences.or(self.silences.take());
    }
}

/// The inputs of a node's scene: its observation, and the database version, quorum state, witness
/// ownership and reachable peers from its snapshot.
type Source = (NodeSeen, Option<(PaxosTag, QuorumState, bool, NodeSet)>);

/// The last observed state, from which changes are computed.
#[derive(Clone, Debug, Default)]
pub(crate) struct Scenery {
    nodes: BTreeMap<String, NodeScene>,
    groups: BTreeMap<String, Option<GroupScene>>,
    disks: BTreeMap<String, Option<String>>,
    dead: BTreeMap<String, bool>,
    /// The inputs of each node's last scene. Most changes affect one node, so the others are
    /// skipped.
    sources: BTreeMap<NodeId, Source>,
    pub(crate) inputs: Inputs,
    pub(crate) cursor: TouchCursor,
    rules: Vec<(FaultId, Rule)>,
    /// A cache of the voters and of whether quorum is forced, by the version of the cluster
    /// database.
    voters: BTreeMap<PaxosTag, (Vec<String>, bool)>,
    cluster: Option<Configuration>,
    /// The settings of the cluster, with the database that they were read from.
    settings: Option<(Arc<Hive>, Settings)>,
    heartbeats: Heartbeats,
    logged: Logged,
}

impl Scenery {
    /// Processes an entry of the log; call this before [`Self::look`].
    pub(crate) fn apply_entry(&mut self, entry: &Entry) {
        self.heartbeats.apply_entry(entry);
        if let Some(nodes) = self.logged.apply_entry(entry) {
            self.sources.retain(|node, _| !nodes.contains(*node));
        }
    }

    fn failed_count(&self, node: NodeId, names: &Names) -> Option<FailedCount> {
        let (votes, view) = self.logged.failed_count(node)?;
        let before = self.nodes.get(&names.of_node(node))?;
        let voters = before
            .failed_count
            .as_ref()
            .map_or(&before.voters, |it| &it.voters);
        Some(FailedCount {
            votes,
            view: view.iter().map(|it| names.of_node(it)).collect(),
            voters: voters.clone(),
        })
    }

    /// Observes all nodes, and the groups and disks that may have changed.
    fn observe(&mut self, world: &dyn Backend, touched: &RolesToCheck) -> Observation {
        let observer = Observer::of(world);
        let plan = &world.plan;
        let nodes = plan.all().iter().map(|it| (it, observer.node(it)));
        let mut nodes = nodes.collect();
        self.logged.complete_nodes(&mut nodes);
        let mut stale = self.inputs.stale_groups(world, &nodes, &touched.roles);
        stale.extend(
            touched
                .roles
                .iter()
                .filter(|it| self.logged.is_moving(**it)),
        );
        stale.retain(|it| plan.model.groups.contains_key(it));
        let resources = stale.iter().flat_map(|it| plan.model.of_group(*it));
        let resources = resources.map(|(id, _)| (id, observer.resource(id)));
        Observation {
            at: world.now(),
            nodes,
            groups: stale.iter().map(|it| (*it, observer.group(*it))).collect(),
            resources: resources.collect(),
            holders: disks::holders(world, touched),
        }
    }

    /// Returns the changes in the world since the last call.
    pub(crate) fn look(&mut self, world: &dyn Backend) -> Changes {
        let touched = world.roles_to_check(&mut self.cursor);
        let mut seen = self.observe(world, &touched);
        let lost = forget_lost_owners(world, &mut seen);
        self.logged.complete_groups(&mut seen);
        let names = &world.plan.names;
        let mut nodes = BTreeMap::new();
        for (node, of_node) in &seen.nodes {
            if self.is_new(world, *node, of_node) {
                nodes.insert(names.of_node(*node), self.node(world, *node, of_node));
            }
        }
        let groups = seen.groups.keys();
        let scene = |it| group_scene(world, &seen, it, lost.get(&it).copied());
        let groups = groups.map(|it| (names.of_group(*it), Some(scene(*it))));
        let mut groups: BTreeMap<_, _> = groups.collect();
        // All groups are observed after one was deleted or renamed.
        if seen.groups.len() == world.plan.model.groups.len() {
            for known in self.groups.keys() {
                groups.entry(known.clone()).or_insert(None);
            }
        }
        let (disks, dead) = disks::scenes(world, &seen);
        let rules = world.networks.rules();
        let is_new = rules != self.rules.as_slice();
        if is_new {
            self.rules = rules.to_vec();
        }
        // Without a cluster, the last one's settings stand: a node that is out may not know them.
        if let Some(member) = authority(world) {
            // The next comparison then finds only what has changed since this one.
            let known = self.settings.take();
            let known = known.filter(|(hive, _)| hive.has_settings_of(&member.hive));
            let settings = known.map_or_else(|| Settings::read(&member.hive), |(_, it)| it);
            self.settings = Some((Arc::clone(&member.hive), settings));
        }
        let before = self.cluster.as_ref().filter(|_| !touched.are_all);
        let cluster = Configuration::of(
            world,
            self.settings.as_ref().map(|(_, settings)| settings),
            before,
        );
        let cluster = Some(cluster).filter(|it| self.cluster.as_ref() != Some(it));
        if cluster.is_some() {
            self.cluster.clone_from(&cluster);
        }
        Changes {
            cluster,
            silences: self.heartbeats.changes(world),
            nodes: update_and_diff(&mut self.nodes, nodes),
            groups: update_and_diff(&mut self.groups, groups),
            disks: update_and_diff(&mut self.disks, disks),
            dead: update_and_diff(&mut self.dead, dead),
            network_faults: is_new.then(|| NetworkFaults::of(world)),
        }
    }

    fn is_new(&mut self, world: &dyn Backend, node: NodeId, seen: &NodeSeen) -> bool {
        let snapshot = world.snapshot(node);
        let source = (
            seen.clone(),
            snapshot.map(|it| (it.tag, it.quorum, it.witness_held, it.reachable)),
        );
        self.sources.insert(node, source.clone()) != Some(source)
    }

    fn node(&mut self, world: &dyn Backend, node: NodeId, seen: &NodeSeen) -> NodeScene {
        let names = &world.plan.names;
        let snapshot = world.snapshot(node);
        let voters = snapshot.map(|snapshot| {
            let known = self.voters.entry(snapshot.tag);
            let known = known.or_insert_with(|| {
                let settings = Settings::read(&snapshot.hive);
                (voters(&settings, names), settings.fix_quorum)
            });
            known.clone()
        });
        let (voters, forced) = voters.unwrap_or_default();
        let forced = self.logged.is_forced(node).unwrap_or(forced);
        let is_lost = |peer: &NodeId| snapshot.is_some_and(|it| !it.reachable.contains(*peer));
        let lost = seen.view.iter().filter(is_lost);
        NodeScene {
            lost: lost.map(|it| names.of_node(it)).collect(),
            failed_count: self
                .failed_count(node, names)
                .filter(|_| seen.run_state == RunState::Stopped),
            run_state: match seen.run_state {
                RunState::Off => "off",
                RunState::Stopped => "stopped",
                RunState::Running => "running",
                RunState::Frozen => "frozen",
            },
            state: match seen.standing {
                NodeStanding::Normal => seen.state.label(),
                standing => standing.label(),
            },
            quorum: match snapshot.map(|it| it.quorum) {
                Some(QuorumState::Held) => "held",
                Some(QuorumState::Arbitrating) => "asking",
                Some(QuorumState::Absent) if self.logged.asks_witness(node) => "asking",
                Some(QuorumState::Absent) | None => "none",
            },
            view: seen.view.iter().map(|it| names.of_node(it)).collect(),
            votes: seen.votes.map(|votes| Votes {
                have: votes.have,
                needed: votes.needed,
                total: votes.total,
            }),
            voters,
            forced,
            witness: snapshot.is_some_and(|it| it.witness_held),
            unreachable: false,
        }
    }
}

/// Clears the recorded owner of each group whose owner has left the cluster, and returns those
/// owners. The cluster's group table names a lost owner until the group is placed again, but the
/// page should draw on such a node only the groups that it actually runs.
fn forget_lost_owners(world: &dyn Backend, seen: &mut Observation) -> BTreeMap<GroupId, NodeId> {
    let view = authority(world).and_then(|snapshot| snapshot.view);
    let members = view.map_or(NodeSet::EMPTY, |(_, members)| members);
    let lost = seen.groups.iter_mut().filter_map(|(id, group)| {
        let owner = group.table_owner.take_if(|it| !members.contains(*it))?;
        Some((*id, owner))
    });
    lost.collect()
}

/// Returns the names of the nodes that have a vote, and `witness` if the witness has one.
fn voters(settings: &Settings, names: &Names) -> Vec<String> {
    let votes = quorum::Configuration::of(settings);
    let has_vote = |node: &&NodeId| votes.tally(NodeSet::one(**node), false).have > 0;
    let nodes = settings.nodes.keys().filter(has_vote);
    let nodes = nodes.map(|node| names.of_node(*node));
    let witness = votes.tally(NodeSet::EMPTY, true).have > 0;
    nodes.chain(witness.then(|| "witness".to_owned())).collect()
}

/// Updates `before` with `now`, and returns the entries that have changed.
fn update_and_diff<T: Clone + PartialEq>(
    before: &mut BTreeMap<String, T>,
    mut now: BTreeMap<String, T>,
) -> BTreeMap<String, T> {
    now.retain(|name, scene| before.get(name) != Some(scene));
    before.extend(now.clone());
    now
}

fn group_scene(
    world: &dyn Backend,
    seen: &Observation,
    group: GroupId,
    lost_owner: Option<NodeId>,
) -> GroupScene {
    let plan = &world.plan;
    let resources = plan.model.of_group(group).map(|(id, settings)| {
        let state = seen.resources.get(&id).map(|it| it.state());
        let state = state.map_or(ResourceState::Offline.label(), |state| {
            state.map_or("on several nodes", ResourceState::label)
        });
        (settings.name.clone(), state)
    });
    let owners = seen
        .groups
        .get(&group)
        .map(|it| it.owners)
        .filter(|it| it.len() > 1);
    let owners = || owners.into_iter().flat_map(NodeSet::iter);
    let ids = || plan.model.of_group(group).map(|(id, _)| id);
    let own = || ids().filter_map(|it| seen.resources.get(&it));
    let has_failed =
        |node: &NodeId| own().any(|it| it.on.get(node) == Some(&ResourceState::Failed));
    let failed_on = owners().filter(has_failed);
    let guest = ids().find_map(|it| world.outside.products().guest(it));
    let is_isolated = |node: &NodeId| {
        let standing = seen.nodes.get(node).map(|it| it.standing);
        standing == Some(NodeStanding::Isolated) && seen.owner(group).is_none_or(|it| it == *node)
    };
    let is_machine = plan
        .model
        .of_group(group)
        .any(|(_, resource)| resource.kind().is_machine());
    let isolated_host = lost_owner.filter(|it| is_machine && is_isolated(it));
    let owner = seen.owner(group).or(isolated_host);
    GroupScene {
        unmonitored: isolated_host.is_some(),
        replicas: ids().flat_map(|it| replicas(world, it)).collect(),
        guest: guest.map(|it| it.state().label()),
        owners: owners().map(|it| plan.names.of_node(it)).collect(),
        failed_on: failed_on.map(|it| plan.names.of_node(it)).collect(),
        split_brain: own().any(|it| it.running_on.len() > 1),
        state: seen
            .groups
            .get(&group)
            .and_then(|it| it.state)
            .map(GroupState::label),
        owner: owner.map(|node| plan.names.of_node(node)),
        resources: resources.collect(),
    }
}

/// Returns the replicas of an availability group resource, with their states in SQL Server's
/// spelling.
fn replicas(world: &dyn Backend, resource: ResourceId) -> Vec<(String, String)> {
    let Some(group) = world.outside.products().availability_group(resource) else {
        return Vec::new();
    };
    let state = |node| match group.role(node) {
        ReplicaRole::Secondary => format!("Secondary, {}", group.state(node).label()),
        role => role.label().to_owned(),
    };
    let replica = |node| (world.plan.names.of_node(node), state(node).to_uppercase());
    group.replicas().iter().map(replica).collect()
}
