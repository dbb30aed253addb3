//! Facts for tests of this tier's managers.

use base::{Generation, Incarnation, NodeId, QuorumState};

/// A member of a quorate view that nothing is known of yet.
pub(crate) fn facts(me: NodeId) -> middle::Facts {
    middle::Facts {
        active: true,
        quorum: QuorumState::Held,
        ready: true,
        ..middle::Facts::new(me, Incarnation(1), Generation::default())
    }
}
