//! Quarantine does not depend on when a node comes back.

use lab_report::report::Verdict;
use sim::{Options, play};

/// The service of n5 dies three times, and is restarted after so many milliseconds. `first` is a
/// step before that.
fn lab(restart: u32, first: &str) -> String {
    format!(
        "lab: 6
name: flapping
networks: {{ lan: {{ subnet: 10.10.1.0/24 }} }}
nodes: {{ \"n[1-5]\": {{ networks: [lan] }} }}
cluster: {{ name: CLU1, address: 10.10.1.100, service-restart: {restart}ms }}
scenario:
  - {first}
  - repeat:
      times: 3
      steps:
        - expect: {{ node: all, is: up, within: 60s }}
        - fault: {{ node: n5, do: kill-service }}
        - run: 60s
  - expect: [{{ node: n5, is: quarantined }}, {{ event: 1676, node: n5 }}]
"
    )
}

fn is_kept_out(restart: u32, first: &str) -> bool {
    let lab = lab_file::check("x.lab.yaml", lab(restart, first).as_bytes()).lab;
    play(&lab.unwrap(), Options::new(1)).unwrap().verdict == Verdict::Passed
}

#[test]
fn a_node_that_returns_during_the_regroup_that_removes_it_is_quarantined() {
    // The others notice after 20 s, and regroup for some seconds.
    for restart in (19_000..=25_000).step_by(1000) {
        assert!(is_kept_out(restart, "run: 0s"), "back after {restart} ms");
    }
}

#[test]
fn a_node_does_not_join_while_the_update_that_quarantines_it_is_under_way() {
    let slow = "fault: { network: lan, impair: { delay: 100ms } }";
    for restart in (19_000..=25_000).step_by(250) {
        assert!(is_kept_out(restart, slow), "back after {restart} ms");
    }
}

/// Plays steps while n5 is off after its second departure.
fn passes_after_two_departures(steps: &str) -> bool {
    let text = format!(
        "lab: 6
name: absent
networks: {{ lan: {{ subnet: 10.10.1.0/24 }} }}
nodes: {{ \"n[1-5]\": {{ networks: [lan] }} }}
cluster: {{ name: CLU1 }}
scenario:
  - {{ fault: {{ node: n5, do: power-off, for: 1m }}, run: 5m }}
  - {{ fault: {{ node: n5, do: power-off }}, run: 2m }}
{steps}"
    );
    let checked = lab_file::check("x.lab.yaml", text.as_bytes());
    play(&checked.lab.unwrap(), Options::new(1))
        .unwrap()
        .verdict
        == Verdict::Passed
}

#[test]
fn a_lower_threshold_quarantines_an_absent_node_instead_of_leaving_it_joining() {
    assert!(passes_after_two_departures(
        "  - { do: set, property: QuarantineThreshold, value: 2 }
  - do: heal
  - expect: { node: n5, is: quarantined, within: 5m }"
    ));
}

#[test]
fn an_eviction_clears_the_departures_of_a_node() {
    assert!(passes_after_two_departures(
        "  - { do: evict, node: n5 }
  - { do: set, property: QuarantineThreshold, value: 2 }
  - { do: heal, run: 5m }
  - { do: clear, node: n5 }
  - { do: add, node: n5 }
  - expect: { node: n5, is: up, within: 5m }"
    ));
}
