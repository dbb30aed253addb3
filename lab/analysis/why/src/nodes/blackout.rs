//! Finds nodes that went down with no other node left to log their loss, as when a room loses
//! power. Their cluster logs break off, and go on with a new process.

use std::collections::{BTreeMap, BTreeSet};

use logs::{Fact, Kind, Logs, Time};

use super::burst::{LOSSES, ROUTES};
use super::restarts::hardware_check;
use crate::finding::{BurstFinding, Facts, and, limit};
use crate::objects::{backwards, member_numbers};
use crate::{Cause, Certainty, Class};

/// The seconds before a gap in a log, and after it, in which a row may explain the gap.
const MARGIN: i64 = 300;
/// Nodes that start within this many seconds of each other return from one outage.
const BOOTS_TAKE: i64 = 900;
/// The rows with which a node tells of the end of its service.
const ENDS: [Kind; 9] = [
    Kind::ShutdownRequested,
    Kind::StopRequested,
    Kind::ServiceStopped,
    Kind::ServiceTerminated,
    Kind::ServiceHalted,
    Kind::ServiceCrashed,
    Kind::QuorumLost,
    Kind::JoinFailed,
    Kind::JoinRefused,
];

/// Returns the time of the last row of the service before a row about its restart.
pub(super) fn last_row_before(restart: &Fact) -> Option<Time> {
    let silence: i64 = restart.detail.as_ref()?.parse().ok()?;
    Some(Time(restart.at.0 - silence))
}

/// Returns the restarts in whole logs before which no row of the node or of its peers shows how the
/// service ended. An extract may have left that row out.
fn unexplained_restarts(logs: &Logs) -> Vec<&Fact> {
    let mut loss = None;
    let mut ends = BTreeMap::new();
    let mut restarts = Vec::new();
    // A row with the time of a restart may stand after it.
    for rows in logs.facts.chunk_by(|one, next| one.at == next.at) {
        for row in rows {
            if LOSSES.contains(&row.kind) || ROUTES.contains(&row.kind) {
                loss = Some(row.at);
            } else if ENDS.contains(&row.kind) {
                ends.insert(&row.node, row.at);
            }
        }
        restarts.extend(rows.of(&[Kind::ServiceRestarted]).filter(|it| {
            let since = last_row_before(it).unwrap_or(it.at).plus(-MARGIN);
            logs.files[it.file].is_whole && loss.max(ends.get(&it.node).copied()) < Some(since)
        }));
    }
    restarts
}

/// Adds a finding for each group of restarts that nothing explains. It replaces the findings that
/// have only the unclean shutdowns of those nodes. Returns how many groups were too many.
pub(super) fn add<'a>(logs: &'a Logs, findings: &mut Vec<BurstFinding<'a>>) -> usize {
    let restarts = unexplained_restarts(logs);
    // A node that ran when another one started again has not gone down with it.
    let is_together = |one: &&Fact, next: &&Fact| {
        next.at <= one.at.plus(BOOTS_TAKE) && last_row_before(next) < Some(one.at)
    };
    let mut groups = Vec::from_iter(restarts.chunk_by(is_together));
    let skipped = limit(&mut groups, |it| it.len());
    for group in groups {
        let is_boot = |row: &&Fact| {
            let is_near =
                |it: &&Fact| it.node == row.node && it.at.since(row.at).abs() <= MARGIN as f64;
            row.kind == Kind::UncleanShutdown && group.iter().any(is_near)
        };
        let boots = findings.extract_if(.., |it| it.facts.iter().all(is_boot));
        let boots = Vec::from_iter(boots);
        findings.extend(explain(logs, group, boots));
    }
    skipped
}

/// Returns the findings for a group of restarts, given those about its unclean shutdowns.
fn explain<'a>(
    logs: &'a Logs,
    restarts: &[&'a Fact],
    boots: Vec<BurstFinding<'a>>,
) -> Vec<BurstFinding<'a>> {
    let nodes = BTreeSet::from_iter(restarts.iter().filter_map(|it| it.node.as_deref()));
    let names = and(nodes.iter().copied()).unwrap_or_default();
    let last = restarts.iter().filter_map(|it| last_row_before(it)).max();
    let last = last.unwrap_or(restarts[0].at);
    let view = backwards(logs, Time(i64::MIN), last).first_of(Kind::View);
    let members = view.map_or(logs.nodes.len(), |it| member_numbers(it).count());
    if nodes.len() < members {
        if !boots.is_empty() {
            return boots;
        }
        let summary = format!(
            "The cluster log of {names} breaks off at {last} without a word, and goes on with a \
             new process. No row shows what the other nodes did meanwhile."
        );
        let finding = BurstFinding::unknown(restarts, Class::NodeLost, summary)
            .or(&[Cause::NodeDown, Cause::ClusterServiceStopped])
            .check("Add the cluster logs of all nodes.")
            .check(hardware_check(&names));
        return vec![finding];
    }
    let is_proven = |node: &&str| boots.iter().any(|it| it.nodes.contains(node));
    let (certainty, how) = match nodes.iter().all(is_proven) {
        true => (
            Certainty::Proven,
            "Windows reports an unclean shutdown on each",
        ),
        false => (
            Certainty::Likely,
            "each log breaks off without a word, and goes on with a new process",
        ),
    };
    let summary = format!("The whole cluster went down, as {names} lost power or crashed: {how}.");
    let mut finding = BurstFinding::new(
        restarts,
        (Class::NodeLost, Cause::NodeDown, certainty),
        summary,
    );
    let mut rows = boots.iter().flat_map(BurstFinding::rows).peekable();
    // The nodes still ran when they wrote the last row.
    (finding.start, finding.reason) = (Time(last.0 + 1), rows.peek().copied());
    finding.evidence.extend(rows);
    finding
        .details
        .extend(boots.iter().map(|it| it.summary.clone()));
    finding.nodes.extend(&nodes);
    finding.stops_cluster = true;
    let late = "No row shows when. The downtime counts from the last row before, so it \
                may have been shorter.";
    vec![
        finding
            .detail(Some(late.to_owned()))
            .check(hardware_check(&names)),
    ]
}
