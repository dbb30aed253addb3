//! Choosing the node that a group goes to.
//!
//! Facts: reference section 3.1 (every row) and AntiAffinityClassNames in section 3; for sites and
//! load see `preferences`. That anti-affinity comes first, then memory, preferred owners, sites and
//! load, is unsourced. Pure: who is up, who hosts what and the randomness are arguments. Does not
//! decide whether a group may move.

use std::collections::BTreeMap;

use base::{NodeId, NodeSet, Placement, PlacementRule, Rng};

/// Why a node is wanted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Reason {
    /// The cluster forms, led by this node.
    Start { leader: NodeId },
    /// A resource of the group failed on its owner for good.
    ResourceFailed { owner: NodeId },
    /// The owner left the cluster.
    NodeFailed { owner: NodeId },
    /// An administrator's move to the best possible node, or a drain.
    BestPossible { owner: NodeId },
}

impl Reason {
    /// The node that the group leaves.
    pub(crate) fn owner(self) -> Option<NodeId> {
        match self {
            Self::Start { .. } => None,
            Self::ResourceFailed { owner }
            | Self::NodeFailed { owner }
            | Self::BestPossible { owner } => Some(owner),
        }
    }
}

/// What is known of a group and the cluster at the moment of the choice.
#[derive(Clone, Debug)]
pub(crate) struct Question<'a> {
    /// Why an owner is needed.
    pub reason: Reason,
    /// Preferred owners, best first.
    pub preferred: &'a [NodeId],
    /// Possible owners that are up and not paused.
    pub available: NodeSet,
    /// Nodes that host a group which this one avoids.
    pub avoided: NodeSet,
    /// ClusterEnforcedAntiaffinity: an avoided node is no candidate while there is a choice not to
    /// move at all.
    pub enforced: bool,
    /// DisableGroupPreferredOwnerRandomization: node order instead of a random node.
    pub in_node_order: bool,
    /// DefaultOwner, where the generation keeps it.
    pub default_owner: Option<NodeId>,
    /// Nodes that are known to lack the memory for the group.
    pub full: NodeSet,
    /// The nodes of the sites to go to, best first.
    pub sites: Vec<(NodeSet, PlacementRule)>,
    /// What is evened out between the nodes.
    pub balance: Option<Balance>,
}

/// A score for each node; the highest wins.
pub(crate) type Balance = (BTreeMap<NodeId, i64>, PlacementRule);

/// The node, if any can take the group, and why that one. Anti-affinity is soft: when every
/// candidate is avoided, it is ignored. Where it is enforced the group rather stays where it is; a
/// group without an owner still gets one, and stays offline there.
pub(crate) fn choose(question: &Question<'_>, rng: &mut Rng) -> Option<(NodeId, Placement)> {
    let (available, owner) = (question.available, question.reason.owner());
    let possible = owner.map_or(available, |owner| available.without(owner));
    let free = possible.difference(question.avoided);
    let stays = matches!(
        question.reason,
        Reason::ResourceFailed { .. } | Reason::BestPossible { .. }
    );
    if free.is_empty() && question.enforced && stays {
        return None;
    }
    let candidates = if free.is_empty() { possible } else { free };
    let (best, preference) = narrow(question, candidates);
    let (node, rule) = decide(question, best, rng)?;
    let placement = Placement {
        possible,
        preferred: question.preferred.to_vec(),
        avoided: question.avoided,
        // Where every node lacks it, memory rules out none.
        full: match question.full.contains(node) {
            true => NodeSet::EMPTY,
            false => candidates.intersection(question.full),
        },
        rule: match candidates.len() {
            1 => PlacementRule::OnlyOne,
            _ => preference.unwrap_or(rule),
        },
    };
    Some((node, placement))
}

/// The candidates that memory, sites and load favour, and the last rule that ruled any out.
fn narrow(question: &Question<'_>, candidates: NodeSet) -> (NodeSet, Option<PlacementRule>) {
    let mut best = (candidates, None);
    let mut keep = |nodes: NodeSet, rule| {
        let left = best.0.intersection(nodes);
        if !left.is_empty() && left != best.0 {
            best = (left, Some(rule));
        }
        best.0
    };
    let mut left = keep(
        candidates.difference(question.full),
        PlacementRule::FreeMemory,
    );
    if question.preferred.iter().any(|node| left.contains(*node)) {
        return (left, None);
    }
    for (nodes, rule) in &question.sites {
        left = keep(*nodes, *rule);
    }
    if let Some((scores, rule)) = &question.balance {
        keep(highest(scores, left), *rule);
    }
    best
}

/// Those with the highest score; all of them if one has none.
fn highest(scores: &BTreeMap<NodeId, i64>, nodes: NodeSet) -> NodeSet {
    let known: Option<Vec<i64>> = nodes.iter().map(|it| scores.get(&it).copied()).collect();
    let top = known.and_then(|known| known.into_iter().max());
    let is_top = |node: &NodeId| top.is_none() || scores.get(node).copied() == top;
    nodes.iter().filter(is_top).collect()
}

/// Picks one of these nodes.
fn decide(
    question: &Question<'_>,
    candidates: NodeSet,
    rng: &mut Rng,
) -> Option<(NodeId, PlacementRule)> {
    use PlacementRule::{FirstByNumber, FirstPreferred, Leader, NextByNumber, NextPreferred};
    let by_list = |last: Option<NodeId>, rule| {
        let node = next_in(&in_order(question.preferred), last, candidates, false)?;
        // Behind the preferred owners come all others by number.
        let listed = question.preferred.contains(&node);
        Some((node, if listed { rule } else { NextByNumber }))
    };
    let by_number = |last, inclusive| next_in(&in_order(&[]), Some(last), candidates, inclusive);
    match (question.reason, question.preferred.is_empty()) {
        (Reason::Start { leader }, true) => {
            let last = question.default_owner.filter(|it| candidates.contains(*it));
            match last {
                Some(last) => Some((last, PlacementRule::LastOwner)),
                None if candidates.contains(leader) => Some((leader, Leader)),
                None => Some((by_number(leader, true)?, NextByNumber)),
            }
        }
        (Reason::Start { .. } | Reason::BestPossible { .. }, false) => {
            by_list(None, FirstPreferred)
        }
        (Reason::ResourceFailed { owner } | Reason::NodeFailed { owner }, false) => {
            by_list(Some(owner), NextPreferred)
        }
        (Reason::ResourceFailed { owner }, true) => Some((by_number(owner, false)?, NextByNumber)),
        (Reason::NodeFailed { owner }, true) if question.in_node_order => {
            Some((by_number(owner, false)?, NextByNumber))
        }
        (Reason::BestPossible { .. }, true) if question.in_node_order => {
            Some((candidates.first()?, FirstByNumber))
        }
        (Reason::NodeFailed { .. } | Reason::BestPossible { .. }, true) => {
            let nodes: Vec<NodeId> = candidates.iter().collect();
            Some((*rng.pick(&nodes)?, PlacementRule::Random))
        }
    }
}

/// The first of `preferred` that is available and better than `owner`, for failback.
pub(crate) fn better(preferred: &[NodeId], owner: NodeId, available: NodeSet) -> Option<NodeId> {
    preferred
        .iter()
        .take_while(|node| **node != owner)
        .find(|node| available.contains(**node))
        .copied()
}

/// Preferred owners in order, then all other nodes by ascending id.
fn in_order(preferred: &[NodeId]) -> Vec<NodeId> {
    let others = NodeSet(u64::MAX)
        .iter()
        .filter(|node| !preferred.contains(node));
    preferred.iter().copied().chain(others).collect()
}

/// The first candidate of the list below `current` (or at it, if `inclusive`), wrapping to the
/// top; from the top if there is no current one.
fn next_in(
    list: &[NodeId],
    current: Option<NodeId>,
    candidates: NodeSet,
    inclusive: bool,
) -> Option<NodeId> {
    let at = current.and_then(|node| list.iter().position(|listed| *listed == node));
    let start = at.map_or(0, |position| position + usize::from(!inclusive));
    let (above, below) = list.split_at(start.min(list.len()));
    below
        .iter()
        .chain(above)
        .find(|node| candidates.contains(**node))
        .copied()
}

#[cfg(test)]
mod tests;
