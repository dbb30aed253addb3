//! Keeps plug-ins (programs that implement entry points) and resource DLLs open on every possible
//! owner, so that each is notified of changes of virtual servers (network names with their groups).
//!
//! Clauses: PLUG-3. A host is a resource host: the process in which resources run. A host that ends
//! is started again by the next view, change of configuration or notification. An Open that fails
//! is repeated only when the resource is to come online here.

use std::collections::{BTreeSet, VecDeque};

use base::limits::RESOURCES_MAX;
use base::{CallId, EntryName, HostId, ResourceId};

use super::entry::{log_call, log_return};
use super::resource::{Place, own_host};
use crate::rcm::groups::Groups;
use crate::rcm::resources::Resources;
use crate::rcm::turn::Turn;
use crate::rcm::{EntryPoint, EntryResult, HostCommand, Output, VirtualServer};

/// The state of a plug-in's host before its resource comes online.
#[derive(Clone, Debug, Default)]
pub(crate) struct Standby {
    /// The call of Open that has not returned.
    pub opening: Option<CallId>,
    was_opened: bool,
    /// Notifications that wait for the host to start.
    unsent: VecDeque<VirtualServer>,
}

impl Resources {
    /// Opens the plug-ins that this node may own, and closes those that it may own no longer.
    pub(crate) fn review_plug_ins(&mut self, turn: &mut Turn<'_, '_>) {
        let me = turn.me();
        let possible = turn.model.resources.iter().filter(|(id, it)| {
            let may_own = || it.possible_owners.is_none_or(|owners| owners.contains(me));
            it.parameters.is_plug_in() && (may_own() || self.records.contains_key(id))
        });
        let now: BTreeSet<ResourceId> = possible.map(|(id, _)| *id).collect();
        let before = std::mem::replace(&mut self.plug_ins, now.clone());
        for id in before.difference(&now) {
            self.close(turn, *id, own_host(*id));
            self.hosts.entry(own_host(*id)).or_default().standby = Standby::default();
        }
        for id in now {
            self.stand_by(turn, id);
        }
    }

    /// Notifies every plug-in that this node may own of a change of a virtual server.
    pub(crate) fn notify_plug_ins(&mut self, turn: &mut Turn<'_, '_>, server: &VirtualServer) {
        for id in self.plug_ins.clone() {
            let unsent = &mut self.hosts.entry(own_host(id)).or_default().standby.unsent;
            if unsent.len() >= RESOURCES_MAX {
                unsent.pop_front();
            }
            unsent.push_back(server.clone());
            self.stand_by(turn, id);
        }
    }

    /// Opens the plug-in of a host that has just started, if the host has one.
    pub(crate) fn stand_by_in(&mut self, turn: &mut Turn<'_, '_>, host: HostId) {
        if let Some(id) = self.plug_ins.iter().find(|it| own_host(**it) == host) {
            self.stand_by(turn, *id);
        }
    }

    /// Returns whether a call is the Open by which a host opens its plug-in in advance (on
    /// standby).
    pub(crate) fn is_standby_open(&self, host: HostId, call: CallId) -> bool {
        self.hosts
            .get(&host)
            .is_some_and(|it| it.standby.opening == Some(call))
    }

    /// Handles the result of an Open that was called in advance. An Online may have waited for it.
    pub(crate) fn standby_opened(
        &mut self,
        turn: &mut Turn<'_, '_>,
        groups: &mut Groups,
        id: ResourceId,
        result: EntryResult,
    ) {
        let record = self.hosts.entry(own_host(id)).or_default();
        record.standby.opening = None;
        if let EntryResult::Failure { .. } = result {
            record.opened.remove(&id);
        }
        log_return(turn, id, Place::Host(own_host(id)), EntryName::Open, result);
        self.call_next(turn, groups, id);
    }

    fn stand_by(&mut self, turn: &mut Turn<'_, '_>, resource: ResourceId) {
        let host = own_host(resource);
        if !self.host_runs(turn, host) {
            return;
        }
        let record = self.hosts.entry(host).or_default();
        let is_first = !std::mem::replace(&mut record.standby.was_opened, true);
        let opens = is_first && record.opened.insert(resource);
        let mut unsent = std::mem::take(&mut record.standby.unsent);
        if !record.opened.contains(&resource) {
            unsent.clear();
        }
        if opens && let Some(spec) = self.spec(turn, resource) {
            let call = self.next_call();
            let entry = EntryPoint::Open(spec);
            self.hosts.entry(host).or_default().standby.opening = Some(call);
            log_call(turn, resource, host, EntryName::Open);
            let command = HostCommand::Call {
                call,
                resource,
                entry,
            };
            turn.emit(Output::Host { host, command });
        }
        for command in unsent.into_iter().map(HostCommand::VirtualServer) {
            turn.emit(Output::Host { host, command });
        }
    }
}
