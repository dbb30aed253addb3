//! Chooses the node that a group goes to.
//!
//! Facts: reference section 3.1 (every row) and AntiAffinityClassNames in section 3; for sites and
//! load see `preferences` and `balance`. The order of the rules (anti-affinity, memory, preferred
//! owners, sites, load) is unsourced. The functions are pure: node states, current owners and
//! randomness are arguments. They do not decide whether a group may move.

use std::collections::BTreeMap;

use base::{NodeId, NodeSet, Placement, PlacementRule, Rng};

/// The reason why a group needs a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Reason {
    /// The cluster forms, led by the node `leader`.
    Start { leader: NodeId },
    /// A resource of the group has used up its restarts on `owner`.
    ResourceFailed { owner: NodeId },
    /// The owner left the cluster.
    NodeFailed { owner: NodeId },
    /// An administrator's move to the best possible node, or a drain.
    BestPossible { owner: NodeId },
}

impl Reason {
    /// Returns the node that the group leaves.
    pub(crate) fn owner(self) -> Option<NodeId> {
        match self {
            Self::Start { .. } => None,
            Self::ResourceFailed { owner }
            | Self::NodeFailed { owner }
            | Self::BestPossible { owner } => Some(owner),
        }
    }
}

/// The inputs of the choice of a node for a group.
#[derive(Clone, Debug)]
pub(crate) struct Question<'a> {
    /// Why an owner is needed.
    pub reason: Reason,
    /// Preferred owners, best first.
    pub preferred: &'a [NodeId],
    /// Possible owners that are up and not paused.
    pub available: NodeSet,
    /// Nodes that own a group of the same anti-affinity class.
    pub avoided: NodeSet,
    /// ClusterEnforcedAntiaffinity: a group that can stay on its owner does not move to an avoided
    /// node.
    pub enforced: bool,
    /// DisableGroupPreferredOwnerRandomization: node order instead of a random node.
    pub in_node_order: bool,
    /// The group's DefaultOwner, if the cluster's release has that property.
    pub default_owner: Option<NodeId>,
    /// Nodes that are known to lack the memory for the group.
    pub full: NodeSet,
    /// The nodes of each favoured site, best site first.
    pub sites: Vec<(NodeSet, PlacementRule)>,
    /// The load scores, if the group is load-balanced.
    pub balance: Option<Balance>,
}

/// A load score for each node, and the rule to log. The node with the highest score is preferred.
pub(crate) type Balance = (BTreeMap<NodeId, i64>, PlacementRule);

/// Returns the node for a group and the reasons for the choice, or `None` if no node can take it.
///
/// The candidates are the available nodes other than the owner, without those that anti-affinity
/// avoids. If all are avoided, anti-affinity is ignored, unless it is enforced and the group can
/// stay on its owner. (An orphaned group then still gets a node, and stays offline there.)
/// [`narrow`] and [`decide`] pick one candidate. After a failure, that is the next one after the
/// owner in the list of preferred owners, which continues with all other nodes by ID and wraps
/// around. At a start or a move, it is the first one in that list.
///
/// For example, a group with the preferred owners 1, 2, 3 runs on node 2, and node 2 fails. The
/// group goes to node 3, the next in the list, although node 1 ranks higher. If node 3 owns a group
/// of the same anti-affinity class, it goes to node 1 instead. If nodes 1 and 3 both own such a
/// group, it goes to node 3 after all, and stays offline there if anti-affinity is enforced. Had
/// only a resource failed on node 2, enforced anti-affinity would have kept the group on node 2.
pub(crate) fn choose(question: &Question<'_>, rng: &mut Rng) -> Option<(NodeId, Placement)> {
    let available = question.available;
    let owner = question.reason.owner();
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
        // If the chosen node lacks the memory too, then all candidates do, and none was ruled out
        // for lack of memory.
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

/// Narrows the candidates by memory and, unless a preferred owner is left, by sites and load. A
/// rule that would leave no candidate is skipped. Also returns the last rule that removed a
/// candidate, unless a preferred owner is left.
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

/// Returns the nodes with the highest score, or all of them if any has no score.
fn highest(scores: &BTreeMap<NodeId, i64>, nodes: NodeSet) -> NodeSet {
    let known: Option<Vec<i64>> = nodes.iter().map(|it| scores.get(&it).copied()).collect();
    let top = known.and_then(|known| known.into_iter().max());
    let is_top = |node: &NodeId| top.is_none() || scores.get(node).copied() == top;
    nodes.iter().filter(is_top).collect()
}

/// Picks one candidate: by the preferred owners if there are any, else by DefaultOwner, the leader,
/// node order or at random, depending on the reason.
fn decide(
    question: &Question<'_>,
    candidates: NodeSet,
    rng: &mut Rng,
) -> Option<(NodeId, PlacementRule)> {
    use PlacementRule::{FirstByNumber, FirstPreferred, Leader, NextByNumber, NextPreferred};
    let by_list = |last: Option<NodeId>, rule| {
        let node = next_in(&in_order(question.preferred), last, candidates, false)?;
        // The list continues after the preferred owners with all other nodes by ID.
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

/// Returns the first available node that ranks above `owner` in `preferred`, for failback.
pub(crate) fn better(preferred: &[NodeId], owner: NodeId, available: NodeSet) -> Option<NodeId> {
    preferred
        .iter()
        .take_while(|node| **node != owner)
        .find(|node| available.contains(**node))
        .copied()
}

/// Returns the preferred owners in order, then all other nodes by ascending ID.
fn in_order(preferred: &[NodeId]) -> Vec<NodeId> {
    let others = NodeSet(u64::MAX)
        .iter()
        .filter(|node| !preferred.contains(node));
    preferred.iter().copied().chain(others).collect()
}

/// Returns the first candidate in `list` after `current` (or `current` itself, if `inclusive`),
/// wrapping around. Without a `current` the search starts at the top.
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
