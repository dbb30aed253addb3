//! Sites, networks and nodes: inheritance, adapters, addresses.

use std::net::Ipv4Addr;

use base::Generation;

use super::addresses::{AddressBook, check_inside};
use super::impairment::impairment;
use super::{Scope, machine_kinds, name_list, services, software};
use crate::diagnostic::Diagnostic;
use crate::model::{Adapter, Network, NetworkRole, Node, Site, Subnet};
use crate::rule::Rule;
use crate::source::Span;
use crate::syntax::{At, Decoder, Entry, LabFile, NetworkSpec, NodeSpec, OneOrMany};

/// Longest NetBIOS name in characters.
pub(crate) const NETBIOS_CHARACTERS_MAX: usize = 15;

pub(crate) fn sites(file: &LabFile, decoder: &mut Decoder<'_>) -> Vec<Site> {
    let entries = file.sites.iter().flat_map(|named| &named.entries);
    entries
        .map(|entry| Site {
            name: entry.name.clone(),
            position: decoder.position(entry.span),
            racks: entry
                .value
                .racks
                .iter()
                .flat_map(|racks| &racks.items)
                .map(|rack| rack.value.0.clone())
                .collect(),
            preferred: entry
                .value
                .preferred
                .as_ref()
                .is_some_and(|preferred| preferred.value),
        })
        .collect()
}

pub(crate) fn networks(file: &LabFile, scope: &Scope, decoder: &mut Decoder<'_>) -> Vec<Network> {
    let mut networks: Vec<Network> = Vec::new();
    let entries = file.networks.iter().flat_map(|named| &named.entries);
    for entry in entries {
        if crate::is_object_name(&entry.name) && !crate::is_network_name(&entry.name) {
            let message = format!("`{}` cannot be the name of a network", entry.name);
            let hint = "start with a letter, and go on with letters, digits, spaces and `-_.()`";
            decoder
                .sink
                .report(Diagnostic::error(Rule::BadName, entry.span, message).hint(hint));
        }
        let Some(network) = network(entry, scope, decoder) else {
            decoder.networks_incomplete = true;
            continue;
        };
        check_overlap(&network, &networks, entry, decoder);
        networks.push(network);
    }
    if networks.len() > base::limits::NETWORKS_MAX {
        let message = format!("a lab has at most {} networks", base::limits::NETWORKS_MAX);
        decoder.sink.error(Rule::TooMany, file.span, message);
    }
    networks
}

fn network(
    entry: &Entry<NetworkSpec>,
    scope: &Scope,
    decoder: &mut Decoder<'_>,
) -> Option<Network> {
    let spec = &entry.value;
    if let Some(site) = &spec.site {
        scope.sites.check(&site.value.0, site.span, decoder);
    }
    if let Some(mtu) = spec
        .mtu
        .as_ref()
        .filter(|mtu| !(576..=9216).contains(&mtu.value.0))
    {
        let message = format!("`{}` is not allowed here", mtu.value.0);
        decoder.sink.report(
            Diagnostic::error(Rule::BadNumber, mtu.span, message)
                .hint("the MTU must be 576 to 9216 bytes"),
        );
    }
    Some(Network {
        name: entry.name.clone(),
        position: decoder.position(entry.span),
        subnet: spec.subnet.as_ref()?.value,
        role: spec
            .role
            .as_ref()
            .map_or(NetworkRole::ClusterAndClient, |role| role.value),
        metric: spec.metric.as_ref().map(|metric| metric.value.0),
        mtu: spec.mtu.as_ref().map(|mtu| mtu.value.0),
        site: spec.site.as_ref().map(|site| site.value.0.clone()),
        impairment: spec.impair.as_ref().map(|it| impairment(it, decoder)),
        probe_interval: probe_interval(spec, decoder),
    })
}

fn probe_interval(spec: &NetworkSpec, decoder: &mut Decoder<'_>) -> Option<std::time::Duration> {
    let is_balanced = spec.load_balancer.as_ref().is_some_and(|it| it.value);
    let Some(given) = &spec.probe_interval else {
        // The interval of Microsoft's guide for SQL Server.
        return is_balanced.then_some(std::time::Duration::from_secs(5));
    };
    if !is_balanced {
        let message = "`probe-interval` needs `load-balancer: true`";
        decoder.sink.error(Rule::BadValue, given.span, message);
    } else if !(1..=600).contains(&given.value.as_secs()) {
        let message = "`probe-interval` must be from 1s to 10m";
        decoder.sink.error(Rule::BadValue, given.span, message);
    }
    Some(given.value)
}

fn check_overlap(
    network: &Network,
    others: &[Network],
    entry: &Entry<NetworkSpec>,
    decoder: &mut Decoder<'_>,
) {
    let overlaps = |other: &&Network| {
        let one: Subnet = network.subnet;
        let two: Subnet = other.subnet;
        one.contains(two.base) || two.contains(one.base)
    };
    if let (Some(other), Some(subnet)) = (others.iter().find(overlaps), &entry.value.subnet) {
        let message = format!("this subnet overlaps with that of network `{}`", other.name);
        decoder
            .sink
            .error(Rule::OverlappingSubnets, subnet.span, message);
    }
}

pub(crate) fn nodes(
    file: &LabFile,
    networks: &[Network],
    scope: &Scope,
    book: &mut AddressBook,
    decoder: &mut Decoder<'_>,
) -> Vec<Node> {
    let mut entries: Vec<&Entry<NodeSpec>> =
        file.nodes.iter().flat_map(|named| &named.entries).collect();
    if let Some(surplus) = entries.get(base::limits::NODES_MAX).copied() {
        let message = format!("a lab has at most {} nodes", base::limits::NODES_MAX);
        decoder.sink.error(Rule::TooMany, surplus.span, message);
        entries.truncate(base::limits::NODES_MAX);
    }
    if file.nodes.is_some() && entries.is_empty() && !file.broken {
        decoder
            .sink
            .error(Rule::MissingKey, file.span, "the lab has no node");
    }
    check_shared_settings(file, scope, decoder);
    machine_kinds::check(file, decoder);
    let places = Places {
        file,
        networks,
        scope,
    };
    let nodes: Vec<Node> = entries
        .into_iter()
        .map(|entry| places.node(entry, book, decoder))
        .collect();
    machine_kinds::check_order(file, &nodes, decoder);

    nodes
}

/// Checks that the settings which several nodes share (`defaults`, `kinds` and `profiles`) contain
/// nothing that belongs to a single node, such as an address.
fn check_shared_settings(file: &LabFile, scope: &Scope, decoder: &mut Decoder<'_>) {
    let profiles = file
        .profiles
        .iter()
        .flat_map(|named| named.entries.iter().map(|e| &e.value));
    let kinds = file.kinds.iter();
    let kinds = kinds.flat_map(|named| named.entries.iter().map(|e| &e.value));
    for spec in file.defaults.iter().chain(profiles).chain(kinds) {
        let given = spec
            .addresses
            .iter()
            .flat_map(|pairs| pairs.entries.iter().map(|e| &e.value));
        if let Some(address) = spec.address.iter().chain(given).next() {
            let message = "an address belongs to one node, not to defaults, a kind or a profile";
            decoder
                .sink
                .error(Rule::DuplicateAddress, address.span, message);
        }
        if let Some(profile) = &spec.profile {
            let message = "`profile` can only be set on a node";
            decoder.sink.error(Rule::NoEffect, profile.span, message);
        }
        check_references(spec, scope, decoder);
    }
}

fn check_references(spec: &NodeSpec, scope: &Scope, decoder: &mut Decoder<'_>) {
    if let Some(site) = &spec.site {
        scope.sites.check(&site.value.0, site.span, decoder);
    }
    for list in spec.networks.iter().chain(&spec.plus_networks) {
        name_list(&list.items, &scope.networks, decoder);
    }
}

struct Places<'a> {
    file: &'a LabFile,
    networks: &'a [Network],
    scope: &'a Scope,
}

impl Places<'_> {
    fn node(
        &self,
        entry: &Entry<NodeSpec>,
        book: &mut AddressBook,
        decoder: &mut Decoder<'_>,
    ) -> Node {
        check_netbios(&entry.name, entry.span, decoder);
        check_references(&entry.value, self.scope, decoder);
        let layers = self.layers(&entry.value, decoder);
        let votes = layers.iter().find_map(|layer| layer.votes.as_ref());
        let kind = machine_kinds::of(layers.iter().copied());
        let node = Node {
            is_implied: decoder.witness_servers.contains(&entry.name),
            name: entry.name.clone(),
            position: decoder.position(entry.span),
            site: layers
                .iter()
                .find_map(|one| one.site.as_ref())
                .map(|site| site.value.0.clone()),
            kind,
            version: self.version(&layers, decoder),
            needs: machine_kinds::needs(&entry.name, &layers, self.scope, decoder),
            health: machine_kinds::health(&layers),
            name_servers: names(layers.iter().find_map(|layer| layer.dns.as_ref())),
            clock_ppm: layers
                .iter()
                .find_map(|one| one.clock.as_ref()?.drift.as_ref())
                .map_or(0, |drift| drift.value.0),
            rack: layers
                .iter()
                .find_map(|one| one.rack.as_ref())
                .map(|rack| rack.value.0.clone()),
            adapters: self.adapters(entry, &layers, book, decoder),
            memory_bytes: layers
                .iter()
                .find_map(|one| one.memory.as_ref())
                .map(|size| size.value.0),
            processors: processors(&layers, decoder),
            services: services::own(self.file, &layers, kind, decoder),
            software: software::of_machine(&layers, self.scope, decoder),
            votes: votes.map_or(1, |votes| check_votes(votes, decoder)),
            labels: labels(&layers),
            updates: super::updates::of(&layers, decoder),
        };
        self.check_site(&node, entry.span, decoder);
        node
    }

    /// Returns a node's settings layers by precedence: the node, its profile, its kind, the
    /// defaults.
    fn layers<'s>(&'s self, node: &'s NodeSpec, decoder: &mut Decoder<'_>) -> Vec<&'s NodeSpec> {
        let mut layers = vec![node];
        if let Some(profile) = &node.profile
            && self
                .scope
                .profiles
                .check(&profile.value.0, profile.span, decoder)
        {
            let entries = self.file.profiles.iter().flat_map(|named| &named.entries);
            let found = entries.filter(|entry| entry.name == profile.value.0);
            layers.extend(found.map(|entry| &entry.value));
        }
        let kind = machine_kinds::of(layers.iter().copied().chain(&self.file.defaults));
        layers.extend(machine_kinds::settings(self.file, kind));
        layers.extend(&self.file.defaults);
        layers
    }

    fn adapters(
        &self,
        entry: &Entry<NodeSpec>,
        layers: &[&NodeSpec],
        book: &mut AddressBook,
        decoder: &mut Decoder<'_>,
    ) -> Vec<Adapter> {
        let plugged = plugged_networks(layers);
        if plugged.is_empty() {
            let message = format!("node `{}` is on no network", entry.name);
            decoder.sink.report(
                Diagnostic::error(Rule::MissingKey, entry.span, message)
                    .hint("name its networks: `networks: [lan]`"),
            );
        }
        self.check_addresses(&entry.value, &plugged, decoder);
        let mut adapters = Vec::new();
        for name in plugged {
            let Some(network) = self.networks.iter().find(|one| one.name == name) else {
                continue;
            };
            let given = self.given_address(&entry.value, network, decoder);
            let address = given.or_else(|| book.assign(network, &format!("node `{}`", entry.name)));
            match address {
                Some(address) => adapters.push(Adapter {
                    network: name,
                    address,
                }),
                None => {
                    let message = format!("network `{name}` has no address left for this node");
                    decoder.sink.error(Rule::SubnetFull, entry.span, message);
                }
            }
        }
        adapters
    }

    fn check_addresses(&self, spec: &NodeSpec, plugged: &[String], decoder: &mut Decoder<'_>) {
        if let Some(address) = &spec.address
            && plugged.len() > 1
        {
            decoder.sink.report(
                Diagnostic::error(
                    Rule::ForeignAddress,
                    address.span,
                    "the node is on several networks, so each address must name its network",
                )
                .hint("write `addresses: { lan: ..., storage: ... }`"),
            );
        }
        for entry in spec.addresses.iter().flat_map(|pairs| &pairs.entries) {
            let known = self.scope.networks.check(&entry.name, entry.span, decoder);
            if known && !plugged.contains(&entry.name) {
                let message = format!("the node is not on network `{}`", entry.name);
                decoder
                    .sink
                    .error(Rule::ForeignAddress, entry.span, message);
            }
        }
    }

    fn given_address(
        &self,
        spec: &NodeSpec,
        network: &Network,
        decoder: &mut Decoder<'_>,
    ) -> Option<Ipv4Addr> {
        let mut named = spec.addresses.iter().flat_map(|pairs| &pairs.entries);
        let by_name = named
            .find(|entry| entry.name == network.name)
            .map(|entry| &entry.value);
        let address: &At<Ipv4Addr> = by_name.or(spec.address.as_ref())?;
        check_inside(address, network, decoder).then_some(address.value)
    }

    fn check_site(&self, node: &Node, span: Span, decoder: &mut Decoder<'_>) {
        let Some(site) = &node.site else { return };
        let elsewhere = self.networks.iter().find(|network| {
            let plugged = node
                .adapters
                .iter()
                .any(|adapter| adapter.network == network.name);
            plugged && network.site.as_ref().is_some_and(|other| other != site)
        });
        if let Some(network) = elsewhere {
            let message = format!(
                "node `{}` is in site `{site}`, but network `{}` is in another",
                node.name, network.name
            );
            decoder.sink.error(Rule::SiteMismatch, span, message);
        }
        self.check_rack(node, site, span, decoder);
    }

    fn check_rack(&self, node: &Node, site: &str, span: Span, decoder: &mut Decoder<'_>) {
        let Some(rack) = &node.rack else { return };
        let mut sites = self.file.sites.iter().flat_map(|named| &named.entries);
        let racks = sites
            .find(|entry| entry.name == site)
            .and_then(|one| one.value.racks.as_ref());
        if let Some(racks) = racks
            && racks.items.iter().all(|known| known.value.0 != *rack)
        {
            let message = format!("site `{site}` has no rack `{rack}`");
            decoder.sink.error(Rule::UnknownName, span, message);
        }
    }

    /// Resolves a node's Windows Server release, and checks that it fits the cluster's functional
    /// level.
    fn version(&self, layers: &[&NodeSpec], decoder: &mut Decoder<'_>) -> Generation {
        let cluster = self.file.cluster.as_ref();
        let level = cluster.and_then(|one| one.generation.as_ref());
        let level = level.map(|one| one.value).unwrap_or_default();
        let Some(version) = layers.iter().find_map(|layer| layer.version.as_ref()) else {
            return level;
        };
        let release = version.value;
        if !release.fits(level) {
            let message = format!("a node of {release} cannot be in a cluster of release {level}");
            let fitting = Generation::ALL.into_iter().filter(|it| it.fits(level));
            let fitting: Vec<&str> = fitting.map(Generation::label).collect();
            decoder.sink.report(
                Diagnostic::error(Rule::Generation, version.span, message).hint(format!(
                    "the nodes of this cluster must run {}",
                    fitting.join(" or ")
                )),
            );
        }
        release
    }
}

/// Returns the names of a list, with ranges expanded.
fn names<N: AsRef<str>>(list: Option<&OneOrMany<At<N>>>) -> Vec<String> {
    let words = list.into_iter().flat_map(|list| &list.items);
    let expanded = |word: &At<N>| crate::template::expand_word(word.value.as_ref());
    words
        .flat_map(|word| expanded(word).unwrap_or_default())
        .collect()
}

/// Returns a node's networks: the `networks` of the first settings layer that has the key, plus the
/// `+networks` of that layer and of all layers with higher precedence.
fn plugged_networks(layers: &[&NodeSpec]) -> Vec<String> {
    let mut added: Vec<String> = Vec::new();
    let mut networks: Vec<String> = Vec::new();
    for layer in layers {
        if let Some(list) = &layer.networks {
            networks = names(Some(list));
        }
        added.extend(names(layer.plus_networks.as_ref()));
        if layer.networks.is_some() {
            break;
        }
    }
    for name in added {
        if !networks.contains(&name) {
            networks.push(name);
        }
    }
    networks
}

fn labels(layers: &[&NodeSpec]) -> Vec<(String, String)> {
    let mut labels: Vec<(String, String)> = Vec::new();
    for entry in layers
        .iter()
        .flat_map(|layer| &layer.labels)
        .flat_map(|pairs| &pairs.entries)
    {
        if labels.iter().all(|(name, _)| *name != entry.name) {
            labels.push((entry.name.clone(), entry.value.value.0.clone()));
        }
    }
    labels
}

fn processors(layers: &[&NodeSpec], decoder: &mut Decoder<'_>) -> Option<u32> {
    let count = layers.iter().find_map(|layer| layer.cpu.as_ref())?;
    if count.value.0 == 0 {
        let message = "a machine needs at least one processor";
        decoder.sink.error(Rule::BadNumber, count.span, message);
    }
    Some(count.value.0)
}

fn check_votes(votes: &At<crate::syntax::Natural>, decoder: &mut Decoder<'_>) -> u8 {
    match votes.value.0 {
        0 => 0,
        1 => 1,
        other => {
            let message = format!("`votes` must be 0 or 1, not {other}");
            decoder.sink.error(Rule::BadNumber, votes.span, message);
            1
        }
    }
}

/// Checks that a name is valid for NetBIOS: at most 15 letters, digits and inner hyphens.
pub(crate) fn check_netbios(name: &str, span: Span, decoder: &mut Decoder<'_>) {
    let length = name.chars().count();
    if length > NETBIOS_CHARACTERS_MAX {
        let message = format!("`{name}` has {length} characters");
        decoder.sink.report(
            Diagnostic::error(Rule::LongName, span, message)
                .hint("names of nodes, clusters and network names have at most 15 characters"),
        );
    }
    let fits = |c: char| c.is_ascii_alphanumeric() || c == '-';
    if !name.chars().all(fits) || name.starts_with('-') || name.ends_with('-') {
        let message = format!("`{name}` is not a valid computer name");
        decoder.sink.report(
            Diagnostic::error(Rule::BadName, span, message)
                .hint("letters, digits and `-` only, no `-` at either end"),
        );
    }
}
