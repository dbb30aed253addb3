//! The verdict on a user's application. Its clients reach it through a shared folder.

use std::fs;

use serde_json::Value;

use crate::Test;
use crate::bench::Bench;
use crate::driven::outcome;

pub(crate) const TESTS: &[Test] = &[
    (
        "a_server_that_refuses_writes_between_two_failovers_does_not_pass",
        a_server_that_refuses_writes_between_two_failovers_does_not_pass,
    ),
    (
        "data_in_a_shared_bind_does_not_pass",
        data_in_a_shared_bind_does_not_pass,
    ),
    (
        "the_exit_code_and_the_output_of_a_program_are_in_every_report",
        the_exit_code_and_the_output_of_a_program_are_in_every_report,
    ),
    (
        "swarm_runs_the_real_program_and_blames_the_fault_that_lost_its_writes",
        swarm_runs_the_real_program_and_blames_the_fault_that_lost_its_writes,
    ),
];

/// A server is ready while `up` exists. `start` is what it does first. Its marks are directories,
/// because a file that changes in a bind could be its data, and leaves a run inconclusive.
const LAB: &str = r#"
lab: 6
name: application
backend: { default: local }
report: { formats: [html] }
vars: { start: { default: "true" }, rows: { default: /mnt/rows } }
networks: { lan: { subnet: 10.10.1.0/24 } }
defaults: { networks: [lan], binds: ["./shared:/mnt"] }
nodes: { "n[1-2]": {}, cli: { kind: client } }
cluster:
  name: CLU1
  address: 10.10.1.100
  heartbeat: { same-subnet: { every: 200ms, missed: 10 } }
  groups:
    db:
      owners: { preferred: [n1] }
      resources:
        store:
          type: generic-application
          command: >-
            sh -c 'cd /mnt; ${var.start}; mkdir up; trap "rmdir up; exit" TERM; sleep 600 & wait'
          policy: { poll: { looks-alive: 100ms } }
          is-alive: test -e /mnt/up
workload:
  - name: rows
    from: cli
    kind: command
    write: ls /mnt/up && test ! -e /mnt/stuck && echo {n} >>${var.rows}
    read: cat ${var.rows}
    verify: no-lost-ack
    settle: 1m
scenario:
  - expect: { group: db, is: online, within: 1m }
  - expect: { workload: rows, pause: { at-most: 1m }, within: 1m }
"#;
const MOVE: &str = "
  - { do: move, group: db, expect: { group: db, is: online, node: changed, within: 1m } }";
/// A server that never fails cannot pass.
const FAIL: &str = "
  - run: 2s
  - { fault: { resource: db/store, do: fail }, expect: { group: db, is: online, within: 1m } }";

fn bench(scenario: &str) -> Bench {
    let bench = Bench::new("local");
    fs::create_dir(bench.file("shared")).unwrap();
    let text = format!("{LAB}{scenario}");
    fs::write(bench.file("app.lab.yaml"), text).unwrap();
    bench
}

fn a_server_that_refuses_writes_between_two_failovers_does_not_pass() {
    let stuck = "--var=start=rmdir stuck; case $LOOKSALIVE_NODE in */n2) mkdir stuck;; esac";
    let run = |start| {
        let bench = bench(&format!("{MOVE}\n  - run: 4s{MOVE}{FAIL}"));
        outcome(&bench, &["run", "app", "--var=rows=rows", start])
    };
    let (code, text) = run(stuck);
    let why = "no write was acknowledged between the failover of db from n1 to n2";
    assert!(code == 2 && text.contains(why), "{text}");
    let (code, text) = run("--var=start=true");
    assert!(
        code == 0 && text.contains("failovers and restarts 3"),
        "{text}"
    );
}

fn data_in_a_shared_bind_does_not_pass() {
    let (code, text) = outcome(&bench(FAIL), &["run", "app"]);
    let why = "/mnt/rows changed with the last write, and lies in a bind that nodes share";
    assert!(code == 2 && text.contains(why), "{text}");
}

fn the_exit_code_and_the_output_of_a_program_are_in_every_report() {
    let bench = bench(
        "
  - { do: move, group: db, expect: { resource: db/store, is: failed, within: 1m } }
  - expect: { cluster: not-quorate }",
    );
    let start = "--var=start=case $LOOKSALIVE_NODE in */n2) echo torn $((6 * 7)); exit 42;; esac";
    let (code, text) = outcome(&bench, &["run", "app", start, "--report=out"]);
    assert!(
        code == 1 && text.contains("program db/store on n2 exited with 42"),
        "{text}"
    );
    assert!(text.contains("\n  | torn 42\n"), "{text}");
    for file in ["report.json", "report.html", "junit.xml", "output-n2.log"] {
        let report = fs::read_to_string(bench.file("out").join(file)).unwrap();
        assert!(
            report.contains("torn 42") && report.contains("exited with 42"),
            "{file}"
        );
    }
}

fn swarm_runs_the_real_program_and_blames_the_fault_that_lost_its_writes() {
    let random = "
  - random:
      for: 1500ms
      every: { between: [1s, 1s] }
      lasts: { between: [2s, 2s] }
      pick: { resource-fail: 1 }
  - expect: { group: db, is: online, within: 1m }";
    let bench = bench(random);
    let swarm = [
        "swarm",
        "app",
        "--var=start=: >rows",
        "--seeds=1",
        "--report=out",
        "--format=json",
    ];
    let (code, text) = outcome(&bench, &swarm);
    let found: Value = serde_json::from_str(&text).unwrap();
    let failure = &found["failures"][0];
    assert_eq!(
        (code, &failure["failure"]["invariant"]),
        (1, &"no-lost-ack".into()),
        "{text}"
    );
    assert!(
        failure["replay"]
            .as_str()
            .unwrap()
            .ends_with("--seed 1 --backend local")
    );
    let report = fs::read(bench.file("out/seed-1/report.json")).unwrap();
    let report: Value = serde_json::from_slice(&report).unwrap();
    let lost = &report["workloads"][0]["writes"]["lost_writes"][0];
    assert_eq!(lost["next_fault"]["place"], "schedule line 1", "{lost}");
    assert_eq!(outcome(&bench, &["merge", "out"]).0, 1);
}
