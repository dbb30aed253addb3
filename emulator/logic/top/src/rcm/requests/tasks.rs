//! Accepting a command: the tasks that are left of it, and requests that come a second time.

use base::{GroupId, NodeId, ResourceId, ResourceState};
use middle::database::Change;
use middle::object::StateChange;

use super::commands::{Origin, answer};
use crate::api::{AdminCommand, AdminReply, Task, Work};
use crate::rcm::Rcm;
use crate::rcm::owners::queue::queued;
use crate::rcm::turn::Turn;

impl Rcm {
    /// Answers a command that has just taken effect on this node.
    pub(crate) fn accept(&self, turn: &mut Turn<'_, '_>, origin: Origin, command: &AdminCommand) {
        let work = self.work_of(turn, command);
        answer_accepted(turn, origin, work);
    }

    fn work_of(&self, turn: &Turn<'_, '_>, command: &AdminCommand) -> Vec<Work> {
        let switch = |resource, online| Work::SwitchResource { resource, online };
        let start =
            |resource: Option<ResourceId>| Vec::from_iter(resource.map(|it| switch(it, true)));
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
                let has_begun = self.groups.get(&group).is_some_and(|it| !it.stays());
                Vec::from_iter(has_begun.then(|| departure(turn, group, to)))
            }
            AdminCommand::FailOverReplica { resource, to, .. } => {
                let group = self.group_of(resource).ok();
                Vec::from_iter(group.map(|it| arrival(it, to)))
            }
            AdminCommand::OnlineGroup { group } | AdminCommand::OfflineGroup { group } => {
                let online = matches!(command, AdminCommand::OnlineGroup { .. });
                vec![Work::SwitchGroup { group, online }]
            }
            AdminCommand::OnlineResource { resource } => vec![switch(resource, true)],
            AdminCommand::OfflineResource { resource } => vec![switch(resource, false)],
            AdminCommand::PauseNode { drain: true, .. } => self.drain_work(turn, None),
            AdminCommand::DrainTo { to, .. } => self.drain_work(turn, Some(to)),
            AdminCommand::ResumeNode {
                node,
                failback: Some(_),
            } => {
                let groups = turn.middle().objects.queued.keys().copied();
                let returning = groups.filter(|it| queued(turn, *it) == Some(Some(node)));
                returning.map(|it| arrival(it, node)).collect()
            }
            AdminCommand::AddDisk { disk } => start(self.user_of(disk)),
            AdminCommand::SetSharedVolume { resource, .. } => {
                start(Some(resource).filter(|it| self.model.is_kept_online(*it)))
            }
            AdminCommand::SetQuorum { .. } => start(self.witness_resource(turn)),
            AdminCommand::EvictNode { node } => vec![Work::Evict { node }],
            _ => Vec::new(),
        }
    }

    /// A drain includes the start of each group on its next owner. A group that had failed before
    /// only has to leave.
    fn drain_work(&self, turn: &Turn<'_, '_>, to: Option<NodeId>) -> Vec<Work> {
        let has_failed = |id: &ResourceId| self.state_of(*id) == ResourceState::Failed;
        let groups = self.groups.iter();
        let leaving = groups.filter(|(_, it)| !it.stays() && !it.order.iter().any(has_failed));
        let moves = leaving.map(|(group, _)| departure(turn, *group, to));
        let node = turn.me();
        [Work::Drain { node }].into_iter().chain(moves).collect()
    }
}

/// The move of a group away from this node.
pub(crate) fn departure(turn: &Turn<'_, '_>, group: GroupId, to: Option<NodeId>) -> Work {
    let from = Some(turn.me());
    Work::MoveGroup { group, from, to }
}

/// The move of a group to a node, from wherever it is.
fn arrival(group: GroupId, to: NodeId) -> Work {
    let (from, to) = (None, Some(to));
    Work::MoveGroup { group, from, to }
}

/// Answers `Accepted`, or `Done` if nothing is left to do.
pub(crate) fn answer_accepted(turn: &mut Turn<'_, '_>, origin: Origin, work: Vec<Work>) {
    let facts = turn.middle();
    let reply = match facts.view.as_ref().filter(|_| !work.is_empty()) {
        None => AdminReply::Done,
        Some(view) => {
            let (view, applied) = (view.id, facts.applied);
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

/// Returns whether an earlier try of this request has done the work, so that a second try would be
/// refused. Other commands are simply carried out again.
pub(crate) fn is_repeated(turn: &Turn<'_, '_>, origin: Origin, command: &AdminCommand) -> bool {
    let is_done = match command {
        // It may take two updates.
        AdminCommand::EvictNode { node } => !turn.middle().settings.nodes.contains_key(node),
        _ => command.changes_objects(),
    };
    is_done && is_committed(turn, origin)
}
