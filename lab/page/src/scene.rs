//! What there is to see at one moment, and what of it is not as it was before.

use std::collections::BTreeMap;

use base::{GroupState, NodeId, NodeSet, NodeStanding, PaxosTag, QuorumState, ResourceState};
use middle::settings::Settings;
use middle::settings::votes::count;
use plan::Names;
use play::Stage;
use play::observation::{NodeSeen, Observation};
use serde::Serialize;
use surroundings::net::Rule;
use surroundings::{FaultId, Life};

use crate::topology::Wounds;

/// Votes as a node counts them.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub struct Votes {
    have: u32,
    needed: u32,
    total: u32,
}

/// A node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct NodeScene {
    /// `off`, `stopped` (without a cluster service), `frozen` or `running`.
    life: &'static str,
    /// As the cluster has it, in the product's words.
    state: &'static str,
    /// `held`, `asking` while it tries for the witness, or `none`.
    quorum: &'static str,
    /// With whom it believes to be the cluster.
    view: Vec<String>,
    /// The votes as it counts them.
    votes: Option<Votes>,
    /// Who has a vote, as it believes; the witness by the word `witness`.
    voters: Vec<String>,
    /// It believes to have the vote of the witness.
    witness: bool,
    /// Its cluster runs with forced quorum.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    forced: bool,
}

/// A group.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct GroupScene {
    /// In the product's words; nothing while several nodes run it.
    state: Option<&'static str>,
    /// By what runs, or by the cluster's table where nothing does.
    owner: Option<String>,
    /// The nodes that have it, if there are several.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    owners: Vec<String>,
    /// One of its resources really runs on several nodes.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    split_brain: bool,
    /// Its resources, in the product's words.
    resources: BTreeMap<String, &'static str>,
}

/// What is not as it was. A group that is gone is nothing.
#[derive(Clone, Debug, Default, Serialize)]
pub struct Changes {
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    nodes: BTreeMap<String, NodeScene>,
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    groups: BTreeMap<String, Option<GroupScene>>,
    /// Who holds each disk, and the witness share under the word `witness`.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    disks: BTreeMap<String, Option<String>>,
    /// Whether each disk serves no node.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    dead: BTreeMap<String, bool>,
    /// What is wrong with networks.
    #[serde(skip_serializing_if = "Option::is_none")]
    wounds: Option<Wounds>,
}

impl Changes {
    pub(crate) fn is_empty(&self) -> bool {
        let Self {
            nodes,
            groups,
            disks,
            dead,
            wounds,
        } = self;
        nodes.is_empty()
            && groups.is_empty()
            && disks.is_empty()
            && dead.is_empty()
            && wounds.is_none()
    }

    /// Adds what has changed since.
    pub(crate) fn extend(&mut self, later: Self) {
        self.nodes.extend(later.nodes);
        self.groups.extend(later.groups);
        self.disks.extend(later.disks);
        self.dead.extend(later.dead);
        self.wounds = later.wounds.or(self.wounds.take());
    }
}

/// A node as it is seen, with the replica, quorum and witness of its picture.
type Source = (NodeSeen, Option<(PaxosTag, QuorumState, bool)>);

/// What was seen last.
#[derive(Debug, Default)]
pub(crate) struct Scenery {
    nodes: BTreeMap<String, NodeScene>,
    groups: BTreeMap<String, Option<GroupScene>>,
    disks: BTreeMap<String, Option<String>>,
    dead: BTreeMap<String, bool>,
    /// What the scene of each node was made from: most changes are of one node among many.
    sources: BTreeMap<NodeId, Source>,
    rules: Vec<(FaultId, Rule)>,
    /// Who has a vote and whether quorum is forced, by the version of the database that says so.
    voters: BTreeMap<PaxosTag, (Vec<String>, bool)>,
}

impl Scenery {
    /// Looks at the world; what is not as it was at the last look.
    pub(crate) fn look<W: Stage>(&mut self, world: &W) -> Changes {
        let seen = Observation::of(world);
        let names = &world.plan().names;
        let mut nodes = BTreeMap::new();
        for (node, of_node) in &seen.nodes {
            if self.is_new(world, *node, of_node) {
                nodes.insert(names.of_node(*node), self.node(world, *node, of_node));
            }
        }
        let groups = seen.groups.keys();
        let groups = groups.map(|it| (names.of_group(*it), Some(group_scene(world, &seen, *it))));
        let mut groups: BTreeMap<_, _> = groups.collect();
        for known in self.groups.keys() {
            groups.entry(known.clone()).or_insert(None);
        }
        let name = |node: NodeId| names.of_node(node);
        let holders = seen.holders.iter();
        let holders = holders.map(|(disk, holder)| (names.of_disk(*disk), holder.map(name)));
        let share = world
            .share()
            .map(|share| ("witness".to_owned(), share.holder().map(name)));
        let disks = holders.chain(share).collect();
        let is_dead = |disk| !seen.nodes.keys().any(|node| world.serves(*node, disk));
        let dead = seen
            .holders
            .keys()
            .map(|it| (names.of_disk(*it), is_dead(*it)));
        let rules = world.networks().rules();
        let is_new = rules != self.rules.as_slice();
        if is_new {
            self.rules = rules.to_vec();
        }
        Changes {
            nodes: news(&mut self.nodes, nodes),
            groups: news(&mut self.groups, groups),
            disks: news(&mut self.disks, disks),
            dead: news(&mut self.dead, dead.collect()),
            wounds: is_new.then(|| Wounds::of(world)),
        }
    }

    fn is_new<W: Stage>(&mut self, world: &W, node: NodeId, seen: &NodeSeen) -> bool {
        let picture = world.picture(node);
        let source = (
            seen.clone(),
            picture.map(|it| (it.tag, it.quorum, it.witness_held)),
        );
        self.sources.insert(node, source.clone()) != Some(source)
    }

    fn node<W: Stage>(&mut self, world: &W, node: NodeId, seen: &NodeSeen) -> NodeScene {
        let names = &world.plan().names;
        let picture = world.picture(node);
        let voters = picture.map(|picture| {
            let known = self.voters.entry(picture.tag);
            let known = known.or_insert_with(|| {
                let settings = Settings::read(&picture.hive);
                (voters(&settings, names), settings.fix_quorum)
            });
            known.clone()
        });
        let (voters, forced) = voters.unwrap_or_default();
        NodeScene {
            life: match seen.life {
                Life::Off => "off",
                Life::Stopped => "stopped",
                Life::Running => "running",
                Life::Frozen => "frozen",
            },
            state: match seen.standing {
                NodeStanding::Normal => seen.state.label(),
                standing => standing.label(),
            },
            quorum: match picture.map(|it| it.quorum) {
                Some(QuorumState::Held) => "held",
                Some(QuorumState::Arbitrating) => "asking",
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
            witness: picture.is_some_and(|it| it.witness_held),
        }
    }
}

/// Who has a vote: whoever counts for something alone.
fn voters(settings: &Settings, names: &Names) -> Vec<String> {
    let has_vote = |node: &&NodeId| count(settings, NodeSet::one(**node), false).have > 0;
    let nodes = settings.nodes.keys().filter(has_vote);
    let nodes = nodes.map(|node| names.of_node(*node));
    let witness = count(settings, NodeSet::EMPTY, true).have > 0;
    nodes.chain(witness.then(|| "witness".to_owned())).collect()
}

/// Takes over what is there now, and gives back what is not as it was.
fn news<T: Clone + PartialEq>(
    before: &mut BTreeMap<String, T>,
    mut now: BTreeMap<String, T>,
) -> BTreeMap<String, T> {
    now.retain(|name, scene| before.get(name) != Some(scene));
    before.extend(now.clone());
    now
}

fn group_scene<W: Stage>(world: &W, seen: &Observation, group: base::GroupId) -> GroupScene {
    let plan = world.plan();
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
    let owners = owners.into_iter().flat_map(NodeSet::iter);
    let mut own = plan
        .model
        .of_group(group)
        .filter_map(|it| seen.resources.get(&it.0));
    GroupScene {
        owners: owners.map(|it| plan.names.of_node(it)).collect(),
        split_brain: own.any(|it| it.running_on.len() > 1),
        state: seen
            .groups
            .get(&group)
            .and_then(|it| it.state)
            .map(GroupState::label),
        owner: seen.owner(group).map(|node| plan.names.of_node(node)),
        resources: resources.collect(),
    }
}
