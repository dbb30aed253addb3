//! The labs and the stored data of every release, from `fixtures/released`.

use std::fs;
use std::path::Path;
use std::process::Command;

use serde_json::Value as Json;

use crate::commands::{looksalive, root, text};

const CORRECTED: &str = include_str!("../../../../fixtures/released/corrected.tsv");

fn json(arguments: &[&str]) -> Json {
    let output = looksalive(&[arguments, &["--format", "json"]].concat());
    let document = serde_json::from_slice(&output.stdout);
    document.unwrap_or_else(|_| panic!("{arguments:?}: {}", text(&output.stderr)))
}

/// Returns a lab without what depends on the layout of its text.
fn meaning(path: &Path) -> String {
    let mut lab = lab_file::check_path(path).unwrap().lab.unwrap();
    lab.text.clear();
    let lines = format!("{lab:#?}");
    let is_layout = |it: &&str| {
        ["line: ", "column: ", "text: "]
            .iter()
            .any(|key| it.trim().starts_with(key))
    };
    lines.lines().filter(|it| !is_layout(it)).collect()
}

fn assert_fix_changes_nothing(path: &Path) {
    let before = meaning(path);
    let fix = ["check", "--fix", path.to_str().unwrap()];
    let output = looksalive(&fix);
    assert!(output.status.success(), "{}", text(&output.stderr));
    assert!(meaning(path) == before, "{path:?}");
    let fixed = fs::read(path).unwrap();
    let again = text(&looksalive(&fix).stderr);
    assert!(
        !again.contains("upgrade") && fs::read(path).unwrap() == fixed,
        "{again}"
    );
}

/// Each release with the number of its labs, oldest first.
const RELEASES: [(&str, usize); 8] = [
    ("7318aced", 28),
    ("cb1af707", 38),
    ("a6d804d0", 45),
    ("85114906", 51),
    ("8316eec6", 52),
    ("2b1821de", 70),
    ("1d8f1182", 78),
    ("0.3.0", 80),
];

/// Unpacks the labs of a release, and returns their paths within `folder`.
fn unpack(release: &str, folder: &Path) -> Vec<String> {
    let archive = root().join(format!("fixtures/released/labs-{release}.tar.gz"));
    let mut tar = Command::new("tar");
    let unpacked = tar.arg("-xvzf").arg(archive).current_dir(folder).output();
    let names = text(&unpacked.unwrap().stdout);
    let labs = names.lines().filter(|it| it.ends_with(".lab.yaml"));
    labs.map(str::to_owned).collect()
}

/// Returns whether two files have the same text, also with their includes.
fn is_same_lab(one: &Path, other: &Path) -> bool {
    let whole = |path| lab_file::check_path(path).unwrap().lab.unwrap().text;
    fs::read(one).ok() == fs::read(other).ok() && whole(one) == whole(other)
}

/// Plays the labs that are new or changed in a release. In the simulator every shipped lab passed,
/// but for those whose clients need real processes.
fn labs_end_as_they_did(release: &str) {
    let place = RELEASES.iter().position(|(it, _)| *it == release).unwrap();
    let folder = tempfile::tempdir().unwrap();
    let labs = unpack(release, folder.path());
    assert_eq!(labs.len(), RELEASES[place].1);
    let earlier = tempfile::tempdir().unwrap();
    if let Some((before, _)) = RELEASES[..place].last() {
        unpack(before, earlier.path());
    }
    let is_new = |lab: &&String| !is_same_lab(&folder.path().join(lab), &earlier.path().join(lab));
    // All are compared first, because `--fix` rewrites included files.
    for lab in Vec::from_iter(test_depth::sample(10, &labs).filter(is_new)) {
        let path = folder.path().join(lab);
        let report = json(&["run", path.to_str().unwrap(), "--backend", "sim"]);
        let name = lab
            .trim_start_matches("topologies/")
            .trim_end_matches(".lab.yaml");
        let key = format!("{release}\t{name}\t");
        let corrected = CORRECTED.lines().find_map(|it| it.strip_prefix(&key));
        let (verdict, line) = match corrected.and_then(|it| it.split('\t').next()) {
            None if !lab.contains("/applications/") => ("passed", None),
            None | Some("-") => ("inconclusive", None),
            line => ("failed", line),
        };
        let steps = report["steps"].as_array().unwrap().iter();
        let failed = steps.filter(|it| it["verdict"] == "failed");
        let failed = Vec::from_iter(failed.map(|it| it["line"].to_string()));
        assert_eq!(failed, line.as_slice(), "{lab}");
        assert_eq!(report["verdict"], verdict, "{lab}");
        assert_fix_changes_nothing(&path);
    }
}

#[test]
fn labs_of_7318aced() {
    labs_end_as_they_did("7318aced");
}

#[test]
fn labs_of_cb1af707() {
    labs_end_as_they_did("cb1af707");
}

#[test]
fn labs_of_a6d804d0() {
    labs_end_as_they_did("a6d804d0");
}

#[test]
fn labs_of_85114906() {
    labs_end_as_they_did("85114906");
}

#[test]
fn labs_of_8316eec6() {
    labs_end_as_they_did("8316eec6");
}

#[test]
fn labs_of_2b1821de() {
    labs_end_as_they_did("2b1821de");
}

#[test]
fn labs_of_1d8f1182() {
    labs_end_as_they_did("1d8f1182");
}

#[test]
fn labs_of_0_3_0() {
    labs_end_as_they_did("0.3.0");
}

#[test]
fn fix_keeps_the_encoding_and_spares_a_part_that_another_lab_needs_as_it_is() {
    let folder = tempfile::tempdir().unwrap();
    let path = |name: &str| folder.path().join(name);
    let utf16 = |text: &str| {
        Vec::from_iter(
            format!("\u{feff}{text}")
                .encode_utf16()
                .flat_map(u16::to_le_bytes),
        )
    };
    let part = "networks: { lan: { subnet: 10.0.0.0/24 } }\nnodes: { n1: { networks: [lan] } }\n\
                cluster: { name: C, address: 10.0.0.9 }\nscenario: [{ do: pause, node: n1 }]\n";
    let old = utf16("lab: 2\r\nname: old # \u{e4}\r\ninclude: part.yaml\r\n");
    fs::write(path("part.yaml"), part).unwrap();
    fs::write(path("old.lab.yaml"), &old).unwrap();
    fs::write(
        path("new.lab.yaml"),
        "lab: 6\nname: new\ninclude: part.yaml\n",
    )
    .unwrap();
    let fix = || {
        looksalive(&[
            "check",
            "--json",
            "--fix",
            path("old.lab.yaml").to_str().unwrap(),
        ])
    };
    let refused = fix();
    let why = text(&refused.stdout);
    assert!(
        why.contains("new.lab.yaml uses it too")
            && why.contains("line 4: add `wait: false`")
            && why.contains("add `times: "),
        "{why}"
    );
    assert_eq!(refused.status.code(), Some(64));
    assert_eq!(fs::read(path("old.lab.yaml")).unwrap(), old);
    fs::remove_file(path("new.lab.yaml")).unwrap();
    assert!(fix().status.success());
    let new = "lab: 6\r\nname: old # \u{e4}\r\ninclude: part.yaml\r\ntimes: { boot: 20s }\r\n";
    assert_eq!(fs::read(path("old.lab.yaml")).unwrap(), utf16(new));
    assert_eq!(
        fs::read_to_string(path("part.yaml")).unwrap(),
        part.replace("n1 }]", "n1, wait: false }]")
    );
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
    for version in [2, 3, 6] {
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
fn hand_ins_with_hints_and_with_a_rewind_are_graded() {
    for version in [3, 4] {
        let file = format!("fixtures/released/hand-in-{version}.json");
        let rows = json(&["lessons", "grade", &file]);
        assert!(rows[0]["right"] == true && rows[0]["hints"] == 0, "{rows}");
    }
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
