//! "Copy as lab file" gives a lab that does all of a run again, and expects the same outcome.

use page::{RunRequest, course, shipped};

fn play(lab: &str) -> page::Recording {
    let request = RunRequest {
        lab: lab.to_owned(),
        ..RunRequest::default()
    };
    request
        .play(&|| true)
        .unwrap_or_else(|why| panic!("{why:?}\n{lab}"))
}

/// Returns why the copy of a lab's run does not end as the run did.
fn difference(lab: &str) -> Option<String> {
    let copy = play(lab).copy.unwrap();
    let report = play(&copy).report;
    let step = report.steps.iter().find(|it| it.verdict.is_problem())?;
    Some(format!("{}: {}: {:?}", report.lab, step.text, step.detail))
}

#[test]
fn the_copy_of_each_shipped_lab_ends_in_the_same_state() {
    let labs = shipped::labs(&shipped::FILES)
        .into_iter()
        .chain(course::labs());
    let differences =
        Vec::from_iter(test_depth::sample(12, labs).filter_map(|it| difference(&it.text)));
    assert!(differences.is_empty(), "{differences:#?}");
}

#[test]
fn a_copy_has_the_rounds_of_a_loop_and_what_was_created_but_no_secret() {
    let lab = "lab: 6
name: original
vars: { password: { default: hunter2-hunter2 } }
networks: { lan: { subnet: 10.0.0.0/24 } }
nodes: { 'n[1-2]': { networks: [lan] } }
cluster: { name: CLU1, witness: { cloud: account } }
scenario:
  - do: create
    role: web
    resources:
      ip: { type: IP Address, address: 10.0.0.101 }
  - { do: set, role: web, property: Description, value: 'is ${var.password}' }
  - { do: online, role: web }
  - for-each:
      node: all
      steps:
        - fault:
            node: each
            do: power-off
          expect: { role: web, is: online, within: 1m }
        - { do: heal, expect: { node: all, is: up, within: 5m } }
  - { do: offline, resource: web/ip }
";
    assert_eq!(difference(lab), None);
    let copy = play(lab).copy.unwrap();
    assert!(copy.contains("{ role: web, is: offline }"), "{copy}");
    assert!(
        copy.contains("{ node: n2, do: power-off }") && !copy.contains("hunter2"),
        "{copy}"
    );
}

#[test]
fn a_copy_hits_the_nodes_that_were_drawn_at_the_same_times_and_gets_past_a_refusal() {
    let lab = "lab: 6
name: drawn
networks: { lan: { subnet: 10.0.0.0/24 } }
nodes: { 'n[1-5]': { networks: [lan] } }
cluster:
  name: CLU1
  roles: { app: { resources: { ip: { type: IP Address, address: 10.0.0.101 } } } }
scenario:
  - random: { for: 2m, every: { between: [40s, 1m] }, pick: { freeze: 1 } }
  - { run: 3m }
  - { fault: { partition: { between: [minority, majority] }, for: 5s }, run: 1m }
  - { fault: { partition: { shape: majorities-ring }, for: 5s }, run: 1m }
  - { fault: { link: [any 1, any 1], do: down, for: 5s }, run: 1m }
  - { do: pause, node: any 2 }
  - { fault: { node: any 1, do: power-off }, run: 3m }
  - { do: delete, role: app }
";
    assert_eq!(difference(lab), None);
    let copy = play(lab).copy.unwrap();
    let (_, steps) = copy.split_once("scenario:").unwrap();
    for random in ["any ", "minority", "shape"] {
        assert!(!steps.contains(random), "{steps}");
    }
    let first_fault = |lab: &str| {
        let steps = play(lab).report.steps;
        steps.iter().find(|it| !it.done.is_empty()).unwrap().at
    };
    assert_eq!(first_fault(&copy), first_fault(lab));
}
