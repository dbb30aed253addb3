//! Finds the resource that a notice (a node's structured log event) is about.

use base::{DiskId, Notice, ResourceId};
use lab_plan::Plan;
use top::rcm::ResourceParameters;

/// Returns the resource that a resource host or a resource DLL reports on.
pub(super) fn of(plan: &Plan, notice: &Notice) -> Option<ResourceId> {
    match notice {
        Notice::ResourceState { resource, .. }
        | Notice::EntryPointCalled { resource, .. }
        | Notice::EntryPointReturned { resource, .. }
        | Notice::EntryPointTimedOut { resource, .. }
        | Notice::PendingTimedOut { resource, .. }
        | Notice::ShareTolerated { resource, .. }
        | Notice::LooksAliveAsked { resource }
        | Notice::IsAliveAsked { resource, .. }
        | Notice::LooksAliveFailed { resource }
        | Notice::IsAliveFailed { resource }
        | Notice::AddressInUse { resource }
        | Notice::ShareNotCreated { resource, .. }
        | Notice::ShareNotFound { resource }
        | Notice::FailureSignalled { resource }
        | Notice::NetworkName { resource, .. }
        | Notice::DllLogged { resource, .. }
        | Notice::OfProduct { resource, .. }
        | Notice::OfResource { resource, .. } => Some(*resource),
        Notice::DiskAppeared { disk, .. }
        | Notice::DiskChallenged { disk }
        | Notice::DiskHeld { disk }
        | Notice::DiskArbitrationLost { disk }
        | Notice::DiskWithoutReservations { disk }
        | Notice::DiskLost { disk }
        | Notice::VolumeFailed { disk, .. }
        | Notice::DiskReleased { disk } => of_disk(plan, *disk),
        _ => None,
    }
}

/// Returns the Physical Disk resource of a disk.
pub(super) fn of_disk(plan: &Plan, disk: DiskId) -> Option<ResourceId> {
    let stands_for = |it: &ResourceParameters| match it {
        ResourceParameters::PhysicalDisk { disk: known, .. } => *known == disk,
        _ => false,
    };
    let mut known = plan.model.resources.iter();
    let found = known.find(|(_, it)| stands_for(&it.parameters));
    found.map(|(id, _)| *id)
}
