//! Checks whether a fault has hit (had its effect on) disks, their reservations, or the paths to an
//! array or witness. A fault that misses makes its step inconclusive.

use base::{DiskId, NodeId, NodeSet};
use lab_backend::backend::Backend;
use lab_environment::storage::Rule;
use lab_environment::volumes::corruption_of;
use middle::settings::Witness;

use super::{Impact, Target};

#[derive(Clone, Debug)]
pub(super) enum Probe {
    /// This rule is in effect on the LUN.
    Unit(DiskId, Rule),
    /// A node has no path to an array, or to one of its portals.
    Path(NodeId, usize, Option<usize>),
    /// A node does not reach the witness.
    Witness(NodeId),
    /// This node has lost the reservation.
    Reservation(DiskId, NodeId),
    DirtyBit(DiskId),
}

pub(super) fn of_rule(rule: Rule, world: &dyn Backend) -> Vec<Target> {
    let names = &world.plan.names;
    match rule {
        Rule::PathDown {
            array,
            portal,
            from,
        } => {
            let path = |node| {
                let name = format!("{} to {}", names.of_node(node), names.of_array(array));
                Target::new(
                    name,
                    super::Probe::Storage(Probe::Path(node, array, portal)),
                )
            };
            from.iter().map(path).collect()
        }
        Rule::UnitUnreachable(disk, _)
        | Rule::Silent(disk)
        | Rule::Slow(disk, _)
        | Rule::Broken(disk)
        | Rule::BadBlocks(disk, ..)
        | Rule::Tearing(disk)
        | Rule::Full(disk) => {
            let probe = super::Probe::Storage(Probe::Unit(disk, rule));
            vec![Target::new(names.of_disk(disk), probe)]
        }
    }
}

pub(super) fn of_witness(from: NodeSet, world: &dyn Backend) -> Vec<Target> {
    let path = |node| {
        let name = format!("{} to the witness", world.plan.names.of_node(node));
        Target::new(name, super::Probe::Storage(Probe::Witness(node)))
    };
    from.iter().map(path).collect()
}

/// Returns the target of a fault in which the node `by` preempts the disk's
/// reservation. If `by` is `None`, the fault clears the reservation.
pub(super) fn of_reservation(disk: DiskId, by: Option<NodeId>, world: &dyn Backend) -> Target {
    let probe = match world.holder(disk) {
        None => super::Probe::Known(Impact::missed("no node holds its reservation")),
        // The SCSI target tells initiators apart, not nodes, so another initiator on the holder's
        // own node can preempt the reservation.
        Some(holder) if Some(holder) == by => super::Probe::Known(Impact::hit(
            "another initiator on its holder has preempted the reservation",
        )),
        Some(holder) => super::Probe::Storage(Probe::Reservation(disk, holder)),
    };
    Target::new(world.plan.names.of_disk(disk), probe)
}

pub(super) fn of_dirty_bit(disk: DiskId, world: &dyn Backend) -> Target {
    let probe = super::Probe::Storage(Probe::DirtyBit(disk));
    Target::new(world.plan.names.of_disk(disk), probe)
}

/// Returns whether a node reaches the witness; `None` if the cluster has none.
pub(super) fn reaches_witness(node: NodeId, world: &dyn Backend) -> Option<bool> {
    match world.plan.settings.witness {
        Witness::None => None,
        Witness::Disk(disk) => Some(world.serves(node, disk)),
        Witness::Share | Witness::Cloud => Some(world.share()?.reaches(node, &world.networks)),
    }
}

impl Probe {
    pub(super) fn check(&self, world: &dyn Backend) -> Impact {
        match *self {
            Self::Unit(disk, rule) => unit(disk, rule, world),
            Self::Path(node, array, portal) => {
                let open = world.disk_paths.open_portal(node, array, &world.networks);
                match (open, portal) {
                    (Some(open), Some(portal)) if open != portal => {
                        Impact::Unconfirmed(format!("the path leads through portal {open}"))
                    }
                    _ => Impact::shown(open.is_none(), "there is no path"),
                }
            }
            Self::Witness(node) => match reaches_witness(node, world) {
                None => Impact::missed("the cluster has no witness"),
                Some(reaches) => Impact::shown(!reaches, "there is no path"),
            },
            Self::Reservation(disk, holder) => {
                let name = world.plan.names.of_node(holder);
                match world.holder(disk) == Some(holder) {
                    true => Impact::Pending(format!("{name} still holds its reservation")),
                    false => Impact::Hit(format!("{name} has lost its reservation")),
                }
            }
            Self::DirtyBit(disk) => {
                let read = |offset, count| world.read_disk(disk, offset, count);
                let pieces = corruption_of(&world.plan, disk, &read);
                let is_written = pieces
                    .iter()
                    .all(|it| read(it.offset, it.bytes.len()).as_ref() == Some(&it.bytes));
                match pieces.is_empty() {
                    true => Impact::missed("it has no volume with a dirty bit"),
                    false => Impact::shown(is_written, "its dirty bit is set"),
                }
            }
        }
    }
}

fn unit(disk: DiskId, rule: Rule, world: &dyn Backend) -> Impact {
    let has_rule = world.disk_paths.has(rule);
    let is_served = |nodes: NodeSet| nodes.iter().any(|it| world.serves(it, disk));
    let unit = world.plan.disks.iter().find(|it| it.id == disk);
    let is_beyond = |block: u32| unit.is_none_or(|it| it.blocks <= block.into());
    match rule {
        Rule::Slow(..) => Impact::shown(has_rule, "it answers late"),
        Rule::BadBlocks(_, first, _) if is_beyond(first) => Impact::missed("it has no such block"),
        Rule::BadBlocks(..) => Impact::shown(has_rule, "its blocks fail"),
        Rule::Tearing(_) => Impact::shown(has_rule, "a power loss would tear its writes"),
        Rule::Full(_) => Impact::shown(has_rule, "it has no room"),
        Rule::UnitUnreachable(_, from) => Impact::shown(!is_served(from), "there is no path"),
        _ => Impact::shown(!is_served(world.plan.all()), "it serves no node"),
    }
}
