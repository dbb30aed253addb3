//! Finds what is down in the *listing* of a cluster, the PowerShell output that describes it, and
//! matches that with what is down at the end of the logs.

use std::collections::BTreeMap;

use admin_api::snapshot::{GroupInfo, ResourceInfo};
use admin_api::{GroupState, NodeState, ReplicaState, ResourceState, Snapshot, Value};
use audit::Replica;
use logs::{Logs, Time};

use super::{Down, DownKind, Evidence};
use crate::finding::and;
use crate::objects::is_online;

pub(crate) fn resources_of<'s>(
    listing: &'s Snapshot,
    role: &'s str,
) -> impl Iterator<Item = &'s ResourceInfo> + Clone {
    listing.resources.iter().filter(move |it| it.group == role)
}

pub(crate) fn failed_resources_of<'s>(
    listing: &'s Snapshot,
    role: &'s str,
) -> impl Iterator<Item = &'s ResourceInfo> {
    resources_of(listing, role).filter(|it| it.state == ResourceState::Failed)
}

fn down(kind: DownKind, name: &str, state: &str) -> Down {
    Down::new(kind, Some(name), Evidence::Listing, state)
}

fn is_meant_to_run(role: &GroupInfo) -> bool {
    let state = role.properties.get("PersistentState");
    state.and_then(Value::number).is_none_or(|it| it != 0)
}

/// Returns whether the listing shows that an administrator has stopped a role.
pub(super) fn is_stopped(listing: &Snapshot, down: &Down) -> bool {
    let name = down.name.as_deref().filter(|_| down.kind == DownKind::Role);
    let role = name.and_then(|it| listing.group(it));
    role.is_some_and(|it| it.state == GroupState::Offline && !is_meant_to_run(it))
}

/// Returns whether a role is offline although nobody has stopped it.
fn is_stranded(listing: &Snapshot, role: &GroupInfo) -> bool {
    let has_owner = || {
        listing
            .members()
            .any(|it| role.owner.as_ref() == Some(&it.name))
    };
    role.state == GroupState::Offline
        && is_meant_to_run(role)
        && (role.owner.is_some() && !has_owner()
            || !listing
                .members()
                .any(|node| resources_of(listing, &role.name).all(|it| it.allows(&node.name))))
}

/// Returns what is down in a listing. What an administrator has stopped is not, except for a node
/// or the witness.
pub(super) fn of(listing: &Snapshot) -> Vec<Down> {
    let mut all = Vec::new();
    for node in &listing.nodes {
        let kind = match node.state {
            NodeState::Quarantined => DownKind::QuarantinedNode,
            NodeState::Down | NodeState::Isolated | NodeState::Joining => DownKind::Node,
            NodeState::Up | NodeState::Paused | NodeState::Unknown => continue,
        };
        all.push(down(
            kind,
            &node.name,
            &format!("is {}", node.state.label().to_lowercase()),
        ));
    }
    let is_volume = |role: &str| resources_of(listing, role).any(|it| it.shared_volume);
    for role in listing.groups.iter().filter(|it| !it.core) {
        let failed = failed_resources_of(listing, &role.name);
        let state = match (role.state, and(failed.map(|it| it.name.as_str()))) {
            (GroupState::Failed, Some(names)) => &format!("has failed with {names}"),
            (GroupState::Failed, None) => "has failed",
            _ if is_stranded(listing, role) => "is offline, and has no node to run on",
            _ => continue,
        };
        all.extend((!is_volume(&role.name)).then(|| down(DownKind::Role, &role.name, state)));
    }
    let witness = listing.witness();
    for resource in &listing.resources {
        let name = &resource.name;
        let has_failed = resource.state == ResourceState::Failed;
        let is_of_role =
            |it: &Down| it.kind == DownKind::Role && it.name.as_ref() == Some(&resource.group);
        let kind = match () {
            () if witness == Some(resource) => (has_failed
                || resource.state == ResourceState::Offline)
                .then_some(DownKind::Witness),
            () if resource.shared_volume => has_failed.then_some(DownKind::Volume),
            () => (has_failed && !all.iter().any(is_of_role)).then_some(DownKind::Resource),
        };
        let state = if has_failed {
            "has failed"
        } else {
            "is offline"
        };
        all.extend(kind.map(|kind| down(kind, name, state).with_part(Some(name))));
        for replica in resource.replicas.iter().flatten() {
            let is_stalled = matches!(
                replica.state,
                ReplicaState::Suspended | ReplicaState::NotSynchronizing
            );
            if is_stalled
                && resource.state == ResourceState::Online
                && listing.members().any(|it| it.name == replica.node)
            {
                let state = format!("does not synchronize on {}", replica.node);
                let mut down = down(DownKind::SuspendedReplica, &resource.group, &state);
                down.replica =
                    Replica::on(listing, &replica.node).find(|it| it.role == resource.group);
                all.push(down.with_part(Some(&replica.node)));
            }
        }
    }
    all
}

/// Adds the roles that ran when the cluster was listed, and whose possible owners are all `down`
/// now. No node logs that it cannot take such a role.
pub(crate) fn add_ownerless(logs: &Logs, listing: &Snapshot, down: &mut Vec<Down>) {
    let has = |kinds: &[DownKind], name: &str| {
        let mut all = down.iter().filter(|it| kinds.contains(&it.kind));
        all.any(|it| it.name.as_ref().is_some_and(|it| is(it, name)))
    };
    let is_lost = |node: &str| has(&[DownKind::Node, DownKind::QuarantinedNode], node);
    let nodes = listing.nodes.iter().filter(|it| !is_lost(&it.name));
    if down.iter().any(|it| it.kind == DownKind::Cluster) || nodes.clone().next().is_none() {
        return;
    }
    // The owners may have changed since the listing.
    let online = logs.facts.iter().filter(|it| is_online(it));
    let hosts =
        BTreeMap::from_iter(online.filter_map(|it| it.role.as_deref().zip(it.node.as_deref())));
    let mut by_role = BTreeMap::<_, Vec<_>>::new();
    for resource in &listing.resources {
        by_role.entry(&resource.group).or_default().push(resource);
    }
    let roles = listing.groups.iter().filter(|role| {
        let resources = by_role.get(&role.name).into_iter().flatten();
        role.state == GroupState::Online
            && !role.core
            && !nodes
                .clone()
                .any(|node| resources.clone().all(|it| it.allows(&node.name)))
            && !resources.clone().any(|it| it.shared_volume)
            && hosts.get(role.name.as_str()).is_none_or(|it| is_lost(it))
            && !has(&[DownKind::Role], &role.name)
    });
    let roles = Vec::from_iter(roles.map(|it| Down {
        is_disputed: true,
        ..Down::new(
            DownKind::Role,
            Some(&it.name),
            Evidence::Extract,
            "has no node to run on",
        )
    }));
    down.extend(roles);
    down.sort_by_key(|it| it.kind);
}

fn is(name: &str, other: &str) -> bool {
    name.to_lowercase() == other.to_lowercase()
}

/// Gives an object from the logs the name that the listing has for it. A resource becomes its role.
pub(super) fn identify(listing: &Snapshot, down: &mut Down) {
    let node = |name: &str| {
        let mut nodes = listing.nodes.iter();
        let found = nodes.find(|it| is(&it.name, name) || format!("node {}", it.id) == name);
        let by_address = || listing.interfaces.iter().find(|it| it.address == name);
        found
            .map(|it| it.name.clone())
            .or_else(|| Some(by_address()?.node.clone()))
    };
    for survivor in &mut down.survivors {
        *survivor = node(survivor).unwrap_or(survivor.clone());
    }
    if down.kind == DownKind::Witness {
        down.part = listing
            .witness()
            .map(|it| it.name.clone())
            .or(down.part.take());
    }
    if let (DownKind::SuspendedReplica, Some(node)) = (down.kind, &down.part) {
        // A listing does not say which group has a database.
        let is_own = |it: &Replica| down.is_database || down.name.as_ref() == Some(&it.role);
        let mut replicas = Replica::on(listing, node).filter(is_own);
        down.replica = replicas.next().filter(|_| replicas.next().is_none());
    }
    let Some(name) = down.name.clone() else {
        return;
    };
    let role = listing.groups.iter().find(|it| is(&it.name, &name));
    let resource = listing.resources.iter().find(|it| is(&it.name, &name));
    match (down.kind, role, resource) {
        (DownKind::Node | DownKind::QuarantinedNode, ..) => down.name = node(&name).or(Some(name)),
        (DownKind::Role | DownKind::Resource, _, Some(it)) if it.shared_volume => {
            (down.kind, down.part) = (DownKind::Volume, Some(it.name.clone()));
        }
        (DownKind::Role | DownKind::Resource, Some(it), _) => {
            (down.kind, down.name) = (DownKind::Role, Some(it.name.clone()));
        }
        (DownKind::Resource | DownKind::SqlInstance, _, Some(it)) if !it.core => {
            (down.kind, down.name) = (DownKind::Role, Some(it.group.clone()));
        }
        _ => {}
    }
}

/// Returns whether the listing shows that an object works.
pub(super) fn is_up(listing: &Snapshot, down: &Down) -> bool {
    let name = down.name.as_deref().unwrap_or_default();
    let is_online = |name: &str| {
        let mut resources = listing.resources.iter();
        resources.any(|it| is(&it.name, name) && it.state == ResourceState::Online)
    };
    let is_synchronizing = |node: &str| {
        let mut replicas = listing
            .resources
            .iter()
            .flat_map(|it| it.replicas.iter().flatten());
        replicas.any(|it| {
            is(&it.node, node)
                && matches!(
                    it.state,
                    ReplicaState::Synchronized | ReplicaState::Synchronizing
                )
        })
    };
    match down.kind {
        DownKind::Cluster => true,
        DownKind::Node | DownKind::QuarantinedNode if down.name.is_none() => true,
        DownKind::Node | DownKind::QuarantinedNode => listing.members().any(|it| it.name == name),
        DownKind::Witness => listing.witness().is_none_or(|it| is_online(&it.name)),
        DownKind::Volume => down.part.as_deref().is_some_and(is_online),
        DownKind::Role => listing
            .group(name)
            .is_some_and(|it| matches!(it.state, GroupState::Online | GroupState::PartialOnline)),
        DownKind::Resource => is_online(name),
        DownKind::DisconnectedReplica => is_synchronizing(name),
        DownKind::SuspendedReplica => down.part.as_deref().is_some_and(is_synchronizing),
        DownKind::SqlInstance | DownKind::Database => false,
    }
}

/// Returns whether a `listed` resource or witness belongs to a role that the logs leave down.
pub(super) fn is_part(listing: &Snapshot, listed: &Down, logged: &Down) -> bool {
    let role = logged
        .name
        .as_deref()
        .filter(|_| logged.kind == DownKind::Role);
    matches!(listed.kind, DownKind::Resource | DownKind::Witness)
        && role.is_some_and(|role| {
            resources_of(listing, role).any(|it| listed.part.as_ref() == Some(&it.name))
        })
}

/// Returns whether the listing has failed resources of a role, none of which the logs name in its
/// `logged` outage. The listing is then from another outage.
pub(super) fn is_other_failure(logs: &Logs, listing: &Snapshot, logged: &Down) -> bool {
    let (DownKind::Role, Some(role), Some(since)) = (logged.kind, &logged.name, logged.since)
    else {
        return false;
    };
    let failed = Vec::from_iter(failed_resources_of(listing, role).map(|it| it.name.as_str()));
    let rows = logs.between(since, Time(i64::MAX)).iter();
    let mut named = rows.filter_map(|it| it.subject.as_deref());
    !failed.is_empty() && !named.any(|it| failed.contains(&it))
}
