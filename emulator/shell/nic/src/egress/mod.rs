//! A container's way out of the lab, through the network of its engine.
//!
//! Faults act only on the lab's switch, so the lab's own traffic must not take this way. Its
//! subnets, multicast and the engine's other containers are kept from the default route, and a
//! forwarder keeps its names from the engine's name servers.

mod forwarder;

use std::fs;
use std::io;
use std::net::{IpAddr, Ipv4Addr};
use std::path::PathBuf;

use serde::{Deserialize, Serialize};

use crate::links::{Index, Links};
pub use forwarder::{FORWARDER, NameServers};

/// The name under which a container finds the engine's host.
pub const HOST_NAME: &str = "host.docker.internal";
/// All multicast addresses, and the limited broadcast.
const MULTICAST: (Ipv4Addr, u8) = (Ipv4Addr::new(224, 0, 0, 0), 3);

/// The options of a machine with a way out.
#[derive(Clone, Debug)]
pub struct Egress {
    /// All subnets of the lab, each with its prefix length.
    pub subnets: Vec<(Ipv4Addr, u8)>,
    /// The JSON file with the [`NameServers`], which the lab writes after the machine's start.
    pub name_servers: PathBuf,
}

impl Egress {
    pub(crate) async fn confine(&self, links: &Links) -> io::Result<()> {
        let Some(Uplink {
            index,
            gateway,
            subnet,
        }) = Uplink::find(links).await?
        else {
            return Err(io::Error::other("the engine has given no default route"));
        };
        for subnet in self.subnets.iter().chain([&MULTICAST]) {
            links.exclude(*subnet, false).await?;
        }
        // Without a route back, the reverse path filter also drops what other containers send.
        links.add_route(index, gateway, 32).await?;
        links.exclude(subnet, true).await?;
        for (address, _) in links.addresses(index).await? {
            if address.is_ipv6() {
                links.remove(index, address).await?;
            }
        }
        links.remove_ipv6_routes(index).await?;
        forwarder::serve(self.name_servers.clone()).await
    }
}

/// The adapter that the engine has given to a container.
struct Uplink {
    index: Index,
    gateway: Ipv4Addr,
    subnet: (Ipv4Addr, u8),
}

impl Uplink {
    async fn find(links: &Links) -> io::Result<Option<Self>> {
        let Some((index, gateway)) = links.default_route().await? else {
            return Ok(None);
        };
        let subnet = |(address, prefix): (IpAddr, u8)| {
            let IpAddr::V4(address) = address else {
                return None;
            };
            let hosts = u32::MAX.checked_shr(prefix.into()).unwrap_or(0);
            Some((Ipv4Addr::from_bits(address.to_bits() & !hosts), prefix))
        };
        let subnet = links.addresses(index).await?.into_iter().find_map(subnet);
        Ok(subnet.map(|subnet| Self {
            index,
            gateway,
            subnet,
        }))
    }
}

/// The network that an engine gives to an ordinary container.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct EngineNetwork {
    /// Its subnet and prefix length; `None` if the container has no default route.
    pub subnet: Option<(Ipv4Addr, u8)>,
    /// The name servers, in the order of preference.
    pub name_servers: Vec<Ipv4Addr>,
    /// The address of [`HOST_NAME`].
    pub host: Option<Ipv4Addr>,
}

impl EngineNetwork {
    /// Describes the network of the container in which this process runs.
    ///
    /// # Errors
    /// The kernel's routes cannot be read.
    pub fn of_this_container() -> io::Result<Self> {
        let driver = tokio::runtime::Builder::new_current_thread()
            .enable_all()
            .build()?;
        let uplink = driver.block_on(async { Uplink::find(&Links::open()?).await })?;
        let read = |path| fs::read_to_string(path).unwrap_or_default();
        Ok(Self {
            subnet: uplink.map(|it| it.subnet),
            ..Self::of_files(&read("/etc/resolv.conf"), &read("/etc/hosts"))
        })
    }

    /// Reads the formats of resolv.conf(5) and hosts(5).
    fn of_files(resolver: &str, hosts: &str) -> Self {
        let name_server = |line: &str| {
            let mut words = line.strip_prefix("nameserver")?.split_whitespace();
            words.next()?.parse().ok()
        };
        let host = |line: &str| {
            let mut words = line.split_whitespace();
            let address = words.next()?.parse().ok()?;
            words.any(|it| it == HOST_NAME).then_some(address)
        };
        Self {
            subnet: None,
            name_servers: resolver.lines().filter_map(name_server).collect(),
            host: hosts.lines().find_map(host),
        }
    }
}

#[test]
fn the_files_of_an_engine_give_its_ipv4_addresses() {
    let network = EngineNetwork::of_files(
        "# nameserver 192.0.2.9\nsearch example\nnameserver fd00::1\nnameserver\t192.0.2.53\n",
        "127.0.0.1 localhost\nfd00::2 host.docker.internal\n192.0.2.1\ta host.docker.internal\n",
    );
    assert_eq!(network.name_servers, [Ipv4Addr::new(192, 0, 2, 53)]);
    assert_eq!(network.host, Some(Ipv4Addr::new(192, 0, 2, 1)));
}
