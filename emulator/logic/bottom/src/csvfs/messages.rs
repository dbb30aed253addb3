//! The inputs and outputs of CSVFS, the file system of cluster shared volumes, and its messages
//! between nodes.
//!
//! "From" and "To" name other parts of the same node: rcm is the resource control manager and
//! clusdisk the cluster disk driver. The facts are the state that all managers may read.

use std::collections::BTreeMap;

use base::{DiskId, NodeId, NodeSet, Notice, VolumeState};

use crate::clusdisk::{DiskReport, Request};

/// The cluster-wide state of a shared volume. It is equal on all members once an update has reached
/// them.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default)]
pub struct Role {
    /// The member that owns the volume's disk resource. It is the coordinator once that resource is
    /// online.
    pub owner: Option<NodeId>,
    /// The state of the disk resource.
    pub phase: Phase,
    /// An administrator has turned on redirected access: all I/O goes through the coordinator.
    pub redirected: bool,
    /// Maintenance mode.
    pub maintenance: bool,
    /// The disk is a virtual disk of a pool, so all I/O goes through the coordinator.
    pub is_virtual: bool,
    /// The present owner got the volume by a move, not by a failover.
    pub planned: bool,
    /// The nodes that are members of the cluster now.
    pub members: NodeSet,
}

/// The state of the disk resource, reduced to the cases that CSVFS tells apart.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default)]
pub enum Phase {
    /// Offline or pending.
    #[default]
    Down,
    /// Online on its owner.
    Online,
    /// Failed on its owner.
    Failed,
}

/// How this node reaches a volume.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default)]
pub struct VolumeFact {
    /// Direct, redirected, paused or offline.
    pub state: VolumeState,
    /// This node is the coordinator: it alone changes the file system.
    pub is_coordinator: bool,
}

/// A read or write of one page of the file on the volume that every node may write in place.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum PageIo {
    /// Read a page.
    Read { page: u32 },
    /// Write a whole page.
    Write { page: u32, data: Vec<u8> },
    /// Ask the coordinator for the location of the file. Only CSVFS itself sends this, never a
    /// program.
    Open,
}

/// Why a read or write was not carried out.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum IoRefusal {
    /// There is no such volume, or it is not online.
    NotOnline,
    /// No node could carry it out within [`PAUSE_MAX`](super::PAUSE_MAX).
    TimedOut,
    /// The volume is in maintenance mode.
    Maintenance,
    /// The file has no such page, or there is no file.
    NoSuchPage,
    /// The node that was asked is not the coordinator. Only CSVFS itself gets this, never a
    /// program.
    NotCoordinator,
    /// The queue is full.
    TooMany,
}

impl IoRefusal {
    /// Returns the reason as a phrase.
    #[must_use]
    pub fn label(self) -> &'static str {
        match self {
            Self::NotOnline => "the volume is not online",
            Self::TimedOut => "no node could carry it out in time",
            Self::Maintenance => "the volume is in maintenance mode",
            Self::NoSuchPage => "the volume has no such page",
            Self::NotCoordinator => "the node is not the coordinator",
            Self::TooMany => "too many reads and writes wait",
        }
    }
}

/// The result of a read or write.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum IoResult {
    /// The content of the page.
    Read { data: Vec<u8> },
    /// The page is on the medium.
    Written,
    /// The location of the file, in pages of the disk.
    Opened { page: u64, pages: u32 },
    /// It was refused or has timed out. A write that timed out may still have happened.
    Refused(IoRefusal),
}

/// A message between the CSVFS instances of two members of the cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Message {
    /// To the coordinator: a redirected read or write. Answered by `Reply`.
    Request { id: u64, disk: DiskId, io: PageIo },
    /// The coordinator's answer to a `Request`.
    Reply {
        id: u64,
        disk: DiskId,
        result: IoResult,
    },
}

/// An input of CSVFS.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Input {
    /// From rcm: the state of all shared volumes, whenever it changes.
    Roles { roles: BTreeMap<DiskId, Role> },
    /// From clusdisk: a report about a disk that may carry a shared volume.
    Disk { report: DiskReport },
    /// From rcm: a program on this node reads or writes. Answered by `Done`.
    Io {
        ticket: u64,
        disk: DiskId,
        io: PageIo,
    },
    /// From another member.
    Message { from: NodeId, message: Message },
}

/// An output of CSVFS.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Output {
    /// To clusdisk.
    Disk { disk: DiskId, request: Request },
    /// To the manager that carries messages to other nodes.
    Send { to: NodeId, message: Message },
    /// To rcm: a read or write ended.
    Done { ticket: u64, result: IoResult },
    /// To the facts.
    Publish { disk: DiskId, fact: VolumeFact },
    /// To the event log.
    Notice(Notice),
}

wire::codec!(struct VolumeFact { state, is_coordinator });
wire::codec!(enum PageIo {
    0 = Read { page },
    1 = Write { page, data },
    2 = Open,
});
wire::codec!(enum IoRefusal {
    0 = NotOnline, 1 = TimedOut, 2 = Maintenance, 3 = NoSuchPage, 4 = NotCoordinator, 5 = TooMany,
});
wire::codec!(enum IoResult {
    0 = Read { data },
    1 = Written,
    2 = Opened { page, pages },
    3 = Refused(why),
});
wire::codec!(enum Message {
    0 = Request { id, disk, io },
    1 = Reply { id, disk, result },
});
