//! The replicas of an availability group.

use base::restype::{Hosted, Runner};

use super::Names;
use super::products::is_of;
use super::resource_kind::Place;
use crate::model::{Group, Lab, Replica};
use crate::rule::Rule;
use crate::syntax::{CommitMode, Decoder, Entry, FailoverMode, LabFile, ReplicaSpec, ResourceSpec};

/// Adds the values of the keys `replicas`, `required-secondaries` and `db-failover` to `hosted`,
/// the resource that is being resolved.
pub(super) fn add(
    mut hosted: Hosted,
    spec: &ResourceSpec,
    place: &Place<'_>,
    decoder: &mut Decoder<'_>,
) -> Hosted {
    let entries = spec.replicas.iter().flat_map(|list| &list.entries);
    let replicas = Vec::from_iter(entries.map(|entry| replica(entry, place, decoder).to_string()));
    if let Some(required) = &spec.required_secondaries {
        let count = match replicas.len() {
            0 => owners(place).len(),
            listed => listed,
        };
        if u64::from(required.value.0) >= count as u64 {
            let message = format!("this must be less than the number of replicas, {count}");
            decoder.sink.error(Rule::BadNumber, required.span, message);
        }
        hosted = hosted.with(Hosted::REQUIRED_SECONDARIES, &required.value.0.to_string());
    }
    if spec.db_failover.as_ref().is_some_and(|it| it.value) {
        hosted = hosted.with(Hosted::DB_FAILOVER, "1");
    }
    hosted.with(Hosted::REPLICAS, &replicas.join(" "))
}

fn owners<'a>(place: &'a Place<'_>) -> &'a [String] {
    let possible = place.owners.possible.as_ref();
    possible.unwrap_or(&place.lab.cluster.members)
}

/// Resolves a replica. A replica is named after its node, or else after the role of a SQL Server
/// failover cluster instance; [`check`] verifies the second kind of name.
fn replica(entry: &Entry<ReplicaSpec>, place: &Place<'_>, decoder: &mut Decoder<'_>) -> Replica {
    let is_node = place.lab.node(&entry.name).is_some();
    if is_node {
        let owners = owners(place).iter().cloned();
        Names::of("possible owner", owners).check(&entry.name, entry.span, decoder);
    }
    let commit = entry.value.commit.as_ref();
    let failover = entry.value.failover.as_ref();
    let is_synchronous = commit.is_none_or(|mode| mode.value == CommitMode::Synchronous);
    let automatic = failover.filter(|mode| mode.value == FailoverMode::Automatic);
    if let Some(automatic) = automatic.filter(|_| !is_synchronous) {
        let message = "automatic failover needs synchronous commit";
        decoder.sink.error(Rule::BadValue, automatic.span, message);
    }
    Replica {
        node: entry.name.clone(),
        is_synchronous,
        is_automatic: is_node && is_synchronous && (failover.is_none() || automatic.is_some()),
    }
}

/// Checks the replicas that are not named after a node. Call it after all roles are resolved.
pub(super) fn check(file: &LabFile, lab: &Lab, decoder: &mut Decoder<'_>) {
    let has_instance = |role: &&Group| {
        let mut resources = role.resources.iter();
        resources.any(|it| {
            is_of(it, |kind| {
                kind.runner() == Runner::SqlServer { replicated: false }
            })
        })
    };
    let instances = lab.cluster.groups.iter().filter(has_instance);
    let names = lab
        .cluster
        .members
        .iter()
        .chain(instances.map(|role| &role.name));
    let names = Names::of("possible owner", names.cloned());
    let groups = file.cluster.iter().flat_map(|cluster| &cluster.groups);
    let roles = groups.flat_map(|list| &list.entries);
    let resources = roles.flat_map(|role| &role.value.resources);
    let lists = resources
        .flat_map(|list| &list.entries)
        .flat_map(|it| &it.value.replicas);
    let replicas = lists.flat_map(|list| &list.entries);
    for entry in replicas.filter(|entry| lab.node(&entry.name).is_none()) {
        let failover = entry.value.failover.as_ref();
        let automatic = failover.filter(|mode| mode.value == FailoverMode::Automatic);
        if names.check(&entry.name, entry.span, decoder)
            && let Some(automatic) = automatic
        {
            let message = "a replica in a failover cluster instance has only manual failover";
            decoder.sink.error(Rule::BadValue, automatic.span, message);
        }
    }
}
