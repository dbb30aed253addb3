//! The integration tests of the conformance suite.

mod planted;
mod simulator;
