//! A virtual machine moves to the node with the most free memory, whatever has changed before.

use lab_report::report::Verdict;

use crate::play::sourced::ends;

/// n2 has 8 GiB free, and n3 has 12.
const HOSTS: &str = "lab: 6
name: hosts
networks: { lan: { subnet: 10.0.0.0/24 } }
nodes: { 'n[1-3]': { networks: [lan], memory: 16GiB } }
cluster:
  name: C1
  roles:
    vm: { owners: { last: n1 }, resources: { vm: { type: Virtual Machine, memory: 1GiB } } }
    big: { owners: { last: n2 }, resources: { vm: { type: Virtual Machine, memory: 8GiB } } }
    small: { owners: { last: n3 }, resources: { vm: { type: Virtual Machine, memory: 4GiB } } }
";

#[test]
fn a_second_move_counts_what_has_changed_since_the_first() {
    for (change, best) in [
        ("{ run: 1s }", "n3"),
        ("{ do: offline, role: big }", "n2"),
        ("{ do: offline, resource: big/vm }", "n2"),
        ("{ do: move, role: big, to: n1 }", "n2"),
        (
            "{ do: offline, role: big }, { do: delete, role: big, with-resources: true }",
            "n2",
        ),
        (
            "{ do: request, operation: { action: set-private-property, create: true,
               target: { kind: resource, name: big/vm }, name: LabMemoryBytes, value: 1024 } }",
            "n2",
        ),
        (
            "{ do: set, resource: big/vm, property: RestartAction, value: 0 },
             { fault: { resource: big/vm, do: fail }, expect: { resource: big/vm, is: failed } }",
            "n2",
        ),
    ] {
        let steps = format!(
            "{{ do: move, role: vm, expect: {{ role: vm, is: online, node: n3 }} }},
             {{ do: move, role: vm, to: n1 }}, {change},
             {{ do: move, role: vm, expect: {{ role: vm, is: online, node: {best} }} }}"
        );
        ends(Verdict::Passed, HOSTS, &steps);
    }
}
