//! Resolves a resource's type and type-specific keys into a `ResourceKind`.

use std::net::IpAddr;

use base::Generation;
use base::property::InLab;
use base::restype::{Hosted, ResourceKind as Kind, Runner};

use super::Names;
use super::addresses::{check_inside, check_role, client_network};
use super::cluster::{check_format, check_reservations, lun, since};
use super::group::Users;
use super::machines::check_netbios;
use crate::diagnostic::Diagnostic;
use crate::model::{Lab, LunRef, Network, Owners, ResourceKind};
use crate::rule::Rule;
use crate::source::Span;
use crate::syntax::{At, Decoder, Entry, ResourceSpec, ResourceType};

/// The context for resolving a resource: its name in messages, its group's owners, and the lab.
pub(super) struct Place<'a> {
    pub(super) user: String,
    pub(super) owners: &'a Owners,
    pub(super) lab: &'a Lab,
}

impl Place<'_> {
    pub(super) fn kind(
        &self,
        entry: &Entry<ResourceSpec>,
        users: &mut Users,
        decoder: &mut Decoder<'_>,
    ) -> Option<ResourceKind> {
        let spec = &entry.value;
        let kind = match spec.of_type()? {
            ResourceType::BuiltIn(kind) => *kind,
            ResourceType::SharedVolume => {
                let what = "a cluster shared volume";
                since(Generation::V2008R2, what, entry.span, self.lab, decoder);
                let lun = self.disk(entry, users, decoder)?;
                return Some(ResourceKind::ClusterSharedVolume { lun });
            }
            ResourceType::Registered(name) => return self.hosted(name, entry, users, decoder),
        };
        let descriptor = kind.descriptor();
        since(
            descriptor.since,
            descriptor.noun,
            entry.span,
            self.lab,
            decoder,
        );
        match kind {
            Kind::PhysicalDisk => {
                let lun = self.disk(entry, users, decoder)?;
                Some(ResourceKind::PhysicalDisk { lun })
            }
            Kind::IpAddress => self.address(entry, decoder),
            Kind::Ipv6Address => self.address_of_ipv6(entry, decoder),
            Kind::NetworkName => {
                let name = self.own_name(entry, users, decoder)?;
                Some(ResourceKind::NetworkName { name })
            }
            Kind::DistributedNetworkName => {
                let name = self.own_name(entry, users, decoder)?;
                Some(ResourceKind::DistributedNetworkName { name })
            }
            Kind::FileServer => Some(ResourceKind::FileServer),
            Kind::FileShare => {
                let path = needed(spec.path.as_ref(), "path", entry, decoder)?;
                let share = spec
                    .share
                    .as_ref()
                    .map_or(&entry.name, |share| &share.value.0);
                let continuous = spec.continuously_available.as_ref();
                if let Some(given) = continuous {
                    let what = "a continuously available share";
                    since(Generation::V2012, what, given.span, self.lab, decoder);
                }
                Some(ResourceKind::FileShare {
                    share: share.clone(),
                    path: path.value.0.clone(),
                    continuously_available: continuous.is_some_and(|it| it.value),
                })
            }
            _ => self.hosted(descriptor.name, entry, users, decoder),
        }
    }

    /// Checks that a member has the service installed, unless the simulator can model it.
    fn check_service(
        &self,
        service: &str,
        span: Span,
        users: &mut Users,
        decoder: &mut Decoder<'_>,
    ) {
        let known = users.services.get_or_insert_with(|| {
            let nodes = self.lab.nodes.iter();
            let members = nodes.filter(|node| self.lab.cluster.members.contains(&node.name));
            let services = members.flat_map(|node| &node.services);
            Names::of("service", services.map(|(name, _)| name.clone()))
        });
        if known.has(service) {
            return;
        }
        // Beside a similar service, an unknown name is more likely a typing error.
        let is_near = crate::nearest(service, known.all().map(String::as_str)).is_some();
        if decoder.is_lab && !is_near && !self.lab.declares_service(service) {
            return;
        }
        let hint = format!(
            "install it on the nodes: `defaults: {{ services: {{ {service}: COMMAND }} }}`"
        );
        Names::of("service", known.all().cloned())
            .with_hint_if_empty(hint)
            .check(service, span, decoder);
    }

    /// Resolves a resource whose type has no dedicated variant in [`ResourceKind`]. The type's
    /// descriptor, its entry in `base::restype`, says which keys and properties it takes.
    fn hosted(
        &self,
        type_name: &str,
        entry: &Entry<ResourceSpec>,
        users: &mut Users,
        decoder: &mut Decoder<'_>,
    ) -> Option<ResourceKind> {
        let hosted = self.with_keys(Hosted::new(type_name), entry, users, decoder)?;
        let hosted = super::software::of_resource(hosted, &entry.value, decoder);
        let mut hosted = super::products::of_resource(hosted, &entry.value, self, decoder);
        let descriptor = hosted.kind().descriptor();
        for pair in entry.value.properties.iter().flat_map(|it| &it.entries) {
            let value = &pair.value.value.0;
            match (descriptor.property(&pair.name), descriptor.runner) {
                (Some(it), _) if it.in_lab == InLab::Applied => {
                    hosted = hosted.with(it.name, value)
                }
                (_, Runner::PlugIn { .. }) => hosted.named.push((pair.name.clone(), value.clone())),
                _ => {}
            }
        }
        if let Runner::Machine { id } = descriptor.runner {
            hosted = hosted.with(id, &entry.name);
        }
        let mut registered = self.lab.cluster.resource_types.iter();
        let registered = registered.find(|it| it.name == type_name);
        if let Some(program) = registered.and_then(|it| it.program.as_ref()) {
            hosted = hosted.with(Hosted::PROGRAM, program);
        }
        Some(ResourceKind::Hosted(hosted))
    }

    /// Adds to `hosted` the private properties that have a dedicated key in lab files, such as
    /// `command`. Returns `None` if a required key is missing.
    fn with_keys(
        &self,
        mut hosted: Hosted,
        entry: &Entry<ResourceSpec>,
        users: &mut Users,
        decoder: &mut Decoder<'_>,
    ) -> Option<Hosted> {
        for property in hosted.kind().descriptor().properties {
            let InLab::Key { key, required } = property.in_lab else {
                continue;
            };
            let given = entry
                .value
                .texts()
                .find(|(own, _)| *own == key)
                .map(|(_, text)| text);
            if given.is_none() && !required {
                continue;
            }
            let given = needed(given, key, entry, decoder)?;
            if matches!(hosted.runner(), Runner::Service { name, .. } if name == property.name) {
                self.check_service(&given.value.0, given.span, users, decoder);
            }
            hosted = hosted.with(property.name, &given.value.0);
        }
        Some(hosted)
    }

    fn disk(
        &self,
        entry: &Entry<ResourceSpec>,
        users: &mut Users,
        decoder: &mut Decoder<'_>,
    ) -> Option<LunRef> {
        let name = needed(entry.value.lun.as_ref(), "lun", entry, decoder)?;
        let arrays = self.lab.storage.iter().map(|array| array.name.clone());
        let unit = lun(
            &name.value,
            name.span,
            self.lab,
            &Names::of("array", arrays),
            decoder,
        )?;
        check_reservations(&unit, name.span, self.lab, decoder);
        if entry.value.of_type() != Some(&ResourceType::SharedVolume) {
            check_format(&unit, name.span, self.lab, decoder);
        }
        users.take_lun(&unit.to_string(), &self.user, name.span, decoder);
        Some(unit)
    }

    fn address(
        &self,
        entry: &Entry<ResourceSpec>,
        decoder: &mut Decoder<'_>,
    ) -> Option<ResourceKind> {
        let spec = &entry.value;
        let given = needed(spec.address.as_ref(), "address", entry, decoder)?;
        let IpAddr::V4(value) = given.value else {
            wrong_family("IPv4", "ipv6-address", given, decoder);
            return None;
        };
        let address = &At {
            value,
            span: given.span,
        };
        let network = match &spec.network {
            None => client_network(address, &self.lab.networks, decoder)?,
            Some(name) => {
                let networks = self.lab.networks.iter().map(|network| network.name.clone());
                Names::of("network", networks).check(&name.value.0, name.span, decoder);
                let network = self.lab.network(&name.value.0)?;
                check_inside(address, network, decoder);
                check_role(network, name.span, decoder);
                network
            }
        };
        self.check_reachable(network, address.span, decoder);
        Some(ResourceKind::IpAddress {
            address: address.value,
            network: network.name.clone(),
        })
    }

    /// Resolves an IPv6 address. Its network must be named, because subnets are IPv4 only.
    fn address_of_ipv6(
        &self,
        entry: &Entry<ResourceSpec>,
        decoder: &mut Decoder<'_>,
    ) -> Option<ResourceKind> {
        let spec = &entry.value;
        let given = needed(spec.address.as_ref(), "address", entry, decoder)?;
        let name = needed(spec.network.as_ref(), "network", entry, decoder)?;
        let IpAddr::V6(address) = given.value else {
            wrong_family("IPv6", "ip-address", given, decoder);
            return None;
        };
        if address.is_unspecified() || address.is_multicast() || address.is_loopback() {
            let message = format!("{address} is not a unicast address that a resource can use");
            decoder.sink.error(Rule::BadAddress, given.span, message);
        }
        let networks = self.lab.networks.iter().map(|network| network.name.clone());
        Names::of("network", networks).check(&name.value.0, name.span, decoder);
        let network = self.lab.network(&name.value.0)?;
        check_role(network, name.span, decoder);
        self.check_reachable(network, given.span, decoder);
        Some(ResourceKind::Ipv6Address {
            address,
            network: network.name.clone(),
        })
    }

    fn check_reachable(&self, network: &Network, span: Span, decoder: &mut Decoder<'_>) {
        let owners = self
            .owners
            .possible
            .as_ref()
            .unwrap_or(&self.lab.cluster.members);
        let plugged = |name: &String| {
            self.lab
                .node(name)
                .is_some_and(|node| node.adapter(&network.name).is_some())
        };
        let placed = |name: &String| self.lab.node(name).is_some_and(|n| !n.adapters.is_empty());
        if owners.iter().any(placed) && !owners.iter().any(plugged) {
            let message = format!("no possible owner is on network `{}`", network.name);
            decoder.sink.error(Rule::UnreachableNetwork, span, message);
        }
    }

    fn own_name(
        &self,
        entry: &Entry<ResourceSpec>,
        users: &mut Users,
        decoder: &mut Decoder<'_>,
    ) -> Option<String> {
        let name = needed(entry.value.name.as_ref(), "name", entry, decoder)?;
        check_netbios(&name.value.0, name.span, decoder);
        users.take_name(&name.value.0, &self.user, name.span, decoder);
        Some(name.value.0.clone())
    }
}

fn needed<'s, T>(
    property: Option<&'s At<T>>,
    key: &str,
    entry: &Entry<ResourceSpec>,
    decoder: &mut Decoder<'_>,
) -> Option<&'s At<T>> {
    if property.is_none() && !entry.value.broken {
        let of_type = entry
            .value
            .of_type()
            .map(ResourceType::label)
            .unwrap_or_default();
        let message = format!("`{key}` is missing: {of_type} needs it");
        decoder
            .sink
            .error(Rule::MissingKey, entry.value.span, message);
    }
    property
}

fn wrong_family(family: &str, other: &str, given: &At<IpAddr>, decoder: &mut Decoder<'_>) {
    let message = format!("{} is not a valid {family} address", given.value);
    decoder.sink.report(
        Diagnostic::error(Rule::BadAddress, given.span, message)
            .hint(format!("write `type: {other}` for an address of that kind")),
    );
}
