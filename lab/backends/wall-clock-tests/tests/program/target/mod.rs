//! `looksalive target` as its users meet it: a process of its own, spoken to over sockets.

mod abort;
pub(crate) mod client;
mod crowd;
mod faults;
mod identity;
mod kill;
pub(crate) mod process;
mod sessions;
mod settings;
