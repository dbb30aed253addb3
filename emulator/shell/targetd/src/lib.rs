//! The iSCSI target on real sockets, over files.
//!
//! Moves bytes and decides nothing: what a command does is `target`, what a PDU means is `scsi`.
//! One thread a connection; all of them share the target behind one lock, which is held while
//! commands are carried out and never while waiting for the network or for a disk to sync. An async
//! runtime would cost one more call of the system for every small command, and a slow save would
//! hold up every connection.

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
mod server;
mod shared;
mod vault;

pub use control::FORMS;
pub use events::{Event, Listener};
pub use options::{Options, OptionsError, UnitOptions, check_name, check_portal};
pub use server::{Server, StartError};
