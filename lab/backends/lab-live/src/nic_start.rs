//! Derives from a lab file the options of the agent, the process that provides one machine's
//! virtual NICs.

use std::collections::{BTreeMap, BTreeSet};
use std::net::{Ipv4Addr, SocketAddr};
use std::path::PathBuf;
use std::time::Duration;

use base::{NetworkId, NodeId};
use lab_file::model::NetbiosMode;
use lab_plan::{Machine, Plan};
use nameservice::netbios::NodeType;
use nic::egress::Egress;
use nic::router::{Routers, Segment};
use nic::{Adapter, Options, PORTAL_PORT, STORAGE_ADAPTER, STORAGE_NETWORK, adapter_name};

use crate::machine::array_machine;

/// The agent's settings that do not come from the lab file.
#[derive(Clone, Debug)]
pub struct NicStart {
    /// The name of the machine, a cluster member or not; for an array it is `array-NAME`.
    pub machine: String,
    /// For an array: the address at which its target listens.
    pub target: Option<SocketAddr>,
    /// Whether to create a network namespace, or else use that of the process.
    pub own_namespace: bool,
    /// The socket of the fabric, the lab's software switch.
    pub fabric: PathBuf,
    /// The socket at which it listens for the machine's cluster service.
    pub node: Option<PathBuf>,
    /// The socket at which it listens for the machine's resource hosts.
    pub addresses: Option<PathBuf>,
    /// The time between two ARP probes that check whether an address is already in use.
    pub probe_every: Duration,
    /// For a container on its engine's network: the file with the name servers.
    pub egress: Option<PathBuf>,
}

/// The error for a name that is not a machine of the lab.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("the lab has no machine `{name}`; its machines are {machines}")]
pub struct UnknownMachine {
    /// The requested name.
    pub name: String,
    /// A list of the lab's machines.
    pub machines: String,
}

/// Returns everything that has adapters, in the order of their numbers on the switch: machines,
/// then storage arrays. An array for which the lab file gives no `portals` gets an adapter on an
/// extra storage network, and then so does every cluster member.
pub(crate) fn stations(plan: &Plan) -> Vec<Machine> {
    let array = |array: &lab_plan::Array| Machine {
        name: array_machine(&array.name),
        adapters: std::iter::zip(array.portals.clone(), array.addresses.clone()).collect(),
        ..Machine::default()
    };
    let arrays = plan.arrays.iter().map(array);
    let mut stations: Vec<Machine> = plan.machines().cloned().chain(arrays).collect();
    let is_needed = plan.arrays.iter().any(|it| it.portals.is_empty());
    let first = storage_subnet(plan).to_bits() + 1;
    for ((station, machine), address) in stations.iter_mut().enumerate().zip(first..) {
        let is_member = station < plan.members.len();
        let is_array = station >= plan.array_station(0);
        if (is_member && is_needed) || (is_array && machine.adapters.is_empty()) {
            machine.adapters.push((STORAGE_NETWORK, address.into()));
        }
    }
    stations
}

/// Returns the iSCSI portal that nodes with virtual NICs try first for the array with index
/// `place`.
pub(crate) fn portal(plan: &Plan, place: usize) -> Option<SocketAddr> {
    let stations = stations(plan);
    let (_, address) = stations.get(plan.array_station(place))?.adapters.first()?;
    Some((*address, PORTAL_PORT).into())
}

/// The prefix length of the storage network's subnet.
const STORAGE_PREFIX: u8 = 24;

/// Returns the first benchmarking subnet (RFC 2544) that no network of the lab overlaps.
fn storage_subnet(plan: &Plan) -> Ipv4Addr {
    let candidate = |third| Ipv4Addr::new(198, 18, third, 0);
    let subnets = || {
        plan.settings
            .networks
            .keys()
            .filter_map(|it| subnet(plan, *it))
    };
    let is_free = |ours: &Ipv4Addr| !subnets().any(|it| overlap((*ours, STORAGE_PREFIX), it));
    let free = (0..=u8::MAX).map(candidate).find(is_free);
    free.unwrap_or(Ipv4Addr::new(192, 0, 0, 0))
}

/// Returns whether two subnets, each with its prefix length, have an address in common.
pub(crate) fn overlap(
    (one, prefix): (Ipv4Addr, u8),
    (other, other_prefix): (Ipv4Addr, u8),
) -> bool {
    (one.to_bits() ^ other.to_bits()).leading_zeros() >= prefix.min(other_prefix).into()
}

/// Returns all subnets of a lab, each after the name of its network.
pub(crate) fn subnets(plan: &Plan) -> Vec<(String, (Ipv4Addr, u8))> {
    let networks = plan.settings.networks.iter();
    let networks = networks.filter_map(|(id, it)| Some((it.name.clone(), subnet(plan, *id)?)));
    let storage = (storage_subnet(plan), STORAGE_PREFIX);
    networks
        .chain([(STORAGE_ADAPTER.to_owned(), storage)])
        .collect()
}

impl NicStart {
    /// Returns the options of the agent.
    ///
    /// # Errors
    /// When the lab has no such machine.
    pub fn options(self, plan: &Plan) -> Result<Options, UnknownMachine> {
        let stations = stations(plan);
        let named = |(station, machine): &(u8, &Machine)| {
            let is_array = usize::from(*station) >= plan.array_station(0);
            machine.name == self.machine && is_array == self.target.is_some()
        };
        let Some((station, machine)) = (0..=u8::MAX).zip(&stations).find(named) else {
            let names: Vec<&str> = plan.machines().map(|it| it.name.as_str()).collect();
            return Err(UnknownMachine {
                name: self.machine,
                machines: names.join(", "),
            });
        };
        let adapters = machine.adapters.iter();
        let adapters = adapters.map(|(network, address)| adapter(plan, *network, *address));
        Ok(Options {
            station,
            adapters: adapters.collect(),
            routes: routes(plan, machine),
            members: members(plan, &stations),
            netbios: node_type(plan),
            target: self.target,
            own_namespace: self.own_namespace,
            fabric: self.fabric,
            node: self.node,
            addresses: self.addresses,
            probe_every: self.probe_every,
            egress: self.egress.map(|name_servers| Egress {
                subnets: subnets(plan)
                    .into_iter()
                    .map(|(_, subnet)| subnet)
                    .collect(),
                name_servers,
            }),
        })
    }
}

/// Returns the NetBIOS node type of the lab's machines. The name server's address in it is left
/// unspecified, because the agent's NetBIOS replies contain only the type.
fn node_type(plan: &Plan) -> Option<NodeType> {
    let mode = plan.directory.as_ref().map(|it| it.netbios);
    let at = lab_environment::names::node_type(mode.unwrap_or(NetbiosMode::Broadcast))?;
    Some(at(Ipv4Addr::UNSPECIFIED))
}

/// Returns the name of the adapters on each network.
pub(crate) fn adapter_names(plan: &Plan) -> BTreeMap<NetworkId, String> {
    let networks = stations(plan).into_iter().flat_map(|it| it.adapters);
    let name = |(network, address)| (network, adapter(plan, network, address).name);
    networks.map(name).collect()
}

fn adapter(plan: &Plan, network: NetworkId, address: Ipv4Addr) -> Adapter {
    if network == STORAGE_NETWORK {
        return Adapter {
            network,
            name: STORAGE_ADAPTER.to_owned(),
            address,
            prefix: STORAGE_PREFIX,
        };
    }
    let settings = plan.settings.networks.get(&network);
    let prefix = subnet(plan, network).map(|(_, prefix)| prefix);
    Adapter {
        network,
        name: adapter_name(network, settings.map_or("", |it| it.name.as_str())),
        address,
        prefix: prefix.unwrap_or(32),
    }
}

fn subnet(plan: &Plan, network: NetworkId) -> Option<(Ipv4Addr, u8)> {
    let (base, prefix) = plan
        .settings
        .networks
        .get(&network)?
        .subnet
        .split_once('/')?;
    Some((
        base.parse().ok()?,
        prefix.parse().ok().filter(|it| *it <= 32)?,
    ))
}

/// Returns the networks that routers join with `network`, in ascending order.
fn beyond(plan: &Plan, network: NetworkId) -> Vec<NetworkId> {
    let joins = plan.routers.iter().map(|router| &router.joins);
    let joined = joins.filter(|it| it.contains(&network)).flatten();
    let beyond: BTreeSet<NetworkId> = joined.filter(|it| **it != network).copied().collect();
    beyond.into_iter().collect()
}

/// Returns the subnets that a machine reaches only through routers, by the network that leads
/// there.
fn routes(plan: &Plan, machine: &Machine) -> BTreeMap<NetworkId, Vec<(Ipv4Addr, u8)>> {
    let mut known: BTreeSet<NetworkId> = machine.adapters.iter().map(|(on, _)| *on).collect();
    let mut routes: BTreeMap<NetworkId, Vec<(Ipv4Addr, u8)>> = BTreeMap::new();
    for (near, _) in &machine.adapters {
        for far in beyond(plan, *near) {
            if known.insert(far) {
                routes.entry(*near).or_default().extend(subnet(plan, far));
            }
        }
    }
    routes
}

/// Returns the lab's routers for Ethernet frames.
pub(crate) fn routers(plan: &Plan) -> Routers {
    let segment = |network: &NetworkId| {
        let (base, prefix) = subnet(plan, *network)?;
        let beyond = beyond(plan, *network);
        let segment = Segment {
            base,
            prefix,
            beyond,
        };
        Some((*network, segment))
    };
    let segments = plan.settings.networks.keys().filter_map(segment);
    let mut routers = Routers::among(segments.collect());
    for (station, machine) in (0..=u8::MAX).zip(stations(plan)) {
        for (network, address) in &machine.adapters {
            routers.introduce(*network, *address, station);
        }
    }
    routers
}

fn members(plan: &Plan, stations: &[Machine]) -> BTreeMap<NetworkId, BTreeMap<NodeId, Ipv4Addr>> {
    let mut members: BTreeMap<NetworkId, BTreeMap<NodeId, Ipv4Addr>> = BTreeMap::new();
    for (member, machine) in plan.members.iter().zip(stations) {
        for (network, address) in &machine.adapters {
            let on_network = members.entry(*network).or_default();
            on_network.insert(member.id, *address);
            for near in beyond(plan, *network) {
                let beyond = members.entry(near).or_default();
                // A member that is also on the network `near` is reached at its address there.
                if !machine.adapters.iter().any(|(on, _)| *on == near) {
                    beyond.entry(member.id).or_insert(*address);
                }
            }
        }
    }
    members
}
