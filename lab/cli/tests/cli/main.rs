//! The program as its users meet it, in virtual time. Tests that depend on the wall clock or need a
//! tool are in the package `wall-clock-tests`.

mod commands;
mod conformance;
mod import;
mod manual;
mod packages;
mod released;
mod shards;
