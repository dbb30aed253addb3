//! The resource host: a process that runs resources for one node and answers entry-point calls.
//!
//! Serves ARCH-4, MON-1 and RCM-12: resources run apart from the cluster service, and the end of a
//! host takes only its own resources with it. Generic applications, generic scripts and plug-ins
//! are real child processes; registry and key containers are files. Addresses, names, servers and
//! shares are kept with the lab, which knows who serves what on its networks; a host that dies
//! loses what it held there. Where the machine has adapters of its own, addresses go onto them as
//! well, and its server service offers names and shares to clients. Deliberately not done here:
//! assessing slowness and deciding what a failure leads to, which is resource control's affair.

pub mod descriptors;
pub mod family;
pub mod frames;
mod host;
mod instance;
pub mod launch;
mod monitor;
mod namespace;
pub mod output;
pub mod outside;
mod plug_in;
mod program;
pub mod registry;
pub mod server;
pub mod started;

pub use host::{Options, run};
pub use namespace::enter;
pub use program::execute;
