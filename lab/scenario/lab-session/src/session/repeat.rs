//! Puts the nodes that a step has drawn in place of its random selectors, so that it can be done
//! again in a run whose random numbers differ.

use lab_environment::net::Stations;
use lab_file::model::{
    Action, CallFault, Fault, FaultKind, LunFault, PartitionShape, ProductFault, ReplicationChange,
    Selector, Sides, UpDown, Ways,
};
use lab_plan::Names;

use super::select::{Cut, Draw, Draws};

/// Returns the faults that repeat the one that was injected last.
pub(super) fn as_injected(draws: &Draws, names: &Names, fault: &Fault) -> Vec<Fault> {
    let mut kind = fault.kind.clone();
    match &mut kind {
        FaultKind::Partition(partition) => match &partition.sides {
            // No list of sides describes a ring.
            Sides::Drawn(PartitionShape::MajoritiesRing) => {
                let link = |cut| {
                    let networks = partition.networks.clone();
                    let ways = Ways {
                        between: ends(names, cut),
                        networks,
                        one_way: true,
                    };
                    Fault {
                        kind: FaultKind::Link {
                            ways,
                            to: UpDown::Down,
                        },
                        ..fault.clone()
                    }
                };
                return draws.cuts.iter().map(link).collect();
            }
            Sides::Between(sides) if !sides.iter().any(is_random) => {}
            _ => {
                let mut sides = Vec::from_iter(draws.cuts.iter().map(|cut| named(names, cut.from)));
                sides.dedup();
                partition.sides = Sides::Between(sides);
            }
        },
        FaultKind::Link { ways, .. } | FaultKind::ImpairLink { ways, .. } => {
            let (from, to) = &ways.between;
            if let Some(cut) = draws
                .cuts
                .first()
                .filter(|_| is_random(from) || is_random(to))
            {
                ways.between = ends(names, cut);
            }
        }
        other => victims(other)
            .into_iter()
            .for_each(|nodes| name_drawn(draws, names, nodes)),
    }
    vec![Fault {
        kind,
        ..fault.clone()
    }]
}

/// Replaces the random selectors of an action by their latest draws.
pub(super) fn name_drawn_nodes(draws: &Draws, names: &Names, action: &mut Action) {
    if let Action::Selected {
        selector: nodes, ..
    }
    | Action::Exec { nodes, .. }
    | Action::WriteRegistry { nodes, .. }
    | Action::ExpectPage { nodes, .. }
    | Action::Replication {
        change: ReplicationChange::Force(nodes),
        ..
    } = action
    {
        name_drawn(draws, names, nodes);
    }
}

fn name_drawn(draws: &Draws, names: &Names, selector: &mut Selector) {
    let draw = match selector {
        Selector::Any(count) => Draw::Any(*count),
        Selector::Minority => Draw::Minority,
        Selector::Majority => Draw::Majority,
        Selector::Not(inner) => return name_drawn(draws, names, inner),
        Selector::List(parts) => {
            parts
                .iter_mut()
                .for_each(|part| name_drawn(draws, names, part));
            // A list cannot hold another.
            let flat = std::mem::take(parts)
                .into_iter()
                .flat_map(|part| match part {
                    Selector::List(names) => names,
                    word => vec![word],
                });
            return parts.extend(flat);
        }
        _ => return,
    };
    if let Some(nodes) = draws.latest.get(&draw).filter(|nodes| !nodes.is_empty()) {
        *selector = named(names, (*nodes).into());
    }
}

fn ends(names: &Names, Cut { from, to }: &Cut) -> (Selector, Selector) {
    (named(names, *from), named(names, *to))
}

fn named(names: &Names, machines: Stations) -> Selector {
    let all = Vec::from_iter(
        machines
            .iter()
            .map(|machine| names.of_machine(machine.0.into())),
    );
    match &all[..] {
        [only] => Selector::Name(only.clone()),
        _ => Selector::of_names(all),
    }
}

fn is_random(selector: &Selector) -> bool {
    match selector {
        Selector::List(parts) => parts.iter().any(is_random),
        Selector::Not(inner) => is_random(inner),
        _ => matches!(
            selector,
            Selector::Any(_) | Selector::Minority | Selector::Majority
        ),
    }
}

/// Returns the selector of the nodes that a fault hits, unless it has sides.
fn victims(kind: &mut FaultKind) -> Option<&mut Selector> {
    match kind {
        FaultKind::Node { nodes, .. }
        | FaultKind::Drives { nodes, .. }
        | FaultKind::WitnessUnreachable { from: nodes, .. }
        | FaultKind::Lun {
            fault:
                LunFault::Unreachable { from: nodes } | LunFault::PreemptReservation { by: nodes },
            ..
        } => Some(nodes),
        FaultKind::Calls {
            fault: CallFault { on, .. },
            ..
        }
        | FaultKind::Product {
            fault: ProductFault::Sql(_, on),
            ..
        } => on.as_mut(),
        FaultKind::PathDrop(ends) => ends.from.as_mut(),
        // The name of an adapter has room for one node only.
        FaultKind::Nic { nics, .. } | FaultKind::ImpairNic { nics, .. } => {
            Some(&mut nics.node).filter(|nodes| **nodes == Selector::Any(1))
        }
        _ => None,
    }
}
