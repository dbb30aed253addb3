//! The defaults that `lab: 1` and `lab: 2` select, and the backends that a step names.

use file::model::{BackendKind, Backends, Lab, Skipped};
use file::{Checked, Rule, check};

fn checked(version: u32, rest: &str) -> Checked {
    let text = format!(
        "lab: {version}\nname: x\nnetworks: {{ lan: {{ subnet: 10.1.1.0/24 }} }}\n\
         nodes: {{ \"n[1-3]\": {{ networks: [lan] }} }}\n\
         cluster:\n  name: C1\n  address: 10.1.1.100\n{rest}\n"
    );
    check("x", text.as_bytes())
}

fn lab(version: u32, rest: &str) -> Lab {
    let checked = checked(version, rest);
    assert_eq!(checked.diagnostics, []);
    checked.lab.expect("there is no error")
}

fn broken(version: u32, rest: &str) -> Vec<Rule> {
    let found = checked(version, rest).diagnostics;
    found.iter().map(|it| it.rule).collect()
}

#[test]
fn skipped_expectations_are_inconclusive_from_version_2_unless_the_file_says_otherwise() {
    assert_eq!(lab(1, "").skipped, Skipped::Pass);
    assert_eq!(lab(2, "").skipped, Skipped::Inconclusive);
    let strict = lab(1, "skipped: inconclusive");
    assert_eq!(strict.skipped, Skipped::Inconclusive);
    assert_eq!(lab(2, "skipped: pass").skipped, Skipped::Pass);
    assert_eq!(broken(0, ""), [Rule::BadNumber]);
    assert_eq!(broken(3, ""), [Rule::BadNumber]);
}

#[test]
fn a_step_keeps_the_backends_that_it_names() {
    let steps = "scenario:\n- { run: 1s, backends: [local, docker] }\n- { run: 1s }\n\
                 - then: { run: 1s, backends: sim }";
    let steps = lab(2, steps).scenario;
    assert!(steps[0].backends.includes("docker") && !steps[0].backends.includes("sim"));
    assert_eq!(steps[1].backends, Backends::All);
    let inner = &steps[2].kind.inner()[0];
    assert_eq!(inner.backends, Backends::Only(vec![BackendKind::Sim]));
}

#[test]
fn a_step_that_no_backend_would_play_is_refused() {
    let empty = "scenario: [{ run: 1s, backends: [] }]";
    assert_eq!(broken(2, empty), [Rule::BadStep]);
    let apart = "scenario: [{ backends: sim, steps: [{ run: 1s, backends: local }] }]";
    assert_eq!(broken(2, apart), [Rule::BadStep]);
}
