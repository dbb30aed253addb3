//! A node that has missed its eviction is waited for, also by a node that joins after it.

use lab_report::report::Verdict;

/// The update removes n5 long before heartbeats are missed. Its own outcome is unknown.
const LAB: &str = "lab: 6
name: joiner
networks: { lan: { subnet: 10.1.1.0/24 } }
nodes: { 'n[1-5]': { networks: [lan] } }
cluster:
  name: C1
  address: 10.1.1.100
  heartbeat: { same-subnet: { missed: 120 } }
  groups:
    app:
      owners: { preferred: [n5, n2] }
      resources: { prog: { type: generic-application, command: x } }
scenario:
  - expect: [{ node: all, is: up, within: 2m }, { group: app, is: online, node: n5, within: 2m }]
  - fault: { node: n4, do: stop-service }
  - run: 10m
  - fault: { partition: { between: [n5, [n1, n2, n3, n4]] } }
  - { do: set, property: DrainOnShutdown, value: 0, refused: true }
  - run: 10s
  - { do: evict, node: n5 }
  - { do: start, node: n4 }
  - { do: move, group: app, to: n4, wait: false }
  - expect: { group: app, is: online, node: n4, within: 5m }
";

#[test]
fn a_node_that_joins_does_not_start_what_an_evicted_node_still_runs() {
    let lab = lab_file::check("joiner.lab.yaml", LAB.as_bytes())
        .lab
        .unwrap();
    let report = sim::play(&lab, sim::Options::new(1)).unwrap();
    assert!(report.violations.is_empty(), "{:?}", report.violations);
    let last = report.steps.last().unwrap();
    assert_eq!(
        (last.verdict, last.text.contains("n4")),
        (Verdict::Passed, true)
    );
}
