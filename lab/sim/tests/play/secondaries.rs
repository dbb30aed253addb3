//! A secondary of an availability group knows only its own node and the replicas that it reaches.

use play::report::Verdict;
use sim::{Options, play};

fn passed(scenario: &str) {
    let text = format!(
        "lab: 2\nname: secondaries\nnetworks: {{ lan: {{ subnet: 10.1.1.0/24 }} }}
nodes: {{ 'n[1-3]': {{ networks: [lan] }} }}
cluster: {{ name: C1, address: 10.1.1.100, heartbeat: {{ same-subnet: {{ missed: 15 }} }},
  groups: {{ orders: {{ owners: {{ preferred: [n1] }}, resources: {{
    ag: {{ type: SQL Server Availability Group, replicas: {{ n1: {{}}, n2: {{}} }} }} }} }} }} }}
scenario:
  - expect: {{ group: orders, is: online, node: n1, within: 2m }}
  - run: 20s{scenario}
  - run: 2m"
    );
    let checked = file::check("secondaries.lab.yaml", text.as_bytes());
    let report = play(&checked.lab.unwrap(), Options::new(1)).unwrap();
    assert_eq!(report.verdict, Verdict::Passed, "{:?}", report.violations);
}

#[test]
fn a_secondary_does_not_know_at_once_that_its_primary_has_lost_power() {
    passed(
        "
  - fault: { node: n1, do: power-off }
  - run: 5s
  - expect: { replica: orders/ag, node: n2, role: secondary, within: 1s }
  - expect: { replica: orders/ag, node: n2, role: primary, within: 1m }",
    );
}
