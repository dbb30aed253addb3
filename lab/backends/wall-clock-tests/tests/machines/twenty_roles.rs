//! A cluster of ordinary size with virtual NICs, on either backend.

use std::fs;

use crate::bench::Bench;

pub(crate) const NAME: &str = "twenty_roles_survive_drains_and_a_power_off";

pub(crate) fn run(backend: &'static str) {
    let bench = Bench::new(backend);
    fs::write(
        bench.file("big.lab.yaml"),
        include_str!("twenty-roles.lab.yaml"),
    )
    .unwrap();
    let line = format!("run big.lab.yaml --expose tun --report report --backend {backend}");
    let report = bench.json(&Vec::from_iter(line.split(' ')));
    assert_eq!(report["verdict"], "passed");
    // A restart would hide a resource's failure from the expectations.
    let events = fs::read_to_string(bench.file("report/events.ndjson")).unwrap();
    assert!(events.contains("app30/ip is Online"));
    assert_eq!(events.lines().find(|it| it.contains(" is Failed")), None);
}
