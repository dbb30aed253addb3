//! SQL Server availability groups: planned and forced failover, and the record of their replicas.
//!
//! Facts: reference section 16. SQL Server decides whether a replica comes online, by the record in
//! the copy of the cluster database on the replica's node. The error numbers are our choice.

use base::{GroupId, NodeId, NodeSet, ResourceId, ResourceState};
use middle::database::{Change, HiveChange, Value};
use middle::object::StateChange;

use super::commands::Refusal;
use crate::api::code;
use crate::api::replicas::{ReplicaRecord, ReplicaReport};
use crate::rcm::groups::{Groups, persist};
use crate::rcm::model::{GroupSettings, ResourceSettings};
use crate::rcm::owners::queue::queued;
use crate::rcm::requests::commands::{group_of, owner_of};
use crate::rcm::requests::validate::{refuse_absent, refuse_locked};
use crate::rcm::resources::Resources;
use crate::rcm::supervisor::Supervisor;
use crate::rcm::turn::Turn;

/// Returns the changes that make the replica on this node the primary.
pub(super) fn validate_replica_failover(
    turn: &Turn<'_, '_>,
    supervisor: &Supervisor,
    resource: ResourceId,
    allow_data_loss: bool,
) -> Result<Vec<Change>, Refusal> {
    let (group, mut record) = replica_record(turn, resource, turn.me())?;
    refuse_absent(turn, turn.me())?;
    refuse_locked(turn.model, group)?;
    record.is_forced = match refuse_planned(turn, &supervisor.resources, resource, &record) {
        Err(refusal) if !allow_data_loss || is_primary(&supervisor.resources, resource) => {
            return Err(refusal);
        }
        planned => planned.is_err(),
    };
    record.target = Some(turn.me());
    let mut changes = persist::group(&turn.middle().hive, turn.model, group, true);
    changes.push(record.stored(resource));
    changes.extend(bring_here(turn, &supervisor.groups, group, resource));
    Ok(changes)
}

fn is_primary(resources: &Resources, resource: ResourceId) -> bool {
    resources.state_of(resource) == ResourceState::Online
}

/// Refuses a planned failover unless the primary is online and the target is synchronized.
fn refuse_planned(
    turn: &Turn<'_, '_>,
    resources: &Resources,
    resource: ResourceId,
    record: &ReplicaRecord,
) -> Result<(), Refusal> {
    let has_primary = turn.reported_state(resource) == ResourceState::Online
        && owner_of(turn, group_of(turn.model, resource)?).is_ok();
    let is_forcing = record.target.is_some() && record.is_forced;
    let why = if is_primary(resources, resource) {
        "is the primary already"
    } else if !has_primary {
        "has no primary to take over from; only a failover that allows data loss is possible"
    } else if !record.is_failover_ready(turn.me()) || is_forcing {
        "is not synchronized; wait for that, or allow data loss"
    } else {
        return Ok(());
    };
    let node = turn.middle().settings.node_name(turn.me());
    let reason = format!("the replica on {node} {why}");
    Err(Refusal(code::INVALID_STATE, reason))
}

/// Returns the changes that make this node a possible owner and queue the group's move here.
fn bring_here(turn: &Turn<'_, '_>, groups: &Groups, group: GroupId, id: ResourceId) -> Vec<Change> {
    let to = Some(turn.me());
    let possible = turn.model.resources.get(&id);
    let possible = possible.and_then(|it| it.possible_owners);
    let owners = possible.map(|it| possible_owners(id, it.with(turn.me())));
    let moves = groups.ownership.owner(group) != to;
    let queue = moves.then_some(Change::State(StateChange::MoveQueued { group, to }));
    owners.into_iter().chain(queue).collect()
}

/// Returns the change that resumes a suspended replica.
pub(super) fn validate_resumed_replica(
    turn: &Turn<'_, '_>,
    resource: ResourceId,
    node: NodeId,
) -> Result<Vec<Change>, Refusal> {
    let (_, mut record) = replica_record(turn, resource, node)?;
    record.suspended.remove(node);
    Ok(vec![record.stored(resource)])
}

/// Returns the changes that store a primary's report. Only the group's owner may write the record,
/// so that a replaced primary cannot continue on its own.
pub(super) fn validate_replica_report(
    turn: &Turn<'_, '_>,
    resource: ResourceId,
    report: &ReplicaReport,
) -> Result<Vec<Change>, Refusal> {
    let me = turn.me();
    let group = group_of(turn.model, resource)?;
    if owner_of(turn, group)? != me {
        let reason = "another node owns the availability group".to_owned();
        return Err(Refusal(code::NOT_RESOURCE_OWNER, reason));
    }
    let mut record = ReplicaRecord::read(&turn.middle().hive, resource);
    let mut changes = Vec::new();
    if !report.owners.is_empty() {
        take_over(&mut record, me, report.replicas);
        record.target = record.target.filter(|_| queued(turn, group).is_some());
        changes.extend(owners(turn, (group, resource), report, record.target));
    }
    (record.primary, record.replicas) = (Some(me), report.replicas);
    record.synchronized = report.synchronized;
    record.authority = report.authority;
    changes.push(record.stored(resource));
    Ok(changes)
}

/// Returns the group and the record of an availability group that has a replica on `node`.
fn replica_record(
    turn: &Turn<'_, '_>,
    resource: ResourceId,
    node: NodeId,
) -> Result<(GroupId, ReplicaRecord), Refusal> {
    let group = group_of(turn.model, resource)?;
    let name = turn.model.resource_name(resource);
    let kind = turn.model.resources.get(&resource).map(|it| it.kind());
    if !kind.is_some_and(|it| it.is_replicated()) {
        let reason = format!("resource {name} is not an availability group");
        return Err(Refusal(code::INVALID_REQUEST, reason));
    }
    let record = ReplicaRecord::read(&turn.middle().hive, resource);
    if record.primary.is_some() && !record.replicas.contains(node) {
        let node = turn.middle().settings.node_name(node);
        let reason = format!("{name} has no replica on {node}");
        return Err(Refusal(code::NODE_CANNOT_HOST, reason));
    }
    Ok((group, record))
}

/// Records that a failover to `me` has ended. A forced failover suspends all other replicas.
fn take_over(record: &mut ReplicaRecord, me: NodeId, replicas: NodeSet) {
    if record.target.take_if(|it| *it == me).is_some() && record.is_forced {
        record.suspended = replicas;
    }
    record.suspended.remove(me);
}

/// Returns the changes of the preferred and possible owners that SQL Server makes after each
/// failover. The `target` of the next failover stays a possible owner.
fn owners(
    turn: &Turn<'_, '_>,
    (group, resource): (GroupId, ResourceId),
    report: &ReplicaReport,
    target: Option<NodeId>,
) -> [Change; 2] {
    let nodes = &turn.middle().settings.nodes;
    let known = || report.owners.iter().filter(|it| nodes.contains_key(it));
    let preferred = Change::Hive(HiveChange::Set {
        key: GroupSettings::key(group),
        name: "PreferredOwners".to_owned(),
        value: Value::Texts(known().map(ToString::to_string).collect()),
    });
    let possible = known().copied().chain(target).collect();
    [preferred, possible_owners(resource, possible)]
}

fn possible_owners(resource: ResourceId, nodes: NodeSet) -> Change {
    Change::Hive(HiveChange::Set {
        key: ResourceSettings::key(resource),
        name: "PossibleOwners".to_owned(),
        value: Value::Texts(nodes.iter().map(|it| it.to_string()).collect()),
    })
}
