//! Scenarios on the wall clock: the same words and verdicts as in the simulator.

use std::fs;

use crate::local::bench::{Bench, LAB, wait, with_argument};
use crate::local::driven::outcome;

const SCENARIO: &str = "
scenario:
  - expect: { group: app, is: online, within: 90s }
  - expect: { node: all, is: up, within: 90s }
  - expect: { group: app, owners: { at-most: 1 }, always: true }
  - fault: { node: owner-of(app), do: monitor-kill }
  - expect: { group: app, is: online, node: unchanged, within: 90s }
  - fault: { node: owner-of(app), do: power-off }
  - expect: { group: app, is: online, node: changed, within: 90s }
  - { do: heal }
  - expect: { node: all, is: up, within: 3m }
  - { do: move, group: app, to: n1 }
  - expect: { group: app, is: online, node: n1, within: 90s }
  - fault: { partition: { between: [n1, [n2, n3]] } }
  - expect: { cluster: not-quorate, where: n1, within: 90s }
  - expect: { group: app, is: online, node: changed, within: 90s }
  - { do: heal }
  - expect: { node: all, is: up, within: 90s }
";

#[test]
fn a_scenario_has_the_same_verdicts_on_the_wall_clock_as_in_virtual_time() {
    let bench = Bench::new("local");
    let verdicts = |backend| bench.verdicts(SCENARIO, backend);
    assert_eq!(verdicts("local"), verdicts("sim"));
}

#[test]
fn a_faster_run_names_its_speed_and_an_interrupted_one_leaves_no_report() {
    let bench = Bench::new("local");
    let scenario = "scenario: [{ run: 3s }, { expect: { node: all, is: up, within: 90s } }]";
    fs::write(bench.file("fast.lab.yaml"), format!("{LAB}{scenario}")).unwrap();
    let line = ["run", "fast", "--backend", "local", "--speed", "2"];
    let earlier = [&line[..], &["--report", "report"]].concat();
    assert_eq!(bench.json(&earlier)["speed"], 2);

    let mut run = bench.command(&earlier).spawn().unwrap();
    let is_cleared = || (!bench.file("report/junit.xml").exists()).then_some(());
    wait("the earlier report is removed", is_cleared);
    crate::local::bench::kill(&run.id().into(), rustix::process::Signal::INT);
    assert_eq!(run.wait().unwrap().code(), Some(130));
    for name in ["report.json", "junit.xml"] {
        assert!(!bench.file("report").join(name).exists(), "{name}");
    }
}

#[test]
fn quorum_from_before_a_fault_passes_neither_a_run_nor_the_command_expect() {
    let bench = &Bench::new("local");
    let majority_off = "{ node: [n2, n3], do: power-off }";
    let quorate = "{ cluster: quorate, within: 5s }";
    let scenario = format!(
        "scenario:
  - expect: [{{ node: all, is: up, within: 90s }}, {{ group: app, is: online, within: 90s }}]
  - fault: {majority_off}
  - expect: {quorate}"
    );
    let lost = "it held only until the cluster had reacted";
    fs::write(bench.file("lost.lab.yaml"), format!("{LAB}{scenario}")).unwrap();
    let (code, text) = outcome(bench, &["run", "lost", "--backend", "local"]);
    assert!(code == 1 && text.contains(lost), "{text}");

    assert_eq!(outcome(bench, &["up", "lost", "--wait"]).0, 0);
    assert_eq!(outcome(bench, &["fault", majority_off]).0, 0);
    let (code, text) = outcome(bench, &["expect", quorate]);
    assert_eq!(code, 1, "{text}");
    assert_eq!(outcome(bench, &["down"]).0, 0);
}

#[test]
fn a_program_stands_still_while_its_io_is_stuck() {
    let bench = &Bench::new("local");
    fs::write(bench.file("stuck.lab.yaml"), LAB).unwrap();
    let status = bench.json(&["up", "stuck", "--wait"]);
    let programs = with_argument(status["uid"].as_str().unwrap(), "600");
    let await_state = |what, state: char| {
        let states = || rhs::family::thread_states(programs[0]).next();
        wait(what, || states().filter(|it| *it == state));
    };
    let stuck = "{ resource: app/prog, do: stuck-io, on: all }";
    assert_eq!(outcome(bench, &["fault", stuck]).0, 0);
    await_state("it is stopped", 'T');
    assert_eq!(
        outcome(bench, &["expect", "{ role: app, is: online, for: 1ms }"]).0,
        1
    );
    assert_eq!(outcome(bench, &["heal"]).0, 0);
    await_state("it goes on", 'S');
    assert_eq!(outcome(bench, &["down"]).0, 0);
}

/// Plays groups and a scenario on three real nodes that notice a loss soon.
fn passes_on_local(groups_and_scenario: &str) {
    let bench = Bench::new("local");
    let lab = format!(
        "lab: 6\nname: products\nnetworks: {{ lan: {{ subnet: 10.6.0.0/24 }} }}
nodes: {{ 'n[1-3]': {{ networks: [lan] }} }}
cluster:
  name: C1
  address: 10.6.0.100
  heartbeat: {{ same-subnet: {{ every: 500ms, missed: 5 }} }}
  groups:{groups_and_scenario}"
    );
    fs::write(bench.file("products.lab.yaml"), lab).unwrap();
    let report = bench.json(&["run", "products.lab.yaml", "--backend", "local"]);
    assert_eq!(report["verdict"], "passed");
}

#[test]
fn a_failover_can_be_forced_on_the_node_that_owns_the_failed_availability_group() {
    passes_on_local(
        "
    db:
      resources:
        ag: { type: SQL Server Availability Group, replicas: { n1: {}, n2: {} }, catch-up: 1h }
scenario:
  - expect: { replica: db/ag, node: n2, is: synchronized, within: 90s }
  - fault: { resource: db/ag, do: service-down, on: n2, for: 12s }
  - expect: { replica: db/ag, node: n2, is: synchronizing, once: true, within: 90s }
  - fault: { node: n1, do: power-off }
  - expect: { group: db, is: failed, node: n2, once: true, within: 2m }
  - run: 3s
  - { do: failover, group: db, to: n2, allow-data-loss: true }
  - expect: { replica: db/ag, node: n2, role: primary, within: 30s }",
    );
}

#[test]
fn a_host_with_stuck_io_stops_its_node_and_a_slow_online_ends_on_the_next() {
    passes_on_local(
        "
    app:
      owners: { preferred: [n1, n2] }
      resources:
        p: { type: generic-application, command: sleep 9999, policy: { deadlock: 4s } }
scenario:
  - expect: { group: app, is: online, node: n1, within: 90s }
  - expect: { node: all, is: up, within: 90s }
  - fault: { resource: app/p, do: slow, latency: 1s, entry: online, on: n2 }
  - fault: { resource: app/p, do: stuck-io, on: n1 }
  - expect: { log: host could not be ended, node: n1, within: 90s }
  - expect: { group: app, is: online, node: n2, within: 90s }",
    );
}

#[test]
fn a_group_passes_over_the_node_on_which_online_fails() {
    passes_on_local(
        "
    app:
      owners: { preferred: [n1, n2, n3] }
      resources: { p: { type: generic-application, command: sleep 9999 } }
scenario:
  - expect: { group: app, is: online, within: 1m }
  - { do: move, group: app, to: n1, expect: { group: app, is: online, node: n1, within: 30s } }
  - fault: { resource: app/p, do: fail, entry: online, on: n2 }
  - fault: { node: n1, do: stop-service }
  - expect: { group: app, is: online, node: n3, within: 1m }",
    );
}

#[test]
fn a_virtual_machine_stays_online_while_the_service_of_its_isolated_node_ends() {
    passes_on_local(
        "
    vm: { owners: { preferred: [n3] }, resources: { vm: { type: virtual-machine } } }
  service-restart: 15s
scenario:
  - expect: { node: all, is: up, within: 90s }
  - expect: { group: vm, is: online, within: 90s }
  - { do: move, group: vm, to: n3, expect: { group: vm, is: online, node: n3, within: 90s } }
  - fault: { partition: { between: [[n1, n2], n3] } }
    expect:
      - { event: 1177, node: n3, within: 90s }
      - { group: vm, is: online, node: n3, for: 8s }
  # Otherwise the run waits until the isolation has timed out.
  - { do: heal, expect: { node: all, is: up, within: 3m } }",
    );
}

#[test]
fn an_expectation_that_does_not_hold_fails_the_run_and_leaves_nothing() {
    let bench = Bench::new("local");
    let text = format!("{LAB}\nscenario:\n  - expect: {{ group: app, is: failed, within: 2s }}\n");
    fs::write(bench.file("wrong.lab.yaml"), text).unwrap();
    let output = bench.run(&["run", "wrong.lab.yaml", "--backend", "local"]);
    assert_eq!(output.status.code(), Some(1));
    assert!(!bench.root().exists());
}

#[test]
fn a_process_that_survives_the_lab_breaks_no_leaks_and_is_killed() {
    let bench = Bench::new("local");
    let record = bench.file("pid");
    let script = format!(
        "$1 setsid sleep 999 &\necho $! > {}\nexec sleep 999\n",
        record.display()
    );
    fs::write(bench.file("start.sh"), script).unwrap();
    // Without a cgroup, a process escapes by claiming to belong elsewhere.
    let escaping = "'env -i LOOKSALIVE_NODE=x LOOKSALIVE_HOST=x LOOKSALIVE_PROGRAM=x'";
    for (wrapper, broken) in [("'env -i'", None), (escaping, Some("no-leaks"))] {
        let lab = format!(
            "lab: 6\nname: leak\nnetworks: {{ lan: {{ subnet: 10.6.0.0/24 }} }}
nodes: {{ n1: {{ networks: [lan] }} }}
cluster: {{ name: C1, address: 10.6.0.100, groups: {{ app: {{ resources: {{ prog:
  {{ type: generic-application, command: \"sh {} {wrapper}\" }} }} }} }} }}
scenario: [{{ expect: {{ exec: 'grep -qx sleep /proc/$(cat {})/comm', node: n1, within: 90s }} }}]",
            bench.file("start.sh").display(),
            record.display()
        );
        fs::write(bench.file("leak.lab.yaml"), lab).unwrap();
        let mut run = bench.command(&[
            "run",
            "leak.lab.yaml",
            "--backend",
            "local",
            "--format",
            "json",
        ]);
        let output = run.env("LOOKSALIVE_CGROUPS", "off").output().unwrap();
        let report: serde_json::Value = serde_json::from_slice(&output.stdout).unwrap();
        assert_eq!(
            report["violations"][0]["invariant"].as_str(),
            broken,
            "{report}"
        );
        assert_eq!(output.status.success(), broken.is_none(), "{report}");
        let child = fs::read_to_string(&record).unwrap();
        assert!(rhs::family::is_ending(child.trim().parse().unwrap()));
    }
}

#[test]
fn a_command_that_must_keep_succeeding_is_run_although_nothing_happens_in_the_cluster() {
    let bench = Bench::new("local");
    let scenario = "
scenario:
  - expect: [{ group: app, is: online, within: 90s }, { node: all, is: up, within: 90s }]
  - run: 2s
  - expect: { exec: 'echo >> runs; test $(wc -l < runs) != 3', node: n1, for: 1m }
";
    fs::write(bench.file("third.lab.yaml"), format!("{LAB}{scenario}")).unwrap();
    let output = bench.run(&["run", "third.lab.yaml", "--backend", "local"]);
    let text = String::from_utf8_lossy(&output.stdout);
    assert!(text.contains("on n1 it ended with 1"), "{text}");
}

#[test]
fn main_events_come_in_the_same_order_for_real_as_in_the_simulator() {
    let bench = Bench::new("local");
    let scenario = "
scenario:
  - expect: { group: app, is: online, within: 90s }
  - expect: { node: all, is: up, within: 90s }
  - expect: { group: Cluster Group, is: online, within: 90s }
  - run: 1s
  - fault: { node: owner-of(app), do: power-off }
  - expect: { group: app, is: online, node: changed, within: 90s }
  - expect: { group: Cluster Group, is: online, within: 90s }
  - run: 1s
";
    fs::write(bench.file("parity.lab.yaml"), format!("{LAB}{scenario}")).unwrap();
    let found = bench.json(&["parity", "parity.lab.yaml", "--backend", "local"]);
    assert_eq!(found["labs"][0]["verdict"], "passed", "{found}");
    assert!(!bench.root().exists());
}

/// A share on a disk in 2003; what fails stays failed.
const FILES: &str = r"
lab: 6
name: files
networks:
  lan: { subnet: 10.10.1.0/24, role: cluster-and-client }
nodes:
  n1: { networks: [lan] }
storage:
  san: { kind: iscsi, luns: { data: 64MiB } }
cluster:
  name: CLU1
  address: 10.10.1.100
  generation: 2003
  groups:
    fs:
      resources:
        disk: { type: physical-disk, lun: san/data, policy: POLICY }
        ip: { type: ip-address, address: 10.10.1.101 }
        name: { type: network-name, name: FS1, depends: ip }
        share: { type: file-share, path: 'D:\data', depends: name and disk, policy: POLICY }
scenario:
  - expect: { group: fs, is: online, within: 90s }
  - run: 1s
  - expect: { group: fs, is: online }
  - fault: { resource: fs/share, do: corrupt-first-file }
  - expect: { resource: fs/share, is: failed, within: 90s }
  - expect: { resource: fs/disk, is: online }
  - { do: heal }
  - { do: online, group: fs }
  - expect: { group: fs, is: online, within: 90s }
  - run: 1s
  - expect: { group: fs, is: online }
  - fault: { lun: san/data, do: corrupt-root }
  - expect: { resource: fs/disk, is: failed, within: 90s }
  - { do: heal }
  - { do: online, group: fs }
  - expect: { group: fs, is: online, within: 90s }
";

#[test]
fn damaged_contents_fail_a_share_and_a_disk_until_they_are_healed() {
    let bench = Bench::new("local");
    let policy = "{ restart: { on-failure: do-nothing }, poll: { is-alive: 300ms } }";
    fs::write(
        bench.file("files.lab.yaml"),
        FILES.replace("POLICY", policy),
    )
    .unwrap();
    for backend in ["sim", "local"] {
        let report = bench.json(&["run", "files.lab.yaml", "--backend", backend]);
        assert_eq!(report["verdict"], "passed", "{report}");
    }
}

#[test]
fn only_a_share_on_a_disk_has_a_first_file_to_damage() {
    let bench = Bench::new("local");
    let lab = FILES.replace("POLICY", "{}");
    let printed = |command: &str, lab: String| {
        fs::write(bench.file("files.lab.yaml"), lab).unwrap();
        let output = bench.run(&[command, "files.lab.yaml"]);
        assert!(!output.status.success());
        String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned()
    };
    let of_name = printed("check", lab.replace("fs/share, do", "fs/name, do"));
    assert!(of_name.contains("is not a file-share"), "{of_name}");
    let beside = lab.replace("name and disk", "name");
    let played = printed("run", beside.clone());
    assert!(
        played.contains("no disk among the dependencies"),
        "{played}"
    );
    let without = printed("check", beside.replace("disk: { type", "# disk: { type"));
    assert!(without.contains("has no files to damage"), "{without}");
}
