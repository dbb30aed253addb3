//! What reaches a node from outside.

use base::{DiskId, EntryScripts, HostId, IoId, NetworkId, NodeId, RequestId};
use bottom::share::ShareOutcome;
use bottom::txlog::DiskOutcome;
use top::api::AdminCommand;
use top::rcm::HostReport;

use crate::Frame;

/// Something that happened outside. Time passing is not an event: see `Node::advance`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Event {
    /// A datagram arrived on a network.
    Frame {
        network: NetworkId,
        from: NodeId,
        frame: Frame,
    },
    /// An operation on the node's own disk ended.
    Disk { io: IoId, outcome: DiskOutcome },
    /// A SCSI command ended.
    Scsi { io: IoId, outcome: scsi::Outcome },
    /// A request for the file system of a clustered disk ended.
    FileSystem { disk: DiskId, io: IoId, ok: bool },
    /// An operation on the witness share ended.
    Share { io: IoId, outcome: ShareOutcome },
    /// An interface of this machine changed its link.
    Interface { network: NetworkId, up: bool },
    /// A network has hosts outside the cluster and none answers this machine's pings (`silent`), or
    /// one does again.
    OutsideHosts { network: NetworkId, silent: bool },
    /// A resource host reported.
    Host { host: HostId, report: HostReport },
    /// The faults of entry points that no resource host can play have changed: those of disks and
    /// witnesses, and I/O that is stuck. A new incarnation has none.
    Faults(EntryScripts),
    /// An administrator asked for something. The id is unique in the cluster; a client that got no
    /// answer may ask any member again with the same one.
    Admin {
        request: RequestId,
        command: AdminCommand,
    },
    /// The service control manager asks the cluster service to stop: groups move away first.
    Stop,
}
