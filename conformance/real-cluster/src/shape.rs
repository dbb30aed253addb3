//! A surveyed cluster as cases see it: its nodes, witness, networks and settings.

use std::collections::BTreeMap;
use std::time::Duration;

use conformance::{Corosync, Shape, Stack, TestedCluster, Witness};
use lab_file::{ClusterKind, May};

use crate::look::Adapter;
use crate::operation::{Member, RemoteOperation, batches};
use crate::survey::Survey;

impl Survey {
    pub(crate) fn shape(&self) -> Shape {
        let stack = match self.file.kind {
            ClusterKind::Windows => Stack::Windows,
            ClusterKind::Pacemaker if self.setting("two_node") == Some(1) => {
                Stack::PacemakerTwoNode
            }
            ClusterKind::Pacemaker => Stack::Pacemaker,
        };
        let corosync = (stack != Stack::Windows).then(|| self.corosync());
        let votes = |it: &Member| self.setup.votes.get(&it.name).copied().unwrap_or(1);
        let delay = self.setting("SameSubnetDelay").map(millis);
        Shape {
            votes: self.members.iter().map(votes).collect(),
            witness: self.witness(stack),
            networks: self.setup.networks.len(),
            is_routed: !self.setup.networks.iter().all(|it| self.has_all_nodes(it)),
            is_dynamic: self.setup.dynamic,
            heartbeat: delay.zip(self.setting("SameSubnetThreshold")),
            can_power_off: self.file.hooks.is_some() && self.allows(May::Reboot),
            stack,
            corosync,
        }
    }

    /// Splits operations into concurrent batches. Pacemaker gets one configuration change at a
    /// time, since its tools read the configuration before they write it.
    pub(crate) fn batches(&self, operations: &[RemoteOperation]) -> Vec<Vec<RemoteOperation>> {
        match self.file.kind {
            ClusterKind::Windows => batches(operations, self.members.len()),
            ClusterKind::Pacemaker => batches(operations, 1),
        }
    }

    /// Describes the cluster for reports.
    pub(crate) fn tested(&self) -> TestedCluster {
        TestedCluster {
            name: self.look.cluster.clone(),
            product: match self.file.kind {
                ClusterKind::Windows => format!("Windows Server {}", self.generation),
                ClusterKind::Pacemaker => "Pacemaker".to_owned(),
            },
            is_windows: self.file.kind == ClusterKind::Windows,
            versions: self.versions.clone(),
            nodes: self.members.iter().map(|it| it.name.clone()).collect(),
            witness: self.setup.witness.clone(),
            settings: self.settings(),
        }
    }

    /// Returns the settings that cases compute their expectations from, for reports.
    pub(crate) fn settings(&self) -> BTreeMap<String, u32> {
        let mut settings = self.setup.settings.clone();
        if self.file.kind == ClusterKind::Windows {
            settings.insert("DynamicQuorum".to_owned(), self.setup.dynamic.into());
        }
        let unusual = self.setup.votes.iter().filter(|(_, votes)| **votes != 1);
        settings.extend(unusual.map(|(node, votes)| (format!("votes of {node}"), *votes)));
        settings
    }

    fn witness(&self, stack: Stack) -> Witness {
        match self.setup.witness.as_str() {
            _ if stack == Stack::PacemakerTwoNode => Witness::Share,
            "none" => Witness::None,
            "disk" => Witness::Disk,
            "disk-only" => Witness::DiskOnly,
            "cloud" => Witness::Cloud,
            _ => Witness::Share,
        }
    }

    fn has_all_nodes(&self, network: &[Adapter]) -> bool {
        let is_on = |node: &Member| network.iter().any(|it| it.node == node.name);
        self.members.iter().all(is_on)
    }

    fn corosync(&self) -> Corosync {
        let number = |name| self.setting(name).unwrap_or_default();
        Corosync {
            token: millis(number("token")),
            consensus: millis(number("consensus")),
            tie_breaker: number("auto_tie_breaker") > 0,
            device_votes: number("device_votes"),
            device_timeout: millis(number("device_timeout")),
            fencing_timeout: millis(number("fencing_timeout")),
        }
    }

    fn setting(&self, name: &str) -> Option<u32> {
        self.setup.settings.get(name).copied()
    }
}

fn millis(number: u32) -> Duration {
    Duration::from_millis(number.into())
}
