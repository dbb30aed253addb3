//! The router, which delivers each manager's outputs in FIFO order.
//!
//! `up` routes reports to higher tiers, and `down` routes requests to lower tiers and the I/O
//! layer. Each output has exactly one match arm. An arm makes no decision: it updates the managers'
//! shared state (the facts) and calls one or more managers.

mod connect;
mod departure;
mod down;
mod standing;
mod up;
mod witness;

use base::limits::HOPS_MAX;
use base::{HostId, NetworkId, NodeId, NodeSet};
use bottom::{clusdisk, csvfs, netft, partmgr, security, share, txlog};
use middle::{database, gum, host, membership, messaging, object, quorum, resilience, topology};
use top::rcm::HostReport;
use top::{checkpoint, eventlog, rcm};

use crate::{Effect, Event, Frame, Node, Payload};

/// Calls a manager of the bottom tier: `handle` with an input, or `expire`.
macro_rules! bottom {
    ($node:ident, $slot:ident, $call:ident $(, $input:expr)?) => {{
        let mut cx = bottom::Context {
            now: $node.now,
            me: $node.middle.me,
            facts: &$node.bottom,
            rng: &mut $node.rng,
        };
        crate::route::call!($node, cx, $slot, $call $(, $input)?);
    }};
}

/// Calls a manager of the middle tier.
macro_rules! middle {
    ($node:ident, $slot:ident, $call:ident $(, $input:expr)?) => {{
        let mut cx = middle::Context {
            now: $node.now,
            bottom: &$node.bottom,
            facts: &$node.middle,
            rng: &mut $node.rng,
        };
        crate::route::call!($node, cx, $slot, $call $(, $input)?);
    }};
}

/// Calls a manager of the top tier.
macro_rules! top {
    ($node:ident, $slot:ident, $call:ident $(, $input:expr)?) => {{
        let mut cx = top::Context {
            now: $node.now,
            me: $node.middle.me,
            bottom: &$node.bottom,
            middle: &$node.middle,
            rng: &mut $node.rng,
        };
        crate::route::call!($node, cx, $slot, $call $(, $input)?);
    }};
}

/// The largest number of groups for which invariants are checked. The checks read every group after
/// every call, which takes quadratic time.
pub(crate) const ASSERTED_GROUPS_MAX: usize = 256;

/// Calls one manager, checks its invariants if assertions are on, and queues its outputs.
macro_rules! call {
    ($node:ident, $cx:ident, $slot:ident, $call:ident $(, $input:expr)?) => {
        base::Manager::$call(&mut $node.$slot.manager, &mut $cx, $($input,)? &mut $node.$slot.out);
        if $node.asserts && $node.middle.objects.groups.len() <= crate::route::ASSERTED_GROUPS_MAX {
            base::Manager::check(&$node.$slot.manager, &$cx);
        }
        $node.hops.extend($node.$slot.out.drain().map(crate::route::Hop::from));
    };
}

pub(crate) use {bottom, call, middle, top};

macro_rules! hops {
    ($($variant:ident($output:ty)),* $(,)?) => {
        /// A queued output of one manager.
        #[derive(Clone, Debug)]
        pub(crate) enum Hop {
            $($variant($output),)*
        }

        $(
            impl From<$output> for Hop {
                fn from(output: $output) -> Self {
                    Self::$variant(output)
                }
            }
        )*
    };
}

hops!(
    Netft(netft::Output),
    Security(security::Output),
    Host(host::Output),
    Clusdisk(clusdisk::Output),
    Partmgr(partmgr::Output),
    Csvfs(csvfs::Output),
    Share(share::Output),
    Txlog(txlog::Output),
    Membership(membership::Output),
    Messaging(messaging::Output<Payload>),
    Gum(gum::Output),
    Database(database::Output),
    Object(object::Output),
    Quorum(quorum::Output),
    Witness(middle::witness::Output),
    Resilience(resilience::Output),
    Topology(topology::Output),
    Rcm(rcm::Output),
    Checkpoint(checkpoint::Output),
    EventLog(eventlog::Output),
);

/// The route over which a frame has come.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Arrival {
    network: NetworkId,
    from: NodeId,
}

impl Node {
    /// Drops the queued messages of the global update manager (gum). They belong to the previous
    /// view (membership), and the new view reuses their update numbers.
    pub(crate) fn void_updates(&mut self) {
        let void = |hop: &Hop| matches!(hop, Hop::Gum(gum::Output::Send { .. }));
        self.hops.retain(|hop| !void(hop));
    }

    /// Opens the cluster database, whose content starts the other managers.
    pub(crate) fn start(&mut self) {
        middle!(self, database, handle, database::Input::Start);
    }

    /// Dispatches an event to its manager.
    pub(crate) fn take(&mut self, event: Event) {
        match event {
            Event::Frame {
                network,
                from,
                frame,
            } => self.frame(network, from, frame),
            Event::Disk { io, outcome } => {
                bottom!(self, txlog, handle, txlog::Input::DiskDone { io, outcome });
            }
            Event::Scsi { io, outcome } => {
                bottom!(
                    self,
                    clusdisk,
                    handle,
                    clusdisk::Input::Done { io, outcome }
                );
            }
            Event::FileSystem { disk, io, ok } => {
                let input = clusdisk::Input::FileSystemDone { disk, io, ok };
                bottom!(self, clusdisk, handle, input);
            }
            Event::Share { io, outcome } => {
                bottom!(self, share, handle, share::Input::Done { io, outcome });
            }
            Event::Interface { network, up } => self.interface(network, up),
            Event::OutsideHosts { network, silent } => self.outside_hosts(network, silent),
            Event::Host { host, report } => self.host_report(host, report),
            Event::Admin { request, command } => {
                top!(self, rcm, handle, rcm::Input::Command { request, command });
            }
            Event::Faults(scripts) => top!(self, rcm, handle, rcm::Input::Faults(scripts)),
            Event::Stop => self.stop(),
            Event::Vacate => self.vacate(),
        }
    }

    fn host_report(&mut self, host: HostId, report: HostReport) {
        match report {
            HostReport::Restored { .. } | HostReport::Saved { .. } => {
                top!(
                    self,
                    checkpoint,
                    handle,
                    checkpoint::Input::Host { host, report }
                );
            }
            report => top!(self, rcm, handle, rcm::Input::Host { host, report }),
        }
    }

    fn frame(&mut self, network: NetworkId, from: NodeId, frame: Frame) {
        if !frame.is_open() && !self.bottom.secured.contains(from) {
            return;
        }
        self.arrival = Some(Arrival { network, from });
        match frame {
            Frame::Heartbeat(heartbeat) => self.heartbeat(network, from, heartbeat),
            Frame::Host(message) => {
                let message = (*message).clone();
                let input = host::Input::Message {
                    network,
                    from,
                    message,
                };
                middle!(self, host, handle, input);
            }
            Frame::Security(message) => {
                let message = (*message).clone();
                let input = security::Input::Message { from, message };
                bottom!(self, security, handle, input);
            }
            Frame::Membership(message) => {
                let message = (*message).clone();
                middle!(
                    self,
                    membership,
                    handle,
                    membership::Input::Message { from, message }
                );
            }
            Frame::Segment(segment) => {
                middle!(
                    self,
                    messaging,
                    handle,
                    messaging::Input::Segment { from, segment }
                );
            }
        }
    }

    /// Processes a heartbeat. Replies become effects directly; only state changes are routed.
    pub(crate) fn heartbeat(
        &mut self,
        network: NetworkId,
        from: NodeId,
        heartbeat: netft::Heartbeat,
    ) {
        let input = netft::Input::Heartbeat {
            network,
            from,
            heartbeat,
        };
        let mut cx = bottom::Context {
            now: self.now,
            me: self.middle.me,
            facts: &self.bottom,
            rng: &mut self.rng,
        };
        base::Manager::handle(&mut self.netft.manager, &mut cx, input, &mut self.netft.out);
        for output in self.netft.out.drain() {
            match output {
                netft::Output::Send {
                    network,
                    to,
                    heartbeat,
                } => {
                    let frame = Frame::Heartbeat(heartbeat);
                    self.effects.push(Effect::Send { network, to, frame });
                }
                other => self.hops.push_back(Hop::Netft(other)),
            }
        }
    }

    /// Routes outputs until the queue is empty.
    pub(crate) fn route(&mut self) {
        for _ in 0..HOPS_MAX {
            let Some(hop) = self.hops.pop_front() else {
                self.arrival = None;
                return;
            };
            match hop {
                Hop::Netft(output) => self.carry_netft(output),
                Hop::Security(output) => self.carry_security(output),
                Hop::Host(output) => self.carry_host(output),
                Hop::Clusdisk(output) => self.carry_clusdisk(output),
                Hop::Partmgr(output) => self.carry_partmgr(output),
                Hop::Csvfs(output) => self.carry_csvfs(output),
                Hop::Share(output) => self.carry_share(output),
                Hop::Txlog(output) => self.carry_txlog(output),
                Hop::Membership(output) => self.carry_membership(output),
                Hop::Messaging(output) => self.carry_messaging(output),
                Hop::Gum(output) => self.carry_gum(output),
                Hop::Database(output) => self.carry_database(output),
                Hop::Object(output) => self.carry_object(output),
                Hop::Quorum(output) => self.carry_quorum(output),
                Hop::Witness(output) => self.carry_witness(output),
                Hop::Resilience(output) => self.carry_resilience(output),
                Hop::Topology(output) => self.carry_topology(output),
                Hop::Rcm(output) => self.carry_rcm(output),
                Hop::Checkpoint(output) => self.carry_checkpoint(output),
                Hop::EventLog(output) => self.carry_eventlog(output),
            }
        }
        unreachable!("the router did not settle: managers talk in a circle");
    }

    /// Sends a frame to each node in `to` over all of its routes. Membership messages must arrive
    /// even if a failed route is still considered up.
    ///
    /// The receiver thus gets a copy on each network, and may answer each. Only the answer to the
    /// copy on the best route takes all routes again, and the others go back the way they came.
    /// Otherwise each exchange would multiply the frames by the number of networks.
    pub(crate) fn send_everywhere(&mut self, to: NodeSet, frame: &Frame) {
        if let Some(Arrival { network, from }) = self.arrival
            && to == NodeSet::one(from)
            && let Some(best) = self.netft.manager.best_route(from)
            && best != network
        {
            let frame = frame.clone();
            return self.effects.push(Effect::Send { network, to, frame });
        }
        for (network, peers) in self.netft.manager.routes() {
            let to = to.intersection(peers);
            if !to.is_empty() {
                let frame = frame.clone();
                self.effects.push(Effect::Send { network, to, frame });
            }
        }
    }

    /// Sends a frame to a node that has no route, over the network on which it was last heard.
    pub(crate) fn send_unrouted(&mut self, to: NodeId, frame: Frame) {
        if let Some(network) = self.host.manager.path(to) {
            let to = NodeSet::one(to);
            self.effects.push(Effect::Send { network, to, frame });
        }
    }

    /// Sends a frame to each node in `to` over its best route, with one effect per network.
    pub(crate) fn send(&mut self, to: NodeSet, frame: &Frame) {
        let mut rest = to.without(self.middle.me);
        while let Some(first) = rest.first() {
            let Some(network) = self.netft.manager.best_route(first) else {
                rest.remove(first);
                continue;
            };
            let same = |node: &NodeId| self.netft.manager.best_route(*node) == Some(network);
            let together: NodeSet = rest.iter().filter(same).collect();
            rest = rest.difference(together);
            self.effects.push(Effect::Send {
                network,
                to: together,
                frame: frame.clone(),
            });
        }
    }
}
