//! Tests that small files that expand beyond a limit are refused, with a message that names the
//! limit.

use lab_file::{check, check_among};

const HEAD: &str = "lab: 6\nname: x\nnetworks: { lan: { subnet: 10.1.1.0/24 } }\n\
                    nodes: { \"n[1-3]\": { networks: [lan] } }\n\
                    cluster:\n  name: C1\n  address: 10.1.1.100\n";

/// Returns the messages about a lab; none if it is valid.
fn messages(rest: &str) -> Vec<String> {
    let checked = check("x", format!("{HEAD}{rest}\n").as_bytes());
    assert_eq!(checked.is_good(), checked.diagnostics.is_empty());
    let found = checked.diagnostics.into_iter();
    found.map(|it| it.message).collect()
}

#[track_caller]
fn assert_refused(rest: &str, limit: &str) {
    let messages = messages(rest);
    let names_it = messages.first().is_some_and(|it| it.contains(limit));
    assert!(names_it, "{messages:?}");
}

#[test]
fn a_variable_that_is_too_long_is_not_filled_in() {
    let value = "x".repeat(200_000);
    let uses = "${var.v}".repeat(30_000);
    let rest = format!("vars: {{ v: {{ default: {value} }} }}\nabout: \"{uses}\"");
    assert_eq!(messages(&rest), ["the value is longer than 256 bytes"]);
}

#[test]
fn a_variable_cannot_be_made_of_others() {
    let rest = "vars: { a: { default: x }, b: { default: \"${var.a}\" } }\nabout: \"${var.b}\"";
    let message = "the value of a variable cannot use variables";
    assert_eq!(messages(rest), [message]);
}

#[test]
fn repeats_are_multiplied_out() {
    let nested = |times: &[u32]| {
        let around = |inner, times| format!("[{{ repeat: {{ times: {times}, steps: {inner} }} }}]");
        let steps = times.iter().fold("[{ run: 1s }]".to_owned(), around);
        format!("scenario: {steps}")
    };
    assert_eq!(messages(&nested(&[1_000, 1_000])), [""; 0]);
    assert_refused(&nested(&[1_000, 1_001]), "more than 1000000 steps");
    assert_refused(&nested(&[10_000; 12]), "more than 1000000 steps");
}

#[test]
fn random_faults_count_as_steps() {
    let random = |time| {
        let every = "every: { between: [1s, 3s] }";
        format!("scenario: [{{ random: {{ for: {time}, {every}, pick: {{ crash: 1 }} }} }}]")
    };
    assert_eq!(messages(&random("7d")), [""; 0]);
    assert_refused(&random("3650d"), "more than 1000000 steps");
}

#[test]
fn a_range_counts_long_keys_and_has_no_long_name() {
    let long = "x".repeat(100_000);
    let keys = format!("  groups:\n    g[1-256]:\n      ? {long}\n      : 1");
    assert_refused(&keys, "more than 400000 values");
    assert_refused(&format!("  members: [n1, \"{long}[1-64]\"]"), "512 bytes");
}

#[test]
fn long_selectors_and_deep_dependencies_name_their_limit() {
    let selector = "owner-of(".repeat(100);
    let fault = format!("scenario: [{{ fault: {{ node: \"{selector}\", do: crash }} }}]");
    assert_refused(&fault, "512 bytes");
    let deep = "type: generic-application, command: x, depends: \"((((a))))\"";
    let group = format!("  groups: {{ g: {{ resources: {{ b: {{ {deep} }} }} }} }}");
    assert_refused(&group, "more than 2 deep");
}

#[test]
fn anchors_inside_each_other_are_not_copied_without_end() {
    let open: String = (0..40).map(|it| format!("&a{it} [")).collect();
    let text = "x".repeat(1 << 20);
    let rest = format!("about: {open}{text}{}", "]".repeat(40));
    assert_refused(&rest, "more than 800000 values");
}

#[test]
fn included_files_are_counted_while_they_are_read() {
    let part = format!("a: &a {}\nb: [{}]", "x".repeat(32_000), "*a,".repeat(180));
    let main = "include: [a, b, c, d, e, f]";
    let mut files = vec![("main", main)];
    files.extend(["a", "b", "c", "d", "e", "f"].map(|name| (name, part.as_str())));
    let found = check_among("main", &files).diagnostics;
    assert!(found[0].message.contains("more than 800000 values"));
}
