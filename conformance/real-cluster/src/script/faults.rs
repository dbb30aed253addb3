//! Translates the faults of cases into remote operations.

use conformance::{Observation, Refusal};
use lab_file::model::{FaultKind, NodeFault, Partition, ResourceFault, Selector, Sides, UpDown};

use super::{Operations, Script, never};
use crate::operation::{Member, NodeAction, Own, RemoteOperation};
use crate::survey::Survey;
use crate::{spare, unfit};

impl Script {
    pub(super) fn of_fault(&mut self, fault: &FaultKind, seen: &Observation) -> Operations {
        match fault {
            FaultKind::Node { nodes, fault } => self.turn(nodes, turn(fault)?, seen),
            FaultKind::Resource {
                group, resource, ..
            } if group == spare::ROLE => self.damage_spare(resource, seen),
            FaultKind::Resource {
                group,
                resource,
                fault,
            } if self.is_recorder(&Own::resource(group, resource)) => {
                self.misbehave(group, resource, *fault, seen)
            }
            FaultKind::Resource {
                group,
                resource,
                fault: ResourceFault::Fail,
            } => Ok(vec![RemoteOperation::Fail(Own::resource(group, resource))]),
            FaultKind::Partition(Partition {
                sides: Sides::Between(sides),
                networks,
            }) => self.cut(sides, networks.as_ref(), seen),
            FaultKind::Link {
                ways,
                to: UpDown::Down,
            } if !ways.one_way => {
                let sides: [Selector; 2] = ways.between.clone().into();
                self.cut(&sides, ways.networks.as_ref(), seen)
            }
            FaultKind::Lun { .. } | FaultKind::Array { .. } | FaultKind::PathDrop(_) => {
                Err(never("breaks storage"))
            }
            _ => Err(no_such_fault()),
        }
    }

    /// Returns the firewall rules for a partition.
    fn cut(
        &mut self,
        sides: &[Selector],
        networks: Option<&Selector>,
        seen: &Observation,
    ) -> Operations {
        self.rules += 1;
        let sides = sides
            .iter()
            .map(|it| self.picked(it, seen))
            .collect::<Result<Vec<_>, _>>()?;
        let is_cut = |at: usize| {
            self.networks
                .get(at)
                .is_some_and(|name| networks.is_none_or(|it| it.surely_picks(name, None, None)))
        };
        self.survey.partition(self.rules, &sides, &is_cut)
    }
}

impl Survey {
    /// Returns the operations of the partition with this number, on the networks whose index
    /// `is_cut` accepts. A rule blocks both directions, so each side blocks only the sides before
    /// it.
    pub(crate) fn partition(
        &self,
        number: u32,
        sides: &[Vec<Member>],
        is_cut: &dyn Fn(usize) -> bool,
    ) -> Operations {
        let rule = Own::group(&format!("cut-{number}"));
        let mut operations = Vec::new();
        let mut from = Vec::new();
        for side in sides {
            let cut = |node: &Member| RemoteOperation::Cut {
                node: node.clone(),
                rule: rule.clone(),
                from: from.clone(),
            };
            // A rule without addresses would block all nodes.
            operations.extend(side.iter().filter(|_| !from.is_empty()).map(cut));
            from.extend(self.addresses(side, is_cut));
        }
        let expire = operations
            .iter()
            .filter_map(RemoteOperation::place)
            .map(|node| RemoteOperation::Expire {
                node: node.clone(),
                rule: rule.clone(),
            });
        let operations = [expire.collect(), operations].concat();
        match operations.is_empty() {
            true => Err(unfit(
                "the cluster does not report the addresses of its nodes",
            )),
            false => Ok(operations),
        }
    }

    fn addresses(&self, nodes: &[Member], is_cut: &dyn Fn(usize) -> bool) -> Vec<String> {
        let networks = self.setup.networks.iter().enumerate();
        let adapters = networks
            .filter(|(index, _)| is_cut(*index))
            .flat_map(|(_, adapters)| adapters);
        let theirs = adapters.filter(|it| nodes.iter().any(|node| node.name == it.node));
        theirs
            .map(|it| it.address.clone())
            .filter(|it| it.parse::<std::net::IpAddr>().is_ok())
            .collect()
    }
}

fn turn(fault: &NodeFault) -> Result<NodeAction, Refusal> {
    match fault {
        NodeFault::PowerOff => Ok(NodeAction::PowerOff),
        NodeFault::Reboot => Ok(NodeAction::Reboot),
        NodeFault::StopService => Ok(NodeAction::Stop),
        NodeFault::KillService => Ok(NodeAction::Kill),
        NodeFault::Database(_) => Err(never("damages the cluster database")),
        _ => Err(no_such_fault()),
    }
}

pub(super) fn no_such_fault() -> Refusal {
    unfit("it needs a fault that only labs have, such as a frozen machine or a pulled cable")
}
