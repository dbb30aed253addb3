//! What a run says of the watchdogs of the cluster service and of its resource hosts.

use sim::{Options, play};

const HANG: &str = "node: n3, do: hang";

fn timeline(generation: &str, fault: &str) -> String {
    let text = format!(
        "lab: 2\nname: watchdog\nnetworks: {{ lan: {{ subnet: 10.1.1.0/24 }} }}
nodes: {{ 'n[1-3]': {{ networks: [lan] }} }}
cluster: {{ name: C1, address: 10.1.1.100, generation: {generation} }}
scenario:
  - run: 1m
  - fault: {{ {fault} }}
  - run: 30m"
    );
    let checked = file::check("watchdog.lab.yaml", text.as_bytes());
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
