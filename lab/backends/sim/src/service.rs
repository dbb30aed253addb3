//! The interface through which the simulator drives a cluster service. `node::Node` is the real
//! implementation; the simulator's own tests use smaller ones.

use std::fmt;

use base::{Incarnation, NetworkId, NodeId, Now, QuorumState, Timestamp};
use bottom::netft::{Heartbeat, Routine};
use dyn_clone::DynClone;
use node::{Effect, Event, Frame, Node, NodeConfig, NodeSnapshot};

/// One incarnation (one run, from start to exit) of a cluster service. After any call, the caller
/// must drain all effects (the I/O that the service requests), then call again at the deadline or
/// with the next event.
pub trait Service: DynClone + Send {
    /// Returns whether it can encode frames as bytes and decode them.
    #[must_use]
    fn has_bytes() -> bool
    where
        Self: Sized,
    {
        false
    }
    /// Starts the service.
    fn boot(config: NodeConfig, incarnation: Incarnation, entropy: [u8; 32], now: Now) -> Self
    where
        Self: Sized;
    /// Enables its internal assertions, in release builds too.
    fn enable_assertions(&mut self) {}
    /// Handles an event.
    fn handle(&mut self, now: Now, event: Event);
    /// Runs the timers that are due.
    fn advance(&mut self, now: Now);
    /// Returns when it has to run next, by its own clock.
    fn deadline(&self) -> Option<Timestamp>;
    /// Moves its pending effects to `effects`, oldest first.
    fn drain(&mut self, effects: &mut Vec<Effect>);
    /// Returns its state as plain data.
    fn snapshot(&self) -> NodeSnapshot;
    /// Returns the quorum state of the service's membership view, if it has one. The state may
    /// change without the service logging anything.
    fn quorum(&self) -> Option<QuorumState> {
        None
    }
    /// Encodes a frame as bytes for one receiver.
    fn seal(&mut self, _to: NodeId, _frame: &Frame) -> Option<Vec<u8>> {
        None
    }
    /// Handles a heartbeat on the fast path; `None` if it needs more than a reply.
    fn routine(&mut self, _: Timestamp, _: NetworkId, _: NodeId, _: Heartbeat) -> Option<Routine> {
        None
    }
    /// Returns the node logic, so that the caller can keep its network and disk drivers running
    /// while the service hangs; `None` for services without drivers.
    fn drivers(&mut self) -> Option<&mut Node> {
        None
    }
    /// Decodes the bytes of a datagram into an event.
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
