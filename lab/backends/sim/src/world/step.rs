//! The simulator's event loop, with its fast path for datagrams.

use std::time::Duration;

use base::{NetworkId, NodeId, NodeSet, Now, Timestamp};
use bottom::netft::Routine;
use bottom::txlog::DiskOutcome;
use lab_backend::checkers::Change;
use lab_backend::{Backend, Stop, machines};
use node::{Event, Frame, Node};

use super::server::FRAMES_HELD_MAX;
use super::{ForNode, Happening, World};

/// The interval at which the checkers run even if nothing has changed.
const REVIEW_EVERY: Duration = Duration::from_secs(10);

impl World {
    /// Runs until an observable change, at most to `limit`.
    pub(super) fn run(&mut self, limit: Timestamp) -> Stop {
        let before = self.state.changes;
        lab_backend::update_products(self);
        if self.state.changes != before {
            return Stop::Changed;
        }
        while let Some((at, what)) = self.queue.pop_until(limit) {
            self.now = at;
            if let Some(times) = self.event_times.as_mut().filter(|_| what.is_of_protocol()) {
                times.push(at);
            }
            self.dispatch(what);
            let is_review = at >= self.review_at;
            if is_review {
                self.review_at = at + REVIEW_EVERY;
                self.check(&Change::Time);
            }
            // `touched` has the nodes whose snapshots must be taken again.
            if !self.touched.is_empty() || self.state.outside.has_changes() {
                self.observe();
            }
            lab_backend::update_products(self);
            if self.state.changes != before || (is_review && self.stops_at_reviews) {
                return Stop::Changed;
            }
        }
        self.now = self.now.max(limit);
        Stop::Time
    }

    /// Makes [`Backend::run_to_change`] also return every ten seconds in which nothing changes, so
    /// that an idle run can be ended from outside.
    pub fn stop_while_idle(&mut self) {
        self.stops_at_reviews = true;
    }

    /// Begins to record the time of every message other than a heartbeat and of every operation on
    /// a disk or share. Frames that travel as bytes are left out.
    pub(crate) fn record_event_times(&mut self) {
        self.event_times = Some(Vec::new());
    }

    /// Returns the times that [`Self::record_event_times`] has recorded, in order.
    pub(crate) fn event_times(&self) -> &[Timestamp] {
        self.event_times.as_deref().unwrap_or_default()
    }

    /// Runs to `limit`.
    pub fn run_to(&mut self, limit: Timestamp) {
        while self.run_to_change(limit) == Stop::Changed {}
    }

    /// Runs until `done` holds, testing it after every change; returns whether it did before
    /// `limit`.
    pub fn run_until(&mut self, limit: Timestamp, mut done: impl FnMut(&Self) -> bool) -> bool {
        loop {
            if done(self) {
                return true;
            }
            if self.run_to_change(limit) == Stop::Time {
                return done(self);
            }
        }
    }

    fn dispatch(&mut self, what: Happening) {
        match what {
            Happening::Frames {
                network,
                from,
                to,
                frame,
            } => self.deliver(network, from, to, frame),
            Happening::Bytes { network, to, bytes } => self.deliver_bytes(network, to, bytes),
            Happening::Wake { node, generation } => self.wake(node, generation),
            Happening::Node {
                node,
                incarnation,
                what,
            } => self.happen_at(node, incarnation, what),
            Happening::Scsi {
                node,
                incarnation,
                io,
                disk,
                command,
            } => self.scsi_arrives(node, incarnation, io, disk, command.as_deref()),
            Happening::Share {
                node,
                incarnation,
                io,
                request,
            } => self.share_arrives(node, incarnation, io, request),
            Happening::Due { node, what } => machines::on_due(self, node, what),
            Happening::WriteBack { node, share } => self.write_back(node, share),
            Happening::SetClocks => self.set_clocks(),
        }
    }

    /// Holds a frame back while its receiver's machine is frozen or its service hangs. If only the
    /// service hangs, the machine's network driver may answer the frame instead.
    pub(super) fn hold_frame(
        &mut self,
        network: NetworkId,
        from: NodeId,
        node: NodeId,
        frame: &Frame,
    ) {
        let drivers = self.drivers_of_hung(node);
        let reply =
            drivers.and_then(|(it, now)| it.answer_while_hung(now.mono, network, from, frame));
        let server = &mut self.servers[node.index()];
        if let Some(reply) = reply {
            self.send_frame(network, node, NodeSet::one(from), reply);
        } else if server.frames_held < FRAMES_HELD_MAX {
            server.frames_held += 1;
            let to = NodeSet::one(node);
            let frame = frame.clone();
            server.held.push(Happening::Frames {
                network,
                from,
                to,
                frame,
            });
        }
    }

    /// Returns the drivers of a node whose service hangs, with the node's current time.
    fn drivers_of_hung(&mut self, node: NodeId) -> Option<(&mut Node, Now)> {
        self.state.machines.get(node.index()).filter(|it| it.hung)?;
        let server = &mut self.servers[node.index()];
        Some((
            server.service.as_mut()?.drivers()?,
            server.clock.read(self.now),
        ))
    }

    fn deliver(&mut self, network: NetworkId, from: NodeId, to: NodeSet, frame: Frame) {
        self.deliveries += u64::from(to.len());
        let is_segment = matches!(frame, Frame::Segment(_));
        for node in to.iter() {
            let Some(server) = self.servers.get_mut(node.index()) else {
                continue;
            };
            if self.state.machines[node.index()].frozen {
                self.hold_frame(network, from, node, &frame);
                continue;
            }
            let Some(service) = &mut server.service else {
                continue;
            };
            if let Frame::Heartbeat(heartbeat) = frame
                && let Some(done) =
                    service.routine(server.clock.mono(self.now), network, from, heartbeat)
            {
                if let Routine::Reply(reply) = done {
                    self.send_frame(network, node, NodeSet::one(from), Frame::Heartbeat(reply));
                }
                continue;
            }
            let event = Event::Frame {
                network,
                from,
                frame: frame.clone(),
            };
            service.handle(server.clock.read(self.now), event);
            if is_segment {
                self.touched.insert(node);
            }
            self.settle(node);
        }
    }

    fn wake(&mut self, node: NodeId, generation: u32) {
        let now = self.now;
        let Some(server) = self.servers.get_mut(node.index()) else {
            return;
        };
        // The wake-up was replaced by an earlier one, or its service has ended.
        if generation != server.wake_generation {
            return;
        }
        server.wake_at = Timestamp::NEVER;
        if self.state.machines[node.index()].frozen {
            if let Some((drivers, now)) = self.drivers_of_hung(node) {
                drivers.advance_while_hung(now);
                self.settle(node);
            }
            return;
        }
        let Some(service) = &mut server.service else {
            return;
        };
        let mine = server.clock.read(now);
        if service.deadline().is_some_and(|due| due <= mine.mono) {
            service.advance(mine);
            self.settle(node);
        } else {
            self.arm(node);
        }
    }

    /// Delivers an event to one incarnation (run) of a node's cluster service; for a frozen machine
    /// the event is held until later.
    fn happen_at(&mut self, node: NodeId, incarnation: u32, what: Box<ForNode>) {
        let Some(server) = self.servers.get_mut(node.index()) else {
            return;
        };
        if self.state.machines[node.index()].incarnation != incarnation {
            return;
        }
        if self.state.machines[node.index()].frozen {
            return self.hold(node, incarnation, *what);
        }
        // Health checks and disk arbitration are frequent and log any change themselves, so no
        // snapshot of the node is taken after them.
        let routine = matches!(
            *what,
            ForNode::Event(Event::Scsi { .. }) | ForNode::Host { .. } | ForNode::Later { .. }
        );
        if !routine {
            self.touched.insert(node);
        }
        match *what {
            ForNode::Event(event) => self.give_event(node, event),
            ForNode::Link { network } => self.tell_link(node, network),
            ForNode::Faults => {
                let faults = server.faults.clone();
                self.give_event(node, Event::Faults(faults));
            }
            ForNode::Disk { io, file } => {
                if let Some(outcome) = server.disk.complete(file, io) {
                    if outcome == DiskOutcome::Failed {
                        self.check(&Change::LocalDiskFailed { node });
                    }
                    self.give_event(node, Event::Disk { io, outcome });
                }
            }
            ForNode::Host { host, command } => self.host_command(node, host, command),
            ForNode::Later { host, later } => self.host_later(node, host, later),
        }
    }

    /// Holds an event for a frozen machine or a hung service, unless a driver handles it.
    fn hold(&mut self, node: NodeId, incarnation: u32, what: ForNode) {
        let waiting = match (what, self.drivers_of_hung(node)) {
            (ForNode::Event(event), Some((drivers, now))) => {
                drivers.handle_while_hung(now, event).map(ForNode::Event)
            }
            (what, _) => Some(what),
        };
        match waiting.map(Box::new) {
            Some(what) => self.servers[node.index()].held.push(Happening::Node {
                node,
                incarnation,
                what,
            }),
            None => self.settle(node),
        }
    }

    /// Delivers an event to a node and performs its effects.
    pub(super) fn give_event(&mut self, node: NodeId, event: Event) {
        let now = self.now;
        let Some(server) = self.servers.get_mut(node.index()) else {
            return;
        };
        let Some(service) = &mut server.service else {
            return;
        };
        service.handle(server.clock.read(now), event);
        self.settle(node);
    }

    /// Drains and performs the effects of a node, and schedules its wake-up.
    pub(super) fn settle(&mut self, node: NodeId) {
        let server = &mut self.servers[node.index()];
        let Some(service) = &mut server.service else {
            return;
        };
        let incarnation = self.state.machines[node.index()].incarnation;
        let mut effects = std::mem::take(&mut self.effects);
        service.drain(&mut effects);
        let shown = self.state.snapshots[node.index()]
            .as_ref()
            .map(|it| it.quorum);
        if shown.is_some() && service.quorum().is_some_and(|now| Some(now) != shown) {
            self.touched.insert(node);
        }
        for effect in effects.drain(..) {
            if self.state.machines[node.index()].incarnation == incarnation {
                self.perform(node, effect);
            }
        }
        self.effects = effects;
        self.arm(node);
    }

    /// Schedules the node's next wake-up no later than its deadline. An early wake-up finds nothing
    /// due and reschedules itself, which is cheaper than replacing the queued wake-up whenever the
    /// deadline moves later.
    pub(super) fn arm(&mut self, node: NodeId) {
        let while_hung = self
            .drivers_of_hung(node)
            .map(|(it, _)| it.deadline_while_hung());
        let server = &mut self.servers[node.index()];
        let Some(due) = while_hung.unwrap_or_else(|| server.service.as_ref()?.deadline()) else {
            return;
        };
        let at = server.clock.world_time(due).max(self.now);
        if at < server.wake_at {
            server.wake_at = at;
            server.wake_generation = server.wake_generation.wrapping_add(1);
            let generation = server.wake_generation;
            self.queue.push(at, Happening::Wake { node, generation });
        }
    }

    /// Queues an event for the current incarnation of a node.
    pub(super) fn send_to_node(&mut self, node: NodeId, after: Duration, what: ForNode) {
        let Some(incarnation) = self.machine(node).map(|machine| machine.incarnation) else {
            return;
        };
        // A host reads its commands from one stream, so Terminate never overtakes Online.
        let is_ordered = matches!(what, ForNode::Host { .. });
        // A request that only waits for an operation must not change the order of other events.
        let is_passive = matches!(
            what,
            ForNode::Event(Event::Admin {
                command: top::api::AdminCommand::AwaitTask { .. },
                ..
            })
        );
        let at = self.now + after;
        let what = Box::new(what);
        let happening = Happening::Node {
            node,
            incarnation,
            what,
        };
        match is_ordered {
            _ if is_passive => self.queue.push_passive(at, happening),
            true => self.queue.push_in_order(at, happening),
            false => self.queue.push(at, happening),
        }
    }
}
