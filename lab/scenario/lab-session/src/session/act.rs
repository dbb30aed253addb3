//! Converts a lab file's actions to operations of the administration API, resolving selectors.

use admin_api::{Kind, Operation};
use lab_backend::backend::MachineCommand;
use lab_environment::RunState;
use lab_file::model::{Action, ReplicationChange, Selector};
use top::restype::{CheckpointKey, CheckpointKind};

use super::{Session, Unfit};
use crate::operation::Underway;

impl Session {
    /// Begins an action at the active member with the lowest node number.
    ///
    /// # Errors
    /// It selects nothing at the moment, or no node can be asked.
    pub fn act(&mut self, action: &Action) -> Result<Underway, Unfit> {
        self.settling.before_disturbance(&self.world);
        if let Some(
            Operation::MoveGroup { group, .. }
            | Operation::MigrateVirtualMachine { group, .. }
            | Operation::FailOverAvailabilityGroup { group, .. },
        ) = action.operation()
        {
            self.mark_move(group);
        } else if crate::session::is_disruptive(action) {
            self.mark_all_moved();
        }
        let operations = match action {
            Action::Request {
                operation,
                via: Some(node),
            } => return self.operate_via(operation, node),
            Action::Operation(operation) | Action::Request { operation, .. } => {
                vec![operation.clone()]
            }
            Action::Selected {
                operation,
                selector,
            } => operation.applied_to(&self.selected_names(operation, selector)?),
            Action::ExpectPage {
                nodes,
                resource,
                page,
                ..
            } => {
                let read = |node| Operation::ReadVolume {
                    resource: resource.clone(),
                    node,
                    page: *page,
                };
                self.node_names(nodes)?.into_iter().map(read).collect()
            }
            Action::CreateGroup { group, .. } => {
                return self.send(vec![self.defined_group(group)?]);
            }
            Action::CreateResource {
                group, resource, ..
            } => {
                return self.send(vec![self.defined_resource(group, resource)?]);
            }
            Action::WriteRegistry { nodes, key, value } => {
                self.write_key(nodes, key, value)?;
                Vec::new()
            }
            Action::Replication { lun, change } => {
                self.change_replication(lun, change)?;
                Vec::new()
            }
            Action::Heal => {
                self.heal();
                Vec::new()
            }
            Action::Exec { .. } => {
                let why = "`do: exec` is a step of scenarios; use `looksalive exec` here";
                return Err(Unfit::Unplanned(why.to_owned()));
            }
        };
        match operations.as_slice() {
            [operation] => self.operate(operation),
            several => {
                let mut commands = Vec::new();
                for operation in several {
                    commands.extend(self.commands(operation)?);
                }
                self.send(commands)
            }
        }
    }

    fn selected_names(&mut self, of: &Operation, by: &Selector) -> Result<Vec<String>, Unfit> {
        if !matches!(of, Operation::SetProperty { target, .. } if target.kind == Kind::Network) {
            return self.node_names(by);
        }
        let (networks, names) = (self.networks(Some(by))?, &self.world.plan.names);
        Ok(networks.iter().map(|it| names.of_network(*it)).collect())
    }

    fn node_names(&mut self, selector: &Selector) -> Result<Vec<String>, Unfit> {
        let nodes = self.nodes(selector)?;
        let names = &self.world.plan.names;
        Ok(nodes.iter().map(|it| names.of_node(*it)).collect())
    }

    /// Writes a value on the selected nodes. `key` is taken as a registry key, unless a resource
    /// checkpoints a crypto key container of that name and none checkpoints such a registry key.
    fn write_key(&mut self, nodes: &Selector, key: &str, value: &str) -> Result<(), Unfit> {
        let [key, container] =
            [CheckpointKind::Registry, CheckpointKind::Crypto].map(|kind| CheckpointKey {
                kind,
                name: key.to_owned(),
            });
        let resources = &self.world.plan.model.resources;
        let is_watched = |key| resources.values().any(|it| it.checkpoints.contains(key));
        let key = if is_watched(&container) && !is_watched(&key) {
            container
        } else {
            key
        };
        for node in self.nodes(nodes)? {
            if self.world.run_state(node) == RunState::Off {
                return Err(Unfit::NoPower(self.world.plan.names.of_node(node)));
            }
            self.world
                .control(node, MachineCommand::WriteRegistry(&key, value.as_bytes()))?;
        }
        Ok(())
    }
}

/// Returns whether an action stops or moves something that clients use.
#[must_use]
pub fn is_disruptive(action: &Action) -> bool {
    if let Action::Replication { change, .. } = action {
        return matches!(change, ReplicationChange::Force(_));
    }
    matches!(
        action.operation(),
        Some(
            Operation::MoveGroup { .. }
                | Operation::OfflineGroup { .. }
                | Operation::OfflineResource { .. }
                | Operation::FailResource { .. }
                | Operation::DrainNode { .. }
                | Operation::ResumeNode { failback: true, .. }
                | Operation::StopNodes { .. }
                | Operation::EvictNodes { .. }
                | Operation::UpgradeNodes { .. }
                | Operation::MigrateVirtualMachine { .. }
                | Operation::FailOverAvailabilityGroup { .. }
        )
    )
}
