//! The integration tests of the middle tier.

mod model;
mod replication;
