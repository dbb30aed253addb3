//! Finds the errors that a resource also logs when it starts well, which explain no failed start.

use std::collections::{BTreeMap, BTreeSet};

use crate::{Fact, Kind, Name, Time};

/// The seconds before a resource is online in which its errors belong to that start.
const START_TAKES: i64 = 60;
/// An error within this many seconds of a failure belongs to that failure, not to the restart.
const AFTERMATH: i64 = 2;

/// Sets [`Quote::is_in_good_start`](crate::Quote::is_in_good_start) in `facts`, which are in order
/// of time.
pub(crate) fn mark(facts: &mut [Fact]) {
    // For each resource: the time of its last failure, and its errors since. An error's *shape* is
    // a hash that is equal for errors that differ only in their numbers.
    let mut since_failure = BTreeMap::<&Name, (Option<Time>, Vec<(Time, u64)>)>::new();
    let mut harmless = BTreeSet::new();
    for fact in facts.iter() {
        let Some(resource) = fact.subject.as_ref().filter(|_| !fact.kind.is_about_node()) else {
            continue;
        };
        let state = fact
            .detail
            .as_deref()
            .filter(|_| fact.kind == Kind::ResourceState);
        let (failure, errors) = since_failure.entry(resource).or_default();
        if fact.kind == Kind::ResourceOnline || state == Some("Online") {
            let own = errors
                .drain(..)
                .filter(|(at, _)| fact.at <= at.plus(START_TAKES));
            harmless.extend(own.map(|(_, shape)| shape));
        } else if fact.kind.is_trouble() && !fact.kind.is_only_error()
            || state.is_some_and(|it| it.contains("Fail"))
        {
            *failure = Some(fact.at);
            errors.clear();
        } else if fact.kind.is_only_error() && failure.is_none_or(|it| fact.at > it.plus(AFTERMATH))
        {
            errors.extend(
                fact.quote
                    .as_ref()
                    .and_then(|it| Some((fact.at, it.shape?))),
            );
        }
    }
    let errors = facts.iter_mut().filter(|it| it.kind.is_only_error());
    for quote in errors.filter_map(|it| it.quote.as_mut()) {
        quote.is_in_good_start = quote.shape.is_some_and(|it| harmless.contains(&it));
    }
}
