//! The events of the shipped labs come from their faults.

use lab_report::report::Verdict;

use super::spelling::verdict;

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
