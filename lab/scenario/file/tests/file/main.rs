//! The integration tests of lab files.

mod corpus;
mod drill;
mod hostile;
mod include;
mod limits;
mod model;
mod versions;
