//! The steps that an administrator takes after all faults have ended, to restore the cluster.
//!
//! `heal` only ends faults. Some of their consequences persist: a machine without power, a node in
//! quarantine, a resource that the cluster has stopped restarting.

use std::collections::BTreeSet;
use std::time::Duration;

use base::{DiskId, GroupId, NodeId, ResourceId, ResourceState, StartMode, Timestamp};
use lab_backend::backend::{self, FaultCommand};
use lab_backend::log::{EntryKind, WorldEvent};
use lab_backend::observation::{NodeSeen, Observation};
use lab_backend::{Backend, faults, lookup, machines};
use lab_environment::{Fault, RunState};
use top::api::AdminCommand;
use top::rcm::model::Model;

use crate::Session;

/// The longest duration of a recovery.
const TIMEOUT: Duration = Duration::from_secs(300);
/// The interval at which a recovery polls the cluster.
const POLL_INTERVAL: Duration = Duration::from_secs(2);

/// Ends the faults of one node's machine, and does nothing else.
pub fn heal_machine(world: &mut dyn Backend, node: NodeId) {
    let active = world.log.active_faults().into_iter();
    let of_machine = active.filter_map(|(id, entry)| match entry.what {
        EntryKind::World(WorldEvent::Fault(_, Fault::Machine(of, _))) if of == node => Some(id),
        _ => None,
    });
    for id in of_machine.collect::<Vec<_>>() {
        faults::heal(world, id);
    }
}

/// Restarts a quarantined node with ClearQuarantine; returns whether it was quarantined.
fn clear_quarantine(world: &mut dyn Backend, node: NodeId, seen: &NodeSeen) -> bool {
    if seen.is_kept_out() {
        machines::start_with(world, node, StartMode::ClearQuarantine);
    }
    seen.is_kept_out()
}

/// A running recovery. It leaves alone what administrators have stopped or taken offline.
#[derive(Debug)]
pub struct Recovery {
    interval: Duration,
    until: Timestamp,
    next: Timestamp,
    /// Disks that had failed at the last poll.
    failed: BTreeSet<DiskId>,
}

impl Recovery {
    /// Begins now, by powering on all machines. The lab's clock runs `speed` times as fast as the
    /// wall clock.
    pub fn begin(world: &mut dyn Backend, speed: u32) -> Self {
        for node in world.plan.all().iter() {
            machines::power_on(world, node);
        }
        let now = world.now();
        let interval = POLL_INTERVAL * speed;
        Self {
            interval,
            until: now + TIMEOUT * speed,
            next: now + interval,
            failed: BTreeSet::new(),
        }
    }

    /// Returns when the next poll is due.
    #[must_use]
    pub fn next(&self) -> Timestamp {
        self.next
    }

    /// Polls the cluster if that is due, and takes the necessary steps. Returns whether the
    /// recovery must be polled again. `is_starting` means that a process of the lab has not
    /// reported yet.
    pub fn poll(&mut self, session: &mut Session, is_starting: bool) -> bool {
        let now = session.world().now();
        if now < self.next {
            return true;
        }
        self.next = now + self.interval;
        let seen = session.observe();
        let mut was_quarantined = false;
        for (node, it) in &seen.nodes {
            was_quarantined |= it.run_state == RunState::Running
                && clear_quarantine(session.world_mut(), *node, it);
        }
        let given_up = given_up(&seen, &session.world().plan.model);
        for &resource in &given_up {
            // If no member can be asked now, the next poll tries again.
            let _later = session.request(AdminCommand::OnlineResource { resource });
        }
        self.restart_arrays(session.world_mut(), &given_up);
        let is_whole = !was_quarantined && given_up.is_empty() && is_settled(&seen);
        (!is_whole || is_starting) && now < self.until
    }

    /// Power-cycles the arrays of disks that have failed at two polls in a row. An array that ran
    /// out of space for its reservations refuses them until it is restarted.
    fn restart_arrays(&mut self, world: &mut dyn Backend, given_up: &[ResourceId]) {
        let failed = given_up
            .iter()
            .filter_map(|it| lookup::disk_of(&world.plan, *it));
        let failed: BTreeSet<DiskId> = failed.collect();
        let again = |it: &&lab_plan::Disk| failed.contains(&it.id) && self.failed.contains(&it.id);
        let arrays = world.plan.disks.iter().filter(again).map(|it| it.array);
        let arrays: BTreeSet<usize> = arrays.collect();
        // After restarting an array, wait for two new failed polls before restarting it again.
        self.failed = if arrays.is_empty() {
            failed
        } else {
            BTreeSet::new()
        };
        for array in arrays {
            backend::apply(world, FaultCommand::CycleArray(array));
        }
    }
}

/// Returns whether all nodes but the stopped ones are members, and no resource is Online Pending.
fn is_settled(seen: &Observation) -> bool {
    let mut nodes = seen.nodes.values();
    let mut states = seen.resources.values().flat_map(|it| it.on.values());
    nodes.all(|it| it.quorate || it.run_state == RunState::Stopped)
        && states.all(|it| *it != ResourceState::OnlinePending)
}

/// Returns the resources that should be online but have failed, or are offline in a group with a
/// failed resource.
fn given_up(seen: &Observation, model: &Model) -> Vec<ResourceId> {
    if seen.quorate().is_empty() {
        return Vec::new();
    }
    let state = |resource: &ResourceId| seen.resources.get(resource).and_then(|it| it.state());
    let has_failed = |group: GroupId| {
        let mut of_group = model.of_group(group);
        of_group.any(|(resource, _)| state(&resource) == Some(ResourceState::Failed))
    };
    let wanted = model.resources.iter().filter(|(resource, settings)| {
        let group = model.groups.get(&settings.group);
        group.is_some_and(|it| it.persistent_state)
            && settings.persistent_state != Some(false)
            && has_failed(settings.group)
            && matches!(
                state(resource),
                Some(ResourceState::Failed | ResourceState::Offline)
            )
    });
    wanted.map(|(resource, _)| *resource).collect()
}
