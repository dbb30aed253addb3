//! Of two active membership views without a common member, only one commits updates, and the other
//! halts as soon as it can detect its loss of quorum (MM-10, QRM-1).
//!
//! Nodes detect a loss at different times, so a view that has lost a member or the witness may stay
//! active for a while after its successor has become active. The old view commits nothing
//! meanwhile. It may take longer to halt while a member is paused or has just resumed. Only forced
//! quorum ([`Grace`]) is exempt from the rule about commits.

use std::collections::BTreeMap;
use std::time::Duration;

use base::{NodeId, NodeSet, Timestamp};
use middle::quorum::Configuration;
use middle::settings::Settings;
use node::NodeSnapshot;

use super::grace::Grace;
use super::{Change, Checker, Exempt, Exemptions, Reason, Scene, is_active};

/// Checks the invariant `one-primary`.
#[derive(Clone, Debug, Default)]
pub(super) struct OnePrimary {
    grace: Grace,
    exempt: Exemptions,
    splits: BTreeMap<[NodeId; 2], Split>,
}

/// Two nodes that are active in views without a common member.
#[derive(Clone, Copy, Debug)]
struct Split {
    views: [NodeSet; 2],
    /// The time from which one of the views can detect its loss of quorum. That view must halt
    /// within `limit` of this time.
    since: Timestamp,
    limit: Duration,
    /// The sequence number of each node's database when the split began.
    sequences: [u64; 2],
}

impl Split {
    /// Returns whether both views have committed since the split, given their current sequence
    /// numbers. The view that was behind may still apply updates that were committed before the
    /// split.
    fn has_diverged(&self, now: [u64; 2]) -> bool {
        let common = self.sequences[0].max(self.sequences[1]);
        now.iter().all(|sequence| *sequence > common)
    }

    fn describe(&self, scene: &Scene<'_>, what: &str) -> String {
        let [one, other] = self.views.map(|members| scene.nodes(members));
        format!("the view of {one} and that of {other} {what}")
    }
}

impl Checker for OnePrimary {
    fn name(&self) -> &'static str {
        "one-primary"
    }

    fn clause(&self) -> &'static str {
        "MM-10, QRM-1"
    }

    fn see(&mut self, scene: &Scene<'_>, change: &Change<'_>) -> Result<(), String> {
        // This change may end a split, so first check whether the split has lasted too long.
        self.check_length(scene)?;
        self.grace.see(scene, change);
        if !matches!(
            change,
            Change::NodeSnapshot(_) | Change::Time | Change::Ended { .. }
        ) {
            return self.check_length(scene);
        }
        let before = std::mem::take(&mut self.splits);
        for pair in split_views(scene, change) {
            let nodes = pair.map(|snapshot| snapshot.node);
            let sequences = pair.map(|snapshot| snapshot.tag.sequence);
            let views = pair.map(members);
            let is_forced = self.grace.are_apart(scene, nodes[0], nodes[1]);
            let split = match before.get(&nodes).filter(|_| !is_forced) {
                Some(known) => Split { views, ..*known },
                None => Split {
                    views,
                    since: scene.now,
                    limit: time_to_give_up(pair[0]).max(time_to_give_up(pair[1])),
                    sequences,
                },
            };
            if !is_forced && pair.into_iter().any(has_too_few_votes) {
                return Err(split.describe(scene, "are active at once"));
            }
            if split.has_diverged(sequences) {
                return Err(split.describe(scene, "have both committed updates"));
            }
            self.splits.insert(nodes, split);
        }
        self.check_length(scene)
    }

    fn exempt(&self) -> Option<&Exemptions> {
        Some(&self.exempt)
    }
}

impl OnePrimary {
    fn check_length(&mut self, scene: &Scene<'_>) -> Result<(), String> {
        if !self.exempt.is_empty() {
            self.exempt = Exemptions::default();
        }
        for ([one, other], split) in &mut self.splits {
            let nodes = split.views[0].union(split.views[1]);
            // A hung node answers heartbeats, so its loss goes undetected until the hang ends.
            if nodes
                .iter()
                .any(|node| self.grace.paused(scene, node) == Some(Reason::ServiceHung))
            {
                split.since = scene.now;
            }
            let what = || split.describe(scene, "are active at once");
            let reason = if self.grace.are_apart(scene, *one, *other) {
                Some(Reason::ForcedQuorum)
            } else {
                let is_held = |node| self.grace.displaced.lacks_witness(scene.now, node);
                let held = nodes.iter().any(is_held).then_some(Reason::IoHeld);
                nodes
                    .iter()
                    .find_map(|node| self.grace.paused(scene, node))
                    .or(held)
            };
            if let Some(reason) = reason {
                self.exempt.insert(what(), Exempt::new(what(), reason));
            } else if scene.now.since(split.since) > split.limit + scene.lateness {
                return Err(what());
            }
        }
        Ok(())
    }
}

/// Returns the pairs of active nodes whose views have no common member.
fn split_views<'a>(scene: &Scene<'a>, change: &'a Change<'a>) -> Vec<[&'a NodeSnapshot; 2]> {
    let active = || scene.shown(change).filter(|snapshot| is_active(snapshot));
    let common = active().map(members).reduce(NodeSet::intersection);
    if common.is_none_or(|common| !common.is_empty()) {
        return Vec::new();
    }
    active()
        .flat_map(|one| active().map(move |other| [one, other]))
        .filter(|[one, other]| {
            one.node < other.node && members(one).intersection(members(other)).is_empty()
        })
        .collect()
}

/// Returns whether a node is active in a view that, by its own database, lacks quorum even with the
/// witness. Such a node has no loss to detect, so it gets no grace period.
fn has_too_few_votes(snapshot: &NodeSnapshot) -> bool {
    let settings = Settings::read(&snapshot.hive);
    !settings.nodes.is_empty() && !Configuration::of(&settings).may_survive(members(snapshot))
}

/// Returns the time a node may take to halt: its detection time plus one regroup, by its own
/// settings.
fn time_to_give_up(snapshot: &NodeSnapshot) -> Duration {
    let settings = Settings::read(&snapshot.hive);
    settings.detection_max() + settings.regroup.undecided_max()
}

fn members(snapshot: &NodeSnapshot) -> NodeSet {
    snapshot.view.map_or(NodeSet::EMPTY, |(_, members)| members)
}

#[cfg(test)]
mod tests {
    use super::super::testing::{Harness, active, tag};
    use super::*;

    fn at_sequence(node: u8, sequence: u64) -> NodeSnapshot {
        let tag = tag(1, sequence);
        NodeSnapshot {
            tag,
            ..active(node, node.into(), &[node])
        }
    }

    #[test]
    fn views_with_a_common_member_may_overlap_for_long() {
        let mut harness = Harness::new(OnePrimary::default());
        harness.shows(active(1, 5, &[1, 2, 3]));
        harness.shows(active(2, 6, &[2, 3]));
        harness.passes(600);
        harness.shows(active(1, 7, &[1]));
        assert_eq!(harness.verdict(), Ok(()));
    }

    #[test]
    fn a_view_that_outlives_its_detection_time_is_found_even_when_it_ends() {
        for (seconds, is_found) in [(1, false), (60, true)] {
            let mut harness = Harness::new(OnePrimary::default());
            harness.shows(active(1, 5, &[1]));
            harness.shows(active(2, 6, &[2]));
            harness.passes(seconds);
            harness.shows(active(1, 7, &[1, 2]));
            assert_eq!(harness.verdict().is_err(), is_found, "after {seconds} s");
        }
    }

    #[test]
    fn two_views_that_both_commit_are_found_at_once_even_after_a_pause() {
        let mut harness = Harness::new(OnePrimary::default());
        harness.shows(at_sequence(1, 7));
        harness.freezes(1);
        harness.shows(at_sequence(2, 8));
        harness.shows(at_sequence(2, 12));
        harness.thaws(1);
        harness.shows(at_sequence(1, 8));
        assert_eq!(harness.verdict(), Ok(()), "both had that update");
        harness.shows(at_sequence(1, 9));
        assert!(harness.verdict().is_err());
    }

    #[test]
    fn a_frozen_node_is_excused_until_it_has_had_time_to_stop() {
        for (seconds, is_exempt) in [(1, true), (14, false)] {
            let mut harness = Harness::new(OnePrimary::default());
            harness.shows(active(1, 5, &[1]));
            harness.freezes(1);
            harness.shows(active(2, 6, &[2]));
            harness.passes(600);
            harness.thaws(1);
            harness.shows(active(2, 7, &[2, 3]));
            assert_eq!(harness.exempt(), [Reason::Resuming]);
            harness.passes(seconds);
            harness.shows(active(1, 7, &[1, 2]));
            assert_eq!(harness.verdict().is_ok(), is_exempt, "after {seconds} s");
        }
    }
}
