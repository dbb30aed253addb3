//! The cluster recovers without an administrator, or the summary names the rule that prevents it.

use lab_report::down::Rule;
use lab_report::report::Verdict;
use sim::{Options, play};

const APP: &str = "resources: { app: { type: generic-application, command: sleep 9 } }";
const GUEST: &str = "vol: { resources: { csv: { type: cluster-shared-volume, lun: san/data } } },
    vm1: { PreferredOwners: [n1], resources: { vm: { type: virtual-machine, volume: vol/csv } } }";
const KILL: &str = "{ fault: { node: n1, do: kill-service }, run: 5m }";

/// Plays steps that have to pass, and returns the summary.
#[track_caller]
fn summary(nodes: u8, roles: &str, steps: &str) -> String {
    let text = format!(
        "lab: 6
name: recovery
networks: {{ lan: {{ subnet: 10.0.0.0/24 }} }}
nodes: {{ 'n[1-{nodes}]': {{ networks: [lan] }} }}
storage: {{ san: {{ kind: iscsi, luns: {{ quorum: 1GiB, data: 1GiB }} }} }}
cluster: {{ name: C1, address: 10.0.0.100, witness: {{ disk: san/quorum }}, roles: {{ {roles} }} }}
scenario: [expect: {{ cluster: quorate }}, {steps}]"
    );
    let report = play(&super::spelling::lab(&text), Options::new(1)).unwrap();
    let lines = report
        .summary()
        .into_iter()
        .map(|it| it.sentence.say + "\n");
    let summary: String = lines.collect();
    assert_eq!(report.verdict, Verdict::Passed, "{summary}");
    summary
}

#[test]
fn a_role_whose_failover_is_abandoned_starts_where_it_is() {
    let web = "web: { resources: { ip: { type: IP Address, address: 10.0.0.101 } } }";
    let steps = "fault: { nic: n1/lan, do: down, for: 8s },
        expect: { role: web, is: online, within: 11m }";
    assert!(!summary(2, web, steps).contains("stays down"));
}

#[test]
fn the_guests_of_a_quarantined_host_migrate_live_if_they_can() {
    for (last, boots) in [
        (KILL, 1),
        ("{ fault: { node: n1, do: power-off }, run: 5m }", 2),
        ("{ fault: { nic: n1/lan, do: down }, run: 5m }", 2),
    ] {
        let steps = format!(
            "{KILL}, {KILL}, {last},
            expect: [{{ node: n1, is: quarantined }}, {{ vm: vm1, is: running, boots: {boots} }}]"
        );
        let text = summary(3, GUEST, &steps);
        let is_stale = |it: &str| it.starts_with("Still waiting") && it.contains("volume");
        assert!(!text.lines().any(is_stale), "{text}");
        assert!(text.contains("(rule quarantine)"), "{text}");
    }
}

#[test]
fn starting_a_role_first_starts_the_roles_that_it_comes_after_on_any_node() {
    let roles = format!(
        "a: {{ PreferredOwners: [n1], {APP} }},
        b: {{ PreferredOwners: [n2], after: [{{ role: a, delay: 20s }}], {APP} }},
        c: {{ PreferredOwners: [n1], after: [{{ role: b }}], {APP} }}"
    );
    let steps = "run: 15m, { do: offline, role: [c, b, a] }, { do: online, role: c },
        expect: { role: [a, b, c], is: online }";
    let text = summary(2, &roles, steps);
    let online = ["a", "b", "c"].map(|it| text.rfind(&format!("{it} is online")));
    assert!(online[0] > text.rfind("An administrator"), "{text}");
    assert!(
        online[0] < text.rfind("for the roles that start before b"),
        "{text}"
    );
}

#[test]
fn the_summary_names_the_rule_that_keeps_something_down() {
    let fails = "fault: { resource: web/app, do: fail, entry: online, for: 2m },
        fault: { resource: web/app, do: fail }";
    let power_off = "fault: { node: n1, do: power-off }";
    for (keys, steps, who, rule) in [
        ("", "{ do: stop, node: n2 }", "n2", "stopped"),
        ("", "{ do: evict, node: n2 }", "n2", "evicted"),
        ("", "{ do: offline, role: web }", "web", "kept-offline"),
        (
            "",
            "fault: { node: [n2, n3], do: power-off }",
            "n1",
            "no-quorum",
        ),
        ("", fails, "web/app", "retry-period"),
        ("owners: { possible: [n1] },", power_off, "web", "no-owner"),
        ("Priority: 0,", power_off, "web", "no-auto-start"),
    ] {
        let owners = u8::from(who == "n2" || who == "web/app");
        let text = summary(
            3,
            &format!("web: {{ {keys} {APP} }}"),
            &format!("{steps}, run: 4m, expect: {{ role: web, owners: {owners} }}"),
        );
        let start = format!("{who} stays down");
        let end = format!("(rule {rule}).");
        let is_named = text
            .lines()
            .any(|it| it.starts_with(&start) && it.ends_with(&end));
        assert!(is_named, "{rule}:\n{text}");
    }
}

#[test]
fn the_manual_has_every_rule() {
    let page = include_str!("../../../../../../docs/verdicts.md");
    for name in Rule::NAMES {
        assert!(page.contains(&format!("\n| `{name}` |")), "{name}");
    }
}
