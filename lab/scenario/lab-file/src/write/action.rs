//! Writes the keys of an action.

use admin_api::{Kind, MigrationType, Operation, StartOption, Value, Witness};

use super::step::{flag, key, keyword, path, selector, time};
use super::{Yaml, list, raw, text};
use crate::model::{Action, ReplicationChange};

fn does(word: &str) -> Yaml {
    Yaml::EMPTY.does(word)
}

pub(super) fn keys(action: &Action) -> Yaml {
    match action {
        Action::Operation(operation) => of_operation(operation, None),
        Action::Selected {
            operation,
            selector: own,
        } => of_operation(operation, Some(&selector(own))),
        Action::Request { operation, via } => {
            request(operation).with("via", via.as_deref().map(text))
        }
        Action::CreateGroup { group, definition } => does("create")
            .with("role", text(&group.name))
            .with("resources", definition.clone()),
        Action::CreateResource {
            group,
            resource,
            definition,
        } => does("create")
            .with("resource", path(group, &resource.name))
            .with("as", definition.clone()),
        Action::Replication { lun, change } => {
            let (word, to) = match change {
                ReplicationChange::Force(to) => ("force-source", Some(selector(to))),
                ReplicationChange::Suspend => ("suspend-replication", None),
                ReplicationChange::Resume => ("resume-replication", None),
            };
            does(word)
                .with("lun", text(&lun.to_string()))
                .with("to", to)
        }
        Action::Heal => does("heal"),
        Action::Exec {
            nodes,
            command,
            timeout,
        } => does("exec")
            .with("node", selector(nodes))
            .with("command", text(command))
            .with("timeout", timeout.map(time)),
        Action::ExpectPage {
            nodes,
            resource,
            page,
            value,
        } => of_page("read-volume", selector(nodes), resource, *page).with("value", text(value)),
        Action::WriteRegistry { nodes, key, value } => does("write-registry")
            .with("node", selector(nodes))
            .with("property", text(key))
            .with("value", text(value)),
    }
}

/// `selected` takes the place of the nodes or networks that the operation names.
fn of_operation(operation: &Operation, selected: Option<&Yaml>) -> Yaml {
    let one = |name: &str| selected.cloned().unwrap_or_else(|| text(name));
    let all = |names: &[String]| selected.cloned().unwrap_or_else(|| list(names));
    let on_role = |word, name: &str| does(word).with("role", text(name));
    let on_resource = |word, name: &str| does(word).with("resource", text(name));
    let on_domain = |word, name: &str| does(word).with("fault-domain", text(name));
    match operation {
        Operation::MoveGroup {
            group,
            to,
            queue,
            ignore_lock,
            return_on_error,
            ignore_anti_affinity,
        } => on_role("move", group)
            .with("to", to.as_deref().map(one))
            .with("queue", flag(*queue))
            .with("ignore-lock", flag(*ignore_lock))
            .with("return-on-error", flag(*return_on_error))
            .with("ignore-anti-affinity", flag(*ignore_anti_affinity)),
        Operation::MigrateVirtualMachine {
            group,
            to,
            migration,
        } => on_role("migrate", group)
            .with("to", to.as_deref().map(text))
            .with(
                "type",
                keyword(*migration).filter(|_| *migration != MigrationType::Live),
            ),
        Operation::FailOverAvailabilityGroup {
            group,
            to,
            allow_data_loss,
        } => on_role("failover", group)
            .with("to", text(to))
            .with("allow-data-loss", flag(*allow_data_loss)),
        Operation::ResumeReplica { group, node } => {
            on_role("resume-replica", group).with("node", text(node))
        }
        Operation::OnlineGroup { group } => on_role("online", group),
        Operation::OfflineGroup { group } => on_role("offline", group),
        Operation::DeleteGroup {
            group,
            with_resources,
        } => on_role("delete", group).with("with-resources", flag(*with_resources)),
        Operation::OnlineResource { resource } => on_resource("online", resource),
        Operation::OfflineResource { resource } => on_resource("offline", resource),
        Operation::FailResource { resource } => on_resource("fail", resource),
        Operation::RepairResource {
            resource,
            dns_only: false,
        } => on_resource("repair", resource),
        Operation::DeleteResource { resource } => on_resource("delete", resource),
        Operation::AddSharedVolume { resource } => on_resource("add-volume", resource),
        Operation::RemoveSharedVolume { resource } => on_resource("remove-volume", resource),
        Operation::SetMaintenance { resource, on } => {
            on_resource("maintenance", resource).with("value", raw(on))
        }
        Operation::MoveResource { resource, group } => {
            on_resource("move", resource).with("role", text(group))
        }
        Operation::SetDependency {
            resource,
            provider,
            remove,
        } => on_resource("depend", resource)
            .with("provider", text(provider))
            .with("remove", flag(*remove)),
        Operation::SetPossibleOwners {
            resource,
            nodes,
            remove,
        } => on_resource("own", resource)
            .with("node", all(nodes))
            .with("remove", flag(*remove)),
        Operation::PauseNode { node } => does("pause").with("node", one(node)),
        Operation::DrainNode { node, to: None } => does("drain").with("node", one(node)),
        Operation::ResumeNode {
            node,
            failback,
            by_policy,
        } => does("resume")
            .with("node", one(node))
            .with("failback", flag(*failback))
            .with("by-policy", flag(*by_policy)),
        Operation::WriteVolume {
            resource,
            node,
            page,
            text: value,
        } => of_page("write-volume", one(node), resource, *page).with("value", text(value)),
        Operation::StartNodes {
            nodes,
            option,
            service_switch: None,
        } => with_start_option(does("start").with("node", all(nodes)), *option),
        Operation::StopNodes { nodes } => does("stop").with("node", all(nodes)),
        Operation::EvictNodes { nodes } => does("evict").with("node", all(nodes)),
        Operation::ClearNodes { nodes } => does("clear").with("node", all(nodes)),
        Operation::AddNodes { nodes } => does("add").with("node", all(nodes)),
        Operation::UpgradeNodes { nodes, release } => does("upgrade")
            .with("node", all(nodes))
            .with("to", raw(release)),
        Operation::SetProperty {
            target,
            name,
            value,
        } if target.kind != Kind::Interface && matches!(value, Value::Text(_)) => {
            let owner = if target.kind == Kind::Group {
                "role"
            } else {
                target.kind.label()
            };
            does("set")
                .with(owner, target.name.as_deref().map(one))
                .with("property", text(name))
                .with("value", text(&value.to_string()))
        }
        Operation::UpdateFunctionalLevel => does("update-functional-level"),
        Operation::SetQuorum { witness, disk_only } => does("quorum")
            .with("witness", of_witness(witness))
            .with("model", disk_only.then(|| raw("disk-only"))),
        Operation::AddDisk { disk } => does("add-disk").with("lun", text(disk)),
        Operation::CreateFaultDomain { domain }
            if domain.description.is_none() && domain.location.is_none() =>
        {
            on_domain("create-fault-domain", &domain.name)
                .with("type", keyword(domain.kind))
                .with("parent", domain.parent.as_deref().map(text))
        }
        Operation::SetFaultDomain {
            name,
            new_name,
            parent,
            description: None,
            location: None,
        } => on_domain("set-fault-domain", name)
            .with("parent", parent.as_deref().map(text))
            .with("rename", new_name.as_deref().map(text)),
        Operation::DeleteFaultDomain { name } => on_domain("delete-fault-domain", name),
        // Lab files have no word for the other operations.
        other => request(other),
    }
}

fn request(operation: &Operation) -> Yaml {
    does("request").with("operation", raw(serde_json::json!(operation)))
}

fn of_page(word: &str, nodes: Yaml, resource: &str, page: u32) -> Yaml {
    does(word)
        .with("node", nodes)
        .with("resource", text(resource))
        .with("property", raw(page))
}

fn with_start_option(keys: Yaml, option: Option<StartOption>) -> Yaml {
    match option {
        None | Some(StartOption::Plain) => keys,
        Some(StartOption::ForceQuorum) => keys.with("force-quorum", raw(true)),
        Some(StartOption::ClearQuarantine) => keys.with("clear-quarantine", raw(true)),
        Some(StartOption::PreventQuorum) => keys.with("prevent-quorum", raw(true)),
        Some(StartOption::FixQuorum) => keys.with("switch", raw("/FixQuorum")),
        Some(StartOption::NoQuorumLogging) => keys.with("switch", raw("/NoQuorumLogging")),
        Some(StartOption::ResetQuorumLog) => keys.with("switch", raw("/ResetQuorumLog")),
        Some(StartOption::NoEventReplication) => keys.with("switch", raw("/NoRepEvtLogging")),
    }
}

fn of_witness(witness: &Witness) -> Yaml {
    match witness {
        Witness::None => raw("none"),
        Witness::Disk { disk } => key("disk", text(disk)),
        Witness::Share { endpoint } => key("share", text(endpoint)),
        Witness::Cloud { endpoint } => key("cloud", text(endpoint)),
    }
}
