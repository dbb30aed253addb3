//! Tests of labs of processes and containers that need a harness of their own: they are generated
//! from tables, or are ignored on a machine that lacks root, libiscsi or a container engine.

#[path = "../program/local/bench.rs"]
#[expect(dead_code, reason = "shared with the tests that need no privileges")]
mod bench;
#[path = "../program/target/client.rs"]
#[expect(dead_code, reason = "shared with the tests of the target")]
mod client;
mod clients;
mod docker;
#[path = "../program/local/driven.rs"]
mod driven;
mod nics;
#[path = "../program/target/process.rs"]
#[expect(dead_code, reason = "shared with the tests of the target")]
mod process;
mod reservations;
mod sabotaged;
#[path = "../program/local/software.rs"]
mod software;
mod twenty_roles;

use std::process::ExitCode;

use libtest_mimic::{Arguments, Trial};

/// The name of a test, and the function that fails it by a panic.
type Test = (&'static str, fn());

fn main() -> ExitCode {
    // Set for the processes of a lab, and for nothing else.
    if std::env::var_os(rhs::family::LAB).is_some() {
        return sabotaged::part::run();
    }
    let trials = [
        clients::all(),
        docker::all(),
        nics::all(),
        reservations::all(),
        sabotaged::all(),
    ];
    let trials = trials.into_iter().flatten().collect();
    libtest_mimic::run(&Arguments::from_args(), trials).exit_code()
}

fn trial(prefix: &str, (name, test): (&str, fn())) -> Trial {
    Trial::test(format!("{prefix}{name}"), move || {
        test();
        Ok(())
    })
}
