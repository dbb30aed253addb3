//! Events come from their causes.

use std::collections::BTreeSet;

use lab_report::report::Verdict;

use super::spelling::{lab, verdict};

const DNS: &str = include_str!("../../../../../../topologies/dns-events.lab.yaml");
const JOIN: &str = include_str!("../../../../../../topologies/join-events.lab.yaml");
const NODE: &str = include_str!("../../../../../../topologies/node-events.lab.yaml");

#[test]
fn a_lab_fails_with_a_milder_fault() {
    let slow = "slow, latency: 1ms";
    let controls = [
        (DNS, "disable-updates", slow),
        (DNS, "fail-updates", slow),
        (DNS, "refuse-deletions", slow),
        (DNS, "refuse-pointers", slow),
        (DNS, "744h", "1h"),
        (JOIN, "wrong-secret", "stale"),
        (JOIN, "wrong-name", "stale"),
        (NODE, "corrupt-table", "corrupt-root"),
        (NODE, "fail-restore", slow),
    ];
    for (lab, fault, milder) in controls {
        assert_eq!(
            verdict(&lab.replace(fault, milder)),
            Verdict::Failed,
            "{fault}"
        );
    }
}

#[test]
fn a_narrower_fault_of_the_name_server_leaves_an_earlier_one_in_force() {
    let first = "do: disable-updates }\n";
    let both = format!("{first}  - fault: {{ directory: dns, do: refuse-deletions }}\n");
    assert!(DNS.contains(first));
    assert_eq!(verdict(&DNS.replace(first, &both)), Verdict::Passed);
}

#[test]
fn a_restore_cannot_fail_without_checkpoints() {
    let (head, _) = NODE.split_once("  - name: a file system").unwrap();
    for (resource, passes) in [("app/prog", true), ("files/disk", false)] {
        let lab = format!(
            "{head}  - fault: {{ resource: {resource}, do: fail-restore }}
  - {{ do: offline, resource: {resource} }}
  - {{ do: online, resource: {resource} }}
  - expect: {{ role: '*', is: online }}"
        );
        assert_eq!(verdict(&lab) == Verdict::Passed, passes, "{resource}");
    }
}

/// Three nodes with a shared volume, a disk and a guest that prefers n2. `guest` has further
/// settings of the guest's role.
pub(super) fn hosts(release: &str, guest: &str, steps: &str) -> String {
    format!(
        "lab: 6\nname: hosts\nnetworks: {{ lan: {{ subnet: 10.0.0.0/24 }} }}
nodes: {{ 'n[1-3]': {{ networks: [lan] }} }}
storage: {{ san: {{ kind: iscsi, luns: {{ d: 1GiB, v: 1GiB }} }} }}
cluster:
  name: C1
  release: '{release}'
  roles:
    vol:
      PreferredOwners: [n1]
      resources: {{ csv: {{ type: Cluster Shared Volume, lun: san/v }} }}
    fs: {{ PreferredOwners: [n1], resources: {{ disk: {{ type: Physical Disk, lun: san/d }} }} }}
    vm:
      PreferredOwners: [n2]
      {guest}
      resources: {{ vm: {{ type: Virtual Machine, volume: vol/csv }} }}
scenario:{steps}
"
    )
}

/// Plays a lab that must pass, and returns the ids of its events.
pub(super) fn logged(text: &str) -> BTreeSet<u16> {
    let report = sim::play(&lab(text), sim::Options::new(1)).unwrap();
    assert_eq!(report.verdict, Verdict::Passed, "{text}");
    report.log.events().iter().filter_map(|it| it.id).collect()
}

#[test]
fn a_disk_is_missing_only_at_online() {
    let cut = "\n  - fault: { lun: san/d, do: unreachable, from: n3 }
  - { do: move, role: fs, to: n3, try: true, expect: { event: 1034, node: n3, within: 3m } }";
    assert!(!logged(&hosts("2019", "", cut)).contains(&1035));
    let unreadable = "\n  - { do: set, resource: fs/disk, property: RestartAction, value: 0 }
  - fault: { lun: san/d, do: medium-error, blocks: [0, 9999] }
    expect: { role: fs, is: failed, within: 3m }";
    let events = logged(&hosts("2019", "", unreadable));
    assert!(events.is_disjoint(&[1034, 1035].into()), "{events:?}");
}

#[test]
fn a_joiner_logs_1652_only_for_members_that_it_does_not_reach() {
    for member in ["n1", "n2"] {
        let steps = format!(
            "\n  - {{ do: stop, node: n3 }}
  - fault: {{ partition: {{ between: [n3, {member}] }} }}
  - {{ do: start, node: n3, wait: false, expect: {{ event: 1652, node: n3, within: 30s }} }}
  - {{ do: heal, expect: {{ node: n3, is: up, within: 1m }} }}"
        );
        assert!(logged(&hosts("2022", "", &steps)).contains(&1652));
    }
    let stopped = "\n  - { do: stop, node: [n2, n3] }
  - { do: start, node: n3, run: 3m }
  - expect: { node: n3, is: up }";
    assert!(!logged(&hosts("2022", "", stopped)).contains(&1652));
}

#[test]
fn a_shared_volume_logs_a_pause_after_a_failure_and_not_after_a_plan() {
    let pauses = |step: &str| {
        let end = "expect: { role: vol, is: online, within: 5m }";
        let events = logged(&hosts(
            "2022",
            "",
            &format!("\n  - {{ {step}, run: 2m }}\n  - {end}"),
        ));
        !events.is_disjoint(&[5120, 5157].into())
    };
    for planned in [
        "do: move, role: vol",
        "do: drain, node: n1",
        "do: stop, node: n1",
    ] {
        assert!(!pauses(planned), "{planned}");
    }
    for failure in ["node: n1, do: power-off", "resource: vol/csv, do: fail"] {
        assert!(pauses(&format!("fault: {{ {failure} }}")), "{failure}");
    }
}
