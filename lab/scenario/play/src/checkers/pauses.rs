//! Nodes that cannot know that they were replaced: those that are paused or hung, and those that
//! have only just resumed.
//!
//! A node that resumes can know once it installs a current view, and at the latest once it has had
//! the time to miss its peers' heartbeats. From then it has the time that a service may take to
//! stop (`regroup.halt`).

use std::collections::BTreeMap;
use std::time::Duration;

use base::{NodeId, NodeSet, Timestamp};
use middle::settings::Settings;
use node::NodeSnapshot;

use super::{Change, Reason, Scene};

/// The nodes that are exempt. It describes the time since the last change that it was shown.
#[derive(Clone, Debug, Default)]
pub(super) struct Pauses {
    frozen: NodeSet,
    hung: NodeSet,
    resuming: BTreeMap<NodeId, Resuming>,
}

/// A node that has resumed.
#[derive(Clone, Copy, Debug)]
struct Resuming {
    /// From when it can know.
    knows_at: Timestamp,
    /// How long it may take to stop after that.
    halt: Duration,
}

impl Pauses {
    pub(super) fn see(&mut self, scene: &Scene<'_>, change: &Change<'_>) {
        (self.frozen, self.hung) = (scene.frozen, scene.hung);
        match change {
            Change::Thawed { node } => {
                self.resuming.insert(*node, Resuming::new(scene, *node));
            }
            Change::Ended { node, .. } => {
                self.resuming.remove(node);
            }
            Change::NodeSnapshot(snapshot) => {
                let resuming = self.resuming.get_mut(&snapshot.node);
                if let Some(it) = resuming.filter(|_| has_next_view(scene, snapshot)) {
                    it.knows_at = it.knows_at.min(scene.now);
                }
            }
            _ => {}
        }
    }

    /// Why a node is exempt at this time, if it is.
    pub(super) fn reason(&self, now: Timestamp, node: NodeId) -> Option<Reason> {
        if self.hung.contains(node) {
            return Some(Reason::ServiceHung);
        }
        if self.frozen.contains(node) {
            return Some(Reason::Paused);
        }
        let resuming = self.resuming.get(&node)?;
        (now <= resuming.knows_at + resuming.halt).then_some(Reason::Resuming)
    }
}

impl Resuming {
    /// By the node's own settings, which an administrator may have changed since setup.
    fn new(scene: &Scene<'_>, node: NodeId) -> Self {
        let own = scene.snapshot(node).map(|it| Settings::read(&it.hive));
        let settings = own.as_ref().unwrap_or(&scene.plan.settings);
        Self {
            knows_at: scene.now + settings.detection_by(node),
            halt: settings.regroup.halt + scene.lateness,
        }
    }
}

/// Whether the node has installed a view that no other node has left behind. One that it installs
/// from messages that waited during the pause tells it nothing.
fn has_next_view(scene: &Scene<'_>, new: &NodeSnapshot) -> bool {
    let epoch = |it: &NodeSnapshot| it.view.map(|(view, _)| view.epoch);
    let is_new = scene.snapshot(new.node).and_then(epoch) < epoch(new);
    let mut shown = scene.snapshots.iter().flatten();
    is_new && shown.all(|it| epoch(it) <= epoch(new))
}
