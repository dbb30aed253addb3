//! The invariants that hold for the resource control manager between calls.

use base::{ResourceState, Timestamp};

use crate::rcm::deadlines::Deadlines;
use crate::rcm::resources::resource::{Resource, Timer};
use crate::rcm::supervisor::Supervisor;

impl Supervisor {
    /// Asserts the invariants.
    ///
    /// # Panics
    /// When one of them does not hold: a bug of this manager.
    pub(crate) fn assert_invariants(&self, deadlines: &Deadlines) {
        assert!(
            self.groups.unsettled.is_empty(),
            "every changed group was looked at"
        );
        for (id, record) in &self.resources.records {
            assert!(
                self.groups
                    .records
                    .get(&record.group)
                    .is_some_and(|group| group.order.contains(id)),
                "resource {id} has a record and is in no group of this node"
            );
            assert_eq!(
                self.resources.running.get(id),
                Some(&record.state),
                "its state is published"
            );
            assert_timers(record);
        }
        let armed = self.resources.records.values().map(|record| record.armed);
        let groups = self.groups.records.values().map(|group| group.armed);
        let count = armed
            .chain(groups)
            .filter(|at| *at != Timestamp::NEVER)
            .count();
        assert_eq!(count, deadlines.len(), "one deadline per armed record");
    }
}

fn assert_timers(record: &Resource) {
    let is_set = |timer: Timer| record.timers.is_set(timer);
    assert_eq!(
        record.armed,
        record.timers.deadline().unwrap_or(Timestamp::NEVER),
        "a resource's deadline is its earliest timer"
    );
    let awaited = [Timer::Pending, Timer::Call, Timer::Terminate];
    assert!(
        awaited.into_iter().any(is_set) || !record.state.is_pending(),
        "whoever is pending is waited for with an end"
    );
    assert!(
        record.state.is_pending() || !is_set(Timer::Pending),
        "only pending states have a pending timeout"
    );
    if record.state != ResourceState::Online {
        let polls = is_set(Timer::LooksAlive) || is_set(Timer::IsAlive);
        assert!(!polls, "only an online resource is polled");
    }
    if record.state == ResourceState::Offline {
        assert!(
            !is_set(Timer::Restart),
            "nothing offline waits for a restart"
        );
    }
}
