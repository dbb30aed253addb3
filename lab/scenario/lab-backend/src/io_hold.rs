//! Decides, alike on every backend, when a node holds a disk's I/O: lets it wait instead of fail.
//!
//! A hold begins when a running machine loses its last path to a disk, or the disk stops answering.
//! It ends when the disk is back, or its timer expires; from then on I/O fails until the disk is
//! back. That the check of the reservation waits like other I/O is inferred. The backends keep the
//! commands, and the disk driver decides what is repeated afterwards.

use lab_file::model::HoldTimer;

use crate::Due;
use crate::backend::{self, Backend, FaultCommand, MachineCommand, apply};
use crate::checkers::Change;
use crate::log::{HoldEvent, WorldEvent};

/// Begins and ends holds after a change of paths or power, and when a timer is due.
pub(crate) fn update(lab: &mut dyn Backend) {
    let now = lab.now();
    let state = lab.state_mut();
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
            backend::control(lab, node, MachineCommand::Schedule(time, Due::IoHold));
        }
        lab.record(WorldEvent::IoHold(node, disk, event));
        lab.check(&Change::IoHold { node, disk, event });
    }
}

/// Ends the sessions with arrays and with the witness share that have lost their path. Call it
/// after a change of power, processes, networks or disk paths.
pub fn update_paths(lab: &mut dyn Backend) {
    update(lab);
    apply(lab, FaultCommand::UpdatePaths);
    let now = lab.now();
    let awake = lab.awake();
    let state = lab.state_mut();
    state.shares.refresh(now, awake, &state.networks);
}
