//! Counts each node's unplanned departures within the last hour.
//!
//! Every promise of a regroup carries its sender's count, so a node that restarts learns it again.

use std::time::Duration;

use base::{Incarnation, NodeId, Timestamp};

use crate::membership::{Departures, View};

/// The time within which departures are counted (QuarantineThreshold).
const WITHIN: Duration = Duration::from_secs(3_600);
/// The largest number of departures stored per node. A higher threshold is never reached.
pub(super) const KEPT_MAX: usize = 64;

/// The expiry time of each departure.
#[derive(Clone, Debug, Default)]
pub(super) struct Count(Departures<Timestamp>);

impl Count {
    pub(super) fn all(&self) -> &Departures<Timestamp> {
        &self.0
    }

    /// Returns how often a node has left.
    pub(super) fn of(&self, node: NodeId, now: Timestamp) -> usize {
        let all = self.0.iter();
        all.filter(|(who, until)| who.0 == node && now < **until)
            .count()
    }

    /// Adds a departure that has just happened.
    pub(super) fn add(&mut self, who: (NodeId, Incarnation), now: Timestamp) {
        self.insert(who, now + WITHIN, now);
    }

    /// Adds what the members of a new view have counted. One that lacks an update may not know that
    /// a quarantine has ended, which clears the count.
    pub(super) fn merge(&mut self, view: &View, now: Timestamp) {
        self.0.retain(|_, until| now < *until);
        let applied = view.reports.get(&view.source(None)).map(|it| it.applied);
        let current = view.reports.values();
        let current = current.filter(|it| it.active && Some(it.applied) == applied);
        for (who, left) in current.flat_map(|it| &it.departures) {
            self.insert(*who, now + WITHIN.min(*left), now);
        }
    }

    /// Clears the departures of a node.
    pub(super) fn clear(&mut self, node: NodeId) {
        self.0.retain(|who, _| who.0 != node);
    }

    fn insert(&mut self, who: (NodeId, Incarnation), until: Timestamp, now: Timestamp) {
        if now < until && !self.0.contains_key(&who) && self.of(who.0, now) < KEPT_MAX {
            self.0.insert(who, until);
        }
    }
}
