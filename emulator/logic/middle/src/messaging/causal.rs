//! Delivers multicasts in causal order by their vector time stamps (MSG-14 to MSG-16).
//!
//! A multicast is delivered after its sender's earlier ones. A causal multicast also waits for
//! everything that its sender had delivered. The modules `gem` (good-enough multicast) and `repair`
//! obtain missing messages.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use base::NodeId;
use base::limits::MESSAGES_BACKLOG_MAX;

use super::messages::{Multicast, Stamp};

/// The delivered and the held multicasts of one view.
#[derive(Clone, Debug)]
pub(super) struct Causal<P> {
    delivered: BTreeMap<NodeId, u64>,
    held: BTreeMap<NodeId, VecDeque<Arc<Multicast<P>>>>,
}

impl<P> Default for Causal<P> {
    fn default() -> Self {
        Self {
            delivered: BTreeMap::new(),
            held: BTreeMap::new(),
        }
    }
}

impl<P> Causal<P> {
    /// Returns the number of delivered multicasts of each member.
    pub(super) fn delivered(&self) -> &BTreeMap<NodeId, u64> {
        &self.delivered
    }

    /// Returns the time stamp for a multicast that `me` sends now.
    pub(super) fn stamp(&self, me: NodeId) -> Stamp {
        let others = self.delivered.iter().filter(|(node, _)| **node != me);
        Stamp(others.map(|(node, count)| (*node, *count)).collect())
    }

    /// Returns whether the queue of `origin` has room for another multicast.
    pub(super) fn has_room(&self, origin: NodeId) -> bool {
        let held = self.held.get(&origin).map_or(0, VecDeque::len);
        held < MESSAGES_BACKLOG_MAX
    }

    /// Queues the next multicast of `origin`.
    pub(super) fn offer(&mut self, origin: NodeId, multicast: Arc<Multicast<P>>) {
        self.held.entry(origin).or_default().push_back(multicast);
    }

    /// Removes and returns a multicast that may be delivered now. Call it until it returns `None`.
    pub(super) fn next(&mut self) -> Option<(NodeId, Arc<Multicast<P>>)> {
        let delivered = &self.delivered;
        let due = |queue: &VecDeque<Arc<Multicast<P>>>| {
            let first = queue.front();
            first.is_some_and(|it| it.after.as_ref().is_none_or(|at| has_passed(delivered, at)))
        };
        let (origin, queue) = self.held.iter_mut().find(|(_, queue)| due(queue))?;
        let origin = *origin;
        let multicast = queue.pop_front()?;
        *self.delivered.entry(origin).or_default() += 1;
        Some((origin, multicast))
    }

    /// Returns the member whose missing multicast blocks a full queue.
    pub(super) fn culprit(&self) -> Option<NodeId> {
        let full = |queue: &&VecDeque<_>| queue.len() >= MESSAGES_BACKLOG_MAX;
        let first = self.held.values().find(full)?.front()?;
        let mut wanted = first.after.iter().flat_map(|stamp| &stamp.0);
        let missing = |(node, count): &(&NodeId, &u64)| self.of(**node) < **count;
        wanted.find(missing).map(|(node, _)| *node)
    }

    fn of(&self, node: NodeId) -> u64 {
        self.delivered.get(&node).copied().unwrap_or_default()
    }
}

/// Returns whether all multicasts that `stamp` counts were delivered.
fn has_passed(delivered: &BTreeMap<NodeId, u64>, stamp: &Stamp) -> bool {
    let mut wanted = stamp.0.iter();
    wanted.all(|(node, count)| delivered.get(node).copied().unwrap_or_default() >= *count)
}
