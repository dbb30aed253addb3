//! The methods of [`Session`] that begin an action: they resolve its selectors, have it translated
//! to commands, and hand those to the administrator. None of them lets time pass.

use admin_api::{Kind, Operation};
use base::{Generation, NodeId, RequestId};
use lab_backend::requests;
use lab_file::model::{Action, ReplicationChange, Selector};
use top::api::AdminCommand;

use super::operation::{command, is_future_storage};
use super::{Session, Unfit, administer, create, replication, witness};
use crate::operation::Underway;

impl Session {
    /// Begins an action at the active member with the lowest node number.
    ///
    /// # Errors
    /// It selects nothing at the moment, or no node can be asked.
    pub fn act(&mut self, action: &Action) -> Result<Underway, Unfit> {
        self.settling.before_disturbance(&self.world);
        self.marker.note_action(action, &mut self.world);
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
                let command = create::defined_group(&self.world.plan, self.lab(), group)?;
                return self.send(vec![command]);
            }
            Action::CreateResource {
                group, resource, ..
            } => {
                let command =
                    create::defined_resource(&self.world.plan, self.lab(), group, resource)?;
                return self.send(vec![command]);
            }
            Action::WriteRegistry { nodes, key, value } => {
                let nodes = self.nodes(nodes)?;
                administer::write_key(&mut self.world, nodes, key, value)?;
                Vec::new()
            }
            Action::Replication { lun, change } => {
                if let Some(disk) = replication::changed_disk(&mut self.picker(), lun, change)? {
                    replication::change(&mut self.world, disk, change);
                    if *change != ReplicationChange::Suspend {
                        self.settling.note_repair(&self.world);
                    }
                }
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

    /// Begins an action, and follows it to its end while the session runs. Returns its requests.
    ///
    /// # Errors
    /// As [`Self::act`].
    pub fn attempt(&mut self, action: &Action) -> Result<Vec<RequestId>, Unfit> {
        let underway = self.act(action)?;
        let requests = underway.requests().to_vec();
        self.attempts.follow(underway, &self.world);
        Ok(requests)
    }

    /// Begins an operation at the lowest active member, on the side of the node that it names. The
    /// reply to a read is kept until [`lab_backend::requests::forget`].
    ///
    /// # Errors
    /// The operation names something that does not exist, or no node can be asked.
    pub fn operate(&mut self, operation: &Operation) -> Result<Underway, Unfit> {
        match operation {
            Operation::StartNodes {
                nodes,
                option,
                service_switch,
            } => {
                // Use the current functional level: the cluster may have been upgraded since the
                // lab file was read.
                let release = self.world.functional_level();
                let switch = service_switch.as_deref();
                let option = lab_file::words::start_option(self.lab(), release, *option, switch);
                let option = option.map_err(Unfit::Unplanned)?;
                let nodes = self.picker().listed(nodes)?;
                self.administrator.start(&mut self.world, &nodes, option)
            }
            Operation::StopNodes { nodes } => {
                let nodes = self.picker().listed(nodes)?;
                administer::stop(&mut self.world, nodes)
            }
            Operation::ClearNodes { nodes } => {
                let nodes = self.picker().listed(nodes)?;
                Ok(self.administrator.clear(&mut self.world, nodes))
            }
            Operation::UpgradeNodes { nodes, release } => {
                let release = release.parse::<Generation>();
                let release = release.map_err(|why| Unfit::Unplanned(why.to_string()))?;
                let nodes = self.picker().listed(nodes)?;
                administer::upgrade(&mut self.world, nodes, release)
            }
            read if read.is_read() => {
                let command = command(&self.world, read)?;
                let at = self.first_member()?;
                let request = requests::call(&mut self.world, at, command);
                Ok(Underway::of_requests(vec![request]))
            }
            other => {
                let commands = self.commands(other)?;
                self.send(commands)
            }
        }
    }

    /// Begins an operation at a node, whether that is a member or not.
    fn operate_via(&mut self, operation: &Operation, node: &str) -> Result<Underway, Unfit> {
        use Operation::{ClearNodes, StartNodes, StopNodes, UpgradeNodes};
        if matches!(
            operation,
            StartNodes { .. } | StopNodes { .. } | ClearNodes { .. } | UpgradeNodes { .. }
        ) {
            return self.operate(operation);
        }
        let at = self.node(node)?;
        let commands = self.commands(operation)?;
        if !self.world.live().contains(at) {
            return Err(Unfit::NobodyToAsk);
        }
        Ok(self.administrator.begin(&mut self.world, at, commands))
    }

    /// Returns the commands of an operation, and prepares the lab for them.
    fn commands(&mut self, operation: &Operation) -> Result<Vec<AdminCommand>, Unfit> {
        match operation {
            Operation::EvictNodes { nodes } => {
                self.for_each(nodes, |node| AdminCommand::EvictNode { node })
            }
            Operation::AddNodes { nodes } => {
                let nodes = self.picker().listed(nodes)?.into_iter();
                Ok(nodes.filter_map(|node| self.world.addition(node)).collect())
            }
            Operation::SetQuorum { witness, disk_only } => Ok(vec![witness::set_quorum(
                &mut self.file.lab,
                &mut self.world,
                witness,
                *disk_only,
            )?]),
            Operation::SetPrivateProperty {
                target,
                name,
                value: Some(value),
                ..
            } => {
                let command = command(&self.world, operation)?;
                create::install_service(&mut self.world, target, name, value);
                Ok(vec![command])
            }
            Operation::SetPossibleOwners {
                resource,
                nodes,
                remove,
            } => {
                let resource = self.resource_at(resource)?;
                self.for_each(nodes, |node| match remove {
                    false => AdminCommand::AddPossibleOwner { resource, node },
                    true => AdminCommand::RemovePossibleOwner { resource, node },
                })
            }
            // Until the cluster has created the group Available Storage, that group has no
            // resources to start or stop.
            Operation::OnlineGroup { group } | Operation::OfflineGroup { group }
                if is_future_storage(&self.world.plan, group) =>
            {
                Ok(Vec::new())
            }
            other => Ok(vec![command(&self.world, other)?]),
        }
    }

    fn for_each(
        &mut self,
        nodes: &[String],
        command: impl Fn(NodeId) -> AdminCommand,
    ) -> Result<Vec<AdminCommand>, Unfit> {
        Ok(self
            .picker()
            .listed(nodes)?
            .into_iter()
            .map(command)
            .collect())
    }

    fn send(&mut self, commands: Vec<AdminCommand>) -> Result<Underway, Unfit> {
        self.administrator.send(&mut self.world, commands)
    }

    fn selected_names(&mut self, of: &Operation, by: &Selector) -> Result<Vec<String>, Unfit> {
        if !matches!(of, Operation::SetProperty { target, .. } if target.kind == Kind::Network) {
            return self.node_names(by);
        }
        let networks = self.picker().networks(Some(by))?;
        let names = &self.world.plan.names;
        Ok(networks.iter().map(|it| names.of_network(*it)).collect())
    }

    fn node_names(&mut self, selector: &Selector) -> Result<Vec<String>, Unfit> {
        let nodes = self.nodes(selector)?;
        let names = &self.world.plan.names;
        Ok(nodes.iter().map(|it| names.of_node(*it)).collect())
    }
}
