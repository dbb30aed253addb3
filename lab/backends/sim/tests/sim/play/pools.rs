//! Storage Spaces Direct: redirected volumes, and the few drives that vote.

use lab_report::report::{RunReport, Verdict};

use super::sourced::ends;

const WITNESS: &str = "witness: { cloud: account }";

fn lab(nodes: u8, witness: &str) -> String {
    format!(
        "lab: 6
name: pool
networks: {{ lan: {{ subnet: 10.0.0.0/24 }} }}
nodes: {{ 'n[1-{nodes}]': {{ networks: [lan] }} }}
storage: {{ pool: {{ kind: spaces-direct, luns: {{ vms: 1GiB }} }} }}
cluster:
  name: C1
  {witness}
  roles:
    vol:
      PreferredOwners: [n1]
      resources: {{ csv: {{ type: Cluster Shared Volume, lun: pool/vms }} }}
"
    )
}

fn names_doubt(report: &RunReport) -> bool {
    report.doubts.iter().any(|doubt| doubt.name == "pool-votes")
}

fn lose(nodes: &str, then: &str) -> String {
    format!("{{ fault: {{ node: [{nodes}], do: power-off }}, run: {then} }}, ")
}

fn pool_is(state: &str) -> String {
    format!("expect: [{{ cluster: quorate }}, {{ pool: pool, is: {state} }}]")
}

#[test]
fn a_volume_is_direct_only_on_its_coordinator_and_logs_no_fault() {
    let steps = "expect: [{ volume: vol/csv, node: n1, is: direct },
            { volume: vol/csv, node: [n2, n3], is: block-redirected }],
        { do: move, role: vol, to: n2 },
        expect: [{ volume: vol/csv, node: n2, is: direct },
            { volume: vol/csv, node: [n1, n3], is: block-redirected }]";
    let report = ends(Verdict::Passed, &lab(3, WITNESS), steps);
    let events = report.log.events();
    assert!(
        events
            .iter()
            .any(|it| it.text.ends_with("Block Redirected"))
    );
    let is_fault = |id| matches!(id, Some(5120 | 5121));
    assert!(!events.iter().any(|it| is_fault(it.id)));
}

#[test]
fn half_of_six_nodes_may_cost_the_quorum_and_either_verdict_names_the_doubt() {
    for (half, verdict) in [
        ("n1, n2, n3", Verdict::Failed),
        ("n4, n5, n6", Verdict::Passed),
    ] {
        let steps = lose(half, "2m") + &pool_is("degraded");
        assert!(names_doubt(&ends(verdict, &lab(6, WITNESS), &steps)));
    }
}

#[test]
fn two_of_six_nodes_are_lost_without_a_doubt() {
    let steps = lose("n1, n2", "2m") + &pool_is("degraded");
    let report = ends(Verdict::Passed, &lab(6, WITNESS), &steps);
    assert!(!names_doubt(&report));
}

#[test]
fn votes_leave_lost_nodes_after_five_minutes() {
    for (pause, state) in [("4m", "read-only"), ("6m", "degraded")] {
        let steps = lose("n2, n3", pause) + &lose("n4", "1m") + &pool_is(state);
        ends(Verdict::Passed, &lab(6, WITNESS), &steps);
    }
}

#[test]
fn votes_leave_a_failed_drive_after_five_minutes() {
    for (pause, state) in [("1m", "read-only"), ("6m", "degraded")] {
        let drive = "{ array: pool, do: fail-drives, on: n2, count: 1 }";
        let steps = format!("{{ fault: {drive}, run: {pause} }}, ");
        let steps = steps + &lose("n3, n4", "1m") + &pool_is(state);
        ends(Verdict::Passed, &lab(4, WITNESS), &steps);
    }
}

#[test]
fn microsofts_outcomes_hold_however_slowly_the_nodes_are_lost() {
    let steps = lose("n3", "11m") + &lose("n2", "1m") + &pool_is("read-only");
    let report = ends(Verdict::Passed, &lab(3, WITNESS), &steps);
    assert!(!names_doubt(&report));
}

#[test]
fn three_nodes_without_a_witness_survive_a_node_and_a_drive() {
    let steps = lose("n3", "1m")
        + "{ fault: { array: pool, do: fail-drives, on: n2, count: 1 }, run: 1m },
        expect: { role: vol, is: online }";
    assert!(!names_doubt(&ends(Verdict::Passed, &lab(3, ""), &steps)));
}
