//! Observes who holds the disks and the witness share, for the page's drawing of the cluster.

use std::collections::BTreeMap;

use base::{DiskId, NodeId};
use lab_backend::Backend;
use lab_backend::backend::RolesToCheck;
use lab_backend::observation::Observation;

/// Returns the holders of the disks of the `touched` groups; of all disks if all groups are.
pub(crate) fn holders(
    world: &dyn Backend,
    touched: &RolesToCheck,
) -> BTreeMap<DiskId, Option<NodeId>> {
    let plan = &world.plan;
    let with_holder = |disk| (disk, world.holder(disk));
    if touched.are_all {
        return plan.disks.iter().map(|it| with_holder(it.id)).collect();
    }
    let resources = touched.roles.iter().flat_map(|it| plan.model.of_group(*it));
    let disks = resources.filter_map(|(_, it)| it.parameters.disk());
    disks.map(with_holder).collect()
}

/// Returns the holder of each disk and of the witness share, and whether each disk is unreachable
/// from all nodes.
pub(crate) fn scenes(
    world: &dyn Backend,
    seen: &Observation,
) -> (BTreeMap<String, Option<String>>, BTreeMap<String, bool>) {
    let names = &world.plan.names;
    let name = |node: NodeId| names.of_node(node);
    let mut holders = BTreeMap::new();
    let mut dead = BTreeMap::new();
    for (disk, holder) in &seen.holders {
        let serves = seen.nodes.keys().any(|node| world.serves(*node, *disk));
        // An unreachable disk may still have a reservation, but its holder cannot use it.
        // Neither can a holder that has given up waiting for its own paths.
        let holder = holder.filter(|it| serves && !world.io_holds.has_expired(*it, *disk));
        holders.insert(names.of_disk(*disk), holder.map(name));
        dead.insert(names.of_disk(*disk), !serves);
    }
    if let Some(share) = world.share() {
        holders.insert("witness".to_owned(), share.holder().map(name));
    }
    (holders, dead)
}
