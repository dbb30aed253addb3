//! Disks with a copy in each of two sites, as Storage Replica or a mirroring driver keeps them.

use std::fmt;
use std::time::Duration;

use super::Selector;

/// The replication of a logical unit. `Nodes` is a set of nodes, by name or by id.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Replication<Nodes = Vec<String>> {
    /// The nodes that reach the copy which is writable at the start.
    pub source: Nodes,
    /// The nodes that reach the other copy.
    pub destination: Nodes,
    /// Whether a write is acknowledged only when both copies have it.
    pub is_synchronous: bool,
    /// Whether a destination that is in sync takes over by itself from a source that is lost.
    pub is_automatic: bool,
    /// The state of the destination at the start. One that is behind stays so until replication is
    /// resumed.
    pub state: CopyState,
    /// How far the destination trails while it is in sync; zero if it is synchronous.
    pub lag: Duration,
    /// The time that a destination which is behind takes to catch up.
    pub catch_up: Duration,
    /// The least time for which a destination that does not answer still counts as in sync.
    pub timeout: Duration,
}

/// The state of the destination of a replicated disk.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum CopyState {
    /// It has every write, or trails by no more than the lag of asynchronous replication.
    InSync,
    /// It gets the writes that it has missed.
    CatchingUp,
    /// It misses writes.
    Behind,
}

impl fmt::Display for CopyState {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::InSync => "in sync",
            Self::CatchingUp => "catching up",
            Self::Behind => "behind",
        })
    }
}

/// An administrator's change to the replication of a disk.
#[derive(Debug, Clone, PartialEq)]
pub enum ReplicationChange {
    /// Makes the copy of these nodes the source, even if it lacks writes.
    Force(Selector),
    /// Stops replication, which leaves the destination behind.
    Suspend,
    /// Lets a suspended destination catch up.
    Resume,
}
