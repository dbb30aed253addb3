//! Translates the administrator actions of cases into remote operations.

use base::ResourceState;
use conformance::{Observation, Refusal};
use lab_file::model::{Action, ObjectKind, Operation, PropertyValue, Selector, StartOption};

use super::{Operations, Script, groups, never, of_networks};
use crate::operation::{FaultProbe, NodeAction, Object, Own, RemoteOperation};
use crate::unfit;

/// Properties that are never set, even to test a refusal, because they would change the quorum.
const OF_QUORUM: [&str; 6] = [
    "DynamicQuorum",
    "FixQuorum",
    "PreventQuorum",
    "NeedsPreventQuorum",
    "QuorumType",
    "QuorumTypeValue",
];

impl Script {
    pub(super) fn of_action(&mut self, action: &Action, seen: &Observation) -> Operations {
        match action {
            Action::Operation(operation)
            | Action::Request {
                operation,
                via: None,
            } => self.of_operation(operation, seen),
            Action::Selected {
                operation,
                selector,
            } => self.of_selected(operation, selector, seen),
            Action::CreateGroup { group, .. } => self.group(group),
            Action::CreateResource {
                group, resource, ..
            } => {
                let made = self.resource(group, resource)?.into_iter();
                Ok(made.chain(groups::dependencies(group, resource)).collect())
            }
            Action::Heal => Ok(self.standing.drain(..).map(|(_, it)| it).collect()),
            _ => Err(no_command()),
        }
    }

    fn of_selected(
        &self,
        operation: &Operation,
        nodes: &Selector,
        seen: &Observation,
    ) -> Operations {
        match operation {
            Operation::PauseNode { .. } => self.turn(nodes, NodeAction::Pause, seen),
            Operation::DrainNode { .. } => self.turn(nodes, NodeAction::Drain, seen),
            Operation::ResumeNode {
                failback: false, ..
            } => self.turn(nodes, NodeAction::Resume, seen),
            Operation::StopNodes { .. } => self.stop(nodes, seen),
            Operation::StartNodes {
                option: Some(StartOption::Plain),
                ..
            } => self.turn(nodes, NodeAction::Start, seen),
            Operation::StartNodes { .. } => {
                Err(never("starts a node with a switch such as ForceQuorum"))
            }
            Operation::EvictNodes { .. } | Operation::AddNodes { .. } => {
                Err(never("evicts or adds a node"))
            }
            Operation::UpgradeNodes { .. } => Err(never("upgrades")),
            Operation::SetProperty { target, .. } if target.kind == ObjectKind::Network => {
                Err(of_networks())
            }
            _ => {
                let mut operations = Vec::new();
                let picked = self.picked(nodes, seen)?;
                let named = self.survey.named().filter(|(_, it)| picked.contains(it));
                let names: Vec<String> = named.map(|(name, _)| name).collect();
                for operation in operation.applied_to(&names) {
                    operations.extend(self.of_operation(&operation, seen)?);
                }
                Ok(operations)
            }
        }
    }

    fn of_operation(&self, operation: &Operation, seen: &Observation) -> Operations {
        match operation {
            Operation::UpdateFunctionalLevel => Err(never("upgrades")),
            Operation::SetQuorum { .. } => Err(never("changes the quorum")),
            Operation::SetProperty {
                target,
                name,
                value: PropertyValue::Text(value),
            } => self.set((target.kind, target.name.as_deref()), name, value),
            Operation::MoveGroup {
                group,
                to,
                ignore_lock,
                queue: false,
                return_on_error: false,
                ignore_anti_affinity: false,
            } => Ok(vec![RemoteOperation::Move {
                group: Own::group(group),
                to: to.as_deref().map(|it| self.member(it)).transpose()?,
                ignore_lock: *ignore_lock,
            }]),
            other => Ok(vec![remote_operation(other, seen)?]),
        }
    }

    pub(super) fn turn(
        &self,
        nodes: &Selector,
        turn: NodeAction,
        seen: &Observation,
    ) -> Operations {
        let nodes = self.picked(nodes, seen)?.into_iter();
        Ok(nodes.map(|it| RemoteOperation::Node(it, turn)).collect())
    }

    /// Returns the operations that stop nodes. A whole cluster is stopped at once: if its nodes
    /// stopped one by one, the last would get all groups and the newest database.
    fn stop(&self, nodes: &Selector, seen: &Observation) -> Operations {
        let picked = self.picked(nodes, seen)?;
        let is_whole = seen.nodes.keys().all(|node| seen.up(node));
        match picked.as_slice() {
            [first, _, ..] if is_whole && picked.len() == self.survey.members.len() => {
                let stop = RemoteOperation::Node(first.clone(), NodeAction::StopCluster);
                let verify = picked
                    .into_iter()
                    .map(|it| RemoteOperation::Verify(it, FaultProbe::Stopped));
                Ok([stop].into_iter().chain(verify).collect())
            }
            _ => self.turn(nodes, NodeAction::Stop, seen),
        }
    }

    fn set(&self, of: (ObjectKind, Option<&str>), name: &str, value: &str) -> Operations {
        if OF_QUORUM.iter().any(|it| it.eq_ignore_ascii_case(name)) {
            return Err(never("changes the quorum"));
        }
        let object = match of {
            (ObjectKind::Cluster, _) => Object::Cluster,
            (ObjectKind::Group, Some(group)) => Object::Group(Own::group(group)),
            (ObjectKind::Resource, Some(path)) => Object::Resource(own(path)),
            (ObjectKind::Type, Some(name)) => Object::Type(name.to_owned()),
            (ObjectKind::Node, Some(node)) => Object::Node(self.member(node)?),
            _ => return Err(no_command()),
        };
        let property = self.property(object, name)?;
        Ok(vec![RemoteOperation::Set(property, value.to_owned())])
    }
}

/// Converts `GROUP/RESOURCE` to the resource's name on the cluster.
fn own(path: &str) -> Own {
    let (group, resource) = path.split_once('/').unwrap_or_default();
    Own::resource(group, resource)
}

/// Translates an operation on one group or resource.
fn remote_operation(operation: &Operation, seen: &Observation) -> Result<RemoteOperation, Refusal> {
    Ok(match operation {
        Operation::OnlineGroup { group } => RemoteOperation::SwitchGroup(Own::group(group), true),
        Operation::OfflineGroup { group } => RemoteOperation::SwitchGroup(Own::group(group), false),
        Operation::OnlineResource { resource } => {
            RemoteOperation::SwitchResource(own(resource), true)
        }
        Operation::OfflineResource { resource } => {
            RemoteOperation::SwitchResource(own(resource), false)
        }
        Operation::FailResource { resource } => RemoteOperation::Fail(own(resource)),
        Operation::DeleteGroup {
            group,
            with_resources,
        } => RemoteOperation::RemoveGroup {
            group: Own::group(group),
            with_resources: *with_resources,
        },
        // The cmdlet takes an online resource offline first, which would hide the cluster's
        // refusal.
        Operation::DeleteResource { resource }
            if seen.state(resource) == ResourceState::Offline =>
        {
            RemoteOperation::RemoveResource(own(resource))
        }
        Operation::SetDependency {
            resource,
            provider,
            remove,
        } => {
            let (group, _) = resource.split_once('/').unwrap_or_default();
            RemoteOperation::Depend {
                resource: own(resource),
                provider: Own::resource(group, provider),
                adds: !remove,
            }
        }
        _ => return Err(no_command()),
    })
}

fn no_command() -> Refusal {
    unfit("it needs an operation that this subject has no command for")
}
