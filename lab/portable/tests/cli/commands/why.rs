//! `why` as scripts see it.

use std::fs;

use serde_json::Value as Json;

use super::{looksalive, root, text, typed};

const TICKET: &str = "fixtures/logs/silent-node.txt";

#[test]
fn a_ticket_on_standard_input_gives_incidents_as_json() {
    let ticket = fs::read_to_string(root().join(TICKET)).unwrap();
    let report: Json = serde_json::from_str(&typed(&["why", "--format", "json"], &ticket)).unwrap();
    let incident = &report["incidents"][0];
    assert_eq!(
        [&incident["cause"], &incident["certainty"]],
        ["network-lost", "unknown"]
    );
    assert_eq!(incident["outages"][0]["role"], "files");
    assert_eq!(incident["timeline"][0]["file"], "standard input");
    assert_eq!(incident["replays"].as_array().unwrap().len(), 3);
    assert_eq!(report["files"][0]["not_understood"], 2);
    assert!(report["notes"][0].as_str().unwrap().contains("UTC+01:00"));
}

#[test]
fn a_folder_with_listings_is_replayed_on_that_cluster_and_gives_a_page_and_labs() {
    let folder = tempfile::tempdir().unwrap();
    let path = |name: &str| folder.path().join(name).to_str().unwrap().to_owned();
    fs::create_dir_all(path("in/deep")).unwrap();
    let listing = text(&looksalive(&["import", "fixtures/listings/one-possible-owner.txt"]).stdout);
    let node = listing
        .split("\nnodes:\n  ")
        .nth(1)
        .unwrap()
        .split(':')
        .next()
        .unwrap();
    let rows = fs::read_to_string(root().join(TICKET)).unwrap();
    fs::write(
        path("in/deep/ticket.txt"),
        rows.replace("sql2", node).replace("SQL2", node),
    )
    .unwrap();
    fs::copy(
        root().join("fixtures/listings/one-possible-owner.txt"),
        path("in/listing.txt"),
    )
    .unwrap();
    fs::write(path("in/health.xel"), "binary").unwrap();
    let output = looksalive(&[
        "why",
        &path("in"),
        "--html",
        &path("a.html"),
        "--report",
        &path("out"),
    ]);
    let printed = Vec::from_iter(text(&output.stdout).split_whitespace()).join(" ");
    assert_eq!(output.status.code(), Some(0), "{}", text(&output.stderr));
    assert!(
        printed.contains("listing.txt describes it") && !printed.contains("Without listings"),
        "{printed}"
    );
    assert!(
        printed.contains("health.xel was not read: it has Extended")
            && printed.contains("Replay (power-off"),
        "{printed}"
    );
    assert!(
        fs::read_to_string(path("a.html"))
            .unwrap()
            .contains("<h3>Timeline")
    );
    assert_eq!(
        looksalive(&["check", &path("out/incident-1-1.lab.yaml")])
            .status
            .code(),
        Some(0)
    );
}

#[test]
fn input_without_a_row_is_inconclusive_and_a_missing_file_is_bad_usage() {
    let output = looksalive(&["why", "LICENSE-MIT", "--format", "json"]);
    let report: Json = serde_json::from_slice(&output.stdout).unwrap();
    assert_eq!(
        (output.status.code(), &report["incidents"]),
        (Some(2), &Json::Array(Vec::new()))
    );
    assert_eq!(looksalive(&["why", "no-such-file"]).status.code(), Some(64));
}

#[test]
fn the_samples_of_the_page_have_a_proven_cause_and_a_verified_fix() {
    let explained = text(&looksalive(&["why", "fixtures/samples/cluster-log.txt"]).stdout);
    assert!(
        explained.contains("\nIncident 1: node-down (proven)"),
        "{explained}"
    );
    let audited = text(&looksalive(&["audit", "fixtures/samples/listing.txt"]).stdout);
    for part in ["FILECLU (", "| Set-ClusterOwnerNode", "fix was verified"] {
        assert!(audited.contains(part), "{part}: {audited}");
    }
}

#[test]
fn a_second_run_does_not_read_the_report_of_the_first() {
    let folder = tempfile::tempdir().unwrap();
    let path = |name: &str| folder.path().join(name).to_str().unwrap().to_owned();
    fs::copy(root().join(TICKET), path("ERRORLOG.sql1")).unwrap();
    let run = || {
        let output = looksalive(&[
            "why",
            &path(""),
            "--report",
            &path("out"),
            "--format",
            "json",
        ]);
        serde_json::from_slice::<Json>(&output.stdout).unwrap()
    };
    let first = run();
    let second = run();
    assert_eq!(first["incidents"][0]["cause"], "network-lost");
    for key in ["files", "incidents", "down", "recovery"] {
        assert_eq!(first[key], second[key], "{key}");
    }
    assert!(
        second["notes"]
            .to_string()
            .contains("why.json was not read")
    );
}
