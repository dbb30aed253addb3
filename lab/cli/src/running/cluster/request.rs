//! Converts a `cluster` command to a request of the administration API.

use admin_api::{ObjectRef, Operation, Request, StartOption, Value, Witness};

use super::commands::{Action, FaultDomainAction, FaultDomainKind, Kind, Switch, WitnessKind};

/// Returns the request, or a message about a mistake that the parser cannot detect.
pub(super) fn request(action: Action, wait: Option<u32>) -> Result<Request, &'static str> {
    Ok(match action {
        Action::Get | Action::Quorum => Request::Show,
        Action::Snapshot => Request::Snapshot,
        Action::Log {
            node,
            minutes,
            destination,
        } => Request::ClusterLog {
            node,
            minutes,
            sections: destination.is_some(),
        },
        Action::Create { what, r#as } => Request::Step {
            step: creation(&what, r#as)?,
        },
        other => Request::Cluster {
            operation: operation(other)?,
            wait,
        },
    })
}

/// Returns the lab file step that creates a role or resource. A step is used instead of an
/// operation, because `definition` is in lab file syntax.
pub(crate) fn creation(what: &str, definition: Option<String>) -> Result<String, &'static str> {
    let name = serde_json::json!(what);
    match (is_resource(what), definition) {
        (true, None) => Err("what is the resource? add '{ type: ... }'"),
        (true, Some(it)) => Ok(format!("{{ do: create, resource: {name}, as: {it} }}")),
        (false, Some(it)) => Ok(format!("{{ do: create, group: {name}, resources: {it} }}")),
        (false, None) => Ok(format!("{{ do: create, group: {name} }}")),
    }
}

fn is_resource(name: &str) -> bool {
    name.contains('/')
}

fn operation(action: Action) -> Result<Operation, &'static str> {
    Ok(match action {
        Action::Move {
            group: resource,
            to: Some(group),
            queue: false,
            ignore_lock: false,
            return_on_error: false,
            ignore_anti_affinity: false,
        } if is_resource(&resource) => Operation::MoveResource { resource, group },
        Action::Move { group, .. } if is_resource(&group) => {
            return Err("a resource moves to another role: name that role, and no flags");
        }
        Action::Move {
            group,
            to,
            queue,
            ignore_lock,
            return_on_error,
            ignore_anti_affinity,
        } => Operation::MoveGroup {
            group,
            to,
            queue,
            ignore_lock,
            return_on_error,
            ignore_anti_affinity,
        },
        Action::Migrate { group, to, r#type } => Operation::MigrateVirtualMachine {
            group,
            to,
            migration: r#type.into(),
        },
        Action::Failover {
            group,
            to,
            allow_data_loss,
        } => Operation::FailOverAvailabilityGroup {
            group,
            to,
            allow_data_loss,
        },
        Action::ResumeReplica { group, node } => Operation::ResumeReplica { group, node },
        Action::List { .. } => Operation::ListObjects,
        Action::Show {
            kind,
            name,
            property,
        } => show(target(kind, name), property),
        Action::Set { kind, argv } => set(kind, argv)?,
        Action::Maintenance { resource, to } => Operation::SetMaintenance {
            resource,
            on: to == Switch::On,
        },
        Action::Volume {
            resource,
            node,
            page,
            write,
        } => volume(resource, node, page, write),
        Action::Online { what } if is_resource(&what) => {
            Operation::OnlineResource { resource: what }
        }
        Action::Online { what } => Operation::OnlineGroup { group: what },
        Action::Offline { what } if is_resource(&what) => {
            Operation::OfflineResource { resource: what }
        }
        Action::Offline { what } => Operation::OfflineGroup { group: what },
        Action::Delete {
            what,
            with_resources,
        } => delete(what, with_resources)?,
        Action::Fail { resource } => Operation::FailResource { resource },
        Action::Repair { resource } => Operation::RepairResource {
            resource,
            dns_only: false,
        },
        Action::Depend {
            resource,
            provider,
            remove,
        } => Operation::SetDependency {
            resource,
            provider,
            remove,
        },
        Action::Own {
            resource,
            nodes,
            remove,
        } => Operation::SetPossibleOwners {
            resource,
            nodes,
            remove,
        },
        Action::Drain { node, to }
        | Action::Pause {
            node,
            drain: true,
            to,
        } => Operation::DrainNode { node, to },
        Action::Pause { node, .. } => Operation::PauseNode { node },
        Action::Resume {
            node,
            failback,
            by_policy,
        } => Operation::ResumeNode {
            node,
            failback,
            by_policy,
        },
        Action::AddDisk { disk } => Operation::AddDisk { disk },
        Action::AddVolume { resource } => Operation::AddSharedVolume { resource },
        Action::RemoveVolume { resource } => Operation::RemoveSharedVolume { resource },
        Action::FaultDomain(action) => fault_domain(action),
        Action::Start {
            nodes,
            force_quorum,
            prevent_quorum,
            clear_quarantine,
        } => start(nodes, [force_quorum, prevent_quorum, clear_quarantine])?,
        Action::Stop { nodes } => Operation::StopNodes { nodes },
        Action::Evict { node } => Operation::EvictNodes { nodes: vec![node] },
        Action::Add { node } => Operation::AddNodes { nodes: vec![node] },
        Action::Upgrade { node, to } => Operation::UpgradeNodes {
            nodes: vec![node],
            release: to.to_string(),
        },
        Action::UpdateFunctionalLevel => Operation::UpdateFunctionalLevel,
        Action::Witness {
            kind,
            name,
            disk_only,
        } => Operation::SetQuorum {
            witness: witness(kind, name)?,
            disk_only,
        },
        Action::Get
        | Action::Quorum
        | Action::Snapshot
        | Action::Log { .. }
        | Action::Create { .. } => unreachable!("`request` takes what is not an operation"),
    })
}

fn volume(resource: String, node: String, page: u32, write: Option<String>) -> Operation {
    match write {
        Some(text) => Operation::WriteVolume {
            resource,
            node,
            page,
            text,
        },
        None => Operation::ReadVolume {
            resource,
            node,
            page,
        },
    }
}

fn target(kind: Kind, name: Option<String>) -> ObjectRef {
    let kind = kind.into();
    ObjectRef { kind, name }
}

fn show(target: ObjectRef, property: Option<String>) -> Operation {
    match property {
        Some(name) => Operation::GetProperty { target, name },
        None => Operation::GetProperties { target },
    }
}

fn set(kind: Kind, mut arguments: Vec<String>) -> Result<Operation, &'static str> {
    let (value, name) = arguments
        .pop()
        .zip(arguments.pop())
        .ok_or("give PROPERTY VALUE")?;
    let target = target(kind, arguments.pop());
    let value = Value::Text(value);
    Ok(Operation::SetProperty {
        target,
        name,
        value,
    })
}

fn delete(what: String, with_resources: bool) -> Result<Operation, &'static str> {
    match (is_resource(&what), with_resources) {
        (true, true) => Err("--with-resources is for roles"),
        (true, false) => Ok(Operation::DeleteResource { resource: what }),
        (false, _) => Ok(Operation::DeleteGroup {
            group: what,
            with_resources,
        }),
    }
}

/// Returns a start operation. The three `flags` are `--force-quorum`, `--prevent-quorum` and
/// `--clear-quarantine`; clap allows only one of them.
fn start(arguments: Vec<String>, flags: [bool; 3]) -> Result<Operation, &'static str> {
    let options = [
        StartOption::ForceQuorum,
        StartOption::PreventQuorum,
        StartOption::ClearQuarantine,
    ];
    let option = flags
        .into_iter()
        .zip(options)
        .find_map(|(is_set, it)| is_set.then_some(it));
    let (mut switches, nodes): (Vec<_>, Vec<_>) =
        arguments.into_iter().partition(|it| it.starts_with('/'));
    match (switches.pop(), switches.is_empty(), nodes.is_empty()) {
        (_, false, _) => Err("a service is started with one switch"),
        (_, _, true) => Err("which node?"),
        (service_switch, ..) => Ok(Operation::StartNodes {
            nodes,
            option,
            service_switch,
        }),
    }
}

fn witness(kind: WitnessKind, name: Option<String>) -> Result<Witness, &'static str> {
    match (kind, name) {
        (WitnessKind::None, None) => Ok(Witness::None),
        (WitnessKind::Disk, Some(disk)) => Ok(Witness::Disk { disk }),
        (WitnessKind::Share, Some(endpoint)) => Ok(Witness::Share { endpoint }),
        (WitnessKind::Cloud, Some(endpoint)) => Ok(Witness::Cloud { endpoint }),
        (WitnessKind::None, Some(_)) => Err("`none` takes no name"),
        (WitnessKind::Disk, None) => Err("which disk? name it as ARRAY/LUN"),
        (WitnessKind::Share | WitnessKind::Cloud, None) => Err("which endpoint?"),
    }
}

fn fault_domain(action: FaultDomainAction) -> Operation {
    match action {
        FaultDomainAction::Create {
            kind,
            name,
            details,
        } => Operation::CreateFaultDomain {
            domain: admin_api::FaultDomain {
                name,
                kind: match kind {
                    FaultDomainKind::Site => admin_api::FaultDomainKind::Site,
                    FaultDomainKind::Rack => admin_api::FaultDomainKind::Rack,
                    FaultDomainKind::Chassis => admin_api::FaultDomainKind::Chassis,
                },
                parent: details.parent,
                description: details.description,
                location: details.location,
            },
        },
        FaultDomainAction::Set {
            name,
            rename,
            details,
        } => Operation::SetFaultDomain {
            name,
            new_name: rename,
            parent: details.parent,
            description: details.description,
            location: details.location,
        },
        FaultDomainAction::Delete { name } => Operation::DeleteFaultDomain { name },
    }
}
