//! The nodes' iSCSI initiator on sockets: one path from an initiator port to a target port. Start
//! reading at [`Path`].
//!
//! Nodes and other users of an array's LUNs use it. The session state machine is in `scsi`; this
//! crate adds the socket, the clock, deadlines and reconnecting. Every command gets exactly one
//! outcome: the target's response, or [`scsi::Outcome::PathLost`]. A reconnect uses the same ISID,
//! so that the nexus keeps its registrations. Choosing among paths, retrying after unit attentions
//! and managing reservations are left to the caller.

mod discovery;
mod driver;
mod link;
mod path;
mod settings;

pub use discovery::{Found, discover};
pub use link::{Link, LinkError};
pub use path::{Path, PathState};
pub use settings::{Settings, Timeouts};
