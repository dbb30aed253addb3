//! Waits for the responsible member to report the end of a task. A task is a part of an
//! administrator's operation that continues after the cluster has accepted it, such as a move.

use std::time::Duration;

use base::{Incarnation, NodeId, RequestId, Timestamp, code};
use lab_backend::backend::Backend;
use lab_backend::checkers::is_active;
use lab_backend::observation::authority;
use lab_backend::requests;
use lab_plan::Names;
use node::NodeSnapshot;
use top::api::{AdminCommand, AdminReply, Task, Work};

use super::Outcome;
use super::effect::Before;

/// The delay before the same member is asked again after an inconclusive reply.
const RETRY: Duration = Duration::from_millis(250);
/// How long the wait survives without any quorate member. Within this time a regroup with
/// arbitration has either regained quorum or stopped the cluster service.
const NO_QUORUM_MAX: Duration = Duration::from_secs(90);

/// A member, with the incarnation (run) of its cluster service.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Member {
    node: NodeId,
    incarnation: Incarnation,
}

#[derive(Clone, Copy, Debug)]
enum State {
    /// No request is open. The given member must not be asked again before the given time.
    Idle(Option<(Member, Timestamp)>),
    Asked(Member, RequestId),
}

#[derive(Clone, Debug)]
pub(super) struct TaskWait {
    task: Task,
    /// The ForceQuorum start from which the cluster descends that has accepted the task.
    side: Option<u64>,
    state: State,
    /// When the wait fails; set while no member has quorum.
    fails_at: Option<Timestamp>,
}

impl TaskWait {
    pub(super) fn new(task: Task, side: Option<u64>) -> Self {
        Self {
            task,
            side,
            state: State::Idle(None),
            fails_at: None,
        }
    }

    pub(super) fn deadline(&self) -> Option<Timestamp> {
        match self.state {
            State::Idle(Some((_, retry_at))) => self.fails_at.or(Some(retry_at)),
            State::Idle(None) | State::Asked(..) => self.fails_at,
        }
    }

    pub(super) fn poll(&mut self, world: &mut dyn Backend, before: &Before) -> Option<Outcome> {
        let now = world.now();
        if let State::Asked(member, request) = self.state
            && let Some(reply) = world.asked(request).and_then(|it| it.reply.clone())
        {
            requests::forget(world, request);
            match reply {
                AdminReply::Done
                    if let Some(effect) =
                        before.check(self.task.work, self.newest(world), world) =>
                {
                    let failed = |why| Outcome::failed(code::RESOURCE_FAILED, why);
                    return Some(effect.map_or_else(failed, |()| Outcome::Succeeded));
                }
                AdminReply::Refused { code, reason, .. } if !is_transient(code) => {
                    return Some(Outcome::failed(code, reason));
                }
                _ => self.state = State::Idle(Some((member, now + RETRY))),
            }
        }
        let Some(responsible) = self.responsible(world) else {
            let is_over = now >= *self.fails_at.get_or_insert(now + NO_QUORUM_MAX);
            let reason = "the cluster lost quorum before the operation had ended";
            return is_over.then(|| Outcome::unknown(code::NO_QUORUM, reason.to_owned()));
        };
        self.fails_at = None;
        match self.state {
            // Keep waiting: an active member always replies, if only to say that it is not
            // responsible any more.
            State::Asked(asked, _) if active(world, asked.node).map(member) == Some(asked) => {
                return None;
            }
            State::Idle(Some((last, retry_at))) if last == responsible && now < retry_at => {
                return None;
            }
            State::Asked(_, request) => requests::forget(world, request),
            State::Idle(_) => {}
        }
        let task = self.task;
        let request = requests::call(world, responsible.node, AdminCommand::AwaitTask { task });
        self.state = State::Asked(responsible, request);
        None
    }

    /// Returns a member of the newest view; in a split brain, on the side that has the task.
    fn newest<'w>(&self, world: &'w dyn Backend) -> Option<&'w NodeSnapshot> {
        let members = world.live().iter().filter_map(|it| active(world, it));
        let own = members.filter(|it| Some(it.tag.authority()) == self.side);
        own.max_by_key(|it| it.view.map(|(view, _)| view.epoch))
            .or_else(|| authority(world))
    }

    /// Returns the member to ask about the task: the owner of the task's group, or the node being
    /// drained, if that is an active member; otherwise any active member.
    fn responsible(&self, world: &dyn Backend) -> Option<Member> {
        let any = self.newest(world)?;
        let owner = |group| any.groups.get(&group).map(|it| it.owner);
        let node = match self.task.work {
            Work::MoveGroup { group, .. } | Work::SwitchGroup { group, .. } => owner(group),
            Work::SwitchResource { resource, .. } => {
                let settings = world.plan.model.resources.get(&resource);
                settings.and_then(|it| owner(it.group))
            }
            Work::Drain { node } => Some(node),
            Work::Evict { .. } => None,
        };
        Some(member(node.and_then(|it| active(world, it)).unwrap_or(any)))
    }

    pub(super) fn words(&self, names: &Names) -> String {
        let to = |online| if online { "come online" } else { "go offline" };
        match self.task.work {
            Work::MoveGroup { group, .. } => format!("the move of group {}", names.of_group(group)),
            Work::SwitchGroup { group, online } => {
                format!("group {} to {}", names.of_group(group), to(online))
            }
            Work::SwitchResource { resource, online } => {
                format!("{} to {}", names.of_resource(resource), to(online))
            }
            Work::Drain { node } => format!("the drain of {}", names.of_node(node)),
            Work::Evict { node } => format!("the eviction of {}", names.of_node(node)),
        }
    }
}

/// Returns whether an error code means "ask again" rather than that the task has failed.
fn is_transient(code: u32) -> bool {
    [code::NOT_GROUP_OWNER, code::BUSY, code::CALL_FAILED].contains(&code)
}

fn active(world: &dyn Backend, node: NodeId) -> Option<&NodeSnapshot> {
    let snapshot = world.snapshot(node).filter(|it| is_active(it));
    snapshot.filter(|_| world.live().contains(node))
}

fn member(snapshot: &NodeSnapshot) -> Member {
    Member {
        node: snapshot.node,
        incarnation: snapshot.incarnation,
    }
}
