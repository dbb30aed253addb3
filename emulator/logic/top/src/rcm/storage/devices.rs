//! The entry points of a Physical Disk and of a witness, which no resource host runs: requests to
//! the cluster disk driver and to the witness manager, and their answers.
//!
//! Facts: reference sections 2 (Physical Disk, File Share Witness) and 5; events 1038, 1562.

use base::{EntryName, ResourceId, ResourceState};
use bottom::clusdisk;
use middle::settings::Witness;
use middle::witness::{self, Claim, Event};

use super::mount::mount;
use super::witness::is_asked_on_demand;
use crate::rcm::groups::Groups;
use crate::rcm::owners::orphans::can_host;
use crate::rcm::resources::Resources;
use crate::rcm::resources::resource::{Phase, Place};
use crate::rcm::resources::state::Cause;
use crate::rcm::storage::witness::witness_resource;
use crate::rcm::turn::Turn;
use crate::rcm::{EntryResult, Output};

impl Resources {
    /// Carries out Online, Offline or a health check.
    pub(crate) fn run_device(
        &mut self,
        turn: &mut Turn<'_, '_>,
        groups: &mut Groups,
        id: ResourceId,
        entry: EntryName,
    ) {
        let Some(resource) = self.records.get_mut(&id) else {
            return;
        };
        let place = resource.place;
        if entry.is_check() {
            return self.check_device(turn, groups, id, place, entry);
        }
        resource.phase = Phase::Working;
        if let Some(code) = self.faults.of(id, entry).refusal {
            self.device_finished(turn, groups, id, EntryResult::Failure { code });
        } else if entry == EntryName::Online {
            acquire(turn, place);
        } else if groups.retain_quorum_disk(turn, id) {
            self.transition(turn, groups, id, Cause::WentOffline);
        } else {
            release(turn, place);
            if place == Place::Share {
                self.transition(turn, groups, id, Cause::WentOffline);
            }
        }
    }

    fn check_device(
        &mut self,
        turn: &mut Turn<'_, '_>,
        groups: &mut Groups,
        id: ResourceId,
        place: Place,
        entry: EntryName,
    ) {
        let is_healthy = match (self.faults.of(id, entry).is_healthy, place) {
            (Some(answer), _) => answer,
            (None, Place::Disk(disk)) if entry == EntryName::IsAlive => {
                // The report has no call ID, so it is matched with the IsAlive in flight.
                self.begin_call(turn, id, entry);
                let request = clusdisk::Request::Check;
                return turn.emit(Output::Disk { disk, request });
            }
            (None, Place::Disk(disk)) => {
                let fact = turn.cx.bottom.disks.get(&disk);
                fact.is_some_and(|fact| fact.held && fact.healthy)
            }
            (None, _) => turn.middle().holds_witness() || is_asked_on_demand(turn),
        };
        self.answer_at_once(turn, groups, id, entry, is_healthy);
    }

    /// Abandons a device's call that has timed out.
    pub(crate) fn abandon_device_call(
        &mut self,
        turn: &mut Turn<'_, '_>,
        groups: &mut Groups,
        id: ResourceId,
    ) {
        let Some(resource) = self.records.get_mut(&id) else {
            return;
        };
        resource.forget_call();
        match resource.state {
            _ if resource.terminating.is_some() => self.lose_host(turn, groups, id),
            ResourceState::Online | ResourceState::OnlinePending => self.fail(turn, groups, id),
            _ => self.terminate(turn, groups, id),
        }
    }

    /// Returns whether an injected fault delays a resource's call. If so, no report from the device
    /// can be the result of that call.
    fn is_delayed(&self, id: ResourceId) -> bool {
        self.records.get(&id).is_some_and(|it| it.is_delayed)
    }

    /// Handles the result of Online or Offline of a disk or witness share.
    fn device_finished(
        &mut self,
        turn: &mut Turn<'_, '_>,
        groups: &mut Groups,
        id: ResourceId,
        result: EntryResult,
    ) {
        self.handle_progress(turn, groups, id, result);
        self.call_next(turn, groups, id);
    }

    /// Handles a report of the cluster disk driver, if the disk has a resource on this node.
    pub(crate) fn disk_report(
        &mut self,
        turn: &mut Turn<'_, '_>,
        groups: &mut Groups,
        report: &clusdisk::DiskReport,
    ) {
        let Some(id) = self.resource_at(Place::Disk(report.disk)) else {
            return;
        };
        match &report.report {
            clusdisk::Report::Lost => self.disk_lost(turn, groups, id),
            _ if self.is_delayed(id) => {}
            // The reservation is held; the disk is online once its volume is mounted.
            clusdisk::Report::Held if self.state_of(id) == ResourceState::OnlinePending => {
                let disk = report.disk;
                let request = mount(turn, id);
                turn.emit(Output::Disk { disk, request });
            }
            clusdisk::Report::ArbitrationLost { .. }
                if self.state_of(id) == ResourceState::OnlinePending =>
            {
                self.device_finished(turn, groups, id, EntryResult::Failure { code: 0 });
            }
            clusdisk::Report::Released => self.disk_released(turn, groups, id),
            clusdisk::Report::Checked { ok } => self.disk_checked(turn, groups, id, *ok),
            clusdisk::Report::Held
            | clusdisk::Report::ArbitrationLost { .. }
            | clusdisk::Report::Attached { .. }
            | clusdisk::Report::Fenced
            | clusdisk::Report::Table { .. }
            | clusdisk::Report::SharedFile(_)
            | clusdisk::Report::Read { .. }
            | clusdisk::Report::Written { .. } => {}
        }
    }

    /// Fails a disk whose reservation was lost (event 1038), without waiting for a health check.
    fn disk_lost(&mut self, turn: &mut Turn<'_, '_>, groups: &mut Groups, id: ResourceId) {
        let state = self.state_of(id);
        if matches!(state, ResourceState::Online | ResourceState::OnlinePending) {
            self.fail(turn, groups, id);
        }
    }

    fn disk_released(&mut self, turn: &mut Turn<'_, '_>, groups: &mut Groups, id: ResourceId) {
        let Some(resource) = self.records.get_mut(&id) else {
            return;
        };
        if resource.terminating.is_some() {
            resource.forget_call();
            self.terminated(turn, groups, id);
            self.call_next(turn, groups, id);
        } else if resource.state == ResourceState::OfflinePending {
            self.device_finished(turn, groups, id, EntryResult::Success);
        }
    }

    /// Handles the result of listing the volume's root, for Online or for IsAlive.
    fn disk_checked(
        &mut self,
        turn: &mut Turn<'_, '_>,
        groups: &mut Groups,
        id: ResourceId,
        ok: bool,
    ) {
        let result = if ok {
            EntryResult::Success
        } else {
            EntryResult::Failure { code: 0 }
        };
        let call = self.records.get(&id).and_then(|resource| resource.call);
        if let Some(call) = call.filter(|call| call.entry == EntryName::IsAlive) {
            self.returned(turn, groups, id, call.id, result);
        } else if self.state_of(id) == ResourceState::OnlinePending {
            self.device_finished(turn, groups, id, result);
        }
    }

    /// Handles an event of the witness manager. Apart from `Failed`, the resource of a witness disk
    /// follows the disk driver's reports, like any disk.
    pub(crate) fn witness_event(
        &mut self,
        turn: &mut Turn<'_, '_>,
        groups: &mut Groups,
        event: Event,
    ) {
        if event == Event::Acquired {
            groups.claim_core_group(turn);
        }
        let Some(id) = witness_resource(turn) else {
            return;
        };
        match (
            event,
            turn.middle().settings.witness.is_file(),
            self.state_of(id),
        ) {
            // The witness disk's copy of the database cannot be written: the resource fails, the
            // node does not.
            (Event::Failed, false, ResourceState::Online) => self.fail(turn, groups, id),
            _ if self.is_delayed(id) => {}
            (Event::Acquired, true, ResourceState::OnlinePending) => {
                self.device_finished(turn, groups, id, EntryResult::Success);
            }
            (Event::NotAcquired { .. }, true, ResourceState::OnlinePending) => {
                let failure = EntryResult::Failure { code: 0 };
                let result = if is_asked_on_demand(turn) {
                    EntryResult::Success
                } else {
                    failure
                };
                self.device_finished(turn, groups, id, result);
            }
            // A share that was lost fails at its next health check.
            _ => {}
        }
    }

    fn resource_at(&self, place: Place) -> Option<ResourceId> {
        if let Place::Disk(disk) = place {
            let (found, id) = self.on_disks.range((disk, ResourceId(0))..).next()?;
            return (*found == disk).then_some(*id);
        }
        self.records
            .iter()
            .find(|(_, resource)| resource.place == place)
            .map(|(id, _)| *id)
    }
}

/// Begins to challenge the disks that this node may get from the nodes outside its new view, while
/// that view challenges the witness disk. Members are registered with a shared volume already.
pub(crate) fn challenge_lost_owners(turn: &mut Turn<'_, '_>) {
    let facts = turn.middle();
    let model = turn.model;
    let Witness::Disk(witness) = facts.settings.witness else {
        return;
    };
    let orphans = facts.objects.groups.iter().filter(|(group, row)| {
        !facts.members().contains(row.owner) && can_host(turn, **group, turn.me())
    });
    let resources = orphans.flat_map(|(group, _)| model.of_group(*group));
    let disks = resources
        .filter(|(id, it)| model.is_kept_online(*id) && it.parameters.shared_disk().is_none())
        .filter_map(|(_, it)| it.parameters.disk().filter(|disk| *disk != witness));
    for disk in Vec::from_iter(disks) {
        let request = clusdisk::Request::ChallengeEarly;
        turn.emit(Output::Disk { disk, request });
    }
}

/// Requests the reservation of a disk, or the lock of the witness share.
fn acquire(turn: &mut Turn<'_, '_>, place: Place) {
    let request = clusdisk::Request::Arbitrate { for_quorum: false };
    ask(
        turn,
        place,
        request,
        witness::Input::Acquire {
            claim: Claim::Resource,
        },
    );
}

/// Releases the reservation of a disk, or the lock of the witness share.
pub(crate) fn release(turn: &mut Turn<'_, '_>, place: Place) {
    ask(
        turn,
        place,
        clusdisk::Request::Release,
        witness::Input::Release,
    );
}

fn ask(turn: &mut Turn<'_, '_>, place: Place, request: clusdisk::Request, input: witness::Input) {
    let witness = turn.middle().settings.witness;
    match place {
        Place::Disk(disk) if witness != Witness::Disk(disk) => {
            turn.emit(Output::Disk { disk, request })
        }
        // The share is not the witness any more, and the witness manager has released it.
        Place::Share if !witness.is_file() => {}
        _ => turn.emit(Output::Witness(input)),
    }
}
