//! The reasons that the story gives are those of the run.

use lab_report::report::{RunReport, Verdict};
use sim::{Options, play};

/// Plays the steps, and then a check that sees their last fault and holds whatever they do.
fn run(roles: &str, steps: &str) -> RunReport {
    let text = format!(
        "lab: 6
name: story
networks: {{ lan: {{ subnet: 10.0.0.0/24 }} }}
nodes: {{ 'n[1-3]': {{ networks: [lan], memory: 8GiB }} }}
cluster: {{ name: C1, address: 10.0.0.100, roles: {{ {roles} }} }}
scenario: [expect: {{ role: '*', is: online, within: 1m }}, {steps},
  expect: {{ role: '*', failovers: {{ at-most: 99 }} }}]"
    );
    let report = play(&super::spelling::lab(&text), Options::new(1)).unwrap();
    assert_eq!(report.verdict, Verdict::Passed);
    report
}

const WEB: &str = "web: { PreferredOwners: [n1],
        resources: { ip: { type: ip-address, address: 10.0.0.7 } } }";

fn story(steps: &str) -> String {
    let sentences = run(WEB, steps).log.story().into_iter();
    let lines = sentences.map(|(_, it)| format!("{} {}\n", it.say, it.why.unwrap_or_default()));
    lines.collect()
}

#[test]
fn a_service_stops_for_the_reason_that_it_was_given() {
    let reboot = story("fault: { node: n1, do: reboot }, run: 1m");
    assert!(reboot.contains("The machine is restarting.") && reboot.contains("roles have to"));
    assert!(!reboot.contains("administrator") && !reboot.contains("last fault"));
    let stop = story("{ do: stop, node: n3 }");
    assert!(stop.contains("An administrator stopped it.") && !stop.contains("roles have to"));
}

#[test]
fn a_preferred_owner_is_passed_over_as_down_or_as_paused() {
    let without_n1 = |step: &str| {
        let moved = "{ do: move, role: web, to: n2 }";
        story(&format!("{moved}, {step}, {{ do: drain, node: n2 }}"))
    };
    let stopped = without_n1("{ do: stop, node: n1 }, run: 5s");
    assert!(
        stopped.contains("Down: n1.") && !stopped.contains("Paused or"),
        "{stopped}"
    );
    let paused = without_n1("{ do: pause, node: n1 }");
    assert!(
        paused.contains("Paused or not a possible owner: n1."),
        "{paused}"
    );
}

#[test]
fn another_partition_is_named_only_if_there_is_one() {
    let split = story("fault: { link: [n1, [n2, n3]], do: down }, run: 1m");
    assert!(
        split.contains("Another partition may have them."),
        "{split}"
    );
    let off = story("fault: { node: [n2, n3], do: power-off }, run: 1m");
    assert!(
        off.contains("n1 cannot know") && !off.contains("partition"),
        "{off}"
    );
}

#[test]
fn only_a_failover_is_timed_from_the_fault_and_a_node_is_detected_once() {
    let told = story(
        "fault: { node: n1, do: freeze, for: 30s }, run: 3m, { do: move, role: web, to: n1 }",
    );
    assert_eq!(told.matches("n1 is detected as down").count(), 1, "{told}");
    let online: Vec<_> = told
        .lines()
        .filter(|it| it.starts_with("web is online"))
        .collect();
    let timed: Vec<bool> = online.iter().map(|it| it.contains("last fault")).collect();
    assert_eq!(timed, [false, true, false], "{told}");
}

#[test]
fn a_drain_ends_after_its_moves_and_a_joiner_does_not_count_by_its_old_database() {
    let told = story("{ do: drain, node: n1 }, run: 10s");
    let moved = told.find("web moves");
    let drained = told.find("n1 is drained");
    assert!(moved.is_some() && moved < drained, "{told}");
    let report = run(WEB, "fault: { node: n1, do: power-off, for: 1m }, run: 3m");
    let story = report.log.story();
    let counts = story
        .iter()
        .filter_map(|it| it.1.say.strip_prefix("Quorum: "));
    let counts: Vec<&str> = counts.map(|it| &it[..6]).collect();
    assert_eq!(counts, ["3 of 3", "2 of 3", "1 of 1", "1 of 1", "3 of 3"]);
}

#[test]
fn new_machines_start_where_there_is_memory_for_them() {
    let machines = "'vm[1-3]': { resources: { vm: { type: virtual-machine, memory: 6GiB } } }";
    let report = run(machines, "run: 1s");
    let story = report.log.story();
    let count = |words: &str| story.iter().filter(|it| it.1.say.contains(words)).count();
    assert_eq!(
        (count("The guest of"), count(" moves from ")),
        (3, 0),
        "{story:?}"
    );
}

#[test]
fn a_count_is_told_when_the_last_member_has_it() {
    let log = run(WEB, "fault: { node: n1, do: power-off }, run: 1m").log;
    let story = log.story();
    let events = log.events();
    let told = story.iter().find(|it| it.1.say == "Quorum: 2 of 3 votes.");
    let counts: Vec<_> = events
        .iter()
        .filter(|it| it.text.contains("2 of 3"))
        .collect();
    assert!(counts[0].at != counts[1].at);
    assert_eq!(told.unwrap().0, counts[1].at);
}

#[test]
fn the_votes_after_a_stop_are_told_once_the_node_is_gone() {
    let told = story("{ do: stop, node: n1 }, run: 1m");
    let ended = told.find("n1 ends its");
    let counted = told.find("votes from 3 to 1");
    assert!(ended.is_some() && ended < counted, "{told}");
}

#[test]
fn an_owner_that_is_up_is_not_denied() {
    let pause = "{ do: pause, node: n3 }, fault: { resource: web/ip, do: fail, for: 10m }";
    let told = story(&format!("{pause}, run: 5m"));
    assert!(
        told.contains("n2 is the only other possible owner"),
        "{told}"
    );
    let told = story(&format!("{{ do: pause, node: n2 }}, {pause}, run: 5m"));
    assert!(
        told.contains("No other node that is up may own web"),
        "{told}"
    );
}

#[test]
fn a_command_that_is_soon_given_again_is_told_again() {
    let cycle = "{ do: offline, role: web }, { do: online, role: web }";
    let told = story(&format!("{cycle}, {cycle}"));
    let counts = ["take role web offline", "web is online"].map(|it| told.matches(it).count());
    assert_eq!(counts, [2, 3], "{told}");
}
