//! The edits with which errors correct a file.

use lab_file::check;

const LAB: &str = r#"# A comment
lab: 6
name: x
networks: { lan: { subnet: 10.1.1.0/24 } }
nodes: { "n[1-3]": { networks: [lan] } }
storage: { san: { kind: iscsi, luns: { data: 1GiB } } }
cluster:
  name: C1
  witness: { cloud: account }
  roles:
    g:
      resources:
        p: { type: IP Address, address: 10.1.1.101 }
        s: { service: s, type: generic-service }
scenario:
"#;

/// Applies corrections until none is left.
fn corrected(text: &str) -> String {
    match check("x", text.as_bytes()).corrected() {
        Some(round) => corrected(&round.text),
        None => text.to_owned(),
    }
}

#[track_caller]
fn assert_becomes(wrong: &str, right: &str) {
    for newline in ["\n", "\r\n"] {
        let [wrong, right] = [wrong, right].map(|it| it.replace('\n', newline));
        assert_eq!(corrected(&wrong), right);
        assert!(check("x", right.as_bytes()).is_good(), "{right}");
    }
}

#[test]
fn a_step_keeps_its_target_and_its_layout() {
    for (wrong, right) in [
        ("wait: 2 minutes # why", "run: 2m # why"),
        (
            "{ do: move, role: g } # why\n    run: 1s\n  - { do: heal }\n    run: 2s",
            "do: move\n    role: g # why\n    run: 1s\n  - do: heal\n    run: 2s",
        ),
        (
            "fault: { array: san, do: power-off }\n  - fault: { array: san, do: power-on }",
            "fault: { array: san, do: power-off }\n  - do: heal",
        ),
        ("{ drain: n1 }", "{ do: drain, node: n1 }"),
        (
            "fault: { node: n1, do: drain }\n    expect: { role: g, node: same }",
            "node: n1\n    do: drain\n    expect: { role: g, node: unchanged }",
        ),
        (
            "{ fault: { node: n1, do: start-service } }",
            "{ node: n1, do: start }",
        ),
        (
            "{ do: power-off, node: n2, for: 1m }",
            "{ fault: { node: n2, do: power-off, for: 1m } }",
        ),
        (
            "fault: { resource: g/s, do: crash }",
            "fault: { resource: g/s, do: fail }",
        ),
        (
            "fault: { node: n1, network: lan, do: unplug }",
            "fault: { nic: n1/lan, do: down }",
        ),
        (
            "{ do: force-quorum, node: n3 }",
            "{ do: start, force-quorum: true, node: n3 }",
        ),
        (
            "expect: { quorum: lost }",
            "expect: { cluster: not-quorate }",
        ),
    ] {
        assert_becomes(
            &format!("{LAB}  - {wrong}\n"),
            &format!("{LAB}  - {right}\n"),
        );
    }
}

#[test]
fn a_design_gets_what_it_lacks() {
    let lab = format!("{LAB}  - run: 1m\n");
    for (right, wrong) in [
        ("{ cloud: account }", "cloud"),
        ("service: s, type", "type"),
        ("resources:", "resorces:"),
        ("generic-service", "Generic Servce"),
    ] {
        assert_becomes(&lab.replace(right, wrong), &lab);
    }
    let apart = lab
        .replace("24 } }", "24 }, far: { subnet: 10.1.2.0/24 } }")
        .replace("[lan] } }", "[lan] }, n4: { networks: [far] } }");
    let routed = apart.replace(
        "cluster:",
        "routers: { wan: { joins: [lan, far] } }\ncluster:",
    );
    assert_becomes(&apart, &routed);
    let slow = |key| routed.replace("far] } }\ncluster", &format!("far], {key} }} }}\ncluster"));
    assert_becomes(&slow("latency: 5ms"), &slow("link: { delay: 5ms }"));
}

#[test]
fn nothing_is_offered_where_the_meaning_is_open_or_a_comment_would_go() {
    for step in [
        "fault: { node: n9, do: crash }",
        "fault: { node: n1, do: start }",
        "fault: { role: g, do: crash }",
        "wait: for the disk",
        "fault: { node: n1, do: freeze }\n  - fault: { array: san, do: power-on }",
        "fault:\n      node: n1 # the first\n      do: drain",
    ] {
        let checked = check("x", format!("{LAB}  - {step}\n").as_bytes());
        assert!(!checked.is_good(), "{step}");
        assert_eq!(checked.corrected(), None, "{step}");
    }
}

#[test]
fn a_slip_in_the_name_of_a_property_is_corrected() {
    let with = |name: &str| LAB.replace("  name: C1\n", &format!("  name: C1\n  {name}: 15\n"));
    let [slip, right] = ["SameSubnetTreshold", "SameSubnetThreshold"].map(with);
    assert_eq!(corrected(&slip), right);
}
