//! Faults of shared disks and of the paths to them.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;
use std::time::Duration;

use base::{DiskId, NetworkId, NodeId, NodeSet};
use lab_file::model::{HoldTimer, IoHold};
use lab_plan::Plan;

use crate::FaultId;
use crate::net::{Networks, Station};

/// The initiator's command timeout. Windows Server's own is unsourced, so no test asserts this
/// value.
pub const ANSWER_DEADLINE: Duration = Duration::from_secs(5);

/// One fault condition of the storage.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Rule {
    /// These nodes have no path to the array, through one portal or all.
    PathDown {
        /// The index of the array.
        array: usize,
        /// The index of the portal; absent: all.
        portal: Option<usize>,
        /// The nodes that have lost the path.
        from: NodeSet,
    },
    /// These nodes have no path to one logical unit.
    UnitUnreachable(DiskId, NodeSet),
    /// The unit answers nothing.
    Silent(DiskId),
    /// The unit answers late.
    Slow(DiskId, Duration),
    /// The unit answers every command with a hardware error.
    Broken(DiskId),
    /// The unit has no room: what is written to it is refused.
    Full(DiskId),
    /// Reads and writes fail with a medium error in a range of blocks, given by its first and its
    /// last block.
    BadBlocks(DiskId, u32, u32),
    /// A power loss of the array drops or tears the unit's writes that were not flushed.
    Tearing(DiskId),
}

impl Rule {
    /// Returns the rule by which no block of a disk can be read or written.
    #[must_use]
    pub fn all_blocks_bad(disk: DiskId) -> Self {
        Self::BadBlocks(disk, 0, u32::MAX)
    }
}

/// The network location of an array.
#[derive(Clone, Debug)]
pub struct Portals {
    /// Its identity on the lab's networks.
    pub station: Station,
    /// The network of each portal. If there are none, each node has one path to the array that
    /// crosses no network.
    pub networks: Vec<NetworkId>,
}

/// The paths from nodes to shared disks, with the faults of both.
#[derive(Clone, Debug, Default)]
pub struct DiskPaths {
    /// The portals, by array index.
    portals: Vec<Portals>,
    /// The index of each disk's array.
    arrays: BTreeMap<DiskId, usize>,
    rules: Vec<(FaultId, Rule)>,
    /// Virtual disks of Storage Spaces Direct that no node can reach.
    detached: BTreeSet<DiskId>,
    /// For each replicated disk, the nodes of its source. No other node can use it.
    sources: BTreeMap<DiskId, NodeSet>,
}

impl DiskPaths {
    /// Creates fault-free paths to arrays with these portals, which hold these disks.
    #[must_use]
    pub fn new(portals: Vec<Portals>, arrays: BTreeMap<DiskId, usize>) -> Self {
        Self {
            portals,
            arrays,
            ..Self::default()
        }
    }

    /// Creates the paths of a plan.
    #[must_use]
    pub fn of(plan: &Plan) -> Self {
        let portals = plan
            .arrays
            .iter()
            .enumerate()
            .map(|(place, array)| Portals {
                station: Station::at(plan.array_station(place)),
                networks: array.portals.clone(),
            });
        let arrays = plan.disks.iter().map(|disk| (disk.id, disk.array));
        Self {
            sources: plan.products.first_sources(),
            ..Self::new(portals.collect(), arrays.collect())
        }
    }

    /// Adds a rule of a fault.
    pub fn add(&mut self, fault: FaultId, rule: Rule) {
        self.rules.push((fault, rule));
    }

    /// Removes all rules of a fault.
    pub fn heal(&mut self, fault: FaultId) {
        self.rules.retain(|(owner, _)| *owner != fault);
    }

    /// Replaces the set of detached virtual disks.
    pub fn set_detached(&mut self, disks: BTreeSet<DiskId>) {
        self.detached = disks;
    }

    /// Replaces the nodes that reach each replicated disk.
    pub fn set_sources(&mut self, sources: BTreeMap<DiskId, NodeSet>) {
        self.sources = sources;
    }

    /// Returns whether a disk is replicated, and a node does not have the writable copy.
    #[must_use]
    pub fn is_locked(&self, node: NodeId, disk: DiskId) -> bool {
        self.sources.get(&disk).is_some_and(|it| !it.contains(node))
    }

    /// Returns whether a fault has added this rule.
    #[must_use]
    pub fn has(&self, wanted: Rule) -> bool {
        self.rules.iter().any(|(_, rule)| *rule == wanted)
    }

    /// Returns whether a disk answers the commands that reach it, without a hardware error.
    #[must_use]
    pub fn is_healthy(&self, disk: DiskId) -> bool {
        let failures = [
            Rule::Silent(disk),
            Rule::Broken(disk),
            Rule::all_blocks_bad(disk),
        ];
        !failures.into_iter().any(|it| self.has(it))
    }

    /// Returns the blocks of a disk that can be neither read nor written.
    pub fn bad_blocks(&self, disk: DiskId) -> impl Iterator<Item = RangeInclusive<u64>> {
        self.rules.iter().filter_map(move |(_, rule)| match *rule {
            Rule::BadBlocks(of, first, u32::MAX) if of == disk => Some(first.into()..=u64::MAX - 1),
            Rule::BadBlocks(of, first, last) if of == disk => Some(first.into()..=last.into()),
            _ => None,
        })
    }

    /// Returns the timer of a hold that runs for a node and a disk; `None` if the disk answers
    /// in time, or refuses at once because it is locked.
    #[must_use]
    pub fn timer(
        &self,
        hold: IoHold,
        node: NodeId,
        disk: DiskId,
        networks: &Networks,
    ) -> Option<HoldTimer> {
        match self.reaches(node, disk, networks) {
            _ if self.is_locked(node, disk) => None,
            true => {
                let is_late = self.has(Rule::Silent(disk)) || self.latency(disk) >= ANSWER_DEADLINE;
                is_late.then_some(hold.without_answer)
            }
            false => Some(hold.without_path),
        }
    }

    /// Returns the latency that faults add to a disk.
    #[must_use]
    pub fn latency(&self, disk: DiskId) -> Duration {
        let delays = self.rules.iter().filter_map(|(_, rule)| match *rule {
            Rule::Slow(slow, latency) if slow == disk => Some(latency),
            _ => None,
        });
        delays.sum()
    }

    /// Returns whether a node's commands reach a disk.
    #[must_use]
    pub fn reaches(&self, node: NodeId, disk: DiskId, networks: &Networks) -> bool {
        !self.is_locked(node, disk) && self.has_path(node, disk, networks)
    }

    /// Returns whether a node has a path to a healthy disk, even if that is a locked copy.
    #[must_use]
    pub fn has_working_path(&self, node: NodeId, disk: DiskId, networks: &Networks) -> bool {
        self.has_path(node, disk, networks) && self.is_healthy(disk)
    }

    /// Returns whether a node has a path to a disk, even if that is a locked copy.
    #[must_use]
    pub fn has_path(&self, node: NodeId, disk: DiskId, networks: &Networks) -> bool {
        let is_cut = self.rules.iter().any(|(_, rule)| match *rule {
            Rule::UnitUnreachable(unit, from) => unit == disk && from.contains(node),
            _ => false,
        });
        let has_path = |array: &usize| self.open_portal(node, *array, networks).is_some();
        !is_cut && !self.detached.contains(&disk) && self.arrays.get(&disk).is_some_and(has_path)
    }

    /// Returns the index of the first portal of an array that a node has a path to.
    #[must_use]
    pub fn open_portal(&self, node: NodeId, array: usize, networks: &Networks) -> Option<usize> {
        let portals = self.portals.get(array)?;
        let is_dropped = |through: usize| {
            self.rules.iter().any(|(_, rule)| {
                matches!(*rule, Rule::PathDown { array: to, portal, from }
                    if to == array && from.contains(node) && portal.is_none_or(|it| it == through))
            })
        };
        if portals.networks.is_empty() {
            return (!is_dropped(0)).then_some(0);
        }
        let is_reached = |on| networks.exchange_at(node.into(), portals.station, on);
        let mut all = portals.networks.iter().enumerate();
        all.position(|(at, on)| !is_dropped(at) && is_reached(*on))
    }
}
