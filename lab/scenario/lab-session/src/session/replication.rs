//! Carries out the actions on a replicated disk. They go to the lab's model of the replication, not
//! to the cluster, and so need no quorum.

use base::{DiskId, NodeSet};
use lab_backend::backend::Backend;
use lab_file::model::{LunRef, ReplicationChange};

use super::lookup;
use super::select::{Pick, Picker};
use crate::unfit::Unfit;

/// Returns the disk that an action changes; `None` if the copy to be forced is the source already.
pub(super) fn changed_disk(
    picker: &mut Picker<'_>,
    lun: &LunRef,
    change: &ReplicationChange,
) -> Result<Option<DiskId>, Unfit> {
    let world = picker.world;
    let (id, disk) = lookup::replicated_disk(world, lun)?;
    let ReplicationChange::Force(to) = change else {
        return Ok(Some(id));
    };
    let picked: NodeSet = picker.nodes(to, Pick::Anew)?.into_iter().collect();
    let has_any = |side: NodeSet| !side.intersection(picked).is_empty();
    match (has_any(disk.source()), has_any(disk.destination())) {
        (true, false) => Ok(None),
        (false, true) if disk.destination().intersection(world.awake()).is_empty() => {
            Err(Unfit::Unplanned(format!(
                "no node of that copy of {lun} runs; start one of {}",
                world.plan.names.of_nodes(disk.destination())
            )))
        }
        (false, true) => Ok(Some(id)),
        _ => Err(Unfit::Unplanned(format!(
            "`{to}` does not stand for one copy of {lun} at the moment"
        ))),
    }
}

pub(super) fn change(world: &mut dyn Backend, disk: DiskId, change: &ReplicationChange) {
    let now = world.now();
    let products = world.state_mut().outside.products_mut();
    match change {
        ReplicationChange::Force(_) => products.force_source(disk, now),
        ReplicationChange::Suspend => products.suspend_replication(disk, true, now),
        ReplicationChange::Resume => products.suspend_replication(disk, false, now),
    }
}
