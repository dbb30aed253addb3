//! The clock of expectations, packet loss, and the limits of clients.

use lab_report::report::Verdict::{self, Failed, Inconclusive, Passed};

use super::one_rule::CLIENT;

/// The guest `web` is then down for almost five minutes.
const LOSS: &str = "{ fault: { node: n1, do: power-off } }";
const QUORATE: &str = "{ expect: { cluster: quorate, within: 1m } }";
const RUNNING: &str = "{ expect: { vm: web, is: running, within: 1m } }";

/// Asserts the verdict and a part of the steps' remarks; an empty `remark` allows none.
#[track_caller]
fn ends(right: Verdict, steps: &str, remark: &str) {
    let report = super::run(steps);
    let remarks = report
        .steps
        .iter()
        .flat_map(|it| it.detail.iter().chain(&it.warning));
    let remarks = Vec::from_iter(remarks.cloned()).join("\n");
    assert_eq!(report.verdict, right, "{steps}\n{remarks}");
    let is_right = remarks.contains(remark) && remarks.is_empty() == remark.is_empty();
    assert!(is_right, "{steps}\n{remarks}");
}

#[test]
fn a_deadline_counts_from_the_fault_however_the_steps_are_nested() {
    for steps in [
        format!("- {LOSS}\n- {QUORATE}\n- {RUNNING}"),
        format!("- steps: [{LOSS}, {QUORATE}]\n- steps: [{RUNNING}, {{ run: 1s }}]"),
        format!("- parallel: [{LOSS}, {QUORATE}]\n- {RUNNING}"),
        format!("- parallel: [{LOSS}, {{ steps: [{QUORATE}, {RUNNING}] }}]"),
        format!("- {LOSS}\n- {QUORATE}\n- {{ backends: [local], run: 1s }}\n- {RUNNING}"),
        format!("- repeat: {{ times: 1, steps: [{LOSS}, {QUORATE}] }}\n- {RUNNING}"),
    ] {
        ends(Failed, &steps, "`within: 1m` counts from");
    }
}

#[test]
fn a_step_that_outlasts_its_deadline_says_when_it_came_true() {
    let report = super::run(&format!(
        "- {LOSS}\n- expect: {{ role: app, node: n2, within: 1m }}"
    ));
    let after = report.steps.last().unwrap().true_after.unwrap();
    assert!((20..25).contains(&after.duration().as_secs()), "{after:?}");
}

#[test]
fn an_expectation_below_nested_actions_has_one_deadline_for_all() {
    let moves = "steps: [{ do: migrate, role: web, to: n2 }, { do: migrate, role: web, to: n1 }]";
    let back = |time| format!("expect: {{ role: web, node: n1, within: {time} }}");
    ends(
        Failed,
        &format!("- {{ {moves}, {} }}", back("15s")),
        "start of the step",
    );
    ends(Passed, &format!("- {{ {moves}, {} }}", back("30s")), "");
    ends(Passed, &format!("- {{ {}, {moves} }}", back("15s")), "");
}

#[test]
fn a_wait_restarts_the_clock() {
    for wait in [
        "run: 250s",
        "{ expect: { cluster: quorate }, then: { run: 0s } }",
        "{ when: { role: web, node: changed, within: 5m }, expect: { cluster: quorate } }",
    ] {
        ends(Passed, &format!("- {LOSS}\n- {wait}\n- {RUNNING}"), "");
    }
}

#[test]
fn a_wait_in_another_branch_does_not() {
    let own = format!("{{ steps: [{LOSS}, {QUORATE}, {RUNNING}] }}");
    ends(
        Failed,
        &format!("- parallel: [{own}, {{ run: 280s }}]"),
        "the `fault` in",
    );
}

#[test]
fn a_deadline_includes_the_action_before_its_step() {
    let steps = |time| {
        format!(
            "- {{ do: migrate, role: web, to: n2 }}
         - expect: {{ role: web, node: n2, within: {time} }}"
        )
    };
    ends(Failed, &steps("5s"), "the `do` in");
    ends(Passed, &steps("15s"), "");
}

#[test]
fn expectations_in_a_row_are_watched_together() {
    let after = |claim| format!("- {LOSS}\n- {QUORATE}\n- expect: {{ {claim} }}{CLIENT}");
    ends(Passed, &after("node: n1, is: isolated, within: 1m"), "");
    ends(
        Failed,
        &after("role: fs, is: online, for: 1m"),
        "begins together",
    );
    ends(
        Failed,
        &after("workload: c, pause: { at-most: 5s }, always: true"),
        "without an answer",
    );
    let twice = super::run(&"- expect: { cluster: quorate, for: 5m }\n".repeat(2));
    assert!(twice.elapsed.duration().as_secs() < 500);
}

#[test]
fn an_expectation_without_a_time_follows_those_before_it() {
    let steps = "- fault: { node: n3, do: crash }
        - expect: { node: n3, is: up, within: 5m }
        - expect: { node: all, is: up }";
    ends(Passed, steps, "");
}

#[test]
fn once_sees_what_the_action_before_it_does_but_not_the_state_before_that() {
    let after = |claim| format!("- {{ do: offline, role: fs }}\n- expect: {{ role: fs, {claim} }}");
    ends(Passed, &after("is: pending"), "");
    ends(Failed, &after("is: online, once: true"), "fs is Offline");
}

#[test]
fn for_and_always_cover_the_action_beside_them() {
    for time in ["for: 1ms", "always: true"] {
        let online = |role| format!("expect: {{ role: {role}, is: online, {time} }}");
        let beside = |role| format!("- {{ do: move, role: fs, {} }}", online(role));
        ends(Failed, &beside("fs"), "make it the next step");
        ends(Passed, &beside("app"), "");
        ends(
            Passed,
            &format!("- {{ do: move, role: fs }}\n- {}", online("fs")),
            "",
        );
    }
}

#[test]
fn nothing_settles_under_heavy_loss() {
    let steps = |way, loss, time| {
        format!(
            "- fault: {{ {way}, impair: {{ loss: {loss}% }} }}
         - expect: {{ node: all, is: up{time} }}"
        )
    };
    let lan = |loss, time| steps("network: lan", loss, time);
    ends(Inconclusive, &lan(40, ""), "`for: 1h`");
    ends(Inconclusive, &lan(40, ", within: 1m"), "`for: 1h`");
    ends(Inconclusive, &lan(40, ", always: true"), "`run: 1h`");
    ends(Failed, &lan(60, ", for: 1h"), " is ");
    ends(Passed, &lan(5, ""), "");
    ends(Passed, &(steps("nic: cli/lan", 60, "") + CLIENT), "");
}

#[test]
fn a_failed_limit_reports_the_whole_outage_and_its_cause() {
    let limit = "expect: { workload: c, pause: { at-most: 10s } }";
    let steps =
        |more| format!("- {{ fault: {{ nic: cli/lan, do: down{more} }}, {limit} }}{CLIENT}");
    ends(Failed, &steps(", for: 5m"), "for 300.");
    let pause = "fault: { path: { array: san }, do: drop, for: 30s }";
    ends(
        Failed,
        &format!("- {{ {pause}, {limit} }}{CLIENT}"),
        "held I/O",
    );
    ends(
        Failed,
        &steps(""),
        "had not ended; it could not reach the server",
    );
}

#[test]
fn an_outage_that_no_limit_covers_gets_a_warning() {
    let limit = |time| format!("expect: {{ workload: c, pause: {{ at-most: {time} }} }}");
    let steps = |last: &str| {
        format!(
            "- {{ do: move, role: app, {} }}
         - {{ fault: {{ node: n1, do: power-off }}, {last} }}{CLIENT}",
            limit("10s")
        )
    };
    ends(
        Passed,
        &steps("expect: { cluster: quorate }"),
        "no limit covers",
    );
    ends(Passed, &steps(&limit("2m")), "");
}

#[test]
fn a_role_that_waits_for_its_rebooted_node_gets_a_warning() {
    let reboot = "- { fault: { node: n1, do: reboot }, expect: { role: app, is: online } }";
    let pin = "- { do: own, resource: app/prog, node: [n2, n3], remove: true }";
    ends(Passed, reboot, "");
    ends(Passed, &format!("{pin}\n{reboot}"), "not by a failover");
}
