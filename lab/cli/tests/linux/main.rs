//! The tests that need the program's Linux commands, but no wall clock and no tool. The others are
//! in `lab/portable/tests`.

mod dlls;
mod gc;
mod manual;

use std::path::{Path, PathBuf};
use std::process::{Command, Output};

const GOOD: &str = "topologies/two-node-disk-witness.lab.yaml";

fn root() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../..")
}

/// The program as on a desk, wherever the tests run.
fn command(arguments: &[&str]) -> Command {
    let mut command = Command::new(env!("CARGO_BIN_EXE_looksalive"));
    command.args(arguments).current_dir(root());
    command.env_remove("GITHUB_ACTIONS");
    command
}

fn looksalive(arguments: &[&str]) -> Output {
    command(arguments).output().expect("the program starts")
}

fn text(bytes: &[u8]) -> String {
    String::from_utf8(bytes.to_vec()).expect("output is UTF-8")
}

#[test]
fn without_a_container_engine_a_lab_of_containers_is_not_built_and_doctor_says_what_repairs_it() {
    let nowhere = |arguments: &[&str]| {
        command(arguments)
            .env("DOCKER_HOST", "unix:///nowhere/engine.sock")
            .output()
            .expect("it starts")
    };
    for verb in ["up", "run"] {
        let output = nowhere(&[verb, GOOD, "--backend", "docker"]);
        assert_eq!(output.status.code(), Some(3), "{verb}");
        let why = text(&output.stderr);
        assert!(why.contains("no container engine answers"), "{why}");
        assert!(why.contains("/nowhere/engine.sock"), "{why}");
    }
    let output = nowhere(&["doctor", "--backend", "docker"]);
    assert_eq!(output.status.code(), Some(3));
    assert!(text(&output.stdout).contains("fix it with: "));
    let line = [
        "conformance",
        "run",
        "--subject",
        "docker",
        "--release",
        "2022",
    ];
    let output = nowhere(&[&line[..], &["node-majority-", "--format", "json"]].concat());
    let report: serde_json::Value = serde_json::from_slice(&output.stdout).expect("it is JSON");
    let rows = report["cases"].as_array().expect("there are cases");
    assert!(
        rows.iter().all(|row| row["verdict"] == "not-applicable"),
        "{report}"
    );
    assert_eq!(output.status.code(), Some(2));
}

#[test]
fn a_manifest_runs_what_was_asked_for_and_names_no_part_of_it_twice() {
    let lab = concat!(
        env!("CARGO_MANIFEST_DIR"),
        "/../../topologies/two-node-disk-witness.lab.yaml"
    );
    let arguments = [
        "job", "swarm", lab, "--seeds", "100", "--shards", "8", "--name", "nightly",
    ];
    let output = looksalive(&arguments);
    assert_eq!(output.status.code(), Some(0));
    let manifest = text(&output.stdout);
    let command = r#"args: ["swarm","two-node-disk-witness.lab.yaml","--seeds","100","#;
    for part in [
        command,
        "completions: 8\n",
        "backoffLimitPerIndex: ",
        "value: \"8\"\n",
    ] {
        assert!(manifest.contains(part), "{part}: {manifest}");
    }
    let output = looksalive(&["job", "swarm", "--seeds", "7", "--shards", "8"]);
    assert_eq!(output.status.code(), Some(64));
}
