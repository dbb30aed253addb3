//! The settings and timeouts of an iSCSI path: one session from an initiator port to a target port.

use std::net::SocketAddr;
use std::time::Duration;

use scsi::iscsi::login::Identity;

/// The settings of a path.
#[derive(Debug, Clone)]
pub struct Settings {
    /// The portals of the target's portal group, tried in turn.
    pub portals: Vec<SocketAddr>,
    /// The initiator, the target's name, and the credentials.
    pub identity: Identity,
    /// The timeouts and retry intervals.
    pub timeouts: Timeouts,
}

/// The timeouts of a path. The defaults have no documented source, and are well below the cluster's
/// own limits for an unresponsive disk.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Timeouts {
    /// The timeout for connecting and logging in.
    pub connect: Duration,
    /// The timeout for a command's outcome, including any wait for a connection.
    pub command: Duration,
    /// The timeout for ABORT TASK, after which the connection is closed.
    pub abort: Duration,
    /// The idle time after which a connection is pinged; it is closed after twice this time.
    pub silence: Duration,
    /// The initial delay between connection attempts; it doubles up to [`Self::retry_max`].
    pub retry: Duration,
    /// The maximum delay between connection attempts.
    pub retry_max: Duration,
}

impl Default for Timeouts {
    fn default() -> Self {
        Self {
            connect: Duration::from_secs(5),
            command: Duration::from_secs(10),
            abort: Duration::from_secs(2),
            silence: Duration::from_secs(5),
            retry: Duration::from_millis(50),
            retry_max: Duration::from_secs(2),
        }
    }
}
