//! The defaults that each version of lab files selects, and the backends that a step names.

use file::model::{BackendKind, Backends, Ending, Lab, Skipped, StepKind, WorkingDirectory};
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
    assert_eq!(broken(7, ""), [Rule::BadNumber]);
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

const ARRAY: &str = "storage: { san: { kind: iscsi, luns: { a: 1GiB } } }";
const PROGRAM: &str =
    "  groups: { g: { resources: { p: { type: generic-application, command: x } } } }";

#[test]
fn the_threshold_is_the_generations_own_from_version_2() {
    let threshold = |version, rest| lab(version, rest).cluster.heartbeat.same_subnet_threshold();
    assert_eq!(threshold(1, ""), Some(10));
    assert_eq!(threshold(1, "  generation: 2019"), Some(10));
    assert_eq!(threshold(1, "  generation: 2012"), None);
    assert_eq!(threshold(2, ""), None);
    let given = "  heartbeat: { same-subnet: { missed: 7 } }";
    assert_eq!([1, 2].map(|it| threshold(it, given)), [Some(7); 2]);
}

#[test]
fn arrays_require_chap_from_version_2_unless_they_say_otherwise() {
    let chap = |version, given: &str| {
        let array = ARRAY.replace("kind:", &format!("{given} kind:"));
        lab(version, &array).storage[0].chap
    };
    assert!(!chap(1, "") && chap(1, "chap: true,"));
    assert!(chap(2, "") && !chap(2, "chap: false,"));
}

#[test]
fn programs_start_at_their_node_from_version_2_unless_the_file_says_otherwise() {
    use WorkingDirectory::{Inherit, Node};
    let directory = |version, rest| lab(version, rest).backend.working_directory;
    assert_eq!([1, 2].map(|it| directory(it, "")), [Inherit, Node]);
    assert_eq!(directory(1, "backend: { working-directory: node }"), Node);
    let inherit = "backend: { working-directory: inherit }";
    assert_eq!(directory(2, inherit), Inherit);
}

#[test]
fn version_1_gets_one_line_about_the_defaults_that_differ_on_its_backend() {
    let both = format!("{PROGRAM}\n{ARRAY}");
    let old = checked(1, &both);
    let line = |what: &str| {
        [format!(
            "x:1:6: with `lab: 1`, SameSubnetThreshold is 10, not 20{what}; \
             write `lab: 6` for the current defaults"
        )]
    };
    assert_eq!(old.advice(BackendKind::Sim), line(""));
    let more = "; programs do not start in their node's directory; arrays require no CHAP";
    assert_eq!(old.advice(BackendKind::Local), line(more));
    assert_eq!(checked(2, &both).advice(BackendKind::Local), [""; 0]);
}

#[test]
fn version_1_gets_no_warning_where_nothing_differs() {
    let array = ARRAY.replace("kind:", "chap: false, kind:");
    let explicit = format!(
        "  heartbeat: {{ same-subnet: {{ missed: 10 }} }}\n{PROGRAM}\n{array}\n\
         backend: {{ working-directory: inherit }}"
    );
    for rest in ["  generation: 2016", &explicit] {
        let checked = checked(1, rest);
        assert!(checked.is_good());
        assert_eq!(checked.advice(BackendKind::Docker), [""; 0], "{rest}");
    }
}

#[test]
fn a_setting_that_a_backend_ignores_is_named() {
    let limited = checked(2, "defaults: { cpu: 1 }");
    let line = "x: backend `local` ignores `cpu`";
    assert_eq!(limited.advice(BackendKind::Local), [line]);
    assert_eq!(limited.advice(BackendKind::Docker), [""; 0]);
}

#[test]
fn directory_none_is_a_lab_without_a_directory() {
    assert_eq!(lab(1, "directory: none").directory, None);
    assert!(lab(1, "directory: {}").directory.is_some());
    assert_eq!(broken(1, "directory: some"), [Rule::WrongType]);
}

#[test]
fn an_action_is_waited_for_from_version_3_unless_its_step_says_otherwise() {
    let step = |keys| format!("scenario: [{{ do: pause, node: all{keys} }}]");
    for (version, keys, wanted) in [
        (2, "", Ending::Accepted),
        (2, ", wait: true", Ending::Succeeds),
        (3, "", Ending::Succeeds),
        (3, ", wait: false", Ending::Accepted),
        (3, ", fails: false", Ending::Succeeds),
        (2, ", fails: true", Ending::Fails(None)),
        (3, ", refused: 5070", Ending::Refused(Some(5070))),
    ] {
        let kind = lab(version, &step(keys)).scenario.remove(0).kind;
        assert!(
            matches!(kind, StepKind::Do(_, it) if it == wanted),
            "{keys}"
        );
    }
    for keys in [", fails: true, wait: false", ", fails: 5, refused: 5"] {
        assert_eq!(broken(3, &step(keys)), [Rule::BadStep]);
    }
    assert_eq!(broken(3, &step(", fails: later")), [Rule::WrongType]);
}
