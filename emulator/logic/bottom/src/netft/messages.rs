//! What netft hears, says and puts on the wire.

use std::time::Duration;

use base::{Incarnation, NetworkId, NodeId, NodeSet, Timestamp};

/// The heartbeat datagram: a request, or the reply to one (reference section 6.1).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Heartbeat {
    /// The sender's incarnation.
    pub incarnation: Incarnation,
    /// When the request was sent, by the clock of its sender; a reply brings it back unread.
    pub asked: Timestamp,
    /// Whether this answers a request.
    pub reply: bool,
    /// In a reply: how often the sender has declared this route down. A peer that still holds it
    /// for up learns from a new number that it is not.
    pub losses: u32,
    /// In a reply: how often the sender has lost its last route to the receiver. The receiver's
    /// routes may go down and come back by turns, and it must lose the sender all the same.
    pub partings: u32,
}

impl Heartbeat {
    /// What an incarnation answers to this request.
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

/// A peer and how to watch it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Peer {
    /// The other node.
    pub node: NodeId,
    /// Time between heartbeats.
    pub delay: Duration,
    /// Missed ones until a route is down.
    pub threshold: u32,
    /// Missed ones until communication over a route is told as lost, where that comes first.
    pub interface_threshold: Option<u32>,
    /// Missed heartbeats after which the cluster log gets a warning.
    pub warning_threshold: u32,
}

/// A cluster network that this node shares with others.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Network {
    /// The network's id.
    pub network: NetworkId,
    /// The lowest metric is preferred.
    pub metric: u32,
    /// Nodes with an interface on it.
    pub nodes: NodeSet,
}

/// What netft hears.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Input {
    /// From the node, before it handles anything else: its earliest deadline has passed `by` so
    /// long.
    Overdue { by: Duration },
    /// From the router: peers and networks, at boot and whenever settings change.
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
    /// From membership: this incarnation of the peer has ended gracefully. Its routes are over at
    /// once.
    Left {
        peer: NodeId,
        incarnation: Incarnation,
    },
    /// From membership: this node is about to promise itself to a view of these members.
    Proposed { members: NodeSet },
    /// From the shell: an interface of this node changed its link.
    Interface { network: NetworkId, up: bool },
}

/// What netft says.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Output {
    /// To the shell.
    Send {
        network: NetworkId,
        to: NodeSet,
        heartbeat: Heartbeat,
    },
    /// To host: an incarnation that was not admitted sends heartbeats. Said with each of them.
    Stranger {
        network: NetworkId,
        peer: NodeId,
        incarnation: Incarnation,
    },
    /// To the event log: a route came up.
    RouteUp { network: NetworkId, peer: NodeId },
    /// To the event log: a route went down, after so many heartbeats in a row without a reply.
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
    /// To the event log: a route has missed its first few heartbeats, or is answered after that.
    Communication {
        network: NetworkId,
        peer: NodeId,
        up: bool,
    },
    /// To topology: the same where it is the network's fault, because the peer answers on another.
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
    /// To membership: the peer has ended gracefully, and nothing has failed.
    PeerLeft { peer: NodeId, last_seen: Timestamp },
    /// To the facts: a peer that is lost still sends.
    PeerSeen { peer: NodeId, at: Timestamp },
    /// To membership and rcm: heartbeats went out this late, by a whole interval or more: the node
    /// stood still.
    Resumed { after: Duration },
    /// To the facts: the reachable set changed.
    Publish { reachable: NodeSet },
}

wire::codec!(struct Heartbeat { incarnation, asked, reply, losses, partings });
