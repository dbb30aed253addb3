//! A node without any link (events 1553 and 1554). The drills have the plain cases.

use lab_report::report::Verdict;

use super::sourced::ends;

const DISK: &str = "{ disk: san/quorum }";
const SHARE: &str = r"'\\FS01\witness'";

/// Returns a lab with an address on n1, and with a network for storage that the cluster may not
/// use.
fn lab(release: &str, nodes: u8, witness: &str) -> String {
    format!(
        "lab: 6
name: links
networks: {{ lan: {{ subnet: 10.0.0.0/24 }}, iscsi: {{ subnet: 10.0.9.0/24, role: none }} }}
nodes: {{ 'n[1-{nodes}]': {{ networks: [lan, iscsi] }} }}
storage: {{ san: {{ kind: iscsi, luns: {{ quorum: 1GiB, data: 1GiB }} }} }}
cluster:
  name: C1
  release: {release}
  address: 10.0.0.100
  witness: {witness}
  roles:
    web:
      PreferredOwners: [n1]
      resources:
        disk: {{ type: Physical Disk, lun: san/data }}
        ip: {{ type: IP Address, address: 10.0.0.101, depends: disk }}
"
    )
}

fn passes(lab: &str, steps: &str) {
    ends(Verdict::Passed, lab, steps);
}

#[test]
fn a_second_without_a_link_ends_no_service_and_costs_seconds() {
    for release in ["2003", "2008", "2022"] {
        for (nodes, witness) in [(1, "none"), (2, "none"), (2, DISK), (2, SHARE), (3, "none")] {
            for target in ["nic: [n1/lan, n1/iscsi]", "network: lan"] {
                // Each flap hits another phase of the heartbeats.
                let flap = format!(
                    "{{ fault: {{ {target}, do: down, for: 1s }}, run: 6300ms }},
                     {{ expect: [{{ node: all, is: up, within: 1ms }},
                                 {{ role: web, is: online, within: 5s }}] }},
                     {{ run: 10s }}"
                );
                let steps = format!("{{ repeat: {{ times: 4, steps: [{flap}] }} }}");
                passes(&lab(release, nodes, witness), &steps);
            }
        }
    }
}

#[test]
fn a_member_logs_1554_and_ends_and_returns_with_its_link() {
    let steps = "{ fault: { nic: [n1/lan, n1/iscsi], do: down, for: 5m },
                   expect: [{ event: 1554, node: n1, within: 4s },
                            { role: web, is: online, node: n2, within: 30s }] },
                 { expect: { event: 1553, node: n1, within: 2m } },
                 { run: 4m, expect: { node: all, is: up, within: 10s } }";
    passes(&lab("2022", 2, DISK), steps);
}

#[test]
fn a_link_that_the_cluster_may_not_use_does_not_count() {
    let steps = "{ fault: { nic: n1/lan, do: down },
                   expect: [{ event: 1569, node: n1 }, { role: web, is: online, node: n2 }] }";
    passes(&lab("2022", 2, DISK), steps);
}

#[test]
fn a_cluster_of_one_node_ends_too() {
    let steps = "{ fault: { nic: n1/lan, do: down }, run: 5s },
                 { expect: { cluster: not-quorate, for: 5m } },
                 { do: heal, expect: { role: web, is: online, within: 10s } }";
    passes(&lab("2022", 1, "none"), steps);
}

#[test]
fn a_node_that_starts_without_a_link_forms_no_cluster() {
    let steps = "{ fault: { node: all, do: power-off } },
                 { fault: { nic: n1/lan, do: down } },
                 { fault: { node: n1, do: power-on }, expect: { cluster: not-quorate, for: 5m } },
                 { fault: { node: n2, do: power-on },
                   expect: { role: web, is: online, node: n2, within: 5m } }";
    for release in ["2003", "2008", "2022"] {
        passes(&lab(release, 2, DISK), steps);
    }
}

#[test]
fn each_end_for_lack_of_a_link_counts_towards_quarantine_of_that_node_alone() {
    let leave = "{ expect: { node: all, is: up, within: 2m } },
                 { fault: { nic: n2/lan, do: down, for: 1s }, run: 10s },
                 { fault: { nic: n2/lan, do: down, for: 2m }, run: 2m }";
    let steps = format!(
        "{{ repeat: {{ times: 3, steps: [{leave}] }} }},
         {{ expect: [{{ node: n2, is: quarantined }}, {{ node: n1, is: up, for: 1m }}] }}"
    );
    passes(&lab("2022", 2, DISK), &steps);
}

#[test]
fn an_isolated_node_goes_on_hosting_its_guests_after_its_service_has_ended() {
    let guest =
        "    vm1: { PreferredOwners: [n1], resources: { vm: { type: Virtual Machine } } }\n";
    let steps = "{ fault: { nic: n1/lan, do: down, for: 2m },
                   expect: [{ event: 1554, node: n1, within: 4s },
                            { node: n1, is: isolated, within: 1m },
                            { vm: vm1/vm, is: running, boots: 1, for: 5m }] },
                 { expect: [{ node: all, is: up }, { role: vm1, is: online, node: n1 }] }";
    passes(&(lab("2022", 2, DISK) + guest), steps);
}

#[test]
fn server_2003_keeps_its_cluster_if_no_node_has_a_link() {
    let steps = "{ fault: { network: lan, do: down }, run: 1m, expect: { cluster: quorate } },
                 { do: heal, expect: { role: web, is: online, within: 10s } }";
    let report = ends(Verdict::Passed, &lab("2003", 2, DISK), steps);
    assert!(report.elapsed.seconds() < 300.0, "it settles meanwhile");
}
