//! The commands that read what a real cluster has listed or logged.

pub(crate) mod audit;
pub(crate) mod contact;
pub(crate) mod import;
pub(crate) mod why;
