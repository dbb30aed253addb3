//! Counts how often each node has left the cluster unexpectedly within the last hour.
//!
//! Too many departures put a node in quarantine. Whenever the nodes agree on a new membership view,
//! each reports the departures that it knows of, so a node that has restarted learns them again.

use std::time::Duration;

use base::{Incarnation, NodeId, Timestamp};

use crate::membership::{Departures, View};
use crate::quarantine::departures_of;

/// The period within which departures count towards the QuarantineThreshold property.
const WITHIN: Duration = Duration::from_secs(3_600);
/// The largest number of departures stored per node. A QuarantineThreshold above this number is
/// never reached.
pub(super) const KEPT_MAX: usize = 64;

/// The recorded departures, each with the time at which it stops counting.
#[derive(Clone, Debug, Default)]
pub(super) struct Count(Departures<Timestamp>);

impl Count {
    pub(super) fn all(&self) -> &Departures<Timestamp> {
        &self.0
    }

    /// Returns how often a node has left within the last hour.
    pub(super) fn of(&self, node: NodeId, now: Timestamp) -> usize {
        departures_of(&self.0, node, now)
    }

    /// Adds a departure that has just happened.
    pub(super) fn add(&mut self, who: (NodeId, Incarnation), now: Timestamp) {
        self.insert(who, now + WITHIN, now);
    }

    /// Adds the departures that the members of a new view have reported.
    ///
    /// Reports of members that were not active, or that lack a database update, are ignored. The
    /// end of a quarantine clears a node's departures, and such a member may have missed that end.
    pub(super) fn merge(&mut self, view: &View, now: Timestamp) {
        self.0.retain(|_, until| now < *until);
        let applied = view.reports.get(&view.source(None)).map(|it| it.applied);
        let current = view.reports.values();
        let current = current.filter(|it| it.active && Some(it.applied) == applied);
        for (who, left) in current.flat_map(|it| &it.departures) {
            self.insert(*who, now + WITHIN.min(*left), now);
        }
    }

    /// Removes a departure that has turned out to be announced.
    pub(super) fn remove(&mut self, who: (NodeId, Incarnation)) {
        self.0.remove(&who);
    }

    /// Clears the departures of all nodes but those for which `keeps` is true.
    pub(super) fn retain(&mut self, keeps: impl Fn(NodeId) -> bool) {
        self.0.retain(|who, _| keeps(who.0));
    }

    fn insert(&mut self, who: (NodeId, Incarnation), until: Timestamp, now: Timestamp) {
        if now < until && !self.0.contains_key(&who) && self.of(who.0, now) < KEPT_MAX {
            self.0.insert(who, until);
        }
    }
}
