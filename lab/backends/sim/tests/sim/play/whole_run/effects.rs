//! An operation has to do its job, and a fault of calls has to meet one.

use lab_report::report::Verdict;

use super::{assert_ends, assert_fails, assert_passes};

#[test]
fn an_operation_fails_if_its_role_does_not_work_on_the_new_node() {
    for (resource, action) in [
        ("db/ag", "do: failover, role: db, to: n2"),
        ("app/prog", "do: move, role: app, to: n2"),
        ("web/vm", "do: migrate, role: web, to: n2"),
        ("app/prog", "do: drain, node: n1"),
    ] {
        assert_passes(&format!("- {{ {action} }}"));
        let fault = format!("- fault: {{ resource: {resource}, do: fail, on: [n2, n3] }}");
        assert_fails(&format!("{fault}\n- {{ {action} }}"), "5038");
    }
}

#[test]
fn a_migration_that_boots_the_guest_has_failed_unless_that_was_asked_for() {
    let booted = "has booted again";
    for action in [
        "do: migrate, role: web, to: n2",
        "do: migrate, role: web, to: n2, type: quick",
        "do: drain, node: n1",
    ] {
        for fault in ["hang", "fail"] {
            let fault = format!("resource: web/vm, do: {fault}, entry: offline, on: n1");
            assert_fails(&format!("- fault: {{ {fault} }}\n- {{ {action} }}"), booted);
        }
    }
    assert_fails(
        "- parallel: [{ do: migrate, role: web, to: n2 }, \
            { run: 3s, then: { fault: { resource: web/vm, do: fail } } }]",
        booted,
    );
    assert_passes("- { do: migrate, role: web, to: n2, type: turn-off }");
}

#[test]
fn a_fault_of_calls_has_hit_only_if_one_was_made_while_it_lasted() {
    let check = "- expect: { cluster: quorate }";
    let to_n2 = format!("- {{ do: move, role: app, to: n2, wait: false, run: 1m }}\n{check}");
    for (fault, is_hit_by_move) in [
        ("do: fail, entry: online", true),
        ("do: slow, latency: 1s, entry: offline", true),
        ("do: fail, on: [n2, n3]", true),
        ("do: slow, latency: 1s, entry: looks-alive, on: n2", true),
        ("do: fail, entry: offline, on: n3", false),
    ] {
        let fault = format!("- fault: {{ resource: app/prog, {fault} }}");
        assert_ends(
            &format!("{fault}\n- run: 1h\n{check}"),
            Verdict::Inconclusive,
            "was not hit",
        );
        let verdict = match is_hit_by_move {
            true => Verdict::Passed,
            false => Verdict::Inconclusive,
        };
        assert_ends(&format!("{fault}\n{to_n2}"), verdict, "");
    }
    let healed = "- { fault: { resource: app/prog, do: fail, entry: online, for: 5s }, run: 10s }";
    let steps = format!("{healed}\n{to_n2}");
    assert_ends(&steps, Verdict::Inconclusive, "Online was not called");
}
