//! The externally observable state of a cluster, as plain data.
//!
//! A *subject* is the cluster under test: simulated, emulated or real. A *notice* is a node's
//! report of something that happened in its cluster service. A *mark* is a position in the list of
//! the cluster's events; what comes after it is new.
//!
//! Names are those of the lab file. Claimed and actual state are separate: [`GroupSeen::owner`] is
//! what the cluster claims, and [`ResourceSeen::running_on`] is the ground truth.

use base::{
    EntryName, GroupState, NodeId, NodeState, Notice, PaxosTag, QuorumModel, ResourceId,
    ResourceState,
};
use lab_environment::tap::FrameSeen;
pub use lab_environment::tap::Protection;
use std::cell::Cell;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

/// A cluster at one moment.
#[derive(Debug, Clone, Default)]
pub struct Observation {
    /// Time since the lab was formed.
    pub at: Duration,
    /// Every node of the lab that is a member of the configured cluster.
    pub nodes: BTreeMap<String, NodeSeen>,
    /// Every group, without the core group.
    pub groups: BTreeMap<String, GroupSeen>,
    /// The witness, when one is configured.
    pub witness: Option<WitnessSeen>,
    /// The holder of each clustered disk's reservation, by `array/lun`; `None` if it is not
    /// reserved.
    pub holders: BTreeMap<String, Option<String>>,
    /// All notices that nodes have logged since the lab was formed, oldest first.
    pub events: Vec<Event>,
    /// The frames between nodes since the lab was formed, without heartbeats, in sending order;
    /// `None` if the subject cannot inspect them.
    pub frames: Option<Vec<Frame>>,
    /// Each [`Sign`] with its node. It replaces `events` for clusters that are seen only from
    /// outside.
    pub outward: Vec<(String, Sign)>,
    /// Whether a case has read `events`, and so needs the nodes' internal notices.
    pub overheard: Cell<bool>,
    /// The calls that Generic Script resources have received; those of one node are in order. On
    /// a real cluster the resource records them itself.
    pub calls: Vec<Call>,
}

/// One call of an entry point of a resource.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Call {
    /// The start time, since the lab was formed. Only times of one node can be compared exactly.
    pub at: Duration,
    /// The node on which it was made.
    pub node: String,
    /// The resource, as `group/resource`.
    pub resource: String,
    /// The entry point.
    pub entry: EntryName,
    /// Whether it is a health check that has reported a failure.
    pub failed: bool,
}

/// An occurrence that is visible outside the cluster service, and so on real clusters too.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Sign {
    /// An event of this number is in the node's logs.
    Logged(u16),
    /// The node has noticed that a resource is broken.
    Failure(ResourceId),
    /// A group has moved to the node.
    Moved,
}

impl Sign {
    fn of(notice: &Notice) -> Option<Self> {
        match notice {
            Notice::IsAliveFailed { resource } => Some(Self::Failure(*resource)),
            Notice::GroupMoved { .. } => Some(Self::Moved),
            other => other.event_id().map(Self::Logged),
        }
    }
}

/// A frame that one node sent to another, with the time since the lab was formed and their names.
pub type Frame = FrameSeen<Duration, String>;

/// One node.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NodeSeen {
    /// Its number in the configuration.
    pub id: NodeId,
    /// The state of its cluster service.
    pub service: Service,
    /// Its state as the cluster shows it: by its own report while it runs, else
    /// [`NodeState::Down`].
    pub state: NodeState,
    /// Members of the view that this node has installed; empty without one.
    pub view: BTreeSet<String>,
    /// The votes as this node counts them; `None` while it has no view.
    pub votes: Option<Votes>,
    /// The Paxos tag (version) of its replica of the cluster database; `None` while the node does
    /// not run.
    pub tag: Option<PaxosTag>,
    /// The result of GetNodeClusterState on its machine, if the subject can query it.
    pub cluster_state: Option<u32>,
    /// Its event log while it runs: the originating node and the Windows event id of each entry.
    pub log: Vec<(String, u16)>,
    /// Whether the node has loaded `0.Cluster`, the registry hive that holds the witness disk's
    /// copy of the cluster database.
    pub has_witness_hive: bool,
    /// Its registry, as text, by key.
    pub registry: BTreeMap<String, String>,
}

/// Whether a node's cluster service runs.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Service {
    /// The machine is off, or the service is stopped.
    Stopped,
    /// It runs.
    Running,
    /// The machine is frozen, and will resume where it stopped.
    Frozen,
}

/// A count of votes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Votes {
    /// The quorum model.
    pub model: QuorumModel,
    /// Votes present, the witness included when it votes for this view.
    pub have: u32,
    /// Votes that quorum needs.
    pub needed: u32,
    /// The total number of votes.
    pub total: u32,
    /// Whether the view has quorum.
    pub held: bool,
}

/// The witness.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct WitnessSeen {
    /// Its state.
    pub state: WitnessState,
    /// The node that owns it.
    pub owner: Option<String>,
    /// The tag of the witness's copy of the cluster database; `None` if it has no copy.
    pub tag: Option<PaxosTag>,
}

/// State of the witness resource.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum WitnessState {
    /// Usable.
    Online,
    /// Not in use.
    Offline,
    /// Did not work when it was last needed.
    Failed,
}

/// One group.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct GroupSeen {
    /// The owner according to the newest membership view that has quorum.
    pub owner: Option<String>,
    /// The group's state, derived from the states of its resources.
    pub state: GroupState,
    /// Its resources by name.
    pub resources: BTreeMap<String, ResourceSeen>,
}

/// One resource.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ResourceSeen {
    /// Its number in the configuration, as notices name it.
    pub id: ResourceId,
    /// Its state as the cluster shows it.
    pub state: ResourceState,
    /// The live nodes that really run it at this moment.
    pub running_on: BTreeSet<String>,
    /// The flags of the resource's file share; `None` unless clients can see such a share and the
    /// subject reports its flags.
    pub share_flags: Option<u32>,
}

/// A notice that a node logged.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Event {
    /// The time since the lab was formed.
    pub at: Duration,
    /// The node that logged it.
    pub node: String,
    /// The notice that it logged.
    pub notice: Notice,
}

impl Observation {
    /// Returns whether any running node reports that it belongs to a view with quorum.
    #[must_use]
    pub fn quorate(&self) -> bool {
        self.nodes.values().any(NodeSeen::holds_quorum)
    }

    /// Returns whether all these nodes are active members of a view with quorum.
    #[must_use]
    pub fn all_up<'a>(&self, nodes: impl IntoIterator<Item = &'a str>) -> bool {
        nodes.into_iter().all(|node| self.up(node))
    }

    /// Returns whether the group is online, with all its resources running only on its owner.
    #[must_use]
    pub fn online(&self, group: &str) -> bool {
        let resources = self.groups.get(group).map(|it| it.resources.values());
        self.runs_on_owner(group)
            && resources
                .into_iter()
                .flatten()
                .all(|it| it.running_on.len() == 1)
    }

    /// Returns whether a group is online on its owner, even if its resources still run elsewhere.
    pub(crate) fn runs_on_owner(&self, group: &str) -> bool {
        let Some(group) = self.groups.get(group) else {
            return false;
        };
        let Some(owner) = &group.owner else {
            return false;
        };
        let runs = |resource: &ResourceSeen| resource.running_on.contains(owner);
        group.state == GroupState::Online && group.resources.values().all(runs)
    }

    /// Returns the owner of a group, according to the cluster.
    #[must_use]
    pub fn owner(&self, group: &str) -> Option<&str> {
        self.groups.get(group)?.owner.as_deref()
    }

    /// Returns the derived state of a group; offline if there is no such group.
    #[must_use]
    pub fn group_state(&self, group: &str) -> GroupState {
        self.groups
            .get(group)
            .map_or(GroupState::Offline, |group| group.state)
    }

    /// Returns whether this node is an active member of a view with quorum.
    #[must_use]
    pub fn up(&self, node: &str) -> bool {
        self.nodes.get(node).is_some_and(NodeSeen::holds_quorum)
    }

    /// Returns the tag of a node's replica of the cluster database.
    #[must_use]
    pub fn tag(&self, node: &str) -> Option<PaxosTag> {
        self.nodes.get(node)?.tag
    }

    /// Returns how many live nodes really run the resource `group/resource`.
    #[must_use]
    pub fn running(&self, path: &str) -> usize {
        self.resource(path)
            .map_or(0, |resource| resource.running_on.len())
    }

    /// Returns the resource `group/resource`.
    #[must_use]
    pub fn resource(&self, path: &str) -> Option<&ResourceSeen> {
        let (group, resource) = path.split_once('/')?;
        self.groups.get(group)?.resources.get(resource)
    }

    /// Returns the state of the resource `group/resource`; offline if there is no such resource.
    #[must_use]
    pub fn state(&self, path: &str) -> ResourceState {
        self.resource(path)
            .map_or(ResourceState::Offline, |resource| resource.state)
    }

    /// Returns the events from index `mark` on.
    pub fn since(&self, mark: usize) -> impl Iterator<Item = &Event> {
        self.overheard.set(true);
        self.events.iter().skip(mark)
    }

    /// Returns the signs after the mark, each with its node.
    pub fn signs(&self, mark: usize) -> impl Iterator<Item = (&str, Sign)> {
        let logged = self.events.iter().skip(mark);
        let logged = logged.filter_map(|it| Some((it.node.as_str(), Sign::of(&it.notice)?)));
        let outward = self.outward.iter().skip(mark);
        logged.chain(outward.map(|(node, sign)| (node.as_str(), *sign)))
    }

    /// Returns the node of each occurrence of `sign` after the mark.
    #[must_use]
    pub fn showing(&self, mark: usize, sign: Sign) -> Vec<String> {
        let such = self.signs(mark).filter(|(_, it)| *it == sign);
        such.map(|(node, _)| node.to_owned()).collect()
    }
}

impl NodeSeen {
    /// Returns whether the node is an active member (up or paused) of a view that has quorum.
    #[must_use]
    pub fn holds_quorum(&self) -> bool {
        self.service == Service::Running
            && matches!(self.state, NodeState::Up | NodeState::Paused)
            && self.votes.is_some_and(|votes| votes.held)
    }
}
