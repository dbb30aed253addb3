//! Named scenarios: what a seed of the swarm once failed with, without its other faults.

use std::time::Duration;

use base::{
    DiskId, NetworkId, NodeId, NodeSet, Notice, QuorumModel, QuorumState, ResourceState, Timestamp,
};
use lab_backend::backend::MachineCommand;
use lab_backend::{Backend, faults, machines, requests};
use lab_environment::Fault;
use lab_environment::net::Rule;
use lab_plan::Plan;
use lab_report::report::Verdict;
use middle::settings::Witness;
use sim::shape::Shape;
use sim::{Options, World};
use top::api::AdminCommand;
use top::restype::ResourceKind;

const SAN: usize = 0;

fn node(number: u8) -> NodeId {
    NodeId::new(number).unwrap()
}

/// A cluster whose groups are online.
fn formed(shape: &Shape) -> World {
    let mut world = World::new(Plan::new(&shape.lab()).unwrap(), Options::new(1));
    let limit = Timestamp::ZERO + Duration::from_secs(120);
    assert!(world.run_until(limit, all_online));
    world
}

fn all_online(world: &World) -> bool {
    let online = |resource: &base::ResourceId| {
        let shown = world.live().iter().filter_map(|node| world.snapshot(node));
        let mut states = shown.filter_map(|snapshot| snapshot.running.get(resource));
        states.any(|state| *state == ResourceState::Online)
    };
    world.plan.model.resources.keys().all(online)
}

fn runs(world: &mut World, seconds: u64) {
    let until = world.now() + Duration::from_secs(seconds);
    world.run_to(until);
}

fn make(world: &mut World, fault: Fault) {
    let id = faults::next_id(world);
    faults::inject(world, id, fault).unwrap();
}

/// Nothing gets through between these nodes and the others.
fn cut_off(world: &mut World, inside: NodeSet) {
    let outside = world.plan.all().difference(inside);
    for (from, to) in [(inside, outside), (outside, inside)] {
        let from = from.into();
        let to = to.into();
        let network = NetworkId(0);
        make(world, Fault::Network(Rule::Cut { from, to, network }));
    }
}

fn witness(world: &World) -> DiskId {
    match world.plan.settings.witness {
        Witness::Disk(disk) => disk,
        other => panic!("{other:?} is no disk"),
    }
}

fn assert_sound(world: &World) {
    let broken = world.checkers.violations();
    assert!(broken.is_empty(), "{broken:?}");
}

/// The generation of the reservation begins anew with the
/// power of the array and came to the number that the owner knew, so the owner overlooked the
/// registration of a challenger, which took the witness from a cluster that was well.
#[test]
fn an_array_that_loses_power_does_not_hide_a_challenger_from_the_owner() {
    let mut world = formed(&Shape {
        nodes: 2,
        model: QuorumModel::NodeAndDiskMajority,
        ..Shape::default()
    });
    let disk = witness(&world);
    let owner = world.storage().holder(disk).unwrap();
    let other = world.plan.all().without(owner).first().unwrap();
    make(&mut world, Fault::ArrayPower(SAN));
    runs(&mut world, 10);
    cut_off(&mut world, NodeSet::one(other));
    let limit = world.now() + Duration::from_secs(60);
    let challenged = world.run_until(limit, |world| {
        let notices = world.log.notices(0);
        let mut of_other = notices.filter(|(_, node, _)| *node == other);
        of_other.any(|(_, _, notice)| *notice == Notice::DiskChallenged { disk })
    });
    assert!(challenged);
    make(&mut world, Fault::ArrayPower(SAN));
    runs(&mut world, 60);
    assert_eq!(world.storage().holder(disk), Some(owner));
    assert!(world.snapshot(owner).is_some_and(|it| it.ready));
    assert!(!world.snapshot(other).is_some_and(|it| it.ready));
    assert_sound(&world);
}

/// A node that was frozen before its view opened, while
/// everybody else had agreed to it, opens the view alone when it goes on. It has quorum in its own
/// eyes for a moment; what the others committed meanwhile is there all the same.
#[test]
fn a_node_that_wakes_up_in_a_view_that_is_long_gone_takes_nothing_back() {
    let mut world = formed(&Shape {
        nodes: 5,
        model: QuorumModel::NodeMajority,
        unfenced_groups: 1,
        ..Shape::default()
    });
    let newcomer = node(5);
    machines::power_off(&mut world, newcomer);
    runs(&mut world, 60);
    machines::power_on(&mut world, newcomer);
    let limit = world.now() + Duration::from_secs(120);
    let before = world.snapshot(node(1)).and_then(|it| it.view);
    let installed = world.run_until(limit, |world| {
        let shown = world.snapshot(node(1));
        shown.is_some_and(|it| it.view != before && !it.ready)
    });
    assert!(installed);
    machines::freeze(&mut world, node(1)).unwrap();
    runs(&mut world, 60);
    let tag = world.snapshot(node(2)).unwrap().tag;
    machines::thaw(&mut world, node(1)).unwrap();
    runs(&mut world, 300);
    assert!(world.snapshot(node(1)).unwrap().tag >= tag);
    assert!(all_online(&world));
    assert_sound(&world);
}

/// Asks for another witness and lets the cluster take it over.
fn change_witness(world: &mut World, at: NodeId, witness: Witness, disk_only: bool) {
    requests::ask(
        world,
        at,
        AdminCommand::SetQuorum {
            witness,
            endpoint: 0,
            disk_only,
        },
    );
    runs(world, 30);
}

/// A witness that came back got the number of the resource that had gone
/// with it, and with it what was still known of that one.
#[test]
fn a_witness_that_comes_back_is_another_resource() {
    let mut world = formed(&Shape {
        nodes: 3,
        model: QuorumModel::NodeAndDiskMajority,
        fenced_groups: 0,
        ..Shape::default()
    });
    let disk = Witness::Disk(witness(&world));
    for witness in [Witness::None, disk, Witness::None, disk] {
        change_witness(&mut world, node(1), witness, false);
    }
    assert!(world.storage().holder(witness(&world)).is_some());
    assert_sound(&world);
}

/// A node that was away while the cluster got a witness heard first who
/// held it, then of the witness, and then took it for lost as soon as the witness counted alone.
#[test]
fn a_node_that_was_away_when_a_witness_came_knows_who_holds_it() {
    let mut world = formed(&Shape {
        nodes: 3,
        model: QuorumModel::NodeAndDiskMajority,
        ..Shape::default()
    });
    let disk = Witness::Disk(witness(&world));
    change_witness(&mut world, node(1), Witness::None, false);
    machines::power_off(&mut world, node(3));
    runs(&mut world, 60);
    change_witness(&mut world, node(1), disk, false);
    machines::power_on(&mut world, node(3));
    runs(&mut world, 120);
    change_witness(&mut world, node(1), disk, true);
    for member in 1..=3 {
        let quorum = world.snapshot(node(member)).map(|it| it.quorum);
        assert_eq!(quorum, Some(QuorumState::Held), "node {member}");
    }
    assert_sound(&world);
}

/// Of two nodes without a witness one votes, and
/// with its eviction the other one was left without any vote.
#[test]
fn the_vote_of_a_node_that_is_evicted_is_with_the_others() {
    for evicted in [1, 2] {
        let mut world = formed(&Shape {
            nodes: 2,
            model: QuorumModel::NodeMajority,
            ..Shape::default()
        });
        let (node, other) = (node(evicted), node(3 - evicted));
        requests::ask(&mut world, other, AdminCommand::EvictNode { node });
        runs(&mut world, 30);
        let shown = world.snapshot(other);
        assert!(shown.is_some_and(|it| it.ready), "without node {evicted}");
        assert_sound(&world);
    }
}

/// The member that a node was evicted at could not write its database,
/// and the node carried its own eviction out alone. Nobody had a vote afterwards.
#[test]
fn an_eviction_that_its_other_member_cannot_write_leaves_a_cluster_that_forms() {
    for model in [
        QuorumModel::NodeMajority,
        QuorumModel::NodeAndFileShareMajority,
    ] {
        for (evicted, after) in [1, 2]
            .into_iter()
            .flat_map(|it| test_depth::sample(10, 0..60).map(move |ms| (it, ms)))
        {
            let mut world = formed(&Shape {
                nodes: 2,
                model,
                ..Shape::default()
            });
            let (node, other) = (node(evicted), node(3 - evicted));
            requests::ask(&mut world, other, AdminCommand::EvictNode { node });
            let until = world.now() + Duration::from_millis(after);
            world.run_to(until);
            world
                .control(other, MachineCommand::FailDisk(true))
                .unwrap();
            runs(&mut world, 30);
            world
                .control(other, MachineCommand::FailDisk(false))
                .unwrap();
            runs(&mut world, 300);
            let ready = world.snapshot(other).is_some_and(|it| it.ready);
            assert!(ready, "without node {evicted}, {model:?}, {after} ms");
            assert_sound(&world);
        }
    }
}

/// An evicted node says that it ends: what it ran need not wait until it would have missed the
/// others by itself, which takes some ten seconds.
#[test]
fn the_groups_of_an_evicted_node_start_soon_on_another() {
    let mut world = formed(&Shape {
        fenced_groups: 0,
        unfenced_groups: 1,
        ..Shape::default()
    });
    let resources = &world.plan.model.resources;
    let mut programs = resources
        .iter()
        .filter(|(_, it)| it.kind() == ResourceKind::GenericApplication);
    let (program, _) = programs.next().unwrap();
    let program = *program;
    let runs = |world: &World, node| {
        let shown = world.snapshot(node);
        let state = shown.and_then(|it| it.running.get(&program).copied());
        state == Some(ResourceState::Online)
    };
    let nodes = || (1..=3).map(node);
    let owner = nodes().find(|node| runs(&world, *node)).unwrap();
    let other = nodes().find(|node| *node != owner).unwrap();
    requests::ask(&mut world, other, AdminCommand::EvictNode { node: owner });
    let regroup = world.plan.settings.regroup.least(2);
    let limit = world.now() + regroup + Duration::from_secs(4);
    let elsewhere = |world: &World| nodes().any(|node| node != owner && runs(world, node));
    assert!(world.run_until(limit, elsewhere));
    assert_sound(&world);
}

/// Two views, each with a majority: one by the votes from before an update that a slow link held
/// up, one by those after it. Whoever has agreed to the update and not seen its end needs both.
#[test]
fn a_view_that_agreed_to_other_votes_needs_a_majority_by_both() {
    let lab = "\
lab: 6
name: votes-in-between
networks: { lan: { subnet: 10.50.1.0/24 } }
nodes: { \"n[1-5]\": { networks: [lan] } }
cluster:
  name: CLU5
  address: 10.50.1.100
  groups: { app: { resources: { prog: { type: generic-application, command: x } } } }
scenario:
  - fault: { link: [n5, \"n[1-4]\"], impair: { delay: 5ms } }
  - expect: { node: all, is: up, within: 60s, for: 10s }
  - fault: { partition: { between: [n5, [\"n[1-4]\"]] }, for: 60s }
  - expect: { node: n5, is: down, within: 60s }
  - expect: { node: all, is: up, within: 5m }
  - fault: { partition: { between: [[n1, n5], [n2, n3]] }, for: 150s }
  - run: 140s
  - expect: { cluster: not-quorate, where: [n2, n3] }
";
    let checked = lab_file::check("votes-in-between", lab.as_bytes());
    let report = sim::play(&checked.lab.unwrap(), Options::new(1)).unwrap();
    assert_eq!(report.verdict, Verdict::Passed, "{report:#?}");
}
