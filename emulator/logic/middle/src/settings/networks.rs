//! The cluster's networks, and which peers a node tries to reach over each network.
//!
//! The settings are stored in the cluster database (the hive).

use base::{NetworkId, NodeId, NodeSet};

use super::{NodeSettings, Settings};
use crate::database::{Hive, Value};

/// Role of a network (reference section 1.3).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default)]
pub enum NetworkRole {
    /// 0: not used by the cluster.
    None,
    /// 1: cluster traffic only.
    Cluster,
    /// 3: cluster traffic and clients.
    #[default]
    ClusterAndClient,
}

impl NetworkRole {
    /// Returns the value of the Role property.
    #[must_use]
    pub fn number(self) -> u32 {
        match self {
            Self::None => 0,
            Self::Cluster => 1,
            Self::ClusterAndClient => 3,
        }
    }

    /// Returns the automatic metric, which prefers cluster-only networks to those that clients use
    /// (reference section 6.1). The numbers are unsourced.
    #[must_use]
    pub fn automatic_metric(self, network: NetworkId) -> u32 {
        let base = match self {
            Self::None | Self::Cluster => 30_000,
            Self::ClusterAndClient => 70_000,
        };
        base + u32::from(network.0)
    }

    /// Returns the role with this number.
    #[must_use]
    pub fn from_number(number: u32) -> Self {
        match number {
            0 => Self::None,
            1 => Self::Cluster,
            _ => Self::ClusterAndClient,
        }
    }
}

/// A network as configured.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NetworkSettings {
    /// Name.
    pub name: String,
    /// Subnet in prefix notation, as text: equal text is the same subnet.
    pub subnet: String,
    /// Role.
    pub role: NetworkRole,
    /// The Metric property. Of the networks with a working route to a peer, traffic takes the one
    /// with the lowest metric.
    pub metric: u32,
    /// AutoMetric: the metric follows from the role.
    pub auto_metric: bool,
}

impl NetworkSettings {
    /// Reads the network with this number from the hive.
    pub(super) fn read(hive: &Hive, number: &str) -> Self {
        let key = format!("Networks\\{number}");
        Self {
            name: hive.text(&key, "Name").unwrap_or_default().to_owned(),
            subnet: hive.text(&key, "Address").unwrap_or_default().to_owned(),
            role: NetworkRole::from_number(hive.dword(&key, "Role").unwrap_or(3)),
            metric: hive.dword(&key, "Metric").unwrap_or(0),
            auto_metric: hive.dword(&key, "AutoMetric") != Some(0),
        }
    }

    pub(super) fn write(&self, hive: &mut Hive, network: NetworkId) {
        let key = format!("Networks\\{network}");
        hive.set(&key, "Name", Value::Text(self.name.clone()));
        hive.set(&key, "Address", Value::Text(self.subnet.clone()));
        hive.set(&key, "Role", Value::Dword(self.role.number()));
        hive.set(&key, "Metric", Value::Dword(self.metric));
        let auto = u32::from(self.auto_metric);
        hive.set(&key, "AutoMetric", Value::Dword(auto));
    }
}

/// The PlumbAllCrossSubnetRoutes property: whether a node tries routes from one of its networks to
/// a peer on another network that has the same role (reference section 6.1).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default)]
pub enum CrossSubnetRoutes {
    /// 0: such a route is tried only if the two nodes share no network with the route's role.
    #[default]
    WhereNoOther,
    /// 1: such routes are always tried, in addition to the networks that the two nodes share.
    Always,
    /// 2: no route between different networks is tried.
    Never,
}

impl CrossSubnetRoutes {
    const NAME: &str = "PlumbAllCrossSubnetRoutes";

    pub(super) fn read(hive: &Hive) -> Self {
        match hive.dword("", Self::NAME) {
            Some(1) => Self::Always,
            Some(2) => Self::Never,
            _ => Self::WhereNoOther,
        }
    }

    pub(super) fn write(self, hive: &mut Hive) {
        let number = match self {
            Self::WhereNoOther => return,
            Self::Always => 1,
            Self::Never => 2,
        };
        hive.set("", Self::NAME, Value::Dword(number));
    }
}

impl Settings {
    /// Returns all configured nodes, whether or not they run.
    #[must_use]
    pub fn configured(&self) -> NodeSet {
        self.nodes.keys().copied().collect()
    }

    /// Returns whether two nodes share a network that the cluster may use. Returns `true` if the
    /// interfaces of either node are unknown.
    #[must_use]
    pub fn share_network(&self, a: NodeId, b: NodeId) -> bool {
        self.share_network_that(a, b, |role| role != NetworkRole::None)
    }

    fn share_network_that(&self, a: NodeId, b: NodeId, has: impl Fn(NetworkRole) -> bool) -> bool {
        let interfaces = |node| self.nodes.get(&node).map(|known| &known.interfaces);
        let (Some(one), Some(other)) = (interfaces(a), interfaces(b)) else {
            return true;
        };
        if one.is_empty() || other.is_empty() {
            return true;
        }
        let used = |network: &&NetworkId| {
            let known = self.networks.get(network);
            known.is_some_and(|it| has(it.role))
        };
        let mut shared = one.keys().filter(used);
        shared.any(|network| other.contains_key(network))
    }

    /// Returns the peers that `me` tries over its interface on `network`.
    ///
    /// These are the attached nodes and, if PlumbAllCrossSubnetRoutes allows, nodes on another
    /// network of the same role, which a router may connect.
    #[must_use]
    pub fn peers_over(&self, me: NodeId, network: NetworkId) -> NodeSet {
        let role = |network: &NetworkId| self.networks.get(network).map(|known| known.role);
        let wanted = role(&network);
        let shares_one = |node| self.share_network_that(me, node, |role| Some(role) == wanted);
        let tried = |node| match self.cross_subnet_routes {
            CrossSubnetRoutes::WhereNoOther => !shares_one(node),
            CrossSubnetRoutes::Always => true,
            CrossSubnetRoutes::Never => false,
        };
        let beyond = |(node, known): &(&NodeId, &NodeSettings)| {
            known.interfaces.keys().any(|it| role(it) == wanted) && tried(**node)
        };
        let beyond = self.nodes.iter().filter(beyond).map(|(node, _)| *node);
        self.attached(network).union(beyond.collect())
    }

    /// Returns the nodes with an interface on `network`.
    #[must_use]
    pub fn attached(&self, network: NetworkId) -> NodeSet {
        let on = self
            .nodes
            .iter()
            .filter(|(_, it)| it.interfaces.contains_key(&network));
        on.map(|(node, _)| *node).collect()
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use base::Generation;

    use super::*;

    /// Two nodes that share one network and have one each that a router may join.
    fn routed(routes: CrossSubnetRoutes) -> Settings {
        let mut settings = Settings::blank(Generation::V2022);
        settings.cross_subnet_routes = routes;
        for number in 0..3 {
            let known = NetworkSettings {
                name: String::new(),
                subnet: String::new(),
                role: NetworkRole::Cluster,
                metric: 1,
                auto_metric: true,
            };
            settings.networks.insert(NetworkId(number), known);
        }
        for number in 1..=2_u8 {
            let on = [NetworkId(0), NetworkId(number)];
            let known = NodeSettings {
                name: String::new(),
                weight: 1,
                dynamic_weight: 1,
                site: String::new(),
                interfaces: BTreeMap::from(on.map(|it| (it, String::new()))),
                version: settings.generation,
            };
            let node = NodeId::new(number).expect("a node");
            settings.nodes.insert(node, known);
        }
        settings
    }

    #[test]
    fn routes_between_networks_follow_the_property() {
        let [one, other] = [1, 2].map(|number| NodeId::new(number).expect("a node"));
        let tries = |settings: &Settings| {
            let peers = settings.peers_over(one, NetworkId(1));
            peers.contains(other)
        };
        assert!(!tries(&routed(CrossSubnetRoutes::WhereNoOther)));
        let always = routed(CrossSubnetRoutes::Always);
        assert!(tries(&always));
        let mut hive = Hive::default();
        always.write(&mut hive);
        assert_eq!(Settings::read(&hive), always);
        let mut apart = routed(CrossSubnetRoutes::WhereNoOther);
        for known in apart.nodes.values_mut() {
            known.interfaces.remove(&NetworkId(0));
        }
        assert!(tries(&apart), "there is no other way");
        apart.cross_subnet_routes = CrossSubnetRoutes::Never;
        assert!(!tries(&apart));
    }
}
