//! Formats actions in the lab file's syntax.

use admin_api::{MigrationType, Operation, StartOption, Value, Witness};
use lab_file::model::{Action, Ending, ReplicationChange, Step};

/// Formats a step's action, without `do:`, with the error that the action is expected to end with.
/// The key for a group is spelled `role` only if the step spells it so, so that reports of older
/// files keep their text.
pub(super) fn action_text(step: &Step, action: &Action, ending: Ending) -> String {
    let error = |key, code: Option<u32>| match code {
        Some(code) => format!(", {key}: {code}"),
        None => flag(key, true),
    };
    let key = if step.text.contains("role:") {
        "role"
    } else {
        "group"
    };
    let words = match action {
        Action::Operation(operation) | Action::Selected { operation, .. } => {
            operation_text(operation, key)
        }
        Action::Request { operation, via } => {
            let via = via.as_ref().map(|it| format!(", via: {it}"));
            let operation = serde_json::json!(operation);
            format!("request, operation: {operation}{}", via.unwrap_or_default())
        }
        Action::CreateGroup(group) => format!("create, {key}: {}", group.name),
        Action::CreateResource { group, resource } => {
            format!("create, resource: {group}/{}", resource.name)
        }
        Action::Replication { lun, change } => match change {
            ReplicationChange::Force(to) => format!("force-source, lun: {lun}, to: {to}"),
            ReplicationChange::Suspend => format!("suspend-replication, lun: {lun}"),
            ReplicationChange::Resume => format!("resume-replication, lun: {lun}"),
        },
        Action::Heal => "heal".to_owned(),
        Action::Exec { nodes, command, .. } => {
            let command: Vec<&str> = command.split_whitespace().collect();
            format!("exec, node: {nodes}, command: {}", command.join(" "))
        }
        Action::ExpectPage {
            nodes,
            resource,
            page,
            value,
        } => format!(
            "read-volume, node: {nodes}, resource: {resource}, property: {page}, value: {value}"
        ),
        Action::WriteRegistry { nodes, key, value } => {
            format!("write-registry, node: {nodes}, property: {key}, value: {value}")
        }
    };
    match ending {
        Ending::Accepted | Ending::Succeeds => words,
        Ending::Any => words + &flag("try", true),
        Ending::Fails(code) => words + &error("fails", code),
        Ending::Refused(code) => words + &error("refused", code),
    }
}

/// Formats an operation. `key` is the key for a role: `role` or `group`.
fn operation_text(operation: &Operation, key: &str) -> String {
    let words = group_text(operation, key).or_else(|| resource_text(operation, key));
    let words = words.or_else(|| node_text(operation));
    words.unwrap_or_else(|| cluster_text(operation))
}

fn group_text(operation: &Operation, key: &str) -> Option<String> {
    let target = |to: &Option<String>| {
        to.as_ref()
            .map_or(String::new(), |it| format!(", to: {it}"))
    };
    Some(match operation {
        Operation::MoveGroup {
            group,
            to,
            queue,
            ignore_lock,
            return_on_error,
            ignore_anti_affinity,
        } => {
            format!("move, {key}: {group}{}", target(to))
                + &flag("queue", *queue)
                + &flag("ignore-lock", *ignore_lock)
                + &flag("return-on-error", *return_on_error)
                + &flag("ignore-anti-affinity", *ignore_anti_affinity)
        }
        Operation::MigrateVirtualMachine {
            group,
            to,
            migration,
        } => {
            let kind = match migration {
                MigrationType::Live => "",
                MigrationType::Quick => ", type: quick",
                MigrationType::Shutdown => ", type: shutdown",
                MigrationType::TurnOff => ", type: turn-off",
            };
            format!("migrate, {key}: {group}{}{kind}", target(to))
        }
        Operation::FailOverAvailabilityGroup {
            group,
            to,
            allow_data_loss,
        } => {
            format!("failover, {key}: {group}, to: {to}")
                + &flag("allow-data-loss", *allow_data_loss)
        }
        Operation::ResumeReplica { group, node } => {
            format!("resume-replica, {key}: {group}, node: {node}")
        }
        Operation::OnlineGroup { group } => format!("online, {key}: {group}"),
        Operation::OfflineGroup { group } => format!("offline, {key}: {group}"),
        Operation::DeleteGroup {
            group,
            with_resources,
        } => format!("delete, {key}: {group}") + &flag("with-resources", *with_resources),
        _ => return None,
    })
}

fn resource_text(operation: &Operation, key: &str) -> Option<String> {
    let (word, resource, rest) = match operation {
        Operation::OnlineResource { resource } => ("online", resource, String::new()),
        Operation::OfflineResource { resource } => ("offline", resource, String::new()),
        Operation::FailResource { resource } => ("fail", resource, String::new()),
        Operation::RepairResource {
            resource,
            dns_only: false,
        } => ("repair", resource, String::new()),
        Operation::DeleteResource { resource } => ("delete", resource, String::new()),
        Operation::AddSharedVolume { resource } => ("add-volume", resource, String::new()),
        Operation::RemoveSharedVolume { resource } => ("remove-volume", resource, String::new()),
        Operation::SetMaintenance { resource, on } => {
            ("maintenance", resource, format!(", value: {on}"))
        }
        Operation::MoveResource { resource, group } => {
            ("move", resource, format!(", {key}: {group}"))
        }
        Operation::SetDependency {
            resource,
            provider,
            remove,
        } => {
            let rest = format!(", provider: {provider}") + &flag("remove", *remove);
            ("depend", resource, rest)
        }
        Operation::SetPossibleOwners {
            resource,
            nodes,
            remove,
        } => {
            let rest = format!(", node: {}", nodes.join(", ")) + &flag("remove", *remove);
            ("own", resource, rest)
        }
        _ => return None,
    };
    Some(format!("{word}, resource: {resource}{rest}"))
}

fn node_text(operation: &Operation) -> Option<String> {
    let (word, nodes, rest) = match operation {
        Operation::PauseNode { node } => ("pause", node.clone(), String::new()),
        Operation::DrainNode { node, .. } => ("drain", node.clone(), String::new()),
        Operation::ResumeNode {
            node,
            failback,
            by_policy,
        } => {
            let rest = flag("failback", *failback) + &flag("by-policy", *by_policy);
            ("resume", node.clone(), rest)
        }
        Operation::WriteVolume {
            resource,
            node,
            page,
            text,
        } => {
            let rest = format!(", resource: {resource}, property: {page}, value: {text}");
            ("write-volume", node.clone(), rest)
        }
        Operation::StartNodes { nodes, option, .. } => {
            let rest = start_text(option.unwrap_or(StartOption::Plain));
            ("start", nodes.join(", "), rest.to_owned())
        }
        Operation::StopNodes { nodes } => ("stop", nodes.join(", "), String::new()),
        Operation::EvictNodes { nodes } => ("evict", nodes.join(", "), String::new()),
        Operation::ClearNodes { nodes } => ("clear", nodes.join(", "), String::new()),
        Operation::AddNodes { nodes } => ("add", nodes.join(", "), String::new()),
        Operation::UpgradeNodes { nodes, release } => {
            ("upgrade", nodes.join(", "), format!(", to: {release}"))
        }
        _ => return None,
    };
    Some(format!("{word}, node: {nodes}{rest}"))
}

fn cluster_text(operation: &Operation) -> String {
    let key = |key, value: &Option<String>| {
        value
            .as_ref()
            .map_or(String::new(), |it| format!(", {key}: {it:?}"))
    };
    match operation {
        Operation::SetProperty {
            name,
            value: Value::Text(value),
            ..
        } => format!("set, property: {name}, value: {value}"),
        Operation::UpdateFunctionalLevel => "update-functional-level".to_owned(),
        Operation::SetQuorum { witness, disk_only } => quorum_text(witness, *disk_only),
        Operation::AddDisk { disk } => format!("add-disk, lun: {disk}"),
        Operation::CreateFaultDomain { domain } => {
            let (name, parent) = (&domain.name, key("parent", &domain.parent));
            let kind = lab_session::fault_domains::to_cluster(domain).kind.label();
            format!("create-fault-domain, fault-domain: {name}, type: {kind}{parent}")
        }
        Operation::SetFaultDomain {
            name,
            new_name,
            parent,
            ..
        } => {
            let (parent, rename) = (key("parent", parent), key("rename", new_name));
            format!("set-fault-domain, fault-domain: {name}{parent}{rename}")
        }
        Operation::DeleteFaultDomain { name } => {
            format!("delete-fault-domain, fault-domain: {name}")
        }
        // Lab files have no step for the other operations.
        other => format!("{other:?}"),
    }
}

fn start_text(option: StartOption) -> &'static str {
    match option {
        StartOption::Plain => "",
        StartOption::ForceQuorum => ", force-quorum: true",
        StartOption::ClearQuarantine => ", clear-quarantine: true",
        StartOption::PreventQuorum => ", prevent-quorum: true",
        StartOption::FixQuorum => ", switch: /FixQuorum",
        StartOption::NoQuorumLogging => ", switch: /NoQuorumLogging",
        StartOption::ResetQuorumLog => ", switch: /ResetQuorumLog",
        StartOption::NoEventReplication => ", switch: /NoRepEvtLogging",
    }
}

fn quorum_text(witness: &Witness, disk_only: bool) -> String {
    let witness = match witness {
        Witness::None => "none".to_owned(),
        Witness::Disk { disk } => format!("{{ disk: {disk} }}"),
        Witness::Share { endpoint } => format!("{{ share: {endpoint} }}"),
        Witness::Cloud { endpoint } => format!("{{ cloud: {endpoint} }}"),
    };
    let model = if disk_only { ", model: disk-only" } else { "" };
    format!("quorum, witness: {witness}{model}")
}

/// Returns `, key: true` if the flag is set, or else an empty string.
fn flag(key: &str, is_set: bool) -> String {
    match is_set {
        true => format!(", {key}: true"),
        false => String::new(),
    }
}
