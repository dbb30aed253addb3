//! A zone: its names with their records and owners.
//!
//! RFC 1034 section 4.2, RFC 2181 section 5 (one TTL per record set). `update` changes a zone and
//! `lookup` queries it.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;
use std::ops::Bound;

use domain::base::Serial;
use domain::base::iana::Rtype;
use domain::base::name::{ToLabelIter, ToName};
use domain::rdata::Soa;

use super::data::Data;
use super::{Change, ChangedSet, Name};

/// The largest number of names in a zone, which keeps clients from exhausting memory.
const NAMES_MAX: usize = 65_536;

/// Records of one type at one name.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub(super) struct RecordSet {
    pub(super) ttl: u32,
    pub(super) data: BTreeSet<Data>,
}

/// The records and owner of one name.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub(super) struct Node {
    /// Who registered the name in a secure zone, as `name@REALM` or the name of a key.
    pub(super) owner: Option<String>,
    pub(super) sets: BTreeMap<Rtype, RecordSet>,
}

impl Node {
    pub(super) fn is_empty(&self) -> bool {
        self.sets.is_empty()
    }
}

/// The update policy of a zone.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum Updates {
    /// No dynamic updates.
    None,
    /// Signed updates only. A name belongs to the first principal that registers it.
    #[default]
    Secure,
    /// Signed and unsigned updates.
    Any,
}

/// The default TTL in seconds.
const TTL_SECONDS: u32 = 3600;

/// A zone.
#[derive(Debug, Clone)]
pub struct Zone {
    apex: Name,
    updates: Updates,
    nodes: BTreeMap<Name, Node>,
}

impl Zone {
    /// Creates a zone with an SOA record and one name server. The refresh, retry and expiry times
    /// are a domain controller's defaults.
    #[must_use]
    pub fn new(apex: Name, server: &Name, updates: Updates) -> Self {
        let mut zone = Self {
            apex: apex.clone(),
            updates,
            nodes: BTreeMap::new(),
        };
        let seconds = domain::base::Ttl::from_secs;
        let mailbox = super::data::name("hostmaster").unwrap_or_else(|_| apex.clone());
        let mailbox = joined(&mailbox, &zone.apex).unwrap_or(mailbox);
        let times = [900, 600, 86_400, TTL_SECONDS].map(seconds);
        let [refresh, retry, expire, minimum] = times;
        let serial = Serial::from(1);
        let soa = Soa::new(server, &mailbox, serial, refresh, retry, expire, minimum);
        zone.add(&apex, TTL_SECONDS, Data::start(&soa));
        zone.add(&apex, TTL_SECONDS, Data::server(server));
        zone
    }

    /// Returns the name of the zone.
    #[must_use]
    pub fn apex(&self) -> &Name {
        &self.apex
    }

    /// Returns the update policy.
    #[must_use]
    pub fn updates(&self) -> Updates {
        self.updates
    }

    /// Returns whether a name is in the zone.
    #[must_use]
    pub fn covers(&self, name: &Name) -> bool {
        name.ends_with(&self.apex)
    }

    /// Adds a record without a permission check, and sets the TTL of its record set.
    pub fn add(&mut self, name: &Name, ttl: u32, data: Data) {
        let node = self.nodes.entry(name.clone()).or_default();
        let set = node.sets.entry(data.rtype()).or_default();
        set.ttl = ttl;
        set.data.replace(data);
    }

    pub(super) fn replace_addresses(&mut self, name: &Name, addresses: &[IpAddr]) {
        let node = self.nodes.entry(name.clone()).or_default();
        let ttl = node.sets.get(&Rtype::A).map_or(TTL_SECONDS, |set| set.ttl);
        node.sets
            .retain(|rtype, _| !matches!(*rtype, Rtype::A | Rtype::AAAA));
        addresses
            .iter()
            .for_each(|address| self.add(name, ttl, Data::address(*address)));
    }

    pub(super) fn node(&self, name: &Name) -> Option<&Node> {
        self.nodes.get(name)
    }

    pub(super) fn set(&self, name: &Name, rtype: Rtype) -> Option<&RecordSet> {
        self.nodes.get(name)?.sets.get(&rtype)
    }

    pub(super) fn nodes(&self) -> impl Iterator<Item = (&Name, &Node)> {
        self.nodes.iter()
    }

    /// Returns the TTL and data of the SOA record.
    pub(super) fn start(&self) -> Option<(u32, &Data)> {
        let set = self.set(&self.apex, Rtype::SOA)?;
        Some((set.ttl, set.data.first()?))
    }

    /// Returns the serial number of the SOA record.
    #[must_use]
    pub fn serial(&self) -> u32 {
        let serial = self.start().and_then(|(_, soa)| soa.serial());
        serial.map_or(0, Serial::into_int)
    }

    /// Returns whether the zone has names below this one.
    pub(super) fn has_below(&self, name: &Name) -> bool {
        let after = (Bound::Excluded(name), Bound::Unbounded);
        let next = self.nodes.range::<Name, _>(after).next();
        next.is_some_and(|(next, _)| next.ends_with(name))
    }

    /// Returns whether the zone has room for another name.
    pub(super) fn has_room(&self) -> bool {
        self.nodes.len() < NAMES_MAX
    }

    /// Changes the records of a name, and removes the name if none are left.
    pub(super) fn change(&mut self, name: &Name, change: impl FnOnce(&mut Node) -> bool) -> bool {
        let mut node = self.nodes.get(name).cloned().unwrap_or_default();
        let changed = change(&mut node);
        match (changed, node.is_empty()) {
            (false, _) => {}
            (true, true) => drop(self.nodes.remove(name)),
            (true, false) => drop(self.nodes.insert(name.clone(), node)),
        }
        changed
    }

    pub(super) fn raise_serial(&mut self) {
        let apex = self.apex.clone();
        self.change(&apex, |node| {
            let Some(set) = node.sets.get_mut(&Rtype::SOA) else {
                return false;
            };
            let raised = std::mem::take(&mut set.data).into_iter().map(|mut soa| {
                soa.raise_serial();
                soa
            });
            set.data = raised.collect();
            true
        });
    }

    /// Returns the content of a name in its stored form.
    pub(super) fn kept(&self, name: &Name) -> Change {
        let node = self.nodes.get(name).cloned().unwrap_or_default();
        let set = |(rtype, set): (Rtype, RecordSet)| ChangedSet {
            rtype: rtype.to_int(),
            ttl: set.ttl,
            records: set
                .data
                .iter()
                .map(|data| hex::encode(data.bytes()))
                .collect(),
        };
        Change {
            zone: super::data::text(&self.apex),
            name: super::data::text(name),
            owner: node.owner,
            sets: node.sets.into_iter().map(set).collect(),
        }
    }

    /// Replays a stored change.
    ///
    /// # Errors
    /// The change has an invalid name or record.
    pub(super) fn restore(&mut self, change: &Change) -> Result<(), String> {
        let name = super::data::name(&change.name)?;
        let mut node = Node {
            owner: change.owner.clone(),
            ..Node::default()
        };
        for kept in &change.sets {
            let rtype = Rtype::from_int(kept.rtype);
            let data = kept.records.iter().map(|record| {
                let bytes = hex::decode(record).ok();
                let data = bytes.and_then(|bytes| Data::from_bytes(rtype, &bytes));
                data.ok_or_else(|| {
                    format!("`{record}` is not valid data for a record of type {rtype}")
                })
            });
            let data = data.collect::<Result<_, _>>()?;
            node.sets.insert(
                rtype,
                RecordSet {
                    ttl: kept.ttl,
                    data,
                },
            );
        }
        match node.is_empty() {
            true => drop(self.nodes.remove(&name)),
            false => drop(self.nodes.insert(name, node)),
        }
        Ok(())
    }
}

/// Appends `below` to `name`. Returns `None` if the result is too long.
pub(super) fn joined(name: &Name, below: &Name) -> Option<Name> {
    let mut octets = name.as_slice().to_vec();
    octets.pop();
    octets.extend_from_slice(below.as_slice());
    Name::from_octets(octets).ok()
}

/// Iterates over a name and its ancestors, nearest first.
pub(super) fn suffixes(name: &Name) -> impl Iterator<Item = Name> {
    let mut here = Some(name.clone());
    std::iter::from_fn(move || {
        let this = here.take()?;
        here = this.parent().map(|parent| parent.to_name());
        Some(this)
    })
}

/// Returns the number of labels in a name, without the root.
pub(super) fn depth(name: &Name) -> usize {
    name.iter_labels().count().saturating_sub(1)
}
