//! What the host manager hears, says and puts on the wire.

use base::{ConnectionRefusal, Generation, Incarnation, NetworkId, NodeId, Notice, PaxosTag};
use bottom::security::{Ends, Refusal};

use crate::settings::NodeSettings;

/// What opens a connection; in Windows Server a TCP connection to port 3343.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Message {
    /// A node asks to be connected.
    Connect {
        /// Version of the frames that it speaks.
        version: u32,
        /// The release that it runs.
        release: Generation,
        /// The functional level of its cluster, as far as it knows.
        level: Generation,
        /// It is a member of a cluster that runs.
        active: bool,
        /// The cluster that it belongs to.
        cluster: String,
        /// Its node name.
        name: String,
        /// Both ends, as far as it knows.
        ends: Ends,
        /// Counts its requests towards the same end: a copy that comes late is told by it.
        attempt: u64,
    },
    /// It may not, and why.
    Refused {
        ends: Ends,
        reason: ConnectionRefusal,
    },
    /// To a node that the sender does not know. The sender is in no cluster yet, so the node may
    /// have been added while it was away. Answered by `Introduction`.
    Unknown,
    /// From an active member to a node that its database, at `tag`, does not know. The sender may
    /// be the one that is out of date.
    NoMember {
        ends: Ends,
        tag: PaxosTag,
        /// Both, signed with the cluster's secret: the receiver may give up its database for this.
        proof: [u8; 32],
    },
    /// What the sender's replica says of the sender itself.
    Introduction {
        /// The cluster that it belongs to.
        cluster: String,
        /// Its name and where it is attached.
        node: NodeSettings,
    },
}

/// What the host manager hears.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Input {
    /// From netft: an incarnation of `peer` is on the network that was not admitted; said with each
    /// of its heartbeats.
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
    /// From security: `peer` could not prove itself.
    Unproven { peer: NodeId, refusal: Refusal },
}

/// What the host manager says.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Output {
    /// To the peer, over the network on which it was heard.
    Send {
        network: NetworkId,
        to: NodeId,
        message: Message,
    },
    /// To security, first: secure this connection.
    Secure { ends: Ends },
    /// To security: the handshake with this peer has taken too long.
    Abandon { peer: NodeId },
    /// To netft, second: this incarnation of the peer may have routes. Netft tells membership,
    /// third, when the first route is up.
    Admit {
        peer: NodeId,
        incarnation: Incarnation,
    },
    /// To the facts, then to those that connect: a node that the replica does not know may be one
    /// of the cluster.
    Introduced {
        node: NodeId,
        settings: NodeSettings,
    },
    /// To the node: it was evicted while it was away, so it ends and cleans up.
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
