//! Performs a node's effects (the actions that its logic requests): datagrams, disk and SCSI I/O,
//! commands to resource hosts, replies and log events.

use base::{DiskId, IoId, NodeId, NodeSet};
use bottom::share::{ShareOutcome, ShareRequest};
use lab_backend::checkers::Change;
use lab_backend::{Backend, machines};
use lab_environment::net::Load;
use lab_environment::share::{SHARE_DELAY, SHARE_TIMEOUT};
use lab_environment::volumes::is_shared;
use node::{Effect, Event, Frame};
use scsi::{Command, Outcome};

use super::held_io::HeldIo;
use super::{ForNode, Happening, World};
use crate::storage::{NO_PATH_AFTER, PATH_DELAY};

impl World {
    pub(super) fn perform(&mut self, node: NodeId, effect: Effect) {
        match effect {
            Effect::Send { network, to, frame } => self.send_frame(network, node, to, frame),
            Effect::Disk { io, request } => {
                let file = request.file();
                let server = &mut self.servers[node.index()];
                let at = server.disk.submit(self.now, io, request);
                self.send_to_node(node, at.since(self.now), ForNode::Disk { io, file });
            }
            Effect::Scsi { io, disk, command } => self.send_scsi(node, io, disk, Some(command)),
            Effect::ScsiReset { io, disk } => self.send_scsi(node, io, disk, None),
            // Simulated machines are configured without file systems.
            Effect::FileSystem { .. } => {}
            Effect::Share { io, request } => self.send_share(node, io, request),
            Effect::Host { host, command } => {
                let what = ForNode::Host { host, command };
                self.send_to_node(node, super::hosting::DISPATCH, what);
            }
            Effect::Reply { request, reply } => self.replied(node, request, reply),
            Effect::Notice(notice) => self.noticed(node, notice),
            Effect::Halt(reason) => machines::service_ended(self, node, Some(reason)),
        }
    }

    #[inline]
    pub(super) fn send_frame(
        &mut self,
        network: base::NetworkId,
        from: NodeId,
        to: NodeSet,
        frame: Frame,
    ) {
        if self.by_bytes || self.state.tap.is_some() {
            self.send_watched(network, from, to, &frame);
        } else if let Some(delay) = self.state.networks.clear_way(network, from, to) {
            let frames = Happening::Frames {
                network,
                from,
                to,
                frame,
            };
            self.queue
                .push_lane(usize::from(network.0), self.now + delay, frames);
        } else {
            self.route_frame(network, from, to, &frame);
        }
    }

    pub(super) fn route_frame(
        &mut self,
        network: base::NetworkId,
        from: NodeId,
        to: NodeSet,
        frame: &Frame,
    ) {
        let mut arrivals = std::mem::take(&mut self.arrivals);
        let load = Load {
            at: self.now,
            bytes: 0,
        };
        self.state
            .networks
            .route(network, (from, to), load, &mut arrivals);
        // Drop damaged frames, as the receiver's integrity check would.
        arrivals.retain(|arrival| arrival.way.damage.is_none());
        for arrival in arrivals.drain(..) {
            let frames = Happening::Frames {
                network: arrival.network,
                from,
                to: arrival.to,
                frame: frame.clone(),
            };
            let at = self.now + arrival.way.after;
            self.queue.push_lane(usize::from(network.0), at, frames);
        }
        self.arrivals = arrivals;
    }

    fn send_scsi(&mut self, node: NodeId, io: IoId, disk: DiskId, command: Option<Command>) {
        // Have the node's state observed now: the node has given up the disk, but logs that only
        // when the disk answers.
        if let Some(Command::PersistentReserveOut(_) | Command::Release6) = command {
            self.touched.insert(node);
        }
        // A new owner's first command may be sent before the direction of replication has turned,
        // so a lock counts only when the command arrives.
        if !self.has_path(node, disk) && !self.disk_paths.is_locked(node, disk) {
            return self.scsi_without_path(node, disk, io);
        }
        let incarnation = self.state.machines[node.index()].incarnation;
        let is_stuck = matches!(command, Some(Command::Read { .. } | Command::Write { .. }))
            && self.is_stuck(node, disk);
        let command = command.map(Box::new);
        let arrival = Happening::Scsi {
            node,
            incarnation,
            io,
            disk,
            command,
        };
        match is_stuck {
            true => self.stuck_io.push(arrival),
            false => self.queue.push(self.now + PATH_DELAY, arrival),
        }
    }

    /// Sends the reads and writes that have stopped being stuck, and drops those of ended services.
    pub(super) fn release_stuck_io(&mut self) {
        for held in std::mem::take(&mut self.stuck_io) {
            match held {
                Happening::Scsi {
                    node, incarnation, ..
                } if self.state.machines[node.index()].incarnation != incarnation => {}
                Happening::Scsi { node, disk, .. } if self.is_stuck(node, disk) => {
                    self.stuck_io.push(held);
                }
                _ => self.queue.push(self.now + PATH_DELAY, held),
            }
        }
    }

    fn has_path(&self, node: NodeId, disk: DiskId) -> bool {
        self.disk_paths.reaches(node, disk, &self.networks) && !self.io_holds.has(node, disk)
    }

    /// Holds or fails a command that cannot be sent.
    fn scsi_without_path(&mut self, node: NodeId, disk: DiskId, io: IoId) {
        if self.io_holds.has(node, disk) {
            let incarnation = self.state.machines[node.index()].incarnation;
            return self
                .held_io
                .push((node, disk, HeldIo::Command { incarnation, io }));
        }
        let outcome = Outcome::PathLost;
        let event = Event::Scsi { io, outcome };
        self.send_to_node(node, NO_PATH_AFTER, ForNode::Event(event));
    }

    /// Executes a command that has reached the array, even if its sender's process has ended. If
    /// the sender has lost power, its session is gone and the command is dropped.
    pub(super) fn scsi_arrives(
        &mut self,
        node: NodeId,
        incarnation: u32,
        io: IoId,
        disk: DiskId,
        command: Option<&Command>,
    ) {
        let machine = &self.state.machines[node.index()];
        let current = machine.incarnation;
        let powered = machine.powered;
        if !powered {
            return;
        }
        if !self.has_path(node, disk) {
            if current == incarnation {
                self.scsi_without_path(node, disk, io);
            }
            return;
        }
        let executed = self
            .storage
            .execute(&self.state.disk_paths, node, disk, command);
        if matches!(executed.outcome, Outcome::Good(_)) {
            self.file_system_written(node, disk, command);
        }
        if let Some(holder) = executed.holder {
            self.holder_seen(disk, holder);
        }
        // The last command of an ended service must not leave a session behind.
        if self.servers[node.index()].service.is_none() {
            self.end_sessions(node);
        }
        if current != incarnation {
            return;
        }
        let outcome = executed.outcome;
        let event = Event::Scsi { io, outcome };
        self.send_to_node(node, executed.after + PATH_DELAY, ForNode::Event(event));
    }

    /// Notifies the invariant checkers of a write to the file system metadata of a cluster shared
    /// volume: to any page outside the one file that all nodes may write in place.
    fn file_system_written(&mut self, node: NodeId, disk: DiskId, command: Option<&Command>) {
        let (Some((file, block_bytes)), Some(Command::Write { lba, .. })) =
            (self.shared_files.get(&disk), command)
        else {
            return;
        };
        let page = lba * u64::from(*block_bytes) / u64::from(volume::PAGE_BYTES);
        if !file.has(page) && is_shared(&self.state.plan, disk) {
            let holder = self.storage.holder(disk);
            let change = Change::FileSystemWritten { disk, node, holder };
            self.check(&change);
        }
    }

    fn send_share(&mut self, node: NodeId, io: IoId, request: ShareRequest) {
        let incarnation = self.state.machines[node.index()].incarnation;
        let arrival = Happening::Share {
            node,
            incarnation,
            io,
            request,
        };
        self.queue.push(self.now + SHARE_DELAY, arrival);
    }

    pub(super) fn share_arrives(
        &mut self,
        node: NodeId,
        incarnation: u32,
        io: IoId,
        request: ShareRequest,
    ) {
        let machine = &self.state.machines[node.index()];
        if machine.incarnation != incarnation || !machine.powered {
            return;
        }
        let (outcome, after) =
            match self
                .state
                .shares
                .serve(self.now, node, request, &self.state.networks)
            {
                Some((outcome, latency)) => (outcome, SHARE_DELAY + latency),
                None => (ShareOutcome::Unreachable, SHARE_TIMEOUT),
            };
        let event = Event::Share { io, outcome };
        self.send_to_node(node, after, ForNode::Event(event));
        self.share_seen();
    }
}
