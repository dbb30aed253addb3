//! The inputs and outputs of the cluster disk driver.
//!
//! "From" and "To" name other parts of the same node: the shell performs the I/O, rcm is the
//! resource control manager, csvfs the shared volume file system and partmgr the partition manager.
//! The facts are the state that all managers may read.

use std::time::Duration;

use base::{DiskFence, DiskId, IoId, NodeSet, Notice, Timestamp};
use volume::{SharedFile, Table};

/// The published state of a disk that this node holds or arbitrates for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default)]
pub struct DiskFact {
    /// This node holds the reservation.
    pub held: bool,
    /// The last periodic check of the reservation succeeded: the flag that LooksAlive of a
    /// physical disk reads (reference section 2).
    pub healthy: bool,
}

/// The policy for mounting a volume whose dirty bit is set (reference section 2.1).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default)]
pub enum Repair {
    /// Mount it without a repair.
    Never,
    /// Repair it, and mount it even if the repair fails.
    #[default]
    IfPossible,
    /// Repair it, and mount it only if the repair succeeds.
    OrNotMounted,
    /// Neither repair nor mount it.
    StaysOffline,
}

/// A request for one disk, from rcm, csvfs, partmgr or the manager of the witness.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Request {
    /// Take the disk's reservation, by challenge if another node holds it, and defend it until
    /// `Release`. Ends in `Held` or `ArbitrationLost`.
    Arbitrate {
        /// Whether quorum depends on this disk. In 2003, such a disk is reset and left alone for a
        /// while even if no node holds it. An owner that has lost its path to the disk has lost its
        /// reservation too, and the wait gives it time to notice and stop.
        for_quorum: bool,
    },
    /// Register, so that a later `Arbitrate` need not wait for a holder that does not defend the
    /// disk. It has no reply.
    ChallengeEarly,
    /// Stop defending the reservation and release it. Ends in `Released`.
    Release,
    /// Allow these nodes to register beside the owner, for a cluster shared volume; an empty set
    /// makes the disk a plain one again. It has no reply.
    Share { with: NodeSet },
    /// Register beside the owner without reserving, and stay registered until `Arbitrate` or
    /// `Release`. Answered by `Attached` at each change, or by `Fenced`.
    Attach,
    /// Read the partition table. Ends in `Table`.
    Identify,
    /// List the root of the disk's volume, as IsAlive does. Ends in `Checked`.
    Check,
    /// As `Check`, for a disk that comes online: `repair` applies first if the volume's dirty bit
    /// is set. Ends in `Checked`.
    Mount { repair: Repair },
    /// Read pages of [`PAGE_BYTES`](super::PAGE_BYTES) from `page` on. Ends in `Read`.
    Read { page: u64, pages: u32 },
    /// Write `data`, whole pages, from `page` on and make it durable. Ends in `Written`.
    Write { page: u64, data: Vec<u8> },
}

/// A result or a change of state of one disk.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Report {
    /// The reservation is held and defended.
    Held,
    /// Another node defends the disk, or the disk does not answer.
    ArbitrationLost { unreachable: bool },
    /// A reservation that was held is gone: preempted, cleared or the disk does not answer.
    Lost,
    /// The reservation was released, or was not held.
    Released,
    /// Whether the root directory of the volume could be listed.
    Checked { ok: bool },
    /// The data that was read; `None` if the read failed.
    Read { data: Option<Vec<u8>> },
    /// Whether the data is on the medium.
    Written { ok: bool },
    /// Whether this node, which is not the owner, is registered and has a working path to the disk.
    Attached { ok: bool },
    /// Another node has removed this node's registration.
    Fenced,
    /// The partition table; `None` if the first block cannot be read or has no table.
    Table { table: Option<Table> },
    /// The location of the file that nodes read and write on a cluster shared volume, found when
    /// the volume was listed; comes before `Checked`.
    SharedFile(SharedFile),
}

/// A report together with its disk.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DiskReport {
    /// The disk.
    pub disk: DiskId,
    /// The report.
    pub report: Report,
}

impl DiskReport {
    /// Returns whether it is the result of a read or a write.
    #[must_use]
    pub fn is_transfer(&self) -> bool {
        matches!(self.report, Report::Read { .. } | Report::Written { .. })
    }
}

/// A request to the shell for the file system of a disk. Each request with an id is answered by one
/// [`Input::FileSystemDone`], unless `Abort` follows.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FileSystemRequest {
    /// Mount the file system. Its I/O waits for the first `Renew`.
    Mount(IoId),
    /// List its root directory, and fail if any I/O has failed since the mount.
    Check(IoId),
    /// Flush its cache and unmount it.
    Unmount(IoId),
    /// Allow the file system's I/O up to `until`; later I/O waits for the next `Renew` or `Abort`.
    Renew { until: Timestamp },
    /// Fail all its I/O from now on, and unmount it if that was not done yet.
    Abort,
}

/// An input of the cluster disk driver.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Input {
    /// From rcm or database.
    Request { disk: DiskId, request: Request },
    /// From the shell: a SCSI command or a reset ended.
    Done { io: IoId, outcome: scsi::Outcome },
    /// From the shell: a [`FileSystemRequest`] ended.
    FileSystemDone { disk: DiskId, io: IoId, ok: bool },
    /// From the node's message router: the timing settings from the cluster
    /// database.
    Configure {
        interval: Duration,
        challenge_wait: Duration,
        settle_wait: Duration,
        fence: DiskFence,
    },
}

/// An output of the cluster disk driver.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Output {
    /// To the shell.
    Scsi {
        io: IoId,
        disk: DiskId,
        command: scsi::Command,
    },
    /// To the shell: reset the unit (2003).
    Reset { io: IoId, disk: DiskId },
    /// To the shell, for disks that it mounts.
    FileSystem {
        disk: DiskId,
        request: FileSystemRequest,
    },
    /// To the manager that made the request. It comes after any `Publish` of the same change.
    Report(DiskReport),
    /// To the facts.
    Publish { disk: DiskId, fact: DiskFact },
    /// To the event log.
    Notice(Notice),
}
