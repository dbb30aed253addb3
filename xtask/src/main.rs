//! Development tasks of the workspace. `cargo xtask TASK` runs one; without an argument it lists
//! them. Each task is a module; start reading at `ci`.
//!
//! Most tasks are also a stage of `ci`, the command that decides whether a change can be merged.
//! Formatting and Rust lints are left to rustfmt and clippy.
#![expect(
    clippy::print_stdout,
    reason = "a command-line tool speaks on standard output"
)]

mod bench;
mod book;
mod built;
mod ci;
mod clauses;
mod dist;
mod flags;
mod licences;
mod links;
mod lint;
mod pages;
mod program;
#[expect(
    unreachable_pub,
    dead_code,
    reason = "shared by path with the conformance package, which knows the cases"
)]
#[path = "../../conformance/src/reference.rs"]
mod reference;
#[expect(
    unreachable_pub,
    reason = "shared by path with the conformance package"
)]
#[path = "../../conformance/src/register.rs"]
mod register;
mod repository;
mod sabotage;
mod sim;
mod site;
mod tidy;
mod tree;
mod verdict;

use std::process::ExitCode;

const USAGE: &str = "\
cargo xtask TASK

  tidy                              house rules that rustfmt and clippy do not know
  clauses                           every clause of the register has its case; coverage table
  licences                          every crate's licence is one that deny.toml allows
  sim [--seeds N] [--first-seed K]  a sample of seeds, run twice, must leave equal traces
  sabotage                          every planted fault must be caught by its checkers
  site DIR [--rust FOLDER]          the static page: lessons, builder and audit in one file
  book DIR                          the manual as a web site with search
  pages PROGRAM [--check]           the manual's reference of keys and options
  bench [ARGS]                      the benchmarks of the program, release build
  dist [--tested|--rust FOLDER]     packages for Linux and Windows, the static page and the manual,
                                    in target/dist; or only Linux's, of the tests' program
  lint                              parsers, linters and type checkers for all but Rust
  ci [ARGS]                         what scripts/test runs; its head describes the arguments
  suites [ARGS]                     the same, but only the suites around third-party tools
  supervise FILE COMMAND...         runs a stage for `ci`, and ends all that it has started
";

fn main() -> ExitCode {
    let args: Vec<String> = std::env::args().skip(1).collect();
    let (chore, rest) = match args.split_first() {
        Some((chore, rest)) => (chore.as_str(), rest),
        None => ("", [].as_slice()),
    };
    let outcome = match chore {
        "tidy" => tidy::command(rest),
        "clauses" => clauses::command(rest),
        "licences" => licences::command(rest),
        "lint" => lint::command(rest),
        "sim" => sim::command(rest),
        "pages" => pages::command(rest),
        "book" => book::command(rest),
        "site" => site::command(rest),
        "sabotage" => sabotage::command(rest),
        "bench" => bench::command(rest),
        "dist" => dist::command(rest),
        "ci" => ci::command(rest),
        "suites" => ci::suites(rest),
        "supervise" => ci::supervisor::command(rest),
        _ => {
            eprint!("{USAGE}");
            return ExitCode::from(64);
        }
    };
    match outcome {
        Ok(()) => ExitCode::SUCCESS,
        Err(skip) if skip.is::<verdict::Skip>() => {
            eprint!("{skip}");
            ExitCode::from(verdict::SKIP_CODE)
        }
        Err(problem) => {
            eprintln!("xtask {chore}: {problem:#}");
            ExitCode::FAILURE
        }
    }
}
