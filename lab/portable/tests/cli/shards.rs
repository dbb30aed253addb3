//! A run that is spread over machines: its shards, what they keep, and the report of them all. No
//! engine is needed: its variables are.

use std::fs;
use std::path::Path;
use std::process::{Command, Output, Stdio};
use std::time::Duration;

use serde_json::Value as Json;

/// The program as an engine starts it, with these variables.
fn started(arguments: &[&str], variables: &[(&str, &str)]) -> Command {
    let mut command = Command::new(env!("CARGO_BIN_EXE_looksalive-portable"));
    command.args(arguments);
    for name in [
        "JOB_COMPLETION_INDEX",
        "SLURM_ARRAY_TASK_ID",
        "CI_NODE_INDEX",
    ] {
        command.env_remove(name);
    }
    command.envs(variables.iter().copied());
    command
}

fn looksalive(arguments: &[&str]) -> Output {
    started(arguments, &[])
        .output()
        .expect("the program starts")
}

fn text(bytes: &[u8]) -> String {
    String::from_utf8(bytes.to_vec()).expect("output is UTF-8")
}

fn json(output: &Output) -> Json {
    let why = text(&output.stderr);
    serde_json::from_slice(&output.stdout).unwrap_or_else(|error| panic!("{error}: {why}"))
}

fn seeds(document: &Json) -> Vec<u64> {
    let traces = document["traces"].as_array().expect("there are traces");
    let seeds = traces.iter().filter_map(|it| it["seed"].as_u64());
    seeds.collect()
}

const SWARM: [&str; 5] = ["swarm", "--seeds", "7", "--for", "1s"];

#[test]
fn a_shard_is_what_the_engine_says_unless_the_command_line_does() {
    let index = [("JOB_COMPLETION_INDEX", "1"), ("JOB_COMPLETIONS", "3")];
    let run = |more: &[&str]| {
        let arguments = [&SWARM[..], &["--format", "json"], more].concat();
        let output = started(&arguments, &index).output();
        output.expect("the program starts")
    };
    let output = run(&[]);
    assert_eq!(seeds(&json(&output)), [2, 5]);
    let first = text(&output.stderr);
    let first = first.lines().next().unwrap_or_default();
    assert!(first.starts_with("looksalive: shard 2 of 3"), "{first}");
    let output = run(&["--shard", "3/3"]);
    assert_eq!(seeds(&json(&output)), [3, 6]);
    assert_eq!(text(&output.stderr), "");
}

#[test]
fn a_shard_that_was_killed_goes_on_where_it_was() {
    let folder = tempfile::tempdir().expect("there is room");
    let path = folder.path().to_str().expect("the path is text");
    let arguments = ["swarm", "--seeds", "200", "--for", "1s", "--report", path];
    let arguments = [&arguments[..], &["--format", "json"]].concat();
    let mut command = started(&arguments, &[]);
    let command = command.stdout(Stdio::null()).stderr(Stdio::null());
    let mut command = command.spawn().expect("the program starts");
    let file = folder.path().join("shard-1-of-1.json");
    while !file.exists() {
        assert_eq!(
            command
                .try_wait()
                .expect("it can be asked")
                .filter(|_| !file.exists()),
            None
        );
        std::thread::sleep(Duration::from_millis(20));
    }
    command.kill().expect("it can be killed");
    command.wait().expect("it ends");
    let kept: Json = serde_json::from_slice(&fs::read(&file).unwrap()).expect("it is whole");
    let before = kept["found"]["seeds"].as_u64().expect("a number");
    assert!(before > 0);

    let output = looksalive(&arguments);
    let document = json(&output);
    assert_eq!(document["seeds"], 200);
    let played = seeds(&document);
    let next = before + 1;
    // None is played twice, and none is left out.
    assert_eq!(played, (next..=200).collect::<Vec<_>>());
    let printed = text(&output.stderr);
    assert!(
        printed.contains(&format!("going on at seed {next}")),
        "{printed}"
    );

    assert_eq!(document["resumed"]["before_seed"], next);

    let other = [&arguments[..], &["--first-seed", "2"]].concat();
    let output = looksalive(&other);
    assert_eq!(output.status.code(), Some(3));
    assert!(text(&output.stderr).contains("is of another run"));
}

#[test]
fn a_shard_does_not_join_those_of_another_command() {
    let folder = tempfile::tempdir().expect("there is room");
    let path = folder.path().to_str().expect("the path is text");
    let run = |seeds, shard| {
        let line = ["swarm", seeds, "--for=1s", "--report", path, shard];
        looksalive(&line).status.code()
    };
    assert_eq!(run("--seeds=4", "--shard=2/2"), Some(0));
    assert_eq!(run("--seeds=2", "--shard=1/2"), Some(3));
    assert_eq!(run("--seeds=4", "--shard=1/2"), Some(0));
}

#[test]
fn finished_swarm_runs_again() {
    let folder = tempfile::tempdir().unwrap();
    let report = [
        "--format",
        "json",
        "--report",
        folder.path().to_str().unwrap(),
    ];
    let [first, second] = [(); 2].map(|()| json(&looksalive(&[&SWARM[..], &report].concat())));
    assert_eq!(seeds(&second).len(), 7);
    assert_eq!(first, second);
}

#[test]
fn finished_suite_runs_again_and_resumed_one_names_older_results() {
    let folder = tempfile::tempdir().unwrap();
    let case = "looks-alive/asked-every-five-seconds";
    let path = folder.path().to_str().unwrap();
    let run = || {
        json(&looksalive(&[
            "conformance",
            "run",
            case,
            "--format=json",
            "--report",
            path,
        ]))
    };
    let store_failure = |complete: bool| {
        let file = folder.path().join("shard-1-of-1.json");
        let mut kept: Json = serde_json::from_slice(&fs::read(&file).unwrap()).unwrap();
        kept["complete"] = complete.into();
        kept["found"] =
            serde_json::json!([{ "case": case, "generation": "2022", "verdict": "failed" }]);
        fs::write(file, kept.to_string()).unwrap();
    };
    let first = run();
    store_failure(true);
    assert_eq!(run(), first);
    store_failure(false);
    let resumed = run();
    assert_eq!(resumed["verdict"], "failed");
    assert_eq!(
        resumed["resumed"]["runs"],
        Json::from([format!("{case} 2022")])
    );
    let page = fs::read_to_string(folder.path().join("report.html")).unwrap();
    assert!(page.contains("1 of the results came from an interrupted run"));
}

/// Runs one of four shards, and writes a failure into its result if it shall have one.
fn shard(folder: &Path, place: u64, fails: bool) {
    let shard = format!("{place}/4");
    let path = folder.to_str().expect("it is text");
    let arguments = [&SWARM[..], &["--shard", &shard, "--report", path]].concat();
    assert_eq!(looksalive(&arguments).status.code(), Some(0));
    if fails {
        let file = folder.join(format!("shard-{place}-of-4.json"));
        let mut kept: Json = serde_json::from_slice(&fs::read(&file).unwrap()).unwrap();
        let found = &mut kept["found"];
        found["failed"] = 1.into();
        found["failures"] = serde_json::json!([{
            "seed": place, "nodes": 3,
            "failure": { "kind": "safety", "at": 12.5, "what": "two owners\u{1b}[2J" },
        }]);
        fs::write(&file, kept.to_string()).unwrap();
    }
}

#[test]
fn merging_names_failures_with_their_replays_and_shards_that_are_missing() {
    let folder = tempfile::tempdir().expect("there is room");
    let path = folder.path().to_str().expect("the path is text");
    assert_eq!(looksalive(&["merge", path]).status.code(), Some(64));
    for place in [1, 2, 4] {
        shard(folder.path(), place, false);
    }
    let output = looksalive(&["merge", path]);
    assert_eq!(output.status.code(), Some(2));
    let shown = text(&output.stdout);
    assert!(
        shown.contains("3 of 4 shards are done; missing: 3\n"),
        "{shown}"
    );

    shard(folder.path(), 3, false);
    let output = looksalive(&["merge", path, "--format", "json"]);
    assert_eq!(output.status.code(), Some(0));
    let merged = json(&output);
    assert_eq!(
        (&merged["seeds"], &merged["failed"]),
        (&7.into(), &0.into())
    );

    fs::remove_dir_all(folder.path()).unwrap();
    for place in [1, 4] {
        shard(folder.path(), place, false);
    }
    shard(folder.path(), 3, true);
    let output = looksalive(&["merge", path]);
    assert_eq!(output.status.code(), Some(1));
    let shown = text(&output.stdout);
    assert!(
        shown.contains("seed 3 failed (safety, -) at 12.500 ms"),
        "{shown}"
    );
    assert!(
        shown.contains("    looksalive replay --seed 3 --for 1s\n"),
        "{shown}"
    );
    assert!(shown.contains("missing: 2\n"), "{shown}");
    assert!(
        !shown.contains('\u{1b}'),
        "a terminal obeys this: {shown:?}"
    );
}

#[test]
fn results_that_do_not_belong_together_are_refused_by_name() {
    let folder = tempfile::tempdir().expect("there is room");
    let path = folder.path().to_str().expect("the path is text");
    shard(folder.path(), 1, false);
    let refused = |name: &str, content: &[u8], why: &str| {
        let file = folder.path().join(name);
        fs::write(&file, content).unwrap();
        let output = looksalive(&["merge", path]);
        assert_eq!(output.status.code(), Some(64), "{name}");
        let printed = text(&output.stderr);
        assert!(printed.contains(name) && printed.contains(why), "{printed}");
        fs::remove_file(file).unwrap();
    };
    let good = fs::read_to_string(folder.path().join("shard-1-of-4.json")).unwrap();
    refused(
        "shard-2-of-4.json",
        b"{\"version\":",
        "is not the result of a shard",
    );
    refused(
        "shard-2-of-4.json",
        good.as_bytes(),
        "says that it is shard 1 of 4",
    );
    let other = good.replace("[1,4]", "[2,4]").replace("\"1s\"", "\"2s\"");
    refused("shard-2-of-4.json", other.as_bytes(), "is of another run");
}

#[test]
fn shards_of_the_suite_make_the_report_of_the_whole() {
    let folder = tempfile::tempdir().expect("there is room");
    let path = folder.path().to_str().expect("the path is text");
    let run = ["conformance", "run", "looks-alive", "--format", "json"];
    for (place, exit, verdict) in [("1/2", 2, ": inconclusive\n"), ("2/2", 0, ": passed\n")] {
        let output = looksalive(&[&run[..], &["--shard", place, "--report", path]].concat());
        assert_eq!(output.status.code(), Some(0), "{}", text(&output.stderr));
        let merged = looksalive(&["merge", path]);
        assert_eq!(merged.status.code(), Some(exit), "after {place}");
        assert!(text(&merged.stdout).contains(verdict), "after {place}");
    }
    let mut merged = json(&looksalive(&["merge", path, "--format", "json"]));
    assert_eq!(merged["shards"]["done"], 2);
    merged
        .as_object_mut()
        .expect("it is a mapping")
        .remove("shards");
    assert_eq!(merged, json(&looksalive(&run)));
}

/// The file of a shard as release cb1af707 wrote it, with one run in it.
fn released_shard(folder: &Path, more: &str) {
    let command = r#""conformance","run","--subject","local","--patience","60","--speed","10""#;
    let work = format!(r#"{{"command":[{command}],"lab":null,"program":"3f2a6c1d9e8b7a40"}}"#);
    let run = r#""case":"looks-alive/asked-every-five-seconds","generation":"2022""#;
    let found = format!(r#"[{{{run},"verdict":"passed"{more}}}]"#);
    let text =
        format!(r#"{{"version":1,"work":{work},"shard":[1,1],"complete":true,"found":{found}}}"#);
    fs::write(folder.join("shard-1-of-1.json"), text).unwrap();
}

#[test]
fn results_of_the_last_release_are_merged_and_a_pass_at_the_second_try_is_flaky() {
    let folder = tempfile::tempdir().expect("there is room");
    let path = folder.path().to_str().expect("the path is text");
    for (more, exit, flaky) in [("", 0, 0), (r#","slower":true"#, 2, 1)] {
        released_shard(folder.path(), more);
        let output = looksalive(&["merge", path, "--format", "json"]);
        assert_eq!(output.status.code(), Some(exit), "{}", text(&output.stderr));
        assert_eq!(json(&output)["flaky"], flaky);
        let shown = text(&looksalive(&["merge", path]).stdout);
        assert_eq!(
            shown.matches("inconclusive (flaky): ").count(),
            flaky,
            "{shown}"
        );
        assert!(
            shown.contains("invariants not checked on local: view-"),
            "{shown}"
        );
    }
}
