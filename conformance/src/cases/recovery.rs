//! Steps that break a resource and assert how its group recovers.
//!
//! A *mark* is a position in the list of the cluster's events; what comes after it is new.

use std::time::Duration;

use super::{EVENTUALLY, secs};
use crate::case::Stop;
use crate::observation::{Observation, Sign};
use crate::subject::Of;
use crate::trial::Trial;
use crate::words::Worded;

/// The time for which a group must be online on its old node to count as restarted. Before that,
/// "online" may be a stale state that does not show the failure yet.
const RESTARTED_AFTER: Duration = secs(3);

/// Returns `policy` with a PendingTimeout that is short enough to bound restarts and moves. On
/// Pacemaker, where programs accept no policy settings, nothing is added.
pub(super) fn prompt(trial: &Trial<'_>, policy: &str) -> String {
    match trial.shape().is_some_and(|it| it.is_pacemaker()) {
        true => policy.to_owned(),
        false => format!("pending: 5s, {policy}"),
    }
}

/// Returns the longest time that a resource's settings allow for a restart or a move: its
/// RestartDelay, and its PendingTimeout for the stop and for the start. The result is at most
/// [`EVENTUALLY`]. Emulated labs always get that maximum, because their groups may have many
/// resources.
pub(super) fn bound(trial: &mut Trial<'_>, resource: &str) -> Result<Duration, Stop> {
    let is_windows = trial.shape().is_some_and(|it| !it.is_pacemaker());
    let Some((group, name)) = resource.split_once('/').filter(|_| is_windows) else {
        return Ok(EVENTUALLY);
    };
    let of = Of::Resource(group.to_owned(), name.to_owned());
    let delay = trial.setting(&of, "RestartDelay")?.unwrap_or_default();
    let pending = trial.number(&of, "PendingTimeout")?;
    let millis = u64::from(delay) + 2 * u64::from(pending);
    Ok(Duration::from_millis(millis).min(EVENTUALLY))
}

/// Breaks a resource once and waits until IsAlive has seen it. Returns the mark before the fault.
pub(super) fn break_once(trial: &mut Trial<'_>, resource: &str) -> Result<usize, Stop> {
    let id = trial.id(resource)?;
    let mark = trial.mark();
    trial.fault(format!("{{ resource: {resource}, do: fail }}"))?;
    trial.needs(secs(70), "IsAlive sees the fault", |seen| {
        seen.signs(mark).any(|(_, it)| it == Sign::Failure(id))
    })?;
    Ok(mark)
}

/// Breaks a resource once; it must come back on the node where it is.
pub(super) fn restarts_in_place(
    trial: &mut Trial<'_>,
    resource: &str,
    group: &str,
) -> Result<(), Stop> {
    let owner = trial.owner(group)?;
    let bound = bound(trial, resource)?;
    let mark = break_once(trial, resource)?;
    trial.within(bound, "the group is online again", |seen| {
        seen.online(group)
    })?;
    let moved = trial.seen().showing(mark, Sign::Moved);
    let now = trial.owner(group)?;
    let moves = moved.words();
    trial.check(
        &format!("it is restarted on {owner}, and it was moved to {moves}"),
        now == owner && moved.is_empty(),
    )
}

/// Breaks a resource once; its group must come online on another node.
pub(super) fn fails_over(trial: &mut Trial<'_>, resource: &str, group: &str) -> Result<(), Stop> {
    let owner = trial.owner(group)?;
    let bound = bound(trial, resource)?;
    break_once(trial, resource)?;
    let is_here = |seen: &Observation| seen.owner(group) == Some(owner.as_str());
    let mut back_since = None;
    let is_decided = |seen: &Observation| {
        back_since = seen.online(group).then(|| back_since.unwrap_or(seen.at));
        back_since.is_some_and(|since| !is_here(seen) || seen.at >= since + RESTARTED_AFTER)
    };
    trial.within(
        bound + RESTARTED_AFTER,
        "the group is online again",
        is_decided,
    )?;
    let has_moved = !is_here(trial.seen());
    let what = format!("it fails over from {owner}, and it was restarted in place");
    trial.check(&what, has_moved)?;
    let expected = format!("not {owner}");
    let now = trial.owner(group)?;
    trial.outcome("the owner after the failure", expected, now);
    Ok(())
}
