//! Determines the outcomes of tasks: the work that continues after a command was accepted. Only a
//! group's owner knows whether the group is still changing, so the owner answers.
//!
//! A task fails at the first failure of a resource that it needs, whatever restarts and failovers
//! follow. The exception is a move with the flag `returns`, whose task waits until the group is
//! back on its source. The error numbers are our choice.
//!
//! The object table is the cluster's replicated record of owners and states.

use std::collections::BTreeSet;

use base::{GroupId, NodeId, RequestId, ResourceId, ResourceState, StateChangeCause};

use super::commands::Refusal;
use crate::api::{AdminReply, Task, Work, code};
use crate::rcm::Output;
use crate::rcm::groups::group::Group;
use crate::rcm::groups::hold::Hold;
use crate::rcm::model::{CORE_GROUP, Model};
use crate::rcm::owners::drain::DrainStatus;
use crate::rcm::owners::owner::members;
use crate::rcm::owners::queue::queued;
use crate::rcm::requests::evict::is_being_evicted;
use crate::rcm::turn::Turn;

/// The maximum number of groups that the error of a failed drain names.
const NAMED_MAX: usize = 5;

/// The state of a task that has not failed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Progress {
    UnderWay,
    Succeeded,
}

use crate::rcm::groups::Groups;
use crate::rcm::requests::Admin;
use crate::rcm::requests::act::with_providers;
use crate::rcm::requests::commands::{group_of, live_member, other_owner_refusal, owner_of};
use crate::rcm::resources::Resources;
use crate::rcm::supervisor::Supervisor;
use Progress::{Succeeded, UnderWay};

type Outcome = Result<Progress, Refusal>;

impl Admin {
    /// Registers a client that waits for a task at this node.
    pub(crate) fn await_task(&mut self, turn: &mut Turn<'_, '_>, request: RequestId, task: Task) {
        if !self.clients.wait(request, task) {
            let reason = "too many clients wait for operations at this node".to_owned();
            let reply = Refusal(code::BUSY, reason).into();
            turn.emit(Output::Reply { request, reply });
        }
    }

    /// Answers the clients whose tasks have ended. No task ends while the view is closed.
    pub(crate) fn end_tasks(&mut self, turn: &mut Turn<'_, '_>, supervisor: &Supervisor) {
        if !supervisor.groups.open {
            return;
        }
        for (request, task) in self.clients.take_awaited() {
            let reply = match outcome(turn, supervisor, task) {
                Ok(UnderWay) => {
                    self.clients.wait(request, task);
                    continue;
                }
                Ok(Succeeded) => AdminReply::Done,
                Err(failure) => failure.into(),
            };
            turn.emit(Output::Reply { request, reply });
        }
    }
}

fn outcome(turn: &Turn<'_, '_>, supervisor: &Supervisor, task: Task) -> Outcome {
    let facts = turn.middle();
    let is_same_view = facts.view.as_ref().is_some_and(|it| it.id == task.view);
    if is_same_view && facts.applied < task.applied {
        return Ok(UnderWay);
    }
    match task.work {
        Work::MoveGroup { group, from, to } => move_outcome(turn, supervisor, group, from, to),
        Work::SwitchGroup { group, online } => {
            let resources: Vec<ResourceId> = turn.model.of_group(group).map(|(id, _)| id).collect();
            switch_outcome(turn, supervisor, group, &resources, online)
        }
        Work::SwitchResource { resource, online } => switch_outcome(
            turn,
            supervisor,
            group_of(turn.model, resource)?,
            &[resource],
            online,
        ),
        Work::Drain { node } => drain_outcome(turn, &supervisor.groups, node),
        Work::Evict { node } => eviction_outcome(turn, node),
    }
}

/// Returns the record of a group that this node owns, `None` while the group is getting an owner,
/// or a refusal if another node owns it or none can.
fn owned<'g>(
    turn: &Turn<'_, '_>,
    groups: &'g Groups,
    id: GroupId,
) -> Result<Option<&'g Group>, Refusal> {
    match owner_of(turn, id) {
        Ok(owner) if owner == turn.me() => Ok(groups.records.get(&id)),
        Ok(owner) => Err(other_owner_refusal(turn, owner)),
        Err(Refusal(code::GROUP_NOT_AVAILABLE, _)) if groups.available(turn, id).is_empty() => {
            let reason = format!("no node can own group {}", turn.model.group_name(id));
            Err(Refusal(code::NODE_CANNOT_HOST, reason))
        }
        Err(Refusal(code::GROUP_NOT_AVAILABLE, _)) => Ok(None),
        Err(other) => Err(other),
    }
}

fn move_outcome(
    turn: &Turn<'_, '_>,
    supervisor: &Supervisor,
    id: GroupId,
    from: Option<NodeId>,
    to: Option<NodeId>,
) -> Outcome {
    let Some(group) = owned(turn, &supervisor.groups, id)? else {
        return Ok(UnderWay);
    };
    if !group.stays() {
        return departure_outcome(turn, &supervisor.resources, id, group);
    }
    let started = start_outcome(
        turn,
        supervisor,
        id,
        group,
        &meant_to_run(turn.model, &supervisor.resources, group),
    );
    let me = turn.me();
    let is_paused = turn.middle().settings.paused.contains(me);
    let has_left = from.is_some_and(|it| it != me);
    if to == Some(me) && has_left && group.arrived == StateChangeCause::Failover {
        let name = turn.model.group_name(id);
        let here = own_name(turn);
        let reason = format!("group {name} came to {here} by a failover, not by this move");
        return Err(Refusal(code::RESOURCE_FAILED, reason));
    }
    let has_arrived = match to {
        Some(to) => to == me,
        None if is_paused => false,
        None => from != Some(me) && group.arrived != StateChangeCause::Failover,
    };
    if has_arrived || matches!(started, Ok(UnderWay)) {
        return started;
    }
    if queued(turn, id).is_some() && supervisor.groups.readiness.is_waiting(id) {
        return Ok(UnderWay);
    }
    let node = |id| turn.middle().settings.node_name(id);
    let name = turn.model.group_name(id);
    let here = node(me);
    let target = to.map_or("its target".to_owned(), node);
    Err(match group.arrived {
        _ if queued(turn, id).is_some() => {
            let reason = format!("{target} cannot take group {name}, which stays on {here}");
            Refusal(code::NODE_CANNOT_HOST, reason)
        }
        StateChangeCause::FailedMove | StateChangeCause::Failover => {
            let reason = format!("group {name} did not come online on {target}; it is on {here}");
            Refusal(code::RESOURCE_FAILED, reason)
        }
        _ if is_paused => {
            let reason = format!("group {name} is on {here}, which is paused");
            Refusal(code::NODE_CANNOT_HOST, reason)
        }
        _ => {
            let reason = format!("group {name} is on {here}, not on {target}");
            Refusal(code::INVALID_STATE, reason)
        }
    })
}

/// Returns the outcome for a group that is leaving this node: failed for a failover, otherwise
/// still under way.
fn departure_outcome(
    turn: &Turn<'_, '_>,
    resources: &Resources,
    id: GroupId,
    group: &Group,
) -> Outcome {
    if group.leaving.map(|it| it.cause) != Some(StateChangeCause::Failover) {
        return Ok(UnderWay);
    }
    Err(failure(turn, resources, &group.order).unwrap_or_else(|| {
        let name = turn.model.group_name(id);
        let here = own_name(turn);
        Refusal(
            code::RESOURCE_FAILED,
            format!("group {name} failed on {here}"),
        )
    }))
}

fn switch_outcome(
    turn: &Turn<'_, '_>,
    supervisor: &Supervisor,
    id: GroupId,
    resources: &[ResourceId],
    online: bool,
) -> Outcome {
    match owned(turn, &supervisor.groups, id)? {
        None => Ok(UnderWay),
        Some(_) if !online => stop_outcome(turn, &supervisor.resources, resources),
        Some(group) if !group.runs() => departure_outcome(turn, &supervisor.resources, id, group),
        Some(group) => start_outcome(turn, supervisor, id, group, resources),
    }
}

fn stop_outcome(turn: &Turn<'_, '_>, resources: &Resources, ids: &[ResourceId]) -> Outcome {
    let records = ids.iter();
    let mut records = records.filter_map(|id| Some((*id, resources.records.get(id)?)));
    let is_offline = |id| is_reported(turn, resources, id, ResourceState::Offline);
    match records.find(|(id, it)| !(is_offline(*id) && it.is_down())) {
        None => Ok(Succeeded),
        Some((id, record)) if record.wanted => {
            let name = turn.model.resource_name(id);
            let reason = format!("resource {name} was brought online again");
            Err(Refusal(code::INVALID_STATE, reason))
        }
        Some(_) => Ok(UnderWay),
    }
}

/// Returns the resources of a group that should be online: those that are wanted, and whose
/// dependencies are satisfied by such resources.
fn meant_to_run(model: &Model, resources: &Resources, group: &Group) -> Vec<ResourceId> {
    let mut meant = BTreeSet::new();
    for id in group.order.iter().filter(|_| !group.cold) {
        let is_wanted = resources.records.get(id).is_some_and(|it| it.wanted);
        let settings = model.resources.get(id).filter(|_| is_wanted);
        if settings.is_some_and(|it| it.dependencies.satisfied(|it| meant.contains(&it))) {
            meant.insert(*id);
        }
    }
    meant.into_iter().collect()
}

/// Returns the outcome of starting these resources of a group on this node.
fn start_outcome(
    turn: &Turn<'_, '_>,
    supervisor: &Supervisor,
    id: GroupId,
    group: &Group,
    resources: &[ResourceId],
) -> Outcome {
    // Addresses of other subnets stay offline, which is a failure only if nothing else is left.
    let is_local = |it: &ResourceId| !supervisor.resources.networks.is_elsewhere(turn.model, *it);
    let has_local = resources.iter().any(is_local);
    let needed = resources.iter().copied();
    let needed = needed.filter(|it| is_local(it) || !has_local);
    let is_online = |it| is_reported(turn, &supervisor.resources, it, ResourceState::Online);
    let missing: Vec<ResourceId> = needed.filter(|it| !is_online(*it)).collect();
    let Some(first) = missing.first() else {
        return Ok(Succeeded);
    };
    if let Some(failure) = failure(turn, &supervisor.resources, &missing) {
        return Err(failure);
    }
    let involved = missing
        .iter()
        .flat_map(|it| with_providers(turn.model, *it));
    let involved: Vec<ResourceId> = involved.collect();
    let ready = supervisor.ready(turn.model, id, &group.order);
    let is_starting = |it: &ResourceId| ready.contains(it) && !is_online(*it);
    if involved.iter().any(is_starting) {
        return Ok(UnderWay);
    }
    if let Some(outcome) = hold_outcome(turn, &supervisor.groups, id, group) {
        return outcome;
    }
    Err(
        failure(turn, &supervisor.resources, &involved).unwrap_or_else(|| {
            let name = turn.model.resource_name(*first);
            let here = own_name(turn);
            let reason = format!("resource {name} stays offline on {here}");
            Refusal(code::INVALID_STATE, reason)
        }),
    )
}

/// Returns the outcome of a task if the whole group is held back or lacks resources.
fn hold_outcome(
    turn: &Turn<'_, '_>,
    groups: &Groups,
    id: GroupId,
    group: &Group,
) -> Option<Outcome> {
    let name = |id| turn.model.group_name(id);
    let (code, why) = match (group.lacking, group.hold) {
        (None, None) => return None,
        (Some(lacking), _) if lacking.from.is_some() => return Some(Ok(UnderWay)),
        (Some(_), _) => (code::NO_SYSTEM_RESOURCES, "it lacks resources".to_owned()),
        (_, Some(Hold::Dependency { on })) if has_lost_volume(turn, groups, id) => {
            let why = format!("its volume in group {} is not online", name(on));
            (code::NOT_READY, why)
        }
        (_, Some(Hold::Dependency { .. })) => return Some(Ok(UnderWay)),
        (_, Some(Hold::AntiAffinity { with })) => {
            let why = format!("it must not run beside group {}", name(with));
            (code::NODE_CANNOT_HOST, why)
        }
        (_, Some(Hold::Preempted { by })) => {
            let why = format!("group {} has preempted it", name(by));
            (code::NO_SYSTEM_RESOURCES, why)
        }
        (_, Some(Hold::ColdStart)) => {
            let why = "its cold-start setting keeps it offline".to_owned();
            (code::INVALID_STATE, why)
        }
    };
    let reason = format!(
        "group {} cannot start on {}: {why}",
        name(id),
        own_name(turn)
    );
    Some(Err(Refusal(code, reason)))
}

/// Returns whether the shared volume of a group's virtual machine is down, and not just starting or
/// moving.
pub(crate) fn has_lost_volume(turn: &Turn<'_, '_>, groups: &Groups, group: GroupId) -> bool {
    groups
        .volumes
        .volume_of(turn.model, group)
        .is_some_and(|(volume, of)| {
            turn.reported_state(volume) == ResourceState::Failed
                || !turn.model.is_kept_online(volume)
                || owned(turn, groups, of)
                    .is_err_and(|Refusal(error, ..)| error != code::NOT_GROUP_OWNER)
        })
}

/// Returns the error for the first of these resources that has failed and is not being restarted.
fn failure(turn: &Turn<'_, '_>, resources: &Resources, ids: &[ResourceId]) -> Option<Refusal> {
    let has_failed = |id: &&ResourceId| {
        let record = resources.records.get(id);
        record.is_some_and(|it| it.state == ResourceState::Failed && it.held)
    };
    let name = turn.model.resource_name(*ids.iter().find(has_failed)?);
    let reason = format!("resource {name} failed on {}", own_name(turn));
    Some(Refusal(code::RESOURCE_FAILED, reason))
}

/// Returns whether a resource has this state both here and in the object table.
fn is_reported(
    turn: &Turn<'_, '_>,
    resources: &Resources,
    id: ResourceId,
    state: ResourceState,
) -> bool {
    resources.state_of(id) == state && turn.reported_state(id) == state
}

fn drain_outcome(turn: &Turn<'_, '_>, groups: &Groups, node: NodeId) -> Outcome {
    if live_member(turn, node)? != turn.me() {
        return Err(other_owner_refusal(turn, node));
    }
    let here = own_name(turn);
    match groups.drain {
        DrainStatus::InProgress { .. } => Ok(UnderWay),
        // A drain counts as completed only while this node owns no group, because a group that was
        // on its way may have arrived since.
        DrainStatus::Completed if groups.records.is_empty() => Ok(Succeeded),
        DrainStatus::NotInitiated => {
            let reason = format!("{here} was resumed or restarted during its drain");
            Err(Refusal(code::INVALID_STATE, reason))
        }
        DrainStatus::Completed | DrainStatus::Failed => {
            // The core group is named last, because administrators care more about their roles.
            let mut group_ids: Vec<GroupId> = groups.records.keys().copied().collect();
            group_ids.sort_by_key(|it| *it == CORE_GROUP);
            let named = group_ids.iter().take(NAMED_MAX);
            let mut names: Vec<String> = named.map(|it| turn.model.group_name(*it)).collect();
            names.extend((group_ids.len() > NAMED_MAX).then(|| "…".to_owned()));
            let names = names.join(", ");
            let reason = format!("{here} is paused, but not every group could leave it: {names}");
            Err(Refusal(code::NODE_CANNOT_HOST, reason))
        }
    }
}

fn eviction_outcome(turn: &Turn<'_, '_>, node: NodeId) -> Outcome {
    let settings = &turn.middle().settings;
    if settings.nodes.contains_key(&node) && !is_being_evicted(turn, node) {
        let reason = format!(
            "{} is still a node of the cluster",
            settings.node_name(node)
        );
        return Err(Refusal(code::INVALID_STATE, reason));
    }
    let is_gone = !settings.nodes.contains_key(&node) && !members(turn).contains(node);
    Ok(if is_gone { Succeeded } else { UnderWay })
}

fn own_name(turn: &Turn<'_, '_>) -> String {
    turn.middle().settings.node_name(turn.me())
}
