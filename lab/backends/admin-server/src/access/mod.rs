//! The way to a running lab: its folder, its socket, and a client. Only the lab's owner can read
//! that folder, and so reach the lab.

pub mod client;
mod folder;
mod socket;
mod uid;

pub use folder::{Folder, LAB_VARIABLE, kept_root, root, roots};
pub use socket::listen;
pub use uid::{NoUid, Uid};

/// The folder, beside those of labs, with the logs of labs that have failed to start.
pub const FAILED: &str = "failed";
/// The name of a lab's socket in its folder.
pub const SOCKET: &str = "lab.sock";
/// The socket of a lab that plays a scenario. Commands do not find labs by it, so they do not
/// disturb the scenario.
pub const STEPS_SOCKET: &str = "steps.sock";
