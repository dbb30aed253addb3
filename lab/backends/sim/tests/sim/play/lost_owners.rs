//! Overlaps with a lost owner: findings without the wait, and none with it.

use lab_backend::checkers::Reason;
use lab_report::report::{RunReport, Verdict};
use sim::{Options, play};

const WAIT: &str = "regroup: { wait-for-lost-owner: true }";
const PROGRAM: &str = "type: generic-application, command: demo";
const REPLICAS: &str = "type: sql-server-availability-group, LeaseTimeout: 60000, \
                        replicas: { n3: {}, n1: {} }";
/// n3 misses the update that shortens the detection, and so ends long after it was replaced.
const CUT_OFF: &str = "
  - { do: set, property: DatabaseReadWriteMode, value: 1 }
  - run: 10s
  - fault: { link: [n3, [n1, n2]], do: down }
  - { do: set, property: SameSubnetThreshold, value: 5 }";
const KILLED: &str = "
  - run: 30s
  - fault: { node: n3, do: kill-service }";

fn run(cluster: &str, resource: &str, steps: &str) -> RunReport {
    let text = format!(
        "lab: 6\nname: lost\nnetworks: {{ lan: {{ subnet: 10.1.1.0/24 }} }}
nodes: {{ 'n[1-3]': {{ networks: [lan] }} }}
cluster:
  name: C1
  address: 10.1.1.100
  {cluster}
  roles: {{ app: {{ PreferredOwners: [n3], resources: {{ main: {{ {resource} }} }} }} }}
scenario:
  - expect: {{ role: app, is: online, node: n3, within: 2m }}{steps}
  - run: 3m
  - expect: {{ role: app, is: online }}"
    );
    let checked = lab_file::check("lost.lab.yaml", text.as_bytes());
    let problems = lab_file::render::render(&checked, false);
    let lab = checked.lab.unwrap_or_else(|| panic!("{problems}"));
    play(&lab, Options::new(1)).unwrap()
}

#[test]
fn an_overlap_within_the_deadlines_of_a_lost_owner_is_a_finding() {
    let report = run("", PROGRAM, CUT_OFF);
    assert_eq!(report.verdict, Verdict::Passed, "{:?}", report.violations);
    let finding = &report.findings[0];
    assert_eq!((finding.reason, &*finding.node), (Reason::LostOwner, "n3"));
    assert!(finding.took.0 > 5_000.0, "{finding:?}");
    assert_eq!(finding.settings["SameSubnetThreshold"], "20");
}

#[test]
fn a_finding_fails_a_lab_that_expects_one_owner() {
    let one = "\n  - expect: { role: app, owners: { at-most: 1 }, always: true }";
    for (resource, steps) in [(PROGRAM, CUT_OFF), (REPLICAS, KILLED)] {
        let report = run("", resource, &format!("{one}{steps}"));
        assert_eq!(report.verdict, Verdict::Failed, "{resource}");
    }
}

#[test]
fn survivors_wait_by_the_settings_that_the_lost_owner_still_has() {
    let report = run(WAIT, PROGRAM, CUT_OFF);
    assert_eq!(report.verdict, Verdict::Passed, "{:?}", report.violations);
    assert!(report.findings.is_empty(), "{:?}", report.findings);
}

#[test]
fn a_long_lease_is_a_finding() {
    let report = run("", REPLICAS, KILLED);
    assert_eq!(report.verdict, Verdict::Passed, "{:?}", report.violations);
    assert_eq!(report.findings[0].reason, Reason::Lease);
    assert_eq!(report.findings[0].settings["LeaseTimeout"], "1m");
}
