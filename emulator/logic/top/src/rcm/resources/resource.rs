//! The record of a resource on this node, and its state changes.
//!
//! Facts: reference sections 1.1 (pending timeout), 1.4 (at most one entry point at a time, except
//! Terminate) and 1.5. `entry` calls the entry points.
//!
//! A host is a resource host: the process in which resources run. Settling a group means starting
//! and stopping its resources to match what is wanted; each changed group is settled before the
//! current call ends.

use std::time::Duration;

use base::{
    CallId, DiskId, EntryName, Feature, GroupId, HostId, Notice, ResourceId, ResourceState,
    StateChangeCause, Timers, Timestamp,
};

use super::policy::Window;
use super::scripts::longest_call;
use super::state::{self, Cause};
use crate::rcm::deadlines::Due;
use crate::rcm::groups::Groups;
use crate::rcm::model::{CORE_GROUP, ResourceSettings, TypeSettings};
use crate::rcm::requests::control::Control;
use crate::rcm::resources::Resources;
use crate::rcm::resources::pending::pending_timeout;
use crate::rcm::turn::Turn;
use crate::restype::{ResourceParameters, Runner};

base::timers! {
    /// Timers of a resource.
    pub(crate) enum Timer {
        /// The next LooksAlive.
        LooksAlive,
        /// The next IsAlive.
        IsAlive,
        /// No status report for too long while pending.
        Pending,
        /// The entry point in flight takes too long.
        Call,
        /// Terminate takes too long.
        Terminate,
        /// The delay that a fault adds to the call of a disk or witness is over.
        Delay,
        /// The restart delay is over.
        Restart,
        /// The retry period after giving up is over.
        Retry,
    }
}

/// The component that runs a resource on this node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Place {
    Host(HostId),
    Disk(DiskId),
    Share,
}

/// The progress of a pending state.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default)]
pub(crate) enum Phase {
    /// The entry point was not called yet: its host starts, or another call is in flight.
    #[default]
    Begin,
    /// The entry point was called and has not returned.
    Called,
    /// The entry point has returned "pending", and the operation goes on in the background.
    Working,
}

/// An entry point in flight.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Call {
    pub id: CallId,
    pub entry: EntryName,
    /// When it was called.
    pub since: Timestamp,
}

/// The progress of restoring a resource's checkpoints before Online.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default)]
pub(crate) enum Restoring {
    /// The restore has not been requested yet.
    #[default]
    Wanted,
    /// The checkpoint manager is restoring them.
    Asked,
    /// They are restored.
    Done,
}

/// Polls that are due and wait for the call in flight.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct PollsDue {
    pub looks_alive: bool,
    pub is_alive: bool,
    /// Whether the due IsAlive has waited for one LooksAlive already.
    pub has_waited: bool,
}

/// One resource of a group that this node owns.
#[derive(Clone, Debug)]
pub(crate) struct Resource {
    pub group: GroupId,
    pub state: ResourceState,
    /// Whether the resource should be online while its group runs, by PersistentState or an
    /// administrator's command.
    pub wanted: bool,
    /// Whether the resource has failed or lacks system resources, and may not start until a timer
    /// or an administrator releases it.
    pub held: bool,
    /// A retry is under way that no restart follows: that of a witness, or the only one of 2003.
    pub last_try: bool,
    pub phase: Phase,
    /// The call in flight, unless it is Terminate.
    pub call: Option<Call>,
    /// Terminate is to be called as soon as possible.
    pub terminate: bool,
    /// The call of Terminate in flight.
    pub terminating: Option<Call>,
    /// The call in flight is of a disk or witness, and a fault keeps it from being carried out.
    pub is_delayed: bool,
    pub place: Place,
    /// The resource made its host hang, so it runs in a host of its own.
    pub isolated: bool,
    pub polls: PollsDue,
    /// Online returned an event handle, so LooksAlive is never called (reference section 1.2).
    pub watched: bool,
    /// The resource is an unreadable share, tolerated because another share of its file server is
    /// readable.
    pub unreadable: bool,
    /// The resource is a virtual machine, and the loss of its protected network has been logged.
    pub disconnected: bool,
    /// Maintenance mode: the results of health checks are ignored (reference section 1.1).
    pub maintenance: bool,
    /// The progress of the checkpoint restore that precedes Online.
    pub checkpoints: Restoring,
    /// A control code that waits for its turn or for its answer.
    pub control: Option<Control>,
    pub failures: Window,
    pub intervals: TypeSettings,
    /// The timeout of an entry point call; `None` in 2003 without deadlock detection.
    pub deadlock_timeout: Option<Duration>,
    pub timers: Timers<Timer, { Timer::COUNT }>,
    /// The time of its entry in the deadline index.
    pub armed: Timestamp,
}

impl Resource {
    /// Returns whether it is Offline or Failed, with no Terminate due or in flight.
    pub(crate) fn is_down(&self) -> bool {
        matches!(self.state, ResourceState::Offline | ResourceState::Failed)
            && !self.terminate
            && self.terminating.is_none()
    }

    /// Returns whether it is Offline, with no call due or in flight.
    pub(crate) fn is_settled_offline(&self) -> bool {
        self.state == ResourceState::Offline && self.is_down() && self.call.is_none()
    }

    pub(crate) fn set(&mut self, timer: Timer, at: Timestamp) {
        self.timers.set(timer, at);
    }

    pub(crate) fn clear(&mut self, timer: Timer) {
        self.timers.clear(timer);
    }

    /// Shortens the timeouts of the calls in flight to `at`, if that is earlier.
    pub(crate) fn hasten_calls(&mut self, at: Timestamp) {
        if self.call.is_some() {
            self.timers.hasten(Timer::Call, at);
        }
        if self.terminating.is_some() {
            self.timers.hasten(Timer::Terminate, at);
        }
    }

    /// Removes and returns the earliest timer that is due.
    pub(crate) fn pop_due(&mut self, now: Timestamp) -> Option<Timer> {
        self.timers.pop_due(now)
    }

    /// Stops waiting for the call in flight.
    pub(crate) fn forget_call(&mut self) {
        self.call = None;
        self.is_delayed = false;
        self.clear(Timer::Call);
        self.clear(Timer::Delay);
    }

    /// Forgets all calls in flight, after the host has ended.
    pub(crate) fn forget_calls(&mut self) {
        self.forget_call();
        self.checkpoints = Restoring::default();
        self.terminate = false;
        self.terminating = None;
        self.clear(Timer::Terminate);
    }
}

/// Returns the ID of a resource's separate host.
pub(crate) fn own_host(resource: ResourceId) -> HostId {
    HostId(resource.0.saturating_add(1))
}

/// The host that all resources share by default.
pub(crate) const SHARED_HOST: HostId = HostId(0);

/// The host of the core group, so that a role's deadlock does not fail the cluster's own name
/// (reference section 13). No resource's own host has this number.
const CORE_HOST: HostId = HostId(u16::MAX);

/// The host of the disks outside the core group (reference section 13). No process has it.
const DISK_HOST: HostId = HostId(u16::MAX - 1);

/// Returns the host in which Windows runs a disk or witness. Resource control makes their calls
/// itself, so this only tells what a deadlock takes along.
pub(crate) fn device_host(turn: &Turn<'_, '_>, id: ResourceId, resource: &Resource) -> HostId {
    let settings = turn.model.resources.get(&id);
    if resource.isolated || settings.is_some_and(|it| it.separate_monitor) {
        own_host(id)
    } else if !turn
        .middle()
        .settings
        .generation
        .has(Feature::CoreResourceHost)
    {
        SHARED_HOST
    } else if resource.group == CORE_GROUP {
        CORE_HOST
    } else {
        DISK_HOST
    }
}

fn place(resource: ResourceId, settings: &ResourceSettings, isolated: bool) -> Place {
    match (settings.parameters.runner(), &settings.parameters) {
        (Runner::Disk, ResourceParameters::PhysicalDisk { disk, .. }) => Place::Disk(*disk),
        (Runner::Witness, _) => Place::Share,
        // Plug-ins never share a host (PLUG-1, PLUG-2).
        _ if settings.separate_monitor || isolated || settings.parameters.is_plug_in() => {
            Place::Host(own_host(resource))
        }
        _ => Place::Host(SHARED_HOST),
    }
}

impl Resources {
    /// Creates the record of a resource of `group`, in the state Offline.
    pub(crate) fn add_resource(&mut self, turn: &mut Turn<'_, '_>, group: GroupId, id: ResourceId) {
        let model = turn.model;
        let Some(settings) = model.resources.get(&id) else {
            return;
        };
        let resource = Resource {
            group,
            state: ResourceState::Offline,
            wanted: model.is_kept_online(id),
            held: false,
            last_try: false,
            phase: Phase::Begin,
            call: None,
            terminate: false,
            terminating: None,
            is_delayed: false,
            place: place(id, settings, false),
            isolated: false,
            polls: PollsDue::default(),
            watched: false,
            unreadable: false,
            disconnected: false,
            maintenance: false,
            checkpoints: Restoring::default(),
            control: None,
            failures: Window::default(),
            intervals: model.intervals(settings, turn.defaults),
            deadlock_timeout: longest_call(model, settings),
            timers: Timers::default(),
            armed: Timestamp::NEVER,
        };
        let place = Some(resource.place);
        let before = self.records.insert(id, resource);
        self.index_place(id, before.map(|it| it.place), place);
        turn.report.touch(id);
        self.publish_state(id);
    }

    /// Updates a record from the model. A change of SeparateMonitor applies at the next Online.
    pub(crate) fn refresh_resource(&mut self, turn: &Turn<'_, '_>, id: ResourceId) {
        let model = turn.model;
        let (Some(resource), Some(settings)) =
            (self.records.get_mut(&id), model.resources.get(&id))
        else {
            return;
        };
        // The update that gives a resource another group may also bring it online.
        resource.wanted |= resource.group != settings.group && model.is_kept_online(id);
        resource.group = settings.group;
        resource.intervals = model.intervals(settings, turn.defaults);
        resource.deadlock_timeout = longest_call(model, settings);
    }

    /// Assigns a resource its host before it comes online, and closes its instance in a previous
    /// host.
    pub(crate) fn place_resource(&mut self, turn: &mut Turn<'_, '_>, id: ResourceId) {
        let (Some(resource), Some(settings)) =
            (self.records.get_mut(&id), turn.model.resources.get(&id))
        else {
            return;
        };
        let generation = turn.middle().settings.generation;
        let is_core = settings.group == CORE_GROUP && generation.has(Feature::CoreResourceHost);
        let place = match place(id, settings, resource.isolated) {
            Place::Host(SHARED_HOST) if is_core => Place::Host(CORE_HOST),
            other => other,
        };
        let before = std::mem::replace(&mut resource.place, place);
        self.index_place(id, Some(before), Some(place));
        if let Place::Host(host) = before
            && before != place
        {
            self.close(turn, id, host);
        }
    }

    /// Removes a resource's record.
    pub(crate) fn remove_resource(&mut self, turn: &mut Turn<'_, '_>, id: ResourceId) {
        if let Some(mut resource) = self.records.remove(&id) {
            turn.deadlines
                .arm(Due::Resource(id), &mut resource.armed, None);
            self.index_place(id, Some(resource.place), None);
            self.publish_state(id);
        }
    }

    /// Updates [`Self::on_disks`] after the place of a record has changed.
    fn index_place(&mut self, id: ResourceId, before: Option<Place>, after: Option<Place>) {
        if let Some(Place::Disk(disk)) = before {
            self.on_disks.remove(&(disk, id));
        }
        if let Some(Place::Disk(disk)) = after {
            self.on_disks.insert((disk, id));
        }
    }

    /// Updates the deadline index from a resource's timers.
    pub(crate) fn arm_resource(&mut self, turn: &mut Turn<'_, '_>, id: ResourceId) {
        if let Some(resource) = self.records.get_mut(&id) {
            let at = resource.timers.deadline();
            turn.deadlines
                .arm(Due::Resource(id), &mut resource.armed, at);
        }
    }

    /// Moves a resource along an edge of the state table; notices, timers and reports follow.
    ///
    /// # Panics
    /// When the table has no such edge: a bug of the caller.
    pub(crate) fn transition(
        &mut self,
        turn: &mut Turn<'_, '_>,
        groups: &mut Groups,
        id: ResourceId,
        cause: Cause,
    ) {
        let why = self.cause_of(groups, id, cause);
        let timeout = pending_timeout(turn, id);
        let Some(resource) = self.records.get_mut(&id) else {
            return;
        };
        let from = resource.state;
        let Some(to) = state::next(from, cause) else {
            unreachable!("resource {id} is {from} and cannot take {cause:?}");
        };
        resource.state = to;
        resource.phase = Phase::Begin;
        resource.polls = PollsDue::default();
        resource.watched = false;
        resource.unreadable = false;
        resource.checkpoints = Restoring::default();
        resource.maintenance &= to == ResourceState::Online;
        for timer in [Timer::LooksAlive, Timer::IsAlive, Timer::Pending] {
            resource.clear(timer);
        }
        let now = turn.now();
        match to {
            ResourceState::OnlinePending | ResourceState::OfflinePending => {
                resource.set(Timer::Pending, now + timeout);
            }
            ResourceState::Online => {
                resource.last_try = false;
                resource.clear(Timer::Retry);
                resource.set(
                    Timer::LooksAlive,
                    now + resource.intervals.looks_alive_interval,
                );
                resource.set(Timer::IsAlive, now + resource.intervals.is_alive_interval);
            }
            ResourceState::Offline => {
                resource.clear(Timer::Restart);
                resource.clear(Timer::Retry);
            }
            ResourceState::Failed => resource.held = true,
        }
        let group = resource.group;
        turn.notice(Notice::ResourceState {
            resource: id,
            from,
            to,
            cause: why,
        });
        self.note_change(turn, groups, id, group);
        if matches!(to, ResourceState::Offline | ResourceState::Failed) {
            groups.end_maintenance(turn, id);
        }
    }

    /// Follows up a state change: updates the deadline, reports and publishes the state, and marks
    /// the group for settling.
    fn note_change(
        &mut self,
        turn: &mut Turn<'_, '_>,
        groups: &mut Groups,
        id: ResourceId,
        group: GroupId,
    ) {
        self.arm_resource(turn, id);
        turn.report.touch(id);
        groups.unsettled.insert(group);
        self.publish_state(id);
    }

    fn publish_state(&mut self, id: ResourceId) {
        match self.records.get(&id) {
            Some(record) => self.running.insert(id, record.state),
            None => self.running.remove(&id),
        };
        self.changed = true;
    }

    fn cause_of(&self, groups: &Groups, id: ResourceId, cause: Cause) -> StateChangeCause {
        let group = self
            .records
            .get(&id)
            .and_then(|resource| groups.records.get(&resource.group));
        match (cause, group) {
            (Cause::Broke, _) => StateChangeCause::Failover,
            // The cause of the group's arrival does not apply to a resource that goes offline
            // later.
            (Cause::OfflineBegun | Cause::WentOffline, Some(group)) if group.leaving.is_none() => {
                StateChangeCause::Unknown
            }
            (_, Some(group)) => group.cause(),
            (_, None) => StateChangeCause::Unknown,
        }
    }
}
