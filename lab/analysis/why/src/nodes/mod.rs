//! Findings about nodes, networks and quorum: splits the rows (log entries) about them into bursts
//! of rows that follow each other closely, and explains each burst.

mod burst;
mod silence;

use std::collections::BTreeSet;

use audit::Fault;
use logs::{Fact, Kind, Logs};

use crate::finding::{BURST_GAP, Facts, Finding, and, values};
use crate::{Cause, Certainty, Class};
use burst::{Burst, subjects};

pub(crate) use burst::heartbeat_threshold;

/// The kinds of rows that make up a burst.
const KINDS: [Kind; 18] = [
    Kind::HeartbeatsMissed,
    Kind::RouteLost,
    Kind::Reconnected,
    Kind::InterfaceFailed,
    Kind::InterfaceUnreachable,
    Kind::NetworkPartitioned,
    Kind::NetworkDown,
    Kind::ConnectivityLost,
    Kind::NodeLost,
    Kind::NodeRemoved,
    Kind::NodeIsolated,
    Kind::NodeQuarantined,
    Kind::WitnessNewer,
    Kind::QuorumLost,
    Kind::StopRequested,
    Kind::ServiceTerminated,
    Kind::ServiceHalted,
    Kind::UncleanShutdown,
];
/// The maximum time between a graceful stop and its detection by other nodes, in seconds.
const STOP_TAKES: i64 = 30;
/// Rows that a lost node logs after more than this many seconds belong to a new incident.
const ABSENCE_MAX: i64 = 7_200;

/// Returns a finding for each burst of rows about nodes, or two if a requested stop of a node
/// explains only a part of the burst.
pub(crate) fn findings(logs: &Logs) -> Vec<Finding<'_>> {
    let mut findings = Vec::new();
    for facts in bursts(logs) {
        let (stop, rest) = orderly_stop(logs, facts);
        findings.extend(stop);
        findings.extend(Burst::new(logs, rest).map(|burst| silence::explain(&burst)));
    }
    findings
}

/// Splits the rows about nodes into bursts. Rows that a lost node logs when it runs again belong to
/// the burst of its loss.
fn bursts(logs: &Logs) -> Vec<Vec<&Fact>> {
    let mut bursts: Vec<Vec<&Fact>> = Vec::new();
    let mut absent: BTreeSet<&str> = BTreeSet::new();
    for fact in &logs.facts {
        let node = fact.node.as_deref();
        if fact.kind == Kind::NodeJoined {
            absent.retain(|it| Some(*it) != node && Some(*it) != fact.subject.as_deref());
        }
        if !KINDS.contains(&fact.kind) {
            continue;
        }
        let is_absent = node.is_some_and(|node| absent.contains(node));
        let is_late = is_absent || fact.kind == Kind::UncleanShutdown && node.is_none();
        let gap = if is_late { ABSENCE_MAX } else { BURST_GAP };
        match bursts.last_mut() {
            Some(burst)
                if burst
                    .last()
                    .is_some_and(|last| fact.at <= last.at.plus(gap)) =>
            {
                burst.push(fact);
            }
            _ => {
                absent.clear();
                bursts.push(vec![fact]);
            }
        }
        if !is_absent && matches!(fact.kind, Kind::NodeLost | Kind::NodeRemoved) {
            absent.extend(subjects(fact));
        }
    }
    bursts
}

/// Returns the node that a request to stop is about.
fn stopped(request: &Fact) -> Option<&str> {
    request.subject.as_deref().or(request.node.as_deref())
}

/// Explains a burst that begins with a request to stop. Also returns the rows that remain
/// unexplained.
fn orderly_stop<'a>(logs: &'a Logs, facts: Vec<&'a Fact>) -> (Option<Finding<'a>>, Vec<&'a Fact>) {
    let Some(first) = facts.first().copied() else {
        return (None, facts);
    };
    let is_lost = |node: &str| facts.iter().any(|fact| subjects(fact).any(|it| it == node));
    let shutdowns = logs
        .between(first.at.plus(-300), first.at)
        .of(&[Kind::ShutdownRequested]);
    let shutdowns = shutdowns
        .filter(|it| first.kind != Kind::HeartbeatsMissed && stopped(it).is_some_and(is_lost));
    let own = facts.iter().copied().of(&[Kind::StopRequested]);
    let requests = Vec::from_iter(shutdowns.chain(own));
    // A row whose time stamp has no fractions of a second may seem to come before the request.
    let slack = first.resolution.map_or(0, |step| i64::from(step / 1_000));
    let is_first = |request: &&&Fact| request.at <= first.at.plus(slack);
    if requests.first().filter(is_first).is_none() {
        return (None, facts);
    }
    let follows = |fact: &Fact, request: &Fact| {
        let node = stopped(request);
        let is_unnamed = |name: &str| !logs.nodes.iter().any(|known| **known == *name);
        let is_soon = fact.at <= request.at.plus(STOP_TAKES);
        let is_about_it =
            |name| Some(name) == node || is_soon && (is_unnamed(name) || node.is_none());
        let is_own = fact.node.is_some() && fact.node.as_deref() == node && is_soon;
        fact.kind != Kind::UncleanShutdown && (is_own || subjects(fact).all(is_about_it))
    };
    let latest = &requests[requests.len().saturating_sub(64)..];
    // The requests are the evidence of the finding, which therefore always has a row.
    let explained = |fact: &&Fact| {
        fact.kind == Kind::StopRequested || latest.iter().any(|request| follows(fact, request))
    };
    let (mut own, mut rest): (Vec<_>, Vec<_>) = facts.iter().copied().partition(explained);
    if let Some(open) = rest.first().map(|fact| fact.at) {
        // A row about lost quorum names no node, so it belongs to the last loss before it.
        rest.extend(own.extract_if(.., |fact| fact.at >= open && fact.kind == Kind::QuorumLost));
        rest.sort_by_key(|fact| fact.at);
    }
    own.splice(..0, requests.iter().copied().of(&[Kind::ShutdownRequested]));
    (Some(stop_finding(&requests, &own)), rest)
}

fn stop_finding<'a>(requests: &[&'a Fact], facts: &[&'a Fact]) -> Finding<'a> {
    let nodes = requests.iter().filter_map(|request| stopped(request));
    let names = and(nodes.clone()).unwrap_or_else(|| "a node".to_owned());
    let reasons = values(requests.iter().copied(), |fact| &fact.detail);
    let reasons = reasons.map(|it| format!(" ({it})")).unwrap_or_default();
    // A shutdown of Windows may hang or be cancelled, so only the service's own row is proof.
    let certainty = match requests.iter().copied().first_of(Kind::StopRequested) {
        Some(_) => Certainty::Proven,
        None => Certainty::Likely,
    };
    let summary =
        format!("The cluster service on {names} was told to stop{reasons}, and did so in order.");
    let quorum = facts.iter().copied().of(&[Kind::QuorumLost]);
    let quorum = values(
        quorum.filter(|fact| fact.source != logs::Source::PublishedLog),
        |it| &it.node,
    );
    let what = (Class::ServiceEnded, Cause::ClusterServiceStopped, certainty);
    Finding::new(facts, what, summary)
        .detail(quorum.map(|nodes| format!("Too few votes were left for {nodes}.")))
        .check(format!(
            "The cluster's log does not say who asked. In the System log of {names}, look for \
             events 1074 (a restart, with the program and the user) and 7040 (a changed start \
             type)."
        ))
        .played_as(
            Fault::StopService(
                BTreeSet::from_iter(nodes)
                    .into_iter()
                    .map(str::to_owned)
                    .collect(),
            ),
            None,
        )
}
