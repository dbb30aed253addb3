//! The iSCSI target on real sockets, backed by files. Start reading at [`Server::start`].
//!
//! This crate only moves bytes: `target` executes commands and `scsi` parses PDUs. Each connection
//! has a thread. They share the target behind one lock, which is held while commands execute, but
//! never while waiting for the network or a disk sync. An async runtime would cost one more system
//! call per small command, and a slow save would block every connection.

mod cache;
mod connection;
mod control;
mod events;
mod file_store;
mod identity;
mod input;
mod options;
mod portals;
mod registry;
mod served;
mod server;
mod shared;
mod stored;
mod vault;

pub use control::FORMS;
pub use events::{Event, Listener};
pub use loopback::Users;
pub use options::{Options, OptionsError, UnitOptions, check_name, check_portal};
pub use server::{Server, StartError};
