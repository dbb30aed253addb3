//! The secured connections with one peer.
//!
//! The messages of a handshake may overtake each other, so that one end secures a connection that
//! the other never hears of. Each end therefore hears the last few, and speaks on the newest of
//! which it knows that the other end has it too.

use std::borrow::Cow;

use base::Incarnation;

use super::channel::{Channel, Frame};
use super::messages::{Refusal, SecurityLevel};

/// How many connections are heard.
const HEARD: usize = 4;

/// A connection, and whether the peer has shown that it knows its keys.
#[derive(Clone, Debug)]
struct Connection {
    incarnation: Incarnation,
    channel: Channel,
    shared: bool,
}

/// The connections with one peer, the newest last; at least one.
#[derive(Clone, Debug, Default)]
pub(super) struct Link {
    connections: Vec<Connection>,
    /// As connector: the challenges answered since the newest connection was made.
    unfinished: usize,
    /// The level that the peer says it is set to.
    pub(super) peer_level: SecurityLevel,
}

impl Link {
    /// The handshake with this incarnation of the peer has ended. `shared`: the peer has the keys
    /// already.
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

    /// Counts an answer to a challenge, of which the acceptor may make a connection. Returns
    /// whether these may have displaced every connection that this end has.
    pub(super) fn is_displaced_by_answer(&mut self) -> bool {
        self.unfinished += 1;
        self.unfinished >= HEARD
    }

    /// Which incarnation of the peer the newest connection is with.
    fn run_state(&self) -> Option<Incarnation> {
        self.connections.last().map(|it| it.incarnation)
    }

    /// Where the connection stands that this end speaks on.
    fn spoken(&self) -> usize {
        let fits = |it: &Connection| it.shared && Some(it.incarnation) == self.run_state();
        let newest = self.connections.len().saturating_sub(1);
        self.connections.iter().rposition(fits).unwrap_or(newest)
    }

    /// The connection that this end speaks on.
    pub(super) fn channel(&mut self) -> Option<&mut Channel> {
        let spoken = self.spoken();
        self.connections.get_mut(spoken).map(|it| &mut it.channel)
    }

    /// The body behind this header, if it is of one of the connections.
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
