//! Votes by the four models, and the witness only when exactly one is missing.

use std::collections::BTreeMap;

use base::{
    DiskId, Generation, Manager, NodeId, NodeSet, Outbox, QuorumModel, QuorumState, Timestamp,
};

use super::{Configuration, Input, Message, Output, Quorum, Tally};
use crate::settings::{NodeSettings, Settings, Witness};
use crate::test_context::{blank_facts, node, nodes, view, with_context};
use crate::witness::{Event, State};

fn settings(nodes: u8, model: QuorumModel, witness: Witness) -> Settings {
    let mut settings = Settings::blank(Generation::V2008);
    for number in 1..=nodes {
        let known = NodeSettings {
            name: format!("n{number}"),
            weight: 1,
            dynamic_weight: 1,
            site: String::new(),
            interfaces: BTreeMap::new(),
            version: settings.generation,
        };
        settings
            .nodes
            .insert(NodeId::new(number).expect("a valid node"), known);
    }
    (settings.model, settings.witness) = (model, witness);
    settings
}

fn count(settings: &Settings, members: NodeSet, witness_held: bool) -> Tally {
    Configuration::of(settings).tally(members, witness_held)
}

fn first(count: u32) -> NodeSet {
    NodeSet((1 << count) - 1)
}

/// A second, naive version of the arithmetic, straight from the reference's words.
fn naive(nodes: u32, witness: bool, present: u32, held: bool) -> bool {
    let votes = nodes + u32::from(witness);
    let have = present + u32::from(witness && held);
    have * 2 > votes
}

#[test]
fn majorities_agree_with_the_naive_count_for_one_to_six_nodes() {
    let models = [
        (QuorumModel::NodeMajority, Witness::None),
        (QuorumModel::NodeAndDiskMajority, Witness::Disk(DiskId(0))),
        (QuorumModel::NodeAndFileShareMajority, Witness::Share),
    ];
    for nodes in 1..=6 {
        for (model, witness) in models {
            for present in 0..=u32::from(nodes) {
                for held in [false, true] {
                    let tally = count(&settings(nodes, model, witness), first(present), held);
                    let expected = naive(nodes.into(), witness != Witness::None, present, held);
                    let case = format!("{model:?} {nodes} nodes {present} present held {held}");
                    assert_eq!(tally.has_quorum(), expected, "{case}");
                }
            }
        }
    }
}

#[test]
fn only_one_missing_vote_calls_for_the_witness() {
    let four = settings(4, QuorumModel::NodeAndFileShareMajority, Witness::Share);
    assert!(count(&four, first(2), false).is_one_short());
    assert!(!count(&four, first(1), false).is_one_short());
    assert!(!count(&four, first(3), false).is_one_short());
}

#[test]
fn a_witness_without_a_vote_is_tried_only_where_its_copy_may_know_of_newer_votes() {
    let share = (QuorumModel::NodeAndFileShareMajority, Witness::Share);
    let disk = (QuorumModel::NodeAndDiskMajority, Witness::Disk(DiskId(0)));
    let tried = |(model, witness), weight, forming| {
        // One node is one vote short: of two and the witness, or of three.
        let mut known = settings(if weight == 1 { 2 } else { 3 }, model, witness);
        (known.dynamic_quorum, known.dynamic_witness) = (true, true);
        known.witness_dynamic_weight = weight;
        Configuration::of(&known).calls_for_witness(first(1), forming)
    };
    assert!(!tried(share, 0, true));
    assert!(tried(share, 1, false));
    assert!(tried(disk, 0, true));
    assert!(!tried(disk, 0, false), "an active member knows the votes");
}

#[test]
fn a_pending_change_takes_a_majority_of_the_old_voters_and_of_the_new_ones() {
    let disk = Witness::Disk(DiskId(0));
    let majority = settings(3, QuorumModel::NodeAndDiskMajority, disk);
    let disk_only = settings(3, QuorumModel::DiskOnly, disk);
    for (now, next) in [(&majority, &disk_only), (&disk_only, &majority)] {
        let joint = Configuration::of(now).with_pending(next);
        assert!(!joint.has_quorum(first(1), true));
        assert!(!joint.has_quorum(first(3), false));
        assert!(joint.has_quorum(first(2), true));
    }
}

#[test]
fn the_old_witness_does_not_vote_for_the_new_one() {
    let old = settings(4, QuorumModel::NodeAndFileShareMajority, Witness::Share);
    let mut new = old.clone();
    new.witness_endpoint = 1;
    let joint = Configuration::of(&old).with_pending(&new);
    assert!(!joint.has_quorum(first(2), true) && !joint.calls_for_witness(first(2), false));
    assert!(joint.has_quorum(first(3), false));
}

#[test]
fn the_old_quorum_disk_completes_its_replacement() {
    let of = |disk| settings(2, QuorumModel::DiskOnly, Witness::Disk(DiskId(disk)));
    let joint = Configuration::of(&of(0)).with_pending(&of(1));
    assert!(joint.has_quorum(first(1), true));
}

#[test]
fn a_node_that_was_added_has_no_vote_before_it_is_a_member() {
    let mut settings = settings(3, QuorumModel::NodeMajority, Witness::None);
    settings.newcomers = nodes(&[3]);
    let tally = count(&settings, nodes(&[2, 3]), false);
    assert_eq!((tally.have, tally.total), (1, 2));
}

#[test]
fn with_disk_only_nodes_have_no_votes() {
    let three = settings(3, QuorumModel::DiskOnly, Witness::Disk(DiskId(0)));
    assert!(!count(&three, first(3), false).has_quorum());
    let tally = count(&three, first(1), true);
    assert_eq!(
        tally,
        Tally {
            have: 1,
            needed: 1,
            total: 1
        }
    );
}

#[test]
fn a_node_without_a_vote_counts_nothing() {
    let mut three = settings(3, QuorumModel::NodeMajority, Witness::None);
    three.nodes.values_mut().next().expect("a node").weight = 0;
    assert_eq!(
        count(&three, first(3), false),
        Tally {
            have: 2,
            needed: 2,
            total: 2
        }
    );
    assert!(
        !count(&three, first(2), false).has_quorum(),
        "one of two votes is no majority"
    );
}

#[test]
fn dynamic_weights_count_only_where_dynamic_quorum_is_on() {
    let mut three = settings(3, QuorumModel::NodeMajority, Witness::None);
    for node in three.nodes.values_mut().skip(1) {
        node.dynamic_weight = 0;
    }
    assert!(!count(&three, first(1), false).has_quorum());
    three.dynamic_quorum = true;
    assert!(count(&three, first(1), false).has_quorum());
}

/// The weights that a view of the first `present` of `nodes` nodes ends with: nodes, witness.
fn adjusted(nodes: u8, witness: Witness, generation: Generation, present: u32) -> (Vec<u32>, u32) {
    weights(nodes, witness, generation, present, true)
}

/// The same where the witness resource may have failed.
fn weights(
    nodes: u8,
    witness: Witness,
    generation: Generation,
    present: u32,
    serves: bool,
) -> (Vec<u32>, u32) {
    let model = match witness {
        Witness::None => QuorumModel::NodeMajority,
        Witness::Disk(_) => QuorumModel::NodeAndDiskMajority,
        Witness::Share => QuorumModel::NodeAndFileShareMajority,
        Witness::Cloud => QuorumModel::NodeMajority,
    };
    let mut known = settings(nodes, model, witness);
    known.generation = generation;
    known.dynamic_quorum = generation.defaults().dynamic_quorum;
    known.dynamic_witness = generation.defaults().dynamic_witness;
    let mut rng = base::Rng::new(1, 1);
    let mut hive = crate::database::Hive::default();
    known.write(&mut hive);
    for change in super::adjust(&known, first(present), serves, &mut rng) {
        if let crate::database::Change::Hive(change) = change {
            hive.apply(&change);
        }
    }
    let after = Settings::read(&hive);
    (
        after
            .nodes
            .values()
            .map(|node| node.dynamic_weight)
            .collect(),
        after.witness_dynamic_weight,
    )
}

#[test]
fn weights_after_a_view_follow_the_rules_of_2012_r2() {
    let new = Generation::V2022;
    let sum = |(weights, _): &(Vec<u32>, u32)| weights.iter().sum::<u32>();
    assert_eq!(
        sum(&adjusted(2, Witness::None, new, 2)),
        1,
        "even, no witness: one is silenced"
    );
    assert_eq!(
        sum(&adjusted(3, Witness::None, new, 3)),
        3,
        "odd, no witness: all vote"
    );
    assert_eq!(
        adjusted(4, Witness::Share, new, 4),
        (vec![1; 4], 1),
        "even: the witness votes"
    );
    assert_eq!(
        adjusted(3, Witness::Share, new, 3),
        (vec![1; 3], 0),
        "odd: it does not"
    );
    assert_eq!(
        adjusted(3, Witness::Share, new, 2),
        (vec![1, 1, 0], 1),
        "survivors are the base"
    );
    assert_eq!(
        adjusted(2, Witness::Share, new, 1),
        (vec![1, 1], 1),
        "the last one and the witness are two of three"
    );
    assert_eq!(
        adjusted(1, Witness::Share, new, 1),
        (vec![1], 0),
        "a cluster of one node"
    );
}

#[test]
fn a_witness_that_failed_has_no_vote_and_an_even_number_of_nodes_loses_one() {
    let votes = |nodes, generation, present| {
        let (weights, witness) = weights(nodes, Witness::Share, generation, present, false);
        (weights.iter().sum::<u32>(), witness)
    };
    let new = Generation::V2012R2;
    assert_eq!(votes(4, new, 4), (3, 0));
    assert_eq!(votes(3, new, 3), (3, 0));
    assert_eq!(votes(2, new, 2), (1, 0));
    assert_eq!(votes(2, new, 1), (1, 0));
    assert_eq!(votes(4, Generation::V2012, 4), (4, 1), "not dynamic yet");
}

#[test]
fn generation_2012_takes_the_votes_of_lost_nodes_and_of_one_of_the_last_two() {
    for (nodes, present, votes) in [(2, 2, 1), (3, 2, 1), (5, 4, 4)] {
        let (weights, _) = adjusted(nodes, Witness::None, Generation::V2012, present);
        assert_eq!(weights.iter().sum::<u32>(), votes, "{present} of {nodes}");
    }
}

#[test]
fn generations_without_dynamic_quorum_keep_their_votes() {
    assert_eq!(
        adjusted(3, Witness::None, Generation::V2008R2, 1),
        (vec![1, 1, 1], 1)
    );
}

fn tell(quorum: &mut Quorum, facts: &crate::Facts, input: Input) -> Vec<Output> {
    let mut out = Outbox::default();
    with_context(facts, Timestamp::ZERO, |cx| {
        quorum.handle(cx, input, &mut out);
    });
    out.drain().collect()
}

fn witness(quorum: &mut Quorum, facts: &mut crate::Facts, event: Event) -> Vec<Output> {
    facts.witness.id = facts.settings.witness_id();
    facts.witness.state = if event == Event::Acquired {
        State::Held
    } else {
        State::Free
    };
    tell(quorum, facts, Input::Witness(event))
}

fn acquires(output: &Output) -> bool {
    matches!(
        output,
        Output::Witness(crate::witness::Input::Acquire { .. })
    )
}

/// Node 1 of two is alone and asks for the witness disk; then the last update of the view before
/// comes through, which gave it the vote of the other one.
#[test]
fn a_decider_that_waits_for_the_witness_counts_again_when_the_votes_change() {
    let disk = (QuorumModel::NodeAndDiskMajority, Witness::Disk(DiskId(0)));
    let mut known = settings(2, disk.0, disk.1);
    (known.dynamic_quorum, known.dynamic_witness) = (true, true);
    known.witness_dynamic_weight = 1;
    let mut facts = blank_facts(node(1));
    facts.settings = known.clone().into();
    facts.view = Some(view(5, nodes(&[1])).into());
    let mut quorum = Quorum::default();
    tell(&mut quorum, &facts, Input::SettingsChanged);
    let emitted = tell(&mut quorum, &facts, Input::ViewInstalled);
    let asks = |it: &Output| {
        let message = |message: &Message| matches!(message, Message::Arbitrate { .. });
        matches!(it, Output::Send { message: it, .. } if message(it))
    };
    assert!(emitted.iter().any(asks));
    let other = known.nodes.get_mut(&node(2)).expect("a node");
    other.dynamic_weight = 0;
    known.witness_dynamic_weight = 0;
    facts.settings = known.into();
    let emitted = tell(&mut quorum, &facts, Input::SettingsChanged);
    let holds = |it: &Output| {
        let message = |message: &Message| matches!(message, Message::Decision { held: true, .. });
        matches!(it, Output::Send { message: it, .. } if message(it))
    };
    assert!(emitted.iter().any(holds), "{emitted:?}");
}

/// The other member has taken the change over sooner and has the new witness already.
#[test]
fn who_holds_a_witness_is_known_although_the_change_to_it_comes_later() {
    let mut facts = blank_facts(node(1));
    facts.settings = settings(2, QuorumModel::NodeMajority, Witness::None).into();
    facts.view = Some(view(5, nodes(&[1, 2])).into());
    let mut quorum = Quorum::default();
    tell(&mut quorum, &facts, Input::SettingsChanged);
    tell(&mut quorum, &facts, Input::ViewInstalled);
    let tally = count(&facts.settings, nodes(&[1, 2]), false);
    let held = true;
    let fresh = None;
    let forced = None;
    for message in [
        Message::Decision {
            tally,
            held,
            fresh,
            forced,
        },
        Message::WitnessHolder { held },
    ] {
        let from = node(2);
        tell(&mut quorum, &facts, Input::Message { from, message });
    }
    facts.settings = settings(2, QuorumModel::DiskOnly, Witness::Disk(DiskId(0))).into();
    let emitted = tell(&mut quorum, &facts, Input::SettingsChanged);
    let state = emitted.iter().rev().find_map(|it| match it {
        Output::Publish { state } => Some(*state),
        _ => None,
    });
    assert_eq!(state, Some(QuorumState::Held));
}

/// The other one wins the witness after the view was found without quorum.
#[test]
fn who_holds_the_witness_is_still_known_when_a_view_is_counted_anew() {
    let mut facts = blank_facts(node(1));
    facts.settings = settings(2, QuorumModel::DiskOnly, Witness::Disk(DiskId(0))).into();
    facts.view = Some(view(5, nodes(&[1, 2])).into());
    let mut quorum = Quorum::default();
    tell(&mut quorum, &facts, Input::SettingsChanged);
    tell(&mut quorum, &facts, Input::ViewInstalled);
    let decision = |held| Message::Decision {
        tally: count(&facts.settings, nodes(&[1, 2]), held),
        held,
        fresh: None,
        forced: None,
    };
    let from = node(2);
    for message in [decision(false), Message::WitnessHolder { held: true }] {
        tell(&mut quorum, &facts, Input::Message { from, message });
    }
    let later = quorum.deadline().expect("tries again");
    with_context(&facts, later, |cx| {
        quorum.expire(cx, &mut Outbox::default());
    });
    let message = decision(true);
    tell(&mut quorum, &facts, Input::Message { from, message });
    let emitted = tell(&mut quorum, &facts, Input::SettingsChanged);
    let state = emitted.iter().rev().find_map(|it| match it {
        Output::Publish { state } => Some(*state),
        _ => None,
    });
    assert_eq!(state, Some(QuorumState::Held));
}

/// Node 1 of two goes on with the witness disk, a third node is added, and the disk fails.
#[test]
fn a_holder_does_not_try_the_witness_again_when_more_than_its_vote_is_missing() {
    let mut facts = blank_facts(node(1));
    let of = |nodes| {
        settings(
            nodes,
            QuorumModel::NodeAndDiskMajority,
            Witness::Disk(DiskId(0)),
        )
    };
    for (count_after, tries) in [(2, true), (3, false)] {
        facts.settings = of(2).into();
        facts.view = Some(view(5, nodes(&[1])).into());
        let mut quorum = Quorum::default();
        tell(&mut quorum, &facts, Input::SettingsChanged);
        tell(&mut quorum, &facts, Input::ViewInstalled);
        witness(&mut quorum, &mut facts, Event::Acquired);
        let message = Message::Decision {
            tally: count(&facts.settings, nodes(&[1]), true),
            held: true,
            fresh: None,
            forced: None,
        };
        let from = node(1);
        tell(&mut quorum, &facts, Input::Message { from, message });
        facts.settings = of(count_after).into();
        tell(&mut quorum, &facts, Input::SettingsChanged);
        let emitted = witness(&mut quorum, &mut facts, Event::Failed);
        let asks = emitted.iter().any(acquires);
        assert_eq!(asks, tries, "{emitted:?}");
    }
}

/// Two nodes and nothing but a disk that counts; its owner loses it.
#[test]
fn a_quorum_disk_that_is_lost_is_tried_by_the_others_before_all_services_end() {
    let mut facts = blank_facts(node(1));
    facts.settings = settings(2, QuorumModel::DiskOnly, Witness::Disk(DiskId(0))).into();
    facts.view = Some(view(5, nodes(&[1, 2])).into());
    facts.active = true;
    let mut quorum = Quorum::default();
    tell(&mut quorum, &facts, Input::SettingsChanged);
    tell(&mut quorum, &facts, Input::ViewInstalled);
    witness(&mut quorum, &mut facts, Event::Acquired);
    let message = Message::Decision {
        tally: count(&facts.settings, nodes(&[1, 2]), true),
        held: true,
        fresh: None,
        forced: None,
    };
    let from = node(1);
    tell(&mut quorum, &facts, Input::Message { from, message });
    let emitted = witness(&mut quorum, &mut facts, Event::Failed);
    assert!(emitted.iter().any(acquires), "tries itself first");
    let unreachable = true;
    let emitted = witness(&mut quorum, &mut facts, Event::NotAcquired { unreachable });
    let asks = |it: &Output| {
        let asked =
            |it: &Message| matches!(it, Message::Arbitrate { arbiter, .. } if *arbiter == node(2));
        matches!(it, Output::Send { message, .. } if asked(message))
    };
    let ends = |it: &Output| {
        let decided = |it: &Message| matches!(it, Message::Decision { held: false, .. });
        matches!(it, Output::Send { message, .. } if decided(message))
    };
    assert!(
        emitted.iter().any(asks) && !emitted.iter().any(ends),
        "{emitted:?}"
    );
    let from = node(2);
    let message = Message::WitnessLost;
    let emitted = tell(&mut quorum, &facts, Input::Message { from, message });
    assert!(emitted.iter().any(ends), "{emitted:?}");
}
