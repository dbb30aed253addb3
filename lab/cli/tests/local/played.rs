//! Scenarios on the wall clock: the same words and verdicts as in the simulator.

use std::fs;

use crate::bench::{Bench, LAB};

const SCENARIO: &str = "
scenario:
  - expect: { group: app, is: online, within: 90s }
  - expect: { node: all, is: up, within: 90s }
  - expect: { group: app, owners: { at-most: 1 }, always: true }
  - fault: { node: owner-of(app), do: monitor-kill }
  - expect: { group: app, is: online, node: unchanged, within: 90s }
  - fault: { node: owner-of(app), do: power-off }
  - expect: { group: app, is: online, node: changed, within: 90s }
  - { do: heal }
  - expect: { node: all, is: up, within: 90s }
  - { do: move, group: app, to: n1 }
  - expect: { group: app, is: online, node: n1, within: 90s }
  - fault: { partition: { between: [n1, [n2, n3]] } }
  - expect: { cluster: not-quorate, where: n1, within: 90s }
  - expect: { group: app, is: online, node: changed, within: 90s }
  - { do: heal }
  - expect: { node: all, is: up, within: 90s }
";

#[test]
fn a_scenario_has_the_same_verdicts_on_the_wall_clock_as_in_virtual_time() {
    let bench = Bench::new("local");
    let verdicts = |backend| bench.verdicts(SCENARIO, backend);
    assert_eq!(verdicts("local"), verdicts("sim"));
}

#[test]
fn an_expectation_that_does_not_hold_fails_the_run_and_leaves_nothing() {
    let bench = Bench::new("local");
    let text = format!("{LAB}\nscenario:\n  - expect: {{ group: app, is: failed, within: 2s }}\n");
    fs::write(bench.file("wrong.lab.yaml"), text).unwrap();
    let output = bench.run(&["run", "wrong.lab.yaml", "--backend", "local"]);
    assert_eq!(output.status.code(), Some(1));
    assert!(!bench.root().exists());
}

#[test]
fn a_process_that_survives_the_lab_breaks_no_leaks_and_is_killed() {
    let bench = Bench::new("local");
    let record = bench.file("pid");
    let script = format!(
        "$1 setsid sleep 999 &\necho $! > {}\nexec sleep 999\n",
        record.display()
    );
    fs::write(bench.file("start.sh"), script).unwrap();
    for (wrapper, broken) in [("env", None), ("'env -i'", Some("no-leaks"))] {
        let lab = format!(
            "lab: 2\nname: leak\nnetworks: {{ lan: {{ subnet: 10.6.0.0/24 }} }}
nodes: {{ n1: {{ networks: [lan] }} }}
cluster: {{ name: C1, address: 10.6.0.100, groups: {{ app: {{ resources: {{ prog:
  {{ type: generic-application, command: \"sh {} {wrapper}\" }} }} }} }} }}
scenario: [{{ expect: {{ exec: 'grep -qx sleep /proc/$(cat {})/comm', node: n1, within: 90s }} }}]",
            bench.file("start.sh").display(),
            record.display()
        );
        fs::write(bench.file("leak.lab.yaml"), lab).unwrap();
        let output = bench.run(&[
            "run",
            "leak.lab.yaml",
            "--backend",
            "local",
            "--format",
            "json",
        ]);
        let report: serde_json::Value = serde_json::from_slice(&output.stdout).unwrap();
        assert_eq!(
            report["violations"][0]["invariant"].as_str(),
            broken,
            "{report}"
        );
        assert_eq!(output.status.success(), broken.is_none(), "{report}");
        let child = fs::read_to_string(&record).unwrap();
        assert!(rhs::family::is_ending(child.trim().parse().unwrap()));
    }
}

#[test]
fn a_command_that_must_keep_succeeding_is_run_although_nothing_happens_in_the_cluster() {
    let bench = Bench::new("local");
    let scenario = "
scenario:
  - expect: [{ group: app, is: online, within: 90s }, { node: all, is: up, within: 90s }]
  - run: 2s
  - expect: { exec: 'echo >> runs; test $(wc -l < runs) != 3', node: n1, for: 1m }
";
    fs::write(bench.file("third.lab.yaml"), format!("{LAB}{scenario}")).unwrap();
    let output = bench.run(&["run", "third.lab.yaml", "--backend", "local"]);
    let text = String::from_utf8_lossy(&output.stdout);
    assert!(text.contains("on n1 it ended with 1"), "{text}");
}

#[test]
fn main_events_come_in_the_same_order_for_real_as_in_the_simulator() {
    let bench = Bench::new("local");
    let scenario = "
scenario:
  - expect: { group: app, is: online, within: 90s }
  - expect: { node: all, is: up, within: 90s }
  - expect: { group: Cluster Group, is: online, within: 90s }
  - run: 1s
  - fault: { node: owner-of(app), do: power-off }
  - expect: { group: app, is: online, node: changed, within: 90s }
  - expect: { group: Cluster Group, is: online, within: 90s }
  - run: 1s
";
    fs::write(bench.file("parity.lab.yaml"), format!("{LAB}{scenario}")).unwrap();
    let found = bench.json(&["parity", "parity.lab.yaml", "--backend", "local"]);
    assert_eq!(found["labs"][0]["verdict"], "passed", "{found}");
    assert!(!bench.root().exists());
}
