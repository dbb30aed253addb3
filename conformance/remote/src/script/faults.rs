//! Translates the faults of cases into remote operations.

use conformance::{Observation, Refusal};
use file::model::{FaultKind, NodeFault, Partition, ResourceFault, Selector, Sides, UpDown};

use super::{Operations, Script, never};
use crate::operation::{Member, Own, RemoteOperation, Turn};
use crate::unfit;

impl Script {
    pub(super) fn of_fault(&mut self, fault: &FaultKind, seen: &Observation) -> Operations {
        match fault {
            FaultKind::Node { nodes, fault } => self.turn(nodes, turn(fault)?, seen),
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

    /// Returns the firewall rules for a partition. A rule blocks both directions, so each side
    /// blocks only the sides before it.
    fn cut(
        &mut self,
        sides: &[Selector],
        networks: Option<&Selector>,
        seen: &Observation,
    ) -> Operations {
        self.rules += 1;
        let rule = Own::group(&format!("cut-{}", self.rules));
        let (mut operations, mut from) = (Vec::new(), Vec::new());
        for side in sides {
            let side = self.picked(side, seen)?;
            let cut = |node: &Member| RemoteOperation::Cut {
                node: node.clone(),
                rule: rule.clone(),
                from: from.clone(),
            };
            // A rule without addresses would block all nodes.
            operations.extend(side.iter().filter(|_| !from.is_empty()).map(cut));
            from.extend(self.addresses(&side, networks));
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

    fn addresses(&self, nodes: &[Member], networks: Option<&Selector>) -> Vec<String> {
        let meant = |name| networks.is_none_or(|it| it.surely_picks(name, None, None));
        let all = self.networks.iter().zip(&self.survey.setup.networks);
        let adapters = all.filter(|(name, _)| meant(name)).flat_map(|(_, it)| it);
        let theirs = adapters.filter(|it| nodes.iter().any(|node| node.name == it.node));
        let addresses = theirs.map(|it| it.address.clone());
        addresses
            .filter(|it| it.parse::<std::net::IpAddr>().is_ok())
            .collect()
    }
}

fn turn(fault: &NodeFault) -> Result<Turn, Refusal> {
    match fault {
        NodeFault::PowerOff => Ok(Turn::PowerOff),
        NodeFault::Reboot => Ok(Turn::Reboot),
        NodeFault::StopService => Ok(Turn::Stop),
        NodeFault::KillService => Ok(Turn::Kill),
        NodeFault::Database(_) => Err(never("damages the cluster database")),
        _ => Err(no_such_fault()),
    }
}

pub(super) fn no_such_fault() -> Refusal {
    unfit("it needs a fault that only labs have, such as a frozen machine or a pulled cable")
}
