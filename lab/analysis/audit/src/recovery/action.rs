//! What an administrator does to bring a cluster back, and the objects that it brings back.

use std::fmt;

use admin_api::Snapshot;
use import::server_of;

use crate::remedy::{NewWitness, group_path, string};

/// The replica of an availability group on one node. Its names are those of the real cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Replica {
    /// The role of the availability group.
    pub role: String,
    /// The node.
    pub node: String,
    /// The path of the group under `SQLSERVER:`, on the instance of this replica.
    path: String,
    /// Whether the cluster is a lab, whose shell cannot list databases.
    is_in_lab: bool,
}

impl Replica {
    /// Returns the replicas that a listing shows on a node, which is named in any case.
    pub fn on<'a>(listing: &'a Snapshot, node: &'a str) -> impl Iterator<Item = Self> + 'a {
        let is_in_lab = !listing.lab.is_empty();
        listing.resources.iter().filter_map(move |group| {
            let mut nodes = group.replicas.iter().flatten().map(|it| &it.node);
            let node = nodes.find(|it| it.to_lowercase() == node.to_lowercase())?;
            // SQL Server names the resource after the group; a lab names the role so.
            let name = if is_in_lab { &group.group } else { &group.name };
            Some(Self {
                role: group.group.clone(),
                node: node.clone(),
                path: group_path(server_of(group, node), name),
                is_in_lab,
            })
        })
    }
}

/// A change of the direction of a replication. Its names are those of the real cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ReplicationReversal {
    /// The resources of the replicated disks.
    pub disks: Vec<String>,
    /// A node of the copy that becomes the source.
    pub node: String,
    /// The replication group of that copy, if it is known.
    pub group: Option<String>,
    /// A node of the lost source, if one is known.
    pub old_node: Option<String>,
    /// The replication group of the lost source, if it is known.
    pub old_group: Option<String>,
}

/// An object that may be down. Its names are those of the real cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum DownObject {
    /// The cluster, with all roles that ran before it lost quorum.
    Cluster,
    /// A node.
    Node(String),
    /// The witness.
    Witness,
    /// A role.
    Role(String),
    /// A resource.
    Resource(String),
    /// A secondary replica, which is down while it receives no changes.
    Replica(Replica),
}

impl DownObject {
    /// Returns the command that moves a role or a shared volume to a node; otherwise `None`.
    #[must_use]
    pub fn move_to(&self, node: &str) -> Option<Action> {
        match self {
            Self::Role(role) => Some(Action::MoveRole(role.clone(), node.to_owned())),
            Self::Resource(name) => Some(Action::MoveVolume(name.clone(), node.to_owned())),
            _ => None,
        }
    }

    /// Returns the command that starts a role or a resource; `None` for other objects.
    #[must_use]
    pub fn start(&self) -> Option<Action> {
        match self {
            Self::Role(role) => Some(Action::StartRole(role.clone())),
            Self::Resource(name) => Some(Action::StartResource(name.clone())),
            _ => None,
        }
    }
}

impl fmt::Display for DownObject {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Cluster => f.write_str("the cluster"),
            Self::Witness => f.write_str("the witness"),
            Self::Node(name) | Self::Role(name) | Self::Resource(name) => f.write_str(name),
            Self::Replica(it) => write!(f, "the replica of {} on {}", it.role, it.node),
        }
    }
}

/// A command of an administrator. Its names are those of the real cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Action {
    /// Starts the cluster service of a node, whose machine has been turned on.
    StartNode(String),
    /// The same, but so that the node cannot form a cluster of its own.
    JoinNode(String),
    /// Stops the cluster service of a node.
    StopNode(String),
    /// Ends the quarantine of a node.
    ClearQuarantine(String),
    /// Ends the pause of a node.
    ResumeNode(String),
    /// Moves a role to a node.
    MoveRole(String, String),
    /// Moves a shared volume to a node.
    MoveVolume(String, String),
    /// Starts a role.
    StartRole(String),
    /// Starts a resource, after what it lacked has been repaired.
    StartResource(String),
    /// Sets the possible owners of a resource.
    SetOwners {
        /// The role of the resource. In a lab, other roles may have a resource of the same name.
        role: String,
        /// The name of the resource.
        resource: String,
        /// The new possible owners.
        nodes: Vec<String>,
    },
    /// Replaces the witness.
    SetWitness(NewWitness),
    /// Forms a cluster of one node, without enough votes.
    ForceQuorum(String),
    /// Makes a replica the primary, even if it is behind.
    ForceFailover(Replica),
    /// Lets a suspended replica catch up.
    ResumeReplica(Replica),
    /// Makes the other copy of replicated disks their source, even if it is behind.
    TurnReplication(ReplicationReversal),
    /// A line of PowerShell that the simulator cannot play.
    Other(String),
}

impl Action {
    /// Returns it as one line of PowerShell.
    #[must_use]
    pub fn powershell(&self) -> String {
        let start =
            |node: &str, switch: &str| format!("Start-ClusterNode -Name {}{switch}", string(node));
        match self {
            Self::StartNode(node) => start(node, ""),
            Self::JoinNode(node) => start(node, " -PreventQuorum"),
            Self::StopNode(node) => format!("Stop-ClusterNode -Name {}", string(node)),
            Self::ClearQuarantine(node) => start(node, " -ClearQuarantine"),
            Self::ForceQuorum(node) => start(node, " -ForceQuorum"),
            Self::ResumeNode(node) => format!("Resume-ClusterNode -Name {}", string(node)),
            Self::MoveRole(role, node) => {
                format!(
                    "Move-ClusterGroup -Name {} -Node {}",
                    string(role),
                    string(node)
                )
            }
            Self::MoveVolume(volume, node) => {
                let [volume, node] = [volume, node].map(|it| string(it));
                format!("Move-ClusterSharedVolume -Name {volume} -Node {node}")
            }
            Self::StartRole(role) => format!("Start-ClusterGroup -Name {}", string(role)),
            Self::StartResource(name) => format!("Start-ClusterResource -Name {}", string(name)),
            Self::SetOwners {
                resource, nodes, ..
            } => format!(
                "Set-ClusterOwnerNode -Resource {} -Owners {}",
                string(resource),
                Vec::from_iter(nodes.iter().map(|it| string(it))).join(", ")
            ),
            Self::SetWitness(witness) => witness.powershell(),
            Self::ForceFailover(it) => format!(
                "Switch-SqlAvailabilityGroup -Path {} -AllowDataLoss",
                string(&it.path)
            ),
            Self::ResumeReplica(it) if it.is_in_lab => {
                format!("Resume-SqlAvailabilityDatabase -Path {}", string(&it.path))
            }
            Self::ResumeReplica(it) => format!(
                "Get-ChildItem {} | Resume-SqlAvailabilityDatabase",
                string(&format!(r"{}\AvailabilityDatabases", it.path))
            ),
            Self::TurnReplication(it) => {
                let or = |name: &Option<String>, word: &str| {
                    name.as_deref().map_or(word.to_owned(), string)
                };
                format!(
                    "Set-SRPartnership -NewSourceComputerName {} -SourceRGName {} \
                     -DestinationComputerName {} -DestinationRGName {}",
                    string(&it.node),
                    or(&it.group, "SURVIVING_GROUP"),
                    or(&it.old_node, "LOST_NODE"),
                    or(&it.old_group, "LOST_GROUP")
                )
            }
            Self::Other(line) => line.clone(),
        }
    }
}
