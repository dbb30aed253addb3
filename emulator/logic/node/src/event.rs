//! The inputs of a node.

use base::{DiskId, EntryScripts, HostId, IoId, NetworkId, NodeId, RequestId};
use bottom::share::ShareOutcome;
use bottom::txlog::DiskOutcome;
use top::api::AdminCommand;
use top::rcm::HostReport;

use crate::Frame;

/// An input from the shell, which runs the node and performs its I/O. For timers, call
/// `Node::advance` instead.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Event {
    /// A datagram arrived on a network.
    Frame {
        network: NetworkId,
        from: NodeId,
        frame: Frame,
    },
    /// A request to the node's local disk completed.
    Disk { io: IoId, outcome: DiskOutcome },
    /// A SCSI command completed.
    Scsi { io: IoId, outcome: scsi::Outcome },
    /// A request to the file system of a clustered disk completed.
    FileSystem { disk: DiskId, io: IoId, ok: bool },
    /// A request to the witness share completed.
    Share { io: IoId, outcome: ShareOutcome },
    /// The link of a network interface went up or down.
    Interface { network: NetworkId, up: bool },
    /// All hosts outside the cluster on a network stopped answering pings (`silent`), or one
    /// answers again.
    OutsideHosts { network: NetworkId, silent: bool },
    /// A resource host sent a report.
    Host { host: HostId, report: HostReport },
    /// Replaces the injected faults that the service simulates itself, without a resource host:
    /// entry-point faults of disks and witnesses, and stuck I/O. A restarted service has none.
    Faults(EntryScripts),
    /// An administrator sent a command. The request id is unique in the cluster, so a client may
    /// retry on any member with the same id.
    Admin {
        request: RequestId,
        command: AdminCommand,
    },
    /// The service control manager requests a stop. The node moves its groups away first.
    Stop,
    /// The whole cluster is about to stop. The node gives its groups up as for `Stop`, but keeps
    /// its vote until that comes, so that no other node loses quorum while its resources still end.
    Vacate,
}
