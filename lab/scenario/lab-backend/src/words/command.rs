//! Formats administrators' commands as text with the lab's names.

use base::migration::Migration;
use base::{GroupId, NodeId, ResourceId};
use bottom::csvfs::PageIo;
use lab_plan::Names;
use middle::database::Value;
use middle::settings::Witness;
use top::api::fault_domains::FaultDomainChange;
use top::api::{AVAILABLE_STORAGE, AdminCommand, DrainFailback, Object};

/// Describes an administrator's command.
#[must_use]
pub fn command_text(command: &AdminCommand, names: &Names) -> String {
    let node = |id: &NodeId| names.of_node(*id);
    let group = |id: &GroupId| names.of_group(*id);
    let resource = |id: &ResourceId| names.of_resource(*id);
    let target = |to: &Option<NodeId>| match to {
        Some(to) => names.of_node(*to),
        None => "the best node".to_owned(),
    };
    match command {
        AdminCommand::MoveGroup { group: id, to } => {
            format!("move role {} to {}", group(id), target(to))
        }
        AdminCommand::QueueMove { group: id, to } => {
            format!("queue the move of role {} to {}", group(id), target(to))
        }
        AdminCommand::MoveGroupBy { group: id, to, .. } => {
            let group = group(id);
            let to = target(to);
            format!("move role {group} to {to} by rules of its own")
        }
        AdminCommand::OnlineGroup { group: id } => format!("bring role {} online", group(id)),
        AdminCommand::OfflineGroup { group: id } => format!("take role {} offline", group(id)),
        AdminCommand::OnlineResource { resource: id } => format!("bring {} online", resource(id)),
        AdminCommand::OfflineResource { resource: id } => format!("take {} offline", resource(id)),
        AdminCommand::FailResource { resource: id } => format!("fail {}", resource(id)),
        AdminCommand::PauseNode { node: id, drain } => {
            let drain = if *drain { " and drain it" } else { "" };
            format!("pause {}{drain}", node(id))
        }
        AdminCommand::ResumeNode { node: id, failback } => {
            let failback = match failback {
                None => "",
                Some(DrainFailback::Immediate) => " with failback",
                Some(DrainFailback::Policy) => " with failback by policy",
            };
            format!("resume {}{failback}", node(id))
        }
        AdminCommand::AddDisk { disk } => format!("add disk {}", names.of_disk(*disk)),
        AdminCommand::MoveToAvailableStorage { resource: id } => {
            format!("move resource {} to role {AVAILABLE_STORAGE}", resource(id))
        }
        AdminCommand::PlaceAvailableStorage { to } => {
            format!("move role {AVAILABLE_STORAGE} to {}", target(to))
        }
        AdminCommand::SetSharedVolume {
            resource: id,
            shared,
        } => match shared {
            true => format!("make {} a shared volume", resource(id)),
            false => format!(
                "return shared volume {} to {AVAILABLE_STORAGE}",
                resource(id)
            ),
        },
        AdminCommand::ChangeFaultDomains { change } => fault_domain_text(change),
        AdminCommand::DrainTo { node: id, to } => {
            format!("pause {} and drain it to {}", node(id), node(to))
        }
        AdminCommand::SetMaintenanceMode {
            resource: id, on, ..
        } => {
            let to = if *on { "on" } else { "off" };
            format!("turn maintenance mode of {} {to}", resource(id))
        }
        AdminCommand::VolumeIo {
            resource: id,
            at,
            io,
        } => {
            let volume = resource(id);
            let node = node(at);
            match io {
                PageIo::Read { page } => format!("read page {page} of {volume} on {node}"),
                PageIo::Write { page, .. } => format!("write page {page} of {volume} on {node}"),
                PageIo::Open => format!("open {volume} on {node}"),
            }
        }
        AdminCommand::ControlResource {
            resource: id, code, ..
        } => format!("send control code {code:#010x} to {}", resource(id)),
        AdminCommand::ControlType { label, code, .. } => {
            format!("send control code {code:#010x} to resource type {label}")
        }
        AdminCommand::ControlCluster { code, .. } => {
            format!("send control code {code:#010x} to the cluster")
        }
        AdminCommand::AwaitTask { .. } => "wait for the end of an operation".to_owned(),
        AdminCommand::ListObjects => "list all objects".to_owned(),
        AdminCommand::Describe { .. } => "describe all objects".to_owned(),
        AdminCommand::GetProperty { object, name } => {
            format!("read {name} of {}", object_text(object, names))
        }
        AdminCommand::ListProperties { object } => {
            format!("read all properties of {}", object_text(object, names))
        }
        AdminCommand::SetProperty {
            object,
            name,
            value,
        } => {
            let object = object_text(object, names);
            let value = value_text(value);
            format!("set {name} of {object} to {value}")
        }
        AdminCommand::SetPrivate {
            object,
            name,
            value,
            ..
        } => {
            let object = object_text(object, names);
            match value {
                Some(value) => format!("set {name} of {object} to {}", value_text(value)),
                None => format!("forget {name} of {object}"),
            }
        }
        AdminCommand::EvictNode { node: id } => format!("evict {}", node(id)),
        AdminCommand::AddNode { node: id, .. } => format!("add {}", node(id)),
        AdminCommand::UpdateFunctionalLevel => "update the functional level".to_owned(),
        AdminCommand::SetQuorum {
            witness, disk_only, ..
        } => quorum_text(*witness, *disk_only, names),
        AdminCommand::CreateGroup { settings, .. } => format!("create role {}", settings.name),
        AdminCommand::CreateResource { settings } => {
            let group = group(&settings.group);
            format!("create resource {group}/{}", settings.name)
        }
        AdminCommand::DeleteGroup {
            group: id,
            with_resources,
        } => {
            let all = match with_resources {
                true => " with its resources",
                false => "",
            };
            format!("delete role {}{all}", group(id))
        }
        AdminCommand::DeleteResource { resource: id } => {
            format!("delete resource {}", resource(id))
        }
        AdminCommand::ChangeResourceGroup {
            resource: id,
            group: to,
        } => format!("move resource {} to role {}", resource(id), group(to)),
        AdminCommand::AddDependency {
            resource: id,
            provider,
        } => format!("let {} depend on {}", resource(id), resource(provider)),
        AdminCommand::RemoveDependency {
            resource: id,
            provider,
        } => {
            let dependent = resource(id);
            let provider = resource(provider);
            format!("let {dependent} no longer depend on {provider}")
        }
        AdminCommand::AddPossibleOwner {
            resource: id,
            node: owner,
        } => format!("let {} own {}", node(owner), resource(id)),
        AdminCommand::RemovePossibleOwner {
            resource: id,
            node: owner,
        } => format!("let {} no longer own {}", node(owner), resource(id)),
        AdminCommand::CreateResourceType { name, .. } => format!("register resource type {name}"),
        AdminCommand::MigrateMachine {
            group: id,
            to,
            migration,
        } => {
            let how = match migration {
                Migration::Live => "live-migrate",
                Migration::Quick => "quick-migrate",
                Migration::Restart => "stop and move",
            };
            format!("{how} {} to {}", group(id), target(to))
        }
        AdminCommand::FailOverReplica {
            resource: id,
            to,
            allow_data_loss,
        } => {
            let forced = if *allow_data_loss {
                ", allowing data loss"
            } else {
                ""
            };
            format!("fail over {} to {}{forced}", resource(id), node(to))
        }
        AdminCommand::ResumeReplica {
            resource: id,
            node: at,
        } => {
            format!("resume the replica of {} on {}", resource(id), node(at))
        }
        AdminCommand::ReportReplicas { resource: id, .. } => {
            format!("record the replicas of {}", resource(id))
        }
        AdminCommand::ReportDestination { .. } => "record the direction of replication".to_owned(),
        AdminCommand::ReportSpaces { .. } => "record the health of virtual disks".to_owned(),
        AdminCommand::DeleteResourceType { name } => format!("unregister resource type {name}"),
    }
}

fn fault_domain_text(change: &FaultDomainChange) -> String {
    match change {
        FaultDomainChange::Create(it) => format!("create {} {}", it.kind.label(), it.name),
        FaultDomainChange::Set { name, parent, .. } => match parent.as_deref() {
            None => format!("change fault domain {name}"),
            Some("") => format!("take {name} out of its fault domain"),
            Some(parent) => format!("put {name} into fault domain {parent}"),
        },
        FaultDomainChange::Delete(name) => format!("delete fault domain {name}"),
        FaultDomainChange::Replace(_) => "replace all fault domains".to_owned(),
    }
}

fn quorum_text(witness: Witness, disk_only: bool, names: &Names) -> String {
    let witness = match witness {
        Witness::None => "no witness".to_owned(),
        Witness::Disk(disk) => names.of_disk(disk),
        Witness::Share => "the share".to_owned(),
        Witness::Cloud => "the cloud".to_owned(),
    };
    let alone = if disk_only {
        ", which counts alone"
    } else {
        ""
    };
    format!("set the witness to {witness}{alone}")
}

fn object_text(object: &Object, names: &Names) -> String {
    match object {
        Object::Cluster => "the cluster".to_owned(),
        Object::Group { group } => format!("group {}", names.of_group(*group)),
        Object::Resource { resource } => names.of_resource(*resource),
        Object::Type { label } => format!("resource type {label}"),
        Object::Node { node } => names.of_node(*node),
        Object::Network { network } => format!("network {}", names.of_network(*network)),
        Object::Interface { node, network } => {
            format!("{}/{}", names.of_node(*node), names.of_network(*network))
        }
    }
}

fn value_text(value: &Value) -> String {
    match value {
        Value::Dword(number) => number.to_string(),
        Value::Qword(number) => number.to_string(),
        Value::Text(text) => text.clone(),
        Value::Texts(texts) => texts.join(", "),
        Value::Binary(bytes) => format!("{} bytes", bytes.len()),
    }
}
