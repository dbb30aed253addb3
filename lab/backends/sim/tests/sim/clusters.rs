//! Whole clusters of real nodes in the world.

use std::time::Duration;

use base::{NodeId, QuorumModel, ResourceState, Timestamp};
use lab_backend::{Backend, machines};
use lab_plan::Plan;
use sim::shape::Shape;
use sim::{Options, World};

fn seconds(count: u64) -> Timestamp {
    Timestamp::ZERO + Duration::from_secs(count)
}

fn world(shape: &Shape, seed: u64) -> World {
    let options = Options {
        keep_states: true,
        ..Options::new(seed)
    };
    World::new(Plan::new(&shape.lab()).unwrap(), options)
}

/// Every group is online on exactly one node, by the nodes' own states.
fn all_online(world: &World) -> bool {
    let resources = world.plan.model.resources.keys();
    let online = |resource: &base::ResourceId| {
        let states = world.live().iter().filter_map(|node| world.snapshot(node));
        let states = states.filter_map(|snapshot| snapshot.running.get(resource));
        states
            .filter(|state| **state == ResourceState::Online)
            .count()
            == 1
    };
    resources.into_iter().all(online)
}

fn show(world: &World) {
    for line in world.trace().lines() {
        eprintln!("{}", line.0);
    }
    for violation in world.checkers.violations() {
        eprintln!("{violation:?}");
    }
}

#[test]
fn a_cluster_of_every_model_forms_and_brings_its_groups_online() {
    for model in [
        QuorumModel::NodeMajority,
        QuorumModel::NodeAndDiskMajority,
        QuorumModel::NodeAndFileShareMajority,
        QuorumModel::DiskOnly,
    ] {
        for nodes in [2, 3] {
            let shape = Shape {
                nodes,
                model,
                unfenced_groups: 1,
                ..Shape::default()
            };
            let mut world = world(&shape, 1);
            let formed = world.run_until(seconds(120), all_online);
            if !formed || !world.checkers.violations().is_empty() {
                show(&world);
                panic!("{model:?} with {nodes} nodes");
            }
        }
    }
}

#[test]
fn the_group_of_a_node_that_loses_power_fails_over() {
    let mut world = world(&Shape::default(), 1);
    assert!(world.run_until(seconds(120), all_online));
    let group = base::GroupId(1);
    let first = NodeId::new(1).unwrap();
    let owner = world.snapshot(first).unwrap().groups[&group].owner;
    machines::power_off(&mut world, owner);
    let before = world.now();
    let limit = before + Duration::from_secs(120);
    let moved = world.run_until(limit, all_online);
    if !moved || !world.checkers.violations().is_empty() {
        show(&world);
        panic!("no failover");
    }
    // Detection alone takes ten seconds.
    assert!(world.now().since(before) >= Duration::from_secs(10));
}
