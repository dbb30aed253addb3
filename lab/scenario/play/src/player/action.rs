//! Actions in the words of the lab file.

use admin::{MigrationType, Operation};
use file::model::{Action, StartOption, Witness};

/// An action in the words of the file, without `do:`.
pub(super) fn action_words(action: &Action) -> String {
    match action {
        Action::MoveGroup { group, to, how } => {
            let to = to
                .as_ref()
                .map_or(String::new(), |to| format!(", to: {to}"));
            let how = how.keys().into_iter();
            let how: String = how.map(|key| format!(", {key}: true")).collect();
            format!("move, group: {group}{to}{how}")
        }
        Action::OnlineGroup(group) => format!("online, group: {group}"),
        Action::OfflineGroup(group) => format!("offline, group: {group}"),
        Action::OnlineResource { group, resource } => {
            format!("online, resource: {group}/{resource}")
        }
        Action::OfflineResource { group, resource } => {
            format!("offline, resource: {group}/{resource}")
        }
        Action::FailResource { group, resource } => {
            format!("fail, resource: {group}/{resource}")
        }
        Action::RepairResource { group, resource } => {
            format!("repair, resource: {group}/{resource}")
        }
        Action::Pause(nodes) => format!("pause, node: {nodes}"),
        Action::Drain(nodes) => format!("drain, node: {nodes}"),
        Action::Resume(nodes) => format!("resume, node: {nodes}"),
        Action::FailBack { nodes, by_policy } => {
            let by_policy = if *by_policy { ", by-policy: true" } else { "" };
            format!("resume, node: {nodes}, failback: true{by_policy}")
        }
        Action::Operation(operation) => operation_words(operation),
        Action::Start { .. }
        | Action::Stop(_)
        | Action::Evict(_)
        | Action::Add(_)
        | Action::Upgrade { .. }
        | Action::UpdateFunctionalLevel
        | Action::Quorum { .. } => administration_words(action),
        Action::CreateGroup(_)
        | Action::CreateResource { .. }
        | Action::DeleteGroup { .. }
        | Action::DeleteResource { .. }
        | Action::ChangeGroup { .. }
        | Action::Depend { .. }
        | Action::Own { .. } => structure_words(action),
        Action::Refused { action, code } => format!("{}, refused: {code}", action_words(action)),
        Action::Heal => "heal".to_owned(),
        Action::Exec { nodes, command, .. } => {
            let command: Vec<&str> = command.split_whitespace().collect();
            format!("exec, node: {nodes}, command: {}", command.join(" "))
        }
        Action::SetProperty {
            property, value, ..
        } => format!("set, property: {property}, value: {value}"),
        Action::Maintenance {
            group,
            resource,
            on,
        } => format!("maintenance, resource: {group}/{resource}, value: {on}"),
        Action::WriteVolume { .. } | Action::ReadVolume { .. } => volume_words(action),
        Action::WriteRegistry { nodes, key, value } => {
            format!("write-registry, node: {nodes}, property: {key}, value: {value}")
        }
    }
}

/// Whether an action stops or moves what clients use.
#[must_use]
pub fn is_disruptive(action: &Action) -> bool {
    matches!(
        action,
        Action::MoveGroup { .. }
            | Action::OfflineGroup(_)
            | Action::OfflineResource { .. }
            | Action::FailResource { .. }
            | Action::Drain(_)
            | Action::FailBack { .. }
            | Action::Stop(_)
            | Action::Evict(_)
            | Action::Upgrade { .. }
            | Action::Operation(
                Operation::MigrateVirtualMachine { .. }
                    | Operation::FailOverAvailabilityGroup { .. }
            )
    )
}

fn operation_words(operation: &Operation) -> String {
    let key = |key, value: &Option<String>| {
        value
            .as_ref()
            .map_or(String::new(), |it| format!(", {key}: {it:?}"))
    };
    match operation {
        Operation::MigrateVirtualMachine {
            group,
            to,
            migration,
        } => {
            let to = to
                .as_ref()
                .map_or(String::new(), |it| format!(", to: {it}"));
            let kind = match migration {
                MigrationType::Live => "",
                MigrationType::Quick => ", type: quick",
                MigrationType::Shutdown => ", type: shutdown",
                MigrationType::TurnOff => ", type: turn-off",
            };
            format!("migrate, group: {group}{to}{kind}")
        }
        Operation::FailOverAvailabilityGroup {
            group,
            to,
            allow_data_loss,
        } => {
            let forced = if *allow_data_loss {
                ", allow-data-loss: true"
            } else {
                ""
            };
            format!("failover, group: {group}, to: {to}{forced}")
        }
        Operation::ResumeReplica { group, node } => {
            format!("resume-replica, group: {group}, node: {node}")
        }
        Operation::AddDisk { disk } => format!("add-disk, lun: {disk}"),
        Operation::AddSharedVolume { resource } => format!("add-volume, resource: {resource}"),
        Operation::RemoveSharedVolume { resource } => {
            format!("remove-volume, resource: {resource}")
        }
        Operation::CreateFaultDomain { domain } => {
            let (name, parent) = (&domain.name, key("parent", &domain.parent));
            let kind = crate::fault_domains::to_cluster(domain).kind.label();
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
        other => format!("{other:?}"),
    }
}

/// What is done to a page of a shared volume.
fn volume_words(action: &Action) -> String {
    match action {
        Action::WriteVolume {
            nodes,
            group,
            resource,
            page,
            value,
        } => format!(
            "write-volume, node: {nodes}, resource: {group}/{resource}, property: {page}, \
             value: {value}"
        ),
        Action::ReadVolume {
            nodes,
            group,
            resource,
            page,
            value,
        } => format!(
            "read-volume, node: {nodes}, resource: {group}/{resource}, property: {page}, \
             value: {value}"
        ),
        _ => String::new(),
    }
}

/// An action on nodes or the quorum in the words of the file.
fn administration_words(action: &Action) -> String {
    match action {
        Action::Start { nodes, option } => {
            let option = match option {
                StartOption::Plain => "",
                StartOption::ForceQuorum => ", force-quorum: true",
                StartOption::ClearQuarantine => ", clear-quarantine: true",
                StartOption::PreventQuorum => ", prevent-quorum: true",
                StartOption::FixQuorum => ", switch: /FixQuorum",
                StartOption::NoQuorumLogging => ", switch: /NoQuorumLogging",
                StartOption::ResetQuorumLog => ", switch: /ResetQuorumLog",
                StartOption::NoEventReplication => ", switch: /NoRepEvtLogging",
            };
            format!("start, node: {nodes}{option}")
        }
        Action::Stop(nodes) => format!("stop, node: {nodes}"),
        Action::Evict(nodes) => format!("evict, node: {nodes}"),
        Action::Add(nodes) => format!("add, node: {nodes}"),
        Action::Upgrade { nodes, to } => format!("upgrade, node: {nodes}, to: {to}"),
        Action::UpdateFunctionalLevel => "update-functional-level".to_owned(),
        Action::Quorum { witness, disk_only } => quorum_words(witness, *disk_only),
        _ => String::new(),
    }
}

/// An action on groups and resources themselves in the words of the file.
fn structure_words(action: &Action) -> String {
    match action {
        Action::CreateGroup(group) => format!("create, group: {}", group.name),
        Action::CreateResource { group, resource } => {
            format!("create, resource: {group}/{}", resource.name)
        }
        Action::DeleteGroup {
            group,
            with_resources,
        } => {
            let all = if *with_resources {
                ", with-resources: true"
            } else {
                ""
            };
            format!("delete, group: {group}{all}")
        }
        Action::DeleteResource { group, resource } => {
            format!("delete, resource: {group}/{resource}")
        }
        Action::ChangeGroup {
            group,
            resource,
            to,
        } => format!("move, resource: {group}/{resource}, group: {to}"),
        Action::Depend {
            group,
            resource,
            provider,
            adds,
        } => {
            let remove = if *adds { "" } else { ", remove: true" };
            format!("depend, resource: {group}/{resource}, provider: {provider}{remove}")
        }
        Action::Own {
            group,
            resource,
            nodes,
            adds,
        } => {
            let remove = if *adds { "" } else { ", remove: true" };
            format!("own, resource: {group}/{resource}, node: {nodes}{remove}")
        }
        _ => String::new(),
    }
}

fn quorum_words(witness: &Witness, disk_only: bool) -> String {
    let witness = match witness {
        Witness::None => "none".to_owned(),
        Witness::Disk(lun) => format!("{{ disk: {lun} }}"),
        Witness::Share(share) => format!("{{ share: {share} }}"),
        Witness::Cloud(cloud) => format!("{{ cloud: {cloud} }}"),
    };
    let model = if disk_only { ", model: disk-only" } else { "" };
    format!("quorum, witness: {witness}{model}")
}
