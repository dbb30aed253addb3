//! Expectations: what must be true, and when.

use std::net::IpAddr;
use std::time::Duration;

use base::{GroupState, InterfaceState, NetworkState, NodeStanding, NodeState, ResourceState};

use super::{
    CopyState, GuestState, LunRef, NicSelector, PoolState, ReplicaRole, ReplicaState, Selector,
    VirtualDiskState,
};
use crate::position::Position;

/// The timeout of an `exec` step that has none.
pub const EXEC_TIMEOUT: Duration = Duration::from_secs(10);

/// A claim with its timing: one `expect` entry.
#[derive(Debug, Clone, PartialEq)]
pub struct Expectation {
    /// Its position in the lab file.
    pub position: Position,
    /// The expectation's source text on one line, for reports.
    pub text: String,
    /// The time limits within which it must hold.
    pub timing: Timing,
    /// When its times begin to count.
    pub clock: ClockStart,
    /// The statement to check.
    pub claim: Claim,
}

/// The moment at which the clock of an expectation starts.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum ClockStart {
    /// When the scenario reaches the expectation.
    #[default]
    Check,
    /// When its step begins, before the step's fault, action or `run`.
    Step,
    /// When the latest fault or action began, or the latest `run` or `when` ended. The expectation
    /// is watched together with those between that step and itself.
    Latest,
}

/// The timing of an expectation. If no field is set, it is checked once, immediately.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Timing {
    /// The deadline by which the claim must become true.
    pub within: Option<Duration>,
    /// Whether the claim must hold from this step to the end of the scenario. The step does not
    /// wait for that.
    pub always: bool,
    /// The time for which the claim must stay true without a break.
    pub held_for: Option<Duration>,
    /// How the claim relates to the time at which the cluster has settled.
    pub mode: Mode,
    /// Whether heavy packet loss, which keeps the cluster from settling, leaves it undecided.
    pub needs_calm: bool,
}

impl Timing {
    /// That of a claim without any key about time, unless its state is a passing one.
    pub const SETTLED: Self = Self {
        within: None,
        always: false,
        held_for: None,
        mode: Mode::Settled,
        needs_calm: true,
    };

    /// Returns whether the claim must hold from the first moment on: it has `for` or `always`, and
    /// no time to come true.
    #[must_use]
    pub fn is_throughout(self) -> bool {
        self.mode != Mode::Once && self.within.is_none() && (self.always || self.held_for.is_some())
    }
}

/// How long a claim has to hold, and its deadline if it has no `within`. The cluster has settled
/// when it has finished reacting to all faults and actions.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Mode {
    /// The claim must hold from its deadline until the cluster has settled. Without `within` the
    /// deadline is that moment.
    Settled,
    /// The claim must hold at some time from the start of its step to the same deadline.
    Once,
    /// The claim counts as soon as it holds. Without `within` it must hold now.
    #[default]
    Immediate,
    /// The recovery after a round of a drill or swarm. Like `Settled` if the claim holds at its
    /// first check or while a fault is undetected, and else like `Immediate`. After `within` it
    /// waits only for an undetected fault: rounds have no failover limit, so a server that cannot
    /// start never lets the cluster settle.
    Recovery,
}

/// A statement about the lab that an expectation checks.
#[derive(Debug, Clone, PartialEq)]
pub enum Claim {
    /// The cluster's state, as its nodes report it.
    Cluster {
        /// The expected state.
        is: ClusterState,
        /// The nodes to check. If absent, `Quorate` needs one running node that reports quorum,
        /// `NotQuorate` needs that no node reports it, and the claims about versions cover all
        /// active members.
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
        /// A substring of its status text.
        status_contains: Option<String>,
    },
    /// The access mode of nodes to a cluster shared volume.
    Volume {
        /// The group of its disk.
        group: String,
        /// The disk.
        resource: String,
        /// These nodes; absent: every live member.
        nodes: Option<Selector>,
        /// The expected access mode.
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
        /// Their synchronization state.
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
        /// The number of times that it has booted.
        boots: Option<Bounds>,
    },
    /// A pool of Storage Spaces Direct.
    Pool {
        /// Its array.
        array: String,
        /// Its state.
        is: PoolState,
    },
    /// A virtual disk of a Storage Spaces Direct pool.
    VirtualDisk {
        /// Its logical unit.
        lun: LunRef,
        /// Its state.
        is: VirtualDiskState,
    },
    /// A replicated disk; everything that is given must be true.
    ReplicatedDisk {
        /// Its logical unit.
        lun: LunRef,
        /// Nodes of the writable copy.
        source: Option<Selector>,
        /// The state of the other copy.
        is: Option<CopyState>,
    },
    /// Every selected network has this state in the cluster's view.
    Network {
        /// The networks.
        networks: Selector,
        /// The state.
        is: NetworkState,
    },
    /// Every selected adapter has this state in the cluster's view.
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
        /// The nodes whose view is checked; absent: each selected node's own report.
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
        /// The total number of votes.
        total: Option<u32>,
        /// The votes present.
        have: Option<u32>,
        /// The votes that quorum needs.
        need: Option<u32>,
    },
    /// The holder of a logical unit's reservation.
    LunHolder {
        /// The unit.
        lun: LunRef,
        /// The holder; `None` if there must be no reservation.
        holder: Option<Selector>,
    },
    /// The addresses that a name resolves to; empty for `resolves: none`.
    Dns {
        /// The name.
        name: String,
        /// Every address that it must resolve to, and no other.
        resolves: Vec<IpAddr>,
    },
    /// An entry in the neighbour tables (ARP caches) of machines.
    Neighbour {
        /// The address.
        address: IpAddr,
        /// The machines.
        at: Selector,
        /// The node that the entry must point to; `None` if there must be no entry.
        holder: Option<Selector>,
    },
    /// The longest outage that a background client has seen.
    Workload {
        /// Its name.
        name: String,
        /// The lower bound of the client's longest outage. Outages count only after the resource
        /// that the client uses has answered once.
        pause_min: Duration,
        /// The upper bound of that outage; absent: no limit.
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
        /// The wall-clock time after which the command is killed; absent: the default.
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

impl Claim {
    /// Returns whether it says that a role or resource is not online.
    #[must_use]
    pub fn is_about_failure(&self) -> bool {
        match self {
            Self::Group(it) => it.is.is_some_and(|it| it != GroupState::Online),
            Self::Resource { is, .. } => is.is_some_and(|it| !it.holds_in(ResourceState::Online)),
            _ => false,
        }
    }

    /// Returns whether it says that a role, resource or guest works, on whichever node.
    #[must_use]
    pub fn is_served_anywhere(&self) -> bool {
        match self {
            Self::Group(it) => {
                it.is == Some(GroupState::Online) && it.node.is_none() && it.site.is_none()
            }
            Self::Resource { is, .. } => *is == Some(ResourceClaim::State(ResourceState::Online)),
            Self::Guest { is, .. } => *is == Some(GuestState::Running),
            _ => false,
        }
    }

    /// Returns whether it is about something that happens, rather than about a state.
    #[must_use]
    pub fn is_event(&self) -> bool {
        matches!(self, Self::Event { .. } | Self::Log { .. })
    }
}

/// The expected state of a resource.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ResourceClaim {
    /// In this state.
    State(ResourceState),
    /// Online Pending or Offline Pending.
    Pending,
}

impl ResourceClaim {
    /// Returns whether a resource in `state` satisfies the claim.
    #[must_use]
    pub fn holds_in(self, state: ResourceState) -> bool {
        match self {
            Self::State(wanted) => state == wanted,
            Self::Pending => state.is_pending(),
        }
    }
}

/// The expected state of a node.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum NodeClaim {
    /// Its state.
    State(NodeState),
    /// Its standing in the cluster, such as isolated or quarantined.
    Standing(NodeStanding),
}

/// A claim about groups.
#[derive(Debug, Clone, PartialEq)]
pub struct GroupClaim {
    /// The groups.
    pub groups: Selector,
    /// The state.
    pub is: Option<GroupState>,
    /// The expected owner: a named node, or a comparison with the owner when the latest fault
    /// began.
    pub node: Option<NodeChange>,
    /// The owner's site.
    pub site: Option<String>,
    /// The number of nodes that own it.
    pub owners: Option<Bounds>,
    /// The number of its failovers.
    pub failovers: Option<Bounds>,
}

impl Claim {
    /// Returns the claim that roles have a state, an owner, or both.
    #[must_use]
    pub fn of_roles(groups: Selector, is: Option<GroupState>, owner: Option<Selector>) -> Self {
        Self::Group(GroupClaim {
            groups,
            is,
            node: owner.map(NodeChange::Is),
            site: None,
            owners: None,
            failovers: None,
        })
    }
}

/// The expected owner of a group.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum NodeChange {
    /// A different owner than when the latest fault, or a later move of the group, began.
    Changed,
    /// The same as when the latest fault began.
    Unchanged,
    /// One of these.
    Is(Selector),
}

/// A number between two bounds, both included.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Bounds {
    /// The minimum.
    pub at_least: u32,
    /// The maximum; absent: no limit.
    pub at_most: Option<u32>,
}

/// The cluster as its nodes see it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ClusterState {
    /// Has quorum.
    Quorate,
    /// Has no quorum.
    NotQuorate,
    /// Its active members run more than one Windows Server release.
    MixedVersion,
    /// All its active members run the same release.
    OneVersion,
}

impl ClusterState {
    /// Returns the negation of this state.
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

/// The access mode of a node to a cluster shared volume.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum VolumeKeyword {
    /// Not online.
    Offline,
    /// Direct I/O to the disk.
    Direct,
    /// Through the coordinator, at an administrator's request.
    FileSystemRedirected,
    /// Through the coordinator, because the node has no path to the disk.
    BlockRedirected,
    /// Temporarily suspended; reads and writes wait.
    Paused,
    /// Maintenance mode.
    Maintenance,
    /// Paused for too long.
    Inaccessible,
    /// Its disk failed on this node.
    DiskFailed,
}
