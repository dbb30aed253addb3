//! Updates that a membership view with quorum has committed survive into every later cluster
//! (GUM-3, DM-6): a node that forms the cluster again has at least the newest Paxos tag (version of
//! the cluster database) that any active node has had.
//!
//! A node that resumes from a freeze may install an obsolete view from queued messages. That does
//! not count as forming the cluster if at least half of that view's members have since installed a
//! later view or restarted their service, because the obsolete view can then commit nothing,
//! whatever DatabaseReadWriteMode is. Nor does it count if the witness passed from the frozen node
//! to another node during the freeze.
//!
//! Updates may be lost if a fault has taken them out of the copy of a node that forms the cluster.

use std::collections::{BTreeMap, VecDeque};

use base::{NodeId, NodeSet, PaxosTag, Timestamp, ViewId};
use middle::quorum::WitnessId;
use middle::settings::Witness;
use node::NodeSnapshot;

use super::authority::Authorities;
use super::rolled_back::RolledBack;
use super::{Change, Checker, Scene, is_active};

/// The number of recent views that are tracked.
const REMEMBERED_MAX: usize = 256;

/// Checks the invariant `durability`.
#[derive(Clone, Debug, Default)]
pub(super) struct Durability {
    newest: PaxosTag,
    /// The witness that the side of `newest` has chosen under forced quorum, if any.
    forced_witness: Option<WitnessId>,
    authorities: Authorities,
    /// The views seen in snapshots, newest first.
    views: VecDeque<Known>,
    /// When the present incarnation (run) of each node's cluster service began.
    started: BTreeMap<NodeId, Timestamp>,
    /// For each node, when it last lost the witness to another node while frozen.
    lost_witness_at: BTreeMap<NodeId, Timestamp>,
    /// The latest holder of the witness.
    holder: Option<NodeId>,
    rolled_back: RolledBack,
    /// The latest tag that each node has been active with.
    had: BTreeMap<NodeId, PaxosTag>,
}

/// A view seen in a snapshot.
#[derive(Clone, Copy, Debug)]
struct Known {
    view: ViewId,
    /// When it was first seen.
    since: Timestamp,
    /// Some node has been active in it.
    opened: bool,
}

impl Durability {
    /// Returns the record of a view, creating it if necessary.
    fn remember(&mut self, scene: &Scene<'_>, view: ViewId) -> Option<&mut Known> {
        if !self.views.iter().any(|known| known.view == view) {
            self.views.truncate(REMEMBERED_MAX - 1);
            self.views.push_front(Known {
                view,
                since: scene.now,
                opened: false,
            });
        }
        self.views.iter_mut().find(|known| known.view == view)
    }

    /// Returns whether this node is the first to be active in its view, and the view can still
    /// commit.
    fn forms(&mut self, scene: &Scene<'_>, snapshot: &NodeSnapshot) -> bool {
        let Some((view, members)) = snapshot.view else {
            return false;
        };
        let Some(known) = self.remember(scene, view) else {
            return false;
        };
        let since = known.since;
        let first = is_active(snapshot) && !known.opened;
        known.opened |= is_active(snapshot);
        let is_bereft = self
            .lost_witness_at
            .get(&snapshot.node)
            .is_some_and(|at| *at > since);
        first && !is_bereft && !self.is_gone(scene, view, since, members)
    }

    fn note_witness_holder(&mut self, scene: &Scene<'_>, node: NodeId) {
        let before = self.holder.replace(node);
        let frozen_holder = before.filter(|it| *it != node && scene.frozen.contains(*it));
        self.lost_witness_at
            .extend(frozen_holder.map(|it| (it, scene.now)));
    }

    /// Returns whether at least half of a view's members (`of`) have installed a later view, or
    /// have restarted their service after `since`, when the view was first seen.
    fn is_gone(&self, scene: &Scene<'_>, view: ViewId, since: Timestamp, of: NodeSet) -> bool {
        let later = |node: NodeId| {
            let shown = scene.snapshots.get(node.index()).and_then(Option::as_ref);
            let other = shown.and_then(|it| it.view);
            let begun = self.started.get(&node).copied().unwrap_or_default();
            other.is_some_and(|(other, _)| other.epoch > view.epoch) || begun > since
        };
        let gone = of.iter().filter(|node| later(*node)).count();
        gone * 2 >= of.iter().count()
    }
}

impl Checker for Durability {
    fn name(&self) -> &'static str {
        "durability"
    }

    fn clause(&self) -> &'static str {
        "GUM-3, DM-6"
    }

    fn see(&mut self, scene: &Scene<'_>, change: &Change<'_>) -> Result<(), String> {
        let rolled_back = self.rolled_back.see(change);
        match *change {
            Change::NodeSnapshot(snapshot) => return self.check(scene, snapshot, rolled_back),
            Change::Started { node, .. } => {
                self.started.insert(node, scene.now);
            }
            Change::Holder {
                disk,
                holder: Some(node),
                ..
            } if scene.plan.settings.witness == Witness::Disk(disk) => {
                self.note_witness_holder(scene, node)
            }
            Change::ShareHolder { holder: Some(node) } => self.note_witness_holder(scene, node),
            _ => {}
        }
        Ok(())
    }
}

impl Durability {
    fn check(
        &mut self,
        scene: &Scene<'_>,
        snapshot: &NodeSnapshot,
        rolled_back: NodeSet,
    ) -> Result<(), String> {
        let forms = self.forms(scene, snapshot);
        if !is_active(snapshot) {
            return Ok(());
        }
        let mut others = scene.snapshots.iter().flatten();
        let alone = !others.any(|it| it.node != snapshot.node && is_active(it));
        let before = scene.snapshots.get(snapshot.node.index());
        let was_active = before.and_then(Option::as_ref).is_some_and(is_active);
        let content = |tag: PaxosTag| (tag.last_epoch, tag.sequence);
        // A partition that missed a start with forced quorum has its own history of updates. So has
        // a forced partition that runs without a majority: it and the majority may each lack the
        // other's commits.
        let side = self.authorities.of(scene, snapshot);
        if snapshot.tag.authority() < self.newest.authority() || side.lacks_votes {
            return Ok(());
        }
        if std::mem::replace(&mut self.forced_witness, side.forced_witness) != side.forced_witness {
            self.newest = snapshot.tag;
        }
        if alone && !was_active && forms && content(snapshot.tag) < content(self.newest) {
            let members = snapshot.view.map_or(NodeSet::EMPTY, |(_, members)| members);
            let damaged = members.intersection(rolled_back);
            let mut had = damaged.iter().filter_map(|node| self.had.get(&node));
            if !had.any(|tag| content(*tag) > content(snapshot.tag)) {
                return Err(format!(
                    "{} forms the cluster at {}, but {} was committed before",
                    scene.node(snapshot.node),
                    snapshot.tag,
                    self.newest
                ));
            }
            self.newest = snapshot.tag;
        }
        self.had.insert(snapshot.node, snapshot.tag);
        self.newest = self.newest.max(snapshot.tag);
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::super::testing::{Harness, active, node, tag};
    use super::*;

    #[test]
    fn a_cluster_formed_again_without_a_committed_update_is_found() {
        let mut harness = Harness::new(Durability::default());
        let mut first = active(1, 5, &[1, 2]);
        first.tag = tag(1, 9);
        harness.shows(first);
        harness.ends(1);
        let mut second = active(2, 6, &[2]);
        second.tag = tag(1, 9);
        harness.shows(second.clone());
        assert_eq!(harness.verdict(), Ok(()));
        harness.ends(2);
        let mut third = active(2, 7, &[2]);
        third.tag = tag(1, 8);
        harness.shows(third);
        assert!(harness.verdict().is_err());
    }

    #[test]
    fn only_the_rolled_back_copy_of_a_node_that_forms_the_cluster_excuses_a_loss() {
        for (damaged, is_excused) in [(1, true), (2, false)] {
            let mut harness = Harness::new(Durability::default());
            for by in [1, 2] {
                let mut member = active(by, 5, &[1, 2]);
                member.tag = tag(1, 9);
                harness.shows(member);
            }
            harness.ends(1);
            harness.ends(2);
            let node = node(damaged);
            harness.sees(&Change::DatabaseRolledBack { node });
            harness.starts(1, 2);
            harness.starts(2, 2);
            harness.passes(10);
            let mut alone = active(1, 6, &[1]);
            alone.tag = tag(1, 8);
            harness.shows(alone);
            assert_eq!(harness.verdict().is_ok(), is_excused);
        }
    }

    #[test]
    fn a_late_entry_into_a_view_that_is_gone_forms_nothing() {
        let mut harness = Harness::new(Durability::default());
        let mut first = active(1, 5, &[1, 2]);
        first.tag = tag(1, 8);
        harness.shows(first.clone());
        first.tag = tag(1, 9);
        harness.shows(first);
        harness.ends(1);
        let mut late = active(2, 5, &[1, 2]);
        late.tag = tag(1, 8);
        harness.shows(late);
        assert_eq!(harness.verdict(), Ok(()));
    }

    /// Returns whether the checker reports a violation when three nodes are at tag 1:1:9, two of
    /// them end, and the third resumes at 1:1:8 in its old view.
    fn wakes_up(before: impl Fn(&mut Harness<Durability>)) -> bool {
        let mut harness = Harness::new(Durability::default());
        let shows = |harness: &mut Harness<Durability>, by, epoch, sequence, members| {
            let mut snapshot = active(by, epoch, members);
            snapshot.tag = tag(1, sequence);
            snapshot.ready = sequence > 0;
            harness.shows(snapshot);
        };
        // Node 3 installs the view of all three, and is then frozen.
        shows(&mut harness, 3, 5, 0, &[1, 2, 3]);
        harness.passes(10);
        before(&mut harness);
        shows(&mut harness, 1, 6, 9, &[1, 2]);
        shows(&mut harness, 1, 6, 0, &[1, 2]);
        shows(&mut harness, 3, 5, 8, &[1, 2, 3]);
        harness.verdict().is_err()
    }

    #[test]
    fn whoever_opens_a_view_that_most_have_left_forms_nothing() {
        assert!(!wakes_up(|harness| {
            harness.starts(2, 2);
        }));
    }

    #[test]
    fn whoever_opens_a_view_that_most_may_still_be_in_forms_a_cluster() {
        assert!(wakes_up(|_| ()));
    }
}
