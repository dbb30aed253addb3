//! Configures network interfaces and their addresses over netlink.

use std::io;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};

use futures_util::TryStreamExt;
use rtnetlink::packet_route::address::{AddressAttribute, AddressFlags, AddressMessage};
use rtnetlink::packet_route::route::{
    RouteAddress, RouteAttribute, RouteHeader, RouteMessage, RouteScope, RouteType,
};
use rtnetlink::{Error, Handle, LinkUnspec, RouteMessageBuilder};
use tokio::sync::Mutex;

use crate::arp::Mac;

/// An interface index.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Index(u32);

/// The state of an address on an adapter.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Presence {
    /// The address is not assigned.
    Absent,
    /// Duplicate address detection is still running.
    Tentative,
    /// Duplicate address detection has found a duplicate.
    Duplicate,
    /// The address can be used.
    Usable,
}

/// The kernel's adapters in this network namespace.
///
/// Requests take turns. A netlink socket serves one dump at a time and answers a second with
/// `EBUSY`, and a dump can skip entries if their list changes meanwhile.
#[derive(Debug)]
pub(crate) struct Links(Mutex<Handle>);

impl Links {
    pub(crate) fn open() -> io::Result<Self> {
        let (connection, handle, _) = rtnetlink::new_connection()?;
        tokio::spawn(connection);
        Ok(Self(Mutex::new(handle)))
    }

    /// Returns the index of the adapter with this name.
    pub(crate) async fn find(&self, name: &str) -> io::Result<Index> {
        let netlink = self.0.lock().await;
        let named = netlink.link().get().match_name(name.to_owned()).execute();
        let found = std::pin::pin!(named).try_next().await.map_err(system)?;
        let found = found.ok_or_else(|| {
            let why = format!("there is no adapter `{name}`");
            io::Error::new(io::ErrorKind::NotFound, why)
        })?;
        Ok(Index(found.header.index))
    }

    /// Sets an adapter's MAC address and MTU, if given, and brings it up.
    pub(crate) async fn switch_on(
        &self,
        Index(index): Index,
        mac: Option<Mac>,
        mtu: Option<u16>,
    ) -> io::Result<()> {
        let netlink = self.0.lock().await;
        let mut change = LinkUnspec::new_with_index(index);
        if let Some(mac) = mac {
            change = change.address(mac.to_vec());
        }
        if let Some(mtu) = mtu {
            change = change.mtu(u32::from(mtu));
        }
        netlink
            .link()
            .set(change.build())
            .execute()
            .await
            .map_err(system)?;
        let up = LinkUnspec::new_with_index(index).up().build();
        netlink.link().set(up).execute().await.map_err(system)
    }

    /// Sets whether an adapter has a carrier.
    pub(crate) async fn set_carrier(&self, Index(index): Index, there: bool) -> io::Result<()> {
        let netlink = self.0.lock().await;
        let change = LinkUnspec::new_with_index(index).carrier(there).build();
        netlink.link().set(change).execute().await.map_err(system)
    }

    /// Adds an address to an adapter.
    pub(crate) async fn add(
        &self,
        Index(index): Index,
        address: IpAddr,
        prefix: u8,
    ) -> io::Result<()> {
        let netlink = self.0.lock().await;
        let add = netlink.address().add(index, address, prefix).replace();
        add.execute().await.map_err(system)
    }

    /// Adds an on-link route to a subnet, whose addresses are then resolved by ARP on the adapter.
    pub(crate) async fn add_route(
        &self,
        Index(index): Index,
        base: Ipv4Addr,
        prefix: u8,
    ) -> io::Result<()> {
        let netlink = self.0.lock().await;
        let route = RouteMessageBuilder::<Ipv4Addr>::new()
            .destination_prefix(base, prefix)
            .output_interface(index)
            .scope(RouteScope::Link);
        let add = netlink.route().add(route.build()).replace();
        add.execute().await.map_err(system)
    }

    /// Keeps a subnet from the default route. A route of an adapter to it takes precedence, unless
    /// `overrides`.
    pub(crate) async fn exclude(
        &self,
        (base, prefix): (Ipv4Addr, u8),
        overrides: bool,
    ) -> io::Result<()> {
        let netlink = self.0.lock().await;
        // `throw` ends the lookup with the same error as a missing route.
        let route = RouteMessageBuilder::<Ipv4Addr>::new()
            .destination_prefix(base, prefix)
            .kind(RouteType::Throw)
            .priority(u32::from(!overrides));
        let add = netlink.route().add(route.build()).replace();
        add.execute().await.map_err(system)
    }

    /// Returns the adapter and the gateway of the default route, if there is one.
    pub(crate) async fn default_route(&self) -> io::Result<Option<(Index, Ipv4Addr)>> {
        let netlink = self.0.lock().await;
        let routes = routes(&netlink, RouteMessageBuilder::<Ipv4Addr>::new().build()).await?;
        let gateway = |it: &RouteAttribute| match it {
            RouteAttribute::Gateway(RouteAddress::Inet(gateway)) => Some(*gateway),
            _ => None,
        };
        let mut defaults = routes
            .iter()
            .filter(|it| it.header.destination_prefix_length == 0);
        Ok(defaults.find_map(|it| adapter_of(it).zip(it.attributes.iter().find_map(gateway))))
    }

    /// Returns the addresses of an adapter, each with its prefix length.
    pub(crate) async fn addresses(&self, Index(index): Index) -> io::Result<Vec<(IpAddr, u8)>> {
        let netlink = self.0.lock().await;
        let all = netlink
            .address()
            .get()
            .set_link_index_filter(index)
            .execute();
        let all: Vec<AddressMessage> = all.try_collect().await.map_err(system)?;
        let address = |message: &AddressMessage| {
            message.attributes.iter().find_map(|it| match it {
                AddressAttribute::Address(it) => Some((*it, message.header.prefix_len)),
                _ => None,
            })
        };
        Ok(all.iter().filter_map(address).collect())
    }

    /// Removes the IPv6 routes that lead through an adapter.
    pub(crate) async fn remove_ipv6_routes(&self, index: Index) -> io::Result<()> {
        let netlink = self.0.lock().await;
        let routes = routes(&netlink, RouteMessageBuilder::<Ipv6Addr>::new().build()).await?;
        for route in routes
            .into_iter()
            .filter(|it| adapter_of(it) == Some(index))
        {
            netlink.route().del(route).execute().await.map_err(system)?;
        }
        Ok(())
    }

    /// Removes an address from an adapter, if it is there.
    pub(crate) async fn remove(&self, index: Index, address: IpAddr) -> io::Result<()> {
        let netlink = self.0.lock().await;
        for message in messages(&netlink, index, address).await? {
            netlink
                .address()
                .del(message)
                .execute()
                .await
                .map_err(system)?;
        }
        Ok(())
    }

    /// Returns the state of an address on an adapter.
    pub(crate) async fn presence(&self, index: Index, address: IpAddr) -> io::Result<Presence> {
        let netlink = self.0.lock().await;
        let Some(message) = messages(&netlink, index, address).await?.pop() else {
            return Ok(Presence::Absent);
        };
        let flags = message.attributes.iter().find_map(|it| match it {
            AddressAttribute::Flags(flags) => Some(*flags),
            _ => None,
        });
        let flags = flags.unwrap_or(AddressFlags::empty());
        Ok(if flags.contains(AddressFlags::Dadfailed) {
            Presence::Duplicate
        } else if flags.contains(AddressFlags::Tentative) {
            Presence::Tentative
        } else {
            Presence::Usable
        })
    }
}

/// Returns the routes of the main table that have the address family of `like`.
async fn routes(netlink: &Handle, like: RouteMessage) -> io::Result<Vec<RouteMessage>> {
    let family = like.header.address_family;
    let all = netlink.route().get(like).execute();
    let mut all: Vec<RouteMessage> = all.try_collect().await.map_err(system)?;
    // A kernel that lacks the family answers with the routes of all others.
    all.retain(|it| it.header.address_family == family);
    all.retain(|it| it.header.table == RouteHeader::RT_TABLE_MAIN);
    Ok(all)
}

fn adapter_of(route: &RouteMessage) -> Option<Index> {
    route.attributes.iter().find_map(|it| match it {
        RouteAttribute::Oif(index) => Some(Index(*index)),
        _ => None,
    })
}

async fn messages(
    netlink: &Handle,
    Index(index): Index,
    address: IpAddr,
) -> io::Result<Vec<AddressMessage>> {
    let all = netlink.address().get().set_link_index_filter(index);
    let all = all.set_address_filter(address).execute();
    all.try_collect().await.map_err(system)
}

fn system(error: Error) -> io::Error {
    match error {
        Error::NetlinkError(message) => message.to_io(),
        other => io::Error::other(other.to_string()),
    }
}
