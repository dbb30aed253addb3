//! Dynamic quorum and dynamic witness: which votes to give and take after a view opened
//! (reference section 4.2).
//!
//! The survivors of a proven majority become the new base. From 2012 R2 on the total is kept odd:
//! an even number of voting nodes has the witness vote, or without a witness one node loses its
//! vote; an odd number silences the witness. A witness that failed or is offline counts as none.
//! With one that works the total stays at three at least: the last node and the witness are two of
//! them (section 13). 2012 only takes the votes of lost nodes. Which node loses its vote where
//! LowerQuorumPriorityNodeID is unset is random in Windows Server, but none of PreferredSite as
//! long as there are others (2016 and later); here a node without a vote stays the one.

use base::{NodeId, NodeSet, QuorumModel, Rng};

use super::Vote;
use crate::database::{Change, HiveChange};
use crate::settings::{NodeSettings, Settings, Witness};

/// The changes that bring the weights in line with a view of these members, none if they are.
/// `witness_serves`: the witness is neither failed nor kept offline.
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
        // Without a node that votes, nobody could form the cluster again.
        return Vec::new();
    }
    let has_witness = settings.witness != Witness::None;
    let witness_votes = has_witness && witness_serves;
    if settings.dynamic_witness && witness_votes && voters.len() == 1 {
        voters.extend(lost_voter(settings, voters[0]));
    }
    let even = voters.len().is_multiple_of(2);
    if even && voters.len() > 1 && !witness_votes && settings.dynamic_witness {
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
    // All of them: changes that others have under way must not mix with these.
    let nodes = nodes.map(|(node, _)| Vote::Node(*node).set(has_vote(node)));
    let witness = witness.map(|given| Vote::Witness.set(given));
    nodes.chain(witness).map(Change::Hive).collect()
}

/// The node that keeps its vote although it is lost, because `last` alone with the witness would
/// have fewer than three votes: one that has a vote now, before others.
fn lost_voter(settings: &Settings, last: NodeId) -> Option<NodeId> {
    let known = settings.nodes.iter();
    let others = known.filter(|(node, known)| {
        **node != last && known.weight > 0 && !settings.newcomers.contains(**node)
    });
    let first = others.min_by_key(|(node, known)| (known.dynamic_weight == 0, **node));
    first.map(|(node, _)| *node)
}

/// The node among an even number of voters that loses its vote.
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

/// A node that was added is a member for the first time, and votes from now on.
pub(super) fn welcome(node: NodeId) -> Change {
    Change::Hive(HiveChange::Unset {
        key: NodeSettings::key(node),
        name: NodeSettings::NEWCOMER.to_owned(),
    })
}
