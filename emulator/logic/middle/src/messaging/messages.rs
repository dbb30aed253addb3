//! The inputs, outputs and wire messages of messaging, generic over the payload.
//!
//! "From" and "To" name other parts of the same node. A view is one membership of the cluster.
//! Before a view ends, a repair gives all continuing members the same multicasts.

use std::collections::BTreeMap;
use std::sync::Arc;

use base::{NodeId, NodeSet, ViewId};

/// The delivery guarantee that the sender chooses for a message (MSG-3).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Service {
    /// Reliable unicast to each addressee, in the order of sending. With several addressees, this
    /// is what Windows Server calls raw multicast.
    Unicast,
    /// Good-enough multicast: numbered within the view, kept until every member has it, and
    /// repaired when the view ends.
    GoodEnough,
    /// Good-enough multicast that is delivered only after everything that its sender had delivered.
    Causal,
    /// The request of a round of multicast request-reply. Request ids of one sender ascend within
    /// a view.
    Request(u64),
    /// The reply to the request with this id, which goes only to the node that sent the request.
    Reply(u64),
}

/// A causal time stamp: how many multicasts of each other member its sender had delivered.
#[derive(Clone, Debug, PartialEq, Eq, Default)]
pub struct Stamp(pub BTreeMap<NodeId, u64>);

/// The id of a request-reply round.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Round {
    /// The request id.
    pub request: u64,
    /// The sender's oldest request that still waits for a reply. Earlier rounds are complete.
    pub oldest: u64,
}

/// A good-enough multicast.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Multicast<P> {
    /// The position among its sender's multicasts in the view, from 1.
    pub sequence: u64,
    /// The number up to which all members have the sender's multicasts.
    pub stable: u64,
    /// Members that the payload is for; all members receive the message.
    pub to: NodeSet,
    /// The vector time stamp of a causal multicast.
    pub after: Option<Stamp>,
    /// The round, if this retransmits a request.
    pub round: Option<Round>,
    /// The message.
    pub payload: Arc<P>,
}

/// The reply to a request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Reply<P> {
    /// The request id.
    pub request: u64,
    /// The answer.
    pub payload: Arc<P>,
}

/// The payload of reliable unicast. Cheap to clone.
#[derive(Debug, PartialEq, Eq)]
pub enum Packet<P> {
    /// A plain message.
    Message(Arc<P>),
    /// The reply to a request of the receiver.
    Reply(Arc<Reply<P>>),
    /// A good-enough multicast of the sender.
    Multicast(Arc<Multicast<P>>),
}

impl<P> Clone for Packet<P> {
    fn clone(&self) -> Self {
        match self {
            Self::Message(payload) => Self::Message(Arc::clone(payload)),
            Self::Reply(reply) => Self::Reply(Arc::clone(reply)),
            Self::Multicast(multicast) => Self::Multicast(Arc::clone(multicast)),
        }
    }
}

/// A member's progress in the repair that ends its view.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RepairReport {
    /// The view that it is still in.
    pub view: Option<ViewId>,
    /// How many multicasts of each member it has received in that view.
    pub received: BTreeMap<NodeId, u64>,
    /// The nodes whose reports of this repair it has.
    pub heard: NodeSet,
}

/// A multicast of `origin` in `view` for a node that lacks it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Forward<P> {
    /// The view that will follow.
    pub next: ViewId,
    /// The view that ends.
    pub view: ViewId,
    /// The original sender.
    pub origin: NodeId,
    /// The multicast.
    pub multicast: Arc<Multicast<P>>,
}

/// A datagram between two nodes. The type is kept small because heartbeats share its queues.
///
/// A segment of another view is not acknowledged. So a segment of a newer view is retransmitted
/// until the receiver has installed that view, and one of an older view is dropped.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Segment<P> {
    /// Packet `sequence` (from 1, per direction and view) with everything up to `acknowledged`
    /// received from the other side.
    Data {
        view: ViewId,
        sequence: u64,
        acknowledged: u64,
        packet: Packet<P>,
    },
    /// Everything up to `acknowledged` was received.
    Acknowledge { view: ViewId, acknowledged: u64 },
    /// The first transmission of a request. Only the reply acknowledges it.
    Request {
        view: ViewId,
        round: Round,
        payload: Arc<P>,
    },
    /// The sender closes its view for the one named `next`.
    Repair {
        next: ViewId,
        report: Arc<RepairReport>,
    },
    /// A multicast that the receiver lacks, forwarded during a repair.
    Forward(Arc<Forward<P>>),
}

/// An input of messaging.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Input<P> {
    /// From any manager: deliver `payload` to every node of `to`, this node included if it is
    /// there. Nodes outside the view are left out.
    Send {
        service: Service,
        to: NodeSet,
        payload: P,
    },
    /// From the wire.
    Segment { from: NodeId, segment: Segment<P> },
    /// From membership: `next` with these members is about to replace the view. Sending stops, and
    /// `Repaired` follows when this node has every multicast that any continuing member has.
    Repair { next: ViewId, members: NodeSet },
    /// From membership: the view fact changed; everything starts anew.
    ViewInstalled,
}

/// An output of messaging.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Output<P> {
    /// To netft, the routing layer: send a segment, which may be lost. It takes the best route, or
    /// every route that is up while the view ends, because a route that has just failed may still
    /// count as the best.
    Transmit {
        to: NodeId,
        segment: Segment<P>,
        every_route: bool,
    },
    /// To the manager that the payload is for: deliver the payload. Each is delivered once.
    Deliver { from: NodeId, payload: Arc<P> },
    /// To the event log: a causal multicast of `from` was delivered after the multicasts that its
    /// time stamp `after` counts.
    Causal {
        view: ViewId,
        from: NodeId,
        sequence: u64,
        after: Stamp,
    },
    /// To the event log: a request is multicast again, because replies are missing.
    Repeated { request: u64, to: NodeSet },
    /// To membership: this member has acknowledged nothing for a long time although it is in the
    /// view.
    Unresponsive { peer: NodeId },
    /// To membership: the view that `next` follows is repaired on this node.
    Repaired { next: ViewId },
    /// To the event log: the view ended on this node; `delivered` counts the multicasts that were
    /// delivered from each member.
    Closed {
        view: ViewId,
        next: ViewId,
        delivered: BTreeMap<NodeId, u64>,
    },
}

wire::codec!(struct Stamp(counts));
wire::codec!(struct Round { request, oldest });
wire::codec!(struct Multicast<P> { sequence, stable, to, after, round, payload });
wire::codec!(enum Packet<P> {
    0 = Message(payload),
    1 = Reply(reply),
    2 = Multicast(multicast),
});
wire::codec!(struct Reply<P> { request, payload });
wire::codec!(struct Forward<P> { next, view, origin, multicast });
wire::codec!(struct RepairReport { view, received, heard });
wire::codec!(enum Segment<P> {
    0 = Data { view, sequence, acknowledged, packet },
    1 = Acknowledge { view, acknowledged },
    2 = Request { view, round, payload },
    3 = Repair { next, report },
    4 = Forward(forward),
});
