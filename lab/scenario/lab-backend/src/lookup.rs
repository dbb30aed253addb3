//! Finds the disks of resources in a plan.

use std::collections::BTreeMap;

use base::{DiskId, ResourceId};
use lab_plan::Plan;

/// Returns the disk of a disk resource.
#[must_use]
pub fn disk_of(plan: &Plan, resource: ResourceId) -> Option<DiskId> {
    plan.model.resources.get(&resource)?.parameters.disk()
}

/// Returns the resources of each disk that has one.
#[must_use]
pub fn resources_by_disk(plan: &Plan) -> BTreeMap<DiskId, Vec<ResourceId>> {
    let mut resources: BTreeMap<DiskId, Vec<ResourceId>> = BTreeMap::new();
    for (id, settings) in &plan.model.resources {
        if let Some(disk) = settings.parameters.disk() {
            resources.entry(disk).or_default().push(*id);
        }
    }
    resources
}

/// Returns the disks that a resource depends on, and the volume of a virtual machine.
pub fn data_disks(plan: &Plan, resource: ResourceId) -> impl Iterator<Item = DiskId> {
    let providers = plan.model.providers_of(resource, |_| true).into_iter();
    let volume = plan
        .products
        .machines
        .get(&resource)
        .and_then(|it| it.volume);
    providers.filter_map(|it| disk_of(plan, it)).chain(volume)
}
