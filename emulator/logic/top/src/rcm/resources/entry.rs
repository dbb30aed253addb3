//! Calls the entry points of resources: one at a time per resource, except for Terminate.
//!
//! Facts: reference sections 1.1 (PendingTimeout bounds the gap between status reports and ends in
//! Terminate), 1.2, 1.4 and 13 (only DeadlockTimeout applies to a call that does not return;
//! PendingTimeout counts from the result "pending"). A Physical Disk comes online by arbitration
//! and goes offline by releasing its reservation; a File Share Witness does so with its lock.

use base::{CallId, EntryName, NetworkId, Notice, ResourceEvent, ResourceId, ResourceState};

use super::hosts;
use super::names::with_node_addresses;
use super::resource::{Call, Phase, Place, Resource, Restoring, Timer};
use super::state::Cause;
use crate::api::private;
use crate::rcm::groups::Groups;
use crate::rcm::groups::subnet::{alternatives, is_not_for_clients};
use crate::rcm::model::{Model, ResourceSettings};
use crate::rcm::resources::Resources;
use crate::rcm::resources::events::log_event;
use crate::rcm::storage::devices;
use crate::rcm::turn::Turn;
use crate::rcm::{EntryPoint, EntryResult, HostCommand, Output};
use crate::restype::{self, Checks, ResourceKind, ResourceParameters, ResourceSpec};

impl Resources {
    /// Handles the timers of a resource that have expired.
    pub(crate) fn resource_due(
        &mut self,
        turn: &mut Turn<'_, '_>,
        groups: &mut Groups,
        id: ResourceId,
    ) {
        let now = turn.now();
        while let Some(timer) = self.records.get_mut(&id).and_then(|r| r.pop_due(now)) {
            match timer {
                Timer::LooksAlive | Timer::IsAlive => self.poll_due(turn, groups, id, timer),
                Timer::Pending => self.pending_timed_out(turn, groups, id),
                Timer::Call | Timer::Terminate => self.call_timed_out(turn, groups, id, timer),
                Timer::Delay => self.resume_device(turn, groups, id),
                Timer::Restart => self.allow_start(groups, id),
                Timer::Retry => self.retry(turn, groups, id),
            }
        }
        self.arm_resource(turn, id);
    }

    /// Calls the next entry point of a resource, if one is due and no other call blocks it.
    pub(crate) fn call_next(
        &mut self,
        turn: &mut Turn<'_, '_>,
        groups: &mut Groups,
        id: ResourceId,
    ) {
        let Some(resource) = self.records.get(&id) else {
            return;
        };
        let opening = matches!(
            resource.call,
            Some(Call {
                entry: EntryName::Open,
                ..
            })
        );
        if resource.terminate && resource.terminating.is_none() && !opening {
            self.call_terminate(turn, groups, id);
            return;
        }
        if resource.call.is_some() || resource.terminating.is_some() || resource.terminate {
            return;
        }
        match (resource.state, resource.phase) {
            (ResourceState::OnlinePending, Phase::Begin) => self.begin_online(turn, groups, id),
            (ResourceState::OfflinePending, Phase::Begin) => self.begin_offline(turn, groups, id),
            _ if resource.control.is_some() => self.call_control(turn, id),
            (ResourceState::Online, _) => self.poll_next(turn, groups, id),
            _ => {}
        }
    }

    fn begin_online(&mut self, turn: &mut Turn<'_, '_>, groups: &mut Groups, id: ResourceId) {
        if self.refuses_script(turn, groups, id) {
            return;
        }
        let interface_is_down = self.networks.interface_is_down(turn.model, id);
        let clients_are_out = is_not_for_clients(turn, id);
        let Some(resource) = self.records.get_mut(&id) else {
            return;
        };
        match resource.place {
            Place::Disk(_) | Place::Share => self.call_device(turn, groups, id, EntryName::Online),
            Place::Host(_) if clients_are_out => {
                log_event(turn, id, ResourceEvent::NetworkNotForClients);
                self.fail(turn, groups, id);
            }
            Place::Host(_) if interface_is_down => self.fail(turn, groups, id),
            Place::Host(host) => {
                if self.host_runs(turn, host) {
                    self.begin_in_host(turn, id, host);
                }
            }
        }
    }

    fn begin_in_host(&mut self, turn: &mut Turn<'_, '_>, id: ResourceId, host: base::HostId) {
        let Some(spec) = self.spec(turn, id) else {
            return;
        };
        let record = self.hosts.entry(host).or_default();
        if record.standby.opening.is_some() {
            // The plug-in is already being opened in advance. Online follows when that Open
            // returns.
        } else if record.opened.insert(id) {
            self.call(turn, id, EntryPoint::Open(spec));
        } else if self.restore(turn, id, host) {
            // Online follows when the checkpoints are in place.
        } else {
            self.call(turn, id, EntryPoint::Online(spec));
        }
    }

    /// Requests the restore of a resource's checkpoints. Returns whether Online must wait for it.
    fn restore(&mut self, turn: &mut Turn<'_, '_>, id: ResourceId, host: base::HostId) -> bool {
        let keys = turn
            .model
            .resources
            .get(&id)
            .map(|it| it.checkpoints.clone());
        let keys = keys.unwrap_or_default();
        let Some(record) = self.records.get_mut(&id).filter(|_| !keys.is_empty()) else {
            return false;
        };
        if record.checkpoints == Restoring::Wanted {
            record.checkpoints = Restoring::Asked;
            let resource = id;
            turn.emit(Output::Restore {
                resource,
                host,
                keys,
            });
        }
        record.checkpoints == Restoring::Asked
    }

    /// Continues bringing a resource online after its checkpoints are restored.
    pub(crate) fn restored(
        &mut self,
        turn: &mut Turn<'_, '_>,
        groups: &mut Groups,
        id: ResourceId,
    ) {
        if let Some(record) = self.records.get_mut(&id)
            && record.checkpoints == Restoring::Asked
        {
            record.checkpoints = Restoring::Done;
            self.call_next(turn, groups, id);
        }
    }

    /// Returns what Open and Online pass to the host: the resource's settings, completed from its
    /// online providers, or from all direct providers for a name with RegisterAllProvidersIP.
    pub(crate) fn spec(&self, turn: &Turn<'_, '_>, id: ResourceId) -> Option<ResourceSpec> {
        let settings = turn.model.resources.get(&id)?;
        let shown = match settings.parameters.publishes_all() {
            true => settings.dependencies.providers().collect(),
            false => self.online_providers(turn.model, id),
        };
        let providers: Vec<&ResourceParameters> = shown
            .iter()
            .filter_map(|provider| turn.model.resources.get(provider))
            .map(|provider| &provider.parameters)
            .collect();
        let mut parameters = restype::at_online(&settings.parameters, &providers);
        let netbios = has_netbios(turn, id) || shown.iter().any(|it| has_netbios(turn, *it));
        if let ResourceParameters::NetworkName { settings, .. } = &mut parameters {
            settings.netbios = netbios;
            settings.alternatives = alternatives(turn.model, id);
        }
        let generation = turn.middle().settings.generation;
        let swapped = turn.model.cluster.swapped_checks;
        Some(ResourceSpec {
            name: settings.name.clone(),
            checks: Checks::of(&parameters, generation, netbios, swapped),
            parameters: with_node_addresses(turn, id, parameters),
        })
    }

    fn begin_offline(&mut self, turn: &mut Turn<'_, '_>, groups: &mut Groups, id: ResourceId) {
        match self.records.get(&id).map(|it| it.place) {
            Some(Place::Host(_)) => self.call(turn, id, EntryPoint::Offline),
            Some(Place::Disk(_) | Place::Share) => {
                self.call_device(turn, groups, id, EntryName::Offline)
            }
            None => {}
        }
    }

    /// Sends an entry point to a resource's host.
    pub(crate) fn call(
        &mut self,
        turn: &mut Turn<'_, '_>,
        resource: ResourceId,
        point: EntryPoint,
    ) {
        let call = self.begin_call(turn, resource, point.name());
        if let Some(Place::Host(host)) = self.records.get(&resource).map(|it| it.place) {
            log_call(turn, resource, host, point.name());
            let command = HostCommand::Call {
                call,
                resource,
                entry: point,
            };
            turn.emit(Output::Host { host, command });
        }
    }

    /// Records a call as in flight and starts its deadlock timer.
    pub(crate) fn begin_call(
        &mut self,
        turn: &mut Turn<'_, '_>,
        resource: ResourceId,
        entry: EntryName,
    ) -> CallId {
        let call = self.next_call();
        let now = turn.now();
        let Some(record) = self.records.get_mut(&resource) else {
            return call;
        };
        record.call = Some(Call {
            id: call,
            entry,
            since: now,
        });
        let changes_state = matches!(entry, EntryName::Online | EntryName::Offline);
        if let Some(timeout) = record.deadlock_timeout {
            record.set(Timer::Call, now + timeout);
            if changes_state || entry == EntryName::Open {
                record.clear(Timer::Pending);
            }
        }
        if changes_state {
            record.phase = Phase::Called;
        }
        self.arm_resource(turn, resource);
        call
    }

    pub(crate) fn next_call(&mut self) -> CallId {
        self.calls += 1;
        CallId(self.calls)
    }

    /// Terminates a resource, at once or as soon as its Open has returned.
    pub(crate) fn terminate(
        &mut self,
        turn: &mut Turn<'_, '_>,
        groups: &mut Groups,
        id: ResourceId,
    ) {
        if let Some(resource) = self.records.get_mut(&id) {
            resource.terminate = true;
            self.call_next(turn, groups, id);
        }
    }

    fn call_terminate(&mut self, turn: &mut Turn<'_, '_>, groups: &mut Groups, id: ResourceId) {
        let call = self.next_call();
        let now = turn.now();
        let entry = EntryName::Terminate;
        let Some(resource) = self.records.get_mut(&id) else {
            return;
        };
        resource.terminate = false;
        let is_stuck = self.faults.is_stuck(id);
        if resource.is_delayed && !is_stuck {
            resource.forget_call();
        }
        match resource.place {
            Place::Host(host) if !is_open(&self.hosts, host, id) => {
                self.terminated(turn, groups, id);
                return;
            }
            Place::Host(host) => {
                log_call(turn, id, host, entry);
                let command = HostCommand::Call {
                    call,
                    resource: id,
                    entry: EntryPoint::Terminate,
                };
                turn.emit(Output::Host { host, command });
            }
            Place::Disk(_) | Place::Share if is_stuck => {}
            place @ Place::Disk(_) => devices::release(turn, place),
            Place::Share => {
                devices::release(turn, Place::Share);
                self.terminated(turn, groups, id);
                return;
            }
        }
        resource.terminating = Some(Call {
            id: call,
            entry,
            since: now,
        });
        if let Some(timeout) = resource.deadlock_timeout {
            resource.set(Timer::Terminate, now + timeout);
        }
        self.arm_resource(turn, id);
    }

    /// Handles the end of Terminate: the resource is down.
    pub(crate) fn terminated(
        &mut self,
        turn: &mut Turn<'_, '_>,
        groups: &mut Groups,
        id: ResourceId,
    ) {
        let Some(resource) = self.records.get_mut(&id) else {
            return;
        };
        resource.terminating = None;
        resource.clear(Timer::Terminate);
        groups.unsettled.insert(resource.group);
        if resource.state == ResourceState::OfflinePending {
            self.transition(turn, groups, id, Cause::WentOffline);
        } else {
            self.arm_resource(turn, id);
        }
    }

    /// Handles the result of an entry point. Results of calls that are not in flight are ignored.
    pub(crate) fn returned(
        &mut self,
        turn: &mut Turn<'_, '_>,
        groups: &mut Groups,
        id: ResourceId,
        call: CallId,
        result: EntryResult,
    ) {
        let Some(resource) = self.records.get_mut(&id) else {
            return;
        };
        let place = resource.place;
        if resource.terminating.is_some_and(|known| known.id == call) {
            log_return(turn, id, place, EntryName::Terminate, result);
            self.terminated(turn, groups, id);
            self.call_next(turn, groups, id);
            return;
        }
        let Some(done) = resource.call.filter(|known| known.id == call) else {
            return;
        };
        resource.forget_call();
        log_return(turn, id, place, done.entry, result);
        self.await_status(turn, id);
        match done.entry {
            EntryName::Open => self.opened_instance(turn, groups, id, result),
            EntryName::Online | EntryName::Offline => {
                self.handle_progress(turn, groups, id, result)
            }
            EntryName::LooksAlive | EntryName::IsAlive => {
                self.answered(turn, groups, id, done.entry, result);
            }
            EntryName::ResourceControl | EntryName::ResourceTypeControl => {
                self.controlled(turn, groups, id, result, Vec::new());
            }
            // These results need no handling here.
            EntryName::Close | EntryName::Terminate | EntryName::Arbitrate | EntryName::Release => {
            }
        }
        self.call_ended(turn, groups, id);
    }

    /// Continues after a call. A move or restart of the group may have waited only for this call.
    pub(crate) fn call_ended(
        &mut self,
        turn: &mut Turn<'_, '_>,
        groups: &mut Groups,
        id: ResourceId,
    ) {
        if let Some(resource) = self.records.get(&id)
            && resource.is_down()
        {
            groups.unsettled.insert(resource.group);
        }
        self.arm_resource(turn, id);
        self.call_next(turn, groups, id);
    }

    fn opened_instance(
        &mut self,
        turn: &mut Turn<'_, '_>,
        groups: &mut Groups,
        id: ResourceId,
        result: EntryResult,
    ) {
        if let EntryResult::Failure { .. } = result {
            if let Some(Resource {
                place: Place::Host(host),
                ..
            }) = self.records.get(&id)
            {
                self.hosts.entry(*host).or_default().opened.remove(&id);
            }
            if self.state_of(id) == ResourceState::OnlinePending {
                self.fail(turn, groups, id);
            }
        }
    }

    /// Marks a resource as failed and terminates it (reference section 1.2).
    pub(crate) fn fail(&mut self, turn: &mut Turn<'_, '_>, groups: &mut Groups, id: ResourceId) {
        self.mark_failed(turn, groups, id);
        self.terminate(turn, groups, id);
    }

    /// Marks a resource as failed without terminating it, and applies its restart policy.
    pub(crate) fn mark_failed(
        &mut self,
        turn: &mut Turn<'_, '_>,
        groups: &mut Groups,
        id: ResourceId,
    ) {
        self.transition(turn, groups, id, Cause::Broke);
        self.apply_policy(turn, groups, id);
    }

    /// Takes a running or starting resource offline with Terminate instead of Offline.
    pub(crate) fn abort(&mut self, turn: &mut Turn<'_, '_>, groups: &mut Groups, id: ResourceId) {
        self.transition(turn, groups, id, Cause::OfflineBegun);
        self.terminate(turn, groups, id);
    }
}

/// Returns whether a resource is an IP address that binds NetBIOS over TCP/IP (NetBT).
fn has_netbios(turn: &Turn<'_, '_>, id: ResourceId) -> bool {
    let kind = turn.model.resources.get(&id).map(ResourceSettings::kind);
    let facts = turn.middle();
    let key = format!("{}\\{}", ResourceSettings::key(id), private::SUBKEY);
    let enabled = facts.hive.dword(&key, "EnableNetBIOS");
    let binds = restype::binds_netbios(enabled, facts.settings.generation);
    kind == Some(ResourceKind::IpAddress) && binds
}

/// Returns the network of an address resource.
pub(crate) fn network_of(model: &Model, id: ResourceId) -> Option<NetworkId> {
    match model.resources.get(&id)?.parameters {
        ResourceParameters::IpAddress { network, .. }
        | ResourceParameters::Ipv6Address { network, .. } => Some(network),
        _ => None,
    }
}

/// Logs the call of an entry point, unless it is a health check.
pub(crate) fn log_call(
    turn: &mut Turn<'_, '_>,
    resource: ResourceId,
    host: base::HostId,
    entry: EntryName,
) {
    if !entry.is_check() {
        turn.notice(Notice::EntryPointCalled {
            resource,
            host,
            entry,
        });
    }
}

pub(crate) fn log_return(
    turn: &mut Turn<'_, '_>,
    resource: ResourceId,
    place: Place,
    entry: EntryName,
    result: EntryResult,
) {
    if let Place::Host(host) = place
        && !entry.is_check()
    {
        turn.notice(Notice::EntryPointReturned {
            resource,
            host,
            entry,
            result,
        });
    }
}

fn is_open(records: &hosts::Hosts, host: base::HostId, id: ResourceId) -> bool {
    records
        .get(&host)
        .is_some_and(|record| record.opened.contains(&id))
}
