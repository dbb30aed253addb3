//! The integration tests of the conformance suite.

mod outside;
mod planted;
mod simulator;
