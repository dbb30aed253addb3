//! Only the time in which a role does not serve counts as its outage, under the incident that
//! caused it.

use why::{Class, LoggedOutage, Report};

use super::labs::{self, files_of};
use super::{report_of_files, rows::report};

const THERE_AND_BACK: [&str; 6] = [
    "1 [RCM] rcm::RcmApi::MoveGroup: (g, 2)",
    "2 [RCM] TransitionToState(g) Online-->OfflineCallIssued.",
    "5 [RCM] TransitionToState(g) OnlinePending-->Online.",
    "20 [RCM] rcm::RcmApi::MoveGroup: (g, 1)",
    "21 [RCM] TransitionToState(g) Online-->OfflineCallIssued.",
    "25 [RCM] TransitionToState(g) OnlinePending-->Online.",
];

fn outage(rows: &[&str]) -> LoggedOutage {
    report(rows).incidents[0].outages[0].clone()
}

#[test]
fn a_role_serves_between_two_moves() {
    let outage = outage(&THERE_AND_BACK);
    assert_eq!(outage.seconds, Some(7.0));
    assert!(outage.to_string().contains("2 times, for 7.0 s in all"));
}

#[test]
fn a_role_that_does_not_return_is_down_since_its_last_move() {
    let outage = outage(&THERE_AND_BACK[..5]);
    assert_eq!(outage.seconds, None);
    assert!(
        outage
            .to_string()
            .ends_with("after 2025-03-24 10:00:21.000.")
    );
}

#[test]
fn a_resource_serves_between_two_failures_but_not_between_two_attempts() {
    let outage = outage(&[
        "2 [RCM] TransitionToState(r) Online-->ProcessingFailure.",
        "4 [RCM] TransitionToState(r) OnlinePending-->Online.",
        "20 [RCM] TransitionToState(r) Online-->ProcessingFailure.",
        "23 ERR [RHS] Online for resource r failed.",
        "30 [RCM] TransitionToState(r) OnlinePending-->Online.",
    ]);
    assert_eq!((outage.periods.len(), outage.seconds), (2, Some(12.0)));
}

#[test]
fn a_role_that_is_not_back_comes_first_and_then_the_longest_outage() {
    let report = report(&[
        super::rows::LOST,
        "21 [RCM] rcm::RcmGroup::UpdateStateIfChanged: (a, Online --> Orphaned)",
        "21 [RCM] rcm::RcmGroup::UpdateStateIfChanged: (b, Online --> Orphaned)",
        "21 [RCM] rcm::RcmGroup::UpdateStateIfChanged: (c, Online --> Orphaned)",
        "25 [RCM] rcm::RcmGroup::UpdateStateIfChanged: (a, Pending --> Online)",
        "50 [RCM] rcm::RcmGroup::UpdateStateIfChanged: (b, Pending --> Online)",
    ]);
    let outages = report.incidents[0].outages.iter();
    assert_eq!(
        Vec::from_iter(outages.map(|it| (it.role.as_str(), it.seconds))),
        [("c", None), ("b", Some(30.0)), ("a", Some(5.0))]
    );
}

const LAB: &str = lab_of!(
    "n[1-5]",
    "  roles:
    app:
      PreferredOwners: [n1, n2, n3]
      resources:
        ip: { type: IP Address, address: 10.1.1.101 }
        name: { type: Network Name, name: APP, depends: ip }
"
);

/// Continues [`LAB`] with a disk for its role.
const DISK: &str = "        disk: { type: Physical Disk, lun: san/data }
        server: { type: File Server, depends: disk and name }
storage: { san: { kind: iscsi, luns: { data: 1GiB } } }
";

fn report_of_lab(lab: &str, steps: &str) -> Report {
    let files = files_of(&format!("{lab}scenario: [{{ run: 2m }}, {steps}]"), 1);
    report_of_files(&files)
}

fn outage_in_lab(steps: &str) -> LoggedOutage {
    report_of_lab(LAB, steps).incidents[0].outages[0].clone()
}

#[test]
fn a_role_of_several_resources_serves_between_a_restart_and_a_failover() {
    let step = "{ fault: { resource: app/ip, do: fail }, run: 40s }";
    let outage = outage_in_lab(&[step, step].join(", "));
    assert_eq!(outage.periods.len(), 2, "{outage}");
    assert!((2.0..3.0).contains(&outage.seconds.unwrap()), "{outage}");
}

#[test]
fn a_role_that_starts_only_in_part_after_a_move_has_not_served() {
    let outage = outage_in_lab(
        "{ fault: { resource: app/name, do: fail, entry: online, on: n2 } }, \
         { do: move, role: app, to: n2 }",
    );
    assert_eq!(outage.periods.len(), 1, "{outage}");
}

/// Steps that take the role down once, the class of their incident, and the seconds of downtime.
/// A lost node costs the 20 heartbeats of SameSubnetThreshold.
const EVENTS: [(&str, Class, std::ops::Range<f64>); 5] = [
    ("{ do: move, role: app, to: NEXT }", Class::None, 0.5..2.0),
    (
        "{ do: drain, node: OWNER }, { fault: { node: OWNER, do: reboot } }",
        Class::None,
        0.5..2.0,
    ),
    (
        "{ fault: { node: OWNER, do: reboot } }",
        Class::ServiceEnded,
        0.5..2.0,
    ),
    (
        "{ fault: { node: OWNER, do: power-off }, run: 30s }",
        Class::NodeLost,
        20.0..25.0,
    ),
    (
        "{ fault: { resource: app/ip, do: fail }, run: 6s }",
        Class::Resource,
        0.5..2.0,
    ),
];

/// Returns the class of the incident and the seconds of each period of `app`, in order of time.
fn periods_in_lab(lab: &str, steps: &str) -> Vec<(Class, f64)> {
    let mut all = Vec::new();
    for incident in report_of_lab(lab, steps).incidents {
        let outages = incident.outages.into_iter().filter(|it| it.role == "app");
        all.extend(
            outages
                .flat_map(|it| it.periods)
                .map(|it| (incident.class, it)),
        );
    }
    all.sort_by_key(|(_, it)| it.from);
    all.into_iter()
        .map(|(class, it)| (class, it.to.unwrap().since(it.from)))
        .collect()
}

#[test]
fn each_of_two_events_has_only_its_own_downtime() {
    let on = |step: &str, owner: u8| {
        step.replace("OWNER", &format!("n{owner}"))
            .replace("NEXT", &format!("n{}", owner + 1))
    };
    let pairs = EVENTS
        .iter()
        .flat_map(|a| EVENTS.iter().map(move |b| (a, b)));
    for (first, second) in test_depth::sample(7, pairs) {
        let owner = if first.1 == Class::Resource { 1 } else { 2 };
        let a = on(first.0, 1);
        let b = on(second.0, owner);
        for gap in [10, 40, 150] {
            let steps = format!("{a}, {{ run: {gap}s }}, {b}, {{ run: 2m }}");
            let found = periods_in_lab(LAB, &steps);
            assert_eq!(found.len(), 2, "{steps}: {found:?}");
            for ((class, seconds), event) in found.iter().zip([first, second]) {
                assert!(
                    *class == event.1 && event.2.contains(seconds),
                    "{steps}: {found:?}"
                );
            }
        }
    }
}

#[test]
fn a_move_is_not_charged_with_a_long_disk_failure_that_follows_it() {
    // The disk fails when its I/O has been held for 60 s, and is away for 70 s more.
    let found = periods_in_lab(
        &format!("{LAB}{DISK}"),
        "{ do: move, role: app, to: n2 }, { run: 40s }, \
         { fault: { lun: san/data, do: offline, for: 130s }, run: 140s }, \
         { do: online, role: app, run: 2m }",
    );
    assert!(
        matches!(
            found[..],
            [
                (Class::None, 0.5..2.0),
                (Class::Storage, 70.0..90.0),
                (Class::Threshold, 0.0..70.0)
            ]
        ),
        "{found:?}"
    );
}

#[test]
fn a_resource_that_fails_on_two_nodes_is_reported_with_both() {
    let step = "{ fault: { resource: app/ip, do: fail }, run: 40s }";
    let report = report_of_lab(LAB, &[step; 3].join(", "));
    let summary = &report.incidents[0].summary;
    assert!(summary.contains("online on n1 and n2"), "{summary}");
}

#[test]
fn a_restart_between_a_drain_and_a_failback_takes_nothing_down() {
    let found = periods_in_lab(
        LAB,
        "{ do: drain, node: n1 }, \
         { fault: { node: n1, do: reboot }, expect: { node: n1, is: paused, within: 10m } }, \
         { do: resume, node: n1, failback: true, run: 1m }",
    );
    assert!(
        matches!(found[..], [(Class::None, _), (Class::None, _)]),
        "{found:?}"
    );
}

#[test]
fn a_slow_start_after_a_drain_counts_to_its_end_although_another_role_is_back() {
    let report = report(&[
        "1 [RCM] rcm::RcmApi::MoveGroup: (fast, 2)",
        "1 [RCM] rcm::RcmApi::MoveGroup: (slow, 2)",
        "2 [RCM] TransitionToState(program) Online-->OfflineCallIssued.",
        "3 [RCM] Group move for fast has completed",
        "3 [RCM] Group move for slow has completed",
        "4 [RCM] TransitionToState(program) Offline-->OnlineCallIssued.",
        "94 [RCM] TransitionToState(program) OnlinePending-->Online.",
    ]);
    assert_eq!(
        report.incidents[0].outages[0].seconds,
        Some(92.0),
        "{report}"
    );
}

#[test]
fn the_logs_of_a_runs_report_show_that_a_role_is_back() {
    let steps = "{ run: 2m }, { fault: { node: n1, do: power-off }, run: 2m }";
    let mut session = labs::open(&format!("{LAB}scenario: [{steps}]"), 1);
    lab_player::prepare(&mut session);
    let world: &dyn lab_backend::Backend = session.world();
    let logs =
        lab_report::cluster_log::of_all(&world.plan, world.log.entries(), world.wall_start());
    let file = |(node, log): (String, String)| (format!("cluster-{node}.log"), log.into_bytes());
    let report = report_of_files(&Vec::from_iter(logs.into_iter().map(file)));
    let outage = report.incidents[0]
        .outages
        .iter()
        .find(|it| it.role == "app");
    assert!(
        (20.0..25.0).contains(&outage.unwrap().seconds.unwrap()),
        "{report}"
    );
    assert_eq!(
        Vec::from_iter(report.down.iter().map(|it| it.name.as_deref())),
        [Some("n1")]
    );
}

#[test]
fn a_move_in_events_has_the_downtime_from_offline_to_online() {
    let outage = outage(&[
        "1 n1 FailoverClustering 1641 role 'g' is moving from cluster node 'n1' to cluster node \
         'n2'",
        "2 n1 FailoverClustering 1204 successfully brought the clustered role 'g' offline",
        "9 n2 FailoverClustering 1201 successfully brought the clustered role 'g' online",
    ]);
    assert_eq!(outage.seconds, Some(7.0));
}

#[test]
fn a_move_in_events_is_an_incident_of_its_own_after_a_failure() {
    let report = report(&[
        "1 n1 FailoverClustering 1135 The node 'n2' was removed from the active list",
        "1801 n1 FailoverClustering 1641 role 'g' is moving from cluster node 'n1' to node 'n2'",
        "1802 n1 FailoverClustering 1204 successfully brought the clustered role 'g' offline",
        "1809 n2 FailoverClustering 1201 successfully brought the clustered role 'g' online",
    ]);
    let moved = &report.incidents[1];
    assert_eq!(
        (moved.class, moved.outages[0].seconds),
        (Class::None, Some(7.0)),
        "{report}"
    );
}
