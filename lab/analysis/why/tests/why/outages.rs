//! Only the time in which a role does not serve counts as its outage.

use why::Outage;

use super::{labs::files_of, report_of_files, rows::report};

const THERE_AND_BACK: [&str; 6] = [
    "1 [RCM] rcm::RcmApi::MoveGroup: (g, 2)",
    "2 [RCM] TransitionToState(g) Online-->OfflineCallIssued.",
    "5 [RCM] TransitionToState(g) OnlinePending-->Online.",
    "20 [RCM] rcm::RcmApi::MoveGroup: (g, 1)",
    "21 [RCM] TransitionToState(g) Online-->OfflineCallIssued.",
    "25 [RCM] TransitionToState(g) OnlinePending-->Online.",
];

fn outage(rows: &[&str]) -> Outage {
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

fn outage_in_lab(steps: &str) -> Outage {
    let lab = "lab: 5
name: twice
networks: { lan: { subnet: 10.1.1.0/24 } }
nodes: { 'n[1-3]': { networks: [lan] } }
cluster:
  name: CLU1
  address: 10.1.1.100
  roles:
    app:
      PreferredOwners: [n1]
      resources:
        ip: { type: IP Address, address: 10.1.1.101 }
        name: { type: Network Name, name: APP, depends: ip }
";
    let files = files_of(&format!("{lab}scenario: [{{ run: 2m }}, {steps}]"), 1);
    report_of_files(&files).incidents[0].outages[0].clone()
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
