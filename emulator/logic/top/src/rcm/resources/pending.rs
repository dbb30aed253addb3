//! Resources on their way online or offline: what their workers report, and silence.
//!
//! Facts: reference sections 1.1 (PendingTimeout bounds the gap between status reports and ends in
//! Terminate; it is never longer than DeadlockTimeout) and 13 (it counts from the answer
//! "pending").

use std::time::Duration;

use base::{EntryName, Notice, ResourceId, ResourceState, Timestamp};

use super::entry::tell_return;
use super::resource::{Phase, Place, Timer};
use super::state::Cause;
use crate::rcm::turn::Turn;
use crate::rcm::{EntryResult, Rcm};

impl Rcm {
    /// SetResourceStatus: a pending resource still works, or has finished.
    pub(crate) fn status(
        &mut self,
        turn: &mut Turn<'_, '_>,
        id: ResourceId,
        result: Option<EntryResult>,
    ) {
        let timeout = self.pending_timeout(id);
        let now = turn.now();
        let Some(resource) = self.resources.get_mut(&id) else {
            return;
        };
        if !resource.state.is_pending() || resource.phase == Phase::Begin {
            return;
        }
        match result {
            None | Some(EntryResult::Pending) => {
                resource.set(Timer::Pending, now + timeout);
                self.arm_resource(id);
            }
            Some(ended) => {
                tell_return(
                    turn,
                    id,
                    resource.place,
                    pending_entry(resource.state),
                    ended,
                );
                self.progressed(turn, id, ended);
            }
        }
    }

    /// Online or Offline came to a result, by returning or by its worker.
    pub(crate) fn progressed(
        &mut self,
        turn: &mut Turn<'_, '_>,
        id: ResourceId,
        result: EntryResult,
    ) {
        let Some(resource) = self.resources.get_mut(&id) else {
            return;
        };
        // What was begun and then overtaken by Terminate ends silently.
        let overtaken = resource.terminate || resource.terminating.is_some();
        if resource.phase == Phase::Begin || overtaken {
            return;
        }
        match (resource.state, result) {
            (_, EntryResult::Pending) => resource.phase = Phase::Working,
            (ResourceState::OnlinePending, EntryResult::Success) => {
                self.transition(turn, id, Cause::CameOnline);
            }
            (ResourceState::OnlinePending, EntryResult::Watched) => {
                self.transition(turn, id, Cause::CameOnline);
                self.watch(id);
            }
            (ResourceState::OnlinePending, EntryResult::Failure { code })
                if self.make_room(turn, id, code) => {}
            (ResourceState::OnlinePending, EntryResult::Failure { code }) => {
                self.tell_not_online(turn, id, code);
                self.fail(turn, id);
            }
            (ResourceState::OfflinePending, EntryResult::Success | EntryResult::Watched) => {
                self.transition(turn, id, Cause::WentOffline);
            }
            (ResourceState::OfflinePending, EntryResult::Failure { .. }) => {
                self.terminate(turn, id);
            }
            _ => {}
        }
    }

    /// A pending resource said nothing for too long.
    pub(crate) fn pending_too_long(&mut self, turn: &mut Turn<'_, '_>, id: ResourceId) {
        if self.give_up_script(turn, id) {
            return;
        }
        let timeout = self.pending_timeout(id);
        let Some(resource) = self.resources.get_mut(&id) else {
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
            ResourceState::OnlinePending => self.fail(turn, id),
            ResourceState::OfflinePending => {
                // Terminate ends it; if that hangs as well, its own deadlock timer does.
                if let Some(resource) = self.resources.get_mut(&id) {
                    resource.set(Timer::Pending, turn.now() + timeout);
                    if resource.terminating.is_none() {
                        self.terminate(turn, id);
                    }
                }
            }
            ResourceState::Offline | ResourceState::Online | ResourceState::Failed => {}
        }
    }

    /// Whatever is pending may be silent for so long from here on.
    pub(crate) fn await_status(&mut self, now: Timestamp, id: ResourceId) {
        let timeout = self.pending_timeout(id);
        if let Some(resource) = self.resources.get_mut(&id)
            && resource.state.is_pending()
            && !resource.timers.is_set(Timer::Pending)
        {
            resource.set(Timer::Pending, now + timeout);
        }
    }

    /// The pending timeout, bounded by the deadlock timeout (reference section 1.1).
    pub(crate) fn pending_timeout(&self, id: ResourceId) -> Duration {
        self.model
            .resources
            .get(&id)
            .map_or(self.defaults.pending_timeout, |settings| {
                let bound = self.model.deadlock_timeout(settings);
                bound.map_or(settings.pending_timeout, |bound| {
                    settings.pending_timeout.min(bound)
                })
            })
    }
}

/// What a pending resource was last called for.
fn pending_entry(state: ResourceState) -> EntryName {
    match state {
        ResourceState::OfflinePending => EntryName::Offline,
        _ => EntryName::Online,
    }
}
