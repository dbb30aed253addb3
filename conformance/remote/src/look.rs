//! What one node tells, in the cluster's own names.

use std::collections::BTreeMap;

use serde::Deserialize;

/// The last record of the System log, and that of the cluster's operational log.
pub(crate) type Records = [u64; 2];

/// What does not change while a case runs.
#[derive(Debug, Clone, Default, Deserialize)]
pub(crate) struct Setup {
    /// BuildNumber of each node; none where the cluster is no Windows.
    pub(crate) builds: Vec<u32>,
    /// The networks that the cluster uses, in order: each with nodes and their addresses.
    pub(crate) networks: Vec<Vec<Adapter>>,
    /// `none`, `disk`, `disk-only`, `share`, `cloud` or `device`.
    pub(crate) witness: String,
    /// Whether votes follow the membership.
    pub(crate) dynamic: bool,
    /// The configured votes, by node; one where it is not listed.
    #[serde(default)]
    pub(crate) votes: BTreeMap<String, u32>,
    /// Settings that decide quorum and timing, by the cluster's own names for them.
    #[serde(default)]
    pub(crate) settings: BTreeMap<String, u32>,
    pub(crate) records: Records,
    /// Why firewall rules of ours would have no effect.
    pub(crate) no_firewall: Option<String>,
    /// Why the node could not be reached after a reboot.
    pub(crate) no_logon: Option<String>,
    /// Shared volumes, pools and disks that are online outside of any role.
    pub(crate) storage: Vec<String>,
    /// The interfaces on `networks` that are not up.
    #[serde(default)]
    pub(crate) broken_interfaces: Vec<String>,
}

#[derive(Debug, Clone, Deserialize)]
pub(crate) struct Adapter {
    pub(crate) node: String,
    pub(crate) address: String,
}

/// How things are. Nodes, groups and resources are told by members alone.
#[derive(Debug, Clone, Default, Deserialize)]
#[serde(default)]
pub(crate) struct Look {
    pub(crate) host: String,
    pub(crate) cluster: String,
    /// Its cluster service runs.
    pub(crate) service: bool,
    pub(crate) quorate: bool,
    /// Why it tells nothing of the cluster.
    pub(crate) why: String,
    pub(crate) nodes: Vec<Node>,
    pub(crate) votes: Count,
    pub(crate) witness: Option<Held>,
    /// Without those that every cluster has.
    pub(crate) groups: Vec<Held>,
    pub(crate) resources: Vec<Held>,
    /// What really runs on it, whatever the cluster believes.
    pub(crate) programs: Vec<Program>,
    pub(crate) events: Vec<Logged>,
}

#[derive(Debug, Clone, Default, Deserialize)]
pub(crate) struct Node {
    pub(crate) name: String,
    pub(crate) id: u32,
    /// `Up`, `Paused`, or any other word for one that is no member.
    pub(crate) state: String,
}

impl Node {
    pub(crate) fn is_member(&self) -> bool {
        matches!(self.state.as_str(), "Up" | "Paused")
    }
}

#[derive(Debug, Clone, Copy, Default, Deserialize)]
pub(crate) struct Count {
    pub(crate) have: u32,
    pub(crate) needed: u32,
    pub(crate) total: u32,
}

/// A group that a node holds, or a resource that a group holds; states in the words of Windows.
#[derive(Debug, Clone, Default, Deserialize)]
pub(crate) struct Held {
    pub(crate) name: String,
    pub(crate) by: String,
    pub(crate) state: String,
}

#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
pub(crate) struct Program {
    pub(crate) resource: String,
    pub(crate) process: u32,
}

#[derive(Debug, Clone, Copy, Deserialize)]
pub(crate) struct Logged {
    /// Its place in [`Records`].
    pub(crate) log: usize,
    pub(crate) record: u64,
    pub(crate) id: u16,
}

impl Look {
    /// The node itself, while it is a member with quorum.
    pub(crate) fn member(&self) -> Option<&Node> {
        let own = self
            .view()
            .find(|it| it.name.eq_ignore_ascii_case(&self.host));
        own.filter(|_| self.quorate)
    }

    pub(crate) fn view(&self) -> impl Iterator<Item = &Node> {
        self.nodes.iter().filter(|it| it.is_member())
    }

    pub(crate) fn quarantined(&self) -> impl Iterator<Item = &String> {
        self.nodes
            .iter()
            .filter(|it| it.state == "Quarantined")
            .map(|it| &it.name)
    }

    /// Whether it is a member and misses nobody.
    pub(crate) fn is_whole(&self) -> bool {
        self.member().is_some() && self.nodes.iter().all(Node::is_member)
    }
}
