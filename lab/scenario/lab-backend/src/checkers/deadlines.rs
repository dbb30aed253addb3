//! Tracks stop deadlines: the time by which, according to a member, a lost node will have stopped.

use std::collections::BTreeMap;

use base::{NodeId, Notice, Timestamp};

use super::{Change, Scene};

/// One member's record about one lost node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Deadline {
    pub(super) lost: NodeId,
    pub(super) recorder: NodeId,
    /// When the record was made.
    pub(super) since: Timestamp,
    /// The lost node hosts nothing after this time.
    pub(super) at: Timestamp,
}

/// The latest record of each member about each lost node.
#[derive(Clone, Debug, Default)]
pub(super) struct Deadlines(BTreeMap<(NodeId, NodeId), Deadline>);

impl Deadlines {
    pub(super) fn see(&mut self, scene: &Scene<'_>, change: &Change<'_>) {
        match change {
            Change::Notice {
                node,
                notice: Notice::StopDeadlines { nodes },
            } => {
                self.0.retain(|_, it| it.recorder != *node);
                for (lost, span) in nodes {
                    let deadline = Deadline {
                        lost: *lost,
                        recorder: *node,
                        since: scene.now,
                        at: scene.now + *span + scene.lateness,
                    };
                    self.0.insert((*lost, *node), deadline);
                }
            }
            // A node that has become active in a membership view is not lost.
            Change::NodeSnapshot(new)
                if new.ready && !scene.snapshot(new.node).is_some_and(|it| it.ready) =>
            {
                self.0.retain(|_, it| it.lost != new.node);
            }
            _ => {}
        }
    }

    /// Returns when `node` was last recorded as lost, considering only records whose deadline has
    /// not passed.
    pub(super) fn lost_since(&self, node: NodeId, now: Timestamp) -> Option<Timestamp> {
        let open = self.0.values().filter(|it| it.lost == node && now <= it.at);
        open.map(|it| it.since).max()
    }

    /// Removes and returns the deadlines that have passed.
    pub(super) fn take_passed(&mut self, now: Timestamp) -> Vec<Deadline> {
        let passed = self.0.extract_if(.., |_, it| it.at < now);
        passed.map(|(_, it)| it).collect()
    }
}
