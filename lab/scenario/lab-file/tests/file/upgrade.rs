//! The upgrade of old lab files, by the text that `check --fix` writes.

use lab_file::model::{Lab, Skipped, StepKind};
use lab_file::{Checked, Rule, Unfixable, check, check_among};

const CLUSTER: &str = "name: x
networks: { lan: { subnet: 10.1.1.0/24 } }
nodes: { \"n[1-3]\": { networks: [lan] } }
cluster:
  name: C1
  address: 10.1.1.100
  roles: { g: { resources: { p: { type: IP Address, address: 10.1.1.101 } } } }
";
const BOOT: &str = "times: { boot: 20s }\n";

fn load(text: &str) -> Checked {
    let checked = check("x", text.as_bytes());
    assert!(
        checked.is_good(),
        "{}",
        lab_file::render::render(&checked, false)
    );
    checked
}

/// Returns a lab without what depends on the layout of its text.
fn meaning(lab: &Lab) -> String {
    let is_layout = |it: &&str| {
        ["line: ", "column: ", "text: "]
            .iter()
            .any(|key| it.trim().starts_with(key))
    };
    format!("{lab:#?}")
        .lines()
        .filter(|it| !is_layout(it))
        .collect()
}

/// Returns the fixed text, which must mean what the old one does.
fn fixed(text: &str) -> String {
    let old = load(text);
    let new = old.fixes().remove(0).text.expect("the layout can be kept");
    let again = load(&new);
    assert!(again.upgrade.is_none(), "{new}");
    assert!(
        meaning(&old.lab.unwrap()) == meaning(&again.lab.unwrap()),
        "{new}"
    );
    new
}

/// Checks a text in which `<old|new>` marks each change.
#[track_caller]
fn assert_upgrade(version: u32, marked: &str) {
    let side = |index: usize| {
        let parts = marked.split(['<', '>']).enumerate();
        let parts = parts.map(|(at, it)| it.split('|').nth(at % 2 * index).unwrap());
        format!("lab: {}\n", [version, 6][index]) + &String::from_iter(parts)
    };
    for newline in ["\n", "\r\n"] {
        assert_eq!(
            fixed(&side(0).replace('\n', newline)),
            side(1).replace('\n', newline)
        );
    }
}

#[track_caller]
fn assert_steps(version: u32, steps: &str) {
    assert_upgrade(version, &format!("{BOOT}{CLUSTER}scenario:\n{steps}"));
}

#[test]
fn a_boot_keeps_its_time() {
    let rest = CLUSTER.replace("cluster:", &format!("<|{BOOT}>cluster:"));
    assert_upgrade(4, &rest);
    assert_upgrade(
        4,
        &format!("times:\n  guest-boot: 5s # ours\n<|  boot: 20s\n>{CLUSTER}"),
    );
    assert_upgrade(4, &format!("Times: {{ Boot: 5s }}\n{CLUSTER}"));
    assert_upgrade(5, CLUSTER);
}

#[test]
fn a_bad_state_may_pass_unless_a_repair_should_end_it() {
    let steps = "- fault: { node: n1, do: power-off, for: 1m }
- expect:
    - &down { node: n1, is: down, within: 30s<|, once: true> } # seen
    - Role: g # any spelling
      Is: Failed
      Within: 1m<|\n      once: true>

    # Not these.
    - { node: n2, is: up, within: 30s }
    - { node: n1, is: down, within: 30s, for: 5s }
    - { event: 1135, within: 30s }
    - *down
- run: 1m
- expect: { role: g, is: failed, within: 5s }
- { fault: { node: n2, do: crash } }
- { do: heal, expect: { node: n2, is: down, within: 5s } }
";
    assert_steps(4, steps);
    assert_steps(
        5,
        &steps
            .replace("<|, once: true>", "")
            .replace("<|\n      once: true>", ""),
    );
}

#[test]
fn a_timed_fault_may_heal_during_an_expectation() {
    let steps = "- fault: { node: n1, do: power-off, for: 1m }
- expect: { node: n1, is: down, within: 2m<|, once: true> }
- expect: { node: n2, is: up, within: 30s }
- expect: { role: g, is: failed, within: 5s<|, once: true> }
- expect: { node: n2, is: up, for: 30s }
- expect: { node: n1, is: down, within: 5s }
";
    assert_steps(4, steps);
}

#[test]
fn actions_and_shutdowns_return_at_once() {
    let steps = "- do: move # to any
  role: g<|\n  wait: false>
- { do: Pause, node: all<|, wait: false> }
- { do: pause, node: n1, wait: true }
- { do: resume, node: n1, fails: true }
- do: heal
- fault: { node: n1, do: reboot<, for: 5s|> }<|\n  wait: false>
- fault:
    node: n2
    do: kill-service<\n    for: 5s # no effect|>
- steps: [<|{ >fault: { <for: 5s, |>node: n1, do: reboot }<|, wait: false }>, run: 1s]
- for-each: { node: all, steps: [{ do: resume, node: each<|, wait: false> }] }
";
    assert_steps(2, steps);
    let lab = load(&format!(
        "lab: 2\n{CLUSTER}scenario: [fault: {{ node: n1, do: reboot }}]"
    ))
    .lab
    .unwrap();
    assert!(matches!(&lab.scenario[0].kind, StepKind::Fault(it) if !it.waits));
}

#[test]
fn an_expectation_stays_before_the_steps_above_it() {
    let steps = "steps: # first\n    - fault: { node: n1, do: crash }";
    let expect = "expect: { node: n2, is: down, within: 1m";
    assert_steps(
        4,
        &format!(
            "- <{steps}|# Why.\n  {expect}, once: true }}>\n  <# Why.\n  {expect} }}|{steps}>\n"
        ),
    );
    let steps = "parallel: [fault: { node: n1, do: crash }]";
    let expect = "expect: [{ node: n1, is: up }]";
    assert_steps(
        5,
        &format!("- {{ <{steps}|{expect}>, name: a, <{expect}|{steps}> }}\n"),
    );
}

#[test]
fn a_range_loses_its_zeros_unless_the_file_needs_them() {
    let text = |range, node| {
        let rest = format!("scenario: [expect: {{ node: {node}, is: up }}]\n");
        format!("{BOOT}{}{rest}", CLUSTER.replace("\"n[1-3]\"", range))
    };
    assert_upgrade(
        2,
        &text("<'n[01-03]'|\"n[1-3]\">", "<\"n[02-03]\"|\"n[2-3]\">"),
    );
    assert_upgrade(2, &text("'n[01-03]'", "n01"));
    assert_upgrade(3, &text("'n[01-03]'", "all"));
}

#[test]
fn what_had_no_effect_gets_none() {
    let with =
        |keys| BOOT.to_owned() + &CLUSTER.replace("10.1.1.101", &format!("10.1.1.101{keys}"));
    assert_upgrade(3, &with("<, RestartThreshold: 4294967295|>"));
    assert_upgrade(4, &with(", RestartThreshold: 4294967295"));
    let client = "}, c: { kind: client, networks: [lan], image: redis<|, entrypoint: []> } }";
    assert_upgrade(
        4,
        &(BOOT.to_owned() + &CLUSTER.replace("[lan] } }", &format!("[lan] {client}"))),
    );
    let program = with(" }, q: { type: generic-application, command: run");
    assert_upgrade(
        1,
        &program.replace(
            "cluster:",
            "<|backend: { working-directory: inherit }\n>cluster:",
        ),
    );
}

#[test]
fn an_import_keeps_the_values_that_it_had_left_out() {
    let values = "<|, RestartPeriod: 900000, RetryPeriodOnFailure: 3600000>";
    let setup = "scenario:
- name: as-listed
  steps:
    - run: 10s<|\n      then: [{ do: set, property: ClusSvcHangTimeout, value: 60 }]>
    - { do: set, property: ClusSvcRegroupStageTimeout, value: 7, wait: true }
";
    let cluster = CLUSTER.replace("10.1.1.101", &format!("10.1.1.101{values}"));
    assert_upgrade(2, &format!("{BOOT}{cluster}{setup}"));
}

#[test]
fn no_weak_or_unsafe_default_comes_back() {
    let array = "storage: { san: { kind: iscsi, luns: { a: 1GiB } } }";
    let checked = load(&format!("lab: 1\n{CLUSTER}{array}"));
    let note = checked.upgrade_note().unwrap();
    assert!(
        note.starts_with("x: `lab: 1` is read as `lab: 6`; its results"),
        "{note}"
    );
    let lab = checked.lab.unwrap();
    assert!(
        lab.skipped == Skipped::Inconclusive
            && lab.storage[0].chap
            && lab.storage[0].io_hold.is_some()
    );
    assert!(!lab.cluster.regroup.waits_for_lost_owner);
    for version in [0, 7] {
        let found = check("x", format!("lab: {version}\n{CLUSTER}").as_bytes()).diagnostics;
        assert_eq!(
            Vec::from_iter(found.iter().map(|it| it.rule)),
            [Rule::BadNumber]
        );
    }
}

#[test]
fn each_change_goes_into_the_file_that_holds_its_node() {
    let part = format!(
        "lab: 2\ntimes: {{ guest-boot: 1s }}\n{CLUSTER}scenario: [{{ do: pause, node: n1 }}]\n"
    );
    let old = check_among("main", &[("main", "include: part\n"), ("part", &part)]);
    let texts = Vec::from_iter(old.fixes().into_iter().map(|it| it.text.unwrap()));
    let main = format!("include: part\nlab: 6\n{BOOT}");
    assert_eq!(texts, [part.replace("n1 }]", "n1, wait: false }]"), main]);
    let new = check_among("main", &[("main", &texts[1]), ("part", &texts[0])]);
    assert!(meaning(&old.lab.unwrap()) == meaning(&new.lab.unwrap()));
}

#[test]
fn a_change_that_depends_on_a_variable_is_left_to_the_author() {
    let fix = |expectation: &str| {
        let steps = format!("scenario: [fault: {{ node: n1, do: reboot }}, expect: {expectation}]");
        let vars =
            "vars: { state: { default: down }, usual: { default: up }, time: { default: 1m } }";
        load(&format!("lab: 4\n{vars}\n{CLUSTER}{steps}"))
            .fixes()
            .remove(0)
            .text
    };
    // The second needs no change as it stands, but does for `down`.
    for variable in ["state", "usual"] {
        let fixed = fix(&format!(
            "{{ node: n1, is: '${{var.{variable}}}', within: 1m }}"
        ));
        assert!(matches!(fixed, Err(Unfixable::Variable(at)) if at.line == 10));
    }
    assert!(fix("{ node: n1, is: down, within: '${var.time}' }").is_ok());
}
