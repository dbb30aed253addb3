//! Adapts nodes, votes, sites and networks to what a lab can reproduce.

use std::collections::BTreeMap;

use admin_api::snapshot::{FaultDomainInfo, InterfaceInfo, NetworkInfo, NodeInfo};
use admin_api::{FaultDomainKind, InterfaceState, NetworkState, NodeState, Properties, Value};
use base::Feature;

use super::names::{Names, plain};
use super::{Model, Subnet};
use crate::notes::NoteKind;

const LOWER_PRIORITY: &str = "LowerQuorumPriorityNodeID";

/// Returns the Role of a network: 0 for none, 1 for the cluster only, 3 for cluster and clients.
pub(super) fn role(network: &NetworkInfo) -> u64 {
    network
        .properties
        .get("Role")
        .and_then(Value::number)
        .unwrap_or(3)
}

impl Model {
    pub(super) fn adapt_nodes(&mut self) {
        let nodes = &mut self.snapshot.nodes;
        nodes.sort_by_key(|it| it.id);
        for node in nodes
            .iter_mut()
            .filter(|it| !it.state.is_member() && it.state != NodeState::Down)
        {
            self.notes
                .omit(&format!("{} is treated as Down", node.state), &node.name);
            node.state = NodeState::Down;
        }
        self.adapt_votes();
        (1..)
            .zip(&mut self.snapshot.nodes)
            .for_each(|(number, it)| it.id = number);
        self.adapt_fault_domains();
    }

    /// Sets LowerQuorumPriorityNodeID, unless it names a node already, to the member whose vote
    /// dynamic quorum has removed. Windows chooses that node at random, and the lab has to choose
    /// the same one.
    fn adapt_votes(&mut self) {
        let number = |it: &Properties, name| it.get(name).and_then(Value::number);
        let listed =
            number(&self.snapshot.cluster.properties, LOWER_PRIORITY).filter(|it| *it != 0);
        let mut nodes = self.snapshot.nodes.iter();
        let named = nodes.clone().position(|it| Some(it.id.into()) == listed);
        let is_silenced = |it: &NodeInfo| {
            it.state.is_member()
                && number(&it.properties, "DynamicWeight") == Some(0)
                && number(&it.properties, "NodeWeight") != Some(0)
        };
        let silenced = nodes
            .position(is_silenced)
            .filter(|_| self.generation.defaults().dynamic_witness);
        if listed.is_some() && named.is_none() {
            self.notes.omit(
                "LowerQuorumPriorityNodeID names no node whose Id is listed",
                "",
            );
        }
        if let Some(at) = silenced.filter(|_| named.is_none()) {
            self.notes.assume(
                "the node without a vote now loses it in later ties too",
                &self.snapshot.nodes[at].name,
            );
        }
        let properties = &mut self.snapshot.cluster.properties;
        properties.remove(LOWER_PRIORITY);
        properties.extend(
            named
                .or(silenced)
                .map(|at| (LOWER_PRIORITY.to_owned(), Value::Number(at as u64 + 1))),
        );
    }

    /// Keeps sites, their racks, and the nodes in either; drops all other fault domains.
    fn adapt_fault_domains(&mut self) {
        let listed = with_site(std::mem::take(&mut self.snapshot.fault_domains));
        let mut kept = BTreeMap::new();
        for domain in listed
            .iter()
            .filter(|it| it.kind != FaultDomainKind::Node || it.parent.is_some())
        {
            let site = above(&listed, domain, FaultDomainKind::Site);
            let rack = above(&listed, domain, FaultDomainKind::Rack);
            let parent = rack.or(site.clone());
            let is_placed = domain.kind == FaultDomainKind::Site
                || (site.is_some() && domain.kind != FaultDomainKind::Chassis);
            if is_placed && self.generation.has(Feature::Sites) {
                kept.insert(
                    (domain.kind as u8, domain.name.clone()),
                    FaultDomainInfo {
                        parent,
                        ..domain.clone()
                    },
                );
            } else if domain.kind != FaultDomainKind::Node {
                self.notes
                    .omit("chassis, and fault domains before 2016", &domain.name);
            }
        }
        self.snapshot.fault_domains = kept.into_values().collect();
    }

    pub(super) fn adapt_networks(&mut self) {
        let listed = self
            .snapshot
            .resources
            .iter()
            .filter_map(|it| it.private.get("Address"));
        listed.for_each(|it| self.addresses.reserve(&it.to_string()));
        self.snapshot
            .interfaces
            .iter()
            .for_each(|it| self.addresses.reserve(&it.address));
        self.adapt_subnets();
        self.add_interfaces();
        self.adapt_network_states();
        self.open_networks();
        self.add_router();
    }

    fn adapt_subnets(&mut self) {
        let mut subnets: Vec<Option<Subnet>> = self
            .snapshot
            .networks
            .iter()
            .map(|it| self.listed_subnet(it))
            .collect();
        for (at, network) in self.snapshot.networks.iter_mut().enumerate() {
            let is_free = |subnets: &[Option<Subnet>], it: &Subnet| {
                subnets.iter().flatten().all(|other| !it.overlaps(*other))
            };
            subnets[at] = subnets[at]
                .filter(|it| is_free(&subnets[..at], it))
                .or_else(|| {
                    self.notes.add_for_file(
                        NoteKind::Assumed,
                        "the subnet is made up",
                        &network.name,
                    );
                    Subnet::made_up().find(|it| is_free(&subnets, it))
                });
            network.address = subnets[at]
                .map(|it| it.address().to_string())
                .unwrap_or_default();
            network.prefix_length = subnets[at].map(|it| it.bits);
            if !network.properties.contains_key("Role") {
                self.notes.assume(
                    "the network is for the cluster and its clients",
                    &network.name,
                );
            }
        }
    }

    /// Returns the subnet that is listed for a network, or else for an address resource on it.
    fn listed_subnet(&self, network: &NetworkInfo) -> Option<Subnet> {
        let of_address = |it: &Properties| {
            it.get("Network")
                .filter(|it| it.to_string() == network.name)?;
            let mask: std::net::Ipv4Addr = it.get("SubnetMask")?.to_string().parse().ok()?;
            Subnet::new(
                &it.get("Address")?.to_string(),
                u32::from(mask).leading_ones(),
            )
        };
        Subnet::of(network).or_else(|| {
            self.snapshot
                .resources
                .iter()
                .find_map(|it| of_address(&it.private))
        })
    }

    fn add_interfaces(&mut self) {
        let nodes = &self.snapshot.nodes;
        let networks = &self.snapshot.networks;
        let interfaces = &mut self.snapshot.interfaces;
        for node in nodes {
            if interfaces.iter().all(|it| it.node != node.name) {
                interfaces.extend(networks.iter().map(|it| interface(node, it)));
            }
        }
        for interface in interfaces {
            let subnet = networks
                .iter()
                .find(|it| it.name == interface.network)
                .and_then(Subnet::of);
            interface.address = subnet
                .map(|it| self.addresses.take(it, &interface.address))
                .unwrap_or_default();
            interface.properties.clear();
            // The cluster does not monitor adapters on unused networks, or those of nodes that are
            // down.
            let is_unused = networks
                .iter()
                .any(|it| it.name == interface.network && role(it) == 0);
            if is_unused
                || !nodes
                    .iter()
                    .any(|it| it.name == interface.node && it.state.is_member())
            {
                interface.state = InterfaceState::Unknown;
            }
        }
    }

    /// Reproduces a network that is not up by its failed adapters, or else by failing the whole
    /// network.
    fn adapt_network_states(&mut self) {
        let interfaces = &mut self.snapshot.interfaces;
        for interface in interfaces.iter_mut().filter(|it| {
            matches!(
                it.state,
                InterfaceState::Unreachable | InterfaceState::Unavailable
            )
        }) {
            self.notes.omit(
                "these adapters are treated as Failed",
                &format!("{}/{}", interface.node, interface.network),
            );
            interface.state = InterfaceState::Failed;
        }
        for network in &mut self.snapshot.networks {
            let mut own = interfaces.iter().filter(|it| it.network == network.name);
            let has_failed_adapter = own.any(|it| it.state == InterfaceState::Failed);
            network.state = match network.state {
                _ if has_failed_adapter || role(network) == 0 => NetworkState::Unknown,
                NetworkState::Unavailable => NetworkState::Unknown,
                NetworkState::Partitioned => {
                    self.notes
                        .omit("Partitioned is treated as Down", &network.name);
                    NetworkState::Down
                }
                state => state,
            };
        }
    }

    /// Adds a router between the client networks if no such network reaches all nodes.
    fn add_router(&mut self) {
        let of_role = |wanted| {
            self.snapshot
                .networks
                .iter()
                .filter(move |it| role(it) == wanted)
        };
        let has_all = |network: &NetworkInfo| {
            self.snapshot
                .nodes
                .iter()
                .all(|it| self.is_attached(&it.name, &network.name))
        };
        if of_role(3).count() > 1 && !of_role(3).any(has_all) {
            self.routed = of_role(3).map(|it| it.name.clone()).collect();
            self.routed.iter().for_each(|it| {
                self.notes
                    .assume("one router joins these networks, and no others", it)
            });
        }
    }

    pub(crate) fn is_attached(&self, node: &str, network: &str) -> bool {
        self.snapshot
            .interfaces
            .iter()
            .any(|it| it.node == node && it.network == network)
    }
}

/// Puts the racks that have no site into a new site. Lab files have racks only in sites, but a real
/// rack-aware cluster has no sites.
fn with_site(mut domains: Vec<FaultDomainInfo>) -> Vec<FaultDomainInfo> {
    let is_loose = |it: &FaultDomainInfo| it.kind == FaultDomainKind::Rack && it.parent.is_none();
    if let Some(rack) = domains.iter().find(|it| is_loose(it)).cloned() {
        let name = Names::new(plain, domains.iter().map(|it| it.name.as_str())).give("site");
        domains
            .iter_mut()
            .filter(|it| is_loose(it))
            .for_each(|it| it.parent = Some(name.clone()));
        domains.push(FaultDomainInfo {
            name,
            kind: FaultDomainKind::Site,
            ..rack
        });
    }
    domains
}

/// Returns the name of the fault domain of this `kind` that contains `domain`.
fn above(
    all: &[FaultDomainInfo],
    domain: &FaultDomainInfo,
    kind: FaultDomainKind,
) -> Option<String> {
    let parent = |of: &&FaultDomainInfo| {
        all.iter()
            .find(|it| Some(&it.name) == of.parent.as_ref() && (it.kind as u8) < of.kind as u8)
    };
    let mut chain = std::iter::successors(parent(&domain), parent);
    chain.find(|it| it.kind == kind).map(|it| it.name.clone())
}

fn interface(node: &NodeInfo, network: &NetworkInfo) -> InterfaceInfo {
    InterfaceInfo {
        name: String::new(),
        id: node.instance.clone(),
        adapter_id: String::new(),
        node: node.name.clone(),
        network: network.name.clone(),
        address: String::new(),
        state: InterfaceState::Unknown,
        properties: Properties::new(),
    }
}

/// Returns whether the cluster or one of its nodes reports Azure as its platform, which is 1.
pub(super) fn is_in_azure(snapshot: &admin_api::Snapshot) -> bool {
    let nodes = snapshot.nodes.iter().map(|it| &it.properties);
    let all = nodes.chain([&snapshot.cluster.properties]);
    let mut platforms = all.filter_map(|it| Some(it.get("DetectedCloudPlatform")?.to_string()));
    platforms.any(|it| it == "1" || it.eq_ignore_ascii_case("Azure"))
}
