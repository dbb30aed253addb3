//! The program as scripts see it: exit codes, streams, JSON.

mod explain;
mod lessons;
mod logging;
mod names;
mod outputs;
mod replay;
mod variables;
mod verdicts;
mod why;

use std::path::{Path, PathBuf};
use std::process::{Command, Output, Stdio};

use serde_json::Value as Json;

pub(crate) fn root() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../..")
}

/// The program as on a desk, wherever the tests run.
fn command(arguments: &[&str]) -> Command {
    let mut command = Command::new(env!("CARGO_BIN_EXE_looksalive-portable"));
    command.args(arguments).current_dir(root());
    command.env_remove("GITHUB_ACTIONS");
    command
}

pub(crate) fn looksalive(arguments: &[&str]) -> Output {
    let output = command(arguments).output();
    output.expect("the program starts")
}

/// What a command that ends well prints for these lines of input.
fn typed(arguments: &[&str], lines: &str) -> String {
    let mut program = command(arguments);
    program.stdin(Stdio::piped()).stdout(Stdio::piped());
    let mut running = program.spawn().expect("the program starts");
    let stdin = running.stdin.as_mut().expect("it has an input");
    std::io::Write::write_all(stdin, lines.as_bytes()).expect("it reads");
    let output = running.wait_with_output().expect("it ends");
    assert_eq!(output.status.code(), Some(0), "{}", text(&output.stdout));
    text(&output.stdout)
}

pub(crate) fn text(bytes: &[u8]) -> String {
    String::from_utf8(bytes.to_vec()).expect("output is UTF-8")
}

const GOOD: &str = "topologies/two-node-disk-witness.lab.yaml";
const BAD: &str = "fixtures/labs/bad/unknown-key-network.lab.yaml";
const WARNED: &str = "fixtures/labs/bad/warning-even-votes.lab.yaml";

#[test]
fn a_good_lab_ends_in_zero_with_one_line() {
    let output = looksalive(&["check", GOOD]);
    assert_eq!(output.status.code(), Some(0));
    assert_eq!(
        text(&output.stdout),
        format!("{GOOD}: good (2 nodes, 1 role, 3 steps)\n")
    );
    assert_eq!(text(&output.stderr), "");
}

#[test]
fn a_warning_is_shown_and_ends_in_zero() {
    let output = looksalive(&["check", WARNED]);
    assert_eq!(output.status.code(), Some(0));
    assert!(text(&output.stdout).ends_with(", 1 warning\n"));
    assert!(text(&output.stderr).contains("even-votes"));
}

#[test]
fn a_bad_lab_ends_in_64_with_place_and_hint_and_without_colour() {
    let output = looksalive(&["check", GOOD, BAD]);
    assert_eq!(output.status.code(), Some(64));
    let shown = text(&output.stderr);
    assert!(shown.contains(&format!("{BAD}:5:10")) && shown.contains("did you mean `subnet`?"));
    assert!(!shown.contains('\u{1b}'));
    assert!(text(&output.stdout).contains(&format!("{BAD}: 1 error, 0 warnings\n")));
}

#[test]
fn json_holds_every_file_with_its_verdict() {
    let output = looksalive(&[
        "check",
        "--format",
        "json",
        GOOD,
        BAD,
        WARNED,
        "no/such/file",
    ]);
    assert_eq!(output.status.code(), Some(64));
    let document: Json = serde_json::from_slice(&output.stdout).expect("one JSON document");
    assert_eq!(document["version"], 1);
    let verdicts: Vec<&str> = (0..4)
        .filter_map(|index| document["files"][index]["verdict"].as_str())
        .collect();
    assert_eq!(verdicts, ["passed", "failed", "passed", "failed"]);
    let found = &document["files"][1]["diagnostics"][0];
    assert_eq!(
        (&found["line"], &found["column"]),
        (&Json::from(5), &Json::from(10))
    );
    assert_eq!(found["rule"], "unknown-key");
    assert_eq!(found["severity"], "error");
    assert_eq!(document["files"][3]["diagnostics"][0]["rule"], "unreadable");
    assert_eq!(document["files"][0]["advice"].to_string(), "[]");
    assert_eq!(text(&output.stderr), "");
}

#[test]
fn files_that_cannot_be_read_end_in_64() {
    for path in ["no/such/file.lab.yaml", "topologies"] {
        let output = looksalive(&["check", path]);
        assert_eq!(output.status.code(), Some(64), "{path}");
        assert!(text(&output.stderr).contains(path));
    }
}

#[test]
fn bad_usage_ends_in_64_and_help_in_zero() {
    for arguments in [
        &["check"][..],
        &[],
        &["chekc", GOOD],
        &["check", "--format", "xml", GOOD],
    ] {
        let output = looksalive(arguments);
        assert_eq!(output.status.code(), Some(64), "{arguments:?}");
        assert!(!output.stderr.is_empty(), "{arguments:?}");
    }
    for arguments in [&["--help"][..], &["check", "--help"], &["--version"]] {
        let output = looksalive(arguments);
        assert_eq!(output.status.code(), Some(0), "{arguments:?}");
        assert!(!output.stdout.is_empty(), "{arguments:?}");
    }
}

#[test]
fn schema_prints_the_committed_schema() {
    let output = looksalive(&["schema"]);
    assert_eq!(output.status.code(), Some(0));
    let committed = std::fs::read_to_string(root().join("schemas/lab-1.schema.json"));
    let same = text(&output.stdout) == committed.expect("the schema is committed");
    assert!(
        same,
        "the program prints another schema than the committed one"
    );
}

#[test]
fn a_reader_that_goes_away_is_no_error() {
    let mut child = Command::new(env!("CARGO_BIN_EXE_looksalive-portable"))
        .arg("schema")
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .expect("the program starts");
    drop(child.stdout.take());
    let output = child.wait_with_output().expect("the program ends");
    assert_eq!(output.status.code(), Some(0));
    assert_eq!(text(&output.stderr), "");
}

#[test]
fn a_report_folder_that_cannot_be_used_is_noticed_before_the_run() {
    let file = std::env::temp_dir().join(format!("looksalive-{}-not-a-folder", std::process::id()));
    std::fs::write(&file, "kept").expect("a file can be written");
    let output = looksalive(&["run", GOOD, "--report", &file.to_string_lossy()]);
    let kept = std::fs::read_to_string(&file).expect("it is still there");
    std::fs::remove_file(&file).expect("it can be removed");
    assert_eq!(output.status.code(), Some(3));
    assert_eq!(text(&output.stdout), "", "nothing ran");
    assert!(text(&output.stderr).contains("it is not a folder"));
    assert_eq!(kept, "kept");
}

#[test]
fn a_page_that_finds_no_room_is_noticed_before_the_run() {
    let output = looksalive(&["run", GOOD, "--html", "no such folder/run.html"]);
    assert_eq!(output.status.code(), Some(3));
    assert_eq!(text(&output.stdout), "", "nothing ran");
    assert!(text(&output.stderr).contains("cannot write no such folder/run.html"));
}

#[test]
fn lessons_and_answers_that_are_none_are_bad_usage() {
    for arguments in [
        ["lessons", "ask", "99"],
        ["lessons", "show", "nothing"],
        ["lessons", "grade", "Cargo.toml"],
        ["open", "--ask", GOOD],
    ] {
        let output = looksalive(&arguments);
        assert_eq!(output.status.code(), Some(64), "{arguments:?}");
        assert_eq!(text(&output.stdout), "");
    }
}

const SHOWN: &str = "lab: 6
name: shown
about: Text with <markup> & signs
networks: { lan: { subnet: 10.0.0.0/24 } }
nodes: { n1: { networks: [lan] } }
cluster: { name: CLU, address: 10.0.0.100 }
scenario:
  - name: form
    explain: One node is \"enough\" here.
    expect: { cluster: quorate, within: 60s }
  - expect: { exec: 'true', node: n1 }
  - expect: { node: n1, is: down }
report: { formats: [tap, libtest-json, html], keep: { logs: on-failure, trace: never } }
";

#[test]
fn a_report_has_the_formats_that_the_lab_file_asks_for() {
    let folder = tempfile::tempdir().expect("a folder");
    let lab = folder.path().join("shown.lab.yaml");
    std::fs::write(&lab, SHOWN).expect("the lab can be written");
    let report = folder.path().join("report");
    let output = looksalive(&[
        "run",
        &lab.to_string_lossy(),
        "--report",
        &report.to_string_lossy(),
    ]);
    assert_eq!(output.status.code(), Some(1), "{}", text(&output.stderr));
    let read = |name: &str| std::fs::read_to_string(report.join(name)).unwrap_or_default();
    let tap = read("report.tap");
    assert!(
        tap.starts_with("TAP version 13\n1..4\nok 1 - line 10: expect"),
        "{tap}"
    );
    assert!(tap.contains("# SKIP backend `sim` cannot do this"), "{tap}");
    assert!(tap.contains("\nnot ok 3 - line 12: expect"), "{tap}");
    assert!(read("junit.xml").contains("classname=\"shown\""));
    let lines = read("libtest.json");
    let last: Json = serde_json::from_str(lines.lines().last().unwrap_or_default()).expect("JSON");
    assert_eq!(
        (&last["passed"], &last["failed"]),
        (&Json::from(2), &Json::from(1))
    );
    let page = read("report.html");
    assert!(!page.contains("<markup>"), "what users wrote stays text");
    let data = page.split_once("id=\"data\">").map_or("", |(_, rest)| rest);
    let data = data.split_once("</script>").map_or("", |(data, _)| data);
    let recording: Json = serde_json::from_str(data).expect("the page has its film inside");
    let recording = &recording["film"];
    assert_eq!(recording["lab"]["title"], "Text with <markup> & signs");
    assert_eq!(
        recording["chapters"][0]["explain"],
        "One node is \"enough\" here."
    );
    assert_eq!(recording["report"]["verdict"], "failed");
    assert!(!report.join("events.ndjson").exists() && report.join("cluster-n1.log").exists());
}

#[test]
fn github_actions_gets_annotations_and_a_summary_without_being_asked() {
    let folder = tempfile::tempdir().expect("a folder");
    let lab = folder.path().join("shown.lab.yaml");
    std::fs::write(&lab, SHOWN).expect("the lab can be written");
    let summary = folder.path().join("summary.md");
    let run = |more: &[&str]| {
        let mut command = command(&[&["run", "shown.lab.yaml"], more].concat());
        command.current_dir(folder.path());
        command.env("GITHUB_WORKSPACE", folder.path());
        command.env("GITHUB_STEP_SUMMARY", &summary);
        let output = command.env("GITHUB_ACTIONS", "true").output();
        let output = output.expect("the program starts");
        assert_eq!(output.status.code(), Some(1));
        text(&output.stdout)
    };
    let shown = run(&[]);
    assert!(shown.contains("\nverdict: failed"), "people read it too");
    let place = "\n::error file=shown.lab.yaml,line=12,col=";
    assert!(shown.contains(place), "{shown}");
    let told = std::fs::read_to_string(&summary).expect("there is a summary");
    assert!(told.starts_with("### shown\\: failed"), "{told}");
    assert!(!run(&["--format", "text"]).contains("::error"));
    assert!(run(&["--format", "json"]).starts_with('{'));
    assert_eq!(std::fs::read_to_string(&summary).ok(), Some(told));
}

#[test]
fn a_machine_with_more_processors_than_there_are_is_warned_of_for_containers() {
    let folder = tempfile::tempdir().expect("a folder");
    let lab = folder.path().join("greedy.lab.yaml");
    let greedy = SHOWN.replace("networks: [lan]", "networks: [lan], cpu: 900000");
    std::fs::write(&lab, greedy).expect("the lab can be written");
    let path = lab.to_string_lossy();
    let warned = looksalive(&["check", "--backend", "docker", &path]);
    assert_eq!(warned.status.code(), Some(0));
    assert!(text(&warned.stderr).contains("n1 wants 900000 processors"));
    assert_eq!(text(&looksalive(&["check", &path]).stderr), "");
}

#[test]
fn shrink_says_when_there_is_nothing_to_reduce_and_completions_are_printed() {
    let output = looksalive(&["shrink", "--seed", "2", "--for", "1s"]);
    assert_eq!(output.status.code(), Some(2));
    assert_eq!(text(&output.stdout), "seed 2 does not fail\n");
    for shell in ["bash", "zsh", "fish"] {
        let output = looksalive(&["completion", shell]);
        assert_eq!(output.status.code(), Some(0));
        assert!(text(&output.stdout).contains("conformance"));
    }
}

#[test]
fn the_version_and_a_report_name_the_commit() {
    let number = env!("CARGO_PKG_VERSION");
    let name = match env!("LOOKSALIVE_COMMIT") {
        "" => format!("looksalive {number}"),
        commit => format!("looksalive {number} ({commit})"),
    };
    assert_eq!(text(&looksalive(&["--version"]).stdout).trim(), name);
    let folder = tempfile::tempdir().unwrap();
    let page = folder.path().join("audit.html");
    let listing = "fixtures/released/collector-3.json";
    looksalive(&["audit", listing, "--html", page.to_str().unwrap()]);
    assert!(std::fs::read_to_string(page).unwrap().contains(&name));
}

#[cfg(target_os = "linux")]
#[test]
fn an_interrupt_ends_in_130() {
    use rustix::process::{Pid, Signal, kill_process};

    let mut program = Command::new(env!("CARGO_BIN_EXE_looksalive-portable"));
    program.args(["swarm", "--seeds", "1000000", "--for", "1h"]);
    program.stdout(Stdio::null()).stderr(Stdio::null());
    let mut running = program
        .current_dir(root())
        .spawn()
        .expect("the program starts");
    // A busy computer can take any time to get to the program's handler.
    let status = format!("/proc/{}/status", running.id());
    let catches_interrupt = || {
        let status = std::fs::read_to_string(&status).unwrap();
        let mask = status.lines().find_map(|it| it.strip_prefix("SigCgt:"));
        u64::from_str_radix(mask.unwrap().trim(), 16).unwrap() & 0b10 != 0
    };
    for _ in (0..6000).take_while(|_| !catches_interrupt()) {
        std::thread::sleep(std::time::Duration::from_millis(10));
    }
    kill_process(Pid::from_child(&running), Signal::INT).unwrap();
    assert_eq!(running.wait().expect("it ends").code(), Some(130));
}

#[test]
fn a_lesson_asks_before_each_step_and_keeps_score() {
    const LESSON: &str = "topologies/force-quorum.lab.yaml";
    let mut program = Command::new(env!("CARGO_BIN_EXE_looksalive-portable"));
    program.args(["run", "--ask", LESSON]).current_dir(root());
    program.stdin(Stdio::piped()).stdout(Stdio::piped());
    let mut running = program.spawn().expect("the program starts");
    let mut stdin = running.stdin.take().expect("it has an input");
    std::io::Write::write_all(&mut stdin, b"yes\nn5 n4\n").expect("it reads");
    drop(stdin);
    let output = running.wait_with_output().expect("it ends");
    let shown = text(&output.stdout);
    assert_eq!(output.status.code(), Some(0), "{shown}");
    for argv in [
        "level: advanced\n",
        "> Wrong, the answer is: no\n",
        "> Right: n4, n5\n",
        "score: 1 of 2\n",
    ] {
        assert!(shown.contains(argv), "`{argv}` in {shown}");
    }
    let output = looksalive(&["run", "--ask", GOOD]);
    assert_eq!(output.status.code(), Some(64));
    assert!(text(&output.stderr).contains("has no questions"));
}

#[test]
fn the_built_in_labs_are_listed_and_play_without_a_checkout() {
    let folder = tempfile::tempdir().unwrap();
    let run = |arguments: &[&str]| {
        let program = Command::new(env!("CARGO_BIN_EXE_looksalive-portable"))
            .args(arguments)
            .current_dir(folder.path())
            .output();
        program.expect("the program starts")
    };
    let listed = run(&["run"]);
    assert_eq!(listed.status.code(), Some(0));
    let row = |line: &str| line.trim_start().starts_with("two-node-disk-witness ");
    let listed = text(&listed.stdout);
    assert!(
        listed
            .lines()
            .any(|line| row(line) && line.contains("Two nodes and a disk witness"))
    );
    let listed: Json = serde_json::from_slice(&run(&["run", "--format", "json"]).stdout).unwrap();
    for lab in test_depth::sample(8, listed["labs"].as_array().unwrap()) {
        let name = lab["name"].as_str().unwrap();
        assert_eq!(run(&["check", name]).status.code(), Some(0), "{name}");
        assert_eq!(
            run(&["new", "mine", "--from", name]).status.code(),
            Some(0),
            "{name}"
        );
        assert_eq!(
            run(&["check", "mine.lab.yaml"]).status.code(),
            Some(0),
            "{name}"
        );
        std::fs::remove_file(folder.path().join("mine.lab.yaml")).unwrap();
    }
    assert_eq!(run(&["run", "three-node-majority"]).status.code(), Some(0));
}

#[test]
fn a_new_lab_file_has_comments_and_overwrites_nothing() {
    let folder = tempfile::tempdir().unwrap();
    let new = |name: &str| {
        let mut program = Command::new(env!("CARGO_BIN_EXE_looksalive-portable"));
        program.args(["new", name]).current_dir(folder.path());
        program.output().expect("the program starts").status.code()
    };
    assert_eq!(new("mine"), Some(0));
    let written = std::fs::read_to_string(folder.path().join("mine.lab.yaml")).unwrap();
    assert!(written.contains("\nname: mine\n") && written.starts_with("# The smallest cluster"));
    assert_eq!(new("mine"), Some(64));
    assert_eq!(new("../elsewhere"), Some(64));
}

#[test]
fn a_file_wins_over_the_built_in_lab_of_its_name() {
    let folder = tempfile::tempdir().unwrap();
    std::fs::write(folder.path().join("sixteen-nodes"), "lab: 6\nnmae: x\n").unwrap();
    let mut program = Command::new(env!("CARGO_BIN_EXE_looksalive-portable"));
    program
        .args(["run", "sixteen-nodes"])
        .current_dir(folder.path());
    assert_eq!(program.output().unwrap().status.code(), Some(64));
}
