//! What was true before a fault is no evidence about it.

use lab_report::report::{StepType, Verdict};

use super::{assert_fails, assert_passes, run};

const LOST: &str = "it held only until the cluster had reacted";
const MAJORITY_OFF: &str = "- fault: { node: [n2, n3], do: power-off }";

#[test]
fn a_claim_that_the_reaction_ends_fails_whatever_the_fault() {
    for (fault, claim) in [
        ("node: [n2, n3], do: power-off", "cluster: quorate"),
        ("node: [n2, n3], do: freeze", "role: app, is: online"),
        ("node: n3, do: power-off", "votes: { total: 3, have: 3 }"),
        ("node: n3, do: power-off", "node: n3, is: up, where: n1"),
        ("nic: n1/lan, do: down", "role: app, node: unchanged"),
        ("nic: n1/lan, do: down", "vm: web/vm, boots: 1"),
        ("node: n1, do: hang", "role: app, failovers: 0"),
        ("lun: san/data, do: corrupt-root", "role: fs, is: online"),
        ("array: san, do: power-off", "role: vol, failovers: 0"),
        (
            "resource: db/ag, do: unresponsive",
            "role: db, node: n1, is: online, for: 1s",
        ),
        (
            "node: n2, do: freeze",
            "replica: db/ag, node: n2, is: synchronized",
        ),
    ] {
        let steps = format!("- fault: {{ {fault} }}\n- expect: {{ {claim}, within: 15s }}");
        assert_fails(&steps, LOST);
    }
}

#[test]
fn a_fault_that_outlasts_a_restart_is_waited_for_again() {
    assert_fails(
        "- fault: { resource: app/prog, do: fail, entry: is-alive }
         - expect: { role: app, is: online, within: 90s }",
        LOST,
    );
}

#[test]
fn a_failure_with_another_cause_does_not_detect_a_fault() {
    assert_fails(
        "- fault: { resource: app/prog, do: hang, entry: is-alive }
         - fault: { node: n1, do: monitor-kill }
         - expect: { role: app, is: online, within: 1m }",
        LOST,
    );
}

#[test]
fn a_restart_that_waits_for_a_silent_disk_is_pending() {
    assert_fails(
        "- fault: { lun: san/data, do: offline }
         - expect: { resource: fs/name, is: online, within: 5s }",
        LOST,
    );
}

#[test]
fn always_is_checked_before_the_next_step() {
    assert_fails(
        "- expect: { dns: FS1, resolves: none, always: true }
         - fault: { directory: dns, do: down }",
        "FS1 resolves to",
    );
}

#[test]
fn a_claim_that_returns_passes_only_if_that_is_in_time() {
    let steps = |within| {
        format!(
            "- fault: {{ nic: n1/lan, do: down }}
             - expect: {{ role: app, is: online, within: {within} }}"
        )
    };
    assert_passes(&steps("2m"));
    assert_fails(&steps("10s"), LOST);
}

#[test]
fn what_a_fault_does_not_touch_passes_with_a_short_time() {
    assert_passes(
        "- fault: { node: n3, do: power-off }
         - expect: [{ role: '*', is: online, within: 5s }, { cluster: quorate, within: 1s }]
         - fault: { nic: n2/lan, impair: { delay: 5ms } }
         - expect: [{ vm: web/vm, is: running, within: 1s }, { node: n1, is: up, within: 1s }]",
    );
    assert_passes(
        "- { do: offline, role: app }
         - fault: { node: n3, do: crash }
         - expect: [{ role: app, node: n1, within: 1s }, \
            { volume: vol/csv, is: direct, node: n1, within: 1s }]",
    );
}

#[test]
fn a_claim_that_comes_true_before_another_fault_is_detected_waits_for_that() {
    assert_fails(
        &format!(
            "{MAJORITY_OFF}
             - fault: {{ resource: app/prog, do: fail }}
             - expect: {{ role: app, is: online, within: 5m }}"
        ),
        LOST,
    );
}

#[test]
fn a_failure_that_a_fault_causes_counts_with_once_and_one_that_a_repair_ends_does_not() {
    assert_passes(
        "- fault: { resource: app/prog, do: fail }
         - expect: { role: app, is: failed, once: true, within: 5s }
         - expect: { role: app, is: online, within: 1m }",
    );
    assert_fails(
        &format!(
            "{MAJORITY_OFF}
             - run: 2m
             - fault: {{ node: n2, do: power-on }}
             - expect: {{ cluster: not-quorate, within: 5m }}"
        ),
        LOST,
    );
}

#[test]
fn the_limit_of_a_pause_includes_the_outage_that_an_undetected_fault_will_cause() {
    let steps = |nodes| {
        format!(
            "- fault: {{ node: {nodes}, do: power-off }}
             - expect: {{ workload: w, pause: {{ at-most: 5s }} }}
             workload: [{{ name: w, from: cli, kind: ping, target: fs/ip }}]"
        )
    };
    assert_fails(&steps("[n2, n3]"), "w was without an answer");
    assert_passes(&steps("n3"));
}

#[test]
fn a_later_step_neither_saves_an_expectation_nor_fails_it() {
    let quorate = "- expect: { cluster: quorate, within: 1m }";
    assert_fails(&format!("{MAJORITY_OFF}\n{quorate}\n- do: heal"), LOST);
    assert_passes(&format!(
        "- fault: {{ node: n3, do: power-off }}
         {quorate}
         - fault: {{ node: [n1, n2], do: power-off }}
         - expect: {{ cluster: not-quorate }}"
    ));
}

#[test]
fn the_next_step_waits_until_the_cluster_has_settled() {
    let steps = "- fault: { node: n3, do: power-off }
                 - expect: { role: app, is: online, within: 5s }
                 - do: heal";
    let report = run(steps);
    assert_eq!(report.verdict, Verdict::Passed);
    let at = |kind| report.steps.iter().find(|it| it.step == kind).unwrap().at.0;
    let waited = (at(StepType::Do) - at(StepType::Fault)) / 1e3;
    assert!((20.0..30.0).contains(&waited), "{waited}");
}

#[test]
fn within_includes_the_action_of_its_step() {
    let step = |claim| {
        format!("- {{ do: migrate, role: web, to: n2, expect: {{ {claim}, is: online }} }}")
    };
    let late = step("role: web, node: n2, within: 5s");
    assert_eq!(run(&late).verdict, Verdict::Failed);
    for in_time in ["role: web, node: n2, within: 15s", "role: app, within: 1s"] {
        let report = run(&step(in_time));
        assert_eq!(report.verdict, Verdict::Passed);
        assert_eq!(report.steps.last().unwrap().warning, None);
    }
}

#[test]
fn always_is_watched_until_the_cluster_has_reacted_to_the_last_fault() {
    let always = "- expect: { role: app, is: online, always: true }";
    assert_fails(&format!("{always}\n{MAJORITY_OFF}"), "app is");
    assert_fails(&format!("{MAJORITY_OFF}\n{always}"), "app is");
    assert_passes(&format!("{always}\n- fault: {{ node: n3, do: power-off }}"));
}

#[test]
fn the_limit_of_failovers_counts_a_role_that_stays_down_or_returns_late() {
    let limit = "invariants: { limits: { failover-p99: 1m } }";
    let failover = "- fault: { resource: app/prog, do: fail, on: n1 }\n- run: 1m";
    assert_passes(&format!("{failover}\n{limit}"));
    assert_passes(&format!(
        "{failover}\n- {{ do: offline, role: fs, run: 5m }}\n{limit}"
    ));
    assert_fails(
        &format!("{failover}\n{MAJORITY_OFF}\n{limit}"),
        "stays down",
    );
    let stuck = "- { fault: { resource: fs/disk, do: stuck-io, on: n1, for: 2m }, run: 3m }";
    assert_fails(&format!("{failover}\n{stuck}\n{limit}"), "took up to 120");
}
