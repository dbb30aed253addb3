//! What an administrator does to bring a cluster back, and the objects that it brings back.

use crate::remedy::string;

/// An object that may be down. Its names are those of the real cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Target {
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
}

/// A command of an administrator. Its names are those of the real cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Action {
    /// Starts the cluster service of a node, whose machine has been turned on.
    StartNode(String),
    /// Ends the quarantine of a node.
    ClearQuarantine(String),
    /// Ends the pause of a node.
    ResumeNode(String),
    /// Starts a role.
    StartRole(String),
    /// Starts a resource, after what it lacked has been repaired.
    StartResource(String),
    /// Sets the possible owners of a resource.
    SetOwners(String, Vec<String>),
    /// Forms a cluster of one node, without enough votes.
    ForceQuorum(String),
    /// Makes the replica of an availability group on a node its primary, even if it is behind.
    ForceFailover {
        /// The availability group.
        role: String,
        /// The node of the replica.
        node: String,
    },
    /// Lets the suspended replica of an availability group catch up.
    ResumeReplica {
        /// The availability group.
        role: String,
        /// The node of the replica.
        node: String,
        /// Whether the cluster is a lab, whose shell cannot list databases.
        is_in_lab: bool,
    },
    /// A line of PowerShell that the simulator cannot play.
    Other(String),
}

/// Returns the path of an availability group in the default instance of a node.
fn sql_path(role: &str, node: &str, below: &str) -> String {
    string(&format!(
        r"SQLSERVER:\SQL\{node}\DEFAULT\AvailabilityGroups\{role}{below}"
    ))
}

impl Action {
    /// Returns it as one line of PowerShell.
    #[must_use]
    pub fn powershell(&self) -> String {
        let start =
            |node: &str, switch: &str| format!("Start-ClusterNode -Name {}{switch}", string(node));
        match self {
            Self::StartNode(node) => start(node, ""),
            Self::ClearQuarantine(node) => start(node, " -ClearQuarantine"),
            Self::ForceQuorum(node) => start(node, " -ForceQuorum"),
            Self::ResumeNode(node) => format!("Resume-ClusterNode -Name {}", string(node)),
            Self::StartRole(role) => format!("Start-ClusterGroup -Name {}", string(role)),
            Self::StartResource(name) => format!("Start-ClusterResource -Name {}", string(name)),
            Self::SetOwners(resource, nodes) => format!(
                "Set-ClusterOwnerNode -Resource {} -Owners {}",
                string(resource),
                Vec::from_iter(nodes.iter().map(|it| string(it))).join(", ")
            ),
            Self::ForceFailover { role, node } => {
                let path = sql_path(role, node, "");
                format!("Switch-SqlAvailabilityGroup -Path {path} -AllowDataLoss")
            }
            Self::ResumeReplica {
                role,
                node,
                is_in_lab: true,
            } => {
                format!(
                    "Resume-SqlAvailabilityDatabase -Path {}",
                    sql_path(role, node, "")
                )
            }
            Self::ResumeReplica { role, node, .. } => {
                let path = sql_path(role, node, r"\AvailabilityDatabases");
                format!("Get-ChildItem {path} | Resume-SqlAvailabilityDatabase")
            }
            Self::Other(line) => line.clone(),
        }
    }
}
