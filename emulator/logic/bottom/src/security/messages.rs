//! The inputs and outputs of the security manager, and the messages of its handshake.
//!
//! "From" and "To" name other parts of the same node: host is the manager that opens connections,
//! and the facts are the state that all managers may read.

use std::collections::BTreeMap;
use std::fmt;

use base::{Incarnation, NodeId, NodeSet};

/// SecurityLevel of a cluster (reference section 6.1).
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Default)]
pub enum SecurityLevel {
    /// 0: messages travel in the clear.
    Clear,
    /// 1: messages are signed. The default.
    #[default]
    Sign,
    /// 2: messages are encrypted, which signs them as well.
    Encrypt,
}

impl SecurityLevel {
    /// Returns the value of the property SecurityLevel.
    #[must_use]
    pub fn number(self) -> u32 {
        match self {
            Self::Clear => 0,
            Self::Sign => 1,
            Self::Encrypt => 2,
        }
    }

    /// Returns the level with this value, if there is one.
    #[must_use]
    pub fn from_number(number: u32) -> Option<Self> {
        [Self::Clear, Self::Sign, Self::Encrypt]
            .into_iter()
            .find(|level| level.number() == number)
    }
}

/// The shared secret of a cluster's nodes. It is created with the cluster and stored in the cluster
/// database. No certificate is involved (SEC-5).
#[derive(Clone, PartialEq, Eq, Default)]
pub struct Secret(pub [u8; 32]);

impl Secret {
    /// Derives a lab's secret from a passphrase, so that runs are repeatable. Anyone who knows the
    /// passphrase knows the secret; a real secret needs 32 bytes of entropy instead.
    #[must_use]
    pub fn from_passphrase(passphrase: &str) -> Self {
        use sha2::{Digest, Sha256};
        Self(Sha256::digest(passphrase).into())
    }
}

impl fmt::Debug for Secret {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Secret(hidden)")
    }
}

/// The two ends of a connection, each with its incarnation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Ends {
    /// The node that connects, and its incarnation.
    pub connector: (NodeId, Incarnation),
    /// The node that accepts, and its incarnation.
    pub acceptor: (NodeId, Incarnation),
}

impl Ends {
    /// Returns the end that is not `me`.
    #[must_use]
    pub fn peer(&self, me: NodeId) -> (NodeId, Incarnation) {
        if self.connector.0 == me {
            self.acceptor
        } else {
            self.connector
        }
    }
}

/// The handshake of a connection. Proofs are keyed hashes over both ends, their node names and
/// both nonces.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Message {
    /// The acceptor asks for proof.
    Challenge { ends: Ends, nonce: [u8; 16] },
    /// The connector proves that it knows the secret, and challenges the acceptor.
    Answer {
        ends: Ends,
        /// The connector's node name.
        name: String,
        nonce: [u8; 16],
        proof: [u8; 32],
    },
    /// The acceptor proves that it knows the secret.
    Finish {
        ends: Ends,
        /// The acceptor's node name.
        name: String,
        proof: [u8; 32],
    },
}

/// Why a frame or a handshake was refused. It is dropped without an answer and counted.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, thiserror::Error)]
pub enum Refusal {
    /// It is not a frame of this version, or is truncated.
    #[error("it is not a frame of this version")]
    Malformed,
    /// It comes from a node with which there is no secured connection.
    #[error("its sender has no secured connection")]
    NoSession,
    /// Its signature is wrong: it was modified in transit, or its sender does not know the key.
    #[error("its signature does not fit")]
    Tampered,
    /// Its sequence number was received before, or is older than the replay window.
    #[error("it is a repetition")]
    Replayed,
    /// Its security level is lower than the cluster's.
    #[error("it is protected less than SecurityLevel demands")]
    TooWeak,
    /// The node name in it is not that of its sender.
    #[error("the node name in it is not its sender's")]
    WrongName,
}

/// An input of the security manager.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Input {
    /// From the node's message router: the cluster's settings, at start and whenever they change.
    Configure {
        cluster: String,
        secret: Secret,
        level: SecurityLevel,
        names: BTreeMap<NodeId, String>,
    },
    /// From host: secure the connection between these ends. The acceptor sends the first message.
    Secure { ends: Ends },
    /// From host: cancel the handshake with this peer.
    Abandon { peer: NodeId },
    /// From the wire.
    Message { from: NodeId, message: Message },
}

/// An output of the security manager.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Output {
    /// To the peer, over every route there is.
    Send { to: NodeId, message: Message },
    /// To host: this connection is secured.
    Secured {
        peer: NodeId,
        incarnation: Incarnation,
    },
    /// To host and the event log: the peer has failed authentication.
    Refused { peer: NodeId, refusal: Refusal },
    /// To the facts: nodes with a secured connection.
    Publish { secured: NodeSet },
}

wire::codec!(struct Ends { connector, acceptor });
wire::codec!(enum Message {
    0 = Challenge { ends, nonce },
    1 = Answer { ends, name, nonce, proof },
    2 = Finish { ends, name, proof },
});
