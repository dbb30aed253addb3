//! Expectations that hold until a fault, and must not hold after it.

use lab_report::report::Verdict;

use crate::evidence::{assert_ends, run};

const STEADY: &str = "workload: pings, pause: { at-most: 3s }";

/// An expectation, the step that makes it false, and what is found then.
#[rustfmt::skip]
const MADE_FALSE: &[(&str, &str, &str)] = &[
    // Clients, witnesses, controllers and arrays are machines on networks.
    (STEADY, "fault: { node: cli, do: power-off }, run: 5s", "without an answer"),
    (STEADY, "fault: { node: cli, do: pause }, run: 5s", "without an answer"),
    (STEADY, "fault: { nic: cli/lan, impair: { loss: 100% } }, run: 5s", "without an answer"),
    ("witness: online", "fault: { node: nas, do: pause }", "Failed"),
    ("witness: online", "fault: { nic: nas/lan, impair: { loss: 100% } }", "Failed"),
    ("dns: APP, resolves: 10.5.1.101", "fault: { node: dc, do: power-off }", "does not resolve"),
    ("group: app, is: online",
     "fault: { network: iscsi, impair: { loss: 100% } }", "waits for san/data"),
    // The outage that has just begun counts.
    (STEADY, "fault: { node: n1, do: power-off }", "without an answer"),
    // A frozen node has no opinion, and that of a thawed one is out of date.
    ("node: n2, is: up, where: n3", "fault: { node: n3, do: pause }", "n3 is frozen"),
    ("volume: store/csv, is: direct, node: n3", "fault: { node: n3, do: pause }", "n3 is frozen"),
    ("vm: web/vm, is: running", "fault: { node: n3, do: pause }", "is frozen"),
    ("node: n3, is: up", "fault: { node: n3, do: pause, for: 30s }, run: 30s", "n3 is down"),
    ("cluster: quorate, where: n3", "fault: { node: n3, do: pause, for: 30s }, run: 30s", "quorum"),
    ("node: n3, vote: 1", "fault: { node: n3, do: power-off }, run: 1m", "n3 has no vote"),
    // Networks without heartbeats.
    ("network: iscsi, is: up", "fault: { network: iscsi, do: down }", "Down"),
    ("network: iscsi, is: up",
     "fault: { link: [n1, n2], networks: iscsi, do: down }", "Partitioned"),
    ("nic: n2/iscsi, is: up", "fault: { nic: n2/iscsi, do: down }", "Failed"),
    // Every part of a list counts, and what was deleted is in no state.
    ("group: [app, Cluster Group], is: online",
     "do: offline, group: Cluster Group, run: 9s", "Group"),
    ("vm: idle/vm, is: off",
     "do: delete, group: idle, with-resources: true, run: 9s", "no resource"),
    ("group: [app, idle], failovers: 0",
     "do: delete, group: idle, with-resources: true, run: 9s", "idle"),
];

#[test]
fn each_expectation_holds_before_its_step_and_fails_after_it() {
    for (claim, step, found) in MADE_FALSE {
        // A client's limit waits for the end of an outage; the others are asked right away.
        let time = if *claim == STEADY { "" } else { ", for: 1ms" };
        let expect = format!("expect: {{ {claim}{time} }}");
        assert_ends(&run(&[&expect]), Verdict::Passed, "");
        let run = run(&[&format!("{{ {step} }}"), &expect]);
        assert_ends(&run, Verdict::Failed, found);
    }
}

#[test]
fn an_outage_that_is_open_at_the_check_is_followed_to_its_end() {
    let cut = |time| {
        let fault = format!("fault: {{ nic: cli/lan, do: down{time} }}");
        run(&[
            &fault,
            "expect: { workload: pings, pause: { at-most: 10m } }",
        ])
    };
    assert_ends(&cut(", for: 1m"), Verdict::Passed, "");
    assert_ends(&cut(""), Verdict::Failed, "had not ended");
}

#[test]
fn faults_that_begin_together_compare_owners_with_those_before_the_first() {
    let faults = "parallel: [{ fault: { node: [n1, n2], do: power-off } }, \
                  { fault: { node: n3, do: crash } }, { fault: { node: n2, do: power-on } }]";
    let run = run(&[faults, "expect: { group: app, node: changed, within: 10m }"]);
    assert_ends(&run, Verdict::Passed, "");
}
