//! The reservation suite on our own target, and its exit codes. Ignored without libiscsi.

use std::process::{Command as Process, Output};

use libtest_mimic::Trial;
use serde_json::Value as Json;

use crate::process::{NAME, Target};
use crate::{Test, trial};

pub(crate) fn all() -> Vec<Trial> {
    let verdicts: Test = (
        "our_target_passes_and_a_broken_one_does_not",
        our_target_passes_and_a_broken_one_does_not,
    );
    let addresses: Test = (
        "what_cannot_be_reached_ends_in_three_and_what_is_no_address_in_64",
        what_cannot_be_reached_ends_in_three_and_what_is_no_address_in_64,
    );
    let lacks_library = libiscsi::Library::load().is_err();
    let trials = [verdicts, addresses].map(|it| trial("reservations::", it));
    trials.map(|it| it.with_ignored_flag(lacks_library)).into()
}

fn run_suite(subject: &str, filter: &str) -> Output {
    Process::new(env!("LOOKSALIVE_PROGRAM"))
        .env("LOOKSALIVE_STATE", env!("CARGO_TARGET_TMPDIR"))
        .args(["conformance", "run", filter, "--destructive"])
        .args(["--format", "json", "--subject", subject])
        .output()
        .unwrap()
}

/// Returns how many cases have each verdict.
fn counts(output: &Output) -> Json {
    let report: Json = serde_json::from_slice(&output.stdout).unwrap();
    report["counts"].clone()
}

fn our_target_passes_and_a_broken_one_does_not() {
    let state = tempfile::tempdir().unwrap();
    let control = state.path().join("control");
    let target = Target::start(state.path(), &["--control", control.to_str().unwrap()]);
    let subject = format!("iscsi://{}/{NAME}/0", target.address);
    let output = run_suite(&subject, "storage/clustering");
    let found = counts(&output);
    assert_eq!(found["passed"], 6, "{found}");
    assert_eq!(output.status.code(), Some(0));
    let fault = Process::new(env!("LOOKSALIVE_PROGRAM"))
        .args(["fault", "--control"])
        .arg(&control)
        .arg("{lun: 0, do: medium-error, blocks: [0, 0]}")
        .status();
    assert!(fault.unwrap().success());
    let output = run_suite(&subject, "storage/access/type-5-the-holder-");
    assert_eq!(counts(&output)["failed"], 2);
    assert_eq!(output.status.code(), Some(1));
}

fn what_cannot_be_reached_ends_in_three_and_what_is_no_address_in_64() {
    // A port that was free a moment ago.
    let port = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let address = port.local_addr().unwrap();
    drop(port);
    let output = run_suite(&format!("iscsi://{address}/{NAME}/0"), "storage");
    assert_eq!(output.status.code(), Some(3));
    let told = String::from_utf8_lossy(&output.stderr);
    assert!(told.contains("cannot connect"), "{told}");
    let output = run_suite("127.0.0.1", "storage");
    assert_eq!(output.status.code(), Some(64));
    let told = String::from_utf8_lossy(&output.stderr);
    assert!(told.contains("iscsi://"), "{told}");
}
