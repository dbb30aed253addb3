//! A lab of `up` keeps its data, and keeps it to its owner.

use std::fs::{self, File, Permissions};
use std::os::unix::fs::{FileExt, MetadataExt, PermissionsExt};
use std::path::{Path, PathBuf};
use std::process::Command;

use rustix::process::{Signal, kill_process};

use crate::local::bench::{Bench, LAB, shown_group, wait};

pub(crate) const DISK: &str = "arrays/san/lun-0.disk";
/// A place on the disk that the cluster does not use.
const MARK_AT: u64 = 50 << 20;

/// Builds the small lab as a kept one with a domain, and returns its folder.
pub(crate) fn up(bench: &Bench) -> PathBuf {
    let domain = "directory: { ad: { domain: corp.example, users: { anna: Secret.1234 } } }";
    // Otherwise the node that stops last has the only vote.
    let votes = "quorum: { dynamic: false }\n  roles:";
    let text = LAB.replace("groups:", votes);
    fs::write(bench.file("small.lab.yaml"), text + domain).unwrap();
    bench.root().join(bench.up())
}

pub(crate) fn does(bench: &Bench, arguments: &[&str]) -> String {
    ends_with(bench, 0, arguments)
}

pub(crate) fn ends_with(bench: &Bench, code: i32, arguments: &[&str]) -> String {
    let output = bench.run(arguments);
    let printed = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
    assert_eq!(output.status.code(), Some(code), "{arguments:?}: {printed}");
    printed
}

pub(crate) fn set_mark(lab: &Path, mark: [u8; 4]) {
    let disk = File::options().write(true).open(lab.join(DISK)).unwrap();
    disk.write_all_at(&mark, MARK_AT).unwrap();
}

pub(crate) fn mark(lab: &Path) -> [u8; 4] {
    let disk = File::open(lab.join(DISK)).unwrap();
    let mut mark = [0; 4];
    disk.read_exact_at(&mut mark, MARK_AT).unwrap();
    mark
}

pub(crate) fn unpack(bench: &Bench, fixture: &str) -> PathBuf {
    let released = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../../fixtures/released");
    fs::create_dir(bench.root()).unwrap();
    let mut tar = Command::new("tar");
    tar.args(["--no-same-owner", "-xzf"])
        .arg(released.join(fixture));
    assert!(tar.current_dir(bench.root()).status().unwrap().success());
    let mut labs = fs::read_dir(bench.root()).unwrap();
    labs.next().unwrap().unwrap().path()
}

#[test]
fn gc_leaves_the_data_of_a_killed_lab_even_without_its_record() {
    let bench = Bench::new("local");
    let lab = up(&bench);
    kill_process(bench.daemon(), Signal::KILL).unwrap();
    set_mark(&lab, *b"mine");
    wait("it is dead", || {
        does(&bench, &["ps"]).contains("dead").then_some(())
    });
    fs::rename(lab.join("kept.json"), bench.file("record")).unwrap();
    assert!(ends_with(&bench, 3, &["gc"]).contains("kept.json is missing"));
    assert!(does(&bench, &["ps"]).contains("its data stays"));
    fs::rename(bench.file("record"), lab.join("kept.json")).unwrap();
    assert!(does(&bench, &["gc"]).contains("`looksalive down "));
    does(&bench, &["start"]);
    assert_eq!(&mark(&lab), b"mine");
}

/// Each stored lab has the role `first` in its snapshot `one`, and got `second` afterwards.
#[test]
fn released_labs_are_refused_without_a_disk_and_else_open_whole_and_private() {
    for fixture in [
        "kept-lab-1.tar.gz",
        "kept-lab-2.tar.gz",
        "kept-lab-3.tar.gz",
    ] {
        let bench = Bench::new("local");
        let lab = unpack(&bench, fixture);
        for (disk, command) in [
            (lab.join(DISK), &["start"][..]),
            (lab.join("snapshots/one").join(DISK), &["restore", "one"]),
        ] {
            fs::rename(&disk, bench.file("disk")).unwrap();
            let printed = ends_with(&bench, 3, command);
            assert!(
                printed.contains(&format!("{} is missing", disk.display())),
                "{printed}"
            );
            fs::rename(bench.file("disk"), &disk).unwrap();
        }
        for folder in [&bench.root(), &lab] {
            fs::set_permissions(folder, Permissions::from_mode(0o755)).unwrap();
        }
        does(&bench, &["start"]);
        shown_group(&bench.json(&["inspect"]), "second");
        for path in [&bench.root(), &lab, &lab.join(DISK)] {
            assert_eq!(path.metadata().unwrap().mode() & 0o077, 0, "{path:?}");
        }
        does(&bench, &["restore", "one"]);
        let shown = does(&bench, &["inspect"]);
        assert!(
            shown.contains("first") && !shown.contains("second"),
            "{shown}"
        );
    }
}

#[test]
fn start_names_a_damaged_database_and_not_an_evicted_node() {
    let bench = Bench::new("local");
    let lab = up(&bench);
    let database = |node: &str| lab.join("nodes").join(node).join("CLUSDB");
    does(&bench, &["stop"]);
    fs::rename(database("n3"), bench.file("database")).unwrap();
    let printed = does(&bench, &["start", "--wait"]);
    assert!(
        printed.contains("n3 cannot read its cluster database"),
        "{printed}"
    );
    does(&bench, &["stop"]);
    fs::rename(bench.file("database"), database("n3")).unwrap();
    does(&bench, &["start", "--wait"]);
    does(&bench, &["cluster", "evict", "n3"]);
    wait("n3 has cleaned up", || {
        (!database("n3").exists()).then_some(())
    });
    does(&bench, &["stop"]);
    let printed = does(&bench, &["start", "--wait"]);
    assert!(!printed.contains("cannot read"), "{printed}");
    does(&bench, &["stop"]);
    for node in ["n1", "n2"] {
        fs::write(database(node), "").unwrap();
    }
    let printed = ends_with(&bench, 3, &["start"]);
    assert!(
        printed.contains("no node can read its cluster database"),
        "{printed}"
    );
}

#[test]
fn every_command_refuses_a_lost_disk_until_its_loss_is_accepted() {
    let bench = Bench::new("local");
    let lab = up(&bench);
    does(&bench, &["cluster", "create", "added"]);
    fs::remove_file(lab.join(DISK)).unwrap();
    let dry_run = [&bench.up_line()[..], &["--dry-run"]].concat();
    let update = [&bench.up_line()[..], &["--speed", "2"]].concat();
    let all_refuse = || {
        for command in [
            &dry_run[..],
            &update,
            &["start"],
            &["snapshot", "save", "one"],
        ] {
            let printed = ends_with(&bench, 3, command);
            let is_named = printed.contains("the disk san/data") && printed.contains(DISK);
            assert!(is_named && printed.contains("--accept-loss"), "{printed}");
        }
    };
    all_refuse();
    shown_group(&bench.json(&["inspect"]), "added");
    assert!(does(&bench, &["stop"]).contains("the disk san/data"));
    all_refuse();
    assert!(!lab.join(DISK).exists());
    does(&bench, &["start", "--accept-loss"]);
    shown_group(&bench.json(&["inspect"]), "added");
    assert_eq!(mark(&lab), [0; 4]);
}

#[test]
fn a_file_names_only_the_lab_that_was_built_from_it() {
    for backend in ["local", "sim"] {
        let bench = Bench::new(backend);
        fs::create_dir(bench.file("other")).unwrap();
        for copy in ["other/small.lab.yaml", "beside.lab.yaml"] {
            fs::write(bench.file(copy), LAB).unwrap();
        }
        let lab = bench.root().join(bench.up());
        for command in [
            &["down", "other/small.lab.yaml"][..],
            &["down", "other/small"],
            &["down", "beside.lab.yaml"],
            &["restore", "one", "--lab", "other/small.lab.yaml"],
        ] {
            let printed = ends_with(&bench, 64, command);
            assert!(
                printed.contains("another file has built small"),
                "{printed}"
            );
        }
        let mut elsewhere = bench.command(&["down", "small"]);
        let output = elsewhere.current_dir(bench.file("other")).output().unwrap();
        assert_eq!(output.status.code(), Some(64));
        assert!(lab.exists());
        fs::write(bench.file("small.lab.yaml"), "half an edit").unwrap();
        does(&bench, &["down", "other/../small.lab.yaml"]);
        assert!(!lab.exists());
    }
}

#[test]
fn a_program_with_the_name_of_a_lab_is_not_its_file() {
    let bench = Bench::new("sim");
    let lab = bench.root().join(bench.up());
    fs::write(bench.file("small"), "#!/bin/sh\n").unwrap();
    does(&bench, &["down", "small"]);
    assert!(!lab.exists());
}
