//! Finds the roles that a workload depends on.

use std::collections::BTreeSet;

use base::{DiskId, GroupId, ResourceId};
use lab_file::model::{Workload, WorkloadCommands, WorkloadKind};
use lab_plan::Plan;
use top::rcm::ResourceParameters;

/// Returns the roles whose data a workload verifies.
pub(super) fn of(workload: &Workload, plan: &Plan) -> BTreeSet<GroupId> {
    match (&workload.commands, &workload.target) {
        // `sql-writes` reports its losses, with their failovers, even without `verify`.
        _ if workload.verify.is_empty() && workload.kind != WorkloadKind::SqlWrites => {
            BTreeSet::new()
        }
        (Some(commands), _) => of_commands(commands, plan),
        (None, target) => {
            let role = target
                .as_ref()
                .and_then(|(group, _)| plan.names.group(group));
            role.into_iter().collect()
        }
    }
}

/// Returns the roles whose name or address the commands mention. If none of those has a mounted
/// disk the data may be anywhere, so every role that runs a program counts too.
fn of_commands(commands: &WorkloadCommands, plan: &Plan) -> BTreeSet<GroupId> {
    let mut roles = mentioned(commands, plan);
    if roles.iter().all(|it| mounted_disks(plan, *it).is_empty()) {
        let programs = plan.programs_of_resources();
        roles.extend(programs.map(|(_, settings)| settings.group));
    }
    roles
}

/// Returns the roles whose name or address the commands mention.
pub(super) fn mentioned(commands: &WorkloadCommands, plan: &Plan) -> BTreeSet<GroupId> {
    let lines = [Some(&commands.write), commands.read.as_ref()];
    let is_named = |host: &str| lines.iter().flatten().any(|line| mentions(line, host));
    let resources = plan.model.resources.values();
    let named = resources.filter(|it| host(&it.parameters).is_some_and(is_named));
    named.map(|it| it.group).collect()
}

/// Returns the resources of a role that run a program of the user's.
pub(crate) fn programs(plan: &Plan, role: GroupId) -> BTreeSet<ResourceId> {
    let own = plan
        .programs_of_resources()
        .filter(|(_, program)| program.group == role);
    own.map(|(id, _)| id).collect()
}

/// Returns whether a role serves a share, and runs no program of the user's.
pub(super) fn is_file_server(plan: &Plan, role: GroupId) -> bool {
    programs(plan, role).is_empty()
        && plan
            .model
            .of_group(role)
            .any(|(_, it)| matches!(it.parameters, ResourceParameters::FileShare { .. }))
}

/// Returns the disks of a role that its owner mounts, each with its path.
pub(crate) fn mounted_disks(plan: &Plan, role: GroupId) -> Vec<(DiskId, &str)> {
    let mounted = plan.model.of_group(role).filter_map(|(_, it)| {
        let ResourceParameters::PhysicalDisk { disk, .. } = it.parameters else {
            return None;
        };
        let mount = plan.disks.iter().find(|it| it.id == disk)?.mount.as_ref()?;
        Some((disk, mount.path.as_str()))
    });
    mounted.collect()
}

fn host(parameters: &ResourceParameters) -> Option<&str> {
    match parameters {
        ResourceParameters::NetworkName { name, .. } => Some(name),
        ResourceParameters::IpAddress { address, .. }
        | ResourceParameters::Ipv6Address { address, .. } => Some(address),
        _ => None,
    }
}

/// Returns whether a command line contains a host name, with or without its domain, or an address.
fn mentions(line: &str, host: &str) -> bool {
    let is_inside = |it: char| it.is_alphanumeric() || "-_.".contains(it) || host.contains(it);
    line.split(|it| !is_inside(it)).any(|word| {
        let label = word.split('.').next().unwrap_or(word);
        word.eq_ignore_ascii_case(host) || label.eq_ignore_ascii_case(host)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_host_is_mentioned_as_a_whole_word() {
        for (line, host) in [
            ("curl db:8080/{n}", "DB"),
            ("psql --host=db.corp.example", "DB"),
            ("redis-cli -h 10.0.0.1 ping", "10.0.0.1"),
            ("curl http://[fd00::1]:80/", "fd00::1"),
        ] {
            assert!(mentions(line, host), "{line}");
        }
        for (line, host) in [
            ("curl db2:8080", "DB"),
            ("./write-db app.db", "DB"),
            ("redis-cli -h 10.0.0.11", "10.0.0.1"),
        ] {
            assert!(!mentions(line, host), "{line}");
        }
    }
}
