//! Quarantine does not depend on when a node comes back.

use play::report::Verdict;
use sim::{Options, play};

/// The service of n5 dies three times, and is restarted after so many seconds.
fn lab(restart: u32) -> String {
    format!(
        "lab: 2
name: flapping
networks: {{ lan: {{ subnet: 10.10.1.0/24 }} }}
nodes: {{ \"n[1-5]\": {{ networks: [lan] }} }}
cluster: {{ name: CLU1, address: 10.10.1.100, service-restart: {restart}s }}
scenario:
  - repeat:
      times: 3
      steps:
        - expect: {{ node: all, is: up, within: 60s }}
        - fault: {{ node: n5, do: kill-service }}
        - run: 60s
  - expect: {{ node: n5, is: quarantined }}
"
    )
}

#[test]
fn a_node_that_returns_during_the_regroup_that_removes_it_is_quarantined() {
    // The others notice after 20 s, and regroup for some seconds.
    for restart in 19..=25 {
        let lab = file::check("x.lab.yaml", lab(restart).as_bytes()).lab;
        let report = play(&lab.unwrap(), Options::new(1)).unwrap();
        assert_eq!(report.verdict, Verdict::Passed, "back after {restart} s");
    }
}
