//! The inputs and outputs of netft, the cluster network driver, and its heartbeat datagram.
//!
//! "From" and "To" name other parts of the same node: the shell performs the I/O, host is the
//! manager of connections and rcm the resource control manager. The facts are the state that all
//! managers may read.

use std::time::Duration;

use base::{Incarnation, NetworkId, NodeId, NodeSet, Timestamp};

/// The heartbeat datagram: a request, or the reply to one (reference section 6.1).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Heartbeat {
    /// The sender's incarnation.
    pub incarnation: Incarnation,
    /// When the request was sent, by the clock of its sender. A reply echoes it.
    pub asked: Timestamp,
    /// Whether this answers a request.
    pub reply: bool,
    /// In a reply: how often the sender has declared this route down. A higher number tells a peer
    /// that still has the route up to take it down too.
    pub losses: u32,
    /// In a reply: how often the sender has lost its last route to the receiver. A higher number
    /// makes the receiver declare the sender lost too, even if one of its own routes was up at all
    /// times.
    pub partings: u32,
}

impl Heartbeat {
    /// Returns the reply of this node's `incarnation` to the request.
    #[inline]
    pub(super) fn reply_of(self, incarnation: Incarnation, losses: u32, partings: u32) -> Self {
        Self {
            incarnation,
            reply: true,
            losses,
            partings,
            ..self
        }
    }
}

/// The heartbeat settings for one peer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Peer {
    /// The other node.
    pub node: NodeId,
    /// Time between heartbeats.
    pub delay: Duration,
    /// Missed heartbeats after which a route is down.
    pub threshold: u32,
    /// Missed heartbeats after which communication is reported as lost; only in 2003.
    pub interface_threshold: Option<u32>,
    /// Missed heartbeats after which the cluster log gets a warning.
    pub warning_threshold: u32,
}

/// A cluster network that this node shares with others.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Network {
    /// The network's id.
    pub network: NetworkId,
    /// The network's metric. Traffic takes the working network with the lowest metric.
    pub metric: u32,
    /// Nodes with an interface on it.
    pub nodes: NodeSet,
    /// Whether this node's interface on it has a link.
    pub up: bool,
}

/// An input of netft.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Input {
    /// From the code that drives the node, before any other input: the node's earliest timer is
    /// overdue by this long.
    Overdue { by: Duration },
    /// From the node's message router: peers and networks, at boot and whenever settings change.
    Configure {
        incarnation: Incarnation,
        peers: Vec<Peer>,
        networks: Vec<Network>,
    },
    /// From the wire.
    Heartbeat {
        network: NetworkId,
        from: NodeId,
        heartbeat: Heartbeat,
    },
    /// From host: the connection with this incarnation of the peer is secured, so it may have
    /// routes.
    Admit {
        peer: NodeId,
        incarnation: Incarnation,
    },
    /// From membership: this incarnation of the peer has shut down gracefully, so its routes go
    /// down at once.
    Left {
        peer: NodeId,
        incarnation: Incarnation,
    },
    /// From membership: this node is about to commit to a view with these members.
    Proposed { members: NodeSet },
    /// From topology: an interface of this node changed its link.
    Interface { network: NetworkId, up: bool },
}

/// An output of netft.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Output {
    /// To the shell.
    Send {
        network: NetworkId,
        to: NodeSet,
        heartbeat: Heartbeat,
    },
    /// To host: a heartbeat came from an incarnation that was not admitted. Sent for each such
    /// heartbeat.
    Stranger {
        network: NetworkId,
        peer: NodeId,
        incarnation: Incarnation,
    },
    /// To the event log: a route came up.
    RouteUp { network: NetworkId, peer: NodeId },
    /// To the event log: a route went down after `missed` heartbeats in a row without a reply.
    RouteDown {
        network: NetworkId,
        peer: NodeId,
        last_heard: Timestamp,
        missed: u32,
    },
    /// To the cluster log: a route that is up has reached [`Peer::warning_threshold`].
    Missed {
        network: NetworkId,
        peer: NodeId,
        missed: u32,
    },
    /// To the event log: a route has missed its first few heartbeats, or has recovered from that.
    Communication {
        network: NetworkId,
        peer: NodeId,
        up: bool,
    },
    /// To topology: like `Communication`, but a loss is reported only if the peer answers on
    /// another network, which shows that this network is at fault.
    Contact {
        network: NetworkId,
        peer: NodeId,
        up: bool,
    },
    /// To membership: a first route to the peer is up.
    PeerFound { peer: NodeId },
    /// To membership: the last route to the peer is down. `last_heard` is its last reply,
    /// `last_seen` its last datagram of either kind.
    PeerLost {
        peer: NodeId,
        last_heard: Timestamp,
        last_seen: Timestamp,
    },
    /// To membership: the peer has shut down gracefully, which is no failure.
    PeerLeft { peer: NodeId, last_seen: Timestamp },
    /// To the facts: a heartbeat came from a peer that counts as lost.
    PeerSeen { peer: NodeId, at: Timestamp },
    /// To membership and rcm: this node was paused, so its heartbeats went out this late, by a
    /// whole interval or more.
    Resumed { after: Duration },
    /// To the facts: the reachable set changed.
    Publish { reachable: NodeSet },
}

wire::codec!(struct Heartbeat { incarnation, asked, reply, losses, partings });
