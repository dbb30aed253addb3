//! The virtual NICs of one lab machine, and the agent that serves them. Start reading at [`run`].
//!
//! For a machine with its own network namespace, the agent opens a TAP device for each lab network
//! and a TUN device for the cluster's virtual adapter (NetFT). The agent carries frames over a Unix
//! socket to the fabric, the lab's software switch. It sends the cluster service's messages on port
//! 3343, and it probes, adds and announces the addresses of resources. The kernel thus handles ARP,
//! duplicate addresses, broadcast and connection failover.
//!
//! The agent needs no protocol of its own: the cluster service talks to it as to the fabric, and
//! resource hosts talk to it as to the lab. Implements HM-2 (port 3343), TM-6 and the IP Address
//! rows of reference sections 3 and 13. Choosing a route is left to the network driver, and
//! injecting faults to the fabric.

mod addresses;
mod agent;
mod arp;
mod datagrams;
mod device;
mod echo;
pub mod egress;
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

/// The start-up options of an agent.
#[derive(Clone, Debug)]
pub struct Options {
    /// The machine's index in the lab, with cluster members first.
    pub station: u8,
    /// Its adapters. A second entry for a network is a second address of the same adapter.
    pub adapters: Vec<Adapter>,
    /// For each network, the remote subnets that the network's routers reach and in which the
    /// machine has no adapter.
    pub routes: BTreeMap<NetworkId, Vec<(Ipv4Addr, u8)>>,
    /// For each network, the addresses of the cluster members on it or beyond its routers.
    pub members: BTreeMap<NetworkId, BTreeMap<NodeId, Ipv4Addr>>,
    /// Whether to create a network namespace instead of using that of this process.
    pub own_namespace: bool,
    /// The fabric's socket.
    pub fabric: PathBuf,
    /// The socket to listen on for this machine's cluster service; a storage array has none.
    pub node: Option<PathBuf>,
    /// The socket to listen on for the machine's resource hosts.
    pub addresses: Option<PathBuf>,
    /// The interval between the three probes for an address. RFC 5227 section 1.1 specifies one to
    /// two seconds, but a lab's machines answer at once. Windows Server's interval is not
    /// documented.
    pub probe_every: Duration,
    /// The NetBIOS node type that network names answer with; absent: they do not answer.
    pub netbios: Option<NodeType>,
    /// For an array: the target's address, in the network namespace that the agent was started in.
    /// The addresses of the adapters are then iSCSI portals.
    pub target: Option<SocketAddr>,
    /// For a container that is also on its engine's network: what must not take that way.
    pub egress: Option<egress::Egress>,
}

/// One adapter.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Adapter {
    /// Its network.
    pub network: NetworkId,
    /// The interface name: the network's name, if the kernel accepts it.
    pub name: String,
    /// Its address.
    pub address: Ipv4Addr,
    /// The prefix length of the subnet.
    pub prefix: u8,
}

/// Returns the interface name for a network: its name if that is usable, else `net` and its number.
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

/// The interface name of the virtual adapter.
pub const VIRTUAL_ADAPTER: &str = "netft";
/// The network between the members and arrays that have no `portals`. It is not one of the lab's
/// networks, so the cluster does not see it and no fault affects it.
pub const STORAGE_NETWORK: NetworkId = NetworkId(u8::MAX);
/// The interface name on the storage network; no network of a lab can have this name.
pub const STORAGE_ADAPTER: &str = "iscsi.lab";
/// The maximum length of an interface name, without the terminating NUL.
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
