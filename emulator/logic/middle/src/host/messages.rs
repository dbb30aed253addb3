//! The inputs, outputs and wire messages of the host manager, which connects nodes.
//!
//! "From" and "To" name other parts of the same node: netft is the heartbeat and routing layer, and
//! the facts are the state that all managers may read. An incarnation is one run of a node's
//! service, and a replica is a node's copy of the cluster database.

use base::{ConnectionRefusal, Generation, Incarnation, NetworkId, NodeId, Notice, PaxosTag};
use bottom::security::{Ends, Refusal};

use crate::settings::NodeSettings;

/// A message that sets up a connection. Windows Server uses TCP port 3343 for this.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Message {
    /// A request for a connection.
    Connect {
        /// The sender's version of the wire format.
        version: u32,
        /// The sender's Windows release.
        release: Generation,
        /// The cluster's functional level in the sender's replica.
        level: Generation,
        /// Whether the sender is an active member of a cluster.
        active: bool,
        /// The name of the sender's cluster.
        cluster: String,
        /// The sender's node name.
        name: String,
        /// The nodes and incarnations of both ends, as the sender knows them.
        ends: Ends,
        /// A counter of requests between these ends, by which a late duplicate is recognised.
        attempt: u64,
    },
    /// The refusal of a connection.
    Refused {
        ends: Ends,
        reason: ConnectionRefusal,
    },
    /// Tells a node that the sender does not know it. The sender is in no cluster yet, so the node
    /// may have been added while the sender was away. Answered by `Introduction`.
    Unknown,
    /// From an active member to a node that the member's replica, at Paxos tag `tag`, does not
    /// know. Either of the two nodes may be out of date.
    NoMember {
        ends: Ends,
        tag: PaxosTag,
        /// The signature of `ends` and `tag` with the cluster's secret. It is needed because the
        /// receiver may delete its database in response.
        proof: [u8; 32],
    },
    /// The answer to `Unknown`: the sender's own node entry from its replica.
    Introduction {
        /// The name of the sender's cluster.
        cluster: String,
        /// The sender's name and interfaces.
        node: NodeSettings,
    },
}

/// An input of the host manager.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Input {
    /// From netft: a heartbeat arrived from an incarnation of `peer` that is not admitted. Repeated
    /// for each heartbeat.
    Stranger {
        network: NetworkId,
        peer: NodeId,
        incarnation: Incarnation,
    },
    /// From the wire.
    Message {
        network: NetworkId,
        from: NodeId,
        message: Message,
    },
    /// From security: the connection with this incarnation of `peer` is secured.
    Secured {
        peer: NodeId,
        incarnation: Incarnation,
    },
    /// From security: `peer` failed authentication.
    Unproven { peer: NodeId, refusal: Refusal },
}

/// An output of the host manager.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Output {
    /// To the peer, over the network on which it was heard.
    Send {
        network: NetworkId,
        to: NodeId,
        message: Message,
    },
    /// To security: secure this connection. This is the first step for a new connection.
    Secure { ends: Ends },
    /// To security: the handshake with this peer has taken too long.
    Abandon { peer: NodeId },
    /// To netft, once the connection is secured: this incarnation of the peer may have routes.
    /// Netft tells membership when the first route is up.
    Admit {
        peer: NodeId,
        incarnation: Incarnation,
    },
    /// To the facts, then to the managers that make connections: a node that the replica does not
    /// know may belong to the cluster.
    Introduced {
        node: NodeId,
        settings: NodeSettings,
    },
    /// To the node: this node was evicted while it was away, so its service ends and cleans up.
    Evicted,
    /// To the event log.
    Notice(Notice),
}

wire::codec!(enum Message {
    0 = Connect { version, release, level, active, cluster, name, ends, attempt },
    1 = Refused { ends, reason },
    2 = Unknown,
    3 = Introduction { cluster, node },
    4 = NoMember { ends, tag, proof },
});
