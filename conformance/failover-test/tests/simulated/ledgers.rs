//! Which ledgers `gc` takes for those of a cluster, and what it makes of damaged ones.

use std::fs;
use std::path::{Path, PathBuf};

use lab_file::RealCluster;
use real_cluster::Leftovers;
use real_cluster::scenario::Connection;
use tempfile::{TempDir, tempdir};

use crate::cases::{MOVE_DB, lost_contact, trial};
use crate::designs::DB;
use crate::seconds;
use crate::status::CLUSTER_ID;
use crate::surprise::Surprise;
use crate::trial::{Trial, ledgers};

const RESUME_N2: &str = "[{\"node\":[{\"alias\":\"second\",\"name\":\"N2\"},\"unpause\"]}]\n";

/// A cluster on which a test was killed after it had moved a role.
struct Killed {
    trial: Trial,
    root: TempDir,
    ledger: PathBuf,
}

impl Killed {
    fn new() -> Self {
        let kill = Surprise::Kill(seconds(0)).after(1, 20);
        let trial = trial(&[DB], &[MOVE_DB], &[kill]);
        let root = tempdir().unwrap();
        assert!(trial.play(trial.prepare(root.path()).unwrap()).is_none());
        trial.cluster.0.lock().idle(seconds(5));
        let ledger = ledgers(root.path()).remove(0);
        Self {
            trial,
            root,
            ledger,
        }
    }
}

/// Returns the subject file with other destinations, in which `{}` is the name of a node.
fn spelled(trial: &Trial, destination: &str) -> RealCluster {
    let mut file = trial.subject_file();
    for (alias, it) in &mut file.nodes {
        *it = destination.replace("{}", alias);
    }
    file
}

fn open(trial: &Trial, destination: &str, root: &Path) -> Leftovers {
    Leftovers::within(&spelled(trial, destination), trial.cluster.clone(), root).unwrap()
}

/// Writes a ledger as the releases did that kept no identity beside it.
fn plant(root: &Path, folder: &str, entries: &str) {
    fs::create_dir(root.join(folder)).unwrap();
    fs::write(root.join(folder).join("ledger.ndjson"), entries).unwrap();
}

#[test]
fn a_ledger_is_found_however_the_nodes_are_reached() {
    let Killed { trial, root, .. } = Killed::new();
    for destination in ["admin@{}", "ssh://ADMIN@{}:22", "{}.corp.example", "x-{}"] {
        let file = spelled(&trial, destination);
        let refusal = Connection::within(&file, trial.cluster.clone(), root.path()).unwrap_err();
        assert!(refusal.contains("earlier changes stand"), "{refusal}");
    }
    // The lock of the killed test has not expired.
    let done = open(&trial, "x-{}", root.path()).take_back().unwrap();
    assert!(
        done.commands[0].starts_with("Restore-Role 'db'"),
        "{done:?}"
    );
    assert_eq!((done.incomplete, ledgers(root.path())), (None, Vec::new()));
}

#[test]
fn the_ledger_of_a_namesake_is_neither_rolled_back_nor_continued() {
    let killed = Killed::new();
    let trial = &killed.trial;
    let root = killed.root.path();
    let identity = killed.ledger.with_file_name("cluster.json");
    let text = fs::read_to_string(&identity).unwrap();
    fs::write(identity, text.replace(CLUSTER_ID, "another")).unwrap();
    let entries = fs::read(&killed.ledger).unwrap();
    let leftovers = open(trial, "{}", root);
    assert_eq!((leftovers.age(), leftovers.doubts()), (None, Vec::new()));
    assert!(leftovers.take_back().unwrap().commands.is_empty());
    trial.cluster.0.lock().idle(real_cluster::LOCK_TIME);
    trial.prepare(root).unwrap();
    assert_eq!(fs::read(&killed.ledger).unwrap(), entries);
}

#[test]
fn without_contact_a_ledger_under_another_name_is_reported() {
    let Killed { trial, root, .. } = Killed::new();
    trial
        .cluster
        .0
        .lock()
        .schedule(&[lost_contact(9_999).after(0, 1)]);
    trial.cluster.0.lock().idle(seconds(5));
    let leftovers = open(&trial, "x-{}", root.path());
    assert!(leftovers.doubts()[0].contains("clu1-n1"));
    assert!(leftovers.take_back().unwrap().commands.is_empty());
    assert_eq!(ledgers(root.path()).len(), 1);
}

#[test]
fn a_ledger_that_is_cut_anywhere_stays_in_doubt_until_it_is_deleted() {
    let killed = Killed::new();
    let trial = &killed.trial;
    let root = killed.root.path();
    assert!(open(trial, "{}", root).doubts().is_empty());
    let text = fs::read_to_string(&killed.ledger).unwrap();
    for end in [0, text.find('\n').unwrap() + 1, text.len() - 5] {
        fs::write(&killed.ledger, &text[..end]).unwrap();
        assert!(open(trial, "{}", root).doubts()[0].contains("empty or cut"));
    }
    let done = open(trial, "{}", root).take_back().unwrap();
    assert!(
        done.commands[0].starts_with("Restore-Role 'db'"),
        "{done:?}"
    );
    let again = open(trial, "{}", root);
    assert!(again.doubts()[0].contains("empty or cut"));
    assert!(again.take_back().unwrap().commands.is_empty());
    assert!(trial.prepare(root).unwrap_err().contains("changes stand"));
    fs::remove_file(&killed.ledger).unwrap();
    trial.prepare(root).unwrap();
}

#[test]
fn ledgers_of_earlier_releases_are_placed_by_their_folders_and_nodes() {
    let trial = trial(&[DB], &[], &[]);
    let elsewhere = RESUME_N2.replace("N2", "far2");
    for (folder, entries, is_found, is_doubted) in [
        ("clu1-admin-n1", RESUME_N2, true, false),
        ("clu1-n1", RESUME_N2, true, false),
        ("clu1-ssh---root-n2-22", RESUME_N2, true, false),
        ("clu1-n1", "", true, true),
        ("clu1-n1", &RESUME_N2[..20], true, true),
        ("clu1-root-n1", "", false, true),
        ("clu1-n1-test-example", RESUME_N2, false, true),
        ("clu1-dr-n1", &elsewhere, false, false),
        ("clu10-n1", RESUME_N2, false, false),
    ] {
        let root = tempdir().unwrap();
        plant(root.path(), folder, entries);
        let leftovers = open(&trial, "admin@{}", root.path());
        let seen = (leftovers.age().is_some(), !leftovers.doubts().is_empty());
        assert_eq!(seen, (is_found, is_doubted), "{folder}: {entries}");
    }
}

#[test]
fn one_gc_rolls_back_all_ledgers_of_a_cluster_whatever_they_call_its_nodes() {
    let Killed { trial, root, .. } = Killed::new();
    let start_n2 = RESUME_N2.replace("unpause", "start");
    plant(root.path(), "clu1-root-n1", &start_n2);
    let mut leftovers = open(&trial, "{}", root.path());
    assert_eq!(leftovers.preview().unwrap().commands.len(), 2);
    let done = leftovers.take_back().unwrap();
    assert_eq!((done.commands.len(), done.incomplete), (2, None));
    assert!(ledgers(root.path()).is_empty());
}

#[test]
fn two_runs_of_one_account_exclude_each_other_under_any_log_on() {
    let trial = trial(&[DB], &[MOVE_DB], &[]);
    let root = tempdir().unwrap();
    let _first = trial.prepare(root.path()).unwrap();
    let file = spelled(&trial, "admin@{}");
    let refusal = Connection::within(&file, trial.cluster.clone(), root.path()).unwrap_err();
    assert!(refusal.contains("another run has"), "{refusal}");
}
