//! Explains roles and services that went offline without a row of failure.

use logs::{Fact, Kind, Logs};

use super::roles::MORE_LOGS;
use super::{Burst, becomes_failed};
use crate::finding::{BurstFinding, Facts, and};
use crate::objects::{forwards, is_online, may_share_node};
use crate::reasons::words;
use crate::{Cause, Certainty, Class};

/// The seconds around a stop in which its reason is searched, and after it its end.
const AROUND: i64 = 300;
const RETURN_MAX: i64 = 3_600;

/// Returns whether a role that an event shows offline is on its way to another node.
pub(super) fn is_move(logs: &Logs, offline: &Fact) -> bool {
    let mut near = forwards(logs, offline.at.plus(-AROUND), offline.at.plus(AROUND));
    near.any(|it| it.kind == Kind::RoleMoved && it.role == offline.role)
}

/// Explains a resource that was taken offline and came back, with no failure that may be its
/// role's.
fn planned<'a>(burst: &Burst<'a>, names: &str) -> Option<BurstFinding<'a>> {
    let first = Some(burst.facts[0])
        .filter(|it| matches!(it.kind, Kind::ResourceState | Kind::RoleState))?;
    let is_own = |it: &Fact| {
        it.subject.is_some() && it.subject == first.subject
            || it.role.is_some() && it.role == first.role
    };
    let is_request = |it: &Fact| {
        it.kind == Kind::MoveRequested || it.kind == Kind::RoleMoved && it.detail.is_some()
    };
    let may_explain = |it: &Fact| match it.kind.is_only_error() || it.kind == Kind::VolumePaused {
        true => is_own(it),
        false => {
            (it.kind.is_trouble() || becomes_failed(it) || is_request(it))
                && it
                    .role
                    .as_ref()
                    .zip(first.role.as_ref())
                    .is_none_or(|(a, b)| a == b)
        }
    };
    let back = forwards(burst.logs, first.at, first.at.plus(RETURN_MAX))
        .find(|it| is_own(it) && is_online(it))?;
    // All rows: only a complete search shows that there was no failure.
    let mut rows = burst
        .logs
        .between(first.at.plus(-AROUND), back.at.plus(30))
        .iter();
    let target = forwards(burst.logs, first.at.plus(-AROUND), back.at.plus(30))
        .filter(|it| it.kind == Kind::RoleMoved && is_own(it))
        .last()
        .and_then(|it| it.subject.as_ref());
    let moved = target
        .map(|it| format!(", moved to {it},"))
        .unwrap_or_default();
    let summary = format!("{names} was taken offline in order{moved} and is online again.");
    (!rows.any(may_explain)).then(|| {
        BurstFinding::new(
            &burst.facts,
            (Class::None, Cause::NoFault, Certainty::Likely),
            summary,
        )
        .check("No row shows a failure. The cluster log has the request.")
    })
}

pub(super) fn explain<'a>(burst: &Burst<'a>) -> BurstFinding<'a> {
    let names = burst
        .all()
        .filter_map(|fact| fact.role.as_deref().or(fact.subject.as_deref()));
    let first = burst.facts[0];
    let place = burst.place();
    let names = and(names).unwrap_or_else(|| "The SQL Server instance".to_owned());
    if let Some(finding) = planned(burst, &names) {
        return finding;
    }
    let own = forwards(burst.logs, first.at.plus(-AROUND), first.at.plus(AROUND))
        .filter(|it| may_share_node(it, first));
    let request = own
        .clone()
        .find(|it| it.kind == Kind::ShutdownRequested && it.at <= first.at)
        .or(burst.all().first_of(Kind::SqlStopping));
    let secondary = own.of(&[Kind::ReplicaState]).find(|it| {
        it.at >= first.at
            && it.role == first.role
            && it.detail.as_deref() == Some("SECONDARY_NORMAL")
    });
    let (summary, check) = match (request, secondary) {
        (Some(row), _) => (
            format!("{names} stopped{place} on request: {}.", words(row)),
            "Event 1074 in the System log names who restarted Windows; cluster.log shows a move.",
        ),
        (_, Some(_)) => (
            format!(
                "{names} was handed to another replica, and is a secondary{place} now. The rows \
                 show no failure, as in a planned failover."
            ),
            "The cluster log or the new primary's ERRORLOG shows whether it was requested.",
        ),
        _ => (
            format!("{names} went offline, for a reason that the rows do not show."),
            MORE_LOGS,
        ),
    };
    let mut finding = BurstFinding::unknown(&burst.facts, Class::Offline, summary).check(check);
    finding.reason = request.or(secondary);
    finding
}
