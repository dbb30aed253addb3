//! Machines on `local` with mounts, users and cgroups of their own.

use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::Command;

use rhs::family;
use rustix::process::Signal;

use crate::Test;
use crate::bench::{Bench, wait};
use crate::software::{self, bench, shell, succeeds};

pub(crate) const TESTS: &[Test] = &[
    ("machines_get_what_the_file_says", || {
        software::machines_get_what_the_file_says("local", "");
    }),
    (
        "a_later_mount_shows_and_run_is_private",
        a_later_mount_shows_and_run_is_private,
    ),
    (WITH_USER_NAMESPACES, binds_need_no_root_and_users_do),
    (WITH_CGROUPS, gc_finds_a_daemon_whose_supervisor_was_killed),
];
const WITH_USER_NAMESPACES: &str = "binds_need_no_root_and_users_do";
const WITH_CGROUPS: &str = "gc_finds_a_daemon_whose_supervisor_was_killed";

const SLEEP: &str = "type: generic-application, command: sleep 600";
const NOBODY: u32 = 65_534;

/// Whether a test needs more than root, and this computer lacks it.
pub(crate) fn is_impossible(test: &str) -> bool {
    let mut unshare = Command::new("unshare");
    unshare.args(["-Urm", "true"]).uid(NOBODY).gid(NOBODY);
    match test {
        WITH_CGROUPS => lab_live::requirements::cgroups().is_err(),
        WITH_USER_NAMESPACES => !unshare.output().is_ok_and(|it| it.status.success()),
        _ if super::kept::TESTS.iter().any(|(name, _)| *name == test) => {
            !["/dev/fuse", "/dev/loop-control"]
                .iter()
                .all(|it| Path::new(it).exists())
        }
        _ => false,
    }
}

/// A tmpfs on this computer, until it is dropped.
struct Mounted(PathBuf);

impl Mounted {
    fn new(at: PathBuf) -> Self {
        fs::create_dir_all(&at).unwrap();
        let mut mount = Command::new("mount");
        mount
            .args(["--make-shared", "-t", "tmpfs", "test"])
            .arg(&at);
        assert!(mount.status().unwrap().success());
        Self(at)
    }
}

impl Drop for Mounted {
    fn drop(&mut self) {
        let _unmounted = Command::new("umount").arg("-l").arg(&self.0).status();
    }
}

fn a_later_mount_shows_and_run_is_private() {
    let bench = bench("local", "binds: disk:/looksalive-test", "", SLEEP);
    let _shared = Mounted::new(bench.file("disk"));
    bench.up();
    let sees = || shell(&bench, "n1", "test -e /looksalive-test/later").is_some();
    let later = Mounted::new(bench.file("disk"));
    fs::write(bench.file("disk/later"), "").unwrap();
    assert!(sees());
    drop(later);
    assert!(!sees());
    shell(&bench, "n1", "touch /run/looksalive-test").unwrap();
    let has = |machine| shell(&bench, machine, "test -e /run/looksalive-test").is_some();
    assert!(has("n1") && !has("cli") && !fs::exists("/run/looksalive-test").unwrap());
}

fn binds_need_no_root_and_users_do() {
    let bench = bench(
        "local",
        "binds: daemon:/looksalive-test/bound:ro",
        "",
        SLEEP,
    );
    fs::set_permissions(bench.file(""), fs::Permissions::from_mode(0o777)).unwrap();
    // The program may be below somebody's home.
    let mut copy = Command::new("cp");
    copy.arg(env!("LOOKSALIVE_PROGRAM"))
        .arg(bench.file("looksalive"));
    assert!(copy.status().unwrap().success());
    let run = |argv: &[&str]| {
        let mut command = Command::new(bench.file("looksalive"));
        command.args(argv).env("LOOKSALIVE_STATE", bench.root());
        let output = command
            .current_dir(bench.file(""))
            .uid(NOBODY)
            .gid(NOBODY)
            .output();
        let output = output.unwrap();
        let text = [output.stdout, output.stderr].concat();
        (
            output.status.code(),
            String::from_utf8_lossy(&text).into_owned(),
        )
    };
    let (code, text) = run(&bench.up_line());
    assert_eq!(code, Some(0), "{text}");
    let line = "id -u; head -n 1 /looksalive-test/bound";
    assert_eq!(
        run(&["exec", "cli", "--", "sh", "-c", line]).1,
        "65534\n#!/bin/sh\n"
    );
    assert_eq!(run(&["down"]).0, Some(0));
    let lab = fs::read_to_string(bench.file("small.lab.yaml")).unwrap();
    fs::write(
        bench.file("small.lab.yaml"),
        lab.replace("binds:", "user: 1, binds:"),
    )
    .unwrap();
    let (code, text) = run(&bench.up_line());
    assert!(code == Some(3) && text.contains("only root can"), "{text}");
}

fn gc_finds_a_daemon_whose_supervisor_was_killed() {
    for (cgroups, is_found) in [("on", true), ("off", false)] {
        let bench = bench("local", "", "", "type: generic-script, script: ./daemon");
        let mut up = bench.command(&bench.up_line());
        assert!(
            up.env("LOOKSALIVE_CGROUPS", cgroups)
                .output()
                .unwrap()
                .status
                .success()
        );
        let daemon = kill_all_but_the_daemon(&bench);
        // A running daemon could end by itself once `gc` has unmounted the disk that it writes to.
        crate::bench::kill(&daemon.into(), Signal::STOP);
        succeeds(&bench, &["gc"]);
        let has_ended = family::is_ending(daemon);
        if !has_ended {
            crate::bench::kill(&daemon.into(), Signal::KILL);
        }
        assert_eq!(has_ended, is_found, "cgroups {cgroups}");
    }
}

/// What `pkill -9` does to a lab; returns the daemon of its resource.
fn kill_all_but_the_daemon(bench: &Bench) -> u32 {
    let uid = bench.json(&["inspect"])["uid"].as_str().unwrap().to_owned();
    let number = |file| {
        let path = bench.root().join(&uid).join(file);
        wait(file, || {
            fs::read_to_string(&path).ok()?.trim().parse::<u32>().ok()
        })
    };
    let daemon = number("nodes/n1/pid");
    let mut ours = family::members(family::LAB, &uid);
    ours.retain(|it| family::value(*it, family::LAB).is_some());
    let lab_daemon = number("lock").into();
    crate::bench::kill(&lab_daemon, Signal::STOP);
    family::signal(&ours, Signal::STOP);
    family::signal(ours.iter().rev(), Signal::KILL);
    crate::bench::kill(&lab_daemon, Signal::KILL);
    // Until its supervisor has really ended, the daemon can be found as that one's child.
    wait("the daemon is an orphan", || {
        let mut members = family::members(family::LAB, &uid).into_iter();
        let is_daemon = |it: rustix::process::Pid| it.as_raw_pid().unsigned_abs() == daemon;
        (!members.any(is_daemon)).then_some(())
    });
    daemon
}
