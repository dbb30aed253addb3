//! Races that once broke an invariant, and every pair of operations.

use base::{Generation, QuorumModel};
use lab_file::words::Context;
use lab_session::random::catalog::OPERATIONS;

use super::draw::{TRIGGER_AT, plan};
use super::*;
use crate::shape::Shape;
use crate::swarm::draw::Drawer;
use crate::swarm::{Swarm, outline};

const TO_DISK_ONLY: &str =
    "action: set-quorum, witness: { kind: disk, disk: san/quorum }, disk-only: true";
const TO_OTHER_SHARE: &str = "action: set-quorum, witness: { kind: share, endpoint: other }";

fn act(lab: &lab_file::model::Lab, keys: &str) -> Act {
    let context = Context::of(&lab.text).unwrap();
    match keys.starts_with("action:") {
        true => Act::operation(&context, keys, None).unwrap(),
        false => Act::fault(&context, keys).unwrap(),
    }
}

fn race_in(lab: lab_file::model::Lab, trigger: &str, fault: &str) -> Race {
    let trigger = act(&lab, trigger);
    let faults = vec![vec![act(&lab, fault)]];
    Race {
        rivals: Rivals::Faults { faults, pairs: 0 },
        plan: plan(1, lab, vec![(TRIGGER_AT, trigger)]),
    }
}

/// Builds a race: `trigger` in the given cluster, and `fault` at every step after it.
fn race(
    (nodes, model, generation): (u8, QuorumModel, Generation),
    trigger: &str,
    fault: &str,
) -> Race {
    let shape = Shape {
        nodes,
        model,
        generation,
        fenced_groups: 0,
        unfenced_groups: 1,
        ..Shape::default()
    };
    race_in(shape.lab_with(&outline::spares(&shape)), trigger, fault)
}

fn assert_safe(race: &Race) {
    let outcome = race.run().unwrap();
    if let Some((plan, failure)) = outcome.failure {
        panic!("{plan}{failure:?}");
    }
    assert!(outcome.steps >= 10, "only {} steps", outcome.steps);
}

#[test]
fn the_owner_of_a_quorum_disk_does_not_go_on_alone_with_a_change_to_a_majority() {
    let cluster = (3, QuorumModel::DiskOnly, Generation::V2022);
    let cut = "partition: { between: [n1, [n2, n3]] }, for: 300s";
    assert_safe(&race(cluster, TO_OTHER_SHARE, cut));
}

#[test]
fn a_majority_does_not_go_on_beside_the_owner_of_a_new_quorum_disk() {
    let cluster = (3, QuorumModel::NodeAndDiskMajority, Generation::V2022);
    let cut = "partition: { between: [n1, [n2, n3]] }, for: 100s";
    assert_safe(&race(cluster, TO_DISK_ONLY, cut));
}

#[test]
fn two_halves_do_not_go_on_with_the_old_witness_and_the_new_one() {
    let cluster = (4, QuorumModel::NodeAndFileShareMajority, Generation::V2012);
    let cut = "partition: { between: [[n1, n2], [n3, n4]] }, for: 15s";
    assert_safe(&race(cluster, TO_OTHER_SHARE, cut));
}

#[test]
fn a_node_notices_its_pause_although_it_first_applies_new_settings() {
    let cluster = (3, QuorumModel::NodeAndDiskMajority, Generation::V2012R2);
    let pause = "node: [n1, n2], do: pause, for: 100s";
    assert_safe(&race(cluster, TO_DISK_ONLY, pause));
}

#[test]
fn a_reachable_node_is_told_that_it_was_removed_although_another_view_follows_at_once() {
    let cluster = (3, QuorumModel::NodeAndDiskMajority, Generation::V2012R2);
    let pause = "node: [n2, n3], do: pause, for: 300s";
    let mut race = race(cluster, "node: n1, do: power-off, for: 100s", pause);
    let later = TRIGGER_AT + Duration::from_secs(100);
    let offline = act(
        &race.plan.lab,
        "action: offline-group, group: Cluster Group",
    );
    race.plan.acts.push((later, offline));
    race.plan.length = later + Duration::from_secs(1);
    assert_safe(&race);
}

#[test]
fn a_node_that_is_paused_while_its_view_opens_gives_that_view_up() {
    let model = QuorumModel::NodeAndFileShareMajority;
    let cluster = (2, model, Generation::V2012R2);
    let pause = "node: n2, do: pause, for: 200s";
    assert_safe(&race(cluster, "node: n1, do: power-off, for: 30s", pause));
}

#[test]
fn a_failure_is_found_at_a_step_and_its_plan_and_lab_file_reproduce_it_from_the_start() {
    // The clock of n1 is so slow that it outlasts the time for which the others wait.
    let text = "lab: 6\nname: planted\nnetworks: { lan: { subnet: 10.1.1.0/24 } }
nodes: { n1: { networks: [lan], clock: { drift: -100000ppm } }, 'n[2-3]': { networks: [lan] } }
cluster: { name: C1, address: 10.1.1.100, SameSubnetThreshold: 120,
  regroup: { wait-for-lost-owner: true }, roles: { app: { owners: { preferred: [n1] },
    resources: { prog: { type: generic-application, command: demo } } } } }";
    let read = |text: &str| lab_file::check("a.lab.yaml", text.as_bytes()).lab.unwrap();
    let trigger = "action: move-group, group: Cluster Group";
    let cut = "partition: { between: [n1, [n2, n3]] }, for: 200s";
    let race = race_in(read(text), trigger, cut);
    let (plan, failure) = race.run().unwrap().failure.unwrap();
    assert_eq!(failure.invariant.as_deref(), Some("stop-deadline"));
    assert_eq!(run_caught(&plan).failure.as_ref(), Some(&failure));
    let saved = read(&plan.to_lab_file().unwrap());
    let report = crate::play(&saved, crate::Options::new(1)).unwrap();
    let at = Duration::from_micros(report.violations[0].at_us);
    assert_eq!(failure.at, (Timestamp::ZERO + at).into());
}

/// Each pair begins at the same instant, on two nodes; `swarm --races` tries later steps too.
#[test]
fn every_two_kinds_of_operation_end_as_one_of_their_serial_orders() {
    let lab = outline::with_everything();
    let kinds = Swarm {
        lab: None,
        first_seed: 0,
        seeds: OPERATIONS.len() as u64,
        shard: None,
        length: Duration::ZERO,
        threads: None,
    };
    let failures = kinds.for_each_seed(|seed| {
        let mut drawer = Drawer::new(&lab, Rng::new(seed, 0)).unwrap();
        let mut acts = drawer.preparation(|_| true);
        let rest = &OPERATIONS[usize::try_from(seed).unwrap()..];
        acts.push((TRIGGER_AT, drawer.operation(rest[0].template, 0).unwrap()));
        let rivals = test_depth::sample(12, rest).map(|it| drawer.operation(it.template, 1));
        let rivals: Vec<Act> = rivals.flatten().collect();
        let race = Race {
            plan: plan(seed, lab.clone(), acts),
            rivals: Rivals::Operations(Vec::new()),
        };
        let outcome = race.race_operations(&rivals, &[TRIGGER_AT], false).unwrap();
        let (plan, failure) = outcome.failure?;
        Some(format!("{plan}{}\n", failure.what))
    });
    let failures: String = failures.into_iter().flatten().collect();
    assert!(failures.is_empty(), "{failures}");
}

/// Races two operations, each sent to the node before it, after the usual preparation.
fn assert_serializable(first: (&str, &str), second: (&str, &str)) -> RaceOutcome {
    let lab = outline::with_everything();
    let context = Context::of(&lab.text).unwrap();
    let act = |(via, keys): (&str, &str)| Act::operation(&context, keys, Some(via)).unwrap();
    let mut acts = Drawer::new(&lab, Rng::new(1, 0))
        .unwrap()
        .preparation(|_| true);
    acts.push((TRIGGER_AT, act(first)));
    let race = Race {
        plan: plan(1, lab.clone(), acts),
        rivals: Rivals::Operations(vec![act(second)]),
    };
    let outcome = race.run().unwrap();
    assert_eq!(outcome.failure.as_ref().map(|it| &it.1), None);
    outcome
}

#[test]
fn two_networks_are_not_both_taken_away() {
    let unused = |name| {
        format!(
            "action: set-property, target: {{ kind: network, name: {name} }}, name: Role, value: 0"
        )
    };
    assert!(assert_serializable(("n1", &unused("net0")), ("n1", &unused("net1"))).steps > 1);
}

#[test]
fn a_new_witness_that_is_taken_offline_at_once_loses_its_vote() {
    let offline = "action: offline-group, group: Cluster Group";
    assert_serializable(("n1", TO_OTHER_SHARE), ("n2", offline));
}

#[test]
fn a_move_and_the_drain_of_its_source_or_its_destination_are_serializable() {
    let moves = "action: move-group, group: Available Storage, to: n2";
    assert_serializable(("n1", moves), ("n1", "action: drain-node, node: n1"));
    assert_serializable(("n1", moves), ("n2", "action: drain-node, node: n2"));
}

#[test]
fn a_request_at_a_node_that_is_being_evicted_is_done_whole_or_not_at_all() {
    let online = "action: online-group, group: scratch";
    assert_serializable(("n1", "action: evict-nodes, nodes: [n3]"), ("n3", online));
}
