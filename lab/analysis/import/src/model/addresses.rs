//! Subnets, and the allocation of addresses in them.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::net::Ipv4Addr;

use admin_api::snapshot::NetworkInfo;

/// An IPv4 subnet with a prefix of 8 to 30 bits.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Subnet {
    first: u32,
    pub(super) bits: u32,
}

impl Subnet {
    /// Returns the subnet that contains `address`.
    pub(super) fn new(address: &str, bits: u32) -> Option<Self> {
        let address = u32::from(address.parse::<Ipv4Addr>().ok()?);
        (8..=30).contains(&bits).then(|| Self {
            first: address & !(u32::MAX >> bits),
            bits,
        })
    }

    pub(crate) fn of(network: &NetworkInfo) -> Option<Self> {
        Self::new(&network.address, network.prefix_length?)
    }

    /// Returns invented subnets for networks whose subnet is not listed. Each is large enough for
    /// any cluster.
    pub(super) fn made_up() -> impl Iterator<Item = Self> {
        let firsts = (0..=u8::MAX).rev().map(|it| Ipv4Addr::new(10, it, 0, 0));
        let firsts = firsts.chain((16..32).chain(0..16).map(|it| Ipv4Addr::new(172, it, 0, 0)));
        firsts.map(|it| Self {
            first: it.into(),
            bits: 16,
        })
    }

    pub(super) fn address(self) -> Ipv4Addr {
        self.first.into()
    }

    fn last(self) -> u32 {
        self.first | (u32::MAX >> self.bits)
    }

    pub(super) fn overlaps(self, other: Self) -> bool {
        self.first <= other.last() && other.first <= self.last()
    }

    /// Parses an address; returns `None` unless it is a host address of this subnet.
    pub(crate) fn host(self, text: &str) -> Option<u32> {
        let address = u32::from(text.parse::<Ipv4Addr>().ok()?);
        (self.first + 1..self.last())
            .contains(&address)
            .then_some(address)
    }
}

impl fmt::Display for Subnet {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}", self.address(), self.bits)
    }
}

/// Allocates addresses, each only once.
#[derive(Clone, Debug, Default)]
pub(super) struct Addresses {
    taken: BTreeSet<u32>,
    /// The addresses in the listings, which are reserved for their owners.
    listed: BTreeSet<u32>,
    /// For each subnet, the address below which the search for a free one continues.
    cursors: BTreeMap<Subnet, u32>,
}

impl Addresses {
    pub(super) fn reserve(&mut self, listed: &str) {
        self.listed
            .extend(listed.parse::<Ipv4Addr>().map(u32::from));
    }

    /// Allocates the listed address if it is in the subnet and free, or else the highest free one.
    pub(super) fn take(&mut self, subnet: Subnet, listed: &str) -> String {
        if subnet.host(listed).is_some_and(|it| self.taken.insert(it)) {
            return listed.to_owned();
        }
        let cursor = self.cursors.entry(subnet).or_insert(subnet.last());
        let free = (subnet.first + 1..*cursor)
            .rfind(|it| !self.listed.contains(it) && !self.taken.contains(it));
        *cursor = free.unwrap_or(subnet.first + 1);
        self.taken.insert(*cursor);
        Ipv4Addr::from(*cursor).to_string()
    }
}
