//! Chooses the members of a view (a new membership): a fully connected subset of the nodes that
//! have announced their connectivity (gossiped) in a regroup. An active node is one that is already
//! a member of a running cluster.

use std::collections::BTreeMap;

use base::{NodeId, NodeSet};

use super::Gossip;

/// Returns the gossip of the nodes that may be in a view. While no node is active, nodes that may
/// only join are excluded, because there is no cluster to join. One whose database descends from a
/// later forced start is not: it would end each cluster that the others form without it.
pub(super) fn eligible(gossip: &BTreeMap<NodeId, Gossip>) -> BTreeMap<NodeId, Gossip> {
    let running = gossip.values().any(|row| row.active);
    let forming = gossip.values().filter(|row| !row.joins_only);
    let latest = forming.map(|row| row.authority).max();
    let is_needed = |row: &Gossip| latest.is_some_and(|it| row.authority > it);
    let rows = gossip
        .iter()
        .filter(|(_, row)| running || !row.joins_only || is_needed(row));
    rows.map(|(node, row)| (*node, *row)).collect()
}

/// Returns the nodes that `me` reaches over any number of hops, according to the gossip.
pub(super) fn component(me: NodeId, gossip: &BTreeMap<NodeId, Gossip>) -> NodeSet {
    let mut found = NodeSet::one(me);
    loop {
        let mut skipped = NodeSet::EMPTY;
        for (node, row) in gossip {
            match found.contains(*node) {
                true => found = found.union(row.reachable),
                false => skipped.insert(*node),
            }
        }
        if skipped.intersection(found).is_empty() {
            return found;
        }
    }
}

/// Returns whether every node in `component` has gossiped and has heard all the others.
pub(super) fn is_complete(component: NodeSet, gossip: &BTreeMap<NodeId, Gossip>) -> bool {
    component.iter().all(|node| {
        gossip
            .get(&node)
            .is_some_and(|row| component.is_subset(row.heard))
    })
}

/// Returns the node that proposes the view: the lowest active node that is linked to `me`, or the
/// lowest linked node if none is active. A node at PreferredSite comes first, because the
/// coordinator is always in its own view.
pub(super) fn coordinator(me: NodeId, gossip: &BTreeMap<NodeId, Gossip>) -> NodeId {
    let linked = |node: NodeId| node == me || are_linked(me, node, gossip);
    let active = gossip
        .iter()
        .filter(|(node, row)| row.active && linked(**node))
        .map(|(n, _)| *n);
    let all = gossip.keys().copied().filter(|node| linked(*node));
    let rank = |node: &NodeId| (!is_preferred(*node, gossip), *node);
    let first = active.min_by_key(rank).or_else(|| all.min_by_key(rank));
    first.unwrap_or(me)
}

/// Returns a fully connected set that contains `me`.
///
/// Nodes are added greedily: active ones first, then the best connected, then those at
/// PreferredSite. The result is not always the largest such set, but a complete mesh is kept whole.
/// For example, if node 1 reaches nodes 2 and 3, which cannot reach each other, node 1 chooses
/// nodes 1 and 2.
pub(super) fn clique(me: NodeId, gossip: &BTreeMap<NodeId, Gossip>) -> NodeSet {
    let links = |node: NodeId| {
        gossip
            .keys()
            .filter(|o| are_linked(node, **o, gossip))
            .count()
    };
    let mut candidates: Vec<NodeId> = gossip.keys().copied().filter(|node| *node != me).collect();
    candidates.sort_by_key(|node| {
        let active = gossip.get(node).is_some_and(|row| row.active);
        let links = std::cmp::Reverse(links(*node));
        (!active, links, !is_preferred(*node, gossip), *node)
    });
    candidates
        .into_iter()
        .fold(NodeSet::one(me), |chosen, node| {
            if chosen.iter().all(|member| are_linked(member, node, gossip)) {
                chosen.with(node)
            } else {
                chosen
            }
        })
}

/// Returns whether a node reports that it is at PreferredSite. The node's own report is used,
/// because database replicas may differ in that setting, and nodes that disagree about the
/// coordinator never install a view.
fn is_preferred(node: NodeId, gossip: &BTreeMap<NodeId, Gossip>) -> bool {
    gossip.get(&node).is_some_and(|row| row.preferred)
}

fn are_linked(a: NodeId, b: NodeId, gossip: &BTreeMap<NodeId, Gossip>) -> bool {
    let reaches = |from: &NodeId, to| {
        gossip
            .get(from)
            .is_some_and(|row| row.reachable.contains(to))
    };
    a != b && reaches(&a, b) && reaches(&b, a)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn node(number: u8) -> NodeId {
        NodeId::new(number).expect("a valid node")
    }

    /// Gossip of nodes 1..=n with the given links cut.
    fn mesh(count: u8, cut: &[(u8, u8)]) -> BTreeMap<NodeId, Gossip> {
        let is_cut = |a: u8, b: u8| cut.contains(&(a, b)) || cut.contains(&(b, a));
        let row = |a: u8| {
            let reachable = (1..=count).filter(|b| !is_cut(a, *b)).map(node).collect();
            Gossip {
                incarnation: base::Incarnation(1),
                reachable,
                heard: reachable,
                active: true,
                authority: 0,
                joins_only: false,
                clears_quarantine: false,
                opening: std::time::Duration::ZERO,
                preferred: false,
            }
        };
        (1..=count).map(|a| (node(a), row(a))).collect()
    }

    #[test]
    fn a_full_mesh_is_one_clique() {
        let gossip = mesh(5, &[]);
        assert_eq!(clique(node(3), &gossip).len(), 5);
        assert!(is_complete(component(node(1), &gossip), &gossip));
    }

    #[test]
    fn a_missing_link_leaves_one_of_its_ends_out() {
        let gossip = mesh(3, &[(1, 3)]);
        let chosen = clique(node(1), &gossip);
        assert_eq!(chosen, NodeSet::one(node(1)).with(node(2)));
        assert!(!is_complete(component(node(1), &gossip), &gossip));
    }

    #[test]
    fn nodes_that_only_join_are_left_out_until_there_is_something_to_join() {
        let mut gossip = mesh(3, &[]);
        for row in gossip.values_mut() {
            row.active = false;
        }
        gossip.get_mut(&node(2)).expect("a row").joins_only = true;
        let rows: Vec<NodeId> = eligible(&gossip).into_keys().collect();
        assert_eq!(rows, [node(1), node(3)]);
        gossip.get_mut(&node(1)).expect("a row").active = true;
        assert_eq!(eligible(&gossip).len(), 3);
    }

    #[test]
    fn the_coordinator_is_the_lowest_active_node() {
        let mut gossip = mesh(3, &[]);
        gossip.get_mut(&node(1)).expect("a row").active = false;
        assert_eq!(coordinator(node(3), &gossip), node(2));
    }
    #[test]
    fn of_two_that_lost_each_other_the_one_of_the_preferred_site_stays() {
        let mut gossip = mesh(3, &[(1, 3)]);
        gossip.get_mut(&node(3)).expect("a row").preferred = true;
        assert_eq!(coordinator(node(2), &gossip), node(3));
        let chosen = clique(node(2), &gossip);
        assert_eq!(chosen, NodeSet::one(node(2)).with(node(3)));
    }
}
