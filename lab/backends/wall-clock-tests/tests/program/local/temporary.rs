//! Temporary labs end with their owner, and labs of `up` leave their logs.

use std::fs;
use std::io::{BufRead, BufReader};
use std::os::unix::process::CommandExt;
use std::path::Path;
use std::process::{Command, Stdio};

use rustix::process::{Pid, Signal, kill_process_group};
use serde_json::Value;

use super::bench::{Bench, LAB, wait};

/// Returns a shell in the folder of the bench, in which `$L` is the program.
fn shell(bench: &Bench, script: &str) -> Command {
    fs::write(bench.file("test.sh"), script).unwrap();
    let mut shell = Command::new("bash");
    shell
        .arg("test.sh")
        .env("L", env!("LOOKSALIVE_PROGRAM"))
        .env("LOOKSALIVE_STATE", bench.root())
        .current_dir(bench.file(""))
        .process_group(0)
        .stdout(Stdio::piped());
    shell
}

fn text(path: impl AsRef<Path>) -> String {
    fs::read_to_string(path).unwrap()
}

fn errors(bench: &Bench, arguments: &[&str], code: i32) -> String {
    let output = bench.run(arguments);
    let errors = String::from_utf8(output.stderr).unwrap();
    assert_eq!(output.status.code(), Some(code), "{errors}");
    errors
}

#[test]
fn the_script_owns_the_lab_however_it_calls_up() {
    let bench = Bench::new("sim");
    let script = r#"
        export UP="$L up small.lab.yaml --backend sim --temporary --format json"
        $UP | grep owner
        echo "$($UP | grep owner)"
        (timeout 60 env A=b $UP | cat; true) | grep owner
        sh -c "cd . && $UP 2>&1 | grep owner"
        sh -c "$UP --owner $$; true" | grep owner"#;
    let test = shell(&bench, script).spawn().unwrap();
    let owner = format!("  \"owner\": {},", test.id());
    let printed = String::from_utf8(test.wait_with_output().unwrap().stdout).unwrap();
    let own = printed.lines().filter(|it| *it == owner);
    assert_eq!(own.count(), 5, "{printed}");
    wait("all are gone", || (!bench.root().exists()).then_some(()));
}

#[test]
fn a_lab_ends_with_its_killed_owner_and_leaves_its_report() {
    let bench = Bench::new("local");
    let script = "$L up small.lab.yaml --temporary --report out --format json | tr -d '\\n'
        echo; sleep 600";
    let mut test = shell(&bench, script).spawn().unwrap();
    let mut lines = BufReader::new(test.stdout.take().unwrap()).lines();
    let status: Value = serde_json::from_str(&lines.next().unwrap().unwrap()).unwrap();
    kill_process_group(Pid::from_child(&test), Signal::KILL).unwrap();

    // The owner is a zombie until the test waits for it.
    wait("it is gone", || (!bench.root().exists()).then_some(()));
    test.wait().unwrap();
    bench.assert_clean(status["uid"].as_str().unwrap());
    let report = Path::new(status["report"].as_str().unwrap());
    assert!(text(report.join("events.ndjson")).contains("forms the cluster"));
    assert!(text(report.join("cluster-n1.log")).contains("INFO"));
    assert!(text(report.join("output-lab.log")).contains("ends with its owner"));
    let ended = [
        "up",
        "small",
        "--temporary",
        "--owner",
        &test.id().to_string(),
    ];
    assert!(errors(&bench, &ended, 64).contains("is not running"));
}

#[test]
fn a_temporary_lab_shares_nothing_with_the_others_of_its_file() {
    let bench = Bench::new("local");
    let lab = LAB.replace("    app:\n", "    app:\n      ports: ['18097:80']\n");
    fs::write(bench.file("small.lab.yaml"), lab).unwrap();
    let temporary = || bench.json(&["up", "small", "--temporary", "--report", "out"]);
    let first = temporary();
    let kept = bench.json(&["up", "small", "--replace"]);
    let second = temporary();
    assert_eq!(bench.json(&["up", "small"])["uid"], kept["uid"]);
    assert_eq!(bench.json(&["ps"])["labs"].as_array().unwrap().len(), 3);
    assert_eq!(kept["ports"][0]["host"], "127.0.0.1:18097");
    let refused = errors(&bench, &["up", "small", "--report", "out"], 64);
    assert!(refused.contains("only a new lab"), "{refused}");

    for lab in [first, second] {
        let uid = lab["uid"].as_str().unwrap();
        let logs = String::from_utf8(bench.run(&["logs", uid]).stdout).unwrap();
        assert!(logs.lines().any(|it| it.starts_with("n2 ")), "{logs}");
        assert!(errors(&bench, &["stop", uid], 64).contains("is not kept"));
        errors(&bench, &["down", uid], 0);
        assert!(bench.file("out").join(uid).join("events.ndjson").exists());
    }
    errors(&bench, &["down", ""], 64);
    assert_eq!(bench.json(&["inspect"])["uid"], kept["uid"]);
}

#[test]
fn a_failed_up_says_why_and_keeps_the_logs_until_gc() {
    let bench = Bench::new("local");
    let client = "  pc:
    kind: client
    networks: [lan]
    env: { PASSWORD: hunter2hunter2 }
    cmd: sh -c 'echo cannot log on with $PASSWORD; exec sleep 600'
    healthcheck: { test: exit 7, start-period: 1h }
storage:";
    let lab = LAB.replace("storage:", client);
    fs::write(bench.file("small.lab.yaml"), lab).unwrap();
    let errors = errors(&bench, &["up", "small", "--wait", "--timeout", "4s"], 3);
    let why = "pc is still starting, because its health check has not succeeded yet";
    assert!(errors.contains(why), "{errors}");
    let (_, folder) = errors.trim().split_once("logs are in ").unwrap();
    let log = text(Path::new(folder).join("output-pc.log"));
    assert!(log.contains("log on") && !log.contains("hunter2"), "{log}");
    assert_eq!(bench.json(&["gc"])["failed_starts"], 1);
    assert!(!bench.root().exists());
}

#[test]
fn gc_spares_the_first_process_of_a_lab_in_another_state_folder() {
    let bench = Bench::new("local");
    let uid = format!("{:026}", std::process::id());
    let folder = bench.file("other").join(&uid);
    fs::create_dir_all(&folder).unwrap();
    // This process stands for the daemon.
    let _lock = fs::File::create(folder.join("lock")).unwrap();
    let mut first = Command::new("sleep");
    let mut first = first.arg("60").env("LOOKSALIVE_LAB", uid).spawn().unwrap();
    bench.json(&["gc"]);
    let ended = first.try_wait().unwrap();
    first.kill().unwrap();
    first.wait().unwrap();
    assert_eq!(ended, None);
}
