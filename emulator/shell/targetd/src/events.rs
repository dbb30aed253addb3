//! The events that the target reports to its caller.

use std::net::SocketAddr;
use std::sync::Arc;

/// An event of a running target.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Event {
    /// The target listens.
    Listening {
        /// The address that it is bound to.
        address: SocketAddr,
    },
    /// An initiator has connected.
    Connected {
        /// The initiator's address.
        peer: SocketAddr,
    },
    /// An initiator has logged in.
    LoggedIn {
        /// The initiator's address.
        peer: SocketAddr,
        /// Its iSCSI name and session identifier.
        initiator: String,
    },
    /// The reservation holder of a unit has changed, or the target has started. Reported before the
    /// command that caused the change is answered.
    Reserved {
        /// The number of the unit.
        lun: u16,
        /// The iSCSI name of the holder; `None` if the unit is not reserved.
        holder: Option<String>,
        /// Whether a fault or a restart of the target caused it, rather than an initiator.
        by_fault: bool,
    },
    /// A connection has ended.
    Closed {
        /// The initiator's address.
        peer: SocketAddr,
        /// The reason, as readable text.
        why: String,
    },
}

/// A callback for events; called from the connections' threads.
pub type Listener = Arc<dyn Fn(&Event) + Send + Sync>;
