//! The program as its users meet it, in virtual time. Tests of its Linux commands are in
//! `lab/cli/tests`, and those that depend on the wall clock or need a tool in `wall-clock-tests`.

mod commands;
mod conformance;
mod import;
mod packages;
mod released;
mod shards;
