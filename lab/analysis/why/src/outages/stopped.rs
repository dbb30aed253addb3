//! Finds the roles that an incident cannot have taken down, because they were stopped before it.

use std::collections::{BTreeMap, BTreeSet};

use logs::{Fact, Kind, Logs, Name, Time};

use super::SEARCH_MAX;
use super::role::{Change, change};
use crate::objects::backwards;

/// The seconds in which a role that moves is offline.
const MOVE_TAKES: i64 = 60;

/// What the rows since its last start show of a role.
#[derive(Default)]
struct State<'a> {
    /// The last start or stop of each resource; `None` is the role as a whole.
    last: BTreeMap<Option<&'a Name>, &'a Fact>,
    has_failed: bool,
}

fn is_start(fact: &Fact) -> bool {
    matches!(change(fact), Some(Change::Starting(_) | Change::Up(_)))
}

/// Returns the roles that had been taken offline in order before `at`, and not started since.
pub(super) fn roles(logs: &Logs, at: Time) -> BTreeSet<&Name> {
    let rows = logs.between(Time(i64::MIN), at);
    let rows = &rows[rows.len().saturating_sub(SEARCH_MAX)..];
    let mut states = BTreeMap::<&Name, State<'_>>::new();
    for fact in rows.iter().filter(|it| !it.kind.is_about_node()) {
        let Some(role) = fact.role.as_ref().or(fact.subject.as_ref()) else {
            continue;
        };
        let state = states.entry(role).or_default();
        state.has_failed = !is_start(fact) && (state.has_failed || fact.kind.is_trouble());
        if is_start(fact) || fact.detail.as_deref() == Some("Offline") {
            state.last.insert(fact.subject.as_ref(), fact);
        }
    }
    let is_moving = |role: &Name| {
        backwards(logs, at.plus(-MOVE_TAKES), at).any(|it| match it.kind {
            Kind::MoveRequested | Kind::RoleMoved => it.role.as_ref() == Some(role),
            kind => kind == Kind::StopRequested,
        })
    };
    states.retain(|role, state| {
        // One resource may be offline in a role that serves, so the last state of each counts.
        if state.last.len() > 1 {
            state.last.remove(&None);
        }
        let stop = state.last.values().map(|it| it.at).max();
        !state.has_failed
            && !state.last.values().any(|it| is_start(it))
            && stop.is_some_and(|it| it.plus(MOVE_TAKES) < at || !is_moving(role))
    });
    states.into_keys().collect()
}
