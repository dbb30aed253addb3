//! The integration tests of the page's Rust side.

mod builder;
mod copies;
mod course;
mod grading;
mod limits;
mod managed;
mod spellings;
mod tickets;
