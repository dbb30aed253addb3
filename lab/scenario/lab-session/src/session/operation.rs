//! Converts operations of the administration API to commands for the cluster: names become ids.
//! Whether an operation is allowed is left to the cluster.

use admin_api::{MigrationType, Operation};
use base::migration::Migration;
use bottom::csvfs::PageIo;
use lab_backend::backend::Backend;
use lab_environment::names::{REGISTER_DNS_RECORDS, REPAIR_OBJECT};
use lab_file::model::{Action, ReplicationChange};
use lab_plan::Plan;
use top::api::fault_domains::FaultDomainChange;
use top::api::{AVAILABLE_STORAGE, AdminCommand, DrainFailback, MoveRules};

use super::{create, lookup, property};
use crate::fault_domains;
use crate::unfit::Unfit;

/// Returns the command of an operation on one object.
pub(super) fn command(world: &dyn Backend, operation: &Operation) -> Result<AdminCommand, Unfit> {
    let plan = &world.plan;
    let node_id = |name: &str| lookup::node(plan, name);
    let group_id = |name| lookup::group(plan, name);
    let resource_id = |path| lookup::resource_at(plan, path);
    let of_tree = |change| AdminCommand::ChangeFaultDomains { change };
    Ok(match operation {
        Operation::ListObjects => AdminCommand::ListObjects,
        Operation::GetProperties { target } => AdminCommand::ListProperties {
            object: lookup::target(plan, target)?,
        },
        Operation::GetProperty { target, name } => AdminCommand::GetProperty {
            object: lookup::target(plan, target)?,
            name: name.clone(),
        },
        Operation::SetProperty {
            target,
            name,
            value,
        } => property::set(world, target, name, value)?,
        Operation::SetPrivateProperty {
            target,
            name,
            value,
            create,
        } => property::set_private(world, target, name, value.as_ref(), *create)?,
        Operation::MoveGroup { group, to, .. } if is_future_storage(plan, group) => {
            let to = to.as_deref().map(node_id).transpose()?;
            AdminCommand::PlaceAvailableStorage { to }
        }
        Operation::MoveGroup { .. } => move_group(plan, operation)?,
        Operation::MigrateVirtualMachine {
            group,
            to,
            migration,
        } => migrate(plan, group, to.as_deref(), *migration)?,
        Operation::FailOverAvailabilityGroup {
            group,
            to,
            allow_data_loss,
        } => AdminCommand::FailOverReplica {
            resource: lookup::availability_group(plan, group)?,
            to: node_id(to)?,
            allow_data_loss: *allow_data_loss,
        },
        Operation::ResumeReplica { group, node } => AdminCommand::ResumeReplica {
            resource: lookup::availability_group(plan, group)?,
            node: node_id(node)?,
        },
        Operation::OnlineGroup { group } => AdminCommand::OnlineGroup {
            group: group_id(group)?,
        },
        Operation::OfflineGroup { group } => AdminCommand::OfflineGroup {
            group: group_id(group)?,
        },
        Operation::CreateGroup { group } => create::empty_group(plan, group),
        Operation::DeleteGroup {
            group,
            with_resources,
        } => AdminCommand::DeleteGroup {
            group: group_id(group)?,
            with_resources: *with_resources,
        },
        Operation::OnlineResource { resource } => AdminCommand::OnlineResource {
            resource: resource_id(resource)?,
        },
        Operation::OfflineResource { resource } => AdminCommand::OfflineResource {
            resource: resource_id(resource)?,
        },
        Operation::FailResource { resource } => AdminCommand::FailResource {
            resource: resource_id(resource)?,
        },
        Operation::RepairResource { resource, dns_only } => AdminCommand::ControlResource {
            resource: resource_id(resource)?,
            code: if *dns_only {
                REGISTER_DNS_RECORDS
            } else {
                REPAIR_OBJECT
            },
            input: Vec::new(),
        },
        Operation::SetMaintenance { resource, on } => AdminCommand::SetMaintenanceMode {
            resource: resource_id(resource)?,
            on: *on,
            at: None,
        },
        Operation::CreateResource {
            group,
            name,
            resource_type,
            disk,
        } => create::bare_resource(plan, group, name, resource_type, disk.as_deref())?,
        Operation::DeleteResource { resource } => AdminCommand::DeleteResource {
            resource: resource_id(resource)?,
        },
        Operation::AddDisk { disk } => AdminCommand::AddDisk {
            disk: lookup::disk_named(plan, disk)?,
        },
        Operation::AddSharedVolume { resource } | Operation::RemoveSharedVolume { resource } => {
            AdminCommand::SetSharedVolume {
                resource: resource_id(resource)?,
                shared: matches!(operation, Operation::AddSharedVolume { .. }),
            }
        }
        Operation::MoveResource { resource, group } if is_future_storage(plan, group) => {
            let resource = resource_id(resource)?;
            AdminCommand::MoveToAvailableStorage { resource }
        }
        Operation::MoveResource { resource, group } => AdminCommand::ChangeResourceGroup {
            resource: resource_id(resource)?,
            group: group_id(group)?,
        },
        Operation::SetDependency {
            resource,
            provider,
            remove,
        } => dependency(plan, resource, provider, *remove)?,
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
        } => volume_io(plan, resource, node, PageIo::Read { page: *page })?,
        Operation::WriteVolume {
            resource,
            node,
            page,
            text,
        } => {
            let page = *page;
            let data = text.clone().into_bytes();
            volume_io(plan, resource, node, PageIo::Write { page, data })?
        }
        Operation::PauseNode { node } => AdminCommand::PauseNode {
            node: node_id(node)?,
            drain: false,
        },
        Operation::DrainNode { node, to: None } => AdminCommand::PauseNode {
            node: node_id(node)?,
            drain: true,
        },
        Operation::DrainNode { node, to: Some(to) } => AdminCommand::DrainTo {
            node: node_id(node)?,
            to: node_id(to)?,
        },
        Operation::ResumeNode {
            node,
            failback,
            by_policy,
        } => AdminCommand::ResumeNode {
            node: node_id(node)?,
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
        Operation::DeleteFaultDomain { name } => of_tree(FaultDomainChange::Delete(name.clone())),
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
pub(super) fn is_future_storage(plan: &Plan, group: &str) -> bool {
    group == AVAILABLE_STORAGE && lookup::group(plan, group).is_err()
}

fn move_group(plan: &Plan, operation: &Operation) -> Result<AdminCommand, Unfit> {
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
    let group = lookup::group(plan, group)?;
    let to = to.as_deref().map(|it| lookup::node(plan, it)).transpose()?;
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

fn dependency(plan: &Plan, of: &str, provider: &str, remove: bool) -> Result<AdminCommand, Unfit> {
    let (group, name) = lookup::split(plan, of)?;
    let resource = lookup::resource(plan, &group, &name)?;
    let provider = lookup::resource(plan, &group, provider)?;
    Ok(match remove {
        false => AdminCommand::AddDependency { resource, provider },
        true => AdminCommand::RemoveDependency { resource, provider },
    })
}

fn volume_io(plan: &Plan, resource: &str, node: &str, io: PageIo) -> Result<AdminCommand, Unfit> {
    let resource = lookup::resource_at(plan, resource)?;
    let at = lookup::node(plan, node)?;
    Ok(AdminCommand::VolumeIo { resource, at, io })
}

fn migrate(
    plan: &Plan,
    group: &str,
    to: Option<&str>,
    kind: MigrationType,
) -> Result<AdminCommand, Unfit> {
    Ok(AdminCommand::MigrateMachine {
        group: lookup::group(plan, group)?,
        to: to.map(|it| lookup::node(plan, it)).transpose()?,
        migration: match kind {
            MigrationType::Live => Migration::Live,
            MigrationType::Quick => Migration::Quick,
            MigrationType::Shutdown | MigrationType::TurnOff => Migration::Restart,
        },
    })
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
