//! Decides when a node holds the I/O of a disk, in the same way on every backend.
//!
//! A hold begins when a running machine loses its last path to a disk, or the disk stops answering.
//! It ends when the disk is back, or its timer expires; from then on I/O fails until the disk is
//! back. That the check of the reservation waits like other I/O is inferred. The backends keep the
//! commands, and the disk driver decides what is repeated afterwards.

use std::collections::BTreeMap;

use base::{DiskId, NodeId, Timestamp};
use file::model::HoldTimer;

use crate::backend::{Backend, MachineCommand};
use crate::checkers::Change;
use crate::log::WorldEvent;
use crate::machines::{self, Due};

/// A change in a node's hold of a disk's I/O.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum HoldEvent {
    /// The I/O waits, at most for this timer.
    Began(HoldTimer),
    /// The disk is back in time.
    Resumed,
    /// The timer has expired, and the I/O fails.
    Expired,
    /// The machine has lost power.
    Dropped,
}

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
    fn update(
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

/// Begins and ends holds after a change of paths or power, and when a timer is due.
pub(crate) fn update(lab: &mut dyn Backend) {
    let (now, state) = (lab.now(), lab.state_mut());
    let mut events = Vec::new();
    for disk in &state.plan.disks {
        let Some(hold) = state.plan.arrays.get(disk.array).and_then(|it| it.io_hold) else {
            continue;
        };
        for machine in &state.machines {
            let timer = state
                .disk_paths
                .timer(hold, machine.id, disk.id, &state.networks);
            let is_up = machine.runs || (machine.powered && machine.booted_at <= Some(now));
            let event = state
                .io_holds
                .update((machine.id, disk.id), timer, is_up, now);
            events.extend(event.map(|it| (machine.id, disk.id, it)));
        }
    }
    let mut scheduled = Vec::new();
    for (node, disk, event) in events {
        if let HoldEvent::Began(HoldTimer { time, .. }) = event
            && !scheduled.contains(&time)
        {
            scheduled.push(time);
            machines::control(lab, node, MachineCommand::Schedule(time, Due::IoHold));
        }
        lab.record(WorldEvent::IoHold(node, disk, event));
        lab.check(&Change::IoHold { node, disk, event });
    }
}
