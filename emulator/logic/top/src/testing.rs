//! Builds the node state (the facts) for tests of this tier's managers, and calls them.

use base::{Generation, Incarnation, Manager, NodeId, Now, Outbox, QuorumState, Rng};

use crate::Context;

pub(crate) fn node(number: u8) -> NodeId {
    NodeId::new(number).expect("1 to 64")
}

/// Returns the facts of a member of a quorate view, with an empty configuration.
pub(crate) fn facts(me: NodeId) -> middle::Facts {
    middle::Facts {
        active: true,
        quorum: QuorumState::Held,
        ready: true,
        ..middle::Facts::new(me, Incarnation(1), Generation::default())
    }
}

/// Passes an input to a manager, checks its invariants, and returns its outputs.
pub(crate) fn handle<M>(manager: &mut M, facts: &middle::Facts, input: M::Input) -> Vec<M::Output>
where
    M: for<'a> Manager<Context<'a> = Context<'a>>,
{
    let mut out = Outbox::default();
    let mut cx = Context {
        now: Now::default(),
        me: facts.me,
        bottom: &bottom::Facts::default(),
        middle: facts,
        rng: &mut Rng::new(1, 1),
    };
    manager.handle(&mut cx, input, &mut out);
    manager.check(&cx);
    out.drain().collect()
}
