//! Tracks the nodes that cannot have detected that other nodes have taken over their roles: those
//! that are paused or hung, and those that have only just resumed.
//!
//! A resumed node can detect the takeover once it installs a current membership view, and at the
//! latest once it has had time to miss its peers' heartbeats. The node then gets the time that a
//! service may take to stop (`regroup.halt`).

use std::collections::BTreeMap;
use std::time::Duration;

use base::{NodeId, NodeSet, Timestamp};
use middle::settings::Settings;
use node::NodeSnapshot;

use super::{Change, Reason, Scene};

/// The nodes that are exempt from the single-owner rules because of a pause, as of the last change
/// passed to `see`.
#[derive(Clone, Debug, Default)]
pub(super) struct Pauses {
    frozen: NodeSet,
    hung: NodeSet,
    resuming: BTreeMap<NodeId, Resuming>,
}

/// A node that has resumed.
#[derive(Clone, Copy, Debug)]
struct Resuming {
    /// The time from which it can detect that it was replaced.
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

    /// Returns why a node is exempt at this time, if it is.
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
    /// Computes the times from the node's own settings, which may have changed since setup.
    fn new(scene: &Scene<'_>, node: NodeId) -> Self {
        let own = scene.snapshot(node).map(|it| Settings::read(&it.hive));
        let settings = own.as_ref().unwrap_or(&scene.plan.settings);
        Self {
            knows_at: scene.now + settings.detection_by(node),
            halt: settings.regroup.halt + scene.lateness,
        }
    }
}

/// Returns whether the node has installed a new view that is at least as recent as every other
/// node's. A stale view, built from messages queued during the pause, does not count.
fn has_next_view(scene: &Scene<'_>, new: &NodeSnapshot) -> bool {
    let epoch = |it: &NodeSnapshot| it.view.map(|(view, _)| view.epoch);
    let is_new = scene.snapshot(new.node).and_then(epoch) < epoch(new);
    let mut shown = scene.snapshots.iter().flatten();
    is_new && shown.all(|it| epoch(it) <= epoch(new))
}
