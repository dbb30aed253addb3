//! What is left after a failure and an administrator's work, from a lab's logs and its lab file.

use why::{DownKind, Report, StepOutcome};

use super::labs::files_of;
use super::replays::replayed;

const CLUSTER: &str = lab_of!(
    "n[1-2]",
    r"  witness: { share: '\\files\witness' }
  roles:
    old: { resources: { tool: { type: Generic Application, command: sleep 9999 } } }
    orders:
      PreferredOwners: [n1]
      resources:
        ag:
          type: SQL Server Availability Group
          replicas: { n1: { commit: synchronous }, n2: { commit: asynchronous } }
"
);

fn explain(lab: &str, steps: &[&str]) -> Report {
    let played = format!("{lab}scenario: [{{ run: 2m }}, {}]", steps.join(", "));
    let mut files = files_of(&played, 1);
    files.push(("lan.lab.yaml".to_owned(), lab.into()));
    replayed(&files)
}

fn down(report: &Report) -> Vec<(DownKind, Option<&str>)> {
    report
        .down
        .iter()
        .map(|it| (it.kind, it.name.as_deref()))
        .collect()
}

#[test]
fn a_late_forced_failover_ends_the_outage_and_leaves_the_old_primary_suspended() {
    let steps = [
        "{ fault: { node: n1, do: power-off }, run: 10m }",
        "{ do: failover, role: orders, to: n2, allow-data-loss: true }",
        "{ fault: { node: n1, do: power-on }, run: 5m }",
        "{ do: resume-replica, role: orders, node: n1 }, { run: 1m }",
    ];
    let report = explain(CLUSTER, &steps[..3]);
    assert_eq!(
        down(&report),
        [(DownKind::SuspendedReplica, Some("orders"))]
    );
    assert_eq!(
        report.recovery.steps[0].trial,
        StepOutcome::Worked,
        "{report}"
    );
    let [incident] = &report.incidents[..] else {
        panic!("{report}")
    };
    let details = incident.details.join("\n");
    assert!(details.contains("has lost acknowledged writes"), "{report}");
    assert_eq!(down(&explain(CLUSTER, &steps)), []);
}

#[test]
fn the_core_group_serves_without_its_witness() {
    let report = explain(
        CLUSTER,
        &[
            "{ fault: { witness: all, do: unreachable }, run: 10m }",
            "{ fault: { node: n2, do: power-off }, run: 5m }",
        ],
    );
    assert_eq!(
        down(&report),
        [(DownKind::Node, Some("n2")), (DownKind::Witness, None)]
    );
    let steps = &report.recovery.steps[1..];
    assert!(
        steps.iter().all(|it| it.trial == StepOutcome::Worked),
        "{report}"
    );
    for incident in &report.incidents {
        let is_short = |it: &why::LoggedOutage| it.seconds.is_some_and(|it| it < 30.0);
        assert!(incident.outages.iter().all(is_short), "{report}");
        assert!(incident.replays[0].differences.is_empty(), "{report}");
    }
}

#[test]
fn a_role_that_was_stopped_in_order_comes_last_and_has_a_step_of_its_own() {
    let report = explain(
        CLUSTER,
        &[
            "{ do: offline, role: old }, { run: 10m }",
            "{ fault: { node: n2, do: power-off, for: 1m }, run: 5m }",
        ],
    );
    assert_eq!(report.down[0].incident, Some(2), "{report}");
    let [_look, start] = &report.recovery.steps[..] else {
        panic!("{report}")
    };
    assert!(start.text.contains("stopped on purpose"), "{report}");
}

#[test]
fn a_virtual_machine_that_is_moved_on_request_gets_no_outage() {
    let lab = lab_of!(
        "n[1-2]",
        "  roles: { guest: { resources: { vm: { type: Virtual Machine } } } }\n"
    );
    let report = explain(lab, &["{ do: move, role: guest }, { run: 1m }"]);
    assert!(
        report.incidents[0].summary.contains("guest moved"),
        "{report}"
    );
    assert!(report.incidents[0].outages.is_empty(), "{report}");
}

#[test]
fn a_node_that_was_left_paused_is_resumed_for_the_roles_of_a_lost_one() {
    let steps = [
        "{ do: drain, node: n2 }, { run: 10m }",
        "{ fault: { node: n1, do: power-off }, run: 5m }",
    ];
    let report = explain(CLUSTER, &steps);
    let mut all = report.recovery.steps.iter();
    let resume = all.find(|it| it.commands[0] == "Resume-ClusterNode -Name 'n2'");
    assert!(resume.is_some_and(|it| it.is_alternative), "{report}");
    let forced = report.recovery.steps.last().unwrap();
    assert_eq!(forced.trial, StepOutcome::Worked, "{report}");
    let replay = &report.incidents[0].replays[0];
    assert!(replay.differences.is_empty(), "{report}");
    assert!(
        replay.remedies.iter().any(|it| it.text.contains("paused")),
        "{report}"
    );

    let resumed = [steps[0], "{ do: resume, node: n2 }", steps[1]];
    let report = explain(CLUSTER, &resumed);
    assert!(!report.to_string().contains("paused"), "{report}");
}

#[test]
fn the_copy_keeps_its_quorum_if_the_cluster_did() {
    let lab = CLUSTER
        .replace("n[1-2]", "n[1-3]")
        .replace("n2: {", "n3: {");
    let steps = [
        "{ fault: { witness: all, do: unreachable }, run: 5m }",
        "{ fault: { node: n2, do: stop-service }, run: 5m }",
        "{ fault: { node: n1, do: stop-service }, run: 5m }",
    ];
    for steps in [&steps[..], &steps[1..]] {
        let report = explain(&lab, steps);
        let forced = report.recovery.steps.last().unwrap();
        assert!(forced.text.contains("force a failover to n3"), "{report}");
        assert_eq!(forced.trial, StepOutcome::Worked, "{report}");
    }
}

#[test]
fn a_quarantined_node_is_not_charged_with_the_loss_that_it_watches() {
    let lab = lab_of!(
        "n[1-4]",
        "  roles: { app: { resources: { prog: { type: Generic Application, command: app } } } }\n"
    );
    let crash = "{ fault: { node: n4, do: crash }, run: 5m }";
    let loss = "{ fault: { node: owner-of(app), do: power-off }, run: 5m }";
    let report = explain(lab, &[crash, crash, crash, loss]);
    assert!(down(&report).contains(&(DownKind::QuarantinedNode, Some("n4"))));
    let outages = report.incidents.iter().flat_map(|it| &it.outages);
    let seconds = Vec::from_iter(outages.filter(|it| it.role == "app").map(|it| it.seconds));
    assert!(matches!(seconds[..], [Some(21.0..27.0)]), "{report}");
    assert!(!report.incidents[0].outages.is_empty(), "{report}");
}

#[test]
fn the_log_of_the_node_that_takes_a_failed_witness_over_has_one_incident() {
    let loss = "{ fault: { witness: all, do: unreachable }, run: 5m }";
    let lab = format!("{CLUSTER}scenario: [{{ run: 2m }}, {loss}]");
    let report = replayed(&files_of(&lab, 1)[1..]);
    assert_eq!(report.incidents.len(), 1, "{report}");
}
