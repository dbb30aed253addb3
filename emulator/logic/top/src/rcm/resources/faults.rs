//! Injected faults of entry points that resource hosts cannot emulate. They work alike on every
//! backend, and are of two kinds: faults in the calls of disks and witnesses, which run inside
//! resource control and not in a host; and I/O that is stuck in a driver and keeps its host from
//! ending.
//!
//! Facts: reference section 1.5 (a host that cannot be ended stops the machine with bug check 0x9E,
//! after 1,200 s in published dumps). Here that time is a multiple of DeadlockTimeout, which no
//! source confirms.

use std::collections::BTreeMap;

use base::{EntryName, EntryScript, EntryScripts, Feature, ResourceId, ResourceState, Timestamp};

use super::resource::{Phase, Place, Timer};
use crate::rcm::deadlines::NodeTimer;
use crate::rcm::groups::Groups;
use crate::rcm::resources::Resources;
use crate::rcm::turn::Turn;

/// The time that a host may take to end, as a multiple of the deadlock timeout.
const WATCHDOG_TIMEOUTS: u32 = 4;

/// The faults in force on this node.
#[derive(Clone, Debug, Default)]
pub(crate) struct Faults {
    scripts: EntryScripts,
    /// Resources whose stuck call keeps a host from ending.
    blocking: BTreeMap<ResourceId, BlockedHost>,
}

#[derive(Clone, Debug)]
struct BlockedHost {
    place: Place,
    /// When its watchdog expires, if it has one.
    expiry: Option<Timestamp>,
}

impl Faults {
    pub(crate) fn of(&self, id: ResourceId, entry: EntryName) -> EntryScript {
        self.scripts.get(&(id, entry)).copied().unwrap_or_default()
    }

    /// Returns whether a resource has stuck I/O, which blocks all its entry points, even Terminate.
    pub(crate) fn is_stuck(&self, id: ResourceId) -> bool {
        self.of(id, EntryName::Terminate).stuck
    }

    /// Returns whether a host is being ended, and waits for stuck I/O.
    pub(crate) fn is_blocked(&self, place: Place) -> bool {
        self.blocking.values().any(|it| it.place == place)
    }
}

impl Resources {
    /// Replaces the faults in force, and resumes the calls that a healed fault had blocked.
    pub(crate) fn faults_changed(
        &mut self,
        turn: &mut Turn<'_, '_>,
        groups: &mut Groups,
        scripts: EntryScripts,
    ) {
        let before = std::mem::replace(&mut self.faults.scripts, scripts);
        for ((id, entry), script) in before {
            if entry == EntryName::Terminate && script.stuck && !self.faults.is_stuck(id) {
                self.io_completed(turn, groups, id);
            }
        }
        let delayed = self.records.iter().filter(|(_, it)| it.is_delayed);
        for id in delayed.map(|(id, _)| *id).collect::<Vec<_>>() {
            self.resume_device(turn, groups, id);
        }
    }

    /// Returns whether a stuck call of a resource keeps its host from ending, and if so starts the
    /// watchdog.
    pub(crate) fn blocks_host(&mut self, turn: &mut Turn<'_, '_>, id: ResourceId) -> bool {
        let stuck = self.records.get(&id).filter(|_| self.faults.is_stuck(id));
        let Some(resource) = stuck.filter(|it| it.call.or(it.terminating).is_some()) else {
            return false;
        };
        let is_watched = turn.middle().version.has(Feature::HostWatchdog);
        let timeout = resource.deadlock_timeout.filter(|_| is_watched);
        let expiry = timeout.map(|it| turn.now() + it * WATCHDOG_TIMEOUTS);
        self.faults.blocking.entry(id).or_insert(BlockedHost {
            place: resource.place,
            expiry,
        });
        self.arm_watchdog(turn);
        true
    }

    fn arm_watchdog(&self, turn: &mut Turn<'_, '_>) {
        let first = self
            .faults
            .blocking
            .values()
            .filter_map(|it| it.expiry)
            .min();
        turn.deadlines.set(NodeTimer::Watchdog, first);
    }

    /// Resumes what the stuck I/O has held up: the end of a host, or a device's Terminate.
    fn io_completed(&mut self, turn: &mut Turn<'_, '_>, groups: &mut Groups, id: ResourceId) {
        let blocked = self.faults.blocking.remove(&id).map(|it| it.place);
        self.arm_watchdog(turn);
        let resource = self.records.get_mut(&id);
        match (
            blocked,
            resource.filter(|it| !matches!(it.place, Place::Host(_))),
        ) {
            (Some(Place::Host(host)), _) => self.host_exited(turn, groups, host),
            (_, Some(device)) if device.terminating.is_some() => {
                device.terminating = None;
                self.terminate(turn, groups, id);
            }
            (Some(_), Some(_)) => self.abandon_device_call(turn, groups, id),
            _ => {}
        }
    }

    /// Calls Online, Offline or a health check of a disk or witness.
    pub(crate) fn call_device(
        &mut self,
        turn: &mut Turn<'_, '_>,
        groups: &mut Groups,
        id: ResourceId,
        entry: EntryName,
    ) {
        let script = self.faults.of(id, entry);
        if !script.hung && script.slow.is_zero() {
            return self.run_device(turn, groups, id, entry);
        }
        if let Some(resource) = self.records.get_mut(&id) {
            resource.is_delayed = true;
            resource.set(Timer::Delay, turn.now() + script.slow);
        }
        self.begin_call(turn, id, entry);
    }

    /// Carries out a delayed call of a disk or witness, once its delay is over and no injected
    /// fault makes it hang.
    pub(crate) fn resume_device(
        &mut self,
        turn: &mut Turn<'_, '_>,
        groups: &mut Groups,
        id: ResourceId,
    ) {
        let resource = self.records.get_mut(&id);
        let Some(resource) = resource.filter(|it| !it.timers.is_set(Timer::Delay)) else {
            return;
        };
        let Some(call) = resource
            .call
            .filter(|it| !self.faults.of(id, it.entry).hung)
        else {
            return;
        };
        resource.forget_call();
        // The resource may have begun to go offline during a health check.
        let is_wanted = resource.state == ResourceState::Online || resource.phase == Phase::Called;
        self.await_status(turn, id);
        if is_wanted {
            self.run_device(turn, groups, id, call.entry);
        }
        self.arm_resource(turn, id);
        self.call_next(turn, groups, id);
    }
}
