//! Collects the operations that undo the configuration changes of a run with random faults, so that
//! the cluster can recover at its end.

use lab_file::model::{Lab, Operation, PropertyValue, StartOption};

/// The node property that lets a starting node join a cluster but not form one.
const ONLY_JOINS: &str = "NeedsPreventQuorum";
/// Properties that can keep groups or nodes offline, each with a value that lets them come online.
const PROPERTIES: [(&str, &str); 4] = [
    (ONLY_JOINS, "0"),
    ("AntiAffinityClassNames", ""),
    ("LockedFromMoving", "0"),
    ("Role", "3"),
];

/// The operations that undo the configuration changes of a run so far.
#[derive(Clone, Debug, Default)]
pub(super) struct Undo {
    /// The operations to send to the cluster.
    pub(super) operations: Vec<Operation>,
    /// The nodes that may have been started with PreventQuorum, so that they can only join. If that
    /// applies to all nodes, none forms a cluster.
    pub(super) told_to_join: Vec<String>,
}

impl Undo {
    /// Notes an operation of the plan.
    pub(super) fn note(&mut self, operation: &Operation, lab: &Lab) {
        match operation {
            Operation::StartNodes {
                nodes,
                option: Some(StartOption::PreventQuorum),
                ..
            } => self.told_to_join.extend_from_slice(nodes),
            Operation::SetProperty { target, name, .. } if name == ONLY_JOINS => {
                self.told_to_join.extend(target.name.clone());
            }
            _ => {}
        }
        for inverse in inverse(operation, lab) {
            if !self.operations.contains(&inverse) {
                self.operations.push(inverse);
            }
        }
    }

    /// Returns whether the run has asked the cluster to change its quorum configuration.
    pub(super) fn has_another_quorum(&self) -> bool {
        let mut all = self.operations.iter();
        all.any(|it| matches!(it, Operation::SetQuorum { .. }))
    }
}

fn inverse(operation: &Operation, lab: &Lab) -> Vec<Operation> {
    let mut inverse = operation.clone();
    match &mut inverse {
        Operation::SetProperty { name, value, .. } => {
            let Some((_, harmless)) = PROPERTIES.iter().find(|(known, _)| *known == name) else {
                return Vec::new();
            };
            *value = PropertyValue::Text((*harmless).to_owned());
        }
        // The first removal makes a list of owners, which lacks the nodes that are evicted then or
        // later. So every node is added, each by an operation that can be refused on its own.
        Operation::SetPossibleOwners {
            resource,
            nodes,
            remove: true,
        } => {
            let add = |node: &String| Operation::SetPossibleOwners {
                resource: resource.clone(),
                nodes: vec![node.clone()],
                remove: false,
            };
            return lab.cluster.members.iter().chain(&*nodes).map(add).collect();
        }
        Operation::SetQuorum { witness, disk_only } => {
            *witness = lab.cluster.witness.clone().into();
            *disk_only = lab.cluster.quorum.model == base::QuorumModel::DiskOnly;
        }
        _ => return Vec::new(),
    }
    vec![inverse]
}
