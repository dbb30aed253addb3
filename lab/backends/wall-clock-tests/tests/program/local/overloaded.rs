//! A run measures the delays of this computer, and blames it only for what they could explain.

use std::process::Stdio;
use std::time::Duration;
use std::{fs, thread};

use rustix::process::Signal;
use serde_json::Value;

use crate::local::bench::{Bench, LAB, kill, wait};

#[test]
fn a_stall_excuses_the_step_that_it_has_made_late() {
    let bench = Bench::new("local");
    let started = bench.file("started");
    let resumed = bench.file("resumed");
    let scenario = format!(
        "scenario:
  - expect: {{ node: n1, exec: 'true', within: 90s }}
  - run: 0s
  - expect: {{ node: n1, exec: touch {}; test -e {}, within: 2s }}",
        started.display(),
        resumed.display()
    );
    fs::write(bench.file("late.lab.yaml"), format!("{LAB}{scenario}")).unwrap();
    let mut command = bench.command(&["run", "late", "--backend", "local", "--report", "."]);
    let run = command.stdout(Stdio::piped()).spawn().unwrap();
    wait("the scenario runs", || started.exists().then_some(()));
    kill(&run.id().into(), Signal::STOP);
    thread::sleep(Duration::from_secs(4));
    fs::write(resumed, "").unwrap();
    kill(&run.id().into(), Signal::CONT);

    let output = run.wait_with_output().unwrap();
    assert_eq!(output.status.code(), Some(2), "{output:?}");
    let read = |name| fs::read_to_string(bench.file(name)).unwrap();
    for text in [String::from_utf8(output.stdout).unwrap(), read("junit.xml")] {
        assert!(text.contains("this computer was too busy"), "{text}");
    }
    let report: Value = serde_json::from_str(&read("report.json")).unwrap();
    assert!(report["overload"]["delay"].as_f64().unwrap() > 1_000.0);
}
