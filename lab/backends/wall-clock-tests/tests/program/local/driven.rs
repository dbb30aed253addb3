//! A lab as a test suite drives it, on either backend.

use std::fs;

use serde_json::Value;

use super::bench::{Bench, LAB, wait, with_argument};

/// The small lab with a client machine, and a variable that its program needs.
pub(crate) fn lab(more: &str) -> String {
    let text = LAB.replace(
        "storage:",
        "  cli: { kind: client, networks: [lan] }\nstorage:",
    );
    let text = text.replace("sleep 600", "\"${var.program}\"");
    format!("{text}vars: {{ program: {{ default: sleep 600 }} }}\n{more}")
}

/// The exit code and the standard output.
pub(crate) fn outcome(bench: &Bench, arguments: &[&str]) -> (i32, String) {
    let output = bench.run(arguments);
    let text = String::from_utf8_lossy(&output.stdout).into_owned();
    (output.status.code().unwrap(), text)
}

pub(crate) fn a_test_suite_waits_for_a_lab_and_checks_it(backend: &'static str) {
    let bench = &Bench::new(backend);
    fs::write(bench.file("suite.lab.yaml"), lab("")).unwrap();
    let up = ["up", "suite", "--wait", "--backend", backend];
    let status = bench.json(&[&up[..], &["--var", "program=sleep 654"]].concat());
    let uid = status["uid"].as_str().unwrap();
    let expect = |text| outcome(bench, &["expect", text]);
    let ready = "[{group: app, is: online}, {node: 'n*', is: up}, {exec: 'true', node: [n1, cli]}]";
    assert_eq!(expect(ready).0, 0, "{}", expect(ready).1);
    assert_eq!(with_argument(uid, "654").len(), 1);

    let (code, text) = expect("{exec: 'echo $((6*7)) >&2; exit 3', node: cli}");
    assert!(
        code == 1 && text.contains("ended with 3") && text.contains("stderr: 42"),
        "{text}"
    );
    let escapes = "{exec: '(setsid sleep 765 &); sleep 765', node: [n2, cli], timeout: 1s}";
    assert!(expect(escapes).1.contains("killed at its timeout of 1s"));
    wait("it has left no process", || {
        with_argument(uid, "765").is_empty().then_some(())
    });
    // What a command leaves running survives it, and the timeout of the next one.
    assert_eq!(expect("{exec: 'sleep 876 &', node: cli}").0, 0);
    assert_eq!(expect("{exec: 'sleep 9', node: cli, timeout: 10ms}").0, 1);
    assert_eq!(with_argument(uid, "876").len(), 1);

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
