//! Commands on a client machine. Ignored without virtual NICs, which such a machine needs.

use std::fs;

use libtest_mimic::Trial;
use serde_json::Value;

use crate::bench::Bench;
use crate::driven::{lab, outcome};
use crate::{Test, trial};

pub(crate) fn all() -> Vec<Trial> {
    let test: Test = (
        "commands_run_beside_the_scenario_and_the_last_of_them_is_waited_for",
        commands_run_beside_the_scenario_and_the_last_of_them_is_waited_for,
    );
    vec![trial("clients::", test).with_ignored_flag(nic::is_possible().is_err())]
}

fn commands_run_beside_the_scenario_and_the_last_of_them_is_waited_for() {
    let bench = Bench::new("local");
    let scenario = "
scenario:
  - expect: { exec: 'test ! -e late || { sleep 3; false; }', node: cli, always: true }
  - parallel:
      - { do: exec, node: n1, command: sleep 2 }
      - { run: 100ms }
  - { do: exec, node: cli, command: touch late }
  - run: 1500ms
  - { do: exec, node: cli, command: 'echo oops; exit 4' }
";
    fs::write(bench.file("steps.lab.yaml"), lab(scenario)).unwrap();
    let (code, text) = outcome(
        &bench,
        &["run", "steps", "--backend=local", "--format=json"],
    );
    let report: Value = serde_json::from_str(&text).unwrap();
    let steps = report["steps"].as_array().unwrap();
    let verdicts: Vec<&Value> = steps.iter().map(|it| &it["verdict"]).collect();
    assert_eq!(
        verdicts,
        ["failed", "passed", "passed", "passed", "passed", "failed"]
    );
    assert!(steps[2]["until"].as_f64() < steps[1]["until"].as_f64());
    let detail = "on cli it ended with 4, not with exit code 0\nstdout: oops";
    assert_eq!((code, &steps[5]["detail"]), (1, &detail.into()));
}
