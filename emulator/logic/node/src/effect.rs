//! The I/O that a node requests, with the guarantees that the shell must give. The shell is the
//! code that runs a node and performs its I/O: the simulator or the real runtime.

use base::{DiskId, HaltReason, HostId, IoId, NetworkId, NodeSet, Notice, RequestId};
use bottom::clusdisk::FileSystemRequest;
use bottom::share::ShareRequest;
use bottom::txlog::DiskRequest;
use top::api::AdminReply;
use top::rcm::HostCommand;

use crate::Frame;

/// An action that the shell performs for the node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Effect {
    /// Sends a datagram to each node in `to`. The shell may lose, delay, duplicate or reorder it.
    Send {
        network: NetworkId,
        to: NodeSet,
        frame: Frame,
    },
    /// Accesses the node's local disk. Requests complete in order per file, with exactly one
    /// `Event::Disk` per `io` unless the process ends.
    Disk { io: IoId, request: DiskRequest },
    /// Sends LOGICAL UNIT RESET. Completes with exactly one `Event::Scsi` per `io`, which is `Good`
    /// without data on success.
    ScsiReset {
        /// The request id, which the completion repeats.
        io: IoId,
        /// The disk to reset.
        disk: DiskId,
    },
    /// Sends a SCSI command. Completes with exactly one `Event::Scsi` per `io`.
    Scsi {
        io: IoId,
        disk: DiskId,
        command: scsi::Command,
    },
    /// Accesses the file system of a disk in [`crate::NodeConfig::file_systems`]. Requests complete
    /// in order per disk.
    FileSystem {
        disk: DiskId,
        request: FileSystemRequest,
    },
    /// Accesses the witness share. Completes with exactly one `Event::Share` per `io`.
    Share { io: IoId, request: ShareRequest },
    /// Sends a command to a resource host, at most once. The host replies, reports `Exited`, or
    /// stays silent if it hangs.
    Host { host: HostId, command: HostCommand },
    /// Replies to an administrator's command, at most once.
    Reply {
        request: RequestId,
        reply: AdminReply,
    },
    /// Reports a notice to the event log, tests and traces.
    Notice(Notice),
    /// Ends the cluster service and its resource hosts. No later effect is performed.
    Halt(HaltReason),
}
