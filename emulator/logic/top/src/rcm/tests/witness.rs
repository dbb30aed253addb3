//! Tests the hand-over of the witness between the quorum manager and the core group.

use base::{GroupId, ResourceState};

use super::world::{World, node, seconds};
use crate::api::AdminCommand;
use crate::rcm::{Input, Message};

const CORE: GroupId = GroupId(0);

/// Builds a cluster whose witness resource has failed on node 1, so that no node holds the witness.
fn without_hold(count: u8) -> (World, base::ResourceId) {
    let (mut world, witness) = World::with_witness(count);
    assert_eq!(world.owner(CORE), Some(1));
    world.arbitration_fails = true;
    world.disk_lost(1, 1);
    world.run(seconds(60));
    assert_eq!(world.state(witness), ResourceState::Failed);
    assert_eq!(world.holder(1), None);
    world.arbitration_fails = false;
    (world, witness)
}

#[test]
fn quorum_gets_the_witness_for_the_asking_even_where_the_core_group_is_not() {
    let (mut world, _) = without_hold(2);
    world.close();
    let asked = u8::from(world.owner(CORE) == Some(1)) + 1;
    world.needs_witness(asked);
    world.run(seconds(1));
    assert_eq!(world.holder(1), Some(asked));
}

#[test]
fn the_core_group_moves_to_the_node_that_got_the_witness_for_quorum() {
    let (mut world, witness) = without_hold(2);
    let asked = u8::from(world.owner(CORE) == Some(1)) + 1;
    world.close();
    world.needs_witness(asked);
    world.run(seconds(1));
    world.install(&[1, 2], false);
    world.run(seconds(2));
    assert_eq!(world.owner(CORE), Some(asked));
    assert_eq!(world.state(witness), ResourceState::Online);
}

#[test]
fn a_call_for_the_core_group_may_overtake_the_update_that_gives_it_away() {
    let (mut world, _) = World::with_witness(2);
    let from = node(1);
    let message = Message::ClaimCoreGroup;
    world.tell(node(2), Input::Message { from, message });
    let group = CORE;
    let to = Some(node(2));
    world.admin(1, AdminCommand::MoveGroup { group, to });
    world.run(seconds(2));
    assert_eq!(world.owner(CORE), Some(1), "called back");
}

#[test]
fn a_witness_that_comes_too_late_for_its_view_is_given_back() {
    let (mut world, witness) = without_hold(2);
    let owner = world.owner(CORE).expect("owned");
    let asked = u8::from(owner == 1) + 1;
    world.close();
    world.needs_witness(asked);
    world.install(&[1, 2], false);
    world.run(seconds(1));
    assert_eq!(world.holder(1), None);
    world.run(seconds(1_000));
    assert_eq!(world.owner(CORE), Some(owner));
    assert_eq!(
        world.state(witness),
        ResourceState::Online,
        "retried after 15 min"
    );
}

#[test]
fn a_failed_witness_is_tried_again_every_fifteen_minutes() {
    let (mut world, witness) = without_hold(1);
    world.arbitration_fails = true;
    let before = world.reached(witness, ResourceState::OnlinePending).len();
    world.run(seconds(4 * 930));
    let tries = world.reached(witness, ResourceState::OnlinePending);
    assert_eq!(tries.len() - before, 4);
    let gap = tries[before + 1].since(tries[before]);
    assert!((900..920).contains(&gap.as_secs()), "{gap:?}");
}

#[test]
fn moving_the_core_group_hands_the_witness_over() {
    let (mut world, witness) = World::with_witness(2);
    let to = Some(node(2));
    let group = CORE;
    world.admin(1, AdminCommand::MoveGroup { group, to });
    world.run(seconds(1));
    assert_eq!(world.holder(1), Some(2));
    assert_eq!(world.state(witness), ResourceState::Online);
}

#[test]
fn quorum_hears_at_every_member_when_the_witness_fails_and_when_it_is_back() {
    let (mut world, witness) = without_hold(2);
    let emitted = |serves| vec![(node(1), serves), (node(2), serves)];
    assert_eq!(world.witness_serves, emitted(false));
    world.witness_serves.clear();
    world.run(seconds(1_000));
    assert_eq!(world.state(witness), ResourceState::Online);
    assert_eq!(world.witness_serves, emitted(true));
}

#[test]
fn a_witness_that_moves_keeps_its_vote_and_one_that_is_taken_offline_has_none() {
    let (mut world, witness) = World::with_witness(2);
    let to = Some(node(2));
    let group = CORE;
    world.admin(1, AdminCommand::MoveGroup { group, to });
    world.run(seconds(1));
    assert_eq!(world.witness_serves, []);
    let resource = witness;
    world.admin(2, AdminCommand::OfflineResource { resource });
    world.run(seconds(1));
    assert_eq!(world.witness_serves, [(node(1), false), (node(2), false)]);
}

#[test]
fn a_witness_whose_replica_fails_is_failed_and_the_node_goes_on() {
    let (mut world, witness) = World::with_witness(1);
    world.tell_witness(node(1), middle::witness::Input::CopyFailed);
    assert_eq!(world.state(witness), ResourceState::Failed);
    world.run(seconds(2));
    assert_eq!(world.state(witness), ResourceState::Online, "restarted");
}
