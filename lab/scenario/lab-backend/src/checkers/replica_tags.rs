//! Replicas of the cluster database with equal Paxos tags (versions) have equal content, and the
//! tag of a node's replica never goes back (DM-5, QRM-11).
//!
//! A tag may go back if a fault has rolled back the copy that a node starts with, or if the node
//! changes sides after a forced quorum: it joins the other side and takes that cluster's database,
//! or the witness that its side has chosen under force is another than before.

use std::collections::BTreeMap;
use std::sync::Arc;

use base::{NodeId, NodeSet, Notice, PaxosTag, SharedMap};
use middle::database::Values;
use middle::quorum::WitnessId;

use super::authority::Authorities;
use super::copies::NodeCopy;
use super::rolled_back::RolledBack;
use super::{Change, Checker, Scene, is_active};

/// The number of recent tags whose content is stored for comparison.
const REMEMBERED_MAX: usize = 64;

#[derive(Clone, Debug, Default)]
pub(super) struct ReplicaTags {
    contents: BTreeMap<PaxosTag, SharedMap<Arc<str>, Values>>,
    last: BTreeMap<NodeId, (PaxosTag, NodeCopy<Arc<str>, Values>)>,
    /// Nodes that have joined a running cluster and have reported no active snapshot since.
    joined: NodeSet,
    rolled_back: RolledBack,
    authorities: Authorities,
    /// The witness that each node's side has chosen under forced quorum, if any.
    forced_witnesses: BTreeMap<NodeId, Option<WitnessId>>,
}

impl Checker for ReplicaTags {
    fn name(&self) -> &'static str {
        "replica-tags"
    }

    fn clause(&self) -> &'static str {
        "DM-5, QRM-11"
    }

    fn see(&mut self, scene: &Scene<'_>, change: &Change<'_>) -> Result<(), String> {
        let rolled_back = self.rolled_back.see(change);
        if let Change::Notice {
            node,
            notice: Notice::Joined { formed: false },
        } = change
        {
            self.joined.insert(*node);
        }
        let Change::NodeSnapshot(snapshot) = change else {
            return Ok(());
        };
        if !is_active(snapshot) {
            return Ok(());
        }
        let node = snapshot.node;
        let tag = snapshot.tag;
        let (last_tag, copy) = self.last.entry(node).or_default();
        let before = std::mem::replace(last_tag, tag);
        let content = snapshot.hive.keys();
        let witness = self.authorities.of(scene, snapshot).forced_witness;
        let witness_before = self.forced_witnesses.insert(node, witness).flatten();
        let changes_side = self.joined.contains(node) && tag.authority() != before.authority()
            || witness != witness_before;
        self.joined.remove(node);
        if tag == before && copy.is_at(content) {
            return Ok(());
        }
        if tag < before && !changes_side && !rolled_back.contains(node) {
            let node = scene.node(node);
            return Err(format!("the replica of {node} went from {before} to {tag}"));
        }
        let known = self
            .contents
            .entry(tag)
            .or_insert_with(|| copy.reference_for(content));
        if !copy.advance(content, known) {
            let node = scene.node(node);
            return Err(format!(
                "the replica of {node} differs from another one with the tag {tag}"
            ));
        }
        while self.contents.len() > REMEMBERED_MAX {
            self.contents.pop_first();
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use middle::database::Hive;

    use middle::database::Value;

    use super::super::testing::{Harness, active, tag};
    use super::*;

    #[test]
    fn two_contents_under_one_tag_are_found() {
        let mut harness = Harness::new(ReplicaTags::default());
        let mut one = active(1, 5, &[1, 2]);
        one.tag = tag(1, 3);
        let mut other = active(2, 5, &[1, 2]);
        other.tag = one.tag;
        harness.shows(one);
        harness.shows(other.clone());
        assert_eq!(harness.verdict(), Ok(()));
        let mut hive = Hive::default();
        hive.set("", "ClusterName", Value::Text("another".into()));
        other.hive = Arc::new(hive);
        harness.shows(other);
        assert!(harness.verdict().is_err());
    }

    #[test]
    fn a_tag_that_goes_back_is_found() {
        let mut harness = Harness::new(ReplicaTags::default());
        let mut snapshot = active(1, 5, &[1]);
        snapshot.tag = tag(2, 3);
        harness.shows(snapshot.clone());
        snapshot.tag = tag(2, 2);
        harness.shows(snapshot);
        assert!(harness.verdict().is_err());
    }

    #[test]
    fn a_forced_replica_is_given_up_only_by_joining_the_other_side() {
        for formed in [false, true] {
            let mut harness = Harness::new(ReplicaTags::default());
            for epoch in [1 << 62 | 1 << 20, 3] {
                harness.says(1, Notice::Joined { formed });
                let mut snapshot = active(1, 1, &[1]);
                snapshot.tag = tag(epoch, 5);
                harness.shows(snapshot);
            }
            assert_eq!(harness.verdict().is_err(), formed);
        }
    }
}
