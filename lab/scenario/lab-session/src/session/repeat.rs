//! Puts the nodes that a step has drawn in place of its random selectors, so that it can be done
//! again in a run whose random numbers differ.

use lab_environment::net::Stations;
use lab_file::model::{
    Action, CallFault, Fault, FaultKind, LunFault, PartitionShape, ProductFault, ReplicationChange,
    Selector, Sides, UpDown, Ways,
};

use super::select::Draw;
use super::{Cut, Session};

impl Session {
    /// Returns the faults that repeat the one that was injected last.
    #[must_use]
    pub fn as_injected(&self, fault: &Fault) -> Vec<Fault> {
        let mut kind = fault.kind.clone();
        match &mut kind {
            FaultKind::Partition(partition) => match &partition.sides {
                // No list of sides describes a ring.
                Sides::Drawn(PartitionShape::MajoritiesRing) => {
                    let link = |cut| {
                        let networks = partition.networks.clone();
                        let ways = Ways {
                            between: self.ends(cut),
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
                    return self.cuts.iter().map(link).collect();
                }
                Sides::Between(sides) if !sides.iter().any(is_random) => {}
                _ => {
                    let mut sides =
                        Vec::from_iter(self.cuts.iter().map(|(from, _)| self.named(*from)));
                    sides.dedup();
                    partition.sides = Sides::Between(sides);
                }
            },
            FaultKind::Link { ways, .. } | FaultKind::ImpairLink { ways, .. } => {
                let (from, to) = &ways.between;
                if let Some(cut) = self
                    .cuts
                    .first()
                    .filter(|_| is_random(from) || is_random(to))
                {
                    ways.between = self.ends(cut);
                }
            }
            other => victims(other)
                .into_iter()
                .for_each(|nodes| self.name_drawn(nodes)),
        }
        vec![Fault {
            kind,
            ..fault.clone()
        }]
    }

    /// Replaces the random selectors of an action by their latest draws.
    pub fn name_drawn_nodes(&self, action: &mut Action) {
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
            self.name_drawn(nodes);
        }
    }

    fn name_drawn(&self, selector: &mut Selector) {
        let draw = match selector {
            Selector::Any(count) => Draw::Any(*count),
            Selector::Minority => Draw::Minority,
            Selector::Majority => Draw::Majority,
            Selector::Not(inner) => return self.name_drawn(inner),
            Selector::List(parts) => {
                parts.iter_mut().for_each(|part| self.name_drawn(part));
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
        if let Some(nodes) = self.drawn.get(&draw).filter(|nodes| !nodes.is_empty()) {
            *selector = self.named((*nodes).into());
        }
    }

    fn ends(&self, (from, to): &Cut) -> (Selector, Selector) {
        (self.named(*from), self.named(*to))
    }

    fn named(&self, machines: Stations) -> Selector {
        let names = &self.world.plan.names;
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
