//! `looksalive target` as its users meet it: a process of its own, spoken to over sockets.

mod abort;
mod client;
mod crowd;
mod faults;
mod identity;
mod kill;
mod process;
mod sessions;
mod settings;
