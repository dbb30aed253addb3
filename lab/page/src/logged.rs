//! Tracks state that the run's log already shows, but the nodes' snapshots do not yet. The page
//! draws the cluster from the snapshots and writes its sentences from the log, and both must agree
//! at every moment.

use std::collections::BTreeMap;

use base::{GroupId, GroupState, HaltReason, NodeId, NodeSet, NodeStanding, Notice};
use lab_backend::Backend;
use lab_backend::log::{Entry, EntryKind, WorldEvent};
use lab_backend::observation::{NodeSeen, Observation, Observer};
use serde::Serialize;

/// Votes as a node counts them.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub(crate) struct Votes {
    pub(crate) have: u32,
    pub(crate) needed: u32,
    pub(crate) total: u32,
}

/// The result of a node's last count of votes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Count {
    Held,
    /// The node's view is arbitrating for the witness.
    Open,
    /// Quorum is forced. The cluster database records this slightly later.
    Forced,
    /// There is no quorum. The service may stop before a snapshot shows these votes.
    Failed(Votes),
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Logged {
    views: BTreeMap<NodeId, NodeSet>,
    counts: BTreeMap<NodeId, Count>,
    /// New owners that are not yet in every member's table of group owners.
    moves: BTreeMap<GroupId, NodeId>,
    /// Isolations and quarantines that are not yet in the members' snapshots, with the member that
    /// logged each.
    standings: BTreeMap<NodeId, (NodeStanding, NodeId)>,
}

impl Logged {
    /// Processes a log entry. Returns the nodes whose count of votes it changes.
    pub(crate) fn apply_entry(&mut self, entry: &Entry) -> Option<NodeSet> {
        match entry.what {
            EntryKind::Notice(node, Notice::ViewInstalled { members, .. }) => {
                self.views.insert(node, members);
            }
            EntryKind::Notice(_, Notice::GroupMoved { group, to, .. }) => {
                self.moves.insert(group, to);
            }
            EntryKind::Notice(by, Notice::NodeIsolated { node }) => {
                self.standings.insert(node, (NodeStanding::Isolated, by));
            }
            EntryKind::Notice(by, Notice::NodeQuarantined { node }) => {
                self.standings.insert(node, (NodeStanding::Quarantined, by));
            }
            _ => {}
        }
        let (node, count) = count_of(entry)?;
        // One node arbitrates for the witness on behalf of its whole view.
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

    /// Returns the votes and the view with which a node found that it has no quorum.
    pub(crate) fn failed_count(&self, node: NodeId) -> Option<(Votes, NodeSet)> {
        match self.counts.get(&node)? {
            Count::Failed(votes) => Some((*votes, *self.views.get(&node)?)),
            Count::Held | Count::Open | Count::Forced => None,
        }
    }

    /// Returns whether a node's quorum is forced; `None` if it has not counted its votes.
    pub(crate) fn is_forced(&self, node: NodeId) -> Option<bool> {
        Some(*self.counts.get(&node)? == Count::Forced)
    }

    pub(crate) fn asks_witness(&self, node: NodeId) -> bool {
        self.counts.get(&node) == Some(&Count::Open)
    }

    /// Returns whether the snapshots may not show the logged owner of a group yet.
    pub(crate) fn is_moving(&self, group: GroupId) -> bool {
        self.moves.contains_key(&group)
    }

    /// Applies the logged owners to the groups of an observation. Each is forgotten once an
    /// observation shows it by itself.
    pub(crate) fn complete_groups(&mut self, seen: &mut Observation) {
        for (id, group) in &mut seen.groups {
            let Some(to) = self.moves.get(id).copied() else {
                continue;
            };
            let is_member = seen.nodes.get(&to).is_some_and(|it| !it.view.is_empty());
            if !is_member || group.table_owner.replace(to) == Some(to) {
                self.moves.remove(id);
            }
        }
    }

    /// Applies the logged isolations and quarantines, and forgets them, in the same way.
    pub(crate) fn complete_nodes(&mut self, nodes: &mut BTreeMap<NodeId, NodeSeen>) {
        self.standings.retain(|node, (standing, by)| {
            let is_member = nodes.get(by).is_some_and(|it| it.quorate);
            let node = nodes.get_mut(node).filter(|_| is_member);
            node.is_some_and(|it| std::mem::replace(&mut it.standing, *standing) != *standing)
        });
    }
}

/// Returns the node whose count of votes an entry changes, and the new count.
fn count_of(entry: &Entry) -> Option<(NodeId, Option<Count>)> {
    Some(match entry.what {
        EntryKind::Notice(node, Notice::WitnessNeeded { .. }) => (node, Some(Count::Open)),
        EntryKind::Notice(node, Notice::QuorumForced { .. }) => (node, Some(Count::Forced)),
        EntryKind::Notice(node, Notice::QuorumCounted { held: true, .. }) => {
            (node, Some(Count::Held))
        }
        EntryKind::Notice(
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
        EntryKind::World(WorldEvent::ServiceEnded(_, HaltReason::QuorumLost)) => return None,
        EntryKind::World(
            WorldEvent::ServiceStarted(node)
            | WorldEvent::ServiceEnded(node, _)
            | WorldEvent::ServiceKilled(node)
            | WorldEvent::BugCheck(node, _)
            | WorldEvent::PowerOff(node),
        ) => (node, None),
        _ => return None,
    })
}

/// A logged change of a node that a later entry can supersede.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum News {
    Counted(NodeId),
    /// The node's cluster service has stopped; true if for lack of votes.
    Stopped(NodeId, bool),
    Started(NodeId),
}

impl News {
    pub(crate) fn of(entry: &Entry) -> Option<Self> {
        Some(match entry.what {
            EntryKind::Notice(node, Notice::QuorumCounted { .. }) => Self::Counted(node),
            EntryKind::Notice(node, Notice::ServiceStarted { .. }) => Self::Started(node),
            EntryKind::World(WorldEvent::ServiceEnded(node, why)) => {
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

/// Returns whether an entry reports a group as online although a fault, which the group's node has
/// not detected yet, has already stopped it.
pub(crate) fn is_outdated(entry: &Entry, world: &dyn Backend) -> bool {
    let EntryKind::Notice(_, Notice::GroupState { group, state }) = entry.what else {
        return false;
    };
    state == GroupState::Online
        && Observer::of(world).group(group).state == Some(GroupState::Failed)
}
