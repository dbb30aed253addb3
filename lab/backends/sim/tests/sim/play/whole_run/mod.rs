//! A verdict rests on what clients got, for as long as the cluster reacts to a fault.

mod effects;
mod one_clock;
mod one_rule;
mod polled;
mod serving;
mod settling;

use lab_report::report::{RunReport, Verdict};
use sim::{Options, play};

/// Every role is online on n1, and the cluster has been quiet for a minute.
const LAB: &str = "lab: 6
name: whole-run
networks: { lan: { subnet: 10.10.1.0/24 } }
nodes: { 'n[1-3]': { networks: [lan] }, cli: { kind: client, networks: [lan] } }
storage:
  san: { kind: iscsi, luns: { data: 1GiB, vms: 1GiB } }
cluster:
  name: CLU1
  address: 10.10.1.100
  roles:
    app:
      PreferredOwners: [n1, n2]
      resources: { prog: { type: generic-application, command: demo } }
    fs:
      PreferredOwners: [n1, n2]
      resources:
        disk: { type: physical-disk, lun: san/data }
        ip: { type: ip-address, address: 10.10.1.101 }
        name: { type: network-name, name: FS1, depends: ip }
        data: { type: file-share, path: /data, depends: name and disk }
    db:
      resources: { ag: { type: SQL Server Availability Group, replicas: { n1: {}, n2: {} } } }
    vol:
      PreferredOwners: [n1, n2]
      resources: { csv: { type: cluster-shared-volume, lun: san/vms } }
    web:
      PreferredOwners: [n1, n2]
      resources: { vm: { type: virtual-machine, volume: vol/csv, migration-time: 10s } }
scenario:
  - run: 90s
  - expect: { role: [app, fs, db, vol, web], is: online, node: n1 }
";

/// Plays these steps, each on a line of its own, and any further keys of the file after them.
fn run(steps: &str) -> RunReport {
    play(&lab(steps), Options::new(1)).unwrap()
}

fn lab(steps: &str) -> lab_file::model::Lab {
    let line = |it: &str| match it.trim_start() {
        step if step.starts_with('-') => format!("  {step}\n"),
        key => format!("{key}\n"),
    };
    let steps: String = steps.lines().map(line).collect();
    let text = format!("{LAB}{steps}");
    let checked = lab_file::check("whole-run.lab.yaml", text.as_bytes());
    let found = lab_file::render::render(&checked, false);
    checked.lab.expect(&found)
}

/// Asserts the verdict, and a part of the reason for it.
#[track_caller]
fn assert_ends(steps: &str, verdict: Verdict, reason: &str) {
    let report = run(steps);
    let details = report.steps.iter().filter_map(|it| it.detail.as_deref());
    let violations = report.violations.iter().map(|it| it.what.as_str());
    let reasons = details.chain(violations).collect::<Vec<_>>().join("\n");
    let context = format!("{steps}\n{reasons}");
    assert_eq!(report.verdict, verdict, "{context}");
    assert!(reasons.contains(reason), "{context}");
}

#[track_caller]
fn assert_passes(steps: &str) {
    assert_ends(steps, Verdict::Passed, "");
}

#[track_caller]
fn assert_fails(steps: &str, reason: &str) {
    assert_ends(steps, Verdict::Failed, reason);
}
