//! The world: everything around the nodes, driven by one event queue.
//!
//! The loop takes the earliest event, delivers it, drains the receiver's effects (the I/O that it
//! requests) and queues their consequences. Time jumps from event to event. The trace, the log and
//! the invariant checkers are updated after each step that makes an observable change, but not
//! after heartbeats.

mod backend;
mod build;
mod clocks;
mod faults;
mod files;
mod held_io;
mod hosting;
mod machines;
mod observe;
mod perform;
mod server;
mod step;
#[cfg(test)]
mod tests;
mod wire;

use std::collections::BTreeMap;

use base::{HostId, IoId, NetworkId, NodeId, NodeSet, Rng, Timestamp};
use bottom::share::ShareRequest;
use bottom::txlog::FileName;
use lab_backend::{Due, LabState};
use lab_environment::net::Arrival;
use node::{Effect, Event, Frame};
use top::rcm::HostCommand;

use crate::files::Files;
use crate::hosts::Later;
use crate::queue::Queue;
use crate::service::Boot;
use crate::storage::Storage;
use crate::trace::Trace;

pub use build::Options;

use server::Server;

/// An event in the queue.
#[derive(Clone, Debug)]
pub(crate) enum Happening {
    /// A datagram arrives.
    Frames {
        network: NetworkId,
        from: NodeId,
        to: NodeSet,
        frame: Frame,
    },
    /// A datagram arrives as bytes.
    Bytes {
        network: NetworkId,
        to: NodeId,
        bytes: Vec<u8>,
    },
    /// A node's timer is due.
    Wake { node: NodeId, generation: u32 },
    /// An event for one incarnation (run) of a node's cluster service.
    Node {
        node: NodeId,
        incarnation: u32,
        what: Box<ForNode>,
    },
    /// A SCSI command arrives at its array; `None` is a logical unit reset.
    Scsi {
        node: NodeId,
        incarnation: u32,
        io: IoId,
        disk: base::DiskId,
        command: Option<Box<scsi::Command>>,
    },
    /// A request arrives at the witness share's server.
    Share {
        node: NodeId,
        incarnation: u32,
        io: IoId,
        request: ShareRequest,
    },
    /// A delayed action of a machine.
    Due { node: NodeId, what: Due },
    /// A file server writes its cached page to the disk.
    WriteBack {
        node: NodeId,
        share: base::ResourceId,
    },
    /// Members set their clocks.
    SetClocks,
}

impl Happening {
    /// Returns whether it can be a step of an update, a regroup or an arbitration.
    fn is_of_protocol(&self) -> bool {
        match self {
            Self::Frames { frame, .. } => !matches!(frame, Frame::Heartbeat(_)),
            Self::Scsi { .. } | Self::Share { .. } => true,
            Self::Node { what, .. } => matches!(
                **what,
                ForNode::Disk { .. } | ForNode::Event(Event::Scsi { .. } | Event::Share { .. })
            ),
            _ => false,
        }
    }
}

/// An event for one incarnation of a node.
#[derive(Clone, Debug)]
pub(crate) enum ForNode {
    /// An event that is passed to the node unchanged.
    Event(Event),
    /// The link of an adapter may have changed; its state is read at delivery.
    Link { network: NetworkId },
    /// The faults of entry points have changed; they are read at delivery.
    Faults,
    /// An operation on the node's own disk completes.
    Disk { io: IoId, file: FileName },
    /// A command reaches a resource host.
    Host { host: HostId, command: HostCommand },
    /// A delayed action of a resource host is due.
    Later { host: HostId, later: Later },
}

/// The simulator's state: the clock, the event queue, and all machines, networks and disks.
#[derive(Clone, Debug)]
pub struct World {
    state: LabState,
    now: Timestamp,
    queue: Queue<Happening>,
    servers: Vec<Server>,
    boot: Boot,
    storage: Storage,
    /// For each cluster shared volume, the file that all nodes write in place, and the disk's block
    /// size. The rest of the disk counts as file system metadata.
    shared_files: BTreeMap<base::DiskId, (volume::SharedFile, u32)>,
    /// The reads and writes that are stuck in a driver.
    stuck_io: Vec<Happening>,
    /// The requests that wait for a disk to return, oldest first.
    held_io: Vec<(NodeId, base::DiskId, held_io::HeldIo)>,
    files: Files,
    hosts_rng: Rng,
    /// The node that holds each disk's reservation, as last observed. The next field,
    /// `share_holder`, is the node that holds the witness share.
    holders: BTreeMap<base::DiskId, Option<NodeId>>,
    share_holder: Option<NodeId>,
    /// Nodes whose snapshot has to be taken.
    touched: NodeSet,
    deliveries: u64,
    trace_polls: bool,
    assertions: bool,
    /// Whether datagrams travel as bytes.
    by_bytes: bool,
    setup: Option<node::SetupDatabase>,
    /// The time of the next review, at which the checkers run even if nothing has changed.
    review_at: Timestamp,
    /// Whether `run` returns at each periodic review by the checkers, as if something had changed.
    stops_at_reviews: bool,
    /// The times of the events that can be steps of an update, a regroup or an arbitration; `None`
    /// unless they are being recorded.
    event_times: Option<Vec<Timestamp>>,
    trace: Trace,
    effects: Vec<Effect>,
    arrivals: Vec<Arrival>,
}

impl World {
    /// Returns the shared disks.
    #[must_use]
    pub fn storage(&self) -> &Storage {
        &self.storage
    }

    /// Returns the content of a file on a node's local disk.
    #[must_use]
    pub fn file(&self, node: NodeId, name: FileName) -> Vec<u8> {
        self.servers
            .get(node.index())
            .map(|server| server.disk.content(name))
            .unwrap_or_default()
    }

    /// Returns the trace so far.
    #[must_use]
    pub fn trace(&self) -> &Trace {
        &self.trace
    }

    /// Returns the frames as they were sent; empty unless they are recorded.
    #[must_use]
    pub fn frames(&self) -> &[lab_environment::tap::FrameSeen] {
        self.state.tap.as_ref().map_or(&[], |tap| tap.frames())
    }

    /// Returns the number of datagrams that have arrived.
    #[must_use]
    pub fn deliveries(&self) -> u64 {
        self.deliveries
    }
}
