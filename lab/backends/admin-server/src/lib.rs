//! Serves the administration API for a lab on any backend: in a lab daemon, or inside a web page.
//! Start reading at [`Server`]. The module `access` finds running labs and carries their requests.

#[cfg(not(target_family = "wasm"))]
pub mod access;
pub mod readiness;
pub mod regroup;
mod server;
pub mod status;

pub use server::{Call, Server, WAIT_MAX};
