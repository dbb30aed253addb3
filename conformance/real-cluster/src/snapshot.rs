//! The states that a poll shows, as the snapshot that the health check takes.

use admin_api::snapshot::{ClusterInfo, GroupInfo, NodeInfo};
use admin_api::{AccessPoint, GroupState, MachineState, NodeState, Properties, Snapshot};

use crate::look::{Held, Node};
use crate::survey::Survey;

impl Survey {
    /// Returns the nodes and roles with their states, for a cluster that the collector cannot list.
    pub(crate) fn snapshot(&self) -> Snapshot {
        let node = |it: &Node| NodeInfo {
            name: it.name.clone(),
            id: it.id,
            instance: String::new(),
            state: NodeState::from_label(&it.state.to_string()),
            machine: MachineState::Unknown,
            properties: Properties::new(),
            private: Properties::new(),
        };
        let group = |it: &Held| GroupInfo {
            name: it.name.clone(),
            id: String::new(),
            owner: Some(it.by.clone()),
            state: GroupState::from_label(&it.state.to_string()),
            core: false,
            made: true,
            preferred_owners: Vec::new(),
            properties: Properties::new(),
            private: Properties::new(),
        };
        let cluster = ClusterInfo {
            name: self.look.cluster.clone(),
            id: String::new(),
            domain: None,
            access_point: AccessPoint::Unknown,
            owner: None,
            properties: Properties::new(),
            private: Properties::new(),
        };
        Snapshot {
            nodes: self.look.nodes.iter().map(node).collect(),
            groups: self.look.groups.iter().map(group).collect(),
            ..Snapshot::empty(cluster)
        }
    }
}
