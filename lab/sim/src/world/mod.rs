//! The world: everything around the nodes, driven by one queue.
//!
//! The loop takes the earliest entry, gives it to whom it is for, takes the effects out and puts
//! their consequences into the queue. Time jumps from entry to entry. A step that changes what a
//! checker or a person could see is followed by the observers; datagrams of heartbeats are not.

mod backend;
mod build;
mod clocks;
mod faults;
mod files;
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
use node::{Effect, Event, Frame};
use play::{Due, LabState};
use surroundings::net::Arrival;
use top::rcm::HostCommand;

use crate::files::Files;
use crate::hosts::Later;
use crate::queue::Queue;
use crate::service::Boot;
use crate::storage::Storage;
use crate::trace::Trace;

pub use build::Options;

use server::Server;

/// Something that will happen.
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
    /// The wake-up of a node.
    Wake { node: NodeId, generation: u32 },
    /// Something for one incarnation of a node.
    Node {
        node: NodeId,
        incarnation: u32,
        what: Box<ForNode>,
    },
    /// A SCSI command arrives at its array; without one, a reset of the unit.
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
    /// Something that a machine does a while later.
    Due { node: NodeId, what: Due },
    /// A file server writes to the disk what it has in memory.
    WriteBack {
        node: NodeId,
        share: base::ResourceId,
    },
    /// Members set their clocks.
    SetClocks,
}

impl Happening {
    /// Whether it can be a step of an update, a regroup or an arbitration.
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

/// Something for one incarnation of a node.
#[derive(Clone, Debug)]
pub(crate) enum ForNode {
    /// An event as it is.
    Event(Event),
    /// The link of an adapter may have changed; what counts is how it is when the node hears it.
    Link { network: NetworkId },
    /// The faults of entry points have changed; they too count as they are when it hears it.
    Faults,
    /// An operation on the node's own disk completes.
    Disk { io: IoId, file: FileName },
    /// A command reaches a resource host.
    Host { host: HostId, command: HostCommand },
    /// A resource host goes on with something.
    Later { host: HostId, later: Later },
}

/// The world.
#[derive(Clone, Debug)]
pub struct World {
    state: LabState,
    now: Timestamp,
    queue: Queue<Happening>,
    servers: Vec<Server>,
    boot: Boot,
    storage: Storage,
    /// The file on each cluster shared volume that nodes write in place, and the length of a block
    /// of its disk; all else on the disk is its file system.
    shared_files: BTreeMap<base::DiskId, (volume::SharedFile, u32)>,
    /// The reads and writes that are stuck in a driver.
    stuck_io: Vec<Happening>,
    files: Files,
    hosts_rng: Rng,
    /// Who holds each disk and the witness share, as last seen.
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
    /// When the checkers look even if nothing has changed.
    review_at: Timestamp,
    /// Running stops at each review, as if something had changed.
    stops_at_reviews: bool,
    /// When the steps of protocols happened, if that is recorded.
    event_times: Option<Vec<Timestamp>>,
    trace: Trace,
    effects: Vec<Effect>,
    arrivals: Vec<Arrival>,
}

impl World {
    /// The shared disks.
    #[must_use]
    pub fn storage(&self) -> &Storage {
        &self.storage
    }

    /// The content of a file on a node's own disk.
    #[must_use]
    pub fn file(&self, node: NodeId, name: FileName) -> Vec<u8> {
        self.servers
            .get(node.index())
            .map(|server| server.disk.content(name))
            .unwrap_or_default()
    }

    /// The trace so far.
    #[must_use]
    pub fn trace(&self) -> &Trace {
        &self.trace
    }

    /// Frames as they were sent; empty unless they are recorded.
    #[must_use]
    pub fn frames(&self) -> &[surroundings::tap::FrameSeen] {
        self.state.tap.as_ref().map_or(&[], |tap| tap.frames())
    }

    /// How many datagrams have arrived.
    #[must_use]
    pub fn deliveries(&self) -> u64 {
        self.deliveries
    }
}
