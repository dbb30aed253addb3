//! Determines the tasks of a command (the work that continues after it was accepted), and detects
//! repeated requests.

use base::{GroupId, NodeId, ResourceId, ResourceState};
use middle::database::Change;
use middle::object::StateChange;

use super::commands::{Origin, answer};
use crate::api::{AdminCommand, AdminReply, Task, Work};
use crate::rcm::owners::queue::queued;
use crate::rcm::requests::commands::group_of;
use crate::rcm::requests::disks::user_of;
use crate::rcm::storage::witness::witness_resource;
use crate::rcm::supervisor::Supervisor;
use crate::rcm::turn::Turn;

/// Answers a command that has just taken effect on this node.
pub(crate) fn accept(
    turn: &mut Turn<'_, '_>,
    supervisor: &Supervisor,
    origin: Origin,
    command: &AdminCommand,
) {
    let work = work_of(turn, supervisor, command);
    answer_accepted(turn, origin, work);
}

fn work_of(turn: &Turn<'_, '_>, supervisor: &Supervisor, command: &AdminCommand) -> Vec<Work> {
    let switch = |resource, online| Work::SwitchResource { resource, online };
    let start = |resource: Option<ResourceId>| Vec::from_iter(resource.map(|it| switch(it, true)));
    match *command {
        AdminCommand::MoveGroup { group, to }
        | AdminCommand::QueueMove { group, to }
        | AdminCommand::MoveGroupBy { group, to, .. }
            if to == Some(turn.me()) =>
        {
            vec![arrival(group, turn.me())]
        }
        // A move that has to wait for its target has succeeded when it is queued.
        AdminCommand::MoveGroup { group, to }
        | AdminCommand::QueueMove { group, to }
        | AdminCommand::MoveGroupBy { group, to, .. } => {
            let has_begun = supervisor
                .groups
                .records
                .get(&group)
                .is_some_and(|it| !it.stays());
            Vec::from_iter(has_begun.then(|| departure(turn, group, to)))
        }
        AdminCommand::FailOverReplica { resource, to, .. } => {
            let group = group_of(turn.model, resource).ok();
            Vec::from_iter(group.map(|it| arrival(it, to)))
        }
        AdminCommand::OnlineGroup { group } | AdminCommand::OfflineGroup { group } => {
            let online = matches!(command, AdminCommand::OnlineGroup { .. });
            vec![Work::SwitchGroup { group, online }]
        }
        AdminCommand::OnlineResource { resource } => vec![switch(resource, true)],
        AdminCommand::OfflineResource { resource } => vec![switch(resource, false)],
        AdminCommand::PauseNode { drain: true, .. } => drain_work(turn, supervisor, None),
        AdminCommand::DrainTo { to, .. } => drain_work(turn, supervisor, Some(to)),
        AdminCommand::ResumeNode {
            node,
            failback: Some(_),
        } => {
            let groups = turn.middle().objects.queued.keys().copied();
            let returning = groups.filter(|it| queued(turn, *it) == Some(Some(node)));
            returning.map(|it| arrival(it, node)).collect()
        }
        AdminCommand::AddDisk { disk } => start(user_of(turn.model, disk)),
        AdminCommand::SetSharedVolume { resource, .. } => {
            start(Some(resource).filter(|it| turn.model.is_kept_online(*it)))
        }
        AdminCommand::SetQuorum { .. } => start(witness_resource(turn)),
        AdminCommand::EvictNode { node } => vec![Work::Evict { node }],
        _ => Vec::new(),
    }
}

/// Returns the tasks of a drain, which include the start of each group on its next owner. A group
/// that had failed before only has to leave.
fn drain_work(turn: &Turn<'_, '_>, supervisor: &Supervisor, to: Option<NodeId>) -> Vec<Work> {
    let has_failed = |id: &ResourceId| supervisor.resources.state_of(*id) == ResourceState::Failed;
    let groups = supervisor.groups.records.iter();
    let leaving = groups.filter(|(_, it)| !it.stays() && !it.order.iter().any(has_failed));
    let moves = leaving.map(|(group, _)| departure(turn, *group, to));
    let node = turn.me();
    [Work::Drain { node }].into_iter().chain(moves).collect()
}

/// Returns the task of moving a group away from this node.
pub(crate) fn departure(turn: &Turn<'_, '_>, group: GroupId, to: Option<NodeId>) -> Work {
    let from = Some(turn.me());
    Work::MoveGroup { group, from, to }
}

/// Returns the task of moving a group to a node, from any owner.
fn arrival(group: GroupId, to: NodeId) -> Work {
    let from = None;
    let to = Some(to);
    Work::MoveGroup { group, from, to }
}

/// Answers `Accepted`, or `Done` if nothing is left to do.
pub(crate) fn answer_accepted(turn: &mut Turn<'_, '_>, origin: Origin, work: Vec<Work>) {
    let facts = turn.middle();
    let reply = match facts.view.as_ref().filter(|_| !work.is_empty()) {
        None => AdminReply::Done,
        Some(view) => {
            let view = view.id;
            let applied = facts.applied;
            let task = |work| Task {
                work,
                view,
                applied,
            };
            let tasks = work.into_iter().map(task).collect();
            AdminReply::Accepted { tasks }
        }
    };
    answer(turn, origin, reply);
}

/// Returns the change that records a client's request in the update that commits it.
pub(crate) fn record(origin: Origin) -> Option<Change> {
    match origin {
        Origin::Client { request, .. } => {
            Some(Change::State(StateChange::RequestCommitted { request }))
        }
        Origin::Internal => None,
    }
}

/// Returns whether an update of this request was committed.
pub(crate) fn is_committed(turn: &Turn<'_, '_>, origin: Origin) -> bool {
    let requests = &turn.middle().objects.requests;
    matches!(origin, Origin::Client { request, .. } if requests.contains(&request))
}

/// Returns whether an earlier try of this request has done work that cannot be done twice, such as
/// creating a group. Other commands are simply carried out again.
pub(crate) fn is_repeated(turn: &Turn<'_, '_>, origin: Origin, command: &AdminCommand) -> bool {
    let is_done = match command {
        // An eviction may take two updates, so one committed update does not prove that the
        // eviction is done.
        AdminCommand::EvictNode { node } => !turn.middle().settings.nodes.contains_key(node),
        _ => command.changes_objects(),
    };
    is_done && is_committed(turn, origin)
}
