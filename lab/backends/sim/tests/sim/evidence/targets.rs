//! A fault lists its targets, and one that was not hit makes the run inconclusive.

use lab_report::report::{RunReport, Verdict};

use crate::evidence::{LAB, assert_ends, run, run_in};

/// Holds whatever a fault does. A run is inconclusive if no check sees its last fault.
const WATCH: &str = "expect: { role: idle, failovers: { at-most: 99 }, always: true }";

fn fault(words: &str) -> String {
    format!("{{ fault: {{ {words} }}, run: 10s }}")
}

/// The names of the targets of the last fault.
fn targets(run: &RunReport) -> String {
    let last = run.steps.iter().rfind(|it| !it.targets.is_empty()).unwrap();
    let names: Vec<&str> = last.targets.iter().map(|it| it.name.as_str()).collect();
    names.join(", ")
}

/// Faults, and what each hits.
#[rustfmt::skip]
const HITS: &[(&str, &str)] = &[
    ("node: [n3, nas, cli], do: power-off", "n3, nas, cli"),
    ("node: [owner-of(app), kind(controller)], do: pause", "n1, dc"),
    ("node: [n2, nas], do: crash", "n2, nas"),
    ("node: n1, do: reboot", "n1"),
    ("node: n1, do: shut-down", "n1"),
    ("node: n1, do: stop-service", "n1"),
    ("node: all, do: kill-service", "n1, n2, n3"),
    ("node: n1, do: monitor-kill", "n1"),
    ("node: all, do: monitor-kill", "n1, n3"),
    ("node: n3, do: hang", "n3"),
    ("node: n3, do: clock-jump, offset: 1m", "n3"),
    ("database: n3, do: corrupt", "n3"),
    ("network: [heart, iscsi], do: down", "heart, iscsi"),
    ("network: heart, do: up", "heart"),
    ("network: all, impair: { delay: 5ms }", "lan, heart"),
    ("nic: 'n3/*', do: down", "n3/lan, n3/heart, n3/iscsi"),
    ("nic: nas/lan, impair: { loss: 100% }", "nas/lan"),
    ("link: [n3, [n1, cli]], one-way: true, do: down", "n1, n3, cli"),
    ("partition: { between: [[n1, nas], n3] }", "n1, n3, nas"),
    ("lun: san/data, do: offline", "san/data"),
    ("lun: san/data, do: full", "san/data"),
    ("lun: san/data, do: medium-error", "san/data"),
    ("lun: san/data, do: torn-writes", "san/data"),
    ("lun: san/data, do: corrupt", "san/data"),
    ("lun: san/data, do: clear-reservations", "san/data"),
    ("lun: san/data, do: preempt-reservation, by: n2", "san/data"),
    ("array: san, do: power-off", "n1 to san, n2 to san, n3 to san, san"),
    ("path: { array: san, from: n2 }, do: drop", "n2 to san"),
    ("witness: [n1, n2], do: unreachable", "n1 to the witness, n2 to the witness"),
    ("resource: app/prog, do: fail", "app/prog"),
    ("resource: app/prog, do: hang", "app/prog"),
    ("resource: app/disk, do: fail", "app/disk"),
    ("resource: idle/ip, do: fail, for: 1m", "idle/ip"),
    ("directory: ad, do: disable, account: APP", "ad"),
];

#[test]
fn every_kind_of_fault_lists_what_it_has_hit() {
    for (words, hit) in HITS {
        let run = run(&[WATCH, &fault(words)]);
        assert_ends(&run, Verdict::Passed, "");
        assert_eq!(targets(&run), *hit, "{words}");
    }
}

const OFF: &str = "fault: { node: n3, do: power-off }";
const PAUSED: &str = "fault: { node: n3, do: pause }";
const NOTHING: &str = "run: 1s";

/// A step, a fault after it that misses, and why.
#[rustfmt::skip]
const MISSES: &[(&str, &str, &str)] = &[
    (OFF, "node: [n2, n3], do: crash", "n3 was not hit: it has no power"),
    (OFF, "node: n3, do: pause", "it has no power"),
    (OFF, "node: any 3, do: power-off", "has only 2 members"),
    (PAUSED, "node: n3, do: kill-service", "it is frozen"),
    (PAUSED, "node: n3, do: stop-service", "its cluster service still runs"),
    (NOTHING, "node: [n3, nas], do: stop-service", "nas was not hit: it is not a node"),
    (NOTHING, "node: n2, do: monitor-kill", "no resource host"),
    (NOTHING, "node: spare, do: kill-service", "it is not a node"),
    (NOTHING, "node: kind(client), do: hang", "cli was not hit"),
    (NOTHING, "link: [n1, cli], networks: heart, do: down", "it has no link"),
    (NOTHING, "nic: nas/lan, impair: { delay: 1m }", "sends no packets"),
    (NOTHING, "network: iscsi, impair: { loss: 50% }", "sends no packets"),
    ("fault: { partition: { between: [n3, [n1, n2]] } }", "link: [n1, n3], do: up", "keeps it"),
    (NOTHING, "lun: san/idle, do: clear-reservations", "no node holds"),
    (NOTHING, "resource: idle/ip, do: fail", "it does not run"),
    (NOTHING, "resource: idle/disk, do: fail", "it does not run"),
    (NOTHING, "directory: ad, do: disable, account: IDLE", "no computer object"),
    ("{ do: quorum, witness: none, run: 10s }", "witness: all, do: unreachable", "no witness"),
];

#[test]
fn a_target_that_was_not_hit_makes_the_run_inconclusive() {
    for (before, words, why) in MISSES {
        assert_ends(&run(&[before, &fault(words)]), Verdict::Inconclusive, why);
    }
    let without = LAB.replace(
        "directory: { ad: { domain: lab.test, controllers: [dc] } }",
        "",
    );
    let without = without.replace("kind: controller", "kind: client");
    let run = run_in(&without, &[&fault("directory: ad, do: down")]);
    assert_ends(&run, Verdict::Inconclusive, "the lab has no domain");
}

#[test]
fn a_target_that_is_in_the_state_already_counts_as_hit() {
    let run = run(&[WATCH, OFF, &fault("node: [n2, n3], do: power-off")]);
    assert_ends(&run, Verdict::Passed, "");
    assert_eq!(targets(&run), "n2, n3");
}

#[test]
fn the_run_waits_for_a_graceful_stop_after_its_last_step() {
    let run = run(&[WATCH, "{ fault: { node: n1, do: shut-down }, wait: false }"]);
    assert_ends(&run, Verdict::Passed, "");
    assert!(run.elapsed > run.steps.last().unwrap().at);
}

#[test]
fn any_draws_a_node_that_still_runs() {
    let any = "fault: { node: any 1, do: power-off }";
    let run = run(&[any, any, any, "expect: { node: all, is: down, within: 1m }"]);
    assert_ends(&run, Verdict::Passed, "");
}

#[test]
fn a_random_step_has_to_hit_something() {
    let random = "random: { for: 1m, every: { between: [5s, 9s] }, lasts: { between: [1s, 2s] }, \
                  pick: { pause: 1 }, keep: { members: 2 } }";
    assert_ends(&run(&[WATCH, random]), Verdict::Passed, "");
    for idle in [
        random.replace("members: 2", "members: 3"),
        random.replace("1m", "1s"),
    ] {
        assert_ends(&run(&[&idle]), Verdict::Inconclusive, "no drawn fault");
    }
}

#[test]
fn a_machine_stays_off_until_every_fault_that_keeps_it_off_has_ended() {
    let first = fault("node: n3, do: shut-down");
    let second = fault("node: n3, do: power-off, for: 1s");
    let run = run(&[&first, &second, "expect: { node: n3, is: down, for: 3m }"]);
    assert_ends(&run, Verdict::Passed, "");
}

#[test]
fn a_client_that_crashes_is_without_an_answer_for_as_long_as_it_boots() {
    let pause = "expect: { workload: pings, pause: { at-least: 90s, at-most: 91s } }";
    let run = run(&["{ fault: { node: cli, do: crash }, run: 1m }", pause]);
    assert_ends(&run, Verdict::Passed, "");
}
