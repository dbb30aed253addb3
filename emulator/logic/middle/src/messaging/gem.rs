//! Good-enough multicast: messages are numbered within the view (the current membership) and
//! buffered until every member has them (MSG-9 to MSG-13; MessageBufferLength, reference section
//! 6.2).
//!
//! A node has at most MessageBufferLength unacknowledged multicasts. It buffers other nodes'
//! multicasts until their sender reports them as stable (received by all), so that the module
//! `repair` can forward them. The module `unicast` transmits multicasts, and `causal` orders them.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use base::limits::{MESSAGES_BACKLOG_MAX, MULTICASTS_KEPT_MAX};
use base::{NodeId, NodeSet};

use super::messages::{Multicast, Round, Stamp};

/// The multicasts received from one member, which may be this node.
#[derive(Clone, Debug)]
struct Stream<P> {
    /// The number of the last multicast that was received without a gap.
    received: u64,
    /// The latest multicasts up to `received`, which some member may still lack.
    kept: VecDeque<Arc<Multicast<P>>>,
}

/// A multicast without its number.
#[derive(Clone, Debug)]
pub(super) struct Draft<P> {
    pub(super) to: NodeSet,
    pub(super) after: Option<Stamp>,
    pub(super) round: Option<Round>,
    pub(super) payload: Arc<P>,
}

/// Multicasts of one view.
#[derive(Clone, Debug)]
pub(super) struct Gem<P> {
    streams: BTreeMap<NodeId, Stream<P>>,
    /// How far each other member has acknowledged this node's multicasts.
    acknowledged: BTreeMap<NodeId, u64>,
    backlog: VecDeque<Draft<P>>,
}

impl<P> Default for Gem<P> {
    fn default() -> Self {
        Self {
            streams: BTreeMap::new(),
            acknowledged: BTreeMap::new(),
            backlog: VecDeque::new(),
        }
    }
}

impl<P> Default for Stream<P> {
    fn default() -> Self {
        Self {
            received: 0,
            kept: VecDeque::new(),
        }
    }
}

impl<P> Stream<P> {
    /// Appends a multicast if it is the next in sequence, and returns whether it was.
    fn take(&mut self, multicast: &Arc<Multicast<P>>) -> bool {
        if multicast.sequence != self.received + 1 {
            return false;
        }
        self.received += 1;
        self.kept.push_back(Arc::clone(multicast));
        self.forget(multicast.stable);
        true
    }

    /// Drops the multicasts up to `stable`, which all members have.
    fn forget(&mut self, stable: u64) {
        self.kept.retain(|multicast| multicast.sequence > stable);
    }
}

impl<P> Gem<P> {
    /// Returns the number of received multicasts of each member.
    pub(super) fn received(&self) -> BTreeMap<NodeId, u64> {
        let streams = self.streams.iter();
        streams.map(|(node, it)| (*node, it.received)).collect()
    }

    /// Returns the highest number up to which all of `others` have this node's multicasts.
    fn stable(&self, me: NodeId, others: NodeSet) -> u64 {
        let sent = self.streams.get(&me).map_or(0, |stream| stream.received);
        let known = |node| self.acknowledged.get(&node).copied().unwrap_or_default();
        others.iter().map(known).min().unwrap_or(sent)
    }

    /// Queues a multicast of this node for `release`. If the backlog is full it is dropped, and the
    /// caller must report the slow members.
    pub(super) fn send(&mut self, draft: Draft<P>) {
        if self.backlog.len() < MESSAGES_BACKLOG_MAX {
            self.backlog.push_back(draft);
        }
    }

    /// Numbers and returns the oldest queued multicast, unless `length` multicasts are
    /// unacknowledged. Call it until it returns `None`.
    pub(super) fn release(
        &mut self,
        me: NodeId,
        others: NodeSet,
        length: usize,
    ) -> Option<Arc<Multicast<P>>> {
        if self.backlog.is_empty() {
            return None;
        }
        let stable = self.stable(me, others);
        let own = self.streams.entry(me).or_default();
        own.forget(stable);
        if own.kept.len() >= length.min(MULTICASTS_KEPT_MAX) {
            return None;
        }
        let draft = self.backlog.pop_front()?;
        let multicast = Arc::new(Multicast {
            sequence: own.received + 1,
            stable,
            to: draft.to,
            after: draft.after,
            round: draft.round,
            payload: draft.payload,
        });
        own.take(&multicast);
        Some(multicast)
    }

    /// Returns the members that block the send window while the backlog is full.
    pub(super) fn laggards(&self, me: NodeId, others: NodeSet) -> NodeSet {
        if self.backlog.len() < MESSAGES_BACKLOG_MAX {
            return NodeSet::EMPTY;
        }
        let stable = self.stable(me, others);
        let late = |node: &NodeId| self.acknowledged.get(node).copied().unwrap_or(0) <= stable;
        others.iter().filter(late).collect()
    }

    /// Records that a member has this node's multicasts up to `sequence`.
    pub(super) fn acknowledged(&mut self, from: NodeId, sequence: u64) {
        let known = self.acknowledged.entry(from).or_default();
        *known = (*known).max(sequence);
    }

    /// Stores a multicast of `origin` if it is the next in sequence, and returns whether it was.
    pub(super) fn receive(&mut self, origin: NodeId, multicast: &Arc<Multicast<P>>) -> bool {
        self.streams.entry(origin).or_default().take(multicast)
    }

    /// Iterates over the buffered multicasts of `origin` after number `after`.
    pub(super) fn kept(
        &self,
        origin: NodeId,
        after: u64,
    ) -> impl Iterator<Item = &Arc<Multicast<P>>> {
        let stream = self.streams.get(&origin).into_iter();
        let kept = stream.flat_map(|stream| &stream.kept);
        kept.filter(move |multicast| multicast.sequence > after)
    }

    /// Drops the unsent multicasts at the end of the view.
    pub(super) fn close(&mut self) {
        self.backlog.clear();
    }

    /// Asserts the invariants.
    pub(super) fn check(&self, me: NodeId) {
        for (node, stream) in &self.streams {
            let newest = stream.kept.back().map(|multicast| multicast.sequence);
            assert!(
                newest.is_none_or(|newest| newest == stream.received),
                "a multicast is kept that was not received in its place"
            );
            let bounded = stream.kept.len() <= MULTICASTS_KEPT_MAX;
            assert!(*node != me || bounded, "more is on its way than may be");
        }
    }
}
