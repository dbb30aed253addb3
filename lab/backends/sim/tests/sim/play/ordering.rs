//! What has ended is in force: for the next step, for other clients, and at the disks.

use std::time::Duration;

use base::Timestamp;
use lab_backend::{Backend, Stop};
use lab_report::report::Verdict;

use super::sourced::{FILES, ends};

const THREE: &str = "lab: 6
name: three
networks: { lan: { subnet: 10.0.0.0/24 } }
nodes: { 'n[1-3]': { networks: [lan] } }
cluster:
  name: C1
  witness: { cloud: account }
  roles:
    app:
      owners: { preferred: [OWNER], possible: [OWNER, n3] }
      resources: { svc: { type: Generic Service, service: a } }
";

#[test]
fn a_node_that_shuts_down_leaves_no_role_to_a_paused_node() {
    let pause = "{ do: pause, node: n3 }";
    for owner in ["n1", "n2"] {
        let stop = format!("{{ fault: {{ node: {owner}, do: shut-down }}, wait: false }}");
        for steps in [format!("{pause}, {stop}"), format!("{stop}, {pause}")] {
            let steps = format!("{steps}, run: 1m, expect: {{ role: app, is: offline }}");
            ends(Verdict::Passed, &THREE.replace("OWNER", owner), &steps);
        }
    }
}

#[test]
fn an_operation_ends_when_every_member_has_committed_it() {
    let text = THREE.replace("OWNER", "n2");
    let mut session = sim::open(super::spelling::lab(&text), sim::Options::new(1)).unwrap();
    session.run_to(Timestamp::ZERO + Duration::from_secs(60));
    for step in [
        "{ do: pause, node: n3 }",
        "{ do: resume, node: n3 }",
        "{ do: move, role: app, to: n3 }",
        "{ do: offline, role: app }",
    ] {
        let applied = |session: &sim::Session| {
            let world = session.world();
            Vec::from_iter(
                world
                    .live()
                    .iter()
                    .map(|it| world.snapshot(it).unwrap().applied),
            )
        };
        let before = applied(&session);
        let action = session.parse_action(step).unwrap();
        let mut underway = session.act(&action).unwrap();
        let limit = session.world().now() + Duration::from_secs(60);
        while underway.poll(session.world_mut()).is_none() {
            assert_eq!(session.run_to_change(limit), Stop::Changed, "{step}");
        }
        let after = applied(&session);
        assert!(after > before, "{step}");
        assert_eq!(after, [after[0]; 3], "{step}");
    }
}

#[test]
fn management_calls_at_several_nodes_are_linearizable_together() {
    // With these rates, reads meet every stage of the other clients' writes.
    let clients = "workload:
  - { name: a, from: n1, kind: management-calls, rate: 23/s, mix: { read: 1, write: 1 },
      verify: linearizable }
  - { name: b, from: n2, kind: management-calls, rate: 97/s, mix: { read: 1, write: 0 },
      verify: linearizable }
  - { name: c, from: n3, kind: management-calls, rate: 7/s, mix: { read: 0, write: 1 } }
";
    let lab = THREE.replace("OWNER", "n1") + clients;
    let steps = "run: 5s, expect: { cluster: quorate }";
    ends(Verdict::Passed, &lab, steps);
    // A member may read old values where a majority writes and each reads its own copy.
    let steps = format!("{{ do: set, property: DatabaseReadWriteMode, value: 2 }}, {steps}");
    let report = ends(Verdict::Failed, &lab, &steps);
    assert_eq!(report.violations[0].invariant, "linearizable");
}

#[test]
fn a_reply_that_is_late_at_the_end_is_awaited() {
    for every in [1700, 2300, 3100, 3700] {
        // The run goes on until the second client has had its turn.
        let clients = format!(
            "workload:
  - {{ name: a, from: n2, kind: management-calls, every: 100ms, mix: {{ read: 0, write: 1 }},
      verify: linearizable }}
  - {{ name: b, from: n1, kind: management-calls, every: {every}ms }}
"
        );
        let lab = THREE.replace("OWNER", "n1") + &clients;
        let steps = "run: 20s, expect: { cluster: quorate },
            fault: { network: lan, impair: { delay: 300ms } }";
        ends(Verdict::Passed, &lab, steps);
        let steps = format!("{steps}, fault: {{ node: n2, do: freeze }}");
        ends(Verdict::Inconclusive, &lab, &steps);
    }
}

#[test]
fn the_traffic_of_a_regroup_stays_bounded_with_the_most_networks() {
    let names = Vec::from_iter((1..=32).map(|number| format!("net{number}")));
    let network = |number| format!("net{number}: {{ subnet: 10.0.{number}.0/24 }}");
    let lab = format!(
        "lab: 6\nname: nets\nnetworks: {{ {} }}\nnodes: {{ 'n[1-7]': {{ networks: [{}] }} }}
cluster: {{ name: C1 }}\n",
        Vec::from_iter((1..=32).map(network)).join(", "),
        names.join(", ")
    );
    let steps = "{ fault: { node: n1, do: power-off }, expect: { node: n1, is: down } }";
    ends(Verdict::Passed, &lab, steps);
}

#[test]
fn the_reservations_of_2003_end_with_the_cluster_service() {
    let lab = FILES.replace("release: 2022", "release: 2003");
    let steps = |fault| {
        format!(
            "{{ fault: {{ node: n1, do: {fault} }},
            expect: {{ role: fs2, is: online, node: n2, within: 25s }} }}"
        )
    };
    ends(Verdict::Passed, &lab, &steps("kill-service"));
    ends(Verdict::Failed, &lab, &steps("freeze"));
}
