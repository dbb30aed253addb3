//! Pending resources: their status reports, and the pending timeout.
//!
//! Facts: reference sections 1.1 (PendingTimeout bounds the gap between status reports and ends in
//! Terminate; it is never longer than DeadlockTimeout) and 13 (it counts from the answer
//! "pending").

use std::time::Duration;

use base::{EntryName, Notice, ResourceId, ResourceState};

use super::entry::log_return;
use super::resource::{Phase, Place, Timer};
use super::state::Cause;
use crate::rcm::EntryResult;
use crate::rcm::groups::Groups;
use crate::rcm::resources::Resources;
use crate::rcm::resources::events::log_failed_online;
use crate::rcm::turn::Turn;

impl Resources {
    /// Handles SetResourceStatus, by which a pending resource reports progress or its result.
    pub(crate) fn status(
        &mut self,
        turn: &mut Turn<'_, '_>,
        groups: &mut Groups,
        id: ResourceId,
        result: Option<EntryResult>,
    ) {
        let timeout = pending_timeout(turn, id);
        let now = turn.now();
        let Some(resource) = self.records.get_mut(&id) else {
            return;
        };
        if !resource.state.is_pending() || resource.phase == Phase::Begin {
            return;
        }
        match result {
            None | Some(EntryResult::Pending) => {
                resource.set(Timer::Pending, now + timeout);
                self.arm_resource(turn, id);
            }
            Some(ended) => {
                log_return(
                    turn,
                    id,
                    resource.place,
                    pending_entry(resource.state),
                    ended,
                );
                self.handle_progress(turn, groups, id, ended);
            }
        }
    }

    /// Handles the result of Online or Offline, from the call itself or from a later status report.
    pub(crate) fn handle_progress(
        &mut self,
        turn: &mut Turn<'_, '_>,
        groups: &mut Groups,
        id: ResourceId,
        result: EntryResult,
    ) {
        let Some(resource) = self.records.get_mut(&id) else {
            return;
        };
        // The result of an operation that Terminate has overtaken is ignored.
        let overtaken = resource.terminate || resource.terminating.is_some();
        if resource.phase == Phase::Begin || overtaken {
            return;
        }
        match (resource.state, result) {
            (_, EntryResult::Pending) => resource.phase = Phase::Working,
            (ResourceState::OnlinePending, EntryResult::Success) => {
                self.transition(turn, groups, id, Cause::CameOnline);
            }
            (ResourceState::OnlinePending, EntryResult::Watched) => {
                self.transition(turn, groups, id, Cause::CameOnline);
                self.watch(turn, id);
            }
            (ResourceState::OnlinePending, EntryResult::Failure { code })
                if self.make_room(turn, groups, id, code) => {}
            (ResourceState::OnlinePending, EntryResult::Failure { code }) => {
                log_failed_online(turn, id, code);
                self.fail(turn, groups, id);
            }
            (ResourceState::OfflinePending, EntryResult::Success | EntryResult::Watched) => {
                self.transition(turn, groups, id, Cause::WentOffline);
            }
            (ResourceState::OfflinePending, EntryResult::Failure { .. }) => {
                self.terminate(turn, groups, id);
            }
            _ => {}
        }
    }

    /// Handles a pending resource that has sent no status report within the pending timeout.
    pub(crate) fn pending_timed_out(
        &mut self,
        turn: &mut Turn<'_, '_>,
        groups: &mut Groups,
        id: ResourceId,
    ) {
        if self.give_up_script(turn, groups, id) {
            return;
        }
        let timeout = pending_timeout(turn, id);
        let Some(resource) = self.records.get_mut(&id) else {
            return;
        };
        if resource.phase != Phase::Begin {
            turn.notice(Notice::PendingTimedOut {
                resource: id,
                entry: pending_entry(resource.state),
                waited: timeout,
            });
        }
        if let Place::Host(host) = resource.place {
            self.kill_if_starting(turn, host);
        }
        match self.state_of(id) {
            ResourceState::OnlinePending => self.fail(turn, groups, id),
            ResourceState::OfflinePending => {
                // Terminate the resource; if that hangs too, its deadlock timeout applies.
                if let Some(resource) = self.records.get_mut(&id) {
                    resource.set(Timer::Pending, turn.now() + timeout);
                    if resource.terminating.is_none() {
                        self.terminate(turn, groups, id);
                    }
                }
            }
            ResourceState::Offline | ResourceState::Online | ResourceState::Failed => {}
        }
    }

    /// Starts the pending timer of a pending resource, unless it is running already.
    pub(crate) fn await_status(&mut self, turn: &Turn<'_, '_>, id: ResourceId) {
        let timeout = pending_timeout(turn, id);
        if let Some(resource) = self.records.get_mut(&id)
            && resource.state.is_pending()
            && !resource.timers.is_set(Timer::Pending)
        {
            resource.set(Timer::Pending, turn.now() + timeout);
        }
    }
}

/// Returns the pending timeout, capped by the deadlock timeout (reference section 1.1).
pub(crate) fn pending_timeout(turn: &Turn<'_, '_>, id: ResourceId) -> Duration {
    turn.model
        .resources
        .get(&id)
        .map_or(turn.defaults.pending_timeout, |settings| {
            let bound = turn.model.deadlock_timeout(settings);
            bound.map_or(settings.pending_timeout, |bound| {
                settings.pending_timeout.min(bound)
            })
        })
}

/// Returns the entry point that belongs to a pending state.
fn pending_entry(state: ResourceState) -> EntryName {
    match state {
        ResourceState::OfflinePending => EntryName::Offline,
        _ => EntryName::Online,
    }
}
