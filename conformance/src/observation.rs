//! What can be seen of a cluster from outside, as plain data.
//!
//! Names are those of the lab file. What a node claims and what it really does are kept apart:
//! [`GroupSeen::owner`] is the cluster's table, [`ResourceSeen::running_on`] is the truth.

use base::{
    EntryName, GroupState, NodeId, NodeState, Notice, PaxosTag, QuorumModel, ResourceId,
    ResourceState,
};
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
    /// Holder of the reservation of each clustered disk, by `array/lun`; absent: nobody.
    pub holders: BTreeMap<String, Option<String>>,
    /// Everything that nodes have said since the lab was formed, oldest first.
    pub events: Vec<Event>,
    /// Frames between nodes since the lab was formed, heartbeats left out, in the order in which
    /// they were sent; nothing where the subject cannot look into them.
    pub frames: Option<Vec<Frame>>,
    /// Instead of `events`, where nodes are seen from outside alone: signs and their nodes.
    pub outward: Vec<(String, Sign)>,
    /// Whether a case has read `events`, and so needs to hear what nodes say to themselves.
    pub overheard: Cell<bool>,
    /// The calls that Generic Script resources have received; those of one node are in order. On
    /// a real cluster the resource records them itself.
    pub calls: Vec<Call>,
}

/// One call of an entry point of a resource.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Call {
    /// When it began, since the lab was formed. Only times of one node can be compared exactly.
    pub at: Duration,
    /// The node on which it was made.
    pub node: String,
    /// The resource, as `group/resource`.
    pub resource: String,
    /// The entry point.
    pub entry: EntryName,
    /// It is a health check that has reported a failure.
    pub failed: bool,
}

/// Something that happened and that shows outside the cluster service: real clusters have it too.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Sign {
    /// An event of this number is in the node's logs.
    Logged(u16),
    /// The node has noticed that a resource is broken.
    Failure(ResourceId),
    /// A group has come to the node.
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

/// A frame that one node sent to another.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Frame {
    /// When, since the lab was formed.
    pub at: Duration,
    /// The sender's name.
    pub from: String,
    /// The receiver's name.
    pub to: String,
    /// By which service of messaging: `unicast`, `multicast`, `causal`, `request`, `reply`,
    /// `acknowledge`, `repair` or `forward`; or `membership`, `host`, `security`.
    pub service: &'static str,
    /// What it says, as `manager word`.
    pub word: String,
    /// Its number among the sender's.
    pub sequence: Option<u64>,
    /// Epoch of the view that it belongs to.
    pub view: Option<u64>,
    /// Id of the round that it belongs to.
    pub request: Option<u64>,
    /// How many multicasts its time stamp names.
    pub after: Option<u64>,
    /// Its protection on the way.
    pub protection: Option<Protection>,
    /// The sender's node name can be read in it.
    pub is_named: bool,
    /// A certificate can be found in it.
    pub has_certificate: bool,
}

/// How a frame is protected.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Protection {
    /// Not at all.
    Open,
    /// Signed.
    Signed,
    /// Encrypted.
    Encrypted,
}

/// One node.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NodeSeen {
    /// Its number in the configuration.
    pub id: NodeId,
    /// Whether anything runs on it.
    pub service: Service,
    /// Its state as the cluster shows it: by its own report while it runs, else
    /// [`NodeState::Down`].
    pub state: NodeState,
    /// Members of the view that this node has installed; empty without one.
    pub view: BTreeSet<String>,
    /// The votes as this node counts them; nothing while it has no view.
    pub votes: Option<Votes>,
    /// Tag of its replica of the cluster database; nothing while it does not run.
    pub tag: Option<PaxosTag>,
    /// What its machine answers when it is asked for its cluster service (GetNodeClusterState),
    /// where the subject can ask it.
    pub cluster_state: Option<u32>,
    /// Its event log while it runs: who noticed what, by the Windows numbers.
    pub log: Vec<(String, u16)>,
    /// It has the hive of the copy on the witness disk loaded, `0.Cluster`.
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
    /// The machine is frozen and will go on where it was.
    Frozen,
}

/// A count of votes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Votes {
    /// How they are counted.
    pub model: QuorumModel,
    /// Votes present, the witness included when it votes for this view.
    pub have: u32,
    /// Votes that quorum needs.
    pub needed: u32,
    /// All votes there are.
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
    /// Tag of the copy of the cluster database on it; nothing when it keeps none.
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
    /// The owner in the cluster's table, as the newest quorate view has it.
    pub owner: Option<String>,
    /// Its derived state.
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
    /// The flags of its share, where it has one that clients see and the subject shows them.
    pub share_flags: Option<u32>,
}

/// Something that a node said.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Event {
    /// When, since the lab was formed.
    pub at: Duration,
    /// Which node.
    pub node: String,
    /// The notice that it logged.
    pub notice: Notice,
}

impl Observation {
    /// Whether some running node says that it belongs to a view with quorum.
    #[must_use]
    pub fn quorate(&self) -> bool {
        self.nodes.values().any(NodeSeen::holds_quorum)
    }

    /// Whether every one of these nodes is an active member of a view with quorum.
    #[must_use]
    pub fn all_up<'a>(&self, nodes: impl IntoIterator<Item = &'a str>) -> bool {
        nodes.into_iter().all(|node| self.up(node))
    }

    /// Whether the group is online, all of its resources running on exactly its owner.
    #[must_use]
    pub fn online(&self, group: &str) -> bool {
        let resources = self.groups.get(group).map(|it| it.resources.values());
        self.runs_on_owner(group)
            && resources
                .into_iter()
                .flatten()
                .all(|it| it.running_on.len() == 1)
    }

    /// Returns whether a group is online on its owner, whatever other nodes still run of it.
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

    /// The owner of a group in the cluster's table.
    #[must_use]
    pub fn owner(&self, group: &str) -> Option<&str> {
        self.groups.get(group)?.owner.as_deref()
    }

    /// Derived state of a group; offline when there is none.
    #[must_use]
    pub fn group_state(&self, group: &str) -> GroupState {
        self.groups
            .get(group)
            .map_or(GroupState::Offline, |group| group.state)
    }

    /// Whether this one node is an active member of a view with quorum.
    #[must_use]
    pub fn up(&self, node: &str) -> bool {
        self.nodes.get(node).is_some_and(NodeSeen::holds_quorum)
    }

    /// Tag of a node's replica of the cluster database.
    #[must_use]
    pub fn tag(&self, node: &str) -> Option<PaxosTag> {
        self.nodes.get(node)?.tag
    }

    /// How many live nodes really run a resource, by `group/resource`.
    #[must_use]
    pub fn running(&self, path: &str) -> usize {
        self.resource(path)
            .map_or(0, |resource| resource.running_on.len())
    }

    /// A resource by `group/resource`.
    #[must_use]
    pub fn resource(&self, path: &str) -> Option<&ResourceSeen> {
        let (group, resource) = path.split_once('/')?;
        self.groups.get(group)?.resources.get(resource)
    }

    /// State of a resource by `group/resource`; offline when there is none.
    #[must_use]
    pub fn state(&self, path: &str) -> ResourceState {
        self.resource(path)
            .map_or(ResourceState::Offline, |resource| resource.state)
    }

    /// Events from this place in the list on.
    pub fn since(&self, mark: usize) -> impl Iterator<Item = &Event> {
        self.overheard.set(true);
        self.events.iter().skip(mark)
    }

    /// Signs after the mark, each with its node.
    pub fn signs(&self, mark: usize) -> impl Iterator<Item = (&str, Sign)> {
        let logged = self.events.iter().skip(mark);
        let logged = logged.filter_map(|it| Some((it.node.as_str(), Sign::of(&it.notice)?)));
        let outward = self.outward.iter().skip(mark);
        logged.chain(outward.map(|(node, sign)| (node.as_str(), *sign)))
    }

    /// The node of each such sign after the mark.
    #[must_use]
    pub fn showing(&self, mark: usize, sign: Sign) -> Vec<String> {
        let such = self.signs(mark).filter(|(_, it)| *it == sign);
        such.map(|(node, _)| node.to_owned()).collect()
    }
}

impl NodeSeen {
    /// Whether the node is an active member (paused counts) of a view that has quorum.
    #[must_use]
    pub fn holds_quorum(&self) -> bool {
        self.service == Service::Running
            && matches!(self.state, NodeState::Up | NodeState::Paused)
            && self.votes.is_some_and(|votes| votes.held)
    }
}
