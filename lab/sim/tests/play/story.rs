//! The reasons that the story gives are those of the run.

use play::report::{RunReport, Verdict};
use sim::{Options, play};

fn run(roles: &str, steps: &str) -> RunReport {
    let text = format!(
        "lab: 3
name: story
networks: {{ lan: {{ subnet: 10.0.0.0/24 }} }}
nodes: {{ 'n[1-3]': {{ networks: [lan], memory: 8GiB }} }}
cluster: {{ name: C1, address: 10.0.0.100, roles: {{ {roles} }} }}
scenario: [expect: {{ role: '*', is: online, within: 1m }}, {steps}]"
    );
    let checked = file::check("story.lab.yaml", text.as_bytes());
    let found = file::render::render(&checked, false);
    let lab = checked.lab.unwrap_or_else(|| panic!("{found}"));
    let report = play(&lab, Options::new(1)).unwrap();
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
    let (moved, drained) = (told.find("web moves"), told.find("n1 is drained"));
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
