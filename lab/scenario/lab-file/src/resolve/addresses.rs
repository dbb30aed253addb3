//! Address allocation: reserves the addresses that the file gives, then assigns free addresses to
//! the nodes and the cluster if they have none.

use std::collections::BTreeMap;
use std::net::{IpAddr, Ipv4Addr};

use crate::diagnostic::Diagnostic;
use crate::model::{AccessPoint, Lab, Network, NetworkRole};
use crate::rule::Rule;
use crate::source::Span;
use crate::syntax::{At, ClusterSpec, Decoder, LabFile, NodeSpec};

/// The addresses that are taken.
#[derive(Debug, Default)]
pub(crate) struct AddressBook {
    taken: BTreeMap<IpAddr, String>,
}

impl AddressBook {
    /// Reserves an address, and reports an error if it is already in use.
    fn take<A: Copy + Into<IpAddr>>(
        &mut self,
        address: &At<A>,
        user: String,
        decoder: &mut Decoder<'_>,
    ) {
        let wanted: IpAddr = address.value.into();
        if let Some(other) = self.taken.get(&wanted) {
            let message = format!("{wanted} belongs to {other} already");
            decoder.sink.report(
                Diagnostic::error(Rule::DuplicateAddress, address.span, message)
                    .hint(format!("give {user} an address of its own")),
            );
            return;
        }
        self.taken.insert(wanted, user);
    }

    /// Reserves and returns the lowest free address of a network.
    pub(crate) fn assign(&mut self, network: &Network, user: &str) -> Option<Ipv4Addr> {
        let first = network.subnet.base.to_bits().saturating_add(1);
        let last = network.subnet.broadcast().to_bits();
        let free = (first..last)
            .map(Ipv4Addr::from_bits)
            .find(|one| !self.taken.contains_key(&IpAddr::V4(*one)))?;
        self.taken.insert(free.into(), user.to_owned());
        Some(free)
    }
}

/// Reserves every address that the file gives.
pub(crate) fn reserve_given(file: &LabFile, book: &mut AddressBook, decoder: &mut Decoder<'_>) {
    let entries = file.nodes.iter().flat_map(|named| &named.entries);
    for entry in entries {
        reserve_node(&entry.name, &entry.value, book, decoder);
    }
    for array in file.storage.iter().flat_map(|named| &named.entries) {
        for address in array
            .value
            .portals
            .iter()
            .flatten()
            .filter_map(|one| one.address.as_ref())
        {
            book.take(
                address,
                format!("a portal of array `{}`", array.name),
                decoder,
            );
        }
    }
    for endpoint in file.endpoints.iter().flat_map(|named| &named.entries) {
        if let Some(address) = &endpoint.value.address {
            book.take(address, format!("endpoint `{}`", endpoint.name), decoder);
        }
    }
    reserve_cluster(file, book, decoder);
}

fn reserve_node(name: &str, node: &NodeSpec, book: &mut AddressBook, decoder: &mut Decoder<'_>) {
    let by_network = node.addresses.iter().flat_map(|pairs| &pairs.entries);
    for address in node
        .address
        .iter()
        .chain(by_network.map(|entry| &entry.value))
    {
        book.take(address, format!("node `{name}`"), decoder);
    }
}

fn reserve_cluster(file: &LabFile, book: &mut AddressBook, decoder: &mut Decoder<'_>) {
    let Some(cluster) = &file.cluster else { return };
    let several = cluster
        .addresses
        .iter()
        .flat_map(|set| set.any_of.iter().flatten());
    for address in cluster.address.iter().chain(several) {
        book.take(address, "the cluster".to_owned(), decoder);
    }
    for group in cluster.groups.iter().flat_map(|named| &named.entries) {
        for resource in group
            .value
            .resources
            .iter()
            .flat_map(|named| &named.entries)
        {
            if let Some(address) = &resource.value.address {
                book.take(
                    address,
                    format!("resource `{}/{}`", group.name, resource.name),
                    decoder,
                );
            }
        }
    }
}

/// Resolves the addresses of the cluster's name.
pub(super) fn of_cluster(
    spec: &ClusterSpec,
    lab: &mut Lab,
    book: &mut AddressBook,
    decoder: &mut Decoder<'_>,
) {
    let several: Vec<_> = spec
        .addresses
        .iter()
        .flat_map(|set| set.any_of.iter().flatten())
        .collect();
    if let (Some(_), Some(set)) = (&spec.address, &spec.addresses) {
        let message = "`address` and `addresses` exclude each other";
        decoder.sink.error(Rule::BadValue, set.span, message);
    }
    if lab.cluster.access_point == AccessPoint::None {
        if let Some(address) = spec.address.iter().chain(several).next() {
            let message = "a cluster without an access point cannot have an address";
            decoder.sink.error(Rule::NoEffect, address.span, message);
        }
        return;
    }
    if spec.address.is_none() && several.is_empty() && !spec.broken {
        lab.cluster.addresses = assign_to_cluster(lab, book);
        if lab.cluster.addresses.is_empty() && !decoder.sink.has_errors() {
            decoder.sink.report(
                Diagnostic::error(Rule::MissingKey, spec.span, "the cluster has no `address`")
                    .hint("its name needs a free address in a network for clients"),
            );
        }
    }
    for address in spec.address.iter().chain(several) {
        if client_network(address, &lab.networks, decoder).is_some() {
            lab.cluster.addresses.push(address.value);
        }
    }
}

/// Assigns the cluster's name a free address in as many networks of clients as it needs to come
/// online on each member.
fn assign_to_cluster(lab: &Lab, book: &mut AddressBook) -> Vec<Ipv4Addr> {
    let mut left = Vec::from_iter(lab.cluster.members.iter().filter_map(|it| lab.node(it)));
    let mut addresses = Vec::new();
    for network in lab
        .networks
        .iter()
        .filter(|it| it.role == NetworkRole::ClusterAndClient)
    {
        if left.iter().any(|it| it.adapter(&network.name).is_some())
            && let Some(address) = book.assign(network, "the cluster")
        {
            addresses.push(address);
            left.retain(|it| it.adapter(&network.name).is_none());
        }
    }
    addresses
}

/// Returns whether the address is a host address of the network; reports an error if not.
pub(crate) fn check_inside(
    address: &At<Ipv4Addr>,
    network: &Network,
    decoder: &mut Decoder<'_>,
) -> bool {
    if network.subnet.is_host(address.value) {
        return true;
    }
    let range = format!("{}/{}", network.subnet.base, network.subnet.prefix_bits);
    let why = if network.subnet.contains(address.value) {
        "is the network's own first or last address"
    } else {
        "is outside that subnet"
    };
    let message = format!(
        "network `{}` is {range}, {} {why}",
        network.name, address.value
    );
    decoder
        .sink
        .error(Rule::ForeignAddress, address.span, message);
    false
}

/// Returns the client network that contains an address; reports an error if there is none.
pub(crate) fn client_network<'n>(
    address: &At<Ipv4Addr>,
    networks: &'n [Network],
    decoder: &mut Decoder<'_>,
) -> Option<&'n Network> {
    let Some(network) = networks
        .iter()
        .find(|network| network.subnet.contains(address.value))
    else {
        if decoder.networks_incomplete {
            return None;
        }
        let known: Vec<String> = networks
            .iter()
            .map(|one| {
                format!(
                    "{} ({}/{})",
                    one.name, one.subnet.base, one.subnet.prefix_bits
                )
            })
            .collect();
        let message = format!("{} is not in any network of the lab", address.value);
        decoder.sink.report(
            Diagnostic::error(Rule::ForeignAddress, address.span, message)
                .hint(format!("networks: {}", known.join(", "))),
        );
        return None;
    };
    let usable = check_inside(address, network, decoder);
    (check_role(network, address.span, decoder) && usable).then_some(network)
}

/// Returns whether clients may use the network; reports an error if not.
pub(crate) fn check_role(network: &Network, span: Span, decoder: &mut Decoder<'_>) -> bool {
    if network.role == NetworkRole::ClusterAndClient {
        return true;
    }
    let message = format!("clients cannot reach network `{}`", network.name);
    decoder.sink.report(
        Diagnostic::error(Rule::NetworkRole, span, message)
            .hint("addresses for clients need a network with `role: cluster-and-client`"),
    );
    false
}
