//! Clusters to plant faults in, and what is done with them.

use std::time::Duration;

use base::{NetworkId, NodeId, NodeSet, QuorumModel, Timestamp};
use lab_backend::{Backend, faults, requests};
use lab_environment::Fault;
use lab_environment::net::Rule;
use lab_file::model::Lab;
use lab_plan::Plan;
use sim::shape::Shape;
use sim::{Options, World};
use top::api::AdminCommand;

use crate::GROUP;
use crate::cheat::Cheated;

pub(crate) fn node(number: u8) -> NodeId {
    NodeId::new(number).unwrap()
}

pub(crate) fn shape(nodes: u8) -> Shape {
    Shape {
        nodes,
        model: QuorumModel::NodeAndDiskMajority,
        ..Shape::default()
    }
}

/// Three nodes and a group that no disk fences.
pub(crate) fn unfenced() -> Shape {
    Shape {
        fenced_groups: 0,
        unfenced_groups: 1,
        ..shape(3)
    }
}

/// A cluster that has formed and brought everything online.
pub(crate) fn formed<const WHAT: u8>(nodes: u8) -> World {
    formed_of::<WHAT>(&shape(nodes).lab())
}

pub(crate) fn formed_of<const WHAT: u8>(lab: &Lab) -> World {
    let mut world = World::with_service::<Cheated<WHAT>>(Plan::new(lab).unwrap(), Options::new(1));
    world.run_to(Timestamp::ZERO + Duration::from_secs(30));
    world
}

pub(crate) fn owner(world: &World) -> NodeId {
    let snapshots = world.plan.all();
    let mut snapshots = snapshots.iter().filter_map(|it| world.snapshot(it));
    snapshots
        .find_map(|it| it.groups.get(&GROUP))
        .unwrap()
        .owner
}

pub(crate) fn runs(world: &mut World, seconds: u64) {
    let until = world.now() + Duration::from_secs(seconds);
    world.run_to(until);
}

pub(crate) fn moves(world: &mut World) {
    let owner = owner(world);
    let to = world.plan.all().without(owner).first();
    requests::ask(world, owner, AdminCommand::MoveGroup { group: GROUP, to });
    runs(world, 30);
}

pub(crate) fn found(world: &World) -> Vec<&'static str> {
    let violations = world.checkers.violations().iter();
    violations.map(|it| it.checker).collect()
}

/// Cuts a node off from all others, in both directions.
pub(crate) fn isolate(world: &mut World, which: NodeId) {
    cut_off(world, NodeSet::one(which));
}

pub(crate) fn cut_off(world: &mut World, inside: NodeSet) {
    let outside = world.plan.all().difference(inside);
    let fault = faults::next_id(world);
    for (from, to) in [(inside, outside), (outside, inside)] {
        let from = from.into();
        let to = to.into();
        let network = NetworkId(0);
        faults::inject(
            world,
            fault,
            Fault::Network(Rule::Cut { from, to, network }),
        )
        .unwrap();
    }
}
