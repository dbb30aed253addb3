//! Expectations about the settled cluster, clients and times.

use lab_report::report::Verdict::{self, Failed, Inconclusive, Passed};

pub(super) const CLIENT: &str = "\nworkload: [{ name: c, kind: connect, from: cli, target: fs }]";

#[track_caller]
fn ends(right: Verdict, steps: &str) {
    let report = super::run(steps);
    let details: Vec<_> = report.steps.iter().flat_map(|it| &it.detail).collect();
    assert_eq!(report.verdict, right, "{steps}\n{details:?}");
}

#[test]
fn a_state_counts_once_settled_whatever_the_order() {
    let fault = "fault: { node: n1, do: power-off }";
    let expect = "expect: { role: app, node: n2 }";
    ends(
        Passed,
        &format!("- parallel: [{{ {fault} }}, {{ {expect} }}]"),
    );
    ends(
        Passed,
        &format!("- parallel: [{{ {expect} }}, {{ {fault} }}]"),
    );
    ends(
        Failed,
        &format!("- {{ {fault}, expect: {{ votes: {{ have: 3 }} }} }}"),
    );
    ends(
        Inconclusive,
        &format!("- {{ {fault}, expect: {{ cluster: quorate, for: 1s }} }}"),
    );
}

#[test]
fn a_passing_state_implies_once() {
    let step =
        |more| format!("- {{ do: move, role: fs, expect: {{ role: fs, is: pending{more} }} }}");
    ends(Passed, &step(""));
    ends(Failed, &step(", once: false"));
}

#[test]
fn a_patching_round_keeps_quorum_and_guests() {
    ends(
        Passed,
        "- expect: [{ cluster: quorate, always: true }, { role: web, is: online, always: true }]
         - { do: offline, role: db }
         - for-each: { node: 'n*', steps: [{ do: drain, node: each }, \
             { fault: { node: each, do: reboot }, expect: { node: each, is: paused } }, \
             { do: resume, node: each }] }
         - expect: { vm: 'w*', boots: 1 }",
    );
}

#[test]
fn a_client_limit_covers_its_step_or_all_so_far_or_the_whole_run() {
    let limit = "expect: { workload: c, pause: { at-most: 10s } }";
    let crash = "- { fault: { node: n1, do: power-off }, expect: { role: fs, is: online } }";
    ends(
        Passed,
        &format!("{crash}\n- {{ do: move, role: fs, {limit} }}{CLIENT}"),
    );
    ends(Failed, &format!("{crash}\n- {limit}{CLIENT}"));
    ends(Failed, &format!("- {limit}\n{crash}{CLIENT}"));
}

#[test]
fn a_client_meets_the_loss_on_its_own_adapter() {
    for (right, loss) in [(Passed, 1), (Failed, 90)] {
        ends(
            right,
            &format!(
                "- {{ fault: {{ nic: cli/lan, impair: {{ loss: {loss}% }}, for: 5m }}, \
                 expect: {{ workload: c, pause: {{ at-most: 10s }} }} }}{CLIENT}"
            ),
        );
    }
}

#[test]
fn the_boot_time_is_a_setting() {
    let step = "- { fault: { node: n3, do: crash }, expect: { node: n3, is: up, within: 1m } }";
    ends(Failed, step);
    ends(Passed, &format!("{step}\ntimes: {{ boot: 40s }}"));
}

#[test]
fn settling_does_not_wait_for_the_nodes_that_a_timed_partition_cuts_off() {
    ends(
        Passed,
        "- { do: heal, run: 10s }
         - { fault: { partition: { between: [[n1, n2], n3] }, for: 100s }, \
             expect: { cluster: not-quorate, where: n3 } }",
    );
}

#[test]
fn a_node_that_is_cut_off_does_not_make_the_others_down() {
    ends(
        Passed,
        "- { fault: { nic: n3/lan, do: down }, expect: { node: [n1, n2], is: up, for: 1m } }",
    );
}

#[test]
fn quorum_for_a_time_may_begin_in_a_regroup() {
    let steps = |fault| {
        format!(
            "- {{ fault: {{ node: [n2, n3], do: {fault} }} }}
         - expect: {{ cluster: quorate, for: 30s }}"
        )
    };
    ends(Passed, &steps("stop-service"));
    ends(Failed, &steps("kill-service"));
}
