//! The messages that the managers of one node send to those of another.

use std::sync::Arc;

use bottom::netft::Heartbeat;
use bottom::{csvfs, security};
use middle::messaging::Segment;
use middle::{gum, host, membership, quorum};
use top::{eventlog, rcm};

/// One datagram between two nodes. Cheap to clone.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Frame {
    /// A heartbeat or a heartbeat reply.
    Heartbeat(Heartbeat),
    /// A gossip or regroup message of the membership manager.
    Membership(Arc<membership::Message>),
    /// A segment of reliable messaging within a view.
    Segment(Segment<Payload>),
    /// A message of the host manager that opens a connection.
    Host(Arc<host::Message>),
    /// A message of the security handshake.
    Security(Arc<security::Message>),
}

impl Frame {
    /// Returns whether the frame is sent without a secured connection, as heartbeats and connection
    /// setup are.
    #[must_use]
    pub fn is_open(&self) -> bool {
        match self {
            Self::Heartbeat(_) | Self::Host(_) | Self::Security(_) => true,
            Self::Membership(_) | Self::Segment(_) => false,
        }
    }
}

/// A message that reliable messaging delivers to a manager.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Payload {
    /// Between global update managers.
    Gum(gum::Message),
    /// Between quorum managers.
    Quorum(quorum::Message),
    /// Between resource control managers.
    Rcm(rcm::Message),
    /// Between event-log replication managers.
    EventLog(eventlog::Message),
    /// Between file systems of shared volumes.
    Csvfs(csvfs::Message),
}
