//! The inputs, outputs and wire messages of the membership manager.
//!
//! "From" and "To" name other parts of the same node: netft is the heartbeat and routing layer, gum
//! the global update manager and rcm the resource control manager. The facts are the state that all
//! managers may read. A view is the membership that a regroup agrees on, and an incarnation is one
//! run of a node's service.

use std::sync::Arc;
use std::time::Duration;

use base::{Incarnation, NodeId, NodeSet, Notice, ViewId};

use crate::membership::{MemberReport, View};

/// The state that a node announces in the opening stage of a regroup.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Gossip {
    /// The sender's incarnation.
    pub(super) incarnation: Incarnation,
    /// Nodes that the sender has a route to, itself included.
    pub(super) reachable: NodeSet,
    /// Nodes whose gossip of this epoch the sender has.
    pub(super) heard: NodeSet,
    /// The sender is an active member of a cluster.
    pub(super) active: bool,
    /// The ForceQuorum start that the sender's replica descends from (`PaxosTag::authority`).
    pub(super) authority: u64,
    /// The sender was started with PreventQuorum and is in no cluster.
    pub(super) joins_only: bool,
    /// The sender was started with ClearQuarantine.
    pub(super) clears_quarantine: bool,
    /// The sender is at PreferredSite according to its own replica.
    pub(super) preferred: bool,
    /// The sender's timeout of the opening stage, which differs if its replica has missed a change.
    pub(super) opening: Duration,
}

/// A membership datagram. Each is retransmitted every tick until it takes effect.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Message {
    /// Opening: the sender's connectivity and state in this regroup.
    Gossip {
        /// The regroup's number; the highest wins.
        epoch: u64,
        /// The sender's state.
        gossip: Gossip,
    },
    /// Closing: the coordinator proposes a view; answered by `Promise`.
    Propose { view: ViewId, members: NodeSet },
    /// The answer to `Propose`: the sender promises to install this view or a later one, and to
    /// take no further part in older views.
    Promise { view: ViewId, report: MemberReport },
    /// All members have promised: install. Answered by `Installed`.
    Install { view: Arc<View> },
    /// The sender is in the view.
    Installed { view: ViewId },
    /// Tells a node that believes itself a member that it is not in the sender's view, which has
    /// quorum.
    Excluded {
        view: ViewId,
        members: NodeSet,
        authority: u64,
        /// The epoch in which the sender's cluster formed; none while its quorum is forced.
        formed: Option<u64>,
    },
    /// To a node that may not join: it is quarantined.
    Quarantined,
    /// To a node that may not join: it has no route to these members.
    Unreached { members: NodeSet },
    /// The sender was evicted or the cluster goes on without it: its service ends now.
    Ended,
    /// This incarnation of the sender was stopped gracefully, and its service ends now.
    Left { incarnation: Incarnation },
}

/// An input of the membership manager.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Input {
    /// From the node, once the database is open.
    Start,
    /// From netft (the reachable fact is already written).
    PeerFound { peer: NodeId },
    /// From netft (the reachable fact is already written).
    PeerLost { peer: NodeId },
    /// From topology: this node has lost its last link, or has one again; the facts say which.
    LinksChanged,
    /// From the wire.
    Message { from: NodeId, message: Message },
    /// From gum or messaging: take these members out of the view. If this node is among them, it
    /// ends with `Excluded`.
    Remove { nodes: NodeSet },
    /// From quorum: the view is one vote short, and a member is arbitrating for the witness.
    Arbitrating,
    /// From quorum: the view has quorum. `forced` is the node list of the ForceQuorum start, if the
    /// quorum depends on one.
    QuorumHeld { forced: Option<NodeSet> },
    /// From messaging: this node has all multicasts of the old view, so it may send its `Promise`
    /// for the view `next`.
    Repaired { next: ViewId },
    /// From the node, before any other input: the process was paused for this long.
    Paused { after: Duration },
    /// From gum: this node is an active member now.
    Opened,
    /// From the node's message router: the settings changed, so nodes may have been added or
    /// evicted.
    SettingsChanged,
}

/// An output of the membership manager.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Output {
    /// To netft, over the best route to each.
    Send { to: NodeSet, message: Message },
    /// To rcm: this active node begins to look for a view with quorum. Its service ends unless it
    /// finds such a view in time.
    Undecided,
    /// To netft and messaging: a view was proposed; end the old one. Answered by `Repaired`.
    Repair { next: ViewId, members: NodeSet },
    /// To gum and rcm: this node has promised itself to a new view; the old one is closed.
    Promised,
    /// To the facts, then to messaging, gum, quorum and rcm.
    Publish { view: Arc<View> },
    /// To the node: the surviving view excludes this active member, or has gone on without it.
    Excluded,
    /// To the node: another partition is active, and its ForceQuorum start is later than that of
    /// this node's partition.
    Superseded,
    /// To the node: this node has been evicted.
    Evicted,
    /// To rcm: the service of `node` ends.
    Ended { node: NodeId },
    /// To netft and rcm: the service of `node` was stopped gracefully.
    Left {
        node: NodeId,
        incarnation: Incarnation,
    },
    /// To resilience: an administrator ends the quarantine of a node that wants to join.
    ClearQuarantine { node: NodeId },
    /// To the event log.
    Notice(Notice),
}

wire::codec!(struct Gossip {
    incarnation, reachable, heard, active, authority, joins_only, clears_quarantine, preferred,
    opening,
});
wire::codec!(enum Message {
    0 = Gossip { epoch, gossip },
    1 = Propose { view, members },
    2 = Promise { view, report },
    3 = Install { view },
    4 = Installed { view },
    5 = Excluded { view, members, authority, formed },
    6 = Quarantined,
    10 = Unreached { members },
    7 = Ended,
    8 = Left { incarnation },
});
