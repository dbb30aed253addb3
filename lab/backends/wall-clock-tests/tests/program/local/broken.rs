//! What is broken comes back, and nothing that is broken keeps the lab from answering.

use std::fs::{self, File};
use std::io::Write;
use std::net::TcpListener;
use std::os::unix::net::UnixStream;
use std::path::PathBuf;
use std::thread;
use std::time::{Duration, Instant};

use rustix::process::{Pid, Resource, Rlimit, Signal, kill_process, prlimit};

use crate::local::bench::{Bench, kill, shown_node, wait, with_argument};

fn folder(bench: &Bench) -> PathBuf {
    let shown = bench.json(&["inspect"]);
    shown["folder"].as_str().unwrap().into()
}

#[test]
fn an_array_whose_port_is_taken_for_a_while_comes_back_and_the_lab_answers_all_the_time() {
    let bench = Bench::new("local");
    let uid = bench.up();
    let shown = bench.json(&["inspect"]);
    let portal = shown["disks"][0]["portal"].as_str().unwrap().to_owned();
    // Whoever is too slow for the port before the restart tries again.
    let port = wait("its port is free", || {
        for target in with_argument(&uid, "target") {
            let _ended = kill_process(target, Signal::KILL);
        }
        TcpListener::bind(&portal).ok()
    });
    // The port stays taken until the lab has answered all of this.
    bench.told("san does not start");
    let until = Instant::now() + Duration::from_secs(3);
    while Instant::now() < until {
        bench.json(&["inspect"]);
        let targets = with_argument(&uid, "target");
        assert!(targets.len() <= 2, "one restart at a time");
    }
    drop(port);
    bench.told("array san has power again");
    bench.online("app");
    assert!(bench.run(&["down"]).status.success());
    bench.assert_clean(&uid);
}

#[test]
fn a_lab_that_was_out_of_descriptors_takes_commands_again() {
    let bench = Bench::new("local");
    bench.up();
    bench.online("app");
    let folder = folder(&bench);
    let daemon = fs::read_to_string(folder.join("lock")).unwrap();
    let open = fs::read_dir(format!("/proc/{daemon}/fd")).unwrap();
    let names = open.map(|it| it.unwrap().file_name().into_string().unwrap());
    let highest = names.map(|it| it.parse::<u64>().unwrap()).max().unwrap();
    let limit = Rlimit {
        current: Some(highest + 16),
        maximum: Some(highest + 16),
    };
    let daemon = Pid::from_raw(daemon.parse().unwrap());
    prlimit(daemon, Resource::Nofile, limit).unwrap();
    let socket = folder.join("lab.sock");
    let follow = |_| {
        let mut stream = UnixStream::connect(&socket).unwrap();
        writeln!(stream, r#"{{"do": "events", "follow": true}}"#).unwrap();
        stream
    };
    let followers: Vec<UnixStream> = (0..40).map(follow).collect();
    thread::sleep(Duration::from_secs(2));
    drop(followers);
    // Until it has closed those that were waiting, it may have to turn one more away.
    wait("it has descriptors again", || {
        let shown = bench.run(&["inspect"]);
        shown.status.success().then_some(())
    });
}

#[test]
fn a_node_that_could_not_be_started_is_started_once_it_can() {
    let bench = Bench::new("local");
    bench.up();
    bench.online("app");
    // Without a log nothing starts, as on a disk without room.
    let log = folder(&bench).join("logs/n1.log");
    wait("a folder has the log's name", || {
        fs::remove_file(&log).unwrap();
        fs::create_dir(&log).ok()
    });
    kill(
        &shown_node(&bench.json(&["inspect"]), "n1")["process"],
        Signal::KILL,
    );
    bench.told("cannot write to");
    fs::remove_dir(&log).unwrap();
    bench.all_are_members();
}

#[test]
fn damaged_databases_of_a_majority_are_restored_by_heal() {
    let bench = Bench::new("local");
    bench.up();
    bench.online("app");
    for fault in [
        "{ database: [n2, n3], do: corrupt }",
        "{ node: [n2, n3], do: crash }",
    ] {
        assert!(bench.run(&["fault", fault]).status.success(), "{fault}");
    }
    bench.told("[1057]");
    bench.wait("quorum is lost", |shown| shown["quorate"] == false);
    assert!(bench.run(&["heal"]).status.success());
    bench.all_are_members();
    bench.online("app");
}

#[test]
fn a_question_to_a_node_that_dies_is_answered_by_another() {
    let bench = Bench::new("local");
    bench.up();
    bench.online("app");
    // Whoever is asked first does not answer, and then is gone.
    let process = shown_node(&bench.json(&["inspect"]), "n1")["process"].clone();
    kill(&process, Signal::STOP);
    let mut list = bench.command(&["cluster", "list"]);
    let list = thread::spawn(move || list.output().unwrap());
    thread::sleep(Duration::from_millis(300));
    kill(&process, Signal::KILL);
    let list = list.join().unwrap();
    assert!(
        list.status.success(),
        "{}",
        String::from_utf8_lossy(&list.stderr)
    );
    assert!(String::from_utf8_lossy(&list.stdout).contains("app"));
}

#[test]
fn a_log_is_shown_whatever_a_program_has_printed() {
    let bench = Bench::new("local");
    bench.up();
    let log = folder(&bench).join("logs/n1.log");
    let mut log = File::options().append(true).open(log).unwrap();
    log.write_all(b"caf\xe9 \xff\n").unwrap();
    let shown = bench.run(&["logs", "n1"]);
    assert!(shown.status.success());
    let has = |bytes: &[u8]| shown.stdout.windows(bytes.len()).any(|it| it == bytes);
    assert!(has(b"caf\xe9 \xff\n"));
}

#[test]
fn a_lab_below_a_relative_folder_is_kept_whoever_collects_from_wherever() {
    let bench = Bench::new("local");
    let mut up = bench.command(&bench.up_line());
    let up = up.env("LOOKSALIVE_STATE", "labs").output().unwrap();
    assert!(up.status.success());
    let shown = bench.json(&["inspect"]);
    let uid = shown["uid"].as_str().unwrap();
    let elsewhere = tempfile::tempdir().unwrap();
    for root in ["labs", "."] {
        let mut gc = bench.command(&["gc"]);
        let gc = gc.env("LOOKSALIVE_STATE", root).current_dir(&elsewhere);
        let printed = String::from_utf8(gc.output().unwrap().stdout).unwrap();
        assert!(!printed.contains(uid), "{printed}");
    }
    bench.online("app");
}

/// The cluster itself would wait five minutes for the call.
#[test]
fn a_call_that_hangs_returns_after_heal() {
    let bench = Bench::new("local");
    bench.up();
    bench.online("app");
    let hang = bench.run(&["fault", "{ resource: app/prog, do: hang }"]);
    assert!(hang.status.success());
    thread::sleep(Duration::from_secs(1));
    thread::scope(|scope| {
        scope.spawn(|| bench.run(&["cluster", "offline", "app"]));
        bench.told("app/prog is Offline Pending");
        assert!(bench.run(&["heal"]).status.success());
        bench.told("group app is Offline");
    });
}
