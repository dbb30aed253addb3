//! Every action is a step: with its real outcome, and in the lab file that repeats the run.

use lab_report::report::Verdict;
use page::shipped::{FILES, labs};
use page::{Recording, RunRequest};
use serde_json::{Value as Json, json};

use crate::managed::Managed;

fn play(name: &str, acts: &[Json]) -> Recording {
    let lab = labs(&FILES)
        .into_iter()
        .find(|it| it.name == name)
        .unwrap()
        .text;
    let mut acts = acts.to_vec();
    acts[0]["at"] = json!(200_000);
    let request: RunRequest = serde_json::from_value(json!({ "lab": lab, "acts": acts })).unwrap();
    request.play(&|| true).unwrap()
}

fn operation(operation: &Json) -> Json {
    json!({ "requests": [{ "do": "cluster", "operation": operation }] })
}

fn power_off(node: &str) -> Json {
    json!({ "fault": format!("{{ node: {node}, do: power-off }}") })
}

/// Runs the copy of a run, which has to pass, and returns its text.
fn passing_copy(run: &Recording) -> String {
    let copy = run.copy.clone().unwrap();
    let request = RunRequest {
        lab: copy.clone(),
        ..RunRequest::default()
    };
    let report = request.play(&|| true).unwrap().report;
    let problem = report.steps.iter().find(|it| it.verdict != Verdict::Passed);
    assert!(problem.is_none(), "{problem:?}\n{copy}");
    copy
}

#[test]
fn a_drain_that_fails_later_has_its_error() {
    let [pause, drain] = [("pause-node", "n2"), ("drain-node", "n1")]
        .map(|(action, node)| operation(&json!({ "action": action, "node": node })));
    let back = json!({ "requests": [{ "do": "heal" }] });
    let to_n1 = operation(&json!({ "action": "move-group", "group": "fs1", "to": "n1" }));
    let run = play("two-node-disk-witness", &[back, to_n1, pause, drain]);
    assert_eq!(run.outcomes[3].error.as_ref().unwrap().code, Some(5071));
    assert!(passing_copy(&run).contains("5071"));
}

#[test]
fn a_refusal_is_a_step_of_the_copy() {
    let moved = operation(&json!({ "action": "move-group", "group": "fs1" }));
    let back = json!({ "requests": [{ "do": "heal" }] });
    let run = play("two-node-disk-witness", &[back, power_off("n2"), moved]);
    assert!(run.outcomes[2].error.is_some());
    assert!(passing_copy(&run).contains("refused: "));
}

#[test]
fn a_copy_from_the_middle_of_a_failover_expects_its_state_once() {
    let lab = labs(&FILES)
        .into_iter()
        .find(|it| it.name == "three-node-majority");
    let lab = lab.unwrap().text;
    let request = json!({ "lab": lab, "start": { "until": 20_000 }, "since": 0 });
    let request: page::manager::Request = serde_json::from_value(request).unwrap();
    let rewound = request.answer(&|| true).unwrap().recording.unwrap();
    assert!(rewound.copy.unwrap().contains("is: offline, once: true"));
    let settled = play("three-node-majority", &[power_off("n3")]);
    assert!(!passing_copy(&settled).contains("once: true"));
}

#[test]
fn a_refusal_after_retries_is_repeated_by_the_copy() {
    let lab = labs(&FILES)
        .into_iter()
        .find(|it| it.name == "two-site-stretch");
    let mut act = operation(&json!({ "action": "delete-resource", "resource": "app/name" }));
    act["at"] = json!(117);
    let request = json!({ "lab": lab.unwrap().text, "acts": [act] });
    let request: RunRequest = serde_json::from_value(request).unwrap();
    assert!(passing_copy(&request.play(&|| true).unwrap()).contains("refused: 5001"));
}

#[test]
fn a_run_lasts_until_guests_and_replicas_have_moved() {
    for name in ["virtual-machines", "replica-moves"] {
        let lab = labs(&FILES).into_iter().find(|it| it.name == name).unwrap();
        passing_copy(&play(name, &[power_off(&lab.cluster.members[0])]));
    }
}

#[test]
fn a_copy_has_what_was_renamed_and_created_and_the_set_up_of_a_ticket() {
    let mut lab = Managed::ticket(1);
    let target = json!({ "kind": "group", "name": "FS1" });
    lab.operate(
        json!({ "action": "set-property", "target": target, "name": "Name", "value": "F" }),
    );
    lab.operate(json!({ "action": "create-group", "group": "new" }));
    lab.create("new", "spare", "Generic Service");
    let run = lab.recording();
    passing_copy(&run);
    let roles = json!(run.topology)["groups"].clone();
    let named = |name: &str| {
        roles
            .as_array()
            .unwrap()
            .iter()
            .find(|it| it["name"] == name)
    };
    assert_eq!(named("FS1").unwrap()["id"], named("F").unwrap()["id"]);
}

#[test]
fn a_node_that_is_evicted_while_it_is_off_is_no_member() {
    let evict = operation(&json!({ "action": "evict-nodes", "nodes": ["n3"] }));
    let back = json!({ "requests": [{ "do": "heal" }] });
    let frames = json!(play("three-node-majority", &[back, power_off("n3"), evict]).frames);
    let last = frames
        .as_array()
        .unwrap()
        .iter()
        .rfind(|it| it["cluster"].is_object());
    assert_eq!(last.unwrap()["cluster"]["members"], json!(["n1", "n2"]));
}
