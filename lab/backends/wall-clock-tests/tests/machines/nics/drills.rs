//! The drills for two nodes, on real processes with virtual NICs and short timers.

#[path = "../../../../sim/tests/sim/drills/table.rs"]
mod table;

use std::fs;

use libtest_mimic::Trial;

use crate::bench::Bench;
use table::{Case, Pace};

const SHORT: Pace = Pace {
    lab: "backend: { local: { expose: tun } }",
    cluster: "service-restart: 12s
  heartbeat: { same-subnet: { every: 250ms, missed: 10 } }
  disk-arbitration: { every: 1s }",
    array: "MaxRequestHoldTime: 2",
    within: "90s",
    lasts: "8s",
    // A machine of processes boots in two seconds, before anybody has missed it.
    crash: "do: power-off, for: 10s",
};

pub(super) fn all() -> impl Iterator<Item = Trial> {
    table::cases().into_iter().map(|case| {
        Trial::test(format!("nics::drill_{}", case.name()), move || {
            passes(&case);
            Ok(())
        })
    })
}

fn passes(case: &Case) {
    let bench = Bench::new("local");
    fs::write(bench.file("drill.lab.yaml"), case.lab("2022", &SHORT)).unwrap();
    let done = bench.run(&["run", "drill.lab.yaml", "--backend", "local"]);
    let report = String::from_utf8_lossy(&done.stdout);
    let errors = String::from_utf8_lossy(&done.stderr);
    assert!(done.status.success(), "{report}{errors}");
}
