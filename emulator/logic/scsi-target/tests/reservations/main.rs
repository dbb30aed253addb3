//! The integration tests of the reservation machine.

mod cases;
mod common;
mod conflicts;
mod discovery;
mod fuzzed;
mod limits;
mod model;
mod tasks;
