//! The host manager, which opens and validates connections between nodes (HM-1 to HM-7).
//!
//! It connects to each new incarnation (run of the service) of a node, and checks the wire version,
//! release, cluster name and node name of incoming requests. A valid connection goes to the
//! security manager, then to the network driver netft, which reports it to membership. The node
//! with the lower number connects, so that two nodes never connect to each other at once; which
//! node does so in Windows is unsourced. A connection that is not secured within the handshake
//! timeout is dropped (event 1282).
//!
//! Sources: reference sections 6.1, 6.2 and 9 (port 3343; events 1070, 1546, 1547, 1570 and 1571).

mod messages;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::time::Duration;

use base::{
    ConnectionRefusal, Generation, Incarnation, Manager, NetworkId, NodeId, Notice, Outbox,
    ServiceEvent, Timestamp,
};
use bottom::security::Ends;

pub use messages::{Input, Message, Output};

use crate::Context;

/// The version of the emulator's wire format. Both ends must have the same.
pub const VERSION: u32 = 12;
/// The TCP port of connections and the UDP port of heartbeats.
pub const PORT: u16 = 3343;
/// The time after which the next heartbeat triggers a retry of an unanswered request.
const RETRY_AFTER: Duration = Duration::from_millis(900);

/// The state of the connection to one peer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Peer {
    /// The network on which the peer was last heard.
    network: NetworkId,
    /// The number of connection attempts between these incarnations.
    attempt: u64,
    /// The ends of those attempts.
    ends: Option<Ends>,
    /// The authenticated incarnation of the peer. A request is rejected as outdated only by
    /// comparison with this incarnation, because unauthenticated ones may be forged.
    secured: Option<Incarnation>,
    state: State,
}

/// The progress of a handshake.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum State {
    /// No handshake is running.
    Idle,
    /// Waiting for the security manager's result.
    ExpectSecured {
        /// The handshake's deadline.
        until: Timestamp,
        /// The time of the last request.
        asked: Timestamp,
    },
}

/// The manager's state.
#[derive(Clone, Debug, Default)]
pub struct Host {
    peers: BTreeMap<NodeId, Peer>,
    /// Whether this incarnation has logged that the cluster does not know this node.
    disowned: bool,
    /// The earliest handshake deadline. It is cached because every heartbeat reads it.
    due: Option<Timestamp>,
    /// Whether this incarnation has logged that its join was refused.
    told: bool,
    /// Refusals that were logged: requests are repeated every second, and one notice is enough.
    refusals: BTreeMap<NodeId, (Incarnation, ConnectionRefusal)>,
}

impl Host {
    /// Returns the network on which `peer` was last heard.
    #[must_use]
    pub fn path(&self, peer: NodeId) -> Option<NetworkId> {
        self.peers.get(&peer).map(|it| it.network)
    }

    fn arm(&mut self) {
        let waiting = self.peers.values().filter_map(|peer| match peer.state {
            State::ExpectSecured { until, .. } => Some(until),
            State::Idle => None,
        });
        self.due = waiting.min();
    }

    fn peer(&mut self, peer: NodeId, network: NetworkId) -> &mut Peer {
        let known = self.peers.entry(peer).or_insert(Peer {
            network,
            attempt: 0,
            ends: None,
            secured: None,
            state: State::Idle,
        });
        known.network = network;
        known
    }

    fn stranger(
        &mut self,
        cx: &Context<'_>,
        network: NetworkId,
        node: NodeId,
        incarnation: Incarnation,
        out: &mut Outbox<Output>,
    ) {
        let me = cx.facts.me;
        let ends = Ends {
            connector: (me, cx.facts.incarnation),
            acceptor: (node, incarnation),
        };
        let send = |message| Output::Send {
            network,
            to: node,
            message,
        };
        if !cx.facts.knows(node) {
            return out.push(send(unknown(cx, ends)));
        }
        if node < me {
            return;
        }
        let now = cx.now.mono;
        let peer = self.peer(node, network);
        let until = match peer.state {
            State::ExpectSecured { until, asked } if peer.ends == Some(ends) => {
                if now.since(asked) < RETRY_AFTER {
                    return;
                }
                until
            }
            _ => now + timeout(cx),
        };
        if peer.ends != Some(ends) {
            (peer.ends, peer.attempt) = (Some(ends), 0);
        }
        peer.attempt += 1;
        peer.state = State::ExpectSecured { until, asked: now };
        let attempt = peer.attempt;
        out.push(Output::Notice(Notice::ConnectionTried {
            peer: node,
            network,
            attempt,
        }));
        out.push(Output::Secure { ends });
        out.push(send(connect(cx, ends, attempt)));
    }

    fn message(
        &mut self,
        cx: &Context<'_>,
        network: NetworkId,
        from: NodeId,
        message: Message,
        out: &mut Outbox<Output>,
    ) {
        match message {
            Message::Connect {
                version,
                release,
                level,
                active,
                cluster,
                name,
                ends,
                attempt,
            } => {
                let unfit = match version == VERSION && may_meet(cx, release, level) {
                    true => stranger_by_name(cx, from, &cluster, &name),
                    false if active || cx.facts.active => Some(ConnectionRefusal::Version),
                    false => Some(ConnectionRefusal::FormingVersion),
                };
                let added = !cx.facts.active && !cx.facts.knows(from);
                if added && unfit == Some(ConnectionRefusal::NodeName) {
                    let message = Message::Unknown;
                    out.push(Output::Send {
                        network,
                        to: from,
                        message,
                    });
                } else if let Some(reason) = unfit {
                    self.refuse(network, from, ends, reason, out);
                } else {
                    self.accept(cx, network, from, ends, attempt, out);
                }
            }
            Message::NoMember { ends, tag, proof } => {
                let is_proven = cx.facts.settings.secret.has_signed(&(ends, tag), &proof);
                if self.disowned(cx, ends, out) && is_proven && tag > cx.facts.tag {
                    out.push(Output::Evicted);
                }
            }
            Message::Unknown => Self::introduce(cx, network, from, out),
            Message::Introduction { cluster, node } => {
                let fits = cluster == cx.facts.settings.cluster_name;
                if fits && !cx.facts.active && !cx.facts.knows(from) {
                    out.push(Output::Introduced {
                        node: from,
                        settings: node,
                    });
                }
            }
            Message::Refused { ends, reason } => self.was_refused(cx, from, ends, reason, out),
        }
    }

    /// Handles a peer's refusal of this node's request.
    fn was_refused(
        &mut self,
        cx: &Context<'_>,
        from: NodeId,
        ends: Ends,
        reason: ConnectionRefusal,
        out: &mut Outbox<Output>,
    ) {
        if reason == ConnectionRefusal::NodeName {
            self.disowned(cx, ends, out);
        }
        let known = self.peers.get_mut(&from);
        if let Some(peer) = known.filter(|peer| peer.ends == Some(ends)) {
            peer.state = State::Idle;
            out.push(Output::Abandon { peer: from });
            self.say_refused((from, ends.acceptor.1), reason, out);
            if !cx.facts.active && !std::mem::replace(&mut self.told, true) {
                let event = ServiceEvent::JoinFailed;
                out.push(Output::Notice(Notice::OfService { event }));
            }
        }
    }

    /// Sends a peer this node's own entry from its replica of the cluster database.
    fn introduce(cx: &Context<'_>, network: NetworkId, to: NodeId, out: &mut Outbox<Output>) {
        let settings = &cx.facts.settings;
        if let Some(node) = settings.nodes.get(&cx.facts.me) {
            let message = Message::Introduction {
                cluster: settings.cluster_name.clone(),
                node: node.clone(),
            };
            out.push(Output::Send {
                network,
                to,
                message,
            });
        }
    }

    /// Logs a refused connection, once per incarnation of the peer and reason.
    fn say_refused(
        &mut self,
        (peer, incarnation): (NodeId, Incarnation),
        reason: ConnectionRefusal,
        out: &mut Outbox<Output>,
    ) {
        if self.refusals.insert(peer, (incarnation, reason)) != Some((incarnation, reason)) {
            out.push(refused(peer, reason));
        }
    }

    /// Handles a member's reply that this node is unknown, because it was evicted or has another
    /// name. Returns whether the reply concerns this incarnation and this node is in no cluster.
    fn disowned(&mut self, cx: &Context<'_>, ends: Ends, out: &mut Outbox<Output>) -> bool {
        let me = (cx.facts.me, cx.facts.incarnation);
        let is_meant = (ends.connector == me || ends.acceptor == me) && !cx.facts.active;
        if is_meant && !std::mem::replace(&mut self.disowned, true) {
            out.push(Output::Notice(Notice::NotAMember));
        }
        is_meant
    }

    fn refuse(
        &mut self,
        network: NetworkId,
        from: NodeId,
        ends: Ends,
        reason: ConnectionRefusal,
        out: &mut Outbox<Output>,
    ) {
        self.say_refused((from, ends.connector.1), reason, out);
        let message = Message::Refused { ends, reason };
        let to = from;
        out.push(Output::Send {
            network,
            to,
            message,
        });
    }

    /// Passes a validated request on to the security manager.
    fn accept(
        &mut self,
        cx: &Context<'_>,
        network: NetworkId,
        from: NodeId,
        ends: Ends,
        attempt: u64,
        out: &mut Outbox<Output>,
    ) {
        let me = (cx.facts.me, cx.facts.incarnation);
        // Ignore a request for another incarnation of this node, or from the higher-numbered node.
        if ends.acceptor != me || ends.connector.0 != from || from >= me.0 {
            return;
        }
        let now = cx.now.mono;
        let peer = self.peer(from, network);
        let older = peer
            .secured
            .is_some_and(|incarnation| incarnation > ends.connector.1);
        if older || (peer.ends == Some(ends) && attempt <= peer.attempt) {
            return;
        }
        if peer.ends != Some(ends) {
            out.push(Output::Notice(Notice::ConnectionAccepted { peer: from }));
        }
        (peer.ends, peer.attempt) = (Some(ends), attempt);
        if peer.state == State::Idle {
            peer.state = State::ExpectSecured {
                until: now + timeout(cx),
                asked: now,
            };
        }
        out.push(Output::Secure { ends });
    }

    fn secured(&mut self, node: NodeId, incarnation: Incarnation, out: &mut Outbox<Output>) {
        if let Some(peer) = self.peers.get_mut(&node) {
            peer.state = State::Idle;
            peer.secured = Some(incarnation);
        }
        out.push(Output::Notice(Notice::ConnectionSecured { peer: node }));
        out.push(Output::Admit {
            peer: node,
            incarnation,
        });
    }
}

/// Returns the handshake timeout.
fn timeout(cx: &Context<'_>) -> Duration {
    cx.facts.settings.generation.defaults().handshake_timeout
}

fn refused(peer: NodeId, reason: ConnectionRefusal) -> Output {
    Output::Notice(Notice::ConnectionRefused { peer, reason })
}

/// Returns whether a node of `release` may share a cluster with this node. The higher of the two
/// known functional levels applies, because the level only rises and either node may have missed a
/// rise.
fn may_meet(cx: &Context<'_>, release: Generation, level: Generation) -> bool {
    let level = level.max(cx.facts.settings.generation);
    release.fits(level) && cx.facts.version.fits(level)
}

/// Returns the reason to refuse a request with a wrong cluster name or node name.
fn stranger_by_name(
    cx: &Context<'_>,
    from: NodeId,
    cluster: &str,
    name: &str,
) -> Option<ConnectionRefusal> {
    let settings = &cx.facts.settings;
    if cluster != settings.cluster_name {
        return Some(ConnectionRefusal::ClusterName);
    }
    let known = settings.nodes.get(&from);
    let known = known.or_else(|| cx.facts.introduced.get(&from));
    let fits = known.is_some_and(|node| node.name == name);
    (!fits).then_some(ConnectionRefusal::NodeName)
}

impl Manager for Host {
    type Context<'a> = Context<'a>;
    type Input = Input;
    type Output = Output;

    fn handle(&mut self, cx: &mut Context<'_>, input: Input, out: &mut Outbox<Output>) {
        match input {
            Input::Stranger {
                network,
                peer,
                incarnation,
            } => self.stranger(cx, network, peer, incarnation, out),
            Input::Message {
                network,
                from,
                message,
            } => self.message(cx, network, from, message, out),
            Input::Secured { peer, incarnation } => self.secured(peer, incarnation, out),
            Input::Unproven { peer, .. } => {
                out.push(refused(peer, ConnectionRefusal::Unproven));
            }
        }
        self.arm();
    }

    fn deadline(&self) -> Option<Timestamp> {
        self.due
    }

    fn expire(&mut self, cx: &mut Context<'_>, out: &mut Outbox<Output>) {
        let now = cx.now.mono;
        for (node, peer) in &mut self.peers {
            if matches!(peer.state, State::ExpectSecured { until, .. } if until <= now) {
                peer.state = State::Idle;
                out.push(Output::Abandon { peer: *node });
                out.push(Output::Notice(Notice::HandshakeTimedOut { peer: *node }));
            }
        }
        self.arm();
    }

    fn check(&self, cx: &Context<'_>) {
        assert!(
            !self.peers.contains_key(&cx.facts.me),
            "a connection with itself"
        );
    }
}

/// Returns the reply to a node that the replica does not know. Only an active member can be sure
/// that the node is evicted.
fn unknown(cx: &Context<'_>, ends: Ends) -> Message {
    if !cx.facts.active {
        return Message::Unknown;
    }
    let tag = cx.facts.tag;
    let proof = cx.facts.settings.secret.sign(&(ends, tag));
    Message::NoMember { ends, tag, proof }
}

fn connect(cx: &Context<'_>, ends: Ends, attempt: u64) -> Message {
    let settings = &cx.facts.settings;
    Message::Connect {
        version: VERSION,
        release: cx.facts.version,
        level: settings.generation,
        active: cx.facts.active,
        cluster: settings.cluster_name.clone(),
        name: settings.node_name(cx.facts.me),
        ends,
        attempt,
    }
}
