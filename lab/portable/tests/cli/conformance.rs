//! The report of `conformance run`, its comparison with earlier ones, and known failures.

use std::fs;
use std::path::Path;

use serde_json::{Value, json};

use crate::commands::{looksalive, text};

const CASE: &str = "failover-timing/a-silent-node-is-removed-in-time";

/// Runs the case on 2022, and returns the exit code and all output.
fn run(more: &[&str]) -> (Option<i32>, String) {
    let output = looksalive(&[&["conformance", "run", CASE, "--release=2022"], more].concat());
    (
        output.status.code(),
        text(&output.stdout) + &text(&output.stderr),
    )
}

fn edit(file: &Path, change: impl FnOnce(&mut Value)) {
    let mut json: Value = serde_json::from_slice(&fs::read(file).unwrap()).unwrap();
    change(&mut json);
    fs::write(file, json.to_string()).unwrap();
}

/// Makes the stored run an interrupted one whose case has failed, which the next run resumes.
fn plant_failure(folder: &Path) {
    let periods = json!([{ "from": 0, "health": "bad", "text": "<i>gone" }]);
    let timeline =
        json!({ "lanes": [{ "name": "n1", "periods": periods }], "steps": [], "end": 9 });
    edit(&folder.join("shard-1-of-1.json"), |stored| {
        stored["complete"] = false.into();
        stored["found"][0]["verdict"] = "failed".into();
        stored["found"][0]["timeline"] = timeline;
    });
}

#[test]
fn the_report_says_what_was_tested_and_has_every_subject() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().to_str().unwrap();
    let both = ["--subject=sim", "--subject=sim", "--report", path];
    assert_eq!(run(&both).0, Some(0));
    let read = |name| fs::read_to_string(folder.path().join(name)).unwrap();
    let page = read("report.html");
    let filter = format!("filter “{CASE}”: 1 of ");
    for part in [
        &filter,
        " left out",
        "Server 2022",
        "virtual time",
        "2 of 2 runs",
        "22.2 s",
    ] {
        assert!(page.contains(part), "{part}");
    }
    assert_eq!(
        read("junit.xml")
            .matches(&format!("<testcase name=\"{CASE} 2022"))
            .count(),
        2
    );
    assert!(text(&looksalive(&["merge", path]).stdout).contains("0 with different verdicts"));
}

#[test]
fn a_run_is_compared_with_a_folder_a_page_or_json() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().to_str().unwrap();
    run(&["--report", path]);
    for earlier in ["", "/report.html", "/report.json"] {
        let (code, printed) = run(&["--report", path, "--compare", &format!("{path}{earlier}")]);
        let is_same = printed.contains("0 of 1 verdict changed, 0 of 1 time grew");
        assert!(code == Some(0) && is_same, "{printed}");
    }
    edit(&folder.path().join("report.json"), |report| {
        report["cases"][0]["times"][0]["ms"] = 11_000.into();
    });
    let (code, printed) = run(&["--compare", path]);
    assert!(
        code == Some(0) && printed.contains("after 22.2 s, before 11.0 s"),
        "{printed}"
    );

    fs::remove_file(folder.path().join("report.json")).unwrap();
    plant_failure(folder.path());
    let (code, printed) = run(&["--compare", path]);
    assert!(
        code == Some(64) && printed.contains("has not finished"),
        "{printed}"
    );
}

#[test]
fn released_shards_are_compared_with_a_run_of_their_cases() {
    let shards = "--compare=fixtures/released/shards-1/suite";
    let output = looksalive(&["conformance", "run", "looks-alive/asked-every", shards]);
    assert!(text(&output.stdout).contains("0 of 8 verdicts changed"));
    let (code, printed) = run(&[shards]);
    assert!(
        code == Some(64) && printed.contains("none of these cases"),
        "{printed}"
    );
}

#[test]
fn a_known_failure_from_a_file_of_windows_never_reads_as_passed() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().to_str().unwrap();
    let list = folder.path().join("known.txt");
    let lines = format!("\u{feff}{CASE}: <b>für später\r\n");
    let utf16 = lines.encode_utf16().flat_map(u16::to_le_bytes);
    fs::write(&list, Vec::from_iter(utf16)).unwrap();
    let flags = ["--report", path, "--known-failures", list.to_str().unwrap()];
    let (code, printed) = run(&flags);
    assert!(
        code == Some(0) && printed.contains("1 known failure did not occur"),
        "{printed}"
    );

    plant_failure(folder.path());
    let (code, printed) = run(&flags);
    assert!(
        code == Some(0) && printed.contains("on sim: failed, only as known"),
        "{printed}"
    );
    let read = |name| fs::read_to_string(folder.path().join(name)).unwrap();
    let page = read("report.html");
    let xml = read("junit.xml");
    assert!(page.contains("failed 1 of 1 case, only as known") && page.contains("data-health"));
    assert!(!page.contains("<i>gone") && !page.contains("<b>für"));
    assert!(
        xml.contains("<skipped message=\"known failure: &lt;b&gt;für später"),
        "{xml}"
    );
    assert_eq!(looksalive(&["merge", path]).status.code(), Some(1));
    assert_eq!(
        looksalive(&["merge", path, flags[2], flags[3]])
            .status
            .code(),
        Some(0)
    );
}
