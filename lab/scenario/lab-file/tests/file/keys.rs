//! The defaults of keys, and the backends that a step names.

use lab_file::model::{BackendKind, Backends, Ending, Lab, Skipped, StepKind, WorkingDirectory};
use lab_file::{Checked, Rule, check};

fn checked(rest: &str) -> Checked {
    let text = format!(
        "lab: 6\nname: x\nnetworks: {{ lan: {{ subnet: 10.1.1.0/24 }} }}\n\
         nodes: {{ \"n[1-3]\": {{ networks: [lan] }} }}\n\
         cluster:\n  name: C1\n  address: 10.1.1.100\n{rest}\n"
    );
    check("x", text.as_bytes())
}

fn lab(rest: &str) -> Lab {
    let checked = checked(rest);
    assert_eq!(checked.diagnostics, []);
    checked.lab.expect("there is no error")
}

fn broken(rest: &str) -> Vec<Rule> {
    let found = checked(rest).diagnostics;
    found.iter().map(|it| it.rule).collect()
}

#[test]
fn the_defaults_are_the_strict_and_safe_ones() {
    let array = "storage: { san: { kind: iscsi, luns: { a: 1GiB } } }";
    let of = |it: Lab| (it.skipped, it.storage[0].chap, it.backend.working_directory);
    assert_eq!(
        of(lab(array)),
        (Skipped::Inconclusive, true, WorkingDirectory::Node)
    );
    let others = "\nskipped: pass\nbackend: { working-directory: inherit }";
    let open = lab(&(array.replace("kind:", "chap: false, kind:") + others));
    assert_eq!(of(open), (Skipped::Pass, false, WorkingDirectory::Inherit));
}

#[test]
fn a_step_keeps_the_backends_that_it_names() {
    let steps = "scenario:\n- { run: 1s, backends: [local, docker] }\n- { run: 1s }\n\
                 - then: { run: 1s, backends: sim }";
    let steps = lab(steps).scenario;
    assert!(steps[0].backends.includes("docker") && !steps[0].backends.includes("sim"));
    assert_eq!(steps[1].backends, Backends::All);
    let inner = &steps[2].kind.inner()[0];
    assert_eq!(inner.backends, Backends::Only(vec![BackendKind::Sim]));
}

#[test]
fn a_step_that_no_backend_would_play_is_refused() {
    let empty = "scenario: [{ run: 1s, backends: [] }]";
    assert_eq!(broken(empty), [Rule::BadStep]);
    let apart = "scenario: [{ backends: sim, steps: [{ run: 1s, backends: local }] }]";
    assert_eq!(broken(apart), [Rule::BadStep]);
}

#[test]
fn a_setting_that_a_backend_ignores_is_named() {
    let limited = checked("defaults: { cpu: 1 }");
    let line = "x: backend `local` ignores `cpu`";
    assert_eq!(limited.advice(BackendKind::Local), [line]);
    assert_eq!(limited.advice(BackendKind::Docker), [""; 0]);
}

#[test]
fn directory_none_is_a_lab_without_a_directory() {
    assert_eq!(lab("directory: none").directory, None);
    assert!(lab("directory: {}").directory.is_some());
    assert_eq!(broken("directory: some"), [Rule::WrongType]);
}

#[test]
fn an_action_is_waited_for_unless_its_step_says_otherwise() {
    let step = |keys| format!("scenario: [{{ do: pause, node: all{keys} }}]");
    for (keys, wanted) in [
        (", wait: true", Ending::Succeeds),
        ("", Ending::Succeeds),
        (", wait: false", Ending::Accepted),
        (", fails: false", Ending::Succeeds),
        (", fails: true", Ending::Fails(None)),
        (", refused: 5070", Ending::Refused(Some(5070))),
    ] {
        let kind = lab(&step(keys)).scenario.remove(0).kind;
        assert!(
            matches!(kind, StepKind::Do(_, it) if it == wanted),
            "{keys}"
        );
    }
    for keys in [", fails: true, wait: false", ", fails: 5, refused: 5"] {
        assert_eq!(broken(&step(keys)), [Rule::BadStep]);
    }
    assert_eq!(broken(&step(", fails: later")), [Rule::WrongType]);
}
