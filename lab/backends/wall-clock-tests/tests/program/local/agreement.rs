//! Labs that have to end on `local` as they do in the simulator.

use std::fs;

use crate::local::bench::Bench;

/// Plays a lab of one node, which has to pass on both backends.
fn passes_on_both(sections: &str, generation: u32, resources: &str, steps: &[&str]) {
    let bench = Bench::new("local");
    let lab = format!(
        "lab: 6\nname: one\nnetworks: {{ lan: {{ subnet: 10.4.0.0/24 }} }}\n\
         nodes: {{ n1: {{ networks: [lan] }} }}\n{sections}\n\
         cluster:\n  name: CLU1\n  address: 10.4.0.100\n  generation: {generation}\n  \
         groups: {{ g: {{ resources: {{ {resources} }} }} }}\nscenario: [{}]\n",
        steps.join(", ")
    );
    fs::write(bench.file("one.lab.yaml"), lab).unwrap();
    for backend in ["sim", "local"] {
        let report = bench.json(&["run", "one.lab.yaml", "--backend", backend]);
        assert_eq!(report["verdict"], "passed");
    }
}

const DISK: &str = "disk: { type: physical-disk, lun: san/a }";
const ONLINE: &str = "{ expect: { group: g, is: online, within: 2m } }";

#[test]
fn a_disk_of_2003_is_online_and_has_a_holder() {
    let array = "storage: { san: { kind: iscsi, luns: { a: 64MiB } } }";
    let held = "{ expect: { lun: san/a, holder: n1, within: 2m } }";
    passes_on_both(array, 2003, DISK, &[ONLINE, held]);
}

#[test]
fn a_disk_without_reservations_fails() {
    let array = "storage: { san: { kind: iscsi, reservations: none, luns: { a: 64MiB } } }";
    let failed = "{ expect: { group: g, is: failed, within: 2m } }";
    let free = "{ expect: { lun: san/a, holder: none } }";
    passes_on_both(array, 2022, DISK, &[failed, free]);
}

#[test]
fn a_resource_that_a_fault_broke_is_not_online_until_it_is_restarted() {
    let address = "ip: { type: ip-address, address: 10.4.0.101, \
                   policy: { poll: { looks-alive: 2s } } }";
    let fault = "{ fault: { resource: g/ip, do: fail } }";
    let restarted = "{ expect: { event: 1069 } }";
    passes_on_both("", 2022, address, &[ONLINE, fault, ONLINE, restarted]);
}

#[test]
fn a_netbios_name_that_its_owner_defends_is_not_registered() {
    let directory = "directory: { netbios: { mode: p-node } }";
    let name = "ip: { type: ip-address, address: 10.4.0.101 }, \
                name: { type: network-name, name: FS1, depends: ip }";
    let steps = [
        ONLINE,
        "{ do: offline, group: g, expect: { group: g, is: offline, within: 2m } }",
        "{ fault: { directory: netbios, do: take-name, account: FS1 } }",
        "{ do: online, group: g, wait: false, expect: { event: 1214, within: 2m } }",
    ];
    passes_on_both(directory, 2012, name, &steps);
}

#[test]
fn an_expectation_after_an_action_sees_what_the_action_has_done() {
    let program = "p: { type: generic-application, command: sleep 600, \
                   policy: { restart: { on-failure: do-nothing } } }";
    let fail = "{ do: fail, resource: g/p, expect: { resource: g/p, is: failed } }";
    let round = format!("[{ONLINE}, {fail}, {{ do: online, resource: g/p }}]");
    let rounds = format!("{{ repeat: {{ times: 30, steps: {round} }} }}");
    passes_on_both("", 2022, program, &[&rounds]);
}
