//! How a modelled client finds its server: by addresses, by a name in DNS, or by the host.

use std::collections::VecDeque;
use std::time::Duration;

use base::{NetworkId, NodeId, ResourceId, Timestamp};
use lab_backend::backend::Backend;
use lab_backend::serving;
use lab_environment::net::Station;
use lab_environment::outside::ExposedObject;
use top::rcm::ResourceParameters;

use super::resolver::Resolver;

/// How long TCP tries an address that does not answer (reference section 13).
const CONNECT_TIMEOUT: Duration = Duration::from_secs(21);

/// A node that a client has reached, with the network of the address if that is known.
pub(super) struct Server {
    pub(super) node: NodeId,
    pub(super) network: Option<NetworkId>,
}

/// The way to a server.
#[derive(Clone, Debug)]
pub(super) enum Route {
    /// Any of these address resources.
    Addresses(Vec<ResourceId>),
    Name(ByName),
    /// The node that runs the service, on this network or on any.
    Host(Option<NetworkId>),
}

impl Route {
    /// Returns a server that the client reaches now, and for which `serves` is true.
    pub(super) fn connect(
        &mut self,
        backend: &dyn Backend,
        client: Station,
        serves: &dyn Fn(NodeId) -> bool,
    ) -> Option<Server> {
        match self {
            Self::Addresses(all) => all
                .iter()
                .filter_map(|it| answering(backend, client, *it))
                .find(|it| serves(it.node)),
            Self::Name(name) => name.connect(backend, client).filter(|it| serves(it.node)),
            Self::Host(network) => {
                let reaches = |node: &NodeId| match *network {
                    _ if client == (*node).into() => backend.networks.has_link(client),
                    Some(it) => backend.networks.exchange_at(client, (*node).into(), it),
                    None => backend.networks.exchange(client, (*node).into()),
                };
                let node = backend
                    .awake()
                    .iter()
                    .filter(|it| serves(*it))
                    .find(reaches);
                node.map(|node| Server {
                    node,
                    network: *network,
                })
            }
        }
    }
}

/// The connections to a name.
#[derive(Clone, Debug)]
pub(super) struct ByName {
    pub(super) resolver: Resolver,
    /// Whether it tries all addresses at once, as with MultiSubnetFailover.
    tries_all: bool,
    pub(super) keeps_connection: bool,
    /// The address of the connection that it keeps.
    connected: Option<String>,
    /// The addresses that the connection under way has left, beginning with the one being tried.
    untried: VecDeque<String>,
    /// When the first of them is given up.
    timeout: Timestamp,
}

impl ByName {
    pub(super) fn new(resolver: Resolver, tries_all: bool, keeps_connection: bool) -> Self {
        Self {
            resolver,
            tries_all,
            keeps_connection,
            connected: None,
            untried: VecDeque::new(),
            timeout: Timestamp::ZERO,
        }
    }

    pub(super) fn is_connected(&self) -> bool {
        self.connected.is_some()
    }

    fn connect(&mut self, backend: &dyn Backend, client: Station) -> Option<Server> {
        if let Some(server) = self
            .connected
            .as_ref()
            .and_then(|it| server_at(backend, client, it))
        {
            return Some(server);
        }
        let reach = |it: &String| Some((server_at(backend, client, it)?, it.clone()));
        let reached = match self.tries_all {
            true => self
                .resolver
                .addresses(backend, client)
                .iter()
                .find_map(reach),
            false => self.address_in_turn(backend, client).and_then(reach),
        };
        let (server, address) = reached.unzip();
        self.connected = address.filter(|_| self.keeps_connection);
        if server.is_some() {
            self.untried.clear();
        }
        server
    }

    fn address_in_turn(&mut self, backend: &dyn Backend, client: Station) -> Option<&String> {
        if self.untried.is_empty() || backend.now() >= self.timeout {
            self.timeout = backend.now() + CONNECT_TIMEOUT;
            self.untried.pop_front();
            if self.untried.is_empty() {
                self.untried
                    .extend(self.resolver.addresses(backend, client).iter().cloned());
            }
        }
        self.untried.front()
    }
}

/// Returns the server that answers `station` at the address `wanted`, on any network.
pub(super) fn server_at(backend: &dyn Backend, station: Station, wanted: &str) -> Option<Server> {
    answering(backend, station, resource_at(backend, wanted)?)
}

/// Returns the resource that has the address `wanted`.
pub(super) fn resource_at(backend: &dyn Backend, wanted: &str) -> Option<ResourceId> {
    let mut resources = backend.plan.model.resources.iter();
    let (resource, _) = resources
        .find(|(_, it)| address_of(&it.parameters).is_some_and(|(_, address)| address == wanted))?;
    Some(*resource)
}

/// Returns the node that answers `station` at the address of a resource, by the lab's model.
fn answering(backend: &dyn Backend, station: Station, resource: ResourceId) -> Option<Server> {
    let (network, address) = address_of(&backend.plan.model.resources.get(&resource)?.parameters)?;
    let thing = ExposedObject::Address(network, address.to_owned());
    let works = |node: &NodeId| serving::resource(backend, *node, resource).is_ok();
    let networks = &backend.networks;
    let answers = |node: &NodeId| {
        let there = Station::from(*node);
        if station == there {
            networks.is_linked(station, network)
        } else if networks.attached(network).contains(station) {
            networks.reaches(network, station, there) && networks.reaches(network, there, station)
        } else {
            networks.exchange(station, there)
        }
    };
    let served = backend.outside.served(&thing);
    served
        .iter()
        .filter(works)
        .find(answers)
        .map(|node| Server {
            node,
            network: Some(network),
        })
}

pub(super) fn address_of(parameters: &ResourceParameters) -> Option<(NetworkId, &str)> {
    match parameters {
        ResourceParameters::IpAddress { network, address }
        | ResourceParameters::Ipv6Address { network, address } => Some((*network, address)),
        _ => None,
    }
}
