//! The host manager: who may connect (HM-1 to HM-7; port 3343, handshake time-out with
//! event 1282, events 1070, 1546, 1547, 1570 and 1571, reference sections 6.1, 6.2 and 9).
//!
//! Duty: open a connection to each incarnation of a node that turns up, validate those that others
//! open (frames, release, cluster name, node name), and hand what is sound to security, then to
//! netft, which hands it on to membership. Of two nodes the one with the lower number connects, so
//! that they never connect to each other at the same time (who does is unsourced). What is not
//! secured within the handshake time-out is dropped.
//!
//! Reads settings. Deliberately not done here: proofs and keys (security), sockets (shell), who
//! becomes a member (membership).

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

/// Version of the frames that this emulator speaks. Both ends must have the same.
pub const VERSION: u32 = 11;
/// The port that connections are opened to, TCP, and heartbeats are sent to, UDP.
pub const PORT: u16 = 3343;
/// A request that nobody answered is repeated with the next heartbeat after so long.
const RETRY_AFTER: Duration = Duration::from_millis(900);

/// What is known of a peer's connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Peer {
    /// Where it was last heard.
    network: NetworkId,
    /// How often this node has asked, or been asked, for a connection between these incarnations.
    attempt: u64,
    /// The ends of those attempts.
    ends: Option<Ends>,
    /// The incarnation that the connection is with. Only what was proven counts against another
    /// claim.
    secured: Option<Incarnation>,
    state: State,
}

/// What it waits for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum State {
    /// Nothing: no connection is being made.
    Idle,
    /// Security's output.
    ExpectSecured {
        /// When it has taken too long.
        until: Timestamp,
        /// When it was last asked for.
        asked: Timestamp,
    },
}

/// The manager's state.
#[derive(Clone, Debug, Default)]
pub struct Host {
    peers: BTreeMap<NodeId, Peer>,
    /// It was said in this incarnation that the cluster does not know this node.
    disowned: bool,
    /// When the first connection has taken too long; asked for with every heartbeat.
    due: Option<Timestamp>,
    /// It was said in this incarnation that another node refuses this one.
    told: bool,
    /// Refusals that were logged: requests are repeated every second, and one notice is enough.
    refusals: BTreeMap<NodeId, (Incarnation, ConnectionRefusal)>,
}

impl Host {
    /// The network on which `peer` was last heard.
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

    /// Another node will not be connected with this one.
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

    /// Says who this node is, as far as its replica knows that.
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

    /// Tells the event log that there is no connection with this incarnation of a peer, once for a
    /// reason.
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

    /// A member does not know this node, whichever end it is: it was evicted, or has another name.
    /// True if this incarnation was meant and is in no cluster.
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

    /// The raw connection is sound: on to security.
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
        // Another incarnation of this node was meant, or the wrong one of the two asks.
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

/// How long a connection may take to be secured.
fn timeout(cx: &Context<'_>) -> Duration {
    cx.facts.settings.generation.defaults().handshake_timeout
}

fn refused(peer: NodeId, reason: ConnectionRefusal) -> Output {
    Output::Notice(Notice::ConnectionRefused { peer, reason })
}

/// Whether a node of `release` and this one may be in one cluster. The newer one of the levels that
/// they know is the cluster's: it only ever rises, and the other end may have been away since.
fn may_meet(cx: &Context<'_>, release: Generation, level: Generation) -> bool {
    let level = level.max(cx.facts.settings.generation);
    release.fits(level) && cx.facts.version.fits(level)
}

/// What the names say against a raw connection.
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

/// What a node that is no member hears. Whether this node itself is still one, only an active one
/// knows.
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
