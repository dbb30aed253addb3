//! Faults of single entry points, and on chosen nodes.

use lab_report::report::Verdict;
use sim::{Options, play};

const LAB: &str = "lab: 6
name: entry-points
networks: { lan: { subnet: 10.1.1.0/24 } }
nodes: { 'n[1-3]': { networks: [lan] } }
storage: { san: { kind: iscsi, luns: { d: 1GiB } } }
cluster:
  name: C1
  address: 10.1.1.100
  groups:
    app:
      owners: { preferred: [n1, n2, n3] }
      resources: { p: { type: TYPE } }
scenario:
  - { run: 1m, expect: { group: app, is: online, node: n1 } }
";

/// One that a resource host runs, and one that resource control runs itself.
const TYPES: [&str; 2] = [
    "generic-application, command: sleep 9999",
    "physical-disk, lun: san/d",
];

/// The verdict, which is the same for both types.
fn verdict(fault: &str, steps: &str) -> Verdict {
    let text = format!("{LAB}  - fault: {{ resource: app/p, {fault} }}{steps}");
    let [program, disk] = TYPES.map(|it| {
        let checked = lab_file::check("entry-points.lab.yaml", text.replace("TYPE", it).as_bytes());
        play(&checked.lab.unwrap(), Options::new(1))
            .unwrap()
            .verdict
    });
    assert_eq!(program, disk, "{fault}");
    program
}

/// The steps pass after the first fault, and fail after the second.
fn tells_apart(fault: &str, other: &str, steps: &str) {
    assert_eq!(verdict(fault, steps), Verdict::Passed, "{fault}");
    assert_eq!(verdict(other, steps), Verdict::Failed, "{other}");
}

#[test]
fn a_group_passes_over_the_node_on_which_online_fails() {
    let steps = "
  - fault: { node: n1, do: power-off }
  - expect: { group: app, is: online, node: n3, within: 3m }";
    let on = |node| format!("do: fail, entry: online, on: {node}");
    tells_apart(&on("n2"), &on("n1"), steps);
}

#[test]
fn a_health_check_that_fails_on_one_node_moves_the_group_off_it() {
    let steps = "
  - expect: { group: app, is: online, node: n2, within: 5m, for: 5m }";
    for entry in ["", "entry: is-alive,", "entry: looks-alive,"] {
        // A failed LooksAlive only calls IsAlive, which finds the resource working.
        let moves = !entry.contains("looks-alive");
        let passed = verdict(&format!("do: fail, {entry} on: n1"), steps) == Verdict::Passed;
        assert_eq!(passed, moves, "{entry}");
    }
    assert_eq!(verdict("do: fail, on: n3", steps), Verdict::Failed);
}

#[test]
fn only_the_named_entry_point_hangs() {
    let steps = "\n  - expect: { event: 1230, node: n1, within: 7m }";
    tells_apart(
        "do: hang, entry: is-alive",
        "do: hang, entry: offline",
        steps,
    );
}

#[test]
fn an_online_that_is_slow_on_one_node_delays_the_failover_to_it() {
    let steps = "
  - fault: { node: n1, do: power-off }
  - { run: 90s, expect: { resource: app/p, is: online-pending, within: 1s } }
  - expect: { group: app, is: online, node: n2, within: 1m }";
    let on = |node| format!("do: slow, latency: 100s, entry: online, on: {node}");
    tells_apart(&on("n2"), &on("n3"), steps);
}

#[test]
fn an_offline_that_hangs_on_the_owner_leaves_the_resource_pending() {
    let steps = "
  - { do: offline, resource: app/p }
  - expect: { resource: app/p, is: offline, within: 10s }";
    let on = |node| format!("do: hang, entry: offline, on: {node}");
    assert_eq!(verdict(&on("n1"), steps), Verdict::Failed);
    // The resource goes offline in time, and no call has met the fault.
    assert_eq!(verdict(&on("n2"), steps), Verdict::Inconclusive);
}

#[test]
fn only_stuck_io_stops_the_node() {
    let steps = "\n  - expect: { log: host could not be ended, node: n1, within: 30m }";
    for other in [
        "do: hang, on: n1",
        "do: stuck-io, on: n2",
        "do: stuck-io, on: n1, for: 24m",
    ] {
        tells_apart("do: stuck-io, on: n1", other, steps);
    }
}
