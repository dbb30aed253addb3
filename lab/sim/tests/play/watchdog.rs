//! What a run says of the watchdog of the cluster service.

use sim::{Options, play};

fn timeline(generation: &str) -> String {
    let text = format!(
        "lab: 2\nname: watchdog\nnetworks: {{ lan: {{ subnet: 10.1.1.0/24 }} }}
nodes: {{ 'n[1-3]': {{ networks: [lan] }} }}
cluster: {{ name: C1, address: 10.1.1.100, generation: {generation} }}
scenario:
  - run: 1m
  - fault: {{ node: n3, do: hang }}
  - run: 3m"
    );
    let checked = file::check("watchdog.lab.yaml", text.as_bytes());
    let report = play(&checked.lab.unwrap(), Options::new(1)).unwrap();
    format!("{:?}", report.log.events())
}

#[test]
fn a_bug_check_is_reported_with_its_code_and_not_as_a_loss_of_power() {
    let stopped = timeline("2016");
    assert!(
        stopped.contains("n3 stops with bug check 0x9E"),
        "{stopped}"
    );
    assert!(!stopped.contains("loses power"), "{stopped}");
    assert!(!timeline("2022").contains("bug check"));
}
