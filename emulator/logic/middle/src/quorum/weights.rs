//! Dynamic quorum and dynamic witness: adjusts the votes after the membership has changed
//! (reference section 4.2).
//!
//! The members of a partition with quorum become the new voters. Server 2012 only removes the votes
//! of lost nodes, and one of the last two if there is no witness.
//!
//! From 2012 R2 the total is kept odd: the witness votes only if an even number of
//! nodes do, and without a witness one of those nodes loses its vote. A failed or offline witness
//! counts as no witness. With a working witness the total stays at least three, two of which are
//! the last node and the witness (section 13).
//!
//! If LowerQuorumPriorityNodeID is unset, Windows Server picks the node that loses its vote at
//! random, outside PreferredSite if possible (2016 and later). The emulator keeps that choice while
//! the node has no vote.

use base::{NodeId, NodeSet, QuorumModel, Rng};

use super::Vote;
use crate::database::{Change, HiveChange};
use crate::settings::{NodeSettings, Settings, Witness};

/// Returns the weight changes for a cluster of `members`. `witness_serves` means that the witness
/// is neither failed nor kept offline.
#[must_use]
pub fn adjust(
    settings: &Settings,
    members: NodeSet,
    witness_serves: bool,
    rng: &mut Rng,
) -> Vec<Change> {
    if !settings.dynamic_quorum || settings.model == QuorumModel::DiskOnly {
        return Vec::new();
    }
    let mut voters: Vec<NodeId> = settings
        .nodes
        .iter()
        .filter(|(node, known)| members.contains(**node) && known.weight > 0)
        .map(|(node, _)| *node)
        .collect();
    if voters.is_empty() {
        // Without a voting node, the cluster could never form again.
        return Vec::new();
    }
    let has_witness = settings.witness != Witness::None;
    let witness_votes = has_witness && witness_serves;
    if settings.dynamic_witness && witness_votes && voters.len() == 1 {
        voters.extend(lost_voter(settings, voters[0]));
    }
    let even = voters.len().is_multiple_of(2);
    let breaks_ties = settings.dynamic_witness || (voters.len() == 2 && !has_witness);
    if even && voters.len() > 1 && !witness_votes && breaks_ties {
        let silent = silenced(settings, &voters, rng);
        voters.retain(|node| Some(*node) != silent);
    }
    let has_vote = |node| voters.contains(node);
    let nodes = settings.nodes.iter().filter(|(_, known)| known.weight > 0);
    let witness = (has_witness && settings.dynamic_witness).then_some(even && witness_votes);
    let settled = nodes
        .clone()
        .all(|(node, known)| known.dynamic_weight == u32::from(has_vote(node)))
        && witness.is_none_or(|given| settings.witness_dynamic_weight == u32::from(given));
    if settled {
        return Vec::new();
    }
    // Set every weight, so that concurrent changes cannot mix with these.
    let nodes = nodes.map(|(node, _)| Vote::Node(*node).set(has_vote(node)));
    let witness = witness.map(|given| Vote::Witness.set(given));
    nodes.chain(witness).map(Change::Hive).collect()
}

/// Returns a lost node that keeps its vote, because the node `last` and the witness alone would
/// make a total of fewer than three votes. A node that currently has a vote is preferred.
fn lost_voter(settings: &Settings, last: NodeId) -> Option<NodeId> {
    let known = settings.nodes.iter();
    let others = known.filter(|(node, known)| {
        **node != last && known.weight > 0 && !settings.newcomers.contains(**node)
    });
    let first = others.min_by_key(|(node, known)| (known.dynamic_weight == 0, **node));
    first.map(|(node, _)| *node)
}

/// Returns the node that loses its vote among an even number of voters.
fn silenced(settings: &Settings, voters: &[NodeId], rng: &mut Rng) -> Option<NodeId> {
    let lower = settings
        .lower_priority_node
        .filter(|node| voters.contains(node));
    let preferred = settings.preferred_nodes();
    let mut others = voters.to_vec();
    others.retain(|node| !preferred.contains(*node));
    if others.is_empty() {
        others = voters.to_vec();
    }
    let already = others.iter().copied().find(|node| {
        settings
            .nodes
            .get(node)
            .is_some_and(|known| known.dynamic_weight == 0)
    });
    lower.or(already).or_else(|| rng.pick(&others).copied())
}

/// Returns the change that lets an added node vote once it has become a member.
pub(super) fn welcome(node: NodeId) -> Change {
    Change::Hive(HiveChange::Unset {
        key: NodeSettings::key(node),
        name: NodeSettings::NEWCOMER.to_owned(),
    })
}
