//! Helpers for the cases about SQL Server, Hyper-V and Storage Spaces Direct.
//!
//! A *mark* is a position in the list of the cluster's events; what comes after it is new.

use std::time::Duration;

use base::{Notice, ProductEvent};

use super::EVENTUALLY;
use crate::case::Stop;
use crate::observation::{Event, Observation};
use crate::trial::Trial;

/// Returns the events of a kind since a mark.
pub(super) fn reported(
    seen: &Observation,
    mark: usize,
    kind: ProductEvent,
) -> impl Iterator<Item = &Event> {
    let events = seen.since(mark);
    events.filter(move |it| matches!(it.notice, Notice::OfProduct { event, .. } if event == kind))
}

/// Asserts that an event comes, and returns the time of the first since the mark.
pub(super) fn reports(
    trial: &mut Trial<'_>,
    mark: usize,
    kind: ProductEvent,
) -> Result<Duration, Stop> {
    let first = |seen: &Observation| reported(seen, mark, kind).next().map(|it| it.at);
    trial.within(
        EVENTUALLY,
        &format!("`{}` is reported", kind.label()),
        |seen| first(seen).is_some(),
    )?;
    Ok(first(trial.seen()).unwrap_or_default())
}

/// Asserts how often an event has come since the mark.
pub(super) fn count_is(
    trial: &mut Trial<'_>,
    mark: usize,
    kind: ProductEvent,
    expected: usize,
) -> Result<(), Stop> {
    let count = reported(trial.seen(), mark, kind).count();
    trial.equal(
        &format!("how often `{}` is reported", kind.label()),
        count,
        expected,
    )
}

/// Asserts that a group comes online on a node.
pub(super) fn runs_on(trial: &mut Trial<'_>, group: &str, node: &str) -> Result<(), Stop> {
    trial.within(
        EVENTUALLY,
        &format!("{group} is online on {node}"),
        |seen| seen.online(group) && seen.owner(group) == Some(node),
    )
}
