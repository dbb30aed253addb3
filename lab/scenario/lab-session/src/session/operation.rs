//! Converts operations of the administration API to commands for the cluster: names become ids.
//!
//! Whether an operation is allowed is left to the cluster. Operations on machines, such as starting
//! a service, are executed at once.

use admin_api::Operation;
use base::NodeId;
use bottom::csvfs::PageIo;
use lab_environment::names::{REGISTER_DNS_RECORDS, REPAIR_OBJECT};
use top::api::fault_domains::FaultDomainChange;
use top::api::{AVAILABLE_STORAGE, AdminCommand, DrainFailback, MoveRules, Object};

use super::{Session, Unfit};
use crate::fault_domains;
use crate::operation::Underway;

impl Session {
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
                let (release, switch) = (self.world.functional_level(), service_switch.as_deref());
                let option = lab_file::words::start_option(&self.lab, release, *option, switch);
                let (option, nodes) = (option.map_err(Unfit::Unplanned)?, self.select(nodes)?);
                self.start(&nodes, option)
            }
            Operation::StopNodes { nodes } => self.stop(nodes),
            Operation::ClearNodes { nodes } => self.clear(nodes),
            Operation::UpgradeNodes { nodes, release } => self.upgrade(nodes, release),
            read if read.is_read() => {
                let request = self.read(self.command(read)?)?;
                Ok(Underway::of_requests(vec![request]))
            }
            other => {
                let commands = self.commands(other)?;
                self.send(commands)
            }
        }
    }

    /// Begins an operation at a node, whether that is a member or not.
    pub(super) fn operate_via(
        &mut self,
        operation: &Operation,
        node: &str,
    ) -> Result<Underway, Unfit> {
        use Operation::{ClearNodes, StartNodes, StopNodes, UpgradeNodes};
        if matches!(
            operation,
            StartNodes { .. } | StopNodes { .. } | ClearNodes { .. } | UpgradeNodes { .. }
        ) {
            return self.operate(operation);
        }
        let (at, commands) = (self.node(node)?, self.commands(operation)?);
        if !self.world.live().contains(at) {
            return Err(Unfit::NobodyToAsk);
        }
        Ok(self.begin(at, commands))
    }

    pub(super) fn send(&mut self, commands: Vec<AdminCommand>) -> Result<Underway, Unfit> {
        if commands.is_empty() {
            return Ok(Underway::of_requests(Vec::new()));
        }
        let quorate = self.observer().quorate();
        let leaving = commands.iter().filter_map(|command| match command {
            AdminCommand::EvictNode { node } => Some(*node),
            _ => None,
        });
        // Prefer a member that is not being evicted, because an evicted node stops before it can
        // answer.
        let staying = quorate.difference(leaving.collect());
        // In a split brain, the node that a command names is in the view of only one side.
        let named = commands.iter().find_map(named_node);
        let observer = self.observer();
        let knows = |it: &NodeId| named.is_some_and(|node| observer.node(*it).view.contains(node));
        let at = staying.iter().find(knows);
        let at = at.or(staying.first()).or(quorate.first());
        let at = at.ok_or(Unfit::NobodyToAsk)?;
        Ok(self.begin(at, commands))
    }

    pub(super) fn commands(&mut self, operation: &Operation) -> Result<Vec<AdminCommand>, Unfit> {
        match operation {
            Operation::EvictNodes { nodes } => {
                self.for_each(nodes, |node| AdminCommand::EvictNode { node })
            }
            Operation::AddNodes { nodes } => self.additions(nodes),
            Operation::SetQuorum { witness, disk_only } => {
                Ok(vec![self.set_quorum(witness, *disk_only)?])
            }
            Operation::SetPrivateProperty {
                target,
                name,
                value: Some(value),
                ..
            } => {
                let command = self.command(operation)?;
                self.install_service(target, name, value);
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
                if self.is_future_storage(group) =>
            {
                Ok(Vec::new())
            }
            other => Ok(vec![self.command(other)?]),
        }
    }

    /// Returns the command of an operation on one object.
    fn command(&self, operation: &Operation) -> Result<AdminCommand, Unfit> {
        let of_tree = |change| AdminCommand::ChangeFaultDomains { change };
        Ok(match operation {
            Operation::ListObjects => AdminCommand::ListObjects,
            Operation::GetProperties { target } => AdminCommand::ListProperties {
                object: self.target(target)?,
            },
            Operation::GetProperty { target, name } => AdminCommand::GetProperty {
                object: self.target(target)?,
                name: name.clone(),
            },
            Operation::SetProperty {
                target,
                name,
                value,
            } => self.set(target, name, value)?,
            Operation::SetPrivateProperty {
                target,
                name,
                value,
                create,
            } => self.set_private(target, name, value.as_ref(), *create)?,
            Operation::MoveGroup { group, to, .. } if self.is_future_storage(group) => {
                let to = to.as_deref().map(|it| self.node(it)).transpose()?;
                AdminCommand::PlaceAvailableStorage { to }
            }
            Operation::MoveGroup { .. } => self.move_group(operation)?,
            Operation::MigrateVirtualMachine {
                group,
                to,
                migration,
            } => self.migration(group, to.as_deref(), *migration)?,
            Operation::FailOverAvailabilityGroup {
                group,
                to,
                allow_data_loss,
            } => AdminCommand::FailOverReplica {
                resource: self.availability_group(group)?,
                to: self.node(to)?,
                allow_data_loss: *allow_data_loss,
            },
            Operation::ResumeReplica { group, node } => AdminCommand::ResumeReplica {
                resource: self.availability_group(group)?,
                node: self.node(node)?,
            },
            Operation::OnlineGroup { group } => AdminCommand::OnlineGroup {
                group: self.group(group)?,
            },
            Operation::OfflineGroup { group } => AdminCommand::OfflineGroup {
                group: self.group(group)?,
            },
            Operation::CreateGroup { group } => self.empty_group(group),
            Operation::DeleteGroup {
                group,
                with_resources,
            } => AdminCommand::DeleteGroup {
                group: self.group(group)?,
                with_resources: *with_resources,
            },
            Operation::OnlineResource { resource } => AdminCommand::OnlineResource {
                resource: self.resource_at(resource)?,
            },
            Operation::OfflineResource { resource } => AdminCommand::OfflineResource {
                resource: self.resource_at(resource)?,
            },
            Operation::FailResource { resource } => AdminCommand::FailResource {
                resource: self.resource_at(resource)?,
            },
            Operation::RepairResource { resource, dns_only } => AdminCommand::ControlResource {
                resource: self.resource_at(resource)?,
                code: if *dns_only {
                    REGISTER_DNS_RECORDS
                } else {
                    REPAIR_OBJECT
                },
                input: Vec::new(),
            },
            Operation::SetMaintenance { resource, on } => AdminCommand::SetMaintenanceMode {
                resource: self.resource_at(resource)?,
                on: *on,
                at: None,
            },
            Operation::CreateResource {
                group,
                name,
                resource_type,
                disk,
            } => self.bare_resource(group, name, resource_type, disk.as_deref())?,
            Operation::DeleteResource { resource } => AdminCommand::DeleteResource {
                resource: self.resource_at(resource)?,
            },
            Operation::AddDisk { disk } => AdminCommand::AddDisk {
                disk: self.disk_named(disk)?,
            },
            Operation::AddSharedVolume { resource }
            | Operation::RemoveSharedVolume { resource } => AdminCommand::SetSharedVolume {
                resource: self.resource_at(resource)?,
                shared: matches!(operation, Operation::AddSharedVolume { .. }),
            },
            Operation::MoveResource { resource, group } if self.is_future_storage(group) => {
                let resource = self.resource_at(resource)?;
                AdminCommand::MoveToAvailableStorage { resource }
            }
            Operation::MoveResource { resource, group } => AdminCommand::ChangeResourceGroup {
                resource: self.resource_at(resource)?,
                group: self.group(group)?,
            },
            Operation::SetDependency {
                resource,
                provider,
                remove,
            } => self.dependency(resource, provider, *remove)?,
            Operation::CreateResourceType {
                name,
                dll,
                display_name,
            } => AdminCommand::CreateResourceType {
                name: name.clone(),
                display_name: display_name.as_ref().unwrap_or(name).clone(),
                dll: dll.clone(),
            },
            Operation::DeleteResourceType { name } => {
                AdminCommand::DeleteResourceType { name: name.clone() }
            }
            Operation::ReadVolume {
                resource,
                node,
                page,
            } => self.volume_io(resource, node, PageIo::Read { page: *page })?,
            Operation::WriteVolume {
                resource,
                node,
                page,
                text,
            } => {
                let (page, data) = (*page, text.clone().into_bytes());
                self.volume_io(resource, node, PageIo::Write { page, data })?
            }
            Operation::PauseNode { node } => AdminCommand::PauseNode {
                node: self.node(node)?,
                drain: false,
            },
            Operation::DrainNode { node, to: None } => AdminCommand::PauseNode {
                node: self.node(node)?,
                drain: true,
            },
            Operation::DrainNode { node, to: Some(to) } => AdminCommand::DrainTo {
                node: self.node(node)?,
                to: self.node(to)?,
            },
            Operation::ResumeNode {
                node,
                failback,
                by_policy,
            } => AdminCommand::ResumeNode {
                node: self.node(node)?,
                failback: failback.then_some(match by_policy {
                    true => DrainFailback::Policy,
                    false => DrainFailback::Immediate,
                }),
            },
            Operation::CreateFaultDomain { domain } => {
                of_tree(FaultDomainChange::Create(fault_domains::to_cluster(domain)))
            }
            Operation::SetFaultDomain {
                name,
                new_name,
                parent,
                description,
                location,
            } => of_tree(FaultDomainChange::Set {
                name: name.clone(),
                new_name: new_name.clone(),
                parent: parent.clone(),
                description: description.clone(),
                location: location.clone(),
            }),
            Operation::DeleteFaultDomain { name } => {
                of_tree(FaultDomainChange::Delete(name.clone()))
            }
            Operation::ReplaceFaultDomains { domains } => {
                let domains = domains.iter().map(fault_domains::to_cluster);
                of_tree(FaultDomainChange::Replace(domains.collect()))
            }
            Operation::UpdateFunctionalLevel => AdminCommand::UpdateFunctionalLevel,
            Operation::StartNodes { .. }
            | Operation::StopNodes { .. }
            | Operation::ClearNodes { .. }
            | Operation::UpgradeNodes { .. }
            | Operation::EvictNodes { .. }
            | Operation::AddNodes { .. }
            | Operation::SetQuorum { .. }
            | Operation::SetPossibleOwners { .. } => {
                unreachable!("`operate` and `commands` take these")
            }
        })
    }

    /// Returns whether `group` is Available Storage, and the cluster has not created it yet.
    fn is_future_storage(&self, group: &str) -> bool {
        group == AVAILABLE_STORAGE && self.group(group).is_err()
    }

    fn move_group(&self, operation: &Operation) -> Result<AdminCommand, Unfit> {
        let Operation::MoveGroup {
            group,
            to,
            queue,
            ignore_lock,
            return_on_error,
            ignore_anti_affinity,
        } = operation
        else {
            unreachable!("only called for a move");
        };
        let group = self.group(group)?;
        let to = to.as_deref().map(|it| self.node(it)).transpose()?;
        let rules = MoveRules {
            ignores_lock: *ignore_lock,
            returns: *return_on_error,
            ignores_affinity: *ignore_anti_affinity,
        };
        match (queue, rules == MoveRules::default()) {
            (false, true) => Ok(AdminCommand::MoveGroup { group, to }),
            (false, false) => Ok(AdminCommand::MoveGroupBy { group, to, rules }),
            (true, true) => Ok(AdminCommand::QueueMove { group, to }),
            (true, false) => Err(Unfit::Unplanned(
                "a queued move takes no other flags".into(),
            )),
        }
    }

    fn dependency(&self, of: &str, provider: &str, remove: bool) -> Result<AdminCommand, Unfit> {
        let (group, name) = self.split(of)?;
        let resource = self.resource(&group, &name)?;
        let provider = self.resource(&group, provider)?;
        Ok(match remove {
            false => AdminCommand::AddDependency { resource, provider },
            true => AdminCommand::RemoveDependency { resource, provider },
        })
    }

    fn volume_io(&self, resource: &str, node: &str, io: PageIo) -> Result<AdminCommand, Unfit> {
        let (resource, at) = (self.resource_at(resource)?, self.node(node)?);
        Ok(AdminCommand::VolumeIo { resource, at, io })
    }

    fn for_each(
        &mut self,
        nodes: &[String],
        command: impl Fn(NodeId) -> AdminCommand,
    ) -> Result<Vec<AdminCommand>, Unfit> {
        Ok(self.select(nodes)?.into_iter().map(command).collect())
    }
}

/// Returns the node that a command is about, or to which it moves something.
fn named_node(command: &AdminCommand) -> Option<NodeId> {
    use AdminCommand as C;
    match *command {
        C::MoveGroup { to, .. }
        | C::QueueMove { to, .. }
        | C::MoveGroupBy { to, .. }
        | C::MigrateMachine { to, .. }
        | C::PlaceAvailableStorage { to } => to,
        C::PauseNode { node, .. }
        | C::DrainTo { node, .. }
        | C::ResumeNode { node, .. }
        | C::ResumeReplica { node, .. }
        | C::FailOverReplica { to: node, .. }
        | C::VolumeIo { at: node, .. }
        | C::SetProperty {
            object: Object::Node { node },
            ..
        } => Some(node),
        _ => None,
    }
}
