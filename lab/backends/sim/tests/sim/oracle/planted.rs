//! Every rule of the oracle objects to a lab that is made to break it, whatever its verdict.

use crate::oracle::reference::Rule;
use crate::oracle::trial;

const LAB: &str = "lab: 6
name: planted
networks: { lan: { subnet: 10.0.1.0/24 } }
nodes: { 'n[1-3]': { networks: [lan] } }
invariants: { limits: { failover-p99: 10s } }
cluster:
  name: CLU
  address: 10.0.1.100
  roles:
    app:
      owners: { preferred: [n1] }
      resources: { prog: { type: generic-application, command: demo } }
    pinned:
      owners: { possible: [n1] }
      resources: { prog: { type: generic-application, command: demo } }
    web:
      owners: { preferred: [n1] }
      resources: { vm: { type: virtual-machine } }
scenario:
  - run: 30s
";

#[rustfmt::skip]
fn steps(rule: Rule) -> [&'static str; 2] {
    match rule {
        Rule::NotSo => [
            "fault: { resource: web/vm, do: stuck-io, on: n1 }",
            "expect: { vm: web/vm, is: running }",
        ],
        Rule::HeldBeforeTheReaction => [
            "fault: { node: [n2, n3], do: power-off }",
            "expect: { cluster: quorate, within: 5s }",
        ],
        Rule::LostAfterTheScenario => [
            "expect: { cluster: quorate, always: true }",
            "fault: { node: [n2, n3], do: power-off }",
        ],
        Rule::SlowFailover | Rule::RoleStaysDown => [
            "fault: { node: n1, do: power-off }",
            "run: 1m",
        ],
        Rule::GuestRebooted => [
            "fault: { resource: web/vm, do: hang, entry: offline }",
            "do: migrate, role: web, to: n2",
        ],
        Rule::NotOnItsDestination => [
            "fault: { resource: app/prog, do: fail, on: n2 }",
            "do: move, role: app, to: n2",
        ],
        Rule::EntryPointNotCalled => [
            "fault: { resource: app/prog, do: fail, entry: online }",
            "expect: { role: app, is: online, for: 1m }",
        ],
    }
}

#[test]
fn each_rule_objects_to_its_lab() {
    let late_in_its_step = [
        "expect: { node: n2, is: up }",
        "fault: { node: n2, do: freeze }, run: 1m, expect: { event: 1135, within: 5s }",
    ];
    let all = Rule::ALL.map(|(rule, _)| (rule, steps(rule))).into_iter();
    for (rule, [first, second]) in all.chain([(Rule::NotSo, late_in_its_step)]) {
        let outcome = trial::compare(&format!("{LAB}  - {{ {first} }}\n  - {{ {second} }}\n"));
        let found = outcome.rules;
        let findings = outcome.findings;
        assert!(found.contains(&rule), "{rule:?}: {found:?} {findings:?}");
    }
}
