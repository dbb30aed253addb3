//! Faults that destroy what the cluster relies on, without a node being able to know.

use lab_report::report::{RunReport, Verdict};
use sim::{Options, play};

fn passed(text: &str) -> RunReport {
    let checked = lab_file::check("unknowable.lab.yaml", text.as_bytes());
    let report = play(&checked.lab.unwrap(), Options::new(1)).unwrap();
    assert_eq!(report.verdict, Verdict::Passed, "{:?}", report.violations);
    report
}

#[test]
fn an_owner_learns_of_a_cleared_reservation_only_at_its_next_check() {
    // The delay makes n1 notice the cut five seconds later than the others.
    let report = passed(
        "lab: 6
name: cleared
networks: { lan: { subnet: 10.0.0.0/24 } }
nodes: { 'n[1-3]': { networks: [lan] } }
storage: { san: { kind: iscsi, luns: { data: 1GiB } } }
cluster:
  name: C
  witness: none
  disk-arbitration: { every: 20s }
  roles:
    fs:
      PreferredOwners: [n1, n2]
      resources:
        disk: { type: Physical Disk, lun: san/data }
        svc: { type: Generic Service, service: a, depends: disk }
scenario:
  - { fault: { link: [[n2, n3], n1], one-way: true, impair: { delay: 5s }, for: 2m }, run: 30s }
  - { fault: { link: [n1, [n2, n3]], one-way: true, do: down, for: 4m }, run: 15s }
  - { fault: { lun: san/data, do: clear-reservations }, run: 5m }
  - expect: { role: fs, is: online, node: n2 }",
    );
    let reasons = report.exempted_overlaps.iter().map(|it| it.reason.label());
    assert_eq!(Vec::from_iter(reasons), ["reservation-cleared"]);
}

#[test]
fn the_only_voter_forms_the_cluster_from_its_damaged_copy() {
    for damage in ["truncate", "stale"] {
        passed(&format!(
            "lab: 6
name: rolled-back
networks: {{ lan: {{ subnet: 10.0.0.0/24 }} }}
nodes: {{ n1: {{ networks: [lan] }}, n2: {{ networks: [lan], votes: 0 }} }}
cluster: {{ name: C, witness: none, roles: {{ app: {{ resources: {{
  svc: {{ type: Generic Service, service: a }} }} }} }} }}
scenario:
  - {{ do: offline, role: app }}
  - {{ fault: {{ node: [n1, n2], do: power-off }} }}
  - {{ fault: {{ database: n1, do: {damage} }} }}
  - {{ fault: {{ node: n1, do: power-on }}, expect: {{ role: app, is: online, within: 5m }} }}
  - {{ fault: {{ node: n2, do: power-on }}, expect: {{ node: all, is: up, within: 10m }} }}"
        ));
    }
}
