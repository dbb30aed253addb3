//! Builds the state (the facts) that one node's managers read, for tests of those managers.

use std::collections::BTreeMap;

use base::{
    Generation, Incarnation, Manager, NodeId, NodeSet, Now, Outbox, PaxosTag, Rng, Timestamp,
    ViewId,
};

use crate::membership::{MemberReport, Synchronised, View};
use crate::settings::NodeSettings;
use crate::{Context, Facts};

/// Returns the node with this number.
pub(crate) fn node(number: u8) -> NodeId {
    NodeId::new(number).unwrap()
}

/// Returns the set of the nodes with these numbers.
pub(crate) fn nodes(numbers: &[u8]) -> NodeSet {
    numbers.iter().map(|number| node(*number)).collect()
}

/// Returns the settings of node `number`, without network interfaces.
pub(crate) fn configured(number: u8) -> NodeSettings {
    NodeSettings {
        name: format!("n{number}"),
        weight: 1,
        dynamic_weight: 1,
        site: String::new(),
        interfaces: BTreeMap::new(),
        version: Generation::V2022,
    }
}

/// Returns the facts of a node that has not read its database yet.
pub(crate) fn blank_facts(me: NodeId) -> Facts {
    Facts::new(me, Incarnation(1), Generation::V2022)
}

/// Returns the regroup report of a member that was not active and has an empty database.
pub(crate) fn blank_report() -> MemberReport {
    MemberReport {
        incarnation: Incarnation(1),
        active: false,
        tag: PaxosTag::default(),
        applied: 0,
        prepared: None,
        synchronised: Synchronised::default(),
        holds_witness: false,
        forced: None,
        silent: BTreeMap::new(),
        formed_by_witness: None,
        departures: Default::default(),
    }
}

/// Returns a view in which every member's report is a `blank_report`.
pub(crate) fn view(epoch: u64, members: NodeSet) -> View {
    let reports: BTreeMap<_, _> = members.iter().map(|node| (node, blank_report())).collect();
    View {
        id: ViewId {
            epoch,
            coordinator: members.first().unwrap(),
            incarnation: Incarnation(1),
        },
        members,
        reports,
    }
}

/// Calls `call` with a context of these facts at `now`.
pub(crate) fn with_context<T>(
    facts: &Facts,
    now: Timestamp,
    call: impl FnOnce(&mut Context<'_>) -> T,
) -> T {
    let mut rng = Rng::new(0, 0);
    call(&mut Context {
        now: Now {
            mono: now,
            ..Now::default()
        },
        bottom: &bottom::Facts::default(),
        facts,
        rng: &mut rng,
    })
}

/// Hands a manager an input, or without one runs its timers; then runs its assertions.
pub(crate) fn call<M>(
    manager: &mut M,
    facts: &Facts,
    now: Timestamp,
    input: Option<M::Input>,
) -> Vec<M::Output>
where
    M: for<'a> Manager<Context<'a> = Context<'a>>,
{
    let mut out = Outbox::default();
    with_context(facts, now, |cx| {
        match input {
            Some(input) => manager.handle(cx, input, &mut out),
            None => manager.expire(cx, &mut out),
        }
        manager.check(cx);
    });
    out.drain().collect()
}
