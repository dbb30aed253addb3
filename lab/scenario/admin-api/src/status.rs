//! The status of a lab as seen from outside, which `looksalive ps` and `inspect` print.

use crate::{GroupState, MachineState, NodeState, ResourceState};

/// Version of the status format. Later versions only add keys.
pub const VERSION: u32 = 1;

api! {
    /// A running lab with its machines, disks and faults. It needs no quorum.
    pub struct Status {
        /// Version of this document.
        pub version: u32,
        /// Name of the lab.
        pub lab: String,
        /// Its unique id.
        pub uid: String,
        /// `local` or `docker`.
        pub backend: String,
        /// The release that the cluster behaves like, such as `2012r2`.
        pub generation: String,
        /// The path of its files.
        pub folder: String,
        /// Milliseconds since it started.
        pub up_ms: u64,
        /// Whether the cluster has quorum.
        pub quorate: bool,
        /// Whether the nodes are agreeing on a new view.
        pub regrouping: bool,
        /// The count of votes; absent without quorum.
        pub votes: Option<Votes>,
        /// The current voters; absent without quorum.
        pub voters: Option<Voters>,
        /// What the votes come to if one more member, or the witness, is lost now.
        #[serde(default)]
        pub losses: Vec<Loss>,
        /// The witness; absent if there is none.
        pub witness: Option<WitnessStatus>,
        /// The nodes.
        pub nodes: Vec<NodeStatus>,
        /// The groups.
        pub groups: Vec<GroupStatus>,
        /// The disks.
        pub disks: Vec<DiskStatus>,
        /// The active faults, as the timeline has them.
        pub faults: Vec<String>,
        /// All machines, also those outside the cluster.
        #[serde(default)]
        pub machines: Vec<MachineStatus>,
        /// The ports that are published on this computer.
        #[serde(default)]
        pub ports: Vec<PortStatus>,
    }

    /// The votes after one more loss, before the cluster can adjust them.
    pub struct Loss {
        /// The node that is lost; absent for the witness.
        pub node: Option<String>,
        /// The votes that remain.
        pub have: u32,
        /// Whether they are enough.
        pub is_survived: bool,
    }

    /// A machine of the lab.
    pub struct MachineStatus {
        /// Its name.
        pub name: String,
        /// Whether it runs.
        pub state: MachineState,
        /// Its address on each of its networks.
        pub addresses: Vec<String>,
        /// `starting`, `healthy`, `unhealthy` or `exited`; absent if it has no commands of its own.
        pub health: Option<String>,
    }

    /// A published port.
    pub struct PortStatus {
        /// The role that it follows; absent for the port of a machine.
        pub role: Option<String>,
        /// The machine that it leads to now.
        pub machine: Option<String>,
        /// `ADDRESS:PORT` on this computer.
        pub host: String,
        /// The port on the machine.
        pub port: u16,
        /// `tcp` or `udp`.
        pub protocol: String,
    }

    /// The count of votes.
    pub struct Votes {
        /// Votes that the members have.
        pub have: u32,
        /// Votes that quorum needs.
        pub needed: u32,
        /// The total number of votes.
        pub total: u32,
    }

    /// The nodes and the witness that currently have a vote.
    pub struct Voters {
        /// The nodes with a vote.
        pub nodes: Vec<String>,
        /// Whether the witness has a vote.
        pub witness: bool,
    }

    /// The witness resource.
    pub struct WitnessStatus {
        /// Its name.
        pub name: String,
        /// Its state; absent while no node reports it.
        pub state: Option<ResourceState>,
        /// The node on which it is online.
        pub holder: Option<String>,
    }

    /// A node and its machine.
    pub struct NodeStatus {
        /// Its name.
        pub name: String,
        /// The state of its machine.
        pub machine: MachineState,
        /// Its state in the cluster.
        pub state: Option<NodeState>,
        /// Whether it is part of a view that has quorum.
        pub quorate: bool,
        /// The process id of its cluster service, on `local`.
        pub process: Option<u32>,
        /// Its container, on `docker`.
        pub container: Option<String>,
        /// The Paxos tag of its copy of the cluster database.
        pub tag: Option<String>,
        /// Its network adapters.
        pub adapters: Vec<AdapterStatus>,
        /// Its memory in bytes, if the lab file gives it.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub memory: Option<u64>,
        /// The updates that the lab file gives it, whether or not a script has installed them.
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        pub updates: Vec<PendingUpdate>,
    }

    /// An update that Windows Update offers to a node.
    #[derive(Eq)]
    pub struct PendingUpdate {
        /// Its article, such as `KB5031364`.
        pub article: String,
        /// Its title.
        pub title: String,
        /// Whether it needs a restart of the node.
        pub restart: bool,
        /// Whether every attempt to install it fails.
        pub fails: bool,
    }

    /// A network adapter.
    pub struct AdapterStatus {
        /// Its network.
        pub network: String,
        /// Its address.
        pub address: String,
        /// Whether its link is up.
        pub linked: bool,
    }

    /// A group (role).
    pub struct GroupStatus {
        /// Its name.
        pub name: String,
        /// Its state; absent while no node reports it.
        pub state: Option<GroupState>,
        /// The node that owns it.
        pub owner: Option<String>,
        /// Its resources.
        pub resources: Vec<ResourceStatus>,
        /// Whether its clients get answers.
        #[serde(default)]
        pub is_served: bool,
        /// The addresses of its IP Address resources.
        #[serde(default)]
        pub addresses: Vec<String>,
    }

    /// A resource.
    pub struct ResourceStatus {
        /// Its name.
        pub name: String,
        /// The name of its type.
        #[serde(rename = "type")]
        pub resource_type: String,
        /// Its state; absent while no node reports it.
        pub state: Option<ResourceState>,
        /// The nodes on which it really runs.
        pub runs_on: Vec<String>,
    }

    /// A disk and its iSCSI address.
    pub struct DiskStatus {
        /// `ARRAY/LUN`.
        pub name: String,
        /// The node that holds its reservation.
        pub holder: Option<String>,
        /// `HOST:PORT` of its target.
        pub portal: Option<String>,
        /// The iSCSI name of its target.
        pub target: Option<String>,
        /// Its logical unit number.
        pub lun: u16,
        /// Whether the target requires CHAP.
        pub chap: bool,
    }
}
