//! How operations end, and what steps make of that.

use lab_report::report::{RunReport, Step, Verdict};
use sim::Options;

use super::read;

const LAB: &str = "lab: 6
name: outcomes
networks: { lan: { subnet: 10.1.1.0/24 } }
nodes:
  'n[1-2]': { networks: [lan], memory: 8GiB }
  n3: { networks: [lan], memory: 1GiB }
  n4: { networks: [lan] }
storage: { san: { kind: iscsi, luns: { data: 1GiB, vms: 1GiB, free: 1GiB } } }
endpoints: { files: { kind: smb-share, network: lan, address: 10.1.1.208 } }
cluster:
  name: C1
  address: 10.1.1.100
  members: [n1, n2, n3]
  groups:
    app:
      owners: { preferred: [n1] }
      resources:
        disk: { type: physical-disk, lun: san/data }
        ip: { type: ip-address, address: 10.1.1.101 }
        prog: { type: generic-application, command: x, depends: disk and ip }
    vol: { resources: { csv: { type: cluster-shared-volume, lun: san/vms } } }
    guest:
      owners: { preferred: [n1] }
      resources: { vm: { type: virtual-machine, memory: 4GiB, volume: vol/csv } }
scenario:
  - expect: { group: all, is: online, within: 2m }
  - run: 10s
";

const NO_DISK: &str = "fault: { lun: san/data, do: offline }";
const NO_DISK_ON_N2: &str = "fault: { path: { array: san, from: n2 }, do: drop }";

fn play(steps: &[&str]) -> RunReport {
    let steps: String = steps.iter().map(|it| format!("  - {{ {it} }}\n")).collect();
    sim::play(&read(&format!("{LAB}{steps}")), Options::new(1)).unwrap()
}

#[track_caller]
fn passes(steps: &[&str]) {
    let report = play(steps);
    let odd: Vec<&Step> = report
        .steps
        .iter()
        .filter(|it| it.verdict != Verdict::Passed)
        .collect();
    assert_eq!(report.verdict, Verdict::Passed, "{odd:#?}");
}

/// The last step, and no other, fails with this text in its reason.
#[track_caller]
fn fails(steps: &[&str], why: &str) {
    let report = play(steps);
    let (last, before) = report.steps.split_last().unwrap();
    assert_eq!(before.len(), steps.len() + 1, "{last:#?}");
    assert_eq!(last.verdict, Verdict::Failed, "{last:#?}");
    assert!(last.detail.as_ref().unwrap().contains(why), "{last:#?}");
}

#[test]
fn what_follows_an_action_sees_its_result_without_waiting() {
    passes(&[
        "do: move, group: app, to: n2, expect: { group: app, is: online, node: n2 }",
        "do: move, group: app, expect: { group: app, is: online, node: changed }",
        "do: offline, group: app, expect: { group: app, is: offline }",
        "do: move, group: app, to: n3, expect: { group: app, is: offline }",
        "do: online, resource: app/ip, expect: { resource: app/ip, is: online }",
        "do: move, group: app, to: n1, expect: { group: app, is: partial-online, node: n1 }",
        "do: online, group: app, expect: { group: app, is: online }",
        "do: migrate, group: guest, to: n2, expect: { group: guest, is: online, node: n2 }",
        "do: drain, node: n2, expect: { group: guest, is: online, node: n1 }",
        "do: resume, node: n2, failback: true, expect: { group: guest, is: online, node: n2 }",
        "do: stop, node: n3, expect: { node: n3, is: down }",
        "do: start, node: n3, expect: { node: n3, is: up }",
        "do: add, node: n4, expect: { node: n4, is: up }",
        "do: evict, node: n4",
        "do: add-disk, lun: san/free",
        "do: quorum, witness: { share: files }",
    ]);
}

#[test]
fn an_action_that_fails_after_it_was_accepted_fails_its_step() {
    let drain = ["do: pause, node: [n2, n3]", "do: drain, node: n1"];
    fails(&drain, "not every group could leave it: app");
    fails(
        &[NO_DISK_ON_N2, "do: move, group: app, to: n2"],
        "disk failed on n2",
    );
    let online = ["do: offline, group: app", NO_DISK, "do: online, group: app"];
    fails(&online, "error 5038");
    fails(&["do: move, group: guest, to: n3"], "it lacks resources");
    let no_volume = [
        "do: offline, group: guest",
        "do: offline, group: vol",
        "do: online, group: guest",
    ];
    fails(&no_volume, "its volume");
    let cut_off = [
        "fault: { link: [n3, [n1, n2]], do: down }",
        "do: stop, node: n3",
        "do: start, node: n3",
    ];
    fails(&cut_off, "n3 has not joined");
}

#[test]
fn a_drain_fails_if_a_group_does_not_start_on_its_next_owner() {
    let steps = [
        "do: pause, node: n3",
        "do: offline, group: guest",
        NO_DISK_ON_N2,
        "do: drain, node: n1",
    ];
    fails(&steps, "failed on n2");
}

#[test]
fn nodes_that_are_drained_together_do_not_get_each_others_groups() {
    passes(&[
        "do: offline, group: guest",
        "do: drain, node: [n1, n2], expect: { group: [app, vol], is: online, node: n3 }",
    ]);
    fails(&["do: drain, node: all"], "not every group could leave it");
}

#[test]
fn a_start_without_quorum_passes_only_while_other_nodes_are_down() {
    let apart = ["do: stop, node: all", "fault: { network: lan, do: down }"];
    passes(&[apart[0], "do: start, node: n1", "do: start, node: [n2, n3]"]);
    fails(
        &[apart[0], apart[1], "do: start, node: all"],
        "has not joined",
    );
}

#[test]
fn the_cluster_knows_a_new_release_when_the_upgrade_has_ended() {
    let level = "do: update-functional-level";
    fails(&["do: upgrade, node: n3, to: 2025", level], "error 5973");
    let upgrade = ["n1", "n2", "n3"].map(|it| format!("do: upgrade, node: {it}, to: 2025"));
    passes(&[
        &upgrade[0],
        &upgrade[1],
        &upgrade[2],
        level,
        "expect: { event: 1594, within: 1s }",
    ]);
}

#[test]
fn a_move_to_the_owner_fails_if_the_group_has_failed_there() {
    let steps = [
        "do: offline, group: app",
        NO_DISK,
        "do: online, group: app, fails: true",
        "run: 10m",
        "do: move, group: app, to: owner-of(app)",
    ];
    fails(&steps, "app/disk failed");
}

#[test]
fn a_move_with_return_on_error_ends_when_the_group_is_back() {
    passes(&[
        "do: move, group: guest, to: n3, return-on-error: true, fails: true",
        "expect: { group: guest, is: online, node: n1 }",
        NO_DISK_ON_N2,
        "do: move, group: app, to: n2, return-on-error: true, fails: 5038",
        "expect: { group: app, is: online, node: n1 }",
    ]);
}

#[test]
fn an_operation_ends_whichever_node_is_lost_during_it() {
    for node in ["n1", "n2", "n3"] {
        for millis in [1, 2, 5, 20, 100, 500] {
            let lose = format!(
                "{{ run: {millis}ms, then: {{ fault: {{ node: {node}, do: power-off }} }} }}"
            );
            let step = format!("parallel: [{{ do: move, group: app, to: n2 }}, {lose}]");
            let report = play(&[&step]);
            let moved = &report.steps[2];
            let is_open = moved
                .detail
                .as_ref()
                .is_some_and(|it| it.contains("still waiting"));
            assert!(!is_open, "{node} after {millis} ms: {moved:#?}");
            let arrived = report.failovers.iter().rfind(|it| it.group == "app");
            let has_arrived = arrived.is_some_and(|it| it.to == "n2" && it.total.is_some());
            assert!(
                moved.verdict != Verdict::Passed || has_arrived,
                "{node} {millis}"
            );
        }
    }
}

#[test]
fn fails_and_refused_need_their_error() {
    let refused = "do: pause, node: n2, then: { do: move, group: app, to: n2,";
    for key in [
        "refused: true",
        "refused: 5070",
        "fails: true",
        "fails: 5070",
    ] {
        passes(&[&format!("{refused} {key} }}")]);
    }
    fails(
        &["do: move, group: app, to: n2, fails: true"],
        "it has succeeded",
    );
    fails(
        &["do: move, group: app, to: n2, refused: true"],
        "it was not refused",
    );
    fails(
        &[NO_DISK_ON_N2, "do: move, group: app, to: n2, refused: true"],
        "it was not refused",
    );
    fails(
        &[NO_DISK_ON_N2, "do: move, group: app, to: n2, fails: 5"],
        "error 5038",
    );
}

#[test]
fn a_step_that_does_not_wait_passes_with_a_warning() {
    let drain = "do: drain, node: n1, wait: false";
    let report = play(&["do: pause, node: [n2, n3]", drain, "run: 1m"]);
    assert_eq!(report.verdict, Verdict::Passed);
    let warned = report.steps.iter().filter_map(|it| it.warning.as_ref());
    let warned: Vec<&String> = warned.collect();
    assert!(
        matches!(warned[..], [it] if it.contains("not every group")),
        "{warned:?}"
    );
}

#[test]
fn a_scenario_stops_at_the_first_failed_step() {
    let steps = [
        "expect: { group: app, is: offline }",
        "do: offline, group: app",
    ];
    let stopped = play(&steps).steps;
    assert_eq!(stopped.len(), 3);
    assert!(stopped[2].warning.as_ref().unwrap().contains("not run"));
}

#[test]
fn a_graceful_fault_is_in_effect_when_its_step_goes_on() {
    for fault in ["reboot", "shut-down", "stop-service"] {
        let step = format!("fault: {{ node: n1, do: {fault} }}, expect: {{ node: n1, is: down }}");
        passes(&[&step]);
    }
}

#[test]
fn members_that_stop_together_do_not_pass_their_groups_around() {
    for nodes in ["all", "[n1, n2]", "[n1, n3]"] {
        let report = play(&[&format!("do: stop, node: {nodes}")]);
        let stop = &report.steps[2];
        assert_eq!(stop.verdict, Verdict::Passed, "{stop:#?}");
        assert!(stop.until.0 - stop.at.0 < 60_000.0, "{stop:#?}");
        let moves = report.failovers.iter().filter(|it| it.group == "app");
        assert!(moves.count() <= 3, "{nodes}");
    }
}

#[test]
fn a_group_without_an_owner_can_be_given_a_possible_one() {
    passes(&[
        "do: own, resource: app/prog, node: [n2, n3], remove: true",
        "fault: { node: n1, do: power-off }, run: 1m",
        "do: own, resource: app/prog, node: n2",
        "expect: { group: app, is: online, node: n2, within: 2m }",
    ]);
}
