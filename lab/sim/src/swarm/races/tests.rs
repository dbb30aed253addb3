//! Races that once broke an invariant, each with the one fault that did it.

use base::{DiskId, Generation, NodeId, NodeSet, QuorumModel};
use middle::settings::Witness;
use surroundings::MachineFault;
use top::rcm::model::CORE_GROUP;

use super::draw::{TRIGGER_AT, partition, plan};
use super::*;
use crate::shape::Shape;
use crate::swarm::{AdminAction, Operation, operations};

/// `trigger` in a cluster of this outline, and `fault` for `seconds` at every step after it.
fn race(
    (nodes, model, generation): (u8, QuorumModel, Generation),
    trigger: Act,
    fault: impl Fn(&plan::Plan) -> Vec<Fault>,
    seconds: u64,
) -> Race {
    let shape = Shape {
        nodes,
        model,
        generation,
        fenced_groups: 0,
        unfenced_groups: 1,
        ..Shape::default()
    };
    let mut lab = shape.lab();
    operations::add_spares(&mut lab);
    Race {
        faults: vec![fault(&plan::Plan::new(&lab).unwrap())],
        durations: vec![Duration::from_secs(seconds)],
        pairs: 0,
        plan: plan(1, lab, vec![(TRIGGER_AT, trigger)]),
    }
}

fn assert_safe(race: &Race) {
    let outcome = race.run().unwrap();
    if let Some((plan, failure)) = outcome.failure {
        panic!("{plan}{failure:?}");
    }
    assert!(outcome.steps >= 10, "only {} steps", outcome.steps);
}

fn on(nodes: NodeSet, fault: MachineFault) -> Vec<Fault> {
    nodes
        .iter()
        .map(|node| Fault::Machine(node, fault))
        .collect()
}

fn power_off_first(seconds: u64) -> Act {
    Act::Break {
        faults: on(
            NodeSet::one(NodeId::new(1).unwrap()),
            MachineFault::PowerOff,
        ),
        lasts: Duration::from_secs(seconds),
    }
}

fn to_share(endpoint: u8) -> Act {
    Act::AdminAction(AdminAction::Operate(Operation::SetWitness(
        Witness::Share,
        endpoint,
    )))
}

fn to_disk_only() -> Act {
    Act::AdminAction(AdminAction::SetQuorum(Witness::Disk(DiskId(0)), true))
}

#[test]
fn the_owner_of_a_quorum_disk_does_not_go_on_alone_with_a_change_to_a_majority() {
    let cluster = (3, QuorumModel::DiskOnly, Generation::V2022);
    assert_safe(&race(
        cluster,
        to_share(0),
        |it| partition(it, NodeSet(0b1)),
        300,
    ));
}

#[test]
fn a_majority_does_not_go_on_beside_the_owner_of_a_new_quorum_disk() {
    let cluster = (3, QuorumModel::NodeAndDiskMajority, Generation::V2022);
    assert_safe(&race(
        cluster,
        to_disk_only(),
        |it| partition(it, NodeSet(0b1)),
        100,
    ));
}

#[test]
fn two_halves_do_not_go_on_with_the_old_witness_and_the_new_one() {
    let cluster = (4, QuorumModel::NodeAndFileShareMajority, Generation::V2012);
    assert_safe(&race(
        cluster,
        to_share(1),
        |it| partition(it, NodeSet(0b11)),
        15,
    ));
}

#[test]
fn a_node_notices_its_pause_although_it_first_applies_new_settings() {
    let cluster = (3, QuorumModel::NodeAndDiskMajority, Generation::V2012R2);
    let pause = |_: &_| on(NodeSet(0b11), MachineFault::Freeze);
    assert_safe(&race(cluster, to_disk_only(), pause, 100));
}

#[test]
fn a_reachable_node_is_told_that_it_was_removed_although_another_view_follows_at_once() {
    let cluster = (3, QuorumModel::NodeAndDiskMajority, Generation::V2012R2);
    let pause = |_: &_| on(NodeSet(0b110), MachineFault::Freeze);
    let mut race = race(cluster, power_off_first(100), pause, 300);
    let later = TRIGGER_AT + Duration::from_secs(100);
    let offline = Act::AdminAction(AdminAction::OfflineGroup(CORE_GROUP));
    race.plan.acts.push((later, offline));
    race.plan.length = later + Duration::from_secs(1);
    assert_safe(&race);
}

#[test]
fn a_node_that_is_paused_while_its_view_opens_gives_that_view_up() {
    let cluster = (
        2,
        QuorumModel::NodeAndFileShareMajority,
        Generation::V2012R2,
    );
    let pause = |_: &_| on(NodeSet(0b10), MachineFault::Freeze);
    assert_safe(&race(cluster, power_off_first(30), pause, 200));
}

#[test]
fn a_failure_is_found_at_a_step_and_its_plan_reproduces_it_from_the_start() {
    // The lease of a primary replica outlasts the failover that follows a killed service.
    let text = "lab: 2\nname: planted\nnetworks: { lan: { subnet: 10.1.1.0/24 } }
nodes: { 'n[1-3]': { networks: [lan] } }
cluster: { name: C1, address: 10.1.1.100, groups: { db: { owners: { preferred: [n1] },
  resources: { ag: { type: SQL Server Availability Group, replicas: { n1: {}, n2: {} },
    properties: { LeaseTimeout: 400000 } } } } } }";
    let lab = file::check("planted.lab.yaml", text.as_bytes())
        .lab
        .unwrap();
    let trigger = Act::AdminAction(AdminAction::MoveGroup(CORE_GROUP));
    let race = Race {
        plan: plan(1, lab, vec![(TRIGGER_AT, trigger)]),
        faults: vec![on(NodeSet(0b1), MachineFault::KillService)],
        durations: vec![Duration::from_secs(55)],
        pairs: 0,
    };
    let (plan, failure) = race.run().unwrap().failure.unwrap();
    assert_eq!(failure.invariant.as_deref(), Some("one-primary-replica"));
    assert_eq!(run_caught(&plan).failure, Some(failure));
}
