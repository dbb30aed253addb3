//! Every format of a run says what its verdict does not cover.

use std::fs;

use super::{looksalive, text};

const LAB: &str = "
lab: 6
name: partly-checked
networks: { lan: { subnet: 10.1.1.0/24 } }
nodes: { 'n[1-3]': { networks: [lan] } }
cluster: { name: C1, address: 10.1.1.100 }
invariants: { except: [no-split-brain] }
report: { formats: [tap, libtest-json, html] }
scenario:
  - { run: 1m, expect: { cluster: quorate } }
  - { fault: { node: coordinator, do: pause, for: 1m }, run: 2m }
  - expect: { exec: 'true', node: n1 }
";

#[test]
fn the_simulator_says_that_it_cannot_run_a_command_workload() {
    let lab = "fixtures/labs/good/redis-client.lab.yaml";
    let warns = |backend| {
        let checked = looksalive(&["check", lab, "--backend", backend]);
        text(&checked.stderr).contains("cannot run workload `rows`")
    };
    assert_eq!([warns("sim"), warns("local")], [true, false]);
    let run = looksalive(&["run", lab, "--backend", "sim"]);
    assert_eq!(run.status.code(), Some(2));
    assert!(text(&run.stdout).contains("workload rows: backend `sim` cannot run commands"));
}

#[test]
fn simulated_seeds_do_not_clear_an_application_that_they_leave_out() {
    let lab = "fixtures/labs/good/redis-client.lab.yaml";
    let note =
        "not tested: backend `sim` leaves out the programs (db/redis) and the workloads (rows)";
    for command in [
        ["swarm", "--seeds=2"],
        ["replay", "--seed=1"],
        ["shrink", "--seed=1"],
    ] {
        let output = looksalive(&[&command[..], &[lab, "--backend=sim", "--for=1m"]].concat());
        let printed = text(&output.stdout);
        assert!(printed.contains(note), "{command:?}: {printed}");
        assert_eq!(output.status.code(), Some(2), "{command:?}");
    }
    // A lab for the simulator is about its cluster.
    let output = looksalive(&["swarm", "real-time", "--seeds=1", "--for=1m"]);
    assert!(text(&output.stdout).contains("not tested: backend `sim` leaves out the programs"));
    assert_eq!(output.status.code(), Some(0));
    for misuse in [
        &["swarm", "--seeds=1", "--backend=local"][..],
        &["replay", lab, "--backend=local", "--step"],
        &["replay", lab, "--for=1m", "--only=99"],
    ] {
        assert_eq!(looksalive(misuse).status.code(), Some(64), "{misuse:?}");
    }
}

#[test]
fn a_swarm_checks_the_limit_of_its_file() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("lab.yaml");
    let lab = "lab: 6
name: limited
networks: { lan: { subnet: 10.0.0.0/24 } }
nodes: { 'n[1-3]': { networks: [lan] } }
cluster: { name: CLU1, address: 10.0.0.100 }
invariants: { limits: { failover-p99: 2s } }
";
    fs::write(&path, lab).unwrap();
    let output = looksalive(&["swarm", path.to_str().unwrap(), "--seeds=5", "--for=10m"]);
    assert_eq!(output.status.code(), Some(1));
    for wanted in [
        "failover-p99",
        "fails with 1 of its",
        " s  fault: {",
        "looksalive audit ",
    ] {
        assert!(text(&output.stdout).contains(wanted), "{wanted}");
    }
}

#[test]
fn every_format_names_unchecked_invariants_exempted_overlaps_and_why_it_is_inconclusive() {
    let folder = tempfile::tempdir().unwrap();
    let path = |name: &str| folder.path().join(name).display().to_string();
    fs::write(path("lab.yaml"), LAB).unwrap();
    let output = looksalive(&["run", &path("lab.yaml"), "--report", &path("")]);
    assert_eq!(output.status.code(), Some(2));
    let printed = text(&output.stdout);
    let verdict = printed.lines().last().unwrap();
    assert!(verdict.contains("1 of 2 expectations skipped"), "{verdict}");
    let exempted = |printed: &str| printed.matches("exempted: ").count();
    let all = looksalive(&["run", &path("lab.yaml"), "--timeline"]);
    assert!(
        exempted(&printed) == 1 && exempted(&text(&all.stdout)) > 3,
        "{printed}"
    );
    let files = "report.json junit.xml report.tap libtest.json report.html".split(' ');
    let reports = files.map(|name| (name, fs::read_to_string(path(name)).unwrap()));
    for (name, report) in reports.chain([("text", printed.clone())]) {
        for wanted in [
            "one-primary",
            "runs on n1, n2 at once",
            "line 12 was skipped",
        ] {
            assert!(report.contains(wanted), "{name} lacks `{wanted}`");
        }
    }
}

#[test]
fn templates_are_short_and_pass() {
    let folder = tempfile::tempdir().unwrap();
    for name in [
        "file-server",
        "availability-group",
        "sql-instance",
        "sql-in-azure",
        "hyper-v-patching",
        "stretch-cluster",
    ] {
        let path = folder.path().join(format!("{name}.lab.yaml"));
        let path = path.to_str().unwrap();
        let mut new = std::process::Command::new(env!("CARGO_BIN_EXE_looksalive-portable"));
        new.args(["new", name, "--template", name])
            .current_dir(&folder);
        assert!(new.status().unwrap().success());
        assert!(
            fs::read_to_string(path).unwrap().lines().count() <= 40,
            "{name}"
        );
        assert!(looksalive(&["run", path]).status.success(), "{name}");
    }
}
