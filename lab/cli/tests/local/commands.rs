//! Shell commands in a running lab, and the commands that test suites drive a lab with.

use std::fs;

use serde_json::Value;

use crate::bench::{Bench, LAB, with_word};

/// The small lab with a client machine, and a variable that its program needs.
fn lab(more: &str) -> String {
    let text = LAB.replace(
        "storage:",
        "  cli: { kind: client, networks: [lan] }\nstorage:",
    );
    let text = text.replace("sleep 600", "\"${var.program}\"");
    format!("{text}vars: {{ program: {{ default: sleep 600 }} }}\n{more}")
}

/// The exit code and the standard output.
fn outcome(bench: &Bench, arguments: &[&str]) -> (i32, String) {
    let output = bench.run(arguments);
    let text = String::from_utf8_lossy(&output.stdout).into_owned();
    (output.status.code().unwrap(), text)
}

#[test]
fn a_test_suite_waits_for_a_lab_and_checks_it() {
    let (bench, backend) = (&Bench::new("local"), "local");
    fs::write(bench.file("suite.lab.yaml"), lab("")).unwrap();
    let up = ["up", "suite", "--wait", "--backend", backend];
    let status = bench.json(&[&up[..], &["--var", "program=sleep 654"]].concat());
    let uid = status["uid"].as_str().unwrap();
    let expect = |text| outcome(bench, &["expect", text]);
    let ready = "[{group: app, is: online}, {node: 'n*', is: up}, {exec: 'true', node: [n1, cli]}]";
    assert_eq!(expect(ready).0, 0, "{}", expect(ready).1);
    assert_eq!(with_word(uid, "654").len(), 1);

    let (code, text) = expect("{exec: 'echo $((6*7)) >&2; exit 3', node: cli}");
    assert!(
        code == 1 && text.contains("ended with 3") && text.contains("stderr: 42"),
        "{text}"
    );
    let escapes = "{exec: '(setsid sleep 765 &); sleep 765', node: [n2, cli], timeout: 1s}";
    assert!(expect(escapes).1.contains("killed at its timeout of 1s"));
    assert_eq!(with_word(uid, "765"), []);
    // What a command leaves running survives it, and the timeout of the next one.
    assert_eq!(expect("{exec: 'sleep 876 &', node: cli}").0, 0);
    assert_eq!(expect("{exec: 'sleep 9', node: cli, timeout: 10ms}").0, 1);
    assert_eq!(with_word(uid, "876").len(), 1);

    for invalid in [
        "{group: nope, is: online}",
        "{cluster: quorate, always: true}",
        "",
    ] {
        assert_eq!(expect(invalid).0, 64, "{invalid}");
    }
    assert_ne!(expect("[]").0, 0);
    assert_eq!(outcome(bench, &["fault", "{node: n3, do: power-off}"]).0, 0);
    let off = outcome(
        bench,
        &["expect", "{exec: 'true', node: n3}", "--format", "json"],
    );
    let document: Value = serde_json::from_str(&off.1).unwrap();
    assert_eq!((off.0, &document["verdict"]), (1, &"failed".into()));
    let detail = document["expectations"][0]["detail"].as_str().unwrap();
    assert!(detail.ends_with("no power"), "{detail}");
    assert_eq!(outcome(bench, &["down"]).0, 0);
    bench.assert_clean(uid);
}

#[test]
fn a_lab_whose_role_does_not_start_is_taken_down_with_the_reason() {
    let bench = Bench::new("local");
    fs::write(bench.file("broken.lab.yaml"), lab("")).unwrap();
    let program = "--var=program=sh -c 'echo no data directory >&2; exit 1'";
    let output = bench.run(&["up", "broken", "--wait", "--timeout", "8s", program]);
    let errors = String::from_utf8_lossy(&output.stderr);
    assert_eq!(output.status.code(), Some(3), "{errors}");
    for part in ["group app is", "prog is", ": no data directory"] {
        assert!(errors.contains(part), "{errors}");
    }
    assert!(!bench.root().exists());
}

#[test]
fn commands_run_beside_the_scenario_and_the_last_of_them_is_waited_for() {
    let bench = Bench::new("local");
    let scenario = "
scenario:
  - expect: { exec: 'test ! -e late || { sleep 3; false; }', node: cli, always: true }
  - parallel:
      - { do: exec, node: n1, command: sleep 2 }
      - { run: 100ms }
  - { do: exec, node: cli, command: 'touch late; echo oops; exit 4' }
  - run: 1500ms
";
    fs::write(bench.file("steps.lab.yaml"), lab(scenario)).unwrap();
    let (code, text) = outcome(
        &bench,
        &["run", "steps", "--backend=local", "--format=json"],
    );
    let report: Value = serde_json::from_str(&text).unwrap();
    let steps = report["steps"].as_array().unwrap();
    let verdicts: Vec<&Value> = steps.iter().map(|it| &it["verdict"]).collect();
    assert_eq!(verdicts, ["failed", "passed", "passed", "failed", "passed"]);
    assert!(steps[2]["until"].as_f64() < steps[1]["until"].as_f64());
    let detail = "on cli it ended with 4, not with exit code 0\nstdout: oops";
    assert_eq!((code, &steps[3]["detail"]), (1, &detail.into()));
}
