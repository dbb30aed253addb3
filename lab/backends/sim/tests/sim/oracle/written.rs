//! Parsing a step that was written gives the step back.

use std::path::Path;

use lab_file::model::{Action, Ending, Fault, Lab, SimpleStep, Step, StepKind};
use lab_file::words::Context;
use lab_file::write::{self, Yaml};
use sim::swarm::ActKind;

use super::generator;

fn flatten<'s>(steps: &'s [Step], all: &mut Vec<&'s StepKind>) {
    for step in steps {
        all.push(&step.kind);
        flatten(step.kind.inner(), all);
    }
}

/// Returns the value of a step's first key.
fn inner(step: &Yaml) -> String {
    let Yaml::Map(entries) = step else {
        panic!("{step:?}")
    };
    entries[0].1.flow()
}

/// Returns a value without the positions in it.
fn meaning(value: &impl std::fmt::Debug) -> String {
    let is_place = |line: &&str| {
        ["file: ", "line: ", "column: "]
            .iter()
            .any(|it| line.starts_with(it))
    };
    let text = format!("{value:#?}");
    text.lines()
        .map(str::trim)
        .filter(|it| !is_place(it))
        .collect()
}

/// Returns the roles and resources that the actions create or move.
fn known(lab: &Lab, steps: &[&StepKind]) -> Vec<(String, Vec<String>)> {
    let mut roles = Vec::from_iter(lab.cluster.groups.iter().map(|it| it.name.clone()));
    let own = lab.cluster.groups.iter().flat_map(|it| &it.resources);
    let mut resources = Vec::from_iter(own.map(|it| it.name.clone()));
    for step in steps {
        match step {
            StepKind::Do(Action::CreateGroup { group, .. }, _) => {
                roles.push(group.name.clone());
                resources.extend(group.resources.iter().map(|it| it.name.clone()));
            }
            StepKind::Do(Action::CreateResource { resource, .. }, _) => {
                resources.push(resource.name.clone())
            }
            _ => {}
        }
    }
    roles.extend(resources.clone());
    roles
        .into_iter()
        .map(|it| (it, resources.clone()))
        .collect()
}

fn assert_read_back(lab: &Lab, steps: &[&StepKind]) {
    let context = Context::of(&lab.text).unwrap();
    let known = known(lab, steps);
    let lacks = |why: String| panic!("{}: {why}", lab.name);
    for step in steps {
        match step {
            StepKind::Fault(fault) => {
                let text = inner(&SimpleStep::Fault(fault.clone()).yaml());
                let Fault {
                    kind, heal_after, ..
                } = context.fault(&known, &text).map_err(lacks).unwrap();
                assert_eq!(
                    (&kind, heal_after),
                    (&fault.kind, fault.heal_after),
                    "{text}"
                );
            }
            StepKind::Do(action, ending) => {
                let text = SimpleStep::Do(action.clone(), *ending).yaml().flow();
                let read = context.action(&known, &text).map_err(lacks).unwrap();
                assert_eq!(meaning(&read), meaning(action), "{text}");
            }
            StepKind::Expect(all) => {
                for one in all.iter().filter(|it| !it.timing.always) {
                    let text = inner(&write::expect([(one.claim.clone(), one.timing)], "role"));
                    let read = context.expectations(&known, &text).map_err(lacks).unwrap();
                    assert_eq!(
                        (&read[0].claim, read[0].timing),
                        (&one.claim, one.timing),
                        "{text}"
                    );
                }
            }
            _ => {}
        }
    }
}

fn assert_scenario_is_read_back(lab: &Lab) {
    let mut steps = Vec::new();
    flatten(&lab.scenario, &mut steps);
    // A drill has expectations that no lab file can say.
    if !steps.iter().any(|it| matches!(it, StepKind::Drill(_))) {
        assert_read_back(lab, &steps);
    }
}

#[test]
fn the_steps_of_drawn_labs_are_read_back() {
    let texts = test_depth::choose(1..=100, 1..=500).map(generator::lab);
    let labs = Vec::from_iter(texts.filter_map(|it| super::trial::read(&it).ok()));
    assert!(labs.len() > 90);
    labs.iter().for_each(assert_scenario_is_read_back);
}

#[test]
fn the_random_steps_of_the_swarm_are_read_back() {
    for seed in test_depth::choose(1..=30, 1..=200) {
        let plan = sim::swarm::plan(seed, None, std::time::Duration::from_secs(300));
        let steps = Vec::from_iter(plan.acts.into_iter().map(|(_, act)| match act.kind {
            ActKind::Fault(fault) => StepKind::Fault(fault),
            ActKind::Action(action) => StepKind::Do(action, Ending::Any),
        }));
        assert_read_back(&plan.lab, &Vec::from_iter(&steps));
    }
}

#[test]
fn the_steps_of_our_labs_are_read_back() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../..");
    for folder in [
        "topologies",
        "topologies/templates",
        "fixtures/labs/good",
        "fixtures/observed",
    ] {
        let files = std::fs::read_dir(root.join(folder))
            .unwrap()
            .map(|it| it.unwrap().path());
        let files = files.filter(|it| it.to_string_lossy().ends_with(".lab.yaml"));
        let labs = Vec::from_iter(files.filter_map(|it| lab_file::check_path(&it).unwrap().lab));
        assert!(!labs.is_empty(), "{folder}");
        labs.iter().for_each(assert_scenario_is_read_back);
    }
}

#[test]
fn endings_waits_and_odd_texts_are_written_as_they_were() {
    let steps = r#"  - run: 1.005ms
  - { fault: { node: n1, do: reboot }, wait: false }
  - { fault: { node: n1, do: crash, for: 90s }, try: true }
  - { do: pause, node: n1, wait: false }
  - { do: pause, node: { not: n1 }, refused: 5005 }
  - { do: drain, node: any 1, fails: true }
  - { do: heal, try: true }
  - { do: exec, node: n1, command: "echo \"$${HOME}\" # a, [b]: {c}\n" }
"#;
    let head = "lab: 6\nname: x\nnetworks: { lan: { subnet: 10.1.0.0/24 } }\n\
                nodes: { 'n[1-3]': { networks: [lan] } }\ncluster: { name: C }\nscenario:\n";
    let lab = super::trial::read(&format!("{head}{steps}")).unwrap();
    let written = lab.scenario.into_iter().map(|it| match it.kind {
        StepKind::Fault(fault) => SimpleStep::Fault(fault).yaml(),
        StepKind::Do(action, ending) => SimpleStep::Do(action, ending).yaml(),
        StepKind::Run(time) => SimpleStep::Run(time).yaml(),
        other => panic!("{other:?}"),
    });
    let written = write::steps(written);
    assert_eq!(written, steps);
}
