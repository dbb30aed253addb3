//! I/O waits while a disk is out of reach, and fails only when its timer expires.

use lab_backend::checkers::Reason;
use lab_report::report::{RunReport, Verdict};
use sim::{Options, play};

const TWO_PORTALS: &str = "portals: [{ network: lan, address: 10.0.0.200 }, \
                           { network: lan, address: 10.0.0.201 }],";
const ALL_PATHS: &str = "path: { array: san }, do: drop";

/// n1 has the file server and coordinates the volume; the guest runs on n2.
pub(super) fn text(array: &str, steps: &str) -> String {
    format!(
        "lab: 6\nname: held\nnetworks: {{ lan: {{ subnet: 10.0.0.0/24 }} }}
nodes: {{ 'n[1-2]': {{ networks: [lan] }}, pc: {{ kind: client, networks: [lan] }} }}
storage: {{ san: {{ kind: iscsi, {array} luns: {{ q: 1GiB, d: 1GiB, v: 1GiB }} }} }}
cluster:
  name: C1
  address: 10.0.0.100
  witness: {{ disk: san/q }}
  roles:
    vol:
      PreferredOwners: [n1]
      resources: {{ csv: {{ type: Cluster Shared Volume, lun: san/v }} }}
    vm:
      PreferredOwners: [n2]
      resources: {{ vm: {{ type: Virtual Machine, memory: 16GiB, volume: vol/csv }} }}
    fs:
      PreferredOwners: [n1]
      resources:
        disk: {{ type: Physical Disk, lun: san/d }}
        ip: {{ type: IP Address, address: 10.0.0.101 }}
        name: {{ type: Network Name, name: FS, depends: ip }}
        server: {{ type: File Server, depends: disk and name }}
        data: {{ type: File Share, path: data, depends: server }}
workload:
  - {{ name: files, from: pc, kind: smb-io, target: //FS/data }}
  - {{ name: guest, from: pc, kind: ping, target: vm }}
scenario:{steps}
"
    )
}

fn lab(text: &str) -> lab_file::model::Lab {
    let checked = lab_file::check("held.lab.yaml", text.as_bytes());
    let problems = lab_file::render::render(&checked, false);
    checked.lab.unwrap_or_else(|| panic!("{problems}"))
}

pub(super) fn passed(text: &str) -> RunReport {
    let report = play(&lab(text), Options::new(1)).unwrap();
    let why = (&report.steps, &report.violations, &report.workloads);
    assert_eq!(report.verdict, Verdict::Passed, "{text}\n{why:#?}");
    report
}

/// Plays `before`, and then a pause in which clients must wait and nothing may fail.
fn survives(before: &str, fault: &str, seconds: u32) {
    let least = seconds - 1;
    let most = seconds + 1;
    let report = passed(&format!(
        "{before}
  - fault: {{ {fault}, for: {seconds}s }}
    run: {most}s
    expect: {{ workload: files, pause: {{ at-least: {least}s, at-most: {most}s }} }}"
    ));
    let events = report.log.events();
    let began = events
        .iter()
        .position(|it| it.text.contains("waits for up to"))
        .unwrap();
    assert_eq!(
        events[began..].iter().find(|it| it.id.is_some()),
        None,
        "{fault}"
    );
}

fn fails(fault: &str, seconds: u32) -> String {
    format!("\n  - {{ fault: {{ {fault}, for: {seconds}s }}, expect: {{ event: 1038 }} }}")
}

#[test]
fn a_pause_fails_a_disk_only_if_it_outlasts_its_timer() {
    for (array, fault, timer) in [
        ("", ALL_PATHS, 60),
        (TWO_PORTALS, ALL_PATHS, 20),
        ("mpio: true,", "array: san, do: power-off", 20),
        ("PDORemovePeriod: 30, LinkDownTime: 15s,", ALL_PATHS, 45),
        ("DiskTimeoutValue: 25,", "lun: san/d, do: offline", 25),
        (
            "MaxRequestHoldTime: 12,",
            "lun: san/d, do: unreachable, from: n1",
            12,
        ),
    ] {
        survives(&text(array, ""), fault, timer - 1);
        passed(&text(array, &fails(fault, timer + 2)));
    }
}

#[test]
fn an_array_without_a_hold_and_an_error_of_the_array_fail_a_disk_at_once() {
    passed(&text("hold-io: false,", &fails(ALL_PATHS, 10)));
    passed(&text("", &fails("lun: san/d, do: fail", 10)));
}

#[test]
fn the_last_node_keeps_the_vote_of_a_witness_that_pauses() {
    let steps = "\n  - { fault: { node: n2, do: power-off }, run: 6m }";
    survives(&text("", steps), ALL_PATHS, 50);
}

#[test]
fn a_guest_waits_for_the_paths_that_its_io_takes() {
    let steps = "
  - fault: { path: { array: san, from: n1 }, do: drop, for: 10s }
    expect: { workload: guest, pause: { at-most: 1s } }
  - fault: { path: { array: san, from: n2 }, do: drop }
    expect: [{ event: 5120 }, { workload: guest, pause: { at-least: 19s, at-most: 22s } }]
  - fault: { path: { array: san, from: n1 }, do: drop, for: 10s }
    expect: { workload: guest, pause: { at-least: 9s, at-most: 11s } }";
    passed(&text("mpio: true,", steps));
}

#[test]
fn cached_writes_survive_a_move_during_a_pause() {
    let steps = "
  - fault: { path: { array: san }, do: drop, for: 10s }
  - { do: move, role: fs, to: n2, expect: { role: fs, is: online, node: n2 } }";
    passed(&text("", steps).replace("//FS/data", "//FS/data, verify: no-lost-ack"));
}

#[test]
fn a_held_write_does_not_land_after_another_node_has_taken_the_disk() {
    let disk_after = |steps: &str| {
        let steps = format!("{steps}\n  - expect: {{ cluster: quorate }}");
        let lab = lab(&text("PDORemovePeriod: 10m,", &steps));
        let mut session = sim::open(lab, Options::new(1)).unwrap();
        let report = lab_player::play_in(&mut session, 1, &mut |_| {});
        assert_eq!(report.verdict, Verdict::Passed, "{:#?}", report.steps);
        let world = session.world();
        (
            world.storage().peek(world.plan.disks[1].id, 0, 24 << 20),
            report,
        )
    };
    // n1 holds a cached page, n2 writes newer data, and then no reservation protects the disk.
    let taken = "
  - { fault: { path: { array: san, from: n1 }, do: drop }, run: 5s }
  - { fault: { partition: { between: [[n1], [n2, pc]] } }, run: 2m }
  - { do: offline, role: fs, expect: { lun: san/d, holder: none, once: true, within: 1s } }";
    let (newer, report) = disk_after(taken);
    assert!(
        report
            .exempted_overlaps
            .iter()
            .any(|it| it.reason == Reason::IoHeld)
    );
    assert!(disk_after("").0 != newer);
    assert!(disk_after(&format!("{taken}\n  - {{ do: heal, run: 1m }}")).0 == newer);
}

#[test]
fn a_timer_that_cannot_apply_is_reported() {
    for (array, message) in [
        (
            "mpio: true, MaxRequestHoldTime: 90,",
            "ignores this timer with MPIO",
        ),
        (
            "mpio: false, LinkDownTime: 9,",
            "ignores this timer without MPIO",
        ),
        (
            "hold-io: false, PDORemovePeriod: 9,",
            "no effect with `hold-io: false`",
        ),
        ("PDORemovePeriod: 4294967295,", "at most 12m"),
    ] {
        let checked = lab_file::check("held.lab.yaml", text(array, " [{ run: 1s }]").as_bytes());
        let problems = lab_file::render::render(&checked, false);
        assert!(problems.contains(message), "{problems}");
    }
}

#[test]
fn a_guest_migrates_to_a_node_that_has_just_handed_over_its_volume() {
    let steps = "
  - { do: move, role: vol, to: n2, wait: false, run: 100ms }
  - { do: migrate, role: vm, to: n1, expect: { vm: vm, is: running, boots: 1 } }
  - expect: { role: vm, is: online, node: n1 }";
    passed(&text("", steps));
}
