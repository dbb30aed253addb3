//! The disks whose I/O nodes hold; [`crate::io_hold`] has the rules.

use std::collections::BTreeMap;

use base::{DiskId, NodeId, Timestamp};
use lab_file::model::HoldTimer;

use crate::log::HoldEvent;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum State {
    Held { until: Timestamp },
    Removed,
}

/// The disks that are out of reach of a node, on arrays whose I/O is held.
#[derive(Clone, Debug, Default)]
pub struct IoHolds {
    states: BTreeMap<(NodeId, DiskId), State>,
}

impl IoHolds {
    /// Returns whether a node's commands to a disk wait.
    #[inline]
    #[must_use]
    pub fn has(&self, node: NodeId, disk: DiskId) -> bool {
        matches!(self.states.get(&(node, disk)), Some(State::Held { .. }))
    }

    /// Returns whether a disk is still out of a node's reach after the end of its hold.
    #[must_use]
    pub fn has_expired(&self, node: NodeId, disk: DiskId) -> bool {
        self.states.get(&(node, disk)) == Some(&State::Removed)
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.states.is_empty()
    }

    /// Applies the timer that runs now, if any. A machine that is off or boots has no I/O to hold.
    pub(crate) fn update(
        &mut self,
        key: (NodeId, DiskId),
        timer: Option<HoldTimer>,
        is_up: bool,
        now: Timestamp,
    ) -> Option<HoldEvent> {
        let Some(timer) = timer else {
            return (self.states.remove(&key)? != State::Removed).then_some(HoldEvent::Resumed);
        };
        let (state, event) = match self.states.get(&key) {
            None if is_up && !timer.time.is_zero() => {
                let until = now + timer.time;
                (State::Held { until }, Some(HoldEvent::Began(timer)))
            }
            None => (State::Removed, None),
            Some(State::Held { .. }) if !is_up => (State::Removed, Some(HoldEvent::Dropped)),
            Some(State::Held { until }) if *until <= now => {
                (State::Removed, Some(HoldEvent::Expired))
            }
            Some(_) => return None,
        };
        self.states.insert(key, state);
        event
    }
}
