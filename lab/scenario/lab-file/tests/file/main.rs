//! The integration tests of lab files.

mod corpus;
mod corrections;
mod drill;
mod hostile;
mod include;
mod keys;
mod limits;
mod model;
mod upgrade;
