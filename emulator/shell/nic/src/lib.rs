//! The network adapters of one machine of a lab, and the agent that stands behind them.
//!
//! Duty: where a machine has a network namespace of its own, open one TAP device for each of its
//! lab networks and one TUN device for the virtual adapter, carry frames to the lab's fabric over
//! a Unix socket, carry the cluster service's messages on port 3343, and put the addresses of
//! resources on the adapters, with a probe before and an announcement after. ARP, duplicate
//! addresses, broadcast and the failover of connections are thereby the kernel's own.
//!
//! The cluster service talks to the agent with the messages that it would send to the fabric, and
//! resource hosts in those that they say to the lab. Serves HM-2 (port 3343), TM-6 and the IP
//! Address rows of reference sections 3 and 13. Deliberately not done here: choosing a route, which
//! is the network driver's affair, and breaking anything, which is the fabric's.

mod addresses;
mod agent;
mod arp;
mod datagrams;
mod device;
mod echo;
mod heartbeats;
mod joins;
mod links;
mod msrcp;
mod namespace;
mod ndp;
mod netbios;
mod node_side;
mod pieces;
mod portal;
pub mod router;
mod service;
pub mod watch;

use std::collections::BTreeMap;
use std::net::{Ipv4Addr, SocketAddr};
use std::path::PathBuf;
use std::time::Duration;

use base::{NetworkId, NodeId};
use nameservice::netbios::NodeType;

pub use agent::run;
pub use echo::PORT as ECHO_PORT;
pub use namespace::is_possible;
pub use portal::PORT as PORTAL_PORT;

/// What an agent is started with.
#[derive(Clone, Debug)]
pub struct Options {
    /// The machine's place among those of the lab, members of the cluster first.
    pub station: u8,
    /// Its adapters. A second entry for a network is a second address of the same adapter.
    pub adapters: Vec<Adapter>,
    /// Subnets that routers join with each network, where the machine has no adapter.
    pub routes: BTreeMap<NetworkId, Vec<(Ipv4Addr, u8)>>,
    /// Where members of the cluster are on each network, or beyond its routers.
    pub members: BTreeMap<NetworkId, BTreeMap<NodeId, Ipv4Addr>>,
    /// Make a network namespace, or take the one that this process is in.
    pub own_namespace: bool,
    /// The fabric's socket.
    pub fabric: PathBuf,
    /// Where to listen for the cluster service of this machine; an array has none.
    pub node: Option<PathBuf>,
    /// Where to listen for its resource hosts.
    pub addresses: Option<PathBuf>,
    /// Time between two of the three probes for an address. RFC 5227 section 1.1 says one to two
    /// seconds; a lab's machines answer at once. What Windows Server takes is not documented.
    pub probe_every: Duration,
    /// The NetBIOS node type that network names answer with; absent: they do not answer.
    pub netbios: Option<NodeType>,
    /// For an array: where its target listens, in the network that the agent was started in. The
    /// addresses of its adapters are then iSCSI portals.
    pub target: Option<SocketAddr>,
}

/// One adapter.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Adapter {
    /// Its network.
    pub network: NetworkId,
    /// What it is called: the network's name where the kernel takes it.
    pub name: String,
    /// Its address.
    pub address: Ipv4Addr,
    /// Bits of the subnet.
    pub prefix: u8,
}

/// The kernel's name for the adapter on a network of this name and number.
#[must_use]
pub fn adapter_name(network: NetworkId, name: &str) -> String {
    let taken = ["lo", VIRTUAL_ADAPTER, ".", "..", "all", "default"];
    let fits = |it: char| it.is_ascii_alphanumeric() || "-_.".contains(it);
    if !name.is_empty()
        && name.len() <= NAME_MAX
        && name.chars().all(fits)
        && !taken.contains(&name)
    {
        return name.to_owned();
    }
    format!("net{}", network.0)
}

/// The kernel's name for the virtual adapter.
pub const VIRTUAL_ADAPTER: &str = "netft";
/// The network between the members and arrays that have no `portals`. It is not one of the lab's,
/// so the cluster does not know it and no fault reaches it.
pub const STORAGE_NETWORK: NetworkId = NetworkId(u8::MAX);
/// The kernel's name for adapters on it; no network of a lab can have this name.
pub const STORAGE_ADAPTER: &str = "iscsi.lab";
/// Longest name of an adapter, without the end that C puts there.
const NAME_MAX: usize = 15;

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_adapter_is_called_like_its_network_where_the_kernel_allows_it() {
        let name = |it| adapter_name(NetworkId(3), it);
        assert_eq!(name("client-a"), "client-a");
        for refused in ["lo", "netft", "", "a-name-of-16-chars", "a b", "a/b", ".."] {
            assert_eq!(name(refused), "net3", "{refused}");
        }
    }
}
