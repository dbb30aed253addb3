//! Tracks the nodes that come back by themselves, after a boot or a restart of their service. A
//! settled cluster need not have them back, but the later stages of `Rest` wait for them.

use std::collections::BTreeMap;
use std::time::Duration;

use base::{NodeId, NodeSet, Timestamp};
use lab_backend::backend::Backend;
use lab_backend::checkers::is_active;
use lab_backend::log::{Entry, EntryKind, WorldEvent};

use super::{JOIN_TIME, Rest};

/// For each such node: the time by which it should have joined, and the first stage that waits.
#[derive(Clone, Debug, Default)]
pub(super) struct Returns(BTreeMap<NodeId, (Timestamp, Rest)>);

impl Returns {
    /// Processes the next entry of the log. `stopped` are the nodes that were asked to stop.
    pub(super) fn read(&mut self, entry: &Entry, stopped: NodeSet, world: &dyn Backend) {
        let EntryKind::World(event) = &entry.what else {
            return;
        };
        let restart = |node| {
            world
                .machine(node)
                .map_or(Duration::ZERO, |it| it.service_restart)
        };
        let boot = world.plan.times.boot;
        let (node, time, rest) = match *event {
            WorldEvent::PowerOn(node) if stopped.contains(node) => (node, boot, Rest::Recovered),
            // After a bug check the service starts later.
            WorldEvent::PowerOn(node) => (node, boot + restart(node), Rest::Final),
            WorldEvent::ServiceKilled(node) => (node, restart(node), Rest::Final),
            WorldEvent::ServiceEnded(node, why) if why.is_unplanned() => {
                (node, restart(node), Rest::Final)
            }
            _ => return,
        };
        self.0.insert(node, (entry.at + time + JOIN_TIME, rest));
    }

    /// Returns whether `rest` waits for a node.
    pub(super) fn is_open(&self, rest: Rest, world: &dyn Backend) -> bool {
        self.0.iter().any(|(node, (until, awaited_from))| {
            let is_on_its_way =
                world.awake().contains(*node) && !world.snapshot(*node).is_some_and(is_active);
            rest >= *awaited_from && world.now() < *until && is_on_its_way
        })
    }
}
