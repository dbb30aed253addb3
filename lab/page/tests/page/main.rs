//! The integration tests of the page's Rust side.

mod builder;
mod clients;
mod copies;
mod course;
mod grading;
mod histories;
mod limits;
mod managed;
mod spellings;
mod tickets;
