//! A node outside the surviving membership view stops or rejoins within a bound (MM-11). The
//! surviving view is the one installed last, because epochs of separately formed clusters are not
//! comparable.

use std::collections::BTreeMap;

use base::{NodeId, NodeSet, Timestamp, ViewId};
use node::NodeSnapshot;

use super::grace::{Grace, stop_bound};
use super::{Change, Checker, Scene, is_active};

#[derive(Clone, Debug, Default)]
pub(super) struct StaleIncarnation {
    grace: Grace,
    /// The view in which each node is active, and the time at which it became active in that view.
    views: BTreeMap<NodeId, (ViewId, Timestamp)>,
    /// For each node, since when a later active view has excluded it.
    outside_since: BTreeMap<NodeId, Timestamp>,
}

impl Checker for StaleIncarnation {
    fn name(&self) -> &'static str {
        "stale-life"
    }

    fn clause(&self) -> &'static str {
        "MM-11"
    }

    fn see(&mut self, scene: &Scene<'_>, change: &Change<'_>) -> Result<(), String> {
        self.grace.see(scene, change);
        match change {
            Change::NodeSnapshot(snapshot) => self.remember(scene, snapshot),
            Change::Ended { node, .. } => {
                self.views.remove(node);
                self.outside_since.remove(node);
            }
            Change::Thawed { node } => {
                self.outside_since.remove(node);
            }
            _ => {}
        }
        if are_in_all_views(scene, change) && self.outside_since.is_empty() {
            return Ok(());
        }
        let is_subject =
            |it: &&NodeSnapshot| is_active(it) && self.grace.paused(scene, it.node).is_none();
        let shown: Vec<&NodeSnapshot> = scene.shown(change).filter(is_subject).collect();
        for snapshot in &shown {
            if !self.is_excluded(scene, snapshot, &shown) || !scene.running.contains(snapshot.node)
            {
                self.outside_since.remove(&snapshot.node);
                continue;
            }
            let since = *self.outside_since.entry(snapshot.node).or_insert(scene.now);
            let outside = scene.now.since(since);
            if outside > stop_bound(scene.plan) {
                return Err(format!(
                    "{} has been outside the surviving view for {outside:?} and is still \
                     active",
                    scene.node(snapshot.node)
                ));
            }
        }
        Ok(())
    }
}

/// Returns whether every active node is in every active view, which is the usual case.
fn are_in_all_views(scene: &Scene<'_>, change: &Change<'_>) -> bool {
    let mut active = NodeSet::EMPTY;
    let mut common = NodeSet(u64::MAX);
    for snapshot in scene.shown(change).filter(|it| is_active(it)) {
        active.insert(snapshot.node);
        common = snapshot
            .view
            .map_or(common, |(_, members)| common.intersection(members));
    }
    active.is_subset(common)
}

impl StaleIncarnation {
    fn remember(&mut self, scene: &Scene<'_>, snapshot: &NodeSnapshot) {
        let view = snapshot.view.filter(|_| is_active(snapshot));
        let Some((view, _)) = view else {
            self.views.remove(&snapshot.node);
            return;
        };
        let known = self.views.get(&snapshot.node).map(|(known, _)| *known);
        if known != Some(view) {
            self.views.insert(snapshot.node, (view, scene.now));
        }
    }

    /// Returns whether another node has installed a view that excludes the node of `snapshot`,
    /// later than that node installed its own view. Nodes on the other side of a forced quorum do
    /// not count.
    fn is_excluded(
        &self,
        scene: &Scene<'_>,
        snapshot: &NodeSnapshot,
        shown: &[&NodeSnapshot],
    ) -> bool {
        let since = |node: NodeId| self.views.get(&node).map(|(_, since)| *since);
        let later = |it: &&&NodeSnapshot| {
            let without = it
                .view
                .is_some_and(|(_, members)| !members.contains(snapshot.node));
            without
                && since(it.node) > since(snapshot.node)
                && !self.grace.are_apart(scene, it.node, snapshot.node)
        };
        shown.iter().any(|it| later(&it))
    }
}

#[cfg(test)]
mod tests {
    use super::super::testing::{Harness, active};
    use super::*;

    #[test]
    fn a_node_that_stays_active_outside_the_surviving_view_is_found() {
        let mut harness = Harness::new(StaleIncarnation::default());
        harness.shows(active(1, 5, &[1, 2, 3]));
        harness.passes(1);
        harness.shows(active(2, 6, &[2, 3]));
        harness.passes(20);
        harness.shows(active(3, 6, &[2, 3]));
        assert_eq!(harness.verdict(), Ok(()));
        harness.passes(600);
        harness.shows(active(2, 7, &[2, 3]));
        assert!(harness.verdict().is_err());
    }

    #[test]
    fn a_node_that_stops_in_time_is_fine() {
        let mut harness = Harness::new(StaleIncarnation::default());
        harness.shows(active(1, 5, &[1, 2, 3]));
        harness.passes(1);
        harness.shows(active(2, 6, &[2, 3]));
        harness.ends(1);
        harness.passes(600);
        harness.shows(active(2, 7, &[2, 3]));
        assert_eq!(harness.verdict(), Ok(()));
    }
}
