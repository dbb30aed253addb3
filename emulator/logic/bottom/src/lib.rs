//! The bottom tier of the cluster service: the drivers between the cluster and the operating
//! system.
//!
//! `netft` sends heartbeats and keeps routes, `clusdisk` holds SCSI reservations, `txlog` writes
//! the transaction log, `csvfs` gives every node access to cluster shared volumes, `share` locks
//! the witness file, and `security` authenticates and encrypts messages. `partmgr` reads partition
//! tables and keeps a disk offline until this node owns it.
//!
//! Each module is a manager: a state machine that takes an `Input` and emits `Output`s, and never
//! calls another one. The message router of the crate `node` delivers those outputs, and the shell
//! (the simulator or the real runtime) performs the I/O. To learn a module, read its `messages.rs`
//! first; `partmgr` is the smallest.

pub mod clusdisk;
pub mod csvfs;
pub mod netft;
pub mod partmgr;
pub mod security;
pub mod share;
#[cfg(test)]
mod testing;
pub mod txlog;

use std::collections::BTreeMap;

use base::{DiskId, NodeId, NodeSet, Now, Rng};

/// The state that this tier publishes for all managers to read. Only the node's message router
/// writes it.
#[derive(Clone, Debug, Default)]
pub struct Facts {
    /// netft: nodes with at least one route up, this node included.
    pub reachable: NodeSet,
    /// security: nodes with a secured connection.
    pub secured: NodeSet,
    /// clusdisk: the state of each disk that this node holds or arbitrates for.
    pub disks: BTreeMap<DiskId, clusdisk::DiskFact>,
    /// partmgr: the cluster's disks as this machine sees them.
    pub looks: BTreeMap<DiskId, partmgr::DiskLook>,
    /// csvfs: how this node reaches each cluster shared volume.
    pub volumes: BTreeMap<DiskId, csvfs::VolumeFact>,
}

/// The arguments that every manager of this tier gets with each call.
#[derive(Debug)]
pub struct Context<'a> {
    /// The time of the call.
    pub now: Now,
    /// This node.
    pub me: NodeId,
    /// Facts of this tier.
    pub facts: &'a Facts,
    /// This node's random number generator.
    pub rng: &'a mut Rng,
}
