//! Tests that equivalent spellings of a lab file make no difference after `resolve`.
//!
//! Every shipped lab resolves to an equal lab in each spelling, and code that parses its text again
//! gets the same results. Runs, swarms and audits take longer, so they are tested with one
//! spelling.

mod respell;

use std::fs;
use std::num::NonZeroUsize;
use std::path::Path;
use std::time::Duration;

use audit::{Audit, Subject};
use lab_file::model::{Lab, Witness};
use lab_file::words::Context;
use lab_report::report::{StepType, Verdict};
use page::act::Act;
use page::{RunRequest, builder};
use sim::swarm::Swarm;

/// Returns the shipped labs that have a cluster, which is what Windows has words for.
fn shipped() -> Vec<Lab> {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../topologies");
    let folders = ["", "lessons", "applications"].map(|it| fs::read_dir(root.join(it)).unwrap());
    let paths = folders.into_iter().flatten().map(|it| it.unwrap().path());
    let paths = paths.filter(|it| it.to_string_lossy().ends_with(".lab.yaml"));
    let labs: Vec<Lab> = paths
        .map(|it| lab_file::check_path(&it).unwrap().lab.unwrap())
        .filter(|it| !it.cluster.members.is_empty())
        .collect();
    assert!(labs.len() >= 50, "{} labs", labs.len());
    labs
}

fn read(text: &str) -> Lab {
    let checked = lab_file::check("the lab", text.as_bytes());
    let problems = lab_file::render::render(&checked, false);
    checked.lab.unwrap_or_else(|| panic!("{problems}\n{text}"))
}

/// Describes a lab without its text, its source positions, and the name of its witness endpoint.
fn meaning(lab: &Lab) -> Vec<String> {
    let mut lab = lab.clone();
    if let Witness::Share(name) = &mut lab.cluster.witness {
        let name = std::mem::take(name);
        let endpoints = lab.endpoints.iter_mut();
        endpoints
            .filter(|it| it.name == name)
            .for_each(|it| it.name.clear());
    }
    // Timers are noted in file order.
    let timers = std::mem::take(&mut lab.setting_notes.short_timers);
    let mut lines: Vec<String> = timers.into_iter().map(|it| it.what).collect();
    lines.sort();
    let keys = ["text:", "file:", "line:", "column:"];
    let is_written = |it: &&str| keys.iter().any(|key| it.starts_with(key));
    let all = format!("{lab:#?}");
    let parts = all.lines().map(str::trim);
    lines.extend(parts.filter(|it| !is_written(it)).map(str::to_owned));
    lines
}

fn power_off(lab: &Lab) -> String {
    format!("{{ node: {}, do: power-off }}", lab.cluster.members[0])
}

/// Describes the results of the code that parses a lab's text again.
fn as_read_again(lab: &Lab) -> Vec<String> {
    let context = Context::of(&lab.text).unwrap();
    let fault = context.fault(&[], &power_off(lab)).unwrap();
    let action = context.action(&[], "{ do: pause, node: all }").unwrap();
    let witness = context.expectations(&[], "{ witness: online }").is_ok();
    let request = builder::Request {
        lab: Some(lab.text.clone()),
        change: None,
    };
    let built = serde_json::to_value(request.apply().unwrap()).unwrap();
    let objects = built["objects"].as_array().unwrap().iter().map(|object| {
        let properties = object["properties"].as_array().unwrap().iter();
        // A time may be written in another unit.
        let properties = properties.filter(|it| !it["name"].as_str().unwrap().ends_with("Delay"));
        format!("{}: {:?}", object["name"], properties.collect::<Vec<_>>())
    });
    let mut all = vec![format!("{fault:?} {action:?} {witness}")];
    all.extend(objects);
    all.extend(meaning(&read(Subject::of_lab(lab).unwrap().lab_file())));
    all
}

#[test]
fn every_shipped_lab_is_the_same_in_each_spelling() {
    for shipped in shipped() {
        let mut first = None;
        for (spelling, text) in respell::all(&shipped) {
            let lab = read(&text);
            let found = [meaning(&lab), as_read_again(&lab)].concat();
            let wanted = first.get_or_insert_with(|| found.clone());
            let difference = found.iter().zip(&*wanted).find(|it| it.0 != it.1);
            assert_eq!(difference, None, "{}, {spelling}:\n{text}", lab.name);
            assert_eq!(found.len(), wanted.len(), "{}, {spelling}", lab.name);
        }
    }
}

/// Reads a lab in the spelling of Windows, with a scenario that only lets its cluster form.
fn in_words_of_windows(lab: &Lab) -> Lab {
    let text = lab_file::edit::without_scenario(&respell::as_windows(lab)).unwrap();
    read(&(text + "scenario: [run: 10s]\n"))
}

/// Powers a node off on the page; returns the lab file that repeats the run.
fn click_power_off(lab: &Lab) -> Lab {
    let act = Act {
        at: Some(10_000.0),
        fault: Some(power_off(lab)),
        ..Act::default()
    };
    let request = RunRequest {
        lab: lab.text.clone(),
        acts: vec![act],
        ..RunRequest::default()
    };
    let recording = request.play(&|| true).unwrap();
    let steps = recording.report.steps.iter();
    let faults: Vec<_> = steps.filter(|it| it.step == StepType::Fault).collect();
    assert!(
        matches!(faults[..], [it] if it.verdict == Verdict::Passed),
        "{}: {faults:?}",
        lab.name
    );
    read(&recording.copy.unwrap())
}

fn audit(lab: &Lab) {
    let subject = Subject::of_lab(lab).unwrap();
    let audit = Audit::of(&subject, &audit::Options::default(), &|_, _, _| {});
    let audit = audit.unwrap_or_else(|why| panic!("{}: {why}", lab.name));
    if !audit.report.failures.is_empty() {
        read(&audit.replay(0).unwrap());
    }
}

#[test]
fn every_shipped_lab_runs_on_the_page_and_in_a_swarm() {
    for lab in shipped().iter().map(in_words_of_windows) {
        let copy = click_power_off(&lab);
        assert_eq!(copy.cluster.members, lab.cluster.members);
        let name = lab.name.clone();
        let swarm = Swarm {
            lab: Some(lab),
            first_seed: 1,
            seeds: 1,
            shard: None,
            length: Duration::from_secs(10),
            threads: NonZeroUsize::new(1),
        };
        let outcomes = swarm.run(|_| {});
        assert!(outcomes[0].failure.is_none(), "{name}: {outcomes:?}");
    }
}

/// Only small labs are audited, because an audit has no time limit. [`as_read_again`] covers the
/// input of the audit for the other labs.
#[test]
fn small_labs_with_a_unc_path_are_audited() {
    let labs = shipped().into_iter().filter(|it| {
        matches!(it.cluster.witness, Witness::Share(_)) && it.cluster.members.len() <= 3
    });
    let audited = labs.map(|it| audit(&in_words_of_windows(&it))).count();
    assert!(audited >= 2, "{audited} labs");
}

const OLD: &str = r"lab: 2
name: old
vars: { delay: { default: 500, type: int } }
networks: { lan: { subnet: 10.0.0.0/24 } }
nodes:
  n[01-02]: { networks: [lan] }
cluster:
  ClusterName: C1
  address: 10.0.0.100
  witness: \\10.0.0.101\witness
  SameSubnetDelay: ${var.delay}
scenario: [run: 10s]
";

#[test]
fn ranges_of_an_old_file_have_the_same_names_everywhere() {
    let lab = read(OLD);
    assert_eq!(lab.cluster.members, ["n1", "n2"]);
    click_power_off(&lab);
    audit(&lab);
}

#[test]
fn the_builder_keeps_a_variable_and_the_address_in_a_unc_path() {
    let change = serde_json::json!({ "do": "add-role", "type": "generic-application" });
    let request = builder::Request {
        lab: Some(OLD.to_owned()),
        change: Some(serde_json::from_value(change).unwrap()),
    };
    let edited = request.apply().unwrap();
    assert_eq!(edited.note, None);
    assert!(edited.lab.contains("10.0.0.102"), "{}", edited.lab);
    assert_eq!(
        read(&edited.lab).cluster.properties,
        read(OLD).cluster.properties
    );
}

#[test]
fn a_step_by_hand_takes_the_names_of_properties() {
    let context = Context::of(OLD).unwrap();
    let create = |keys: &str| {
        let resource = format!("{{ type: generic-application, {keys} }}");
        let step = format!("{{ do: create, resource: Cluster Group/p, as: {resource} }}");
        context.action(&[], &step).unwrap()
    };
    assert_eq!(
        create("CommandLine: x, RestartThreshold: 2"),
        create("command: x, policy: { restart: { limit: 2 } }")
    );
}
