//! The settings of one node, as stored in the cluster database (the hive).

use std::collections::BTreeMap;

use base::{Generation, NetworkId, NodeId};

use crate::database::{Hive, Value};

/// A node as configured.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NodeSettings {
    /// NodeName.
    pub name: String,
    /// NodeWeight: 0 or 1.
    pub weight: u32,
    /// DynamicWeight: 0 or 1.
    pub dynamic_weight: u32,
    /// Fault domain, empty where the lab has no sites.
    pub site: String,
    /// Cluster networks that the node is attached to, with its address there.
    pub interfaces: BTreeMap<NetworkId, String>,
    /// NodeHighestVersion: the release that it ran when it was last a member.
    pub version: Generation,
}

impl NodeSettings {
    /// The value that names the release of a node.
    pub const VERSION: &'static str = "NodeHighestVersion";

    /// The name of the value that marks a node until it is a member for the first time.
    pub(crate) const NEWCOMER: &'static str = "Newcomer";

    /// Marks a node as newly added. It has no vote until it is a member, because several added
    /// nodes could otherwise outvote the running ones.
    pub fn mark_newcomer(hive: &mut Hive, node: NodeId) {
        hive.set(&Self::key(node), Self::NEWCOMER, Value::Dword(1));
    }

    /// Returns whether a node was added and has never been a member.
    pub(crate) fn is_newcomer(hive: &Hive, node: NodeId) -> bool {
        hive.dword(&Self::key(node), Self::NEWCOMER) == Some(1)
    }

    /// Returns a node's key in the hive.
    #[must_use]
    pub fn key(node: NodeId) -> String {
        format!("Nodes\\{node}")
    }

    /// Reads a node; what is missing has its default.
    #[must_use]
    pub fn read(hive: &Hive, node: NodeId) -> Self {
        let key = Self::key(node);
        let text = |name: &str| hive.text(&key, name).unwrap_or_default().to_owned();
        let address = |(network, address): (&str, &Value)| match address {
            Value::Text(address) => Some((NetworkId(network.parse().ok()?), address.clone())),
            _ => None,
        };
        let interfaces = format!("{key}\\Interfaces");
        let version = hive.dword(&key, Self::VERSION);
        let level = || hive.text("", "Generation").and_then(|it| it.parse().ok());
        Self {
            name: text("NodeName"),
            weight: hive.dword(&key, "NodeWeight").unwrap_or(1),
            dynamic_weight: hive.dword(&key, "DynamicWeight").unwrap_or(1),
            site: text("FaultDomain"),
            interfaces: hive.values(&interfaces).filter_map(address).collect(),
            version: version
                .and_then(Generation::of_version)
                .or_else(level)
                .unwrap_or_default(),
        }
    }

    /// Writes everything under the node's key.
    pub fn write(&self, hive: &mut Hive, node: NodeId) {
        let key = Self::key(node);
        hive.set(&key, "NodeName", Value::Text(self.name.clone()));
        hive.set(&key, "NodeWeight", Value::Dword(self.weight));
        hive.set(&key, "DynamicWeight", Value::Dword(self.dynamic_weight));
        hive.set(&key, "FaultDomain", Value::Text(self.site.clone()));
        let version = Value::Dword(self.version.highest_version());
        hive.set(&key, Self::VERSION, version);
        let interfaces = format!("{key}\\Interfaces");
        hive.create(&interfaces);
        for (network, address) in &self.interfaces {
            let address = Value::Text(address.clone());
            hive.set(&interfaces, &network.to_string(), address);
        }
    }
}

wire::codec!(struct NodeSettings { name, weight, dynamic_weight, site, interfaces, version });
