//! Expectations and workloads read the state of the disk, process, guest or replica itself.

use lab_report::report::Verdict;

use super::{assert_ends, assert_fails, assert_passes};

#[test]
fn what_answers_no_client_is_not_online_although_the_cluster_has_not_noticed() {
    let stuck = |resource| format!("resource: {resource}, do: stuck-io, on: n1");
    let stall = "resource: db/ag, do: stall".to_owned();
    for (fault, claim, reason) in [
        (stuck("fs/disk"), "role: fs, is: online", "is stuck on n1"),
        (stuck("fs/disk"), "resource: fs/data, is: online", "stuck"),
        (stuck("app/prog"), "role: app, is: online", "stuck"),
        (stuck("vol/csv"), "vm: web/vm, is: running", "stuck"),
        (stuck("vol/csv"), "role: web, is: online", "stuck"),
        (stuck("vol/csv"), "volume: vol/csv, is: direct", "stuck"),
        (
            "lun: san/data, do: offline".to_owned(),
            "resource: fs/data, is: online",
            "waits for san/data",
        ),
        (
            "lun: san/data, do: fail".to_owned(),
            "resource: fs/data, is: online",
            "has lost san/data",
        ),
        (
            "lun: san/vms, do: offline".to_owned(),
            "vm: web/vm, is: running",
            "waits for san/vms",
        ),
        (
            "lun: san/vms, do: fail".to_owned(),
            "vm: web/vm, is: running",
            "has lost san/vms",
        ),
        (stall.clone(), "role: db, is: online", "does not answer"),
        (
            stall,
            "replica: db/ag, node: n1, role: primary",
            "does not answer",
        ),
        (
            "resource: db/ag, do: fail".to_owned(),
            "replica: db/ag, node: n1, role: primary",
            "does not work on n1",
        ),
        (
            "resource: web/vm, do: fail".to_owned(),
            "vm: web/vm, is: running",
            "web/vm",
        ),
        (
            "resource: fs/data, do: remove-share".to_owned(),
            "role: fs, is: online",
            "is gone",
        ),
    ] {
        assert_passes(&format!("- expect: {{ {claim} }}"));
        let steps = format!("- fault: {{ {fault} }}\n- expect: {{ {claim}, for: 1ms }}");
        assert_fails(&steps, reason);
    }
}

#[test]
fn a_guest_is_served_while_another_node_reaches_its_volume() {
    assert_passes(
        "- { do: migrate, role: web, to: n2 }
         - fault: { path: { array: san, from: n2 }, do: drop }
         - expect: { vm: web/vm, is: running, boots: 1, within: 61s, for: 2m }",
    );
}

#[test]
fn a_guest_is_served_while_its_volume_changes_hands_but_not_once_that_is_offline() {
    let running = "- expect: { vm: web/vm, is: running, always: true }";
    assert_passes(&format!(
        "{running}
         - {{ do: move, role: vol, to: n3 }}
         - fault: {{ node: n3, do: power-off }}"
    ));
    assert_fails(
        "- { do: offline, role: vol }
         - expect: { vm: web/vm, is: running, for: 1ms }",
        "has lost san/vms",
    );
}

#[test]
fn a_client_waits_while_the_disk_of_its_share_is_stuck() {
    assert_passes(
        "- { fault: { resource: fs/disk, do: stuck-io, on: n1, for: 30s }, run: 1m }
         - expect: { workload: w, pause: { at-least: 29s, at-most: 32s } }
         workload: [{ name: w, from: cli, kind: smb-io, target: //FS1/data }]",
    );
}

#[test]
fn a_guest_is_paused_while_its_volume_is_stuck_and_its_role_does_not_count_as_online() {
    let paused = "- { fault: { resource: vol/csv, do: stuck-io, on: n1, for: 2m }, run: 90s }
                  - expect: { vm: web/vm, is: paused-critical, for: 1s }";
    assert_passes(&format!(
        "{paused}\n- expect: {{ vm: web/vm, is: running, boots: 1, within: 1m }}"
    ));
    assert_fails(
        "- fault: { path: { array: san, from: all }, do: drop }
         - expect: { vm: web/vm, is: paused-critical, within: 5m }
         - expect: { role: web, is: online }",
        "Paused-Critical",
    );
}

#[test]
fn a_write_to_a_stuck_volume_ends_only_when_the_fault_does() {
    let write = "- { do: write-volume, node: n2, resource: vol/csv, value: x }";
    let fault = "resource: vol/csv, do: stuck-io, on: n2";
    assert_passes(&format!("- fault: {{ {fault}, for: 10s }}\n{write}"));
    let steps = format!("- fault: {{ {fault} }}\n{write}");
    assert_ends(&steps, Verdict::Inconclusive, "has not ended");
}
