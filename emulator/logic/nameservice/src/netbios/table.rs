//! The WINS server's table of registered names.
//!
//! RFC 1001 section 15.1; the rules that smbtorture's `nbt.wins` checks.

use std::collections::{BTreeMap, BTreeSet};
use std::net::Ipv4Addr;
use std::time::Duration;

use base::Timestamp;

use super::name::NetbiosName;

/// How long a registration holds: six days.
pub(super) const TTL: Duration = Duration::from_secs(518_400);
/// The largest number of addresses of one name.
pub(super) const ADDRESSES_MAX: usize = 25;
/// The largest number of names, which keeps clients from exhausting memory.
const NAMES_MAX: usize = 65_536;
/// The address that a normal group has in place of its members' addresses.
pub(super) const EVERYBODY: Ipv4Addr = Ipv4Addr::BROADCAST;

/// The kind of a name.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Sort {
    /// A name of one host.
    Unique,
    /// A normal group, whose members are not listed.
    Group,
    /// An internet group, which lists the controllers of a domain.
    Internet,
    /// The master browser of a subnet: acknowledged and never stored.
    Master,
}

impl Sort {
    pub(super) fn of(name: &NetbiosName, is_group: bool) -> Self {
        match (name.suffix(), is_group) {
            (0x1c, _) => Self::Internet,
            (0x1d, _) => Self::Master,
            (_, true) => Self::Group,
            (_, false) => Self::Unique,
        }
    }
}

/// A registration.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Entry {
    pub(super) sort: Sort,
    pub(super) flags: u16,
    /// The addresses with their expiry times.
    pub(super) addresses: Vec<(Ipv4Addr, Timestamp)>,
}

impl Entry {
    pub(super) fn has(&self, address: Ipv4Addr) -> bool {
        self.addresses.iter().any(|(it, _)| *it == address)
    }
}

/// The result of a registration.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Met {
    /// The name was registered.
    Done,
    /// Another host owns the name at these addresses, and must be challenged.
    Owner(Vec<Ipv4Addr>),
    /// The name is a group, so it cannot be registered as unique.
    Never,
    /// The table is full.
    Full,
}

/// The registered names.
#[derive(Debug, Clone, Default)]
pub(super) struct Table {
    names: BTreeMap<NetbiosName, Entry>,
    /// The names that changed since they were last stored, if changes are tracked.
    changed: Option<BTreeSet<NetbiosName>>,
}

impl Table {
    /// Registers a name, unless it has another owner.
    pub(super) fn register(
        &mut self,
        now: Timestamp,
        name: &NetbiosName,
        flags: u16,
        address: Ipv4Addr,
    ) -> Met {
        let sort = Sort::of(name, flags & super::packet::GROUP != 0);
        self.forget(now, name);
        let Some(entry) = self.names.get(name) else {
            return self.replace(now, name, flags, address);
        };
        match (entry.sort, sort) {
            (Sort::Unique, Sort::Unique) if !entry.has(address) => Met::Owner(
                entry
                    .addresses
                    .iter()
                    .map(|(address, _)| *address)
                    .collect(),
            ),
            (Sort::Unique, Sort::Group | Sort::Internet) => Met::Owner(
                entry
                    .addresses
                    .iter()
                    .map(|(address, _)| *address)
                    .collect(),
            ),
            (Sort::Group | Sort::Internet, Sort::Unique | Sort::Master) => Met::Never,
            _ => {
                self.add(now, name, address);
                Met::Done
            }
        }
    }

    /// Registers a name and removes its previous owner.
    pub(super) fn replace(
        &mut self,
        now: Timestamp,
        name: &NetbiosName,
        flags: u16,
        address: Ipv4Addr,
    ) -> Met {
        let sort = Sort::of(name, flags & super::packet::GROUP != 0);
        if sort == Sort::Master {
            return Met::Done;
        }
        if self.names.len() >= NAMES_MAX && !self.names.contains_key(name) {
            return Met::Full;
        }
        self.names.insert(
            name.clone(),
            Entry {
                sort,
                flags,
                addresses: Vec::new(),
            },
        );
        self.add(now, name, address);
        Met::Done
    }

    /// Adds an address to a name or renews it. The oldest address is dropped if there are too many.
    pub(super) fn add(&mut self, now: Timestamp, name: &NetbiosName, address: Ipv4Addr) {
        let Some(entry) = self.names.get_mut(name) else {
            return;
        };
        let address = if entry.sort == Sort::Group {
            EVERYBODY
        } else {
            address
        };
        entry.addresses.retain(|(it, _)| *it != address);
        if entry.addresses.len() >= ADDRESSES_MAX {
            entry.addresses.remove(0);
        }
        entry.addresses.push((address, now + TTL));
        self.mark(name);
    }

    fn mark(&mut self, name: &NetbiosName) {
        if let Some(changed) = &mut self.changed {
            changed.insert(name.clone());
        }
    }

    /// Starts to track changes.
    pub(super) fn remember(&mut self) {
        self.changed = Some(BTreeSet::new());
    }

    /// Returns and clears the set of changed names.
    pub(super) fn take_changed(&mut self) -> BTreeSet<NetbiosName> {
        self.changed
            .as_mut()
            .map(std::mem::take)
            .unwrap_or_default()
    }

    pub(super) fn names(&self) -> impl Iterator<Item = &NetbiosName> {
        self.names.keys()
    }

    /// Returns a registration, even if it has expired.
    pub(super) fn entry(&self, name: &NetbiosName) -> Option<&Entry> {
        self.names.get(name)
    }

    /// Restores a stored registration, or removes the name if it has no addresses.
    pub(super) fn restore(
        &mut self,
        name: NetbiosName,
        flags: u16,
        mut addresses: Vec<(Ipv4Addr, Timestamp)>,
    ) {
        addresses.truncate(ADDRESSES_MAX);
        let sort = Sort::of(&name, flags & super::packet::GROUP != 0);
        let is_full = self.names.len() >= NAMES_MAX && !self.names.contains_key(&name);
        if addresses.is_empty() || sort == Sort::Master {
            self.names.remove(&name);
        } else if !is_full {
            let entry = Entry {
                sort,
                flags,
                addresses,
            };
            self.names.insert(name, entry);
        }
    }

    /// Releases a name. Returns `false` if another host owns it.
    pub(super) fn release(&mut self, now: Timestamp, name: &NetbiosName, from: Ipv4Addr) -> bool {
        self.forget(now, name);
        let Some(entry) = self.names.get_mut(name) else {
            return true;
        };
        if entry.sort == Sort::Group {
            return true;
        }
        if !entry.has(from) {
            return entry.sort == Sort::Internet;
        }
        entry.addresses.retain(|(address, _)| *address != from);
        if entry.addresses.is_empty() {
            self.names.remove(name);
        }
        self.mark(name);
        true
    }

    pub(super) fn find(&mut self, now: Timestamp, name: &NetbiosName) -> Option<&Entry> {
        self.forget(now, name);
        self.names.get(name)
    }

    /// Removes a name's expired addresses.
    fn forget(&mut self, now: Timestamp, name: &NetbiosName) {
        let Some(entry) = self.names.get_mut(name) else {
            return;
        };
        let before = entry.addresses.len();
        entry.addresses.retain(|(_, until)| *until > now);
        let after = entry.addresses.len();
        if after == 0 {
            self.names.remove(name);
        }
        if after < before {
            self.mark(name);
        }
    }
}
