//! Waits for a fault that stops a cluster service gracefully, such as `reboot`. The fault's step
//! ends only when the node has left the cluster; otherwise the next steps would see the node's
//! state from before the fault.

use base::Timestamp;
use lab_backend::backend::Backend;
use lab_backend::log::{Entry, EntryKind, WorldEvent};
use lab_session::operation::{OPERATION_MAX, ServiceWait, Underway};

use super::decision::Decision;
use super::rows::Rows;
use super::testbed::Testbed;

/// The wait for the cluster services that a fault has asked to stop.
pub(super) struct Shutdown {
    underway: Underway,
    row: usize,
    until: Timestamp,
}

impl Shutdown {
    /// Creates the wait for the fault that has just been injected; `row` is its row in the report.
    /// Returns `None` if the fault stopped no service.
    pub(super) fn of_fault(row: usize, world: &dyn Backend) -> Option<Self> {
        let asked = |entry: &Entry| match entry.what {
            EntryKind::World(WorldEvent::StopAsked(node)) => Some(ServiceWait::end(world, node)),
            _ => None,
        };
        // Read the log back to the entry with which this step began.
        let is_step = |it: &&Entry| matches!(it.what, EntryKind::World(WorldEvent::Step(_)));
        let entries = world.log.entries().iter().rev();
        let waits: Vec<_> = entries
            .take_while(|it| !is_step(it))
            .filter_map(asked)
            .collect();
        (!waits.is_empty()).then(|| Self {
            underway: Underway::of_services(waits),
            row,
            until: world.now() + OPERATION_MAX,
        })
    }

    pub(super) fn deadline(&self) -> Timestamp {
        self.until
    }

    /// Advances the step; returns whether it is over.
    pub(super) fn poll(&mut self, testbed: &mut Testbed<'_>, rows: &mut Rows<'_>) -> bool {
        let has_ended = testbed.target.outcome(&mut self.underway).is_some();
        if has_ended || testbed.now() < self.until {
            return has_ended;
        }
        let what = testbed.target.waits_for(&self.underway);
        let why = format!(
            "still waiting for {what} after {} s",
            OPERATION_MAX.as_secs()
        );
        rows.decide(testbed, self.row, Decision::inconclusive(why));
        true
    }
}
