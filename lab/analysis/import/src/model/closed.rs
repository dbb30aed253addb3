//! Handles the networks that admit no clients, on which no address comes online (event 1223).
//!
//! A router of a lab joins only networks of one Role, and a lab file refuses addresses on such
//! networks. So a node's only way to the others is treated as Role 3, and the node is no possible
//! owner of the addresses there.

use admin_api::snapshot::{NetworkInfo, ResourceInfo};
use admin_api::{GroupState, Value};

use super::topology::role;
use super::{Model, Subnet, is_address};

/// An address of a role that some nodes need, and that cannot come online.
#[derive(Clone, Debug)]
pub struct ClosedAddress {
    /// The name of its role.
    pub role: String,
    /// The name of the resource.
    pub name: String,
    /// Its network.
    pub network: String,
    /// The nodes on which the role has no other address.
    pub nodes: Vec<String>,
}

/// Returns whether an address resource is on a network, by its address or its property Network.
pub(super) fn is_listed_on(resource: &ResourceInfo, network: &NetworkInfo) -> bool {
    let listed = |name| resource.private.get(name).map(Value::to_string);
    let in_subnet = || Subnet::of(network)?.host(&listed("Address")?);
    listed("Network").as_ref() == Some(&network.name) || in_subnet().is_some()
}

impl Model {
    /// Returns whether a network has an address resource although it admits no clients.
    pub(super) fn is_closed(&self, network: &NetworkInfo) -> bool {
        let mut addresses = self.snapshot.resources.iter().filter(|it| is_address(it));
        role(network) != 3 && addresses.any(|it| is_listed_on(it, network))
    }

    /// Finds the addresses on such networks, and then gives Role 3 to the networks of Role 1 that
    /// a node has in place of one for clients.
    pub(super) fn open_networks(&mut self) {
        let networks = || self.snapshot.networks.iter();
        let closed = networks().filter(|it| role(it) != 3);
        self.closed_addresses = closed.flat_map(|it| self.addresses_on(it)).collect();
        let has_clients = networks().any(|it| role(it) == 3);
        let is_needed = |network: &&NetworkInfo| {
            let nodes = self.snapshot.nodes.iter().map(|it| &it.name);
            let own = Vec::from_iter(nodes.filter(|it| self.is_attached(it, &network.name)));
            role(network) == 1
                && own
                    .iter()
                    .any(|it| self.client_networks(it).next().is_none())
                && (own.len() < self.snapshot.nodes.len() || !has_clients)
        };
        let needed = Vec::from_iter(networks().filter(is_needed).map(|it| it.name.clone()));
        let networks = self.snapshot.networks.iter_mut();
        for network in networks.filter(|it| needed.contains(&it.name)) {
            let properties = &mut network.properties;
            properties.insert("Role".to_owned(), Value::Number(3));
            let text = "Role 1 is treated as Role 3, on which no role's address comes online";
            self.notes.omit(text, &network.name);
        }
    }

    /// Takes the nodes that need such an address out of its possible owners.
    pub(super) fn bar_closed_addresses(&mut self) {
        for address in &self.closed_addresses {
            let group = self.snapshot.group(&address.role);
            let owner = group.and_then(|it| it.owner.as_ref());
            if owner.is_some_and(|it| address.nodes.contains(it)) {
                let text = "these roles run on a network that admits no clients (Role)";
                self.notes.doubt(text, &address.role);
                continue;
            }
            let own = self.snapshot.resources.iter_mut();
            for it in own.filter(|it| it.group == address.role && it.name == address.name) {
                let nodes = self.snapshot.nodes.iter().map(|it| &it.name);
                let owners = nodes.filter(|node| it.allows(node) && !address.nodes.contains(node));
                it.possible_owners = owners.cloned().collect();
            }
        }
    }

    fn client_networks<'a>(&'a self, node: &'a str) -> impl Iterator<Item = &'a NetworkInfo> {
        let networks = self.snapshot.networks.iter();
        networks.filter(move |it| role(it) == 3 && self.is_attached(node, &it.name))
    }

    /// Returns the addresses of running roles on a network that admits no clients. An address whose
    /// network is not listed counts for the nodes that have no network for clients.
    fn addresses_on(&self, network: &NetworkInfo) -> Vec<ClosedAddress> {
        let runs = |role| {
            let group = self.snapshot.group(role);
            group.is_some_and(|it| !it.core && it.state != GroupState::Offline)
        };
        let all = self.snapshot.resources.iter();
        let all = Vec::from_iter(all.filter(|it| is_address(it) && runs(&it.group)));
        let closed = |address: &&ResourceInfo| {
            let mut networks = self.snapshot.networks.iter();
            let listed = networks.find(|it| is_listed_on(address, it));
            let is_served = |on: &NetworkInfo| {
                let mut own = all.iter().filter(|it| it.group == address.group);
                listed.is_none() || own.any(|it| is_listed_on(it, on))
            };
            let needs_it = |node: &&String| {
                listed.map_or(role(network) == 1, |it| it.name == network.name)
                    && self.is_attached(node, &network.name)
                    && !self.client_networks(node).any(is_served)
            };
            let nodes = self.snapshot.nodes.iter().map(|it| &it.name);
            let nodes = Vec::from_iter(nodes.filter(needs_it).cloned());
            (!nodes.is_empty()).then(|| ClosedAddress {
                role: address.group.clone(),
                name: address.name.clone(),
                network: network.name.clone(),
                nodes,
            })
        };
        all.iter().filter_map(closed).collect()
    }
}
