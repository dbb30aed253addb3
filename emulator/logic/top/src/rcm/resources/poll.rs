//! Schedules LooksAlive and IsAlive, and handles their results.
//!
//! Facts: reference sections 1.1, 1.2 and 2. A failed LooksAlive only triggers IsAlive; a failed
//! IsAlive fails and terminates the resource; each interval is counted from the start of the
//! previous call; leaving Online cancels both. A poll changes only its resource and the deadlines.
//! An IP address whose interface was declared failed fails without a call to its host: at its next
//! LooksAlive up to 2012, immediately from 2012 R2 on (section 13).

use base::{EntryName, Feature, NetworkId, Notice, ResourceId, ResourceState};

use super::resource::{Place, Timer};
use crate::rcm::groups::Groups;
use crate::rcm::model::{Model, TypeSettings};
use crate::rcm::resources::Resources;
use crate::rcm::resources::entry::network_of;
use crate::rcm::resources::events::log_unhealthy;
use crate::rcm::turn::Turn;
use crate::rcm::{EntryPoint, EntryResult};
use crate::restype::ResourceKind;

impl Resources {
    /// Handles an expired poll timer. The check waits while another call is in flight.
    pub(crate) fn poll_due(
        &mut self,
        turn: &mut Turn<'_, '_>,
        groups: &mut Groups,
        id: ResourceId,
        timer: Timer,
    ) {
        if let Some(resource) = self.records.get_mut(&id) {
            match timer {
                Timer::IsAlive => resource.polls.is_alive = true,
                _ => resource.polls.looks_alive = true,
            }
            self.call_next(turn, groups, id);
        }
    }

    /// Runs the check that is due. LooksAlive goes before IsAlive, but only once, so that a
    /// LooksAlive that takes longer than its interval cannot starve IsAlive.
    pub(crate) fn poll_next(
        &mut self,
        turn: &mut Turn<'_, '_>,
        groups: &mut Groups,
        id: ResourceId,
    ) {
        let Some(resource) = self.records.get_mut(&id) else {
            return;
        };
        let polls = &mut resource.polls;
        let is_overdue = std::mem::take(&mut polls.has_waited) && polls.is_alive;
        if !is_overdue && std::mem::take(&mut polls.looks_alive) {
            polls.has_waited = polls.is_alive;
            self.ask(turn, groups, id, EntryName::LooksAlive);
        } else if std::mem::take(&mut polls.is_alive) {
            self.ask_is_alive(turn, groups, id, false);
        }
    }

    fn ask_is_alive(
        &mut self,
        turn: &mut Turn<'_, '_>,
        groups: &mut Groups,
        id: ResourceId,
        after_looks_alive: bool,
    ) {
        if self.trace_polls {
            turn.notice(Notice::IsAliveAsked {
                resource: id,
                after_looks_alive,
            });
        }
        self.ask(turn, groups, id, EntryName::IsAlive);
    }

    fn ask(
        &mut self,
        turn: &mut Turn<'_, '_>,
        groups: &mut Groups,
        id: ResourceId,
        entry: EntryName,
    ) {
        if self.trace_polls && entry == EntryName::LooksAlive {
            turn.notice(Notice::LooksAliveAsked { resource: id });
        }
        let down = self.is_cut_off(turn.model, id);
        let now = turn.now();
        let Some(resource) = self.records.get_mut(&id) else {
            return;
        };
        let TypeSettings {
            looks_alive_interval,
            is_alive_interval,
            ..
        } = resource.intervals;
        // The next check is timed from the start of this one; leaving Online cancels it.
        match entry {
            EntryName::IsAlive => resource.set(Timer::IsAlive, now + is_alive_interval),
            _ => resource.set(Timer::LooksAlive, now + looks_alive_interval),
        }
        match (resource.place, entry) {
            (Place::Disk(_) | Place::Share, _) => self.call_device(turn, groups, id, entry),
            (Place::Host(_), _) if down => self.answer_at_once(turn, groups, id, entry, false),
            (Place::Host(_), EntryName::LooksAlive) => {
                self.call(turn, id, EntryPoint::LooksAlive);
            }
            (Place::Host(_), _) => self.call(turn, id, EntryPoint::IsAlive),
        }
    }

    /// Returns whether a failed interface makes a resource's health checks fail. It fails the
    /// checks of an IP address on that interface or, if SwapNameAndAddressChecks is set, those of
    /// the network name that depends on the address.
    fn is_cut_off(&self, model: &Model, id: ResourceId) -> bool {
        if !model.cluster.swapped_checks {
            return self.networks.interface_is_down(model, id);
        }
        let kind = model.resources.get(&id).map(|it| it.kind());
        let mut addresses = self.online_providers(model, id).into_iter();
        kind == Some(ResourceKind::NetworkName)
            && addresses.any(|it| self.networks.interface_is_down(model, it))
    }

    /// Completes a health check that needs no call to a host, with the result `alive`.
    pub(crate) fn answer_at_once(
        &mut self,
        turn: &mut Turn<'_, '_>,
        groups: &mut Groups,
        id: ResourceId,
        entry: EntryName,
        alive: bool,
    ) {
        let result = if alive {
            EntryResult::Success
        } else {
            EntryResult::Failure { code: 0 }
        };
        self.answered(turn, groups, id, entry, result);
        self.arm_resource(turn, id);
        self.call_next(turn, groups, id);
    }

    /// Handles the result of a health check.
    pub(crate) fn answered(
        &mut self,
        turn: &mut Turn<'_, '_>,
        groups: &mut Groups,
        id: ResourceId,
        entry: EntryName,
        result: EntryResult,
    ) {
        if self.state_of(id) != ResourceState::Online {
            return;
        }
        match (entry, result) {
            (entry, EntryResult::Success | EntryResult::Watched) => {
                // Only IsAlive clears `unreadable`, because LooksAlive passes for an unreadable
                // share.
                if let Some(resource) = self.records.get_mut(&id) {
                    resource.unreadable &= entry != EntryName::IsAlive;
                }
                if entry == EntryName::IsAlive {
                    self.check_protected_network(turn, groups, id);
                }
            }
            _ if self.is_in_maintenance(id) => {}
            (EntryName::LooksAlive, _) => self.looks_alive_failed(turn, groups, id),
            (EntryName::IsAlive, failed) => {
                let code = match failed {
                    EntryResult::Failure { code } => code,
                    _ => 0,
                };
                if !self.tolerates_share_failure(turn, groups, id, code) {
                    turn.notice(Notice::IsAliveFailed { resource: id });
                    log_unhealthy(turn, id, code);
                    self.fail(turn, groups, id);
                }
            }
            _ => {}
        }
    }

    /// Logs a failed LooksAlive and calls IsAlive at once.
    fn looks_alive_failed(&mut self, turn: &mut Turn<'_, '_>, groups: &mut Groups, id: ResourceId) {
        if let Some(resource) = self.records.get_mut(&id) {
            resource.polls.is_alive = false;
            if !resource.unreadable {
                turn.notice(Notice::LooksAliveFailed { resource: id });
            }
        }
        self.ask_is_alive(turn, groups, id, true);
    }

    /// Stops polling LooksAlive, because Online has returned an event handle.
    pub(crate) fn watch(&mut self, turn: &mut Turn<'_, '_>, id: ResourceId) {
        if let Some(resource) = self.records.get_mut(&id) {
            resource.watched = true;
            resource.clear(Timer::LooksAlive);
            self.arm_resource(turn, id);
        }
    }

    /// Handles a signalled event handle. Two pages of Microsoft disagree on whether IsAlive
    /// verifies the failure or the resource is terminated at once, so a cluster property chooses.
    pub(crate) fn signalled(
        &mut self,
        turn: &mut Turn<'_, '_>,
        groups: &mut Groups,
        id: ResourceId,
    ) {
        let watched = self.records.get(&id).is_some_and(|it| it.watched);
        if !watched || self.is_in_maintenance(id) {
            return;
        }
        turn.notice(Notice::FailureSignalled { resource: id });
        if turn.model.cluster.verify_signalled_failures {
            if let Some(resource) = self.records.get_mut(&id) {
                resource.polls.is_alive = true;
                self.call_next(turn, groups, id);
            }
        } else {
            self.fail(turn, groups, id);
        }
    }

    fn is_in_maintenance(&self, id: ResourceId) -> bool {
        self.records.get(&id).is_some_and(|it| it.maintenance)
    }

    /// Records an interface's state. From 2012 R2 on, an interface that goes down fails the online
    /// IP Address resources on its network.
    pub(crate) fn interface_changed(
        &mut self,
        turn: &mut Turn<'_, '_>,
        groups: &mut Groups,
        network: NetworkId,
        up: bool,
    ) {
        let generation = turn.middle().settings.generation;
        if self.networks.goes_down(network, up) && generation.has(Feature::NetworkHealth) {
            for id in self.online_addresses(turn.model, network) {
                log_unhealthy(turn, id, 0);
                self.fail(turn, groups, id);
            }
        }
    }

    fn online_addresses(&self, model: &Model, network: NetworkId) -> Vec<ResourceId> {
        self.records
            .iter()
            .filter(|(_, resource)| resource.state == ResourceState::Online)
            .map(|(id, _)| *id)
            .filter(|id| network_of(model, *id) == Some(network))
            .collect()
    }
}
