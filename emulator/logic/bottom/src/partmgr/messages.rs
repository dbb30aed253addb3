//! The inputs and outputs of the partition manager.
//!
//! "From" and "To" name other parts of the same node: rcm is the resource control manager and
//! clusdisk the cluster disk driver. The facts are the state that all managers may read.

use std::collections::BTreeSet;

use base::{DiskId, Notice};
use volume::Table;

use crate::clusdisk::{DiskReport, Request};

/// The published state of a disk that this machine sees.
#[derive(Clone, Debug, PartialEq, Eq, Default)]
pub struct DiskLook {
    /// Its signature and partitions, once they could be read.
    pub table: Option<Table>,
    /// Whether this node may use the disk, as its owner or by a registration beside the owner's.
    pub online: bool,
}

/// An input of the partition manager.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Input {
    /// From rcm: all disks that belong to the cluster.
    Disks { disks: BTreeSet<DiskId> },
    /// From clusdisk.
    Disk { report: DiskReport },
}

/// An output of the partition manager.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Output {
    /// To clusdisk.
    Disk { disk: DiskId, request: Request },
    /// To the facts.
    Publish { disk: DiskId, look: DiskLook },
    /// To the event log.
    Notice(Notice),
}
