//! What a run says of the watchdogs of the cluster service and of its resource hosts.

use lab_report::report::Verdict;
use sim::{Options, play};

const HANG: &str = "node: n3, do: hang";

fn timeline(generation: &str, fault: &str) -> String {
    let text = format!(
        "lab: 6\nname: watchdog\nnetworks: {{ lan: {{ subnet: 10.1.1.0/24 }} }}
nodes: {{ 'n[1-3]': {{ networks: [lan] }} }}
cluster: {{ name: C1, address: 10.1.1.100, generation: {generation} }}
scenario:
  - run: 1m
  - fault: {{ {fault} }}
  - run: 30m"
    );
    let checked = lab_file::check("watchdog.lab.yaml", text.as_bytes());
    let report = play(&checked.lab.unwrap(), Options::new(1)).unwrap();
    format!("{:?}", report.log.events())
}

#[test]
fn a_bug_check_is_reported_with_its_code_and_not_as_a_loss_of_power() {
    let stopped = timeline("2016", HANG);
    assert!(
        stopped.contains("n3 stops with bug check 0x9E"),
        "{stopped}"
    );
    assert!(!stopped.contains("loses power"), "{stopped}");
    assert!(!timeline("2022", HANG).contains("bug check"));
}

#[test]
fn a_host_that_cannot_be_ended_causes_the_bug_check_from_2008() {
    let stuck = "resource: Cluster Group/Cluster Name, do: stuck-io, on: all";
    assert!(timeline("2008", stuck).contains("stops with bug check 0x9E"));
    assert!(!timeline("2003", stuck).contains("bug check"));
}

#[test]
fn the_disk_driver_defends_the_witness_while_the_service_hangs() {
    let text = "lab: 6
name: hung-holder-defends-the-witness
networks:
  lan: { subnet: 10.0.0.0/24 }
nodes:
  n[1-2]: { networks: [lan] }
storage: { san: { kind: iscsi, luns: { vote: 512MiB } } }
cluster: { name: CLU1, address: 10.0.0.100, witness: { disk: san/vote } }
scenario:
  - expect: { node: all, is: up, within: 2m }
  - run: 10s
  - { do: move, role: Cluster Group, to: n1 }
  - run: 10s
  - fault: { node: n1, do: hang }
  - fault: { partition: { between: [n1, n2] } }
  - expect: { event: 1177, node: n2, within: 90s }";
    let checked = lab_file::check("hung.lab.yaml", text.as_bytes());
    let report = play(&checked.lab.unwrap(), Options::new(1)).unwrap();
    assert_eq!(report.verdict, Verdict::Passed);
}
