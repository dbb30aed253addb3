//! Replies to administrators are true: an acknowledged request to pause or resume a node takes
//! effect, and a request that was definitely refused has no effect.

use std::time::Duration;

use base::{NodeId, NodeState, RequestId, Timestamp};
use top::api::{AdminCommand, AdminReply};

use super::{Change, Checker, Scene, is_active};

/// The time within which an acknowledged command must take effect.
const EFFECT_MAX: Duration = Duration::from_secs(10);

/// The pause state that a reply implies for a node, to be checked after [`EFFECT_MAX`].
#[derive(Clone, Copy, Debug)]
struct Promise {
    request: RequestId,
    node: NodeId,
    paused: bool,
    made: Timestamp,
}

#[derive(Clone, Debug, Default)]
pub(super) struct ReplyTruth {
    promises: Vec<Promise>,
    /// The latest acknowledged command.
    done: Option<Promise>,
}

impl Checker for ReplyTruth {
    fn name(&self) -> &'static str {
        "reply-truth"
    }

    fn clause(&self) -> &'static str {
        "docs/verdicts.md"
    }

    fn see(&mut self, scene: &Scene<'_>, change: &Change<'_>) -> Result<(), String> {
        match change {
            Change::Replied { request, reply, .. } => self.promise(scene, *request, reply),
            // The whole cluster may be going down, which loses the pause states, so drop the
            // pending checks.
            Change::Ended { .. } | Change::Frozen { .. } => self.promises.clear(),
            _ => {}
        }
        let (due, waiting) = std::mem::take(&mut self.promises)
            .into_iter()
            .partition(|it| it.made + EFFECT_MAX <= scene.now);
        self.promises = waiting;
        due.iter().try_for_each(|promise| check(scene, promise))
    }
}

impl ReplyTruth {
    fn promise(&mut self, scene: &Scene<'_>, request: RequestId, reply: &AdminReply) {
        let Some((node, wanted)) = scene
            .asked
            .get(&request)
            .and_then(|it| subject(&it.command))
        else {
            return;
        };
        // A node's snapshot arrives after all replies of one instant, so it may be stale here.
        let just_done = self
            .done
            .filter(|it| it.made == scene.now && it.node == node);
        let is_accepted = matches!(reply, AdminReply::Done | AdminReply::Accepted { .. });
        let acknowledged = Promise {
            request,
            node,
            paused: wanted,
            made: scene.now,
        };
        if is_accepted {
            self.done = Some(acknowledged);
        }
        let present = shown(scene, node).map(|it| just_done.map_or(it, |done| done.paused));
        // The replies do not reveal the order of two concurrent requests for one node, so neither
        // request is checked.
        let open = |(other, asked): (&RequestId, &crate::checkers::Asked)| {
            *other != request
                && asked.reply.is_none()
                && subject(&asked.command).is_some_and(|(it, _)| it == node)
        };
        if scene.asked.iter().any(open) {
            return;
        }
        let paused = match reply {
            _ if is_accepted => wanted,
            AdminReply::Refused { definite: true, .. } => match present {
                Some(paused) => paused,
                None => return,
            },
            _ => return,
        };
        self.promises.push(Promise {
            paused,
            ..acknowledged
        });
    }
}

fn check(scene: &Scene<'_>, promise: &Promise) -> Result<(), String> {
    // Another request for the same node may have changed its state.
    let other = |(request, asked): (&RequestId, &crate::checkers::Asked)| {
        *request != promise.request
            && asked.at + EFFECT_MAX >= promise.made
            && subject(&asked.command).is_some_and(|(node, _)| node == promise.node)
    };
    if scene.asked.iter().any(other) {
        return Ok(());
    }
    match shown(scene, promise.node) {
        Some(paused) if paused != promise.paused => Err(format!(
            "request {} was answered as if {} were {}paused, and it is not so",
            promise.request,
            scene.node(promise.node),
            if promise.paused { "" } else { "not " }
        )),
        _ => Ok(()),
    }
}

/// Returns the node that a command pauses (`true`) or resumes (`false`).
fn subject(command: &AdminCommand) -> Option<(NodeId, bool)> {
    match command {
        AdminCommand::PauseNode { node, .. } | AdminCommand::DrainTo { node, .. } => {
            Some((*node, true))
        }
        AdminCommand::ResumeNode { node, .. } => Some((*node, false)),
        _ => None,
    }
}

/// Returns whether a node reports itself as paused; `None` if it is not active.
fn shown(scene: &Scene<'_>, node: NodeId) -> Option<bool> {
    let snapshot = scene.snapshots.get(node.index())?.as_ref()?;
    is_active(snapshot).then_some(snapshot.state == NodeState::Paused)
}

#[cfg(test)]
mod tests {
    use super::super::testing::{Harness, active, node};
    use super::*;

    fn pause(harness: &mut Harness<ReplyTruth>, reply: AdminReply) {
        let command = AdminCommand::PauseNode {
            node: node(1),
            drain: false,
        };
        harness.asks(1, command, reply);
    }

    #[test]
    fn an_acknowledged_pause_without_effect_is_found() {
        let mut harness = Harness::new(ReplyTruth::default());
        harness.shows(active(1, 1, &[1]));
        pause(&mut harness, AdminReply::Done);
        harness.passes(11);
        let mut paused = active(1, 1, &[1]);
        paused.state = NodeState::Paused;
        harness.shows(paused.clone());
        assert!(harness.verdict().is_err());

        let mut harness = Harness::new(ReplyTruth::default());
        harness.shows(paused.clone());
        pause(&mut harness, AdminReply::Done);
        harness.passes(11);
        harness.shows(paused);
        assert_eq!(harness.verdict(), Ok(()));
    }

    #[test]
    fn a_definite_refusal_with_effect_is_found() {
        let mut harness = Harness::new(ReplyTruth::default());
        harness.shows(active(1, 1, &[1]));
        pause(
            &mut harness,
            AdminReply::Refused {
                code: 5_910,
                reason: String::new(),
                definite: true,
            },
        );
        let mut paused = active(1, 1, &[1]);
        paused.state = NodeState::Paused;
        harness.shows(paused);
        harness.passes(11);
        harness.shows(active(2, 1, &[2]));
        assert!(harness.verdict().is_err());
    }
}
