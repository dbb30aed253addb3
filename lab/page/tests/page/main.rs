//! The integration tests of the page's Rust side.

mod builder;
mod course;
mod limits;
mod spellings;
mod tickets;
