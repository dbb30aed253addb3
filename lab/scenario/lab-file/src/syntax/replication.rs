//! The syntax of a replicated logical unit.

use std::time::Duration;

use super::macros::{keywords, record};
use super::{At, SelectorSpec};
use crate::model::CopyState;

record! {
    /// Two copies of a logical unit, as Storage Replica or a mirroring driver keeps them.
    ReplicationSpec {
        /// The nodes that reach the copy which is writable at the start, such as `site(east)`.
        required source: SelectorSpec,
        /// The nodes that reach the other copy.
        required destination: SelectorSpec,
        /// Whether writes wait for the destination; default synchronous. Windows: ReplicationMode.
        optional mode: At<ReplicationMode>,
        /// Whether the destination takes over from a lost source by itself; default automatic, and
        /// manual if it is asynchronous.
        optional failover: At<Takeover>,
        /// The destination's state at the start; default in-sync. With behind, replication is
        /// suspended.
        optional state: At<CopyState>,
        /// How far an asynchronous destination trails; default 5s, an assumption.
        optional lag: At<Duration>,
        /// How long a destination that is behind takes to catch up; default 10s, an assumption.
        optional catch_up: At<Duration>,
        /// The least time until a destination that does not answer counts as behind; default 5s, an
        /// assumption.
        optional timeout: At<Duration>,
    }
    later {}
}

/// Whether writes wait for the destination.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum ReplicationMode {
    Synchronous,
    Asynchronous,
}

/// Whether the destination takes over from a lost source by itself.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Takeover {
    Automatic,
    Manual,
}

keywords! {
    /// Whether writes wait for the destination.
    ReplicationMode {
        "synchronous" => Self::Synchronous, "A write is acknowledged when both copies have it.";
        "asynchronous" => Self::Asynchronous, "A write is acknowledged when the source has it.";
    }
    later {}
}

keywords! {
    /// Whether the destination takes over from a lost source by itself.
    Takeover {
        "automatic" => Self::Automatic, "It does if it is in sync.";
        "manual" => Self::Manual, "It waits for `do: force-source`.";
    }
    later {}
}

keywords! {
    /// The state of the destination of a replicated disk.
    CopyState {
        "in-sync" => Self::InSync, "It has every write, apart from an asynchronous lag.";
        "catching-up" => Self::CatchingUp, "It gets the writes that it has missed.";
        "behind" => Self::Behind, "It misses writes, and takes over only by force.";
    }
    later {}
}
