//! Errors of a machine's adapters fail a resource or the run, and their reason is shown.

use std::fs;
use std::net::{Ipv4Addr, UdpSocket};

use super::machine::{LAB, Lab};
use crate::Test;
use crate::bench::{Bench, wait};

pub(crate) const TESTS: &[Test] = &[
    ("adapter_error_makes_a_run_inconclusive", run),
    ("adapter_error_reaches_logs_and_expect", running_lab),
    ("name_fails_if_its_netbios_port_is_taken", netbios),
];

/// A fault that the kernel refuses once the adapter is deleted.
const UNPLUG: &str = "{ nic: n2/heart, do: down }";
const REASON: &str = "cannot set the carrier of heart";

fn run() {
    let bench = Bench::new("local");
    let scenario = format!(
        "report: {{ keep: {{ logs: always }} }}
scenario:
  - expect: {{ node: all, is: up, within: 1m }}
  - expect: {{ node: n2, exec: ip link delete heart }}
  - fault: {UNPLUG}
  - expect: {{ node: n1, is: up, for: 2s }}
"
    );
    fs::write(bench.file("a.lab.yaml"), format!("{LAB}{scenario}")).unwrap();
    let output = bench.run(&["run", "a.lab.yaml", "--backend", "local", "--report", "."]);
    assert_eq!(output.status.code(), Some(2), "{output:?}");
    for name in ["report.json", "junit.xml", "output-n2.log"] {
        let text = fs::read_to_string(bench.file(name)).unwrap();
        assert!(text.contains(REASON), "{name}: {text}");
    }
}

fn running_lab() {
    let lab = Lab::up();
    let expect = ["expect", "{ node: n1, is: up, within: 1m }"];
    lab.does(&expect);
    lab.does(&["exec", "n2", "--", "ip", "link", "delete", "heart"]);
    lab.does(&["fault", UNPLUG]);
    await_log(&lab, "n2", REASON);
    assert_eq!(lab.bench.run(&expect).status.code(), Some(2));
}

fn netbios() {
    let of_address = "          properties: { EnableNetBIOS: 1 }\n";
    let name = "        name: { type: network-name, name: APP, depends: ip }\n";
    let lab = Lab::of(&format!("{LAB}{of_address}{name}"));
    let owners = [lab.bench.online("app"), lab.bench.online("Cluster Group")];
    let is_idle = |node: &&str| owners.iter().all(|it| it != node);
    let idle = ["n1", "n2", "n3"].into_iter().find(is_idle).unwrap();
    let bind = || UdpSocket::bind((Ipv4Addr::UNSPECIFIED, 137)).unwrap();
    let _taken = lab.machine(idle).within(bind);
    let _fails = lab.bench.run(&["cluster", "move", "app", idle]);
    lab.bench.told("app/name is Failed");
    await_log(&lab, idle, "cannot answer NetBIOS for APP");
}

fn await_log(lab: &Lab, node: &str, text: &str) {
    wait(text, || {
        let log = lab.bench.run(&["logs", node]).stdout;
        String::from_utf8_lossy(&log).contains(text).then_some(())
    });
}
