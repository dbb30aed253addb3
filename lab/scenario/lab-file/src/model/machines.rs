//! Sites, network segments, and the machines on them.

use std::net::Ipv4Addr;
use std::time::Duration;

use base::Generation;

use crate::position::Position;

/// A fault domain.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Site {
    /// Name of the site.
    pub name: String,
    /// The position of its declaration.
    pub position: Position,
    /// Racks inside the site.
    pub racks: Vec<String>,
    /// Favoured in regroup and vote adjustment (`PreferredSite`, 2016 and later).
    pub preferred: bool,
}

/// A network segment: one broadcast domain with one subnet.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Network {
    /// Name of the network.
    pub name: String,
    /// The position of its declaration.
    pub position: Position,
    /// Its address range.
    pub subnet: Subnet,
    /// The cluster's use of the network.
    pub role: NetworkRole,
    /// Route preference, lower is preferred (`Metric`); absent: chosen by the cluster.
    pub metric: Option<u32>,
    /// Largest packet in bytes; absent: 1500.
    pub mtu: Option<u32>,
    /// The site that it belongs to.
    pub site: Option<String>,
    /// The permanent impairment of its packets.
    pub impairment: Option<super::Impairment>,
    /// The time between two probes of its load balancer; absent: it has none.
    pub probe_interval: Option<std::time::Duration>,
}

/// The cluster's use of a network (`Role`: 0, 1, 3).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum NetworkRole {
    /// 0: not used by the cluster (storage traffic, for example).
    None,
    /// 1: heartbeats and cluster messages only.
    Cluster,
    /// 3: cluster messages and client access; addresses of groups live here.
    ClusterAndClient,
}

/// An IPv4 range in prefix notation, its host bits zero.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Subnet {
    /// The first address of the range.
    pub base: Ipv4Addr,
    /// Length of the prefix in bits, 8 to 30.
    pub prefix_bits: u8,
}

impl Subnet {
    /// The mask of the range as an address, as Windows Server's `SubnetMask` has it.
    #[must_use]
    pub fn mask(&self) -> Ipv4Addr {
        let host_bits = 32_u32.saturating_sub(u32::from(self.prefix_bits));
        Ipv4Addr::from_bits(u32::MAX.checked_shl(host_bits).unwrap_or(0))
    }

    /// Whether the address lies in the range, network and broadcast address included.
    #[must_use]
    pub fn contains(&self, address: Ipv4Addr) -> bool {
        address.to_bits() & self.mask().to_bits() == self.base.to_bits()
    }

    /// The last address of the range.
    #[must_use]
    pub fn broadcast(&self) -> Ipv4Addr {
        Ipv4Addr::from_bits(self.base.to_bits() | !self.mask().to_bits())
    }

    /// Whether a machine or a group may have the address.
    #[must_use]
    pub fn is_host(&self, address: Ipv4Addr) -> bool {
        self.contains(address) && address != self.base && address != self.broadcast()
    }
}

/// A router: machines on the segments that it joins reach each other.
#[derive(Debug, Clone, PartialEq)]
pub struct Router {
    /// Name of the router.
    pub name: String,
    /// The position of its declaration.
    pub position: Position,
    /// The networks that it joins, at least two.
    pub joins: Vec<String>,
    /// The impairment of packets that cross it.
    pub link: super::Impairment,
}

/// The kind of a machine.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum NodeKind {
    /// Runs the cluster service, or could.
    #[default]
    Member,
    /// The domain controller.
    Controller,
    /// A client of the cluster.
    Client,
}

impl NodeKind {
    /// Returns its keyword in lab files.
    #[must_use]
    pub fn label(self) -> &'static str {
        match self {
            Self::Member => "member",
            Self::Controller => "controller",
            Self::Client => "client",
        }
    }
}

/// The health check of a member. Machines that list the member in [`Node::needs`] wait for it
/// before they start.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Health {
    /// The condition to wait for.
    pub probe: HealthProbe,
    /// The time from the lab's start after which the waiting machines start anyway; absent: never.
    pub timeout: Option<Duration>,
}

/// The condition under which a member counts as healthy.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum HealthProbe {
    /// Its cluster service runs.
    #[default]
    Service,
    /// It has power.
    Power,
}

/// A permanently impaired link between machines.
#[derive(Debug, Clone, PartialEq)]
pub struct Link {
    /// Its name.
    pub name: String,
    /// The position of its declaration.
    pub position: Position,
    /// The link's two ends. Which machines they select is known without running the lab.
    pub ways: super::Ways,
    /// The permanent impairment of its packets.
    pub impairment: super::Impairment,
}

/// A machine.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Node {
    /// Name of the machine, at most 15 characters.
    pub name: String,
    /// The position of its declaration (the range that it was expanded from).
    pub position: Position,
    /// Its site.
    pub site: Option<String>,
    /// The file does not list it, but names it in the path of a witness share.
    pub is_implied: bool,
    /// Its role in the lab.
    pub kind: NodeKind,
    /// The Windows Server release that it runs.
    pub version: Generation,
    /// Machines that have to run before it starts with the lab.
    pub needs: Vec<String>,
    /// The health check of this machine. Machines that list this one in `needs` wait until the
    /// check passes.
    pub health: Health,
    /// The domain controllers that it uses as DNS servers; empty: all of them.
    pub name_servers: Vec<String>,
    /// Its clock's rate error in parts per million; negative is slower.
    pub clock_ppm: i32,
    /// Its rack inside the site.
    pub rack: Option<String>,
    /// Its network adapters, in file order, each with an address.
    pub adapters: Vec<Adapter>,
    /// Bytes of memory that its resources may use together; absent: no limit.
    pub memory_bytes: Option<u64>,
    /// Processors that its container may use; absent: all.
    pub processors: Option<u32>,
    /// Its installed services, as name and command line.
    pub services: Vec<(String, String)>,
    /// The environment that its programs run in.
    pub software: super::Software,
    /// Configured vote, 0 or 1 (`NodeWeight`).
    pub votes: u8,
    /// Free-form labels, as key and value.
    pub labels: Vec<(String, String)>,
    /// The updates that Windows Update offers it.
    pub updates: Vec<admin_api::PendingUpdate>,
}

impl Node {
    /// Returns the adapter on this network.
    #[must_use]
    pub fn adapter(&self, network: &str) -> Option<&Adapter> {
        self.adapters
            .iter()
            .find(|adapter| adapter.network == network)
    }
}

/// A network adapter of a machine.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Adapter {
    /// The network that it is plugged into.
    pub network: String,
    /// Its address, given or assigned from the subnet.
    pub address: Ipv4Addr,
}
