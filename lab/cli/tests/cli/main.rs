//! The program as its users meet it. Tests that need a harness of their own are in `machines`.

mod commands;
mod import;
mod local;
mod manual;
mod released;
mod shards;
mod target;
