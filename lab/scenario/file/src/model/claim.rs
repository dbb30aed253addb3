//! Expectations: what must be true, and when.

use std::net::IpAddr;
use std::time::Duration;

use base::{GroupState, InterfaceState, NetworkState, NodeStanding, NodeState, ResourceState};

use super::{
    GuestState, LunRef, NicSelector, PoolState, ReplicaRole, ReplicaState, Selector,
    VirtualDiskState,
};
use crate::position::Position;

/// The timeout of an `exec` step that has none.
pub const EXEC_TIMEOUT: Duration = Duration::from_secs(10);

/// Something that must be true.
#[derive(Debug, Clone, PartialEq)]
pub struct Expectation {
    /// Where the file has it.
    pub position: Position,
    /// The expectation in one line, as the file words it; for reports.
    pub text: String,
    /// When it must hold.
    pub timing: Timing,
    /// Its step has a fault, an action or a `run` before it.
    pub follows_action: bool,
    /// The statement to check.
    pub claim: Claim,
}

/// When an expectation must hold. Nothing set: now.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Timing {
    /// Must first hold before so much time has passed.
    pub within: Option<Duration>,
    /// Holds from here to the end of the scenario; does not block.
    pub always: bool,
    /// Must hold so long without a break.
    pub held_for: Option<Duration>,
}

/// What must be true.
#[derive(Debug, Clone, PartialEq)]
pub enum Claim {
    /// The cluster as its nodes see it.
    Cluster {
        /// What is true of it.
        is: ClusterState,
        /// Only these nodes are asked; absent: some running node must say so (quorate), or no
        /// running node may say otherwise (not quorate), and every active member counts (mixed).
        at: Option<Selector>,
    },
    /// Groups; everything that is given must be true of every group picked.
    Group(GroupClaim),
    /// One resource; everything that is given must be true.
    Resource {
        /// Its group.
        group: String,
        /// Its name.
        resource: String,
        /// Its state.
        is: Option<ResourceClaim>,
        /// Words in its status text.
        status_contains: Option<String>,
    },
    /// How nodes reach a cluster shared volume.
    Volume {
        /// The group of its disk.
        group: String,
        /// The disk.
        resource: String,
        /// These nodes; absent: every live member.
        nodes: Option<Selector>,
        /// The way.
        is: VolumeKeyword,
    },
    /// Replicas of an availability group; everything that is given must be true of each.
    Replica {
        /// The group of its resource.
        group: String,
        /// The resource.
        resource: String,
        /// Their nodes.
        nodes: Selector,
        /// Their role.
        role: Option<ReplicaRole>,
        /// How far they follow the primary.
        is: Option<ReplicaState>,
    },
    /// The guest of a virtual machine; everything that is given must be true.
    Guest {
        /// The group of its resource.
        group: String,
        /// The resource.
        resource: String,
        /// Its state.
        is: Option<GuestState>,
        /// How often it has booted.
        boots: Option<Bounds>,
    },
    /// A pool of Storage Spaces Direct.
    Pool {
        /// Its array.
        array: String,
        /// Its state.
        is: PoolState,
    },
    /// A virtual disk of such a pool.
    VirtualDisk {
        /// Its logical unit.
        lun: LunRef,
        /// Its state.
        is: VirtualDiskState,
    },
    /// Every network picked is in the state, as the cluster has it.
    Network {
        /// The networks.
        networks: Selector,
        /// The state.
        is: NetworkState,
    },
    /// Every adapter picked is in the state, as the cluster has it.
    Nic {
        /// The adapters.
        nics: NicSelector,
        /// The state.
        is: InterfaceState,
    },
    /// Every node picked is in the state.
    Node {
        /// The nodes.
        nodes: Selector,
        /// The state.
        is: NodeClaim,
        /// As these nodes see it; absent: by their own report.
        at: Option<Selector>,
    },
    /// The vote that every node picked has now (`DynamicWeight`).
    Vote {
        /// The nodes.
        nodes: Selector,
        /// Whether they have one.
        has_vote: bool,
    },
    /// The witness.
    Witness(WitnessState),
    /// The votes that the cluster counts.
    Votes {
        /// All votes there are.
        total: Option<u32>,
        /// The votes present.
        have: Option<u32>,
        /// The votes that quorum needs.
        need: Option<u32>,
    },
    /// Who holds the reservation of a logical unit; `None` is `none`.
    LunHolder {
        /// The unit.
        lun: LunRef,
        /// The holder.
        holder: Option<Selector>,
    },
    /// What a name resolves to; empty is `none`.
    Dns {
        /// The name.
        name: String,
        /// Every address that it must resolve to, and no other.
        resolves: Vec<IpAddr>,
    },
    /// What the neighbour tables of machines have for an address.
    Neighbour {
        /// The address.
        address: IpAddr,
        /// The machines.
        at: Selector,
        /// The node that they believe to have it; `None` is `none`.
        holder: Option<Selector>,
    },
    /// A background client.
    Workload {
        /// Its name.
        name: String,
        /// Its longest time without an answer, since its target answered first, is at least this.
        pause_min: Duration,
        /// And at most this; absent: no limit.
        pause_max: Option<Duration>,
    },
    /// An event was logged since the latest fault began, or since the start.
    Event {
        /// Its number in Windows Server's event log.
        id: u32,
        /// On these nodes; absent: anywhere.
        node: Option<Selector>,
    },
    /// A command of the shell ends with this exit code on every machine picked.
    Exec {
        /// The command.
        command: String,
        /// The machines.
        nodes: Selector,
        /// The exit code.
        exit: i32,
        /// It is killed after this much real time; absent: the default.
        timeout: Option<Duration>,
    },
    /// A line of the cluster log contains a text.
    Log {
        /// The text.
        text: String,
        /// On these nodes; absent: anywhere.
        node: Option<Selector>,
    },
}

/// How a resource is.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ResourceClaim {
    /// In this state.
    State(ResourceState),
    /// Online Pending or Offline Pending.
    Pending,
}

impl ResourceClaim {
    /// Tells whether it is true of a resource in a state.
    #[must_use]
    pub fn holds_in(self, state: ResourceState) -> bool {
        match self {
            Self::State(wanted) => state == wanted,
            Self::Pending => state.is_pending(),
        }
    }
}

/// How a node is.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum NodeClaim {
    /// Its state.
    State(NodeState),
    /// What the cluster thinks of it beside that.
    Standing(NodeStanding),
}

/// What must be true of groups.
#[derive(Debug, Clone, PartialEq)]
pub struct GroupClaim {
    /// The groups.
    pub groups: Selector,
    /// The state.
    pub is: Option<GroupState>,
    /// The owner compared with the owner when the latest fault began, or by name.
    pub node: Option<NodeChange>,
    /// The owner's site.
    pub site: Option<String>,
    /// How many nodes own it.
    pub owners: Option<Bounds>,
    /// How often it has failed over.
    pub failovers: Option<Bounds>,
}

/// The owner of a group.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum NodeChange {
    /// Another one than when the latest fault began, or a later move of the group.
    Changed,
    /// The same as when the latest fault began.
    Unchanged,
    /// One of these.
    Is(Selector),
}

/// A number between two bounds, both included.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Bounds {
    /// Lowest.
    pub at_least: u32,
    /// Highest; absent: no limit.
    pub at_most: Option<u32>,
}

/// The cluster as its nodes see it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ClusterState {
    /// Has quorum.
    Quorate,
    /// Has no quorum.
    NotQuorate,
    /// Its active members run more than one release.
    MixedVersion,
    /// All its active members run the same release.
    OneVersion,
}

impl ClusterState {
    /// What is true when this is not.
    #[must_use]
    pub fn opposite(self) -> Self {
        match self {
            Self::Quorate => Self::NotQuorate,
            Self::NotQuorate => Self::Quorate,
            Self::MixedVersion => Self::OneVersion,
            Self::OneVersion => Self::MixedVersion,
        }
    }
}

/// State of the witness.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum WitnessState {
    /// Online.
    Online,
    /// Offline.
    Offline,
    /// Failed.
    Failed,
}

/// How a node reaches a cluster shared volume.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum VolumeKeyword {
    /// Not online.
    Offline,
    /// By itself.
    Direct,
    /// Through the coordinator, because an administrator wants it so.
    FileSystemRedirected,
    /// Through the coordinator, because it has no way to the disk.
    BlockRedirected,
    /// Not at the moment; reads and writes wait.
    Paused,
    /// Maintenance mode.
    Maintenance,
    /// Paused for too long.
    Inaccessible,
    /// Its disk failed on this node.
    DiskFailed,
}
