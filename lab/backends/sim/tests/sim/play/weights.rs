//! Changes of NodeWeight and DynamicQuorum never take quorum from the cluster that makes them.

use base::{NodeId, NodeSet, QuorumModel};
use lab_backend::checkers::is_active;
use lab_backend::{Backend, machines, requests};
use middle::database::Value;
use middle::settings::{Settings, votes};
use sim::shape::Shape;
use sim::{Options, World};
use top::api::{AdminCommand, AdminReply, Object};

/// Two nodes without a witness, of which dynamic quorum lets one vote. Returns that one first.
fn pair() -> (World, NodeId, NodeId) {
    let shape = Shape {
        nodes: 2,
        model: QuorumModel::NodeMajority,
        ..Shape::default()
    };
    let mut world = World::new(lab_plan::Plan::new(&shape.lab()).unwrap(), Options::new(1));
    run(&mut world);
    let all = world.plan.all();
    let voter = voters(&world).first().unwrap();
    assert_eq!(voters(&world).len(), 1);
    (world, voter, all.without(voter).first().unwrap())
}

fn run(world: &mut World) {
    world.run_to(world.now() + std::time::Duration::from_secs(90));
}

/// The voters of a cluster that is active.
fn voters(world: &World) -> NodeSet {
    let snapshot = world.snapshot(world.live().first().unwrap()).unwrap();
    assert!(is_active(snapshot));
    votes::voters(&Settings::read(&snapshot.hive))
}

/// Sets a property to 0; whether that is accepted.
fn clear(world: &mut World, object: Object, name: &str) -> bool {
    let name = name.to_owned();
    let value = Value::Dword(0);
    let command = AdminCommand::SetProperty {
        object,
        name,
        value,
    };
    let node = world.live().first().unwrap();
    let request = requests::ask(world, node, command);
    run(world);
    world.asked(request).unwrap().reply == Some(AdminReply::Done)
}

#[test]
fn the_vote_of_the_only_voter_goes_to_the_other_node_which_must_keep_it() {
    let (mut world, voter, other) = pair();
    assert!(clear(
        &mut world,
        Object::Node { node: voter },
        "NodeWeight"
    ));
    assert_eq!(voters(&world), NodeSet::one(other));
    assert!(!clear(
        &mut world,
        Object::Node { node: other },
        "NodeWeight"
    ));
    assert_eq!(voters(&world), NodeSet::one(other));
}

#[test]
fn the_last_node_cannot_turn_dynamic_quorum_off() {
    let (mut world, voter, other) = pair();
    machines::stop(&mut world, other);
    run(&mut world);
    assert!(!clear(&mut world, Object::Cluster, "DynamicQuorum"));
    assert_eq!(voters(&world), NodeSet::one(voter));
}

#[test]
fn a_node_that_stops_keeps_its_vote_if_no_other_may_have_one() {
    let (mut world, voter, other) = pair();
    assert!(clear(
        &mut world,
        Object::Node { node: other },
        "NodeWeight"
    ));
    machines::stop(&mut world, voter);
    run(&mut world);
    machines::start(&mut world, voter);
    run(&mut world);
    assert_eq!(voters(&world), NodeSet::one(voter));
}
