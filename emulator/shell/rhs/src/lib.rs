//! The resource host: a process that runs resources for one node and answers entry-point calls.
//! Start reading at [`run`].
//!
//! Implements ARCH-4, MON-1 and RCM-12: resources run apart from the cluster service, and a host's
//! crash affects only its own resources. Generic applications, generic scripts and plug-ins are
//! real child processes; registry and key containers are files. Addresses, names, servers and
//! shares are registered with the lab, which tracks their owners; a host that dies loses its
//! registrations. If the machine has virtual NICs, addresses are also added to them, and its server
//! service offers names and shares to clients. Timeouts and the reaction to failures are left to
//! resource control.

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
