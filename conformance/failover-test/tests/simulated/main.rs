//! Runs the failover test, as `run --cluster` does, against a simulated cluster in virtual time.
//!
//! `cluster` is the environment in place of the network, with an `agent` on each node. A `trial`
//! plays one plan with some `surprise`s, and keeps the simulator's ground `truth` beside the
//! record. `cases` are single situations, and `search` draws them from seeds.

mod agent;
mod cases;
mod clients;
mod cluster;
mod designs;
mod ledgers;
mod operators;
mod records;
mod rollbacks;
mod search;
mod services;
mod status;
mod surprise;
mod trial;
mod truth;

use std::time::Duration;

const fn seconds(count: u64) -> Duration {
    Duration::from_secs(count)
}
