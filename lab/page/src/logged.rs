//! What the log says and the nodes' snapshots lack, so that a sentence and its picture agree.

use std::collections::BTreeMap;

use base::{GroupId, GroupState, HaltReason, NodeId, NodeSet, NodeStanding, Notice};
use play::Backend;
use play::log::{Entry, What, WorldEvent};
use play::observation::{Observation, Observer};
use serde::Serialize;

/// Votes as a node counts them.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub(crate) struct Votes {
    pub(crate) have: u32,
    pub(crate) needed: u32,
    pub(crate) total: u32,
}

/// How a node's last count of votes ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Count {
    Held,
    /// Its view tries for the witness.
    Open,
    /// The cluster database records this only a moment later.
    Forced,
    /// The service may stop before anybody can look at it.
    Failed(Votes),
}

#[derive(Debug, Default)]
pub(crate) struct Logged {
    views: BTreeMap<NodeId, NodeSet>,
    counts: BTreeMap<NodeId, Count>,
    /// New owners that not every member has in its table yet.
    moves: BTreeMap<GroupId, NodeId>,
    /// The same for isolation and quarantine, with the member that has logged it.
    standings: BTreeMap<NodeId, (NodeStanding, NodeId)>,
}

impl Logged {
    /// Takes note of an entry; returns the nodes whose count of votes it changes.
    pub(crate) fn hear(&mut self, entry: &Entry) -> Option<NodeSet> {
        match entry.what {
            What::Notice(node, Notice::ViewInstalled { members, .. }) => {
                self.views.insert(node, members);
            }
            What::Notice(_, Notice::GroupMoved { group, to, .. }) => {
                self.moves.insert(group, to);
            }
            What::Notice(by, Notice::NodeIsolated { node }) => {
                self.standings.insert(node, (NodeStanding::Isolated, by));
            }
            What::Notice(by, Notice::NodeQuarantined { node }) => {
                self.standings.insert(node, (NodeStanding::Quarantined, by));
            }
            _ => {}
        }
        let (node, count) = count_of(entry)?;
        // One node asks the witness for its whole view.
        let view = self.views.get(&node).filter(|_| count == Some(Count::Open));
        let nodes = view.copied().unwrap_or_default().with(node);
        for node in nodes.iter() {
            match count {
                Some(count) => self.counts.insert(node, count),
                None => self.counts.remove(&node),
            };
        }
        Some(nodes)
    }

    /// The votes and the view with which a node found that it has no quorum.
    pub(crate) fn failed_count(&self, node: NodeId) -> Option<(Votes, NodeSet)> {
        match self.counts.get(&node)? {
            Count::Failed(votes) => Some((*votes, *self.views.get(&node)?)),
            Count::Held | Count::Open | Count::Forced => None,
        }
    }

    /// Whether a node's quorum is forced, if it has counted its votes.
    pub(crate) fn is_forced(&self, node: NodeId) -> Option<bool> {
        Some(*self.counts.get(&node)? == Count::Forced)
    }

    pub(crate) fn asks_witness(&self, node: NodeId) -> bool {
        self.counts.get(&node) == Some(&Count::Open)
    }

    /// Applies the owners and standings that were announced, until the table has them too.
    pub(crate) fn complete(&mut self, seen: &mut Observation) {
        let (nodes, groups) = (&mut seen.nodes, &mut seen.groups);
        self.moves.retain(|group, to| {
            let is_member = nodes.get(to).is_some_and(|it| !it.view.is_empty());
            let group = groups.get_mut(group).filter(|_| is_member);
            group.is_some_and(|it| it.table_owner.replace(*to) != Some(*to))
        });
        self.standings.retain(|node, (standing, by)| {
            let is_member = nodes.get(by).is_some_and(|it| it.quorate);
            let node = nodes.get_mut(node).filter(|_| is_member);
            node.is_some_and(|it| std::mem::replace(&mut it.standing, *standing) != *standing)
        });
    }
}

/// The node whose count an entry is about, and its count from then on.
fn count_of(entry: &Entry) -> Option<(NodeId, Option<Count>)> {
    Some(match entry.what {
        What::Notice(node, Notice::WitnessNeeded { .. }) => (node, Some(Count::Open)),
        What::Notice(node, Notice::QuorumForced { .. }) => (node, Some(Count::Forced)),
        What::Notice(node, Notice::QuorumCounted { held: true, .. }) => (node, Some(Count::Held)),
        What::Notice(
            node,
            Notice::QuorumCounted {
                have,
                needed,
                total,
                ..
            },
        ) => (
            node,
            Some(Count::Failed(Votes {
                have,
                needed,
                total,
            })),
        ),
        What::World(WorldEvent::ServiceEnded(_, HaltReason::QuorumLost)) => return None,
        What::World(
            WorldEvent::ServiceStarted(node)
            | WorldEvent::ServiceEnded(node, _)
            | WorldEvent::ServiceKilled(node)
            | WorldEvent::BugCheck(node, _)
            | WorldEvent::PowerOff(node),
        ) => (node, None),
        _ => return None,
    })
}

/// What an entry says of a node, as far as the next one can make that untrue.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum News {
    Counted(NodeId),
    /// Its cluster service has stopped; for lack of votes, or not.
    Stopped(NodeId, bool),
    Started(NodeId),
}

impl News {
    pub(crate) fn of(entry: &Entry) -> Option<Self> {
        Some(match entry.what {
            What::Notice(node, Notice::QuorumCounted { .. }) => Self::Counted(node),
            What::Notice(node, Notice::ServiceStarted { .. }) => Self::Started(node),
            What::World(WorldEvent::ServiceEnded(node, why)) => {
                Self::Stopped(node, why == HaltReason::QuorumLost)
            }
            _ => return None,
        })
    }

    pub(crate) fn outdates(self, earlier: Self) -> bool {
        match (earlier, self) {
            (Self::Counted(one), Self::Counted(other) | Self::Stopped(other, false))
            | (Self::Stopped(one, _), Self::Started(other)) => one == other,
            _ => false,
        }
    }
}

/// Whether an entry says that a group is online which a fault has stopped, unnoticed by its node.
pub(crate) fn is_outdated(entry: &Entry, world: &dyn Backend) -> bool {
    let What::Notice(_, Notice::GroupState { group, state }) = entry.what else {
        return false;
    };
    state == GroupState::Online
        && Observer::of(world).group(group).state == Some(GroupState::Failed)
}
