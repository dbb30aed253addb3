//! What may be wrong with shared disks and the paths to them.

use std::time::Duration;

use base::{DiskId, NetworkId, NodeId, NodeSet};
use plan::Plan;

use crate::FaultId;
use crate::net::{Networks, Station};

/// How long an initiator waits for an outcome. The product's own deadline is unsourced: nothing
/// asserts this one.
pub const ANSWER_DEADLINE: Duration = Duration::from_secs(5);

/// One thing that is wrong with the storage.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Rule {
    /// These nodes have no path to the array, through one portal or all.
    PathDown {
        /// The array, by its place.
        array: usize,
        /// The portal, by its place; absent: all.
        portal: Option<usize>,
        /// Who has lost it.
        from: NodeSet,
    },
    /// These nodes have no path to one unit.
    UnitUnreachable(DiskId, NodeSet),
    /// The unit answers nothing.
    Silent(DiskId),
    /// The unit answers late.
    Slow(DiskId, Duration),
    /// The unit answers every command with a hardware error.
    Broken(DiskId),
    /// The unit has no room: what is written to it is refused.
    Full(DiskId),
}

/// Where an array is on the networks.
#[derive(Clone, Debug)]
pub struct Portals {
    /// The array, by its place.
    pub array: usize,
    /// Its station.
    pub station: Station,
    /// The network of each portal; none at all: one path that crosses no network.
    pub networks: Vec<NetworkId>,
}

impl Portals {
    /// Those of an array of a plan.
    #[must_use]
    pub fn of(plan: &Plan, array: usize) -> Self {
        let networks = plan.arrays.get(array).map(|it| it.portals.clone());
        Self {
            array,
            station: Station::at(plan.array_station(array)),
            networks: networks.unwrap_or_default(),
        }
    }

    /// The first portal that a node has a path to.
    #[must_use]
    pub fn first_open(
        &self,
        node: NodeId,
        rules: &[(FaultId, Rule)],
        networks: &Networks,
    ) -> Option<usize> {
        let is_dropped = |through: usize| {
            rules.iter().any(|(_, rule)| {
                matches!(*rule, Rule::PathDown { array, portal, from }
                    if array == self.array
                        && from.contains(node)
                        && portal.is_none_or(|it| it == through))
            })
        };
        if self.networks.is_empty() {
            return (!is_dropped(0)).then_some(0);
        }
        let is_reached = |on| networks.exchange_at(node.into(), self.station, on);
        let mut portals = self.networks.iter().enumerate();
        portals.position(|(at, on)| !is_dropped(at) && is_reached(*on))
    }
}
