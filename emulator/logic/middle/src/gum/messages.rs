//! The inputs, outputs and wire messages of the global update manager.
//!
//! "From" and "To" name other managers of the same node; rcm is the resource control manager. The
//! facts are the state that all managers may read. A view is the membership that a regroup has
//! agreed on. Its source is the member whose replica of the cluster database the other members
//! copy.

use std::collections::BTreeMap;

use base::{NodeId, NodeSet, PaxosTag};

use crate::database::{Change, Snapshot, Update};
use crate::membership::Standing;
use crate::messaging::Service;

/// The id of a pending proposal on this node. The variant tells which manager made it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Ticket {
    /// The quorum manager adjusts the votes to the members and the witness.
    Votes,
    /// The quorum manager hands over this node's vote, because this node is stopping.
    HandOver,
    /// The topology manager reports the state of interfaces.
    Topology,
    /// The resilience manager isolates, quarantines or readmits nodes.
    Resilience,
    /// A proposal of resource control, with its sequence number there.
    Resources(u64),
    /// A proposal of the checkpoint manager, with its sequence number there.
    Checkpoint(u64),
}

/// The reason why a proposal failed on this node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Failure {
    /// The view has no quorum or is not synchronised. Nothing was sent, so the update did not
    /// happen.
    NotReady,
    /// Too many proposals wait. Nothing was sent, so the update did not happen.
    Busy,
    /// The view changed while the update was on its way. The outcome is unknown, because the
    /// survivors may complete the update.
    ViewChanged,
}

/// A message between the global update managers of one view.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Message {
    /// The sender has reconciled its replica with the witness copy since it reported the replica's
    /// state in the regroup. All members use this new state to choose the source.
    Reconciled { standing: Standing },
    /// The view's source brings this member up to date. Answered by `Synchronised`.
    Synchronise { snapshot: Snapshot },
    /// This member's replica equals the source's, durably.
    Synchronised,
    /// Every member is synchronised. The snapshot's prepared update is committed, updates may
    /// start, and the source holds the lock. A `Prepare` of this view implies this message.
    Open { next: u64 },
    /// The sender wants the lock: its `request`-th lock request in this view.
    LockWanted { request: u64 },
    /// Passes the lock to the receiver, with each member's count of served requests, the queue of
    /// waiting members, and the number of the next update.
    Lock {
        served: BTreeMap<NodeId, u64>,
        waiting: Vec<NodeId>,
        next: u64,
    },
    /// Prepare this update durably. Implies that all earlier updates are committed.
    Prepare { update: Update },
    /// The sender has prepared the update durably.
    Prepared { number: u64 },
    /// Enough members have prepared the update: apply it.
    Commit { number: u64 },
}

impl Message {
    /// Returns the messaging service for this message: request and reply for prepares, good-enough
    /// multicast for commits, and causal multicast for the lock (GUM-10 to GUM-12).
    #[must_use]
    pub fn service(&self) -> Service {
        match self {
            Self::Prepare { update } => Service::Request(update.key.number),
            Self::Prepared { number } => Service::Reply(*number),
            Self::Commit { .. } => Service::GoodEnough,
            Self::Lock { .. } => Service::Causal,
            Self::Reconciled { .. }
            | Self::Synchronise { .. }
            | Self::Synchronised
            | Self::Open { .. }
            | Self::LockWanted { .. } => Service::Unicast,
        }
    }
}

/// An input of the global update manager.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Input {
    /// From rcm, quorum, api: carry out these changes. Answered by `Done` with the same ticket.
    Propose {
        ticket: Ticket,
        changes: Vec<Change>,
    },
    /// From rcm: like `Propose`, for changes that depend on all earlier updates. Answered by
    /// `Locked`, after which the caller sends `Propose` with the same ticket, or by `Done` on
    /// failure.
    Claim { ticket: Ticket },
    /// From another member, this node included.
    Message { from: NodeId, message: Message },
    /// From membership: in a regroup, this node has promised to join a new view. It must ignore the
    /// old view from here on, because further updates would falsify the replica state that it
    /// reported with the promise.
    Promised,
    /// From membership: the view fact changed. Updates stop until `QuorumHeld`.
    ViewInstalled,
    /// From quorum: the view has quorum, so synchronise the members. `witness` is the node that
    /// reconciled its replica with the witness copy, with its new tag. `forced` means that the
    /// quorum comes from ForceQuorum.
    QuorumHeld {
        witness: Option<(NodeId, PaxosTag)>,
        forced: bool,
    },
    /// From quorum: the quorum fact was written.
    QuorumChanged,
    /// From database: the update is durable here.
    Prepared { number: u64 },
    /// From database: the update is applied here.
    Applied { update: Update },
    /// From database: the snapshot or new epoch is durable here.
    Installed,
}

/// An output of the global update manager.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Output {
    /// To messaging.
    Send { to: NodeSet, message: Message },
    /// To database.
    Prepare { update: Update },
    /// To database.
    Commit { number: u64 },
    /// To database.
    Install { snapshot: Snapshot },
    /// To database: this node leads the formation of the cluster. `forced` is the epoch of a
    /// ForceQuorum start.
    BeginEpoch { forced: Option<u64> },
    /// To the facts: whether updates flow and who owns the lock.
    Publish {
        ready: bool,
        lock_owner: Option<NodeId>,
    },
    /// To all managers, right after `Publish { ready: true }`: the view is open. `formed` means
    /// that no member was active before.
    Opened { formed: bool },
    /// To the sender of `Claim`: this node holds the lock and has applied all earlier updates, so
    /// the changes can be computed.
    Locked { ticket: Ticket },
    /// To the proposer.
    Done {
        ticket: Ticket,
        result: Result<PaxosTag, Failure>,
    },
    /// To membership: remove these members, which timed out or are active with an outdated replica.
    /// If this node is among them, it halts.
    Remove { nodes: NodeSet },
}

wire::codec!(enum Message {
    0 = Reconciled { standing },
    1 = Synchronise { snapshot },
    2 = Synchronised,
    3 = Open { next },
    4 = LockWanted { request },
    5 = Lock { served, waiting, next },
    6 = Prepare { update },
    7 = Prepared { number },
    8 = Commit { number },
});
