//! A run that fails on an overloaded computer names the load.

use std::process::Stdio;
use std::time::Duration;
use std::{fs, thread};

use rustix::process::Signal;
use serde_json::Value;

use crate::local::bench::{Bench, LAB, kill, wait};

#[test]
fn a_failed_run_warns_that_its_timers_were_late() {
    let bench = Bench::new("local");
    let started = bench.file("started");
    let resumed = bench.file("resumed");
    let scenario = format!(
        "scenario:
  - expect: {{ node: n1, exec: touch {}, within: 90s }}
  - expect: {{ node: n1, exec: test -e {}, within: 90s }}
  - expect: {{ node: n1, exec: 'false', within: 1s }}",
        started.display(),
        resumed.display()
    );
    fs::write(bench.file("late.lab.yaml"), format!("{LAB}{scenario}")).unwrap();
    let mut command = bench.command(&["run", "late", "--backend", "local", "--report", "."]);
    let run = command.stdout(Stdio::piped()).spawn().unwrap();
    wait("the scenario runs", || started.exists().then_some(()));
    kill(&run.id().into(), Signal::STOP);
    thread::sleep(Duration::from_secs(2));
    kill(&run.id().into(), Signal::CONT);
    fs::write(resumed, "").unwrap();

    let output = run.wait_with_output().unwrap();
    assert_eq!(output.status.code(), Some(1), "{output:?}");
    let read = |name| fs::read_to_string(bench.file(name)).unwrap();
    for text in [String::from_utf8(output.stdout).unwrap(), read("junit.xml")] {
        assert!(text.contains("overloaded (timers were up to"), "{text}");
    }
    let report: Value = serde_json::from_str(&read("report.json")).unwrap();
    assert!(report["overload"]["delay"].as_f64().unwrap() > 1_000.0);
}
