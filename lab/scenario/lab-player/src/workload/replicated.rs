//! The effects of replicated disks on a client's writes: their delay, and their loss.

use base::{NodeId, ResourceId, Timestamp};
use lab_backend::backend::Backend;
use lab_environment::products::ReplicatedDisk;

/// Returns the links that a write to a service has to cross before it is acknowledged.
pub(super) fn awaited_links(backend: &dyn Backend, service: ResourceId) -> Vec<(NodeId, NodeId)> {
    let disks = disks(backend, service).into_iter();
    disks.filter_map(ReplicatedDisk::awaited_link).collect()
}

/// Returns whether the writes to a service wait for a copy that does not answer.
pub(super) fn holds_writes(backend: &dyn Backend, service: ResourceId) -> bool {
    disks(backend, service).iter().any(|it| it.holds_writes())
}

/// Returns a test of whether a service's disks still have a write that was acknowledged at a time.
pub(super) fn has_write(backend: &dyn Backend, service: ResourceId) -> impl Fn(Timestamp) -> bool {
    let disks = disks(backend, service);
    move |at| disks.iter().all(|it| it.has_write(at))
}

fn disks(backend: &dyn Backend, service: ResourceId) -> Vec<&ReplicatedDisk> {
    if backend.plan.products.replicated.is_empty() {
        return Vec::new();
    }
    let products = backend.outside.products();
    let all = backend.plan.written_disks(service);
    all.iter()
        .filter_map(|it| products.replicated_disk(*it))
        .collect()
}
