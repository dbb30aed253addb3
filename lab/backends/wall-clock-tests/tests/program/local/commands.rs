//! Shell commands in a lab, and the commands that test suites drive a lab with.

use std::fs;

use crate::local::bench::Bench;
use crate::local::driven::{self, lab, outcome};

#[test]
fn a_test_suite_waits_for_a_lab_and_checks_it() {
    driven::a_test_suite_waits_for_a_lab_and_checks_it("local");
}

#[test]
fn a_lab_whose_role_does_not_start_is_taken_down_with_the_reason() {
    let bench = Bench::new("local");
    // No health check notices the exit in time.
    let text = lab("").replace("looks-alive: 200ms, is-alive: 1s", "looks-alive: 1m");
    fs::write(bench.file("broken.lab.yaml"), text).unwrap();
    let program = "--var=program=sh -c 'echo no data directory >&2; exit 1'";
    let output = bench.run(&["up", "broken", "--wait", "--timeout", "6s", program]);
    let errors = String::from_utf8_lossy(&output.stderr);
    assert_eq!(output.status.code(), Some(3), "{errors}");
    for part in ["group app is", ": no data directory"] {
        assert!(errors.contains(part), "{errors}");
    }
    // Which of the two depends on whether it exits before it is online.
    let names_program = |it| errors.contains(it);
    assert!(
        ["prog has exited", "prog is Failed"]
            .into_iter()
            .any(names_program)
    );
    assert!(bench.collect().is_empty());
    assert!(!bench.root().exists());
}

#[test]
fn a_step_administers_its_own_lab_with_cluster_exe() {
    let bench = Bench::new("local");
    let scenario = "
scenario:
  - expect: { group: app, is: online, within: 30s }
  - { do: exec, node: n1, command: cluster.exe node n2 /pause }
  - expect: { node: n2, is: paused, within: 5s }
  - expect: { exec: 'cluster node n2 | grep Paused', node: n1 }
";
    fs::write(bench.file("steps.lab.yaml"), lab(scenario)).unwrap();
    let (code, text) = outcome(&bench, &["run", "steps", "--backend=local"]);
    assert_eq!(code, 0, "{text}");
}
