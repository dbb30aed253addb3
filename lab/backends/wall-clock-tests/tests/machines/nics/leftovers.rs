//! Nothing is left behind: no namespace, no process, no file.

use std::collections::BTreeSet;
use std::fs;
use std::os::unix::fs::{MetadataExt, PermissionsExt};
use std::os::unix::process::CommandExt;
use std::path::PathBuf;

use rhs::family;
use rustix::process::{Pid, Signal, kill_process};

use crate::Test;
use crate::bench::{Bench, shown_node, wait, with_argument};
use crate::nics::machine::{ADDRESS, LAB, Lab};

pub(crate) const TESTS: &[Test] = &[
    (
        "a_lab_leaves_no_namespace_behind",
        a_lab_leaves_no_namespace_behind,
    ),
    (
        "a_lab_that_dies_at_any_deed_leaves_no_namespace_behind",
        a_lab_that_dies_at_any_ledger_entry_leaves_no_namespace_behind,
    ),
    (
        "a_killed_agent_is_a_machine_that_starts_again",
        a_killed_agent_is_a_machine_that_starts_again,
    ),
    (
        "without_the_right_to_it_a_lab_is_refused",
        without_the_right_to_it_a_lab_is_refused,
    ),
];

/// Network namespaces that a process of the lab is in, or was started with.
fn namespaces(uid: &str) -> BTreeSet<u64> {
    let of = |pid: Pid| fs::metadata(format!("/proc/{}/ns/net", pid.as_raw_nonzero())).ok();
    let members = family::members(family::LAB, uid).into_iter().filter_map(of);
    members.map(|it| it.ino()).collect()
}

fn everybodys() -> BTreeSet<u64> {
    let entries = fs::read_dir("/proc").unwrap().filter_map(Result::ok);
    let of = |path: PathBuf| fs::metadata(path.join("ns/net")).ok();
    let found = entries.filter_map(|it| of(it.path()));
    found.map(|it| it.ino()).collect()
}

fn a_lab_leaves_no_namespace_behind() {
    for killed in [false, true] {
        let lab = Lab::up();
        lab.bench.online("app");
        let own = namespaces(&lab.uid);
        assert_eq!(own.len(), 5, "four machines, and where the lab itself is");
        // The number of a namespace that has gone would be given to one of another test.
        let open = |pid: Pid| fs::File::open(format!("/proc/{}/ns/net", pid.as_raw_nonzero()));
        let members = family::members(family::LAB, &lab.uid);
        let _numbered: Vec<_> = members.into_iter().map(open).collect();
        if killed {
            kill_process(lab.bench.daemon(), Signal::KILL).unwrap();
            wait("its processes have ended", || {
                namespaces(&lab.uid).is_empty().then_some(())
            });
            lab.bench.collect_and_delete(&lab.uid);
        } else {
            lab.does(&["down"]);
        }
        lab.bench.assert_clean(&lab.uid);
        wait("only the one where the lab was is in use", || {
            (own.intersection(&everybodys()).count() == 1).then_some(())
        });
    }
}

fn a_lab_that_dies_at_any_ledger_entry_leaves_no_namespace_behind() {
    // The folder, four agents, three nodes: before each ledger entry, and after it.
    for entry in ["2", "2+", "3+", "5", "6+", "8"] {
        let bench = Bench::new("local");
        fs::write(bench.file("small.lab.yaml"), LAB).unwrap();
        let mut up = bench.command(&["up", "small.lab.yaml"]);
        let up = up.env("LOOKSALIVE_DIE_AT_DEED", entry).output().unwrap();
        assert_eq!(up.status.code(), Some(3), "deed {entry}");
        let uid = bench.collect().remove(0);
        bench.assert_clean(&uid);
    }
}

fn a_killed_agent_is_a_machine_that_starts_again() {
    let lab = Lab::up();
    let owner = lab.bench.online("app");
    let before = shown_node(&lab.bench.json(&["inspect"]), &owner)["process"].clone();
    let agents = with_argument(&lab.uid, "serve");
    let of_owner = |pid: &&Pid| family::arguments(**pid).unwrap().contains(&owner);
    kill_process(*agents.iter().find(of_owner).unwrap(), Signal::KILL).unwrap();
    // Its group moves or stays, as the machine is missed before it is back or not.
    lab.bench.wait("its service has a new life", |shown| {
        let node = shown_node(shown, &owner);
        node["quorate"] == true && node["process"] != before
    });
    let owner = lab.bench.online("app");
    assert!(lab.machine(&owner).has(ADDRESS));
}

fn without_the_right_to_it_a_lab_is_refused() {
    let bench = Bench::new("local");
    fs::write(bench.file("small.lab.yaml"), LAB).unwrap();
    let folder = tempfile::tempdir().unwrap();
    fs::set_permissions(folder.path(), fs::Permissions::from_mode(0o777)).unwrap();
    // Where anybody may read: the program and the lab file may lie in somebody's home.
    let program = folder.path().join("looksalive");
    // What this process writes stays busy while another test is starting a program.
    let mut copy = std::process::Command::new("cp");
    copy.arg(env!("LOOKSALIVE_PROGRAM")).arg(&program);
    assert!(copy.status().unwrap().success());
    let file = folder.path().join("adapters.lab.yaml");
    fs::write(&file, LAB).unwrap();
    let mut up = std::process::Command::new(&program);
    up.arg("up")
        .arg(&file)
        .env("LOOKSALIVE_STATE", folder.path().join("labs"));
    let up = up
        .current_dir(folder.path())
        .uid(NOBODY)
        .gid(NOBODY)
        .output()
        .unwrap();
    let printed = String::from_utf8_lossy(&up.stderr);
    assert_eq!(up.status.code(), Some(3), "{printed}");
    assert!(
        printed.contains("`expose: tun` is not available here") && printed.contains("fix it"),
        "{printed}"
    );
    assert!(
        !folder.path().join("labs").exists(),
        "something was left behind"
    );
}

/// The user with no rights.
const NOBODY: u32 = 65_534;
