//! The events that the emulated Active Directory reports to its caller.

use std::net::SocketAddr;
use std::path::PathBuf;
use std::sync::Arc;

/// An event of a running directory.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Event {
    /// A zone was changed.
    Updated {
        /// The client's address.
        peer: SocketAddr,
        /// The zone.
        zone: String,
        /// The signer of the update, if it was signed.
        by: Option<String>,
    },
    /// A zone update was refused.
    Refused {
        /// The client's address.
        peer: SocketAddr,
        /// The zone.
        zone: String,
        /// The signer of the update, if it was signed.
        by: Option<String>,
        /// The DNS response code.
        code: String,
    },
    /// A client has authenticated.
    Established {
        /// The client's address.
        peer: SocketAddr,
        /// The client's principal name.
        principal: String,
    },
    /// The start has dropped an incomplete last record, which was never acknowledged.
    Repaired {
        /// The journal that had it.
        file: PathBuf,
    },
    /// A change could not be persisted, and was not acknowledged.
    Failed {
        /// The description of the failure.
        why: String,
    },
}

/// A callback for events; called from any thread.
pub type Listener = Arc<dyn Fn(&Event) + Send + Sync>;
