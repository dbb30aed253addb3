//! Explains moves: those that were requested, and those that failed.

use std::collections::BTreeMap;

use audit::Fault;
use logs::{Fact, Kind, Recurrence};

use super::{Burst, becomes_failed};
use crate::finding::{BurstFinding, values};
use crate::objects::{SEARCH_MAX, is_online, is_severe, objects, stem};
use crate::{Cause, Certainty, Class};

/// How long the outcome of a move is searched for, in seconds.
const MOVE_TAKES: i64 = 600;

/// What the rows show of a requested move, from the least to the most.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Progress {
    Requested,
    Offline,
    Completed,
}

/// Returns `None` if the role has failed or logged an error, which has a finding of its own.
fn progress(burst: &Burst<'_>, request: &Fact) -> Option<Progress> {
    let role = request.role.as_deref().map(stem);
    let mut progress = Progress::Requested;
    let mut has_error = false;
    let rows = burst.logs.between(request.at, request.at.plus(MOVE_TAKES));
    for row in rows.iter().take(SEARCH_MAX) {
        let is_own = role.is_none_or(|role| objects(row).any(|it| it == role));
        let has_failed = becomes_failed(row)
            || matches!(
                row.kind,
                Kind::MoveFailed
                    | Kind::OnlineFailed
                    | Kind::ResourceFailed
                    | Kind::RoleFailed
                    | Kind::Deadlock
            );
        // An extract seldom says which role a resource belongs to.
        if has_failed && (is_own || row.role.is_none() && row.kind == Kind::OnlineFailed) {
            return None;
        }
        match (row.kind, row.detail.as_deref().unwrap_or_default()) {
            _ if !is_own => {}
            (Kind::RoleState, "Online") | (Kind::ReplicaState, "PRIMARY_NORMAL") => {
                return Some(Progress::Completed);
            }
            (_, state) if is_online(row) || state == "moved" => progress = Progress::Completed,
            (_, state) if state.contains("Offline") || row.kind == Kind::ReplicaState => {
                progress = progress.max(Progress::Offline)
            }
            (Kind::OtherError, _) => {
                has_error |= row.recurrence == Recurrence::Rare && is_severe(row)
            }
            _ => {}
        }
    }
    if rows.len() > SEARCH_MAX && progress == Progress::Offline {
        // The failure of the move may be among the rows that were not read.
        progress = Progress::Requested;
    }
    (!has_error || progress == Progress::Completed).then_some(progress)
}

/// Returns one finding for the roles that have arrived, one for those that only went offline, and
/// one for the rest.
pub(super) fn requested<'a>(burst: &Burst<'a>) -> Vec<BurstFinding<'a>> {
    let requests = Vec::from_iter(
        burst
            .all()
            .filter_map(|it| Some((it, progress(burst, it)?))),
    );
    // One move has several rows, and the later ones follow some of its steps.
    let mut of_role = BTreeMap::new();
    for (request, progress) in &requests {
        let most = of_role.entry(&request.role).or_insert(*progress);
        *most = (*most).max(*progress);
    }
    let mut by_progress = BTreeMap::<_, Vec<_>>::new();
    for (request, _) in requests {
        by_progress
            .entry(of_role[&request.role])
            .or_default()
            .push(request);
    }
    by_progress
        .iter()
        .map(|(progress, facts)| outcome(facts, *progress))
        .collect()
}

fn outcome<'a>(facts: &[&'a Fact], progress: Progress) -> BurstFinding<'a> {
    let roles = values(facts.iter().copied(), |it| &it.role).unwrap_or_else(|| "A role".to_owned());
    if progress == Progress::Requested {
        let summary =
            format!("A move of {roles} was requested, and no row shows what came of that.");
        return BurstFinding::unknown(facts, Class::None, summary)
            .check("Add the logs of both nodes for the minutes after it.");
    }
    // No published log shows the rows of other than manual moves.
    let is_stated = facts
        .iter()
        .any(|it| it.kind == Kind::MoveRequested || it.detail.as_deref() == Some("Manual"));
    let certainty = if is_stated {
        Certainty::Proven
    } else {
        Certainty::Likely
    };
    let what = if progress == Progress::Completed {
        "moved"
    } else {
        "went offline"
    };
    let finding =
        BurstFinding::new(
            facts,
            (Class::None, Cause::NoFault, certainty),
            format!("{roles} {what} because a move was requested, which is no fault."),
        )
        .detail((progress < Progress::Completed).then(|| {
            "The rows do not show the arrival; the destination's log has that.".to_owned()
        }))
        .check("Nothing, if that was intended. The cluster log does not say who asked.");
    finding.played_as(
        Fault::Move(
            facts
                .iter()
                .find_map(|it| it.role.as_deref().map(str::to_owned)),
        ),
        None,
    )
}

pub(super) fn failed<'a>(burst: &Burst<'a>) -> BurstFinding<'a> {
    let name = burst.all().flat_map(objects).next();
    let (family, what) = match burst
        .all()
        .any(|it| it.provider() == logs::Provider::HyperV)
    {
        true => (
            "migration",
            format!("migration of {}", name.unwrap_or("a virtual machine")),
        ),
        false if burst.facts[0].event == Some(1677) => ("move", "drain".to_owned()),
        false => ("move", format!("move of {}", name.unwrap_or("a role"))),
    };

    let mut finding = BurstFinding::unknown(
        &burst.facts,
        Class::Move,
        format!("The {what} failed{}.", burst.place()),
    );
    finding
        .checks
        .extend(logs::checks_for(family).map(|it| format!("Check {it}.")));
    finding
}
