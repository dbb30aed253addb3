//! The cluster service as the world drives it. `node::Node` is the one that matters; tests of the
//! world itself use smaller ones.

use std::fmt;

use base::{Incarnation, NetworkId, NodeId, Now, QuorumState, Timestamp};
use bottom::netft::{Heartbeat, Routine};
use dyn_clone::DynClone;
use node::{Effect, Event, Frame, Node, NodeConfig, NodeSnapshot};

/// One incarnation of a cluster service. The driving rule: after any call, take all effects, then
/// come back at the deadline or with the next event.
pub trait Service: DynClone + Send {
    /// Whether it can turn frames into bytes and back.
    #[must_use]
    fn has_bytes() -> bool
    where
        Self: Sized,
    {
        false
    }
    /// Starts it.
    fn boot(config: NodeConfig, incarnation: Incarnation, entropy: [u8; 32], now: Now) -> Self
    where
        Self: Sized;
    /// Has it check its own invariants in every build.
    fn enable_assertions(&mut self) {}
    /// Something happened outside.
    fn handle(&mut self, now: Now, event: Event);
    /// Runs what is due.
    fn advance(&mut self, now: Now);
    /// When it next wants to run, by its own clock.
    fn deadline(&self) -> Option<Timestamp>;
    /// Moves everything that it wants done to `effects`, oldest first.
    fn drain(&mut self, effects: &mut Vec<Effect>);
    /// Its state as plain data.
    fn snapshot(&self) -> NodeSnapshot;
    /// Where the quorum of its view stands, for services that have one: it may change silently.
    fn quorum(&self) -> Option<QuorumState> {
        None
    }
    /// A frame as bytes for one receiver.
    fn seal(&mut self, _to: NodeId, _frame: &Frame) -> Option<Vec<u8>> {
        None
    }
    /// Takes in a heartbeat if nothing but a reply follows from it.
    fn routine(&mut self, _: Timestamp, _: NetworkId, _: NodeId, _: Heartbeat) -> Option<Routine> {
        None
    }
    /// The node whose drivers go on while its service hangs.
    fn drivers(&mut self) -> Option<&mut Node> {
        None
    }
    /// What bytes from a network are.
    fn unseal(&mut self, _network: NetworkId, _bytes: &[u8]) -> Option<Event> {
        None
    }
}

dyn_clone::clone_trait_object!(Service);

impl fmt::Debug for dyn Service {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.snapshot().fmt(f)
    }
}

/// Starts a service of one type.
pub(crate) type Boot = fn(NodeConfig, Incarnation, [u8; 32], Now) -> Box<dyn Service>;

impl Service for Node {
    fn has_bytes() -> bool {
        true
    }

    fn boot(config: NodeConfig, incarnation: Incarnation, entropy: [u8; 32], now: Now) -> Self {
        Self::boot(config, incarnation, entropy, now)
    }

    fn enable_assertions(&mut self) {
        self.enable_assertions();
    }

    fn handle(&mut self, now: Now, event: Event) {
        self.handle(now, event);
    }

    fn routine(
        &mut self,
        now: Timestamp,
        network: NetworkId,
        from: NodeId,
        heartbeat: Heartbeat,
    ) -> Option<Routine> {
        self.routine(now, network, from, heartbeat)
    }

    fn drivers(&mut self) -> Option<&mut Node> {
        Some(self)
    }

    fn advance(&mut self, now: Now) {
        self.advance(now);
    }

    fn deadline(&self) -> Option<Timestamp> {
        self.deadline()
    }

    fn drain(&mut self, effects: &mut Vec<Effect>) {
        self.swap_effects(effects);
    }

    fn snapshot(&self) -> NodeSnapshot {
        self.snapshot()
    }

    fn quorum(&self) -> Option<QuorumState> {
        Some(self.quorum())
    }

    fn seal(&mut self, to: NodeId, frame: &Frame) -> Option<Vec<u8>> {
        self.seal(to, frame)
    }

    fn unseal(&mut self, network: NetworkId, bytes: &[u8]) -> Option<Event> {
        self.unseal(network, bytes)
    }
}
