//! Explains a lost node by its own rows (log entries) about the end of Windows or of its cluster
//! service. Each rule takes a *burst* of related rows, and returns a finding if it applies.

use audit::Fault;
use logs::{CodeKind, Fact, Kind};

use super::burst::{Burst, LOSSES, ROUTES};
use super::silence::{begins_with, lasting, writer};
use crate::finding::{BurstFinding, Facts, and, values};
use crate::objects::may_share_node;
use crate::{Cause, Certainty, Class};

/// The seconds by which the clocks of two nodes, or the events of one, may be out of order.
const SLACK: i64 = 3;
/// ERROR_CLUSTER_NO_QUORUM, with which the service ends on purpose.
const NO_QUORUM: u32 = 5925;

pub(super) fn halted<'a>(burst: &Burst<'a>) -> Option<BurstFinding<'a>> {
    let halt = begins_with(burst, Kind::ServiceHalted).filter(|_| crash(burst).is_none())?;
    Some(service_ended(burst, halt, "ended by itself"))
}

pub(super) fn terminated<'a>(burst: &Burst<'a>) -> Option<BurstFinding<'a>> {
    Some(service_ended(
        burst,
        begins_with(burst, Kind::ServiceTerminated)?,
        "ended while Windows ran on",
    ))
}

/// Windows also reports a crash of a service that ends for lack of quorum, so the node must not
/// have lost others before.
pub(super) fn service_crash<'a>(burst: &Burst<'a>) -> Option<BurstFinding<'a>> {
    let end = burst.all().first_of(Kind::ServiceCrashed)?;
    let mut earlier = burst
        .all()
        .filter(|it| it.at <= end.at.plus(SLACK) && may_share_node(it, end));
    let is_consequence = earlier.any(|it| {
        it.kind == Kind::QuorumLost
            || it.code().is_some_and(|it| it.value == NO_QUORUM) && burst.loss.is_some()
            || it.at <= end.at && (LOSSES.contains(&it.kind) || ROUTES.contains(&it.kind))
    });
    (!is_consequence && end.at <= burst.noticed().plus(SLACK))
        .then(|| service_ended(burst, end, "ended unexpectedly while Windows ran on"))
}

fn service_ended<'a>(burst: &Burst<'a>, end: &'a Fact, how: &str) -> BurstFinding<'a> {
    let node = writer(end);
    let facts = Vec::from_iter([end].into_iter().chain(burst.all().filter(|it| *it != end)));
    let mut finding = BurstFinding::unknown(
        &facts,
        Class::ServiceEnded,
        format!("The cluster service on {node} {how}."),
    )
    .with_reason(burst.logs);
    finding.nodes.extend(end.node.as_deref());
    finding.checks.clear();
    finding
        .check(format!(
            "Read the last errors in the cluster log of {node} before that time, and events 7024, \
             7031 and 1000 in its System and Application logs."
        ))
        .played_as(
            Fault::KillService(Vec::from_iter(end.node.as_deref().map(str::to_owned))),
            None,
        )
}

/// Proves a crash only of the nodes that report an unclean shutdown.
pub(super) fn crash<'a>(burst: &Burst<'a>) -> Option<BurstFinding<'a>> {
    let is_alone = burst.silent.is_empty() && burst.loss.is_none();
    let rows = Vec::from_iter(
        burst
            .all()
            .of(&[Kind::UncleanShutdown])
            .filter(|it| is_alone || it.node.is_none() || burst.is_by_silent(it)),
    );
    let first = *rows.first()?;
    if has_ended_before(burst, first) {
        return None;
    }
    let named = values(rows.iter().copied(), |it| &it.node);
    let certainty = if is_alone || named.is_some() {
        Certainty::Proven
    } else {
        Certainty::Likely
    };
    let others = burst
        .silent
        .iter()
        .copied()
        .filter(|node| named.is_some() && rows.iter().all(|it| writer(it) != *node));
    let others =
        and(others).map(|it| format!("{it} left the cluster too; no row shows a crash there."));
    let names = named.unwrap_or_else(|| {
        if is_alone {
            "a node".to_owned()
        } else {
            burst.silent_words()
        }
    });
    let stop = rows
        .iter()
        .find_map(|it| Some((*it, it.code().filter(|it| it.kind == CodeKind::Stop)?)));
    let (summary, check) = match stop {
        Some((_, code)) => (
            format!("{names} crashed with {code}."),
            stop_check(code.value).to_owned(),
        ),
        None => (
            format!(
                "{names} lost power, crashed or was reset: Windows reports an unclean shutdown at \
                 its next start."
            ),
            hardware_check(&names),
        ),
    };
    let mut finding = BurstFinding::new(
        &burst.facts,
        (Class::NodeLost, Cause::NodeDown, certainty),
        summary,
    );
    finding.reason = Some(stop.map_or(first, |(row, _)| row));
    finding
        .nodes
        .extend(rows.iter().filter_map(|it| it.node.as_deref()));
    let nodes = if finding.nodes.is_empty() {
        burst.silent_nodes()
    } else {
        finding.nodes.iter().map(|it| (*it).to_owned()).collect()
    };
    Some(
        finding
            .detail(others)
            .check(check)
            .played_as(Fault::PowerOff(nodes), lasting(burst.absence())),
    )
}

/// A service that has ended before a crash is the earlier fault, unless its watchdog stopped
/// Windows.
fn has_ended_before(burst: &Burst<'_>, boot: &Fact) -> bool {
    let mut ends = burst.all().of(&[
        Kind::QuorumLost,
        Kind::ServiceCrashed,
        Kind::ServiceTerminated,
        Kind::ServiceHalted,
    ]);
    boot.node.is_some()
        && ends.any(|it| {
            it.node == boot.node && it.at < boot.at && !matches!(it.event, Some(4869 | 4870))
        })
}

/// Explains a quarantine without the rows of the losses that led to it.
pub(super) fn quarantined<'a>(burst: &Burst<'a>) -> Option<BurstFinding<'a>> {
    let rows = burst.all().of(&[Kind::NodeQuarantined]);
    let nodes = Vec::from_iter(rows.filter_map(|it| it.subject.as_deref()));
    let names = and(nodes.iter().copied()).filter(|_| burst.loss.is_none())?;
    let summary = format!("{names} kept leaving the cluster; these rows do not show why.");
    let mut finding = BurstFinding::unknown(&burst.facts, Class::NodeLost, summary)
        .or(&[Cause::NetworkLost, Cause::NodeDown])
        .check(format!(
            "Add the cluster log and the System log of {names} for the hour before."
        ));
    finding.nodes.extend(nodes);
    Some(finding)
}

fn stop_check(code: u32) -> &'static str {
    match code {
        0x9e => "Find in the dump what hung, often storage. Updating netft.sys does not help.",
        _ => "Open the dump in a debugger: `!analyze -v` names the driver.",
    }
}

/// Mentions the unclean shutdowns in a burst that has another cause.
pub(super) fn add_stop_codes(burst: &Burst<'_>, finding: &mut BurstFinding<'_>) {
    if finding
        .reason
        .is_none_or(|it| it.kind != Kind::UncleanShutdown)
    {
        let rows = Vec::from_iter(burst.all().of(&[Kind::UncleanShutdown]));
        finding.quote_further(rows.iter(), |it| format!("Later, on {}", writer(it)));
    }
}

pub(super) fn hardware_check(node: &str) -> String {
    format!(
        "In the System log of {node}, events 41 and 6008 confirm it, and 1001 names a bug check. \
         Otherwise read the log of its management controller or hypervisor."
    )
}
