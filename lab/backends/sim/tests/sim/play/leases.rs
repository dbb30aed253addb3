//! The lease of a primary replica depends on its own node alone.

use lab_report::report::{RunReport, Verdict};
use sim::{Options, play};

const CUT_OFF: &str = "
  - fault: { node: n1, do: hang }
  - fault: { partition: { between: [n1, [n2, n3]] } }
  - run: 45s
  - expect: { replica: orders/ag, node: n1, role: primary, for: 1s }
  - expect: { replica: orders/ag, node: n2, role: primary, for: 1s }";

pub(crate) fn passed(scenario: &str) -> RunReport {
    let text = format!(
        "lab: 6\nname: leases\nnetworks: {{ lan: {{ subnet: 10.1.1.0/24 }} }}
nodes: {{ 'n[1-3]': {{ networks: [lan] }} }}
cluster: {{ name: C1, address: 10.1.1.100, heartbeat: {{ same-subnet: {{ missed: 15 }} }},
  groups: {{ orders: {{ owners: {{ preferred: [n1] }}, resources: {{
    ag: {{ type: SQL Server Availability Group, replicas: {{ n1: {{}}, n2: {{}} }} }} }} }} }} }}
scenario:
  - expect: {{ group: orders, is: online, node: n1, within: 2m }}
  - run: 20s{scenario}
  - {{ run: 2m, expect: {{ cluster: quorate }} }}"
    );
    let checked = lab_file::check("leases.lab.yaml", text.as_bytes());
    let report = play(&checked.lab.unwrap(), Options::new(1)).unwrap();
    assert_eq!(report.verdict, Verdict::Passed, "{:?}", report.violations);
    report
}

#[test]
fn a_hung_primary_that_is_cut_off_keeps_its_lease_whatever_the_others_decide() {
    assert!(!passed(CUT_OFF).exempted_overlaps.is_empty());
}

#[test]
fn its_lease_expires_once_the_watchdog_has_killed_its_service() {
    passed(&format!(
        "{CUT_OFF}
  - expect: {{ replica: orders/ag, node: n1, role: primary, for: 85s }}
  - expect: {{ replica: orders/ag, node: n1, role: resolving, once: true, within: 105s }}"
    ));
}
