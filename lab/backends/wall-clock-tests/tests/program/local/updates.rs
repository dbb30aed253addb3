//! `up` applies an edit to a kept lab, and `stop` gives its programs time.

use std::fs;
use std::process::Stdio;

use crate::local::bench::{Bench, LAB, shown_group, wait};
use crate::local::kept::{does, ends_with, mark, set_mark, unpack, up};

const UP: [&str; 5] = ["up", "small.lab.yaml", "--backend", "local", "--wait"];

fn edit(bench: &Bench, old: &str, new: &str) {
    let file = bench.file("small.lab.yaml");
    let text = fs::read_to_string(&file).unwrap();
    assert!(text.contains(old), "{old}");
    fs::write(file, text.replace(old, new)).unwrap();
}

#[test]
fn a_new_command_is_applied_or_undone_and_the_data_stays() {
    let bench = Bench::new("local");
    let lab = up(&bench);
    does(&bench, &["cluster", "create", "added"]);
    set_mark(&lab, *b"mine");
    let starts = bench.file("starts");
    let noting = format!(
        "sh -c 'echo first $MODE >>{}; exec sleep 600'",
        starts.display()
    );
    edit(&bench, "sleep 600", &noting);
    let preview = bench.json(&[&UP[..], &["--dry-run"]].concat());
    assert_eq!(preview["changes"][0], "command of app/prog");
    assert!(!starts.exists());
    does(&bench, &UP);
    edit(&bench, "echo first", "echo second");
    edit(
        &bench,
        "depends: ip",
        "depends: ip\n          env: { MODE: fast }",
    );
    does(&bench, &UP);
    assert_eq!(fs::read_to_string(&starts).unwrap(), "first\nsecond fast\n");
    edit(&bench, "exec sleep 600", "exit 1");
    let printed = ends_with(&bench, 3, &[&UP[..], &["--timeout", "10s"]].concat());
    assert!(
        printed.contains("as it was before, and runs again"),
        "{printed}"
    );
    edit(&bench, "exit 1", "exec sleep 600");
    assert!(does(&bench, &UP).contains("already up"));
    shown_group(&bench.json(&["inspect"]), "added");
    assert_eq!(&mark(&lab), b"mine");
}

#[test]
fn another_node_needs_replace_which_keeps_the_old_lab_until_the_new_one_is_up() {
    let bench = Bench::new("local");
    let lab = up(&bench);
    edit(&bench, "n[1-3]", "n[1-4]");
    assert!(ends_with(&bench, 64, &UP).contains("node n4 is new"));
    let replace = [&UP[..], &["--replace", "--timeout", "10s"]].concat();
    edit(&bench, "sleep 600", "/bin/false");
    assert!(ends_with(&bench, 3, &replace).contains("has all its data, and runs again"));
    edit(&bench, "/bin/false", "sleep 600");
    does(&bench, &replace[..6]);
    assert!(!lab.exists());
    assert_eq!(
        bench.json(&["inspect"])["nodes"].as_array().unwrap().len(),
        4
    );
}

#[test]
fn a_released_lab_is_updated_and_its_snapshot_brings_its_old_file_back() {
    for fixture in [
        "kept-lab-1.tar.gz",
        "kept-lab-2.tar.gz",
        "kept-lab-3.tar.gz",
    ] {
        let bench = Bench::new("local");
        let lab = unpack(&bench, fixture);
        let stored = || fs::read_to_string(lab.join("lab.yaml")).unwrap();
        let old = stored();
        fs::write(bench.file("small.lab.yaml"), &old).unwrap();
        edit(&bench, "sleep 3600", "sleep 1800");
        does(&bench, &UP);
        assert!(stored().contains("sleep 1800"));
        shown_group(&bench.json(&["inspect"]), "second");
        does(&bench, &["restore", "one"]);
        assert_eq!(stored(), old);
        assert!(does(&bench, &UP).contains("command of app/prog"));
    }
}

#[test]
fn stop_waits_for_a_program_as_long_as_it_may_and_names_what_it_kills() {
    let bench = Bench::new("local");
    let stubborn = "sh -c 'trap \"\" TERM; while :; do sleep 0.1; done'";
    let slow = format!(
        "sh -c 'trap \"touch {}; sleep 12; touch {}; exit\" TERM; while :; do sleep 0.1; done'",
        bench.file("asked").display(),
        bench.file("clean").display()
    );
    let machine = format!(
        "  n[1-3]: {{ networks: [lan] }}
  cli:
    kind: client
    networks: [lan]
    stop-grace-period: 1s
    cmd: {stubborn}"
    );
    let other = format!(
        "        other:
          type: generic-application
          command: {stubborn}
          policy: {{ pending: 2s }}"
    );
    let text = LAB
        .replace("sleep 600", &slow)
        .replace("  n[1-3]: { networks: [lan] }", &machine);
    // The owner has no quorum of its own, so the others must not leave before it.
    let text = text.replace("groups:", "quorum: { dynamic: false }\n  roles:");
    fs::write(bench.file("small.lab.yaml"), text + &other).unwrap();
    does(&bench, &UP);
    let printed = does(&bench, &["stop"]);
    assert!(
        bench.file("clean").exists() && !printed.contains("app/prog"),
        "{printed}"
    );
    assert!(
        printed.contains("app/other did not end within its PendingTimeout of 2s"),
        "{printed}"
    );
    assert!(
        printed.contains("the command of cli did not end within 1s"),
        "{printed}"
    );

    does(&bench, &["start", "--wait"]);
    fs::remove_file(bench.file("asked")).unwrap();
    let mut stop = bench
        .command(&["stop"])
        .stderr(Stdio::null())
        .spawn()
        .unwrap();
    wait("the lab is stopping", || {
        bench.file("asked").exists().then_some(())
    });
    stop.kill().and_then(|()| stop.wait()).unwrap();
    assert!(does(&bench, &["start", "--wait"]).contains("is up"));
}
