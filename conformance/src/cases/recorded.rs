//! LooksAlive and IsAlive as a resource sees them. These cases use only the calls that a Generic
//! Script has recorded and the states that the cluster shows, so they apply to real clusters of any
//! shape.
//!
//! A *mark* is a position in the list of recorded calls; what comes after it is new.

mod every_node;
mod failures;
mod polling;

use std::time::Duration;

use base::EntryName::{self, IsAlive, LooksAlive};
use base::GroupState;

use super::secs;
use crate::case::{Case, Stop};
use crate::lab::Lab;
use crate::observation::{Call, Observation};
use crate::trial::Trial;

/// The resource of these cases.
const SCRIPT: &str = "app/script";
/// A policy with check intervals of a few seconds. IsAlive's is a multiple of LooksAlive's, in case
/// a cluster counts one in units of the other.
const OFTEN: &str = "poll: { looks-alive: 3s, is-alive: 6s }";
/// A time that is long enough for two of each check at the intervals of `OFTEN`.
const WATCH: Duration = secs(16);

pub(super) fn cases() -> Vec<Case> {
    polling::cases()
        .into_iter()
        .chain(failures::cases())
        .chain(every_node::cases())
        .collect()
}

/// Forms a cluster of at least `nodes` nodes, with a script that has this policy.
fn form(trial: &mut Trial<'_>, nodes: u8, policy: &str) -> Result<(), Stop> {
    let script = format!("{{ type: generic-script, script: 'true', policy: {{ {policy} }} }}");
    let group = format!("{{ resources: {{ script: {script} }} }}");
    trial.form(&Lab::at_least(nodes).group("app", &group))
}

/// Moves each group to its node, and waits until all are online there.
///
/// Fails as soon as a node has not started its group, if another node has started one.
fn place(trial: &mut Trial<'_>, places: &[(&str, &str)], bound: Duration) -> Result<(), Stop> {
    let mark = mark(trial);
    for (group, node) in places {
        if trial.owner(group)? != *node {
            trial.act(format!("{{ do: move, group: {group}, to: {node} }}"))?;
        }
    }
    let is_there = |seen: &Observation, (group, node): &(&str, &str)| {
        seen.online(group) && seen.owner(group) == Some(node)
    };
    let has_not_started = |seen: &Observation, (group, node): &(&str, &str)| match seen.owner(group)
    {
        Some(owner) if owner == *node => seen.group_state(group) == GroupState::Failed,
        _ => since(seen, mark).any(|it| {
            it.entry == EntryName::Online
                && it.node != *node
                && it.resource.split('/').next() == Some(group)
        }),
    };
    trial.needs(bound, "each role is on its node", |seen| {
        places
            .iter()
            .all(|it| is_there(seen, it) || has_not_started(seen, it))
    })?;
    let is_rehearsal = trial.is_rehearsal();
    let seen = trial.seen();
    let unable = Vec::from_iter(
        places
            .iter()
            .filter(|it| has_not_started(seen, it))
            .map(|(_, node)| *node),
    );
    let able = seen.calls.iter().find(|it| {
        it.entry == EntryName::Online && !it.failed && !unable.contains(&it.node.as_str())
    });
    match (unable.join(", "), able) {
        (unable, _) if unable.is_empty() || is_rehearsal => Ok(()),
        (unable, Some(call)) => Err(Stop::Failed(format!(
            "{unable} cannot start a resource that {} can",
            call.node
        ))),
        (unable, None) => Err(Stop::Inconclusive(format!(
            "the script of the case does not start on {unable}"
        ))),
    }
}

/// Returns the number of calls so far, as a mark for later calls.
fn mark(trial: &mut Trial<'_>) -> usize {
    trial.seen().calls.len()
}

fn since(seen: &Observation, mark: usize) -> impl Iterator<Item = &Call> {
    seen.calls.iter().skip(mark)
}

/// Returns the health checks after the mark.
fn checks(trial: &mut Trial<'_>, mark: usize) -> Vec<Call> {
    let checks = since(trial.seen(), mark).filter(|it| it.entry.is_check());
    checks.cloned().collect()
}

/// Lets time pass, and returns the health checks of that time.
fn watch(trial: &mut Trial<'_>, time: Duration) -> Vec<Call> {
    let mark = mark(trial);
    trial.run(time);
    checks(trial, mark)
}

/// Asserts that both checks are called, and only on the node that owns the group.
fn checked_on_the_owner(trial: &mut Trial<'_>) -> Result<(), Stop> {
    let owner = trial.owner("app")?;
    let calls = watch(trial, WATCH);
    for entry in [LooksAlive, IsAlive] {
        let is_called = count(&calls, entry) > 0;
        trial.check(&format!("{} is called", entry.label()), is_called)?;
    }
    let elsewhere = calls.iter().find(|it| it.node != owner);
    let elsewhere = elsewhere.map(|it| it.node.clone());
    trial.equal(
        &format!("the node with checks besides {owner}"),
        elsewhere,
        None,
    )
}

fn count(calls: &[Call], entry: EntryName) -> usize {
    calls.iter().filter(|it| it.entry == entry).count()
}
