//! Calls a manager of this tier in a test.

use base::{Manager, NodeId, Now, Outbox, Rng, Timestamp};

use crate::{Context, Facts};

pub(crate) fn node(number: u8) -> NodeId {
    NodeId::new(number).expect("1 to 64")
}

/// Passes an input to a manager, or without one runs its timers. Then it checks the manager's
/// invariants, and returns its outputs.
pub(crate) fn call<M>(
    manager: &mut M,
    me: NodeId,
    mono: Timestamp,
    input: Option<M::Input>,
) -> Vec<M::Output>
where
    M: for<'a> Manager<Context<'a> = Context<'a>>,
{
    let mut out = Outbox::default();
    let mut cx = Context {
        now: Now {
            mono,
            ..Now::default()
        },
        me,
        facts: &Facts::default(),
        rng: &mut Rng::new(1, 1),
    };
    match input {
        Some(input) => manager.handle(&mut cx, input, &mut out),
        None => manager.expire(&mut cx, &mut out),
    }
    manager.check(&cx);
    out.drain().collect()
}
