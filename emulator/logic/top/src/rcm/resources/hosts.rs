//! The resource host processes (hosts) of this node: started when first needed, killed when they
//! hang.
//!
//! Facts: reference sections 1.1 (one monitor per node, SeparateMonitor) and 1.5: a call that does
//! not return kills its host, and every resource in that host restarts. The resource that hung then
//! moves to a host of its own, which is this project's behaviour and has no source.

use std::collections::{BTreeMap, BTreeSet};

use base::{CallId, EntryName, HostId, Notice, ResourceId, ResourceState};

use super::entry::log_call;
use super::names::name_cleaned_up;
use super::resource::{Phase, Place, Timer, device_host};
use super::standby::Standby;
use super::state::Cause;
use crate::rcm::groups::Groups;
use crate::rcm::model::Model;
use crate::rcm::requests::dlls::{Caller, dll_request};
use crate::rcm::resources::Resources;
use crate::rcm::turn::Turn;
use crate::rcm::{EntryPoint, HostCommand, HostReport, Output};
use crate::restype::ResourceSpec;

/// The state of a host process.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default)]
pub(crate) enum HostState {
    /// It is not running.
    #[default]
    Stopped,
    /// It was asked to start.
    Starting,
    /// It accepts calls.
    Running,
    /// It is being killed.
    Dying,
}

/// One host process.
#[derive(Clone, Debug, Default)]
pub(crate) struct Host {
    pub state: HostState,
    /// The resources that are open in this run of the process.
    pub opened: BTreeSet<ResourceId>,
    /// The Generic Script resources that this host refuses to run, because one of their calls has
    /// timed out.
    pub refused: BTreeSet<ResourceId>,
    /// Deleted network names, whose entries in Active Directory and DNS are cleaned up once the
    /// process runs.
    pub deleted: Vec<(ResourceId, ResourceSpec)>,
    /// The clean-up calls in flight.
    pub cleaning: BTreeSet<CallId>,
    pub standby: Standby,
}

/// All host processes by number.
pub(crate) type Hosts = BTreeMap<HostId, Host>;

impl Resources {
    /// Returns whether a host accepts calls, and starts it if it is stopped.
    pub(crate) fn host_runs(&mut self, turn: &mut Turn<'_, '_>, host: HostId) -> bool {
        let record = self.hosts.entry(host).or_default();
        if record.state == HostState::Stopped {
            record.state = HostState::Starting;
            let command = HostCommand::Start;
            turn.emit(Output::Host { host, command });
        }
        record.state == HostState::Running
    }

    /// Handles a host's report.
    pub(crate) fn host_report(
        &mut self,
        turn: &mut Turn<'_, '_>,
        groups: &mut Groups,
        host: HostId,
        report: HostReport,
    ) {
        let cleaned = self.ends_cleaning(host, &report);
        match report {
            HostReport::Started => self.host_started(turn, groups, host),
            HostReport::Controlled {
                resource, output, ..
            } if cleaned => name_cleaned_up(turn, resource, &output),
            HostReport::Returned { .. } if cleaned => {}
            HostReport::Returned {
                call,
                resource,
                result,
            } if self.is_standby_open(host, call) => {
                self.standby_opened(turn, groups, resource, result)
            }
            HostReport::DllRequest {
                resource,
                ticket,
                request,
            } => dll_request(turn, groups, Caller { host, ticket }, resource, &request),
            HostReport::DllLogged {
                resource,
                level,
                text,
            } => turn.notice(Notice::DllLogged {
                resource,
                level,
                text,
            }),
            HostReport::Returned {
                call,
                resource,
                result,
            } => self.returned(turn, groups, resource, call, result),
            HostReport::Status { resource, result } => self.status(turn, groups, resource, result),
            HostReport::Controlled {
                call,
                resource,
                output,
            } => self.control_returned(turn, groups, resource, call, output),
            // The checkpoint manager handles these reports.
            HostReport::Restored { .. } | HostReport::Saved { .. } => {}
            HostReport::Signalled { resource } => self.signalled(turn, groups, resource),
            HostReport::Name { resource, report } => self.name_reported(turn, resource, &report),
            HostReport::Exited => self.host_exited(turn, groups, host),
        }
    }

    fn host_started(&mut self, turn: &mut Turn<'_, '_>, groups: &mut Groups, host: HostId) {
        let Some(record) = self.hosts.get_mut(&host) else {
            return;
        };
        if record.state == HostState::Starting {
            record.state = HostState::Running;
            turn.notice(Notice::HostStarted { host });
            self.clean_up_names(turn, host);
            for id in self.resources_in(host) {
                self.call_next(turn, groups, id);
            }
            self.stand_by_in(turn, host);
        }
    }

    /// Handles the end of a host process: its resources have ended too, and the restart policy
    /// applies to each. A host with stuck I/O counts as ended only when the I/O completes.
    pub(crate) fn host_exited(
        &mut self,
        turn: &mut Turn<'_, '_>,
        groups: &mut Groups,
        host: HostId,
    ) {
        let mut resources = self.resources_in(host).into_iter();
        let is_blocked = resources.any(|id| self.blocks_host(turn, id));
        let Some(record) = self.hosts.get_mut(&host) else {
            return;
        };
        if is_blocked {
            record.state = HostState::Dying;
            return;
        }
        let killed = record.state == HostState::Dying;
        *record = Host::default();
        turn.notice(Notice::HostExited { host });
        for id in self.resources_in(host) {
            self.resource_lost_host(turn, groups, id, killed);
        }
    }

    /// Handles the loss of a resource's host. A resource that was only waiting for a killed host to
    /// end starts a new host instead of failing.
    fn resource_lost_host(
        &mut self,
        turn: &mut Turn<'_, '_>,
        groups: &mut Groups,
        id: ResourceId,
        killed: bool,
    ) {
        let waited = self.records.get(&id).is_some_and(|resource| {
            resource.state == ResourceState::OnlinePending
                && resource.phase == Phase::Begin
                && resource.call.is_none()
        });
        if waited && killed {
            self.call_next(turn, groups, id);
        } else {
            self.lose_host(turn, groups, id);
        }
    }

    pub(crate) fn lose_host(
        &mut self,
        turn: &mut Turn<'_, '_>,
        groups: &mut Groups,
        id: ResourceId,
    ) {
        let Some(resource) = self.records.get_mut(&id) else {
            return;
        };
        resource.forget_calls();
        let group = resource.group;
        let state = resource.state;
        groups.unsettled.insert(group);
        self.control_lost(turn, groups, id);
        match state {
            ResourceState::Online | ResourceState::OnlinePending => {
                self.mark_failed(turn, groups, id)
            }
            ResourceState::OfflinePending => self.transition(turn, groups, id, Cause::WentOffline),
            ResourceState::Offline | ResourceState::Failed => self.arm_resource(turn, id),
        }
    }

    /// Handles an entry point that did not return in time (event 1230), normally by killing its
    /// host.
    pub(crate) fn call_timed_out(
        &mut self,
        turn: &mut Turn<'_, '_>,
        groups: &mut Groups,
        id: ResourceId,
        timer: Timer,
    ) {
        if self.give_up_script(turn, groups, id) {
            return;
        }
        self.log_type_control_timeout(turn, id);
        let isolates = self.may_isolate(turn.model, id);
        let Some(resource) = self.records.get_mut(&id) else {
            return;
        };
        let overdue = match timer {
            Timer::Terminate => resource.terminating,
            _ => resource.call,
        };
        // A host that is being ended answers no call, through no fault of this resource.
        let is_culprit = !self.faults.is_blocked(resource.place);
        if let Some(call) = overdue.filter(|_| is_culprit) {
            turn.notice(Notice::EntryPointTimedOut {
                resource: id,
                entry: call.entry,
                waited: turn.now().since(call.since),
            });
        }
        resource.clear(Timer::Call);
        resource.clear(Timer::Terminate);
        // A node that stops shortens its timeouts, and must keep its witness until it has stopped.
        let is_deadlock = overdue
            .zip(resource.deadlock_timeout)
            .is_some_and(|(call, timeout)| is_culprit && turn.now().since(call.since) >= timeout);
        let (host, is_device) = match resource.place {
            Place::Host(host) => (host, false),
            Place::Disk(_) | Place::Share => (device_host(turn, id, resource), true),
        };
        resource.isolated |= isolates && is_culprit;
        let is_blocked = is_device && self.blocks_host(turn, id);
        if !is_device {
            self.kill_host(turn, host);
        } else if !is_blocked {
            self.abandon_device_call(turn, groups, id);
        }
        if is_deadlock && !is_blocked {
            self.end_deadlocked_host(turn, groups, host, id);
        }
        self.await_status(turn, id);
    }

    /// Ends the host of a resource that has deadlocked, with the disks and the witness in it.
    fn end_deadlocked_host(
        &mut self,
        turn: &mut Turn<'_, '_>,
        groups: &mut Groups,
        host: HostId,
        culprit: ResourceId,
    ) {
        let devices = self.records.iter().filter(|(id, it)| {
            **id != culprit
                && !matches!(it.place, Place::Host(_))
                && device_host(turn, **id, it) == host
        });
        for id in Vec::from_iter(devices.map(|(id, _)| *id)) {
            let state = self.state_of(id);
            if matches!(state, ResourceState::Online | ResourceState::OnlinePending) {
                self.fail(turn, groups, id);
            }
        }
        match self.hosts.get(&host).map(|it| it.state) {
            None | Some(HostState::Stopped) => turn.notice(Notice::HostExited { host }),
            Some(_) => self.kill_host(turn, host),
        }
    }

    /// Returns whether a resource that hung may get its own host, within its type's
    /// MaximumMonitors.
    fn may_isolate(&self, model: &Model, id: ResourceId) -> bool {
        let kind = |id: &ResourceId| model.resources.get(id).map(|it| it.type_name());
        let has_own = self.records.iter().filter(|(_, it)| it.isolated);
        let count = has_own.filter(|(it, _)| kind(it) == kind(&id)).count();
        let most = self
            .records
            .get(&id)
            .map(|it| it.intervals.maximum_monitors);
        most.is_some_and(|most| u32::try_from(count).is_ok_and(|count| count < most))
    }

    fn kill_host(&mut self, turn: &mut Turn<'_, '_>, host: HostId) {
        let record = self.hosts.entry(host).or_default();
        if matches!(record.state, HostState::Starting | HostState::Running) {
            record.state = HostState::Dying;
            let command = HostCommand::Kill;
            turn.emit(Output::Host { host, command });
        }
    }

    /// Kills a host that has not finished starting, so that the next attempt starts a new host.
    pub(crate) fn kill_if_starting(&mut self, turn: &mut Turn<'_, '_>, host: HostId) {
        let is_starting =
            |it: &Host| it.state == HostState::Starting || it.standby.opening.is_some();
        if self.hosts.get(&host).is_some_and(is_starting) {
            self.kill_host(turn, host);
        }
    }

    /// Removes a resource's instance from a host. Nothing waits for the answer.
    pub(crate) fn close(&mut self, turn: &mut Turn<'_, '_>, resource: ResourceId, host: HostId) {
        let Some(record) = self.hosts.get_mut(&host) else {
            return;
        };
        if record.opened.remove(&resource) {
            log_call(turn, resource, host, EntryName::Close);
            let command = HostCommand::Call {
                call: self.next_call(),
                resource,
                entry: EntryPoint::Close,
            };
            turn.emit(Output::Host { host, command });
        }
    }

    fn resources_in(&self, host: HostId) -> Vec<ResourceId> {
        self.records
            .iter()
            .filter(|(_, resource)| resource.place == Place::Host(host))
            .map(|(id, _)| *id)
            .collect()
    }
}
