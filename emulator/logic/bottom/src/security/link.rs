//! The secured connections with one peer.
//!
//! The messages of a handshake may be reordered, so one end may secure a connection that the other
//! never completes. Each end therefore accepts frames on its last few connections, and sends on the
//! newest one that the peer is known to have.

use std::borrow::Cow;

use base::Incarnation;

use super::channel::{Channel, Frame};
use super::messages::{Refusal, SecurityLevel};

/// Most connections on which frames are accepted.
const HEARD: usize = 4;

/// A connection, and whether the peer has shown that it knows its keys.
#[derive(Clone, Debug)]
struct Connection {
    incarnation: Incarnation,
    channel: Channel,
    shared: bool,
}

/// The connections with one peer, oldest first; there is at least one.
#[derive(Clone, Debug, Default)]
pub(super) struct Link {
    connections: Vec<Connection>,
    /// If this node is the connecting end: how many challenges it has answered since the newest
    /// connection was made.
    unfinished: usize,
    /// The security level that the peer's frames announce.
    pub(super) peer_level: SecurityLevel,
}

impl Link {
    /// Adds the connection of a completed handshake. `shared` means that the peer already has its
    /// keys.
    pub(super) fn add(&mut self, incarnation: Incarnation, channel: Channel, shared: bool) {
        self.unfinished = 0;
        if self.connections.len() >= HEARD {
            let spoken = self.spoken();
            self.connections.remove(usize::from(spoken == 0));
        }
        self.connections.push(Connection {
            incarnation,
            channel,
            shared,
        });
    }

    /// Counts an answer to a handshake challenge. The accepting end may make a connection from each
    /// answer, and keeps only its last few. Returns whether that end may by now have dropped every
    /// connection that this end has.
    pub(super) fn is_displaced_by_answer(&mut self) -> bool {
        self.unfinished += 1;
        self.unfinished >= HEARD
    }

    /// Returns the peer's incarnation (the run of its service) in the newest connection.
    fn run_state(&self) -> Option<Incarnation> {
        self.connections.last().map(|it| it.incarnation)
    }

    /// Returns the position of the connection on which this end sends.
    fn spoken(&self) -> usize {
        let fits = |it: &Connection| it.shared && Some(it.incarnation) == self.run_state();
        let newest = self.connections.len().saturating_sub(1);
        self.connections.iter().rposition(fits).unwrap_or(newest)
    }

    /// Returns the connection on which this end sends.
    pub(super) fn channel(&mut self) -> Option<&mut Channel> {
        let spoken = self.spoken();
        self.connections.get_mut(spoken).map(|it| &mut it.channel)
    }

    /// Verifies a frame with the keys of each connection, newest first, and returns its body.
    pub(super) fn verify<'a>(&mut self, frame: &Frame<'a>) -> Result<Cow<'a, [u8]>, Refusal> {
        for connection in self.connections.iter_mut().rev() {
            match connection.channel.verify(frame) {
                Err(Refusal::Tampered) => {}
                Ok(body) => {
                    connection.shared = true;
                    return Ok(body);
                }
                refused => return refused,
            }
        }
        Err(Refusal::Tampered)
    }
}
