//! Finds in a run's log the periods in which the cluster waited long for something, each with the
//! property that sets or limits the wait.
//!
//! Lengths are measured between two log entries, so they are right even after a property has
//! changed.

mod groups;
mod nodes;
mod products;
mod reasons;
mod resources;
mod routes;

use std::collections::BTreeMap;
use std::time::Duration;

use base::{DiskId, NodeId, ResourceId, Timestamp};
use lab_backend::log::{Entry, EntryKind, WorldEvent};
use lab_plan::Plan;

use super::nodes::Nodes;
use super::subjects::Subject;

pub(crate) use reasons::{Limit, Reason};

/// Waits longer than this are reported. The margin leaves out timers of 5 s that fire a little
/// late.
const LONG: Duration = Duration::from_millis(5_050);

/// The way in which a wait has ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Ending {
    /// It reached its time limit.
    Expired,
    /// Something else ended it before its limit.
    Early,
    /// The run ended first.
    Open,
}

impl Ending {
    fn expired_if(has_expired: bool) -> Self {
        match has_expired {
            true => Self::Expired,
            false => Self::Early,
        }
    }
}

/// A wait of more than 5 s.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Wait {
    pub(crate) subject: Subject,
    pub(crate) reason: Reason,
    pub(crate) ending: Ending,
    pub(crate) span: Duration,
    pub(crate) until: Timestamp,
}

/// The kind of a wait, which distinguishes the concurrent waits of one subject.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Slot {
    Heartbeats,
    Regroup,
    Quorum,
    Join,
    Sponsors,
    Start,
    Stop,
    Watchdog,
    Admission,
    Challenge,
    IoHold,
    Coordinator,
    Placement,
    Isolation,
    LostOwner,
    Provider,
    Queue,
    Restart,
    Pending,
    Check,
    Session,
    Product,
}

/// The identity of a wait: a node, if the wait ends with that node's cluster service; its kind; and
/// its subject.
type Key = (Option<NodeId>, Slot, Subject);

#[derive(Clone, Copy, Debug)]
struct Begun {
    since: Timestamp,
    reason: Reason,
    /// The part of its length that is reported as other waits.
    covered: Duration,
    /// The time at which it expires, if no log entry will mark that.
    due: Option<Timestamp>,
}

/// The waits that have begun, and the long ones that have just ended.
#[derive(Debug, Default)]
struct Timers {
    now: Timestamp,
    /// When the last fault began.
    last_fault: Option<Timestamp>,
    begun: BTreeMap<Key, Begun>,
    next_due: Option<Timestamp>,
    ended: Vec<Wait>,
    /// The resources of each disk, once a disk was challenged.
    resources_by_disk: Option<BTreeMap<DiskId, Vec<ResourceId>>>,
}

impl Timers {
    /// Begins a wait, in place of one with the same key.
    fn begin(&mut self, key: Key, reason: Reason) {
        self.begin_until(key, reason, None);
    }

    fn begin_until(&mut self, key: Key, reason: Reason, due: Option<Timestamp>) {
        let begun = Begun {
            since: self.now,
            reason,
            covered: Duration::ZERO,
            due,
        };
        self.begun.insert(key, begun);
        self.next_due = self.next_due.into_iter().chain(due).min();
    }

    fn has(&self, key: Key) -> bool {
        self.begun.contains_key(&key)
    }

    fn lasted(&self, key: Key) -> Option<Duration> {
        self.begun.get(&key).map(|it| self.now.since(it.since))
    }

    /// Ends a wait and returns its length. The wait counts as expired if it has lasted for `limit`,
    /// less 1%, because a node's timer may have begun a moment before the log entry that shows it.
    fn end_by(&mut self, key: Key, limit: Duration) -> Option<Duration> {
        let has_expired = self.lasted(key)? >= limit - limit / 100;
        self.end(key, Ending::expired_if(has_expired))
    }

    /// Drops a wait without reporting it; returns when it began.
    fn cancel(&mut self, key: Key) -> Option<Timestamp> {
        self.begun.remove(&key).map(|it| it.since)
    }

    /// Ends a wait, if it has begun; returns its length.
    fn end(&mut self, key: Key, ending: Ending) -> Option<Duration> {
        let begun = self.begun.remove(&key)?;
        let span = self.now.since(begun.since);
        if span.saturating_sub(begun.covered) > LONG {
            self.add(key.2, begun.reason, ending, span);
        }
        Some(span)
    }

    fn end_all(&mut self, ending: Ending, wanted: impl Fn(&Key) -> bool) {
        let keys: Vec<Key> = self.begun.keys().copied().filter(wanted).collect();
        for key in keys {
            self.end(key, ending);
        }
    }

    /// Adds a wait that ends now.
    fn add(&mut self, subject: Subject, reason: Reason, ending: Ending, span: Duration) {
        if span > LONG {
            self.ended.push(Wait {
                subject,
                reason,
                ending,
                span,
                until: self.now,
            });
        }
    }

    /// Records that `span` of a wait is reported as another wait, and so does not count towards
    /// making this wait a long one.
    fn cover(&mut self, key: Key, span: Duration) {
        if let Some(begun) = self.begun.get_mut(&key) {
            begun.covered += span;
        }
    }

    /// Advances the time, and ends the waits that expire meanwhile.
    fn advance(&mut self, to: Timestamp) {
        while let Some(due) = self.next_due.filter(|it| *it <= to) {
            self.now = self.now.max(due);
            let over = self.begun.iter().filter(|(_, wait)| wait.due == Some(due));
            for key in over.map(|(key, _)| *key).collect::<Vec<_>>() {
                self.end(key, Ending::Expired);
            }
            self.next_due = self.begun.values().filter_map(|it| it.due).min();
        }
        self.now = self.now.max(to);
    }
}

/// Finds the long waits in a log, entry by entry.
#[derive(Debug, Default)]
pub(crate) struct Waits {
    timers: Timers,
    groups: groups::Groups,
    resources: resources::Resources,
    products: products::Products,
    routes: routes::Routes,
    evicted_at: Option<Timestamp>,
}

impl Waits {
    /// Returns the long waits that have ended up to and including an entry. Call `Nodes::note` with
    /// the entry first.
    pub(crate) fn observe(&mut self, entry: &Entry, nodes: &Nodes, plan: &Plan) -> Vec<Wait> {
        let timers = &mut self.timers;
        timers.advance(entry.at);
        match &entry.what {
            EntryKind::World(event) => {
                if matches!(event, WorldEvent::Fault(..)) {
                    timers.last_fault = Some(entry.at);
                }
                nodes::note_world_event(timers, event, self.evicted_at, nodes, plan);
                self.groups.note_world_event(event);
                self.resources.note_world_event(timers, event);
                self.products.note_world_event(timers, event, plan);
            }
            EntryKind::Notice(node, notice) => {
                if matches!(notice, base::Notice::NodeEvicted { .. }) {
                    self.evicted_at = Some(entry.at);
                }
                nodes::note_notice(timers, *node, notice, nodes, plan);
                self.routes.note_notice(timers, *node, notice, plan);
                self.groups.note_notice(timers, *node, notice, plan);
                self.resources.note_notice(timers, *node, notice, plan);
                self.products.note_notice(timers, *node, notice, plan);
            }
        }
        if nodes.members().is_empty() {
            let is_of_cluster =
                |slot| matches!(slot, Slot::Placement | Slot::Isolation | Slot::Queue);
            timers.end_all(Ending::Early, |key| is_of_cluster(key.1));
        }
        std::mem::take(&mut timers.ended)
    }

    /// Returns the long waits that are left when the run ends.
    pub(crate) fn finish(mut self, end: Timestamp) -> Vec<Wait> {
        self.timers.advance(end);
        self.timers.end_all(Ending::Open, |_| true);
        self.timers.ended
    }
}
