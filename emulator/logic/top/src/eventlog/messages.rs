//! The inputs, outputs and peer messages of the event-log replication manager.

use std::sync::Arc;

use base::{Incarnation, NodeId, NodeSet, Notice, WallTime};

use super::Events;

/// The severity level of an event (reference section 9).
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Level {
    /// Critical (C in the reference).
    Critical,
    /// Error (E).
    Error,
    /// Warning (W).
    Warning,
    /// Information (I).
    Information,
}

impl Level {
    /// Returns the display name.
    #[must_use]
    pub fn label(self) -> &'static str {
        match self {
            Self::Critical => "Critical",
            Self::Error => "Error",
            Self::Warning => "Warning",
            Self::Information => "Information",
        }
    }
}

/// One event of the log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct EventRecord {
    /// The node that logged it.
    pub node: NodeId,
    /// The incarnation of that node: the run of its cluster service.
    pub incarnation: Incarnation,
    /// Its sequence number within that incarnation.
    pub number: u64,
    /// The time by that node's wall clock; never compared with another node's.
    pub at: WallTime,
    /// The Windows event ID.
    pub id: u16,
    /// The severity level.
    pub level: Level,
    /// The message text.
    pub text: String,
}

/// A message between event-log replication managers.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Message {
    /// To all members: an event of the sender, for their logs.
    Offer { record: Arc<EventRecord> },
}

/// An input of the manager.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Input {
    /// From the node's message router: a notice of this node.
    Noticed(Notice),
    /// From another member.
    Message { from: NodeId, message: Message },
}

/// An output of the manager.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Output {
    /// To messaging.
    Send { to: NodeSet, message: Message },
    /// Publishes the events in the node's shared state.
    Publish { events: Events },
}

wire::codec!(enum Level {
    0 = Critical,
    1 = Error,
    2 = Warning,
    3 = Information,
});
wire::codec!(struct EventRecord { node, incarnation, number, at, id, level, text });
wire::codec!(enum Message { 0 = Offer { record } });
