//! The labs and the stored data of every release, from `fixtures/released`.

use std::fs;
use std::process::Command;

use serde_json::Value as Json;

use crate::commands::{looksalive, root, text};

const CORRECTED: &str = include_str!("../../../../fixtures/released/corrected.tsv");

fn json(arguments: &[&str]) -> Json {
    let output = looksalive(&[arguments, &["--format", "json"]].concat());
    let document = serde_json::from_slice(&output.stdout);
    document.unwrap_or_else(|_| panic!("{arguments:?}: {}", text(&output.stderr)))
}

/// In the simulator every shipped lab passed, but for those whose clients need real processes.
fn labs_end_as_they_did(release: &str, count: usize) {
    let folder = tempfile::tempdir().unwrap();
    let archive = root().join(format!("fixtures/released/labs-{release}.tar.gz"));
    let unpacked = Command::new("tar")
        .arg("-xvzf")
        .arg(archive)
        .current_dir(&folder)
        .output();
    let names = text(&unpacked.unwrap().stdout);
    let labs = Vec::from_iter(names.lines().filter(|it| it.ends_with(".lab.yaml")));
    assert_eq!(labs.len(), count);
    for lab in depth::sample(10, labs) {
        let path = folder.path().join(lab);
        let report = json(&["run", path.to_str().unwrap(), "--backend", "sim"]);
        let key = format!("{release}\t{}\t", report["lab"].as_str().unwrap());
        let corrected = Vec::from_iter(CORRECTED.lines().filter_map(|it| it.strip_prefix(&key)));
        let steps = report["steps"].as_array().unwrap().iter();
        let failed = steps.filter(|it| it["verdict"] == "failed");
        assert_eq!(
            Vec::from_iter(failed.map(|it| it["line"].to_string())),
            corrected,
            "{lab}"
        );
        let verdict = match corrected.as_slice() {
            [] if lab.contains("/applications/") => "inconclusive",
            [] => "passed",
            _ => "failed",
        };
        assert_eq!(report["verdict"], verdict, "{lab}");
    }
}

#[test]
fn labs_of_7318aced() {
    labs_end_as_they_did("7318aced", 28);
}

#[test]
fn labs_of_cb1af707() {
    labs_end_as_they_did("cb1af707", 38);
}

#[test]
fn labs_of_a6d804d0() {
    labs_end_as_they_did("a6d804d0", 45);
}

#[test]
fn labs_of_85114906() {
    labs_end_as_they_did("85114906", 51);
}

#[test]
fn labs_of_8316eec6() {
    labs_end_as_they_did("8316eec6", 52);
}

#[test]
fn labs_of_2b1821de() {
    labs_end_as_they_did("2b1821de", 70);
}

#[test]
fn manual_names_every_corrected_lab() {
    let page = fs::read_to_string(root().join("docs/versions.md")).unwrap();
    for row in CORRECTED.lines() {
        let lab = row.split('\t').nth(1).unwrap();
        assert!(page.contains(&format!("`{lab}`")), "{row}");
    }
}

#[test]
fn shard_results_are_merged() {
    let swarm = json(&["merge", "fixtures/released/shards-1/swarm"]);
    assert_eq!([&swarm["seeds"], &swarm["failed"]], [5, 0]);
    let suite = json(&["merge", "fixtures/released/shards-1/suite"]);
    assert_eq!(suite["verdict"], "passed");
    assert_eq!(suite["counts"]["passed"], 8);
}

#[test]
fn collector_files_are_audited() {
    for version in [2, 3] {
        let path = format!("fixtures/released/collector-{version}.json");
        assert_eq!(json(&["audit", &path])["verdict"], "passed");
        let lab = text(&looksalive(&["import", &path]).stdout);
        for part in ["10.0.0.2", "witness: { disk:", "FS1", "[disk] and [name]"] {
            assert!(lab.contains(part), "{part}: {lab}");
        }
    }
}

#[test]
fn bundle_is_audited_and_explained() {
    let path = "fixtures/released/bundle-1.zip";
    assert_eq!(json(&["audit", path])["verdict"], "passed");
    assert!(text(&looksalive(&["why", path]).stdout).contains("online-failed (proven)"));
}

#[test]
fn hand_in_is_graded() {
    let rows = json(&["lessons", "grade", "fixtures/released/hand-in-1.json"]);
    let rights = rows.as_array().unwrap().iter().map(|it| &it["right"]);
    assert_eq!(Vec::from_iter(rights), [true, false, true]);
}

#[test]
fn hand_in_of_tickets_is_graded() {
    let rows = json(&["lessons", "grade", "fixtures/released/hand-in-2.json"]);
    let rows = rows.as_array().unwrap();
    let rights = rows.iter().map(|it| &it["right"]);
    assert_eq!(Vec::from_iter(rights), [true, true, false]);
    assert!(
        rows.iter()
            .all(|it| it["hints"].is_null() && it["revealed"].is_null())
    );
}
