use std::collections::BTreeSet;

use super::*;
use crate::testing::node;

fn nodes(numbers: &[u8]) -> Vec<NodeId> {
    numbers.iter().copied().map(node).collect()
}

fn set(numbers: &[u8]) -> NodeSet {
    nodes(numbers).into_iter().collect()
}

fn plain() -> Question<'static> {
    Question {
        reason: node_failed(1),
        preferred: &[],
        available: set(&[2, 3, 4]),
        avoided: NodeSet::EMPTY,
        enforced: false,
        in_node_order: false,
        default_owner: None,
        full: NodeSet::EMPTY,
        sites: Vec::new(),
        balance: None,
    }
}

fn answer(question: &Question<'_>) -> (u8, PlacementRule) {
    let (node, placement) = choose(question, &mut Rng::new(1, 1)).expect("a node");
    (node.number(), placement.rule)
}

fn chosen(reason: Reason, preferred: &[u8], available: &[u8], avoided: &[u8]) -> Option<u8> {
    let preferred = nodes(preferred);
    let question = Question {
        reason,
        preferred: &preferred,
        available: set(available),
        avoided: set(avoided),
        ..plain()
    };
    choose(&question, &mut Rng::new(1, 1)).map(|(node, _)| node.number())
}

fn resource_failed(owner: u8) -> Reason {
    Reason::ResourceFailed { owner: node(owner) }
}

fn node_failed(owner: u8) -> Reason {
    Reason::NodeFailed { owner: node(owner) }
}

fn drawn(reason: Reason, available: &[u8]) -> BTreeSet<u8> {
    let question = Question {
        reason,
        preferred: &[],
        available: set(available),
        avoided: NodeSet::EMPTY,
        ..plain()
    };
    (0..200)
        .filter_map(|seed| choose(&question, &mut Rng::new(seed, 1)))
        .map(|(node, _)| node.number())
        .collect()
}

#[test]
fn on_failure_the_next_preferred_owner_below_the_current_one_is_taken() {
    let all = [1, 2, 3, 4];
    assert_eq!(chosen(resource_failed(1), &[3, 1, 4], &all, &[]), Some(4));
    assert_eq!(chosen(node_failed(1), &[3, 1, 4], &[2, 3, 4], &[]), Some(4));
}

#[test]
fn below_the_preferred_owners_all_other_nodes_follow_by_number_and_then_the_top() {
    assert_eq!(chosen(node_failed(4), &[3, 4], &[1, 2, 3], &[]), Some(1));
    assert_eq!(
        chosen(resource_failed(2), &[3, 4], &[1, 3, 4], &[]),
        Some(3)
    );
}

#[test]
fn a_resource_failure_without_preferred_owners_takes_the_next_number_and_wraps() {
    assert_eq!(chosen(resource_failed(2), &[], &[1, 2, 3], &[]), Some(3));
    assert_eq!(chosen(resource_failed(3), &[], &[1, 2, 3], &[]), Some(1));
}

#[test]
fn a_node_failure_without_preferred_owners_takes_a_random_node() {
    assert_eq!(drawn(node_failed(1), &[2, 3, 4]), BTreeSet::from([2, 3, 4]));
}

#[test]
fn a_move_to_the_best_possible_starts_at_the_top_or_is_random() {
    let best = Reason::BestPossible { owner: node(4) };
    assert_eq!(chosen(best, &[3, 4, 1], &[1, 3, 4], &[]), Some(3));
    assert_eq!(drawn(best, &[1, 2, 4]), BTreeSet::from([1, 2]));
}

#[test]
fn at_start_the_first_preferred_owner_is_taken_else_the_node_that_formed() {
    let start = Reason::Start { leader: node(2) };
    assert_eq!(chosen(start, &[3, 1], &[1, 2, 3], &[]), Some(3));
    assert_eq!(chosen(start, &[], &[1, 2, 3], &[]), Some(2));
    assert_eq!(chosen(start, &[], &[1, 3], &[]), Some(3));
}

#[test]
fn nodes_that_are_not_available_are_never_chosen() {
    assert_eq!(chosen(resource_failed(1), &[2, 3], &[1, 3], &[]), Some(3));
    assert_eq!(chosen(resource_failed(1), &[], &[1], &[]), None);
    assert_eq!(chosen(node_failed(1), &[], &[], &[]), None);
}

#[test]
fn anti_affinity_is_soft() {
    assert_eq!(chosen(resource_failed(1), &[], &[1, 2, 3], &[2]), Some(3));
    let everywhere = chosen(resource_failed(1), &[2, 3], &[1, 2, 3], &[2, 3]);
    assert_eq!(everywhere, Some(2));
}

#[test]
fn a_choice_says_what_it_was_made_from_and_what_decided() {
    let question = Question {
        reason: node_failed(1),
        preferred: &nodes(&[1, 4]),
        available: set(&[2, 3, 4]),
        avoided: set(&[4]),
        ..plain()
    };
    let (node, placement) = choose(&question, &mut Rng::new(1, 1)).expect("a node");
    assert_eq!(node.number(), 2);
    let expected = Placement {
        possible: set(&[2, 3, 4]),
        preferred: nodes(&[1, 4]),
        avoided: set(&[4]),
        full: NodeSet::EMPTY,
        rule: PlacementRule::NextByNumber,
    };
    assert_eq!(placement, expected);
}

#[test]
fn where_one_node_is_left_nothing_else_decides() {
    let question = Question {
        reason: node_failed(1),
        preferred: &[],
        available: set(&[2]),
        avoided: NodeSet::EMPTY,
        ..plain()
    };
    let chosen = choose(&question, &mut Rng::new(1, 1));
    let rule = chosen.map(|(_, placement)| placement.rule);
    assert_eq!(rule, Some(PlacementRule::OnlyOne));
}

#[test]
fn failback_looks_only_above_the_owner_in_the_preferred_list() {
    let preferred = nodes(&[3, 1, 2]);
    let up = set(&[1, 2, 3]);
    assert_eq!(better(&preferred, node(1), up), Some(node(3)));
    assert_eq!(better(&preferred, node(3), up), None);
    assert_eq!(better(&preferred, node(4), set(&[2])), Some(node(2)));
}

#[test]
fn a_site_without_candidates_gives_way_to_the_next() {
    let sites = vec![
        (set(&[1]), PlacementRule::SameSite),
        (set(&[3]), PlacementRule::PreferredSite),
    ];
    assert_eq!(
        answer(&Question { sites, ..plain() }),
        (3, PlacementRule::PreferredSite)
    );
}

#[test]
fn a_preferred_owner_comes_before_the_site_unless_it_lacks_memory() {
    let question = Question {
        preferred: &nodes(&[1, 4]),
        sites: vec![(set(&[2]), PlacementRule::SameSite)],
        ..plain()
    };
    assert_eq!(answer(&question), (4, PlacementRule::NextPreferred));
    let full = set(&[4]);
    assert_eq!(
        answer(&Question { full, ..question }),
        (2, PlacementRule::SameSite)
    );
}

#[test]
fn load_is_evened_out_inside_the_site() {
    let free = [(2, 5), (3, 9), (4, 20)].map(|(number, free)| (node(number), free));
    let question = Question {
        sites: vec![(set(&[2, 3]), PlacementRule::SameSite)],
        balance: Some((free.into(), PlacementRule::FreeMemory)),
        ..plain()
    };
    assert_eq!(answer(&question), (3, PlacementRule::FreeMemory));
}
