//! What has happened in a run, as data and as sentences.
//!
//! - [`report`] is the plain data from which every output format is made.
//! - [`story`] tells the log in sentences with reasons, and [`summary`] picks the main ones.
//! - [`down`] explains what stays down.
//! - [`cluster_log`] and [`state_dump`] write what an administrator would collect from the nodes.
//! - [`statistics`] has medians and percentiles.

pub mod assumed;
pub mod cluster_log;
pub mod database_text;
pub mod down;
pub mod report;
pub mod state_dump;
pub mod statistics;
pub mod story;
pub mod summary;
