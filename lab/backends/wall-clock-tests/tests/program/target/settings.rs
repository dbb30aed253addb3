//! Starting a target from a file, and what is said about files and flags that cannot be.

use std::io::{BufRead, BufReader};
use std::path::Path;
use std::process::{Command as Process, Output, Stdio};

use tempfile::TempDir;

fn target(folder: &Path) -> Process {
    let mut process = Process::new(env!("LOOKSALIVE_PROGRAM"));
    process.arg("target").current_dir(folder);
    process
}

fn refused(folder: &TempDir, arguments: &[&str], code: i32, parts: &[&str]) {
    let output: Output = target(folder.path()).args(arguments).output().unwrap();
    let told = String::from_utf8(output.stderr).unwrap();
    assert_eq!(output.status.code(), Some(code), "{arguments:?}: {told}");
    for part in parts {
        assert!(told.contains(part), "{part} is not in\n{told}");
    }
}

#[test]
fn a_file_says_what_flags_would_and_a_flag_beats_it() {
    let folder = tempfile::tempdir().unwrap();
    std::fs::create_dir(folder.path().join("labs")).unwrap();
    let text = "listen: [\"127.0.0.1:0\", \"127.0.0.1:0\"]\niqn: iqn.2024-01.example:filed\n\
                state: state\nformat: text\n\
                luns: { 0: \"1MiB,thin\", 7: { size: 2MiB, block: 4096, read-only: true } }\n";
    std::fs::write(folder.path().join("labs/disks.yaml"), text).unwrap();
    let mut process = target(folder.path())
        .args(["labs/disks.yaml", "--format", "json"])
        .stdout(Stdio::piped())
        .stderr(Stdio::null())
        .spawn()
        .unwrap();
    let lines = BufReader::new(process.stdout.take().unwrap()).lines();
    let ready = lines.map_while(Result::ok).find(|it| it.contains("ready"));
    process.kill().unwrap();
    process.wait().unwrap();
    assert_eq!(ready.unwrap().matches("127.0.0.1:").count(), 2);
    let state = folder.path().join("labs/state");
    assert_eq!(state.join("lun-0.disk").metadata().unwrap().len(), 1 << 20);
    assert_eq!(state.join("lun-7.disk").metadata().unwrap().len(), 2 << 20);
}

#[test]
fn everything_wrong_with_a_file_is_told_with_its_place() {
    let folder = tempfile::tempdir().unwrap();
    let text = "listn: [a]\niqn: Disk\nluns: { 0: { size: 1, blok: 512 }, 1: 5XB }\n";
    std::fs::write(folder.path().join("bad.yaml"), text).unwrap();
    let parts = [
        "bad.yaml:1:1",
        "`listen`",
        "bad.yaml:2:6",
        "bad.yaml:3:23",
        "`block`",
        "bad.yaml:3:39",
    ];
    refused(&folder, &["bad.yaml"], 64, &parts);
    refused(&folder, &["none.yaml"], 3, &["none.yaml"]);
    std::fs::write(folder.path().join("empty.yaml"), "state: s").unwrap();
    refused(&folder, &["empty.yaml"], 64, &["needs a LUN"]);
}

#[test]
fn flags_that_cannot_be_are_refused_with_what_to_write() {
    let folder = tempfile::tempdir().unwrap();
    std::fs::write(folder.path().join("file"), "").unwrap();
    let cases: [(&[&str], i32, &str); 7] = [
        (&["--state", "file", "--lun", "0=1MiB"], 3, "is a file"),
        (&["--state", "s", "--lun", "0=1XB"], 64, "GiB"),
        (
            &["--state", "s", "--lun", "0=1MiB", "--lun", "0=1MiB"],
            64,
            "twice",
        ),
        (&["--state", "s", "--lun", "0=1MiB,physical=3"], 64, "128"),
        (
            &["--state", "s", "--lun", "0=,file=none"],
            64,
            "needs a size",
        ),
        (
            &["--state", "s", "--lun", "0=1MiB", "--iqn", "x"],
            64,
            "iqn.",
        ),
        (
            &["--state", "s", "--lun", "0=1MiB", "--mutual-chap", "a:b"],
            64,
            "--chap",
        ),
    ];
    for (arguments, code, part) in cases {
        refused(&folder, arguments, code, &[part]);
    }
}

/// Starts a target with these LUNs in the folder `s`, and kills it when it is ready.
fn serve_once(folder: &TempDir, luns: &[&str]) {
    let mut process = target(folder.path());
    process.args(["--listen", "127.0.0.1:0", "--state", "s"]);
    process.args(luns.iter().flat_map(|it| ["--lun", it]));
    let mut child = process.stderr(Stdio::piped()).spawn().unwrap();
    let mut lines = BufReader::new(child.stderr.take().unwrap()).lines();
    let is_ready = lines.any(|it| it.unwrap().starts_with("ready"));
    child.kill().unwrap();
    child.wait().unwrap();
    assert!(is_ready, "{luns:?}");
}

#[test]
fn a_file_of_the_user_in_the_state_folder_is_refused_and_stays() {
    let arguments = ["--state", "s", "--lun", "0=1MiB", "--lun", "1=1MiB"];
    for (name, is_used) in [
        ("lock", false),
        ("identity", false),
        ("identity.new", false),
        ("lun-0.disk", false),
        ("lun-0.reservations", false),
        ("lun-1.disk", true),
    ] {
        let folder = tempfile::tempdir().unwrap();
        let state = folder.path().join("s");
        std::fs::create_dir(&state).unwrap();
        if is_used {
            serve_once(&folder, &["0=1MiB"]);
        }
        std::fs::write(state.join(name), "my work").unwrap();
        let files = state.read_dir().unwrap().count();
        refused(&folder, &arguments, 64, &[name, "Move it away"]);
        assert_eq!(std::fs::read(state.join(name)).unwrap(), b"my work");
        assert_eq!(state.read_dir().unwrap().count(), files, "{name}");
    }
}

#[test]
fn an_image_that_has_gone_missing_is_not_replaced_by_a_blank_one() {
    let folder = tempfile::tempdir().unwrap();
    let first = "0=1MiB,file=first.img";
    let second = "1=1MiB,file=second.img";
    serve_once(&folder, &[first]);
    serve_once(&folder, &[first, second]);
    let image = folder.path().join("second.img");
    std::fs::remove_file(&image).unwrap();
    let assert_refused = || {
        let parts = ["second.img, the image of LUN 1, is missing", "empty file"];
        refused(&folder, &["--state", "s", "--lun", second], 3, &parts);
        assert!(!image.exists());
    };
    assert_refused();
    // Earlier releases kept no list.
    for name in ["s/lun-list", "s/lun-list.seal"] {
        std::fs::remove_file(folder.path().join(name)).unwrap();
    }
    assert_refused();
    std::fs::write(&image, "").unwrap();
    serve_once(&folder, &[first, second]);
}
