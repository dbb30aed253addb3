//! The status and configuration that one node reports, in the cluster's own names.

use std::collections::BTreeMap;
use std::time::Duration;

use serde::Deserialize;

use crate::states::{AdapterState, NodeStatus, ReplicaHealth, State};

/// The number of the last record in the System log, and in the cluster's operational log.
pub type Records = [u64; 2];

/// The configuration of a cluster, which does not change while a case runs.
#[derive(Debug, Clone, Default, Deserialize)]
pub(crate) struct Setup {
    /// The UUID that the cluster was created with; empty if it has none.
    #[serde(default)]
    pub(crate) id: String,
    /// The BuildNumber of each node; empty if the cluster is not Windows.
    pub(crate) builds: Vec<u32>,
    /// The version of the node's software with its patch level, such as `build 20348.2966`.
    #[serde(default)]
    pub(crate) version: String,
    /// The networks that the cluster uses, in order: each with nodes and their addresses.
    pub(crate) networks: Vec<Vec<Adapter>>,
    /// `none`, `disk`, `disk-only`, `share`, `cloud` or `device`.
    pub(crate) witness: String,
    /// Whether votes follow the membership.
    pub(crate) dynamic: bool,
    /// The configured votes, by node. A node that is not listed has one vote.
    #[serde(default)]
    pub(crate) votes: BTreeMap<String, u32>,
    /// Settings that decide quorum and timing, by the cluster's own names for them.
    #[serde(default)]
    pub(crate) settings: BTreeMap<String, u32>,
    pub(crate) records: Records,
    /// The reason why our firewall rules would have no effect, if any.
    pub(crate) no_firewall: Option<String>,
    /// The reason why the node would be unreachable after a reboot, if any.
    pub(crate) no_logon: Option<String>,
    /// Shared volumes, pools and disks that are online outside of any role.
    pub(crate) storage: Vec<String>,
    /// The interfaces on `networks` that are not up.
    #[serde(default)]
    pub(crate) broken_interfaces: Vec<String>,
    /// Pacemaker's constraints that hold a resource on a node as firmly as a move pulls it away.
    #[serde(skip)]
    pub(crate) ties: Vec<Hindrance>,
    /// The times in the configuration of each of Pacemaker's resources.
    #[serde(skip)]
    pub(crate) times: BTreeMap<String, ResourceTimes>,
    /// The holder of the node's lock; empty if that is free.
    #[serde(default)]
    pub(crate) holder: String,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct ResourceTimes {
    /// The longest interval of its monitors.
    pub(crate) monitor: Duration,
    /// The sum of its timeouts for a stop and a start, and of those for a demotion and a promotion.
    pub(crate) restart: Duration,
    pub(crate) switch: Duration,
}

#[derive(Debug, Clone, Deserialize)]
pub(crate) struct Adapter {
    pub(crate) node: String,
    pub(crate) address: String,
}

/// A node's status report. Only members report nodes, groups and resources.
#[derive(Debug, Clone, Default, Deserialize)]
#[serde(default)]
pub(crate) struct Look {
    pub(crate) host: String,
    pub(crate) cluster: String,
    /// Whether its cluster service runs.
    pub(crate) service: bool,
    pub(crate) quorate: bool,
    /// The reason why the node reports nothing about the cluster.
    pub(crate) why: String,
    pub(crate) nodes: Vec<Node>,
    pub(crate) votes: Count,
    pub(crate) witness: Option<Held>,
    /// The groups, without the built-in ones that every cluster has.
    pub(crate) groups: Vec<Held>,
    pub(crate) resources: Vec<Held>,
    /// The programs that really run on the node, whatever the cluster's resource states are.
    pub(crate) programs: Vec<Program>,
    pub(crate) events: Vec<Logged>,
    /// The name of the core group. This field and the next are only read for a lab's scenario.
    pub(crate) core: String,
    /// The adapters, each named after its network.
    pub(crate) adapters: Vec<Held<AdapterState>>,
    /// The addresses in no network of their role's owner; only read if an address has failed, and
    /// for roles that are partly online.
    pub(crate) foreign_addresses: Vec<String>,
    /// The replicas on this node, each named after its group; `by` has its role in SQL Server.
    pub(crate) replicas: Vec<Held<ReplicaHealth>>,
    /// The error of a SQL Server on this node that could not be asked for its replicas.
    pub(crate) sql_error: String,
    /// The availability groups that the operator's login on this node may not alter.
    pub(crate) denied: Vec<String>,
    /// The virtual disks that lack a copy; `None` without pooled storage, or if it was not read.
    pub(crate) degraded: Option<Vec<String>>,
    /// The failed operations that Pacemaker remembers. Windows logs events instead.
    #[serde(skip)]
    pub(crate) failures: Vec<Failure>,
    /// What keeps Pacemaker from placing resources.
    #[serde(skip)]
    pub(crate) hindrances: Vec<Hindrance>,
    /// Pacemaker's groups that are promoted on one node, and those that run on several.
    #[serde(skip)]
    pub(crate) promotable: Vec<String>,
    #[serde(skip)]
    pub(crate) clones: Vec<String>,
    /// The instances of both, each by its resource and node. One that runs is online.
    #[serde(skip)]
    pub(crate) instances: Vec<Held>,
    /// The promotion score of each resource on each node.
    #[serde(skip)]
    pub(crate) scores: BTreeMap<(String, String), i32>,
    /// The fencing actions that Pacemaker remembers, each in a clause.
    #[serde(skip)]
    pub(crate) fencings: Vec<String>,
}

#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
pub(crate) struct Node {
    pub(crate) name: String,
    pub(crate) id: u32,
    pub(crate) state: NodeStatus,
}

impl Node {
    pub(crate) fn is_member(&self) -> bool {
        self.state.is_member()
    }
}

#[derive(Debug, Clone, Copy, Default, Deserialize)]
pub(crate) struct Count {
    pub(crate) have: u32,
    pub(crate) needed: u32,
    pub(crate) total: u32,
}

/// A group or a resource. `by` names the group's owner node, or the resource's group.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
pub(crate) struct Held<S = State> {
    pub(crate) name: String,
    pub(crate) by: String,
    pub(crate) state: S,
}

impl Held {
    /// Describes the state of a group, and its owner if it has one.
    pub(crate) fn whereabouts(&self) -> String {
        match self.by.as_str() {
            "" => self.state.to_string(),
            owner => format!("{} on {owner}", self.state),
        }
    }
}

#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
pub(crate) struct Program {
    pub(crate) resource: String,
    pub(crate) process: u32,
}

/// A ban, a fail count or a maintenance mode.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Hindrance {
    /// The resource or group, and the node; each is empty if it is about all.
    pub(crate) resource: String,
    pub(crate) node: String,
    pub(crate) text: String,
    /// Whether it belongs in a health check, unlike a ban that is part of the design.
    pub(crate) is_defect: bool,
    pub(crate) is_maintenance: bool,
}

/// A failed operation of a resource.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Failure {
    pub(crate) resource: String,
    pub(crate) node: String,
    pub(crate) task: Task,
    /// The operation with its time, and the agent's reason.
    pub(crate) text: String,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Task {
    Stop,
    Other,
}

#[derive(Debug, Clone, Deserialize)]
pub(crate) struct Logged {
    /// The index of its log in [`Records`].
    pub(crate) log: usize,
    pub(crate) record: u64,
    pub(crate) id: u16,
    /// The message of an error or warning; otherwise empty.
    #[serde(default)]
    pub(crate) text: String,
}

impl Look {
    /// Returns the node's own entry, if it is a member with quorum.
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
            .filter(|it| it.state == NodeStatus::Quarantined)
            .map(|it| &it.name)
    }

    /// Returns the state of a node; one that is not listed is down.
    pub(crate) fn state_of(&self, node: &str) -> NodeStatus {
        let listed = self
            .nodes
            .iter()
            .find(|it| it.name.eq_ignore_ascii_case(node));
        listed.map_or(NodeStatus::Down, |it| it.state.clone())
    }

    /// Sorts the groups by name, as [`Self::group`] needs them.
    pub(crate) fn sorted(mut self) -> Self {
        self.groups.sort_by(|one, other| one.name.cmp(&other.name));
        self
    }

    /// Returns a group of a report whose groups are sorted by name.
    pub(crate) fn group(&self, name: &str) -> Option<&Held> {
        self.groups.get(
            self.groups
                .binary_search_by(|it| it.name.as_str().cmp(name))
                .ok()?,
        )
    }

    /// Returns the name of the group of a resource; any other name is taken for a group's.
    pub(crate) fn role_of<'a>(&'a self, name: &'a str) -> &'a str {
        self.resources
            .iter()
            .find(|it| it.name == name)
            .map_or(name, |it| &it.by)
    }

    pub(crate) fn is_online(&self, role: &str, resource: &str) -> bool {
        let mut all = self.resources.iter();
        all.any(|it| it.name == resource && it.by == role && it.state == State::Online)
    }

    /// Returns whether a role is online, or at least these of its resources are. An address for
    /// another subnet is not needed if a further resource is online in its place.
    pub(crate) fn runs(&self, role: &str, resources: &[String]) -> bool {
        let is_further =
            |it: &Held| it.by == role && it.state == State::Online && !resources.contains(&it.name);
        let is_replaced =
            |name| self.foreign_addresses.contains(name) && self.resources.iter().any(is_further);
        self.group(role).is_some_and(|it| it.state == State::Online)
            || resources
                .iter()
                .all(|it| self.is_online(role, it) || is_replaced(it))
    }

    /// Returns what keeps Pacemaker from placing a role, each after a semicolon.
    pub(crate) fn hindrances_of(&self, role: &str) -> String {
        let all = self.hindrances.iter();
        let own = all.filter(|it| self.role_of(&it.resource) == role);
        own.map(|it| format!("; {}", it.text)).collect()
    }

    /// Returns whether a node has an instance of a promotable clone that cannot be promoted yet. An
    /// agent gives it a negative score or none until it has caught up with the primary.
    pub(crate) fn is_catching_up(&self, role: &str, node: &str) -> bool {
        let is_own = |it: &&Held| it.by == node && self.role_of(&it.name) == role;
        let is_behind = |it: &Held| match self.scores.get(&(it.name.clone(), node.to_owned())) {
            _ if it.state.is_pending() => true,
            Some(score) => *score < 0,
            None => self.scores.keys().any(|(resource, _)| *resource == it.name),
        };
        self.promotable.iter().any(|it| it == role)
            && self.group(role).is_some_and(|it| it.by != node)
            && self.instances.iter().filter(is_own).any(is_behind)
    }

    /// Counts a failed address of another subnet as offline, if all else in its role is online.
    /// Event 1045 says that such a failure may be normal.
    pub(crate) fn excuse_foreign_addresses(&mut self) {
        let is_foreign = |it: &Held| self.foreign_addresses.contains(&it.name);
        let failed = self
            .resources
            .iter()
            .filter(|it| it.state == State::Failed && is_foreign(it));
        for role in Vec::from_iter(failed.map(|it| it.by.clone())) {
            let own = self.resources.iter_mut().filter(|it| it.by == role);
            let (foreign, others): (Vec<_>, Vec<_>) = own.partition(|it| is_foreign(it));
            if others.is_empty() || others.iter().any(|it| it.state != State::Online) {
                continue;
            }
            foreign.into_iter().for_each(|it| it.state = State::Offline);
            let groups = self.groups.iter_mut().filter(|it| it.name == role);
            groups.for_each(|it| it.state = State::Online);
        }
    }

    /// Returns whether the node has quorum and sees all nodes as members.
    pub(crate) fn is_whole(&self) -> bool {
        self.member().is_some() && self.nodes.iter().all(Node::is_member)
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use crate::dialect::Dialect;
    use crate::windows::Windows;

    #[test]
    fn a_partly_online_role_runs_in_another_subnet_only_with_an_address_there() {
        for (west, runs) in [("Online", true), ("Offline", false)] {
            let held = |name, state| json!({ "name": name, "by": "app", "state": state });
            let status = json!({
                "groups": [{ "name": "app", "by": "n2", "state": "PartialOnline" }],
                "resources": [held("east", "Offline"), held("west", west), held("prog", "Online")],
                "foreign_addresses": ["east"],
            });
            let look = Windows.look(&status.to_string()).unwrap();
            assert_eq!(look.runs("app", &["east".into(), "prog".into()]), runs);
        }
    }

    #[test]
    fn a_failed_address_of_another_subnet_is_excused_only_if_its_role_runs() {
        for (name, expected) in [
            ("Online", ["Online", "Offline"]),
            ("Offline", ["Failed"; 2]),
        ] {
            let held = |name, by, state| json!({ "name": name, "by": by, "state": state });
            let status = json!({
                "groups": [held("ag", "n2", "Failed")],
                "resources": [held("far", "ag", "Failed"), held("listener", "ag", name)],
                "foreign_addresses": ["far"],
            });
            let look = Windows.look(&status.to_string()).unwrap();
            let states = [&look.groups[0].state, &look.resources[0].state];
            assert_eq!(states.map(ToString::to_string), expected);
        }
    }
}
