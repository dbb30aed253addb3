//! The world: everything around the nodes, driven by one queue.
//!
//! The loop takes the earliest entry, gives it to whom it is for, takes the effects out and puts
//! their consequences into the queue. Time jumps from entry to entry. A step that changes what a
//! checker or a person could see is followed by the observers; datagrams of heartbeats are not.

mod build;
mod clocks;
mod faults;
mod files;
mod hosting;
mod inspect;
mod machines;
mod observe;
mod perform;
mod seat;
mod step;
#[cfg(test)]
mod tests;
mod wire;

use play::{Due, MachineState, Machines, Standing};
use std::collections::BTreeMap;
use std::time::Duration;

use base::{HostId, IoId, NetworkId, NodeClusterState, NodeId, NodeSet, RequestId, Rng, Timestamp};
use bottom::share::ShareRequest;
use bottom::txlog::FileName;
use node::{Effect, Event, Frame, Node, Picture};
use plan::Plan;
use play::Asked;
use play::checkers::Jury;
use play::log::{Log, WorldEvent};
use surroundings::Life;
use surroundings::net::{Arrival, Networks};
use surroundings::outside::Outside;
use surroundings::script::Scripts;
use surroundings::share::{Share, Shares};
use surroundings::tap::Tap;
use top::api::AdminCommand;
use top::rcm::HostCommand;

use crate::files::Files;
use crate::hosts::Later;
use crate::queue::Queue;
use crate::service::Service;
use crate::storage::Storage;
use crate::trace::Trace;

pub use build::Options;

use seat::Seat;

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
        bytes: Box<[u8]>,
    },
    /// The wake-up of a node.
    Wake { node: NodeId, generation: u32 },
    /// Something for one life of a node.
    Node {
        node: NodeId,
        life: u32,
        what: Box<ForNode>,
    },
    /// A SCSI command arrives at its array; without one, a reset of the unit.
    Scsi {
        node: NodeId,
        life: u32,
        io: IoId,
        disk: base::DiskId,
        command: Option<Box<scsi::Command>>,
    },
    /// A request arrives at the witness share's server.
    Share {
        node: NodeId,
        life: u32,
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

/// Something for one life of a node.
#[derive(Clone, Debug)]
pub(crate) enum ForNode {
    /// An event as it is.
    Event(Event),
    /// The link of an adapter may have changed; what counts is how it is when the node hears it.
    Link { network: NetworkId },
    /// An operation on the node's own disk completes.
    Disk { io: IoId, file: FileName },
    /// A command reaches a resource host.
    Host { host: HostId, command: HostCommand },
    /// A resource host goes on with something.
    Later { host: HostId, later: Later },
}

/// The world.
#[derive(Clone, Debug)]
pub struct World<S: Service = Node> {
    plan: Plan,
    now: Timestamp,
    queue: Queue<Happening>,
    seats: Vec<Seat<S>>,
    networks: Networks,
    storage: Storage,
    /// The file on each cluster shared volume that nodes write in place, and the length of a block
    /// of its disk; all else on the disk is its file system.
    shared_files: BTreeMap<base::DiskId, (volume::SharedFile, u32)>,
    shares: Shares,
    files: Files,
    outside: Outside,
    scripts: Scripts,
    hosts_rng: Rng,
    standing: Standing,
    asked: BTreeMap<RequestId, Asked>,
    /// Who holds each disk and the witness share, as last seen.
    holders: BTreeMap<base::DiskId, Option<NodeId>>,
    share_holder: Option<NodeId>,
    /// What each running node last showed.
    pictures: Vec<Option<Picture>>,
    /// Nodes whose picture has to be taken.
    touched: NodeSet,
    /// Counts everything that could be seen.
    changes: u64,
    deliveries: u64,
    trace_polls: bool,
    assertions: bool,
    /// Whether datagrams travel as bytes.
    by_bytes: bool,
    /// Frames as they were sent, if they are recorded.
    tap: Option<Tap>,
    jury: Jury,
    /// When the checkers look even if nothing has changed.
    review_at: Timestamp,
    /// Running stops at each review, as if something had changed.
    stops_at_reviews: bool,
    /// When the steps of protocols happened, if that is recorded.
    event_times: Option<Vec<Timestamp>>,
    trace: Trace,
    log: Log,
    effects: Vec<Effect>,
    arrivals: Vec<Arrival>,
}

impl<S: Service> World<S> {
    /// The plan that the world was built from.
    #[must_use]
    pub fn plan(&self) -> &Plan {
        &self.plan
    }

    /// Virtual time since the world began.
    #[must_use]
    pub fn now(&self) -> Timestamp {
        self.now
    }

    /// What runs on a member's machine.
    #[must_use]
    pub fn life(&self, node: NodeId) -> Life {
        self.machine(node).map_or(Life::Off, MachineState::life)
    }

    /// What a member's machine tells of its cluster service; nothing while it is off.
    #[must_use]
    pub fn cluster_state(&self, node: NodeId) -> Option<NodeClusterState> {
        let seat = self
            .seats
            .get(node.index())
            .filter(|it| it.machine.powered)?;
        let is_configured = !seat.disk.content(FileName::Hive).is_empty();
        Some(match (seat.service.is_some(), is_configured) {
            (true, _) => NodeClusterState::Running,
            (false, true) => NodeClusterState::NotRunning,
            (false, false) => NodeClusterState::NotConfigured,
        })
    }

    /// Members whose cluster service runs on a machine that is not frozen.
    #[must_use]
    pub fn live(&self) -> NodeSet {
        self.those(|it| it.life() == Life::Running)
    }

    /// What a node last showed; nothing while its service does not run.
    #[must_use]
    pub fn picture(&self, node: NodeId) -> Option<&Picture> {
        self.pictures.get(node.index())?.as_ref()
    }

    /// The networks.
    #[must_use]
    pub fn networks(&self) -> &Networks {
        &self.networks
    }

    /// The shared disks.
    #[must_use]
    pub fn storage(&self) -> &Storage {
        &self.storage
    }

    /// The witness share, if the lab has one.
    #[must_use]
    pub fn share(&self) -> Option<&Share> {
        self.shares.get(self.plan.settings.witness_endpoint)
    }

    /// What resources have put into the world.
    #[must_use]
    pub fn outside(&self) -> &Outside {
        &self.outside
    }

    /// Whether what a resource stands for is broken where it runs on a node.
    #[must_use]
    pub fn is_broken(&self, node: NodeId, resource: base::ResourceId) -> bool {
        self.seats
            .get(node.index())
            .is_some_and(|seat| seat.hosts.is_broken(resource, &self.scripts))
    }

    /// The content of a file on a node's own disk.
    #[must_use]
    pub fn file(&self, node: NodeId, name: FileName) -> Vec<u8> {
        self.seats
            .get(node.index())
            .map(|seat| seat.disk.content(name))
            .unwrap_or_default()
    }

    /// Everything that nodes and the world have said.
    #[must_use]
    pub fn log(&self) -> &Log {
        &self.log
    }

    /// The trace so far.
    #[must_use]
    pub fn trace(&self) -> &Trace {
        &self.trace
    }

    /// Frames as they were sent; empty unless they are recorded.
    #[must_use]
    pub fn frames(&self) -> &[surroundings::tap::FrameSeen] {
        self.tap.as_ref().map_or(&[], |tap| tap.frames())
    }

    /// What the checkers have found.
    #[must_use]
    pub fn jury(&self) -> &Jury {
        &self.jury
    }

    /// Lets only those checkers judge that `keep` says yes to.
    pub fn keep_checkers(&mut self, keep: impl Fn(&str) -> bool) {
        self.jury.keep(keep);
    }

    /// Grows with everything that could be seen from outside.
    #[must_use]
    pub fn changes(&self) -> u64 {
        self.changes
    }

    /// How many datagrams have arrived.
    #[must_use]
    pub fn deliveries(&self) -> u64 {
        self.deliveries
    }

    /// An administrator asks a node. Without a live service there, no answer ever comes.
    pub fn ask(&mut self, node: NodeId, command: AdminCommand) -> RequestId {
        self.say(WorldEvent::Asked(node, command.clone()));
        self.plan.expect_changes(&command);
        self.call(node, command)
    }

    /// As [`Self::ask`], without a word in the log.
    pub fn call(&mut self, node: NodeId, command: AdminCommand) -> RequestId {
        let request = RequestId(self.asked.len() as u64 + 1);
        let asked = Asked {
            at: self.now,
            node,
            command: command.clone(),
            reply: None,
        };
        self.asked.insert(request, asked);
        let event = Event::Admin { request, command };
        self.send_to_node(node, ADMIN_DELAY, ForNode::Event(event));
        request
    }

    /// An administrator's request and what became of it.
    #[must_use]
    pub fn asked(&self, request: RequestId) -> Option<&Asked> {
        self.asked.get(&request)
    }
}

const ADMIN_DELAY: Duration = Duration::from_millis(1);
