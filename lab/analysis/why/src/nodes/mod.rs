//! Findings about nodes, networks and quorum: splits the rows (log entries) about them into bursts
//! of rows that follow each other closely, and explains each burst.

mod blackout;
mod burst;
mod episodes;
mod quorum;
mod restarts;
mod silence;

use std::collections::BTreeSet;

use audit::Fault;
use logs::{Fact, Kind, Logs};

use crate::finding::{BurstFinding, Facts, and, limit, values};
use crate::objects::is_node_name;
use crate::{Cause, Certainty, Class};
use burst::{Burst, ROUTES};

pub(crate) use burst::{LOSSES, heartbeat_threshold, members_left, subjects};
pub(crate) use quorum::{failed_witness, is_quorum_loss};

/// The maximum time between a graceful stop and its detection by other nodes, in seconds.
const STOP_TAKES: i64 = 30;

/// Returns a finding for each burst of rows about nodes, or two if a requested stop of a node
/// explains only a part of the burst. Also returns how many bursts were too many.
pub(crate) fn findings(logs: &Logs) -> (Vec<BurstFinding<'_>>, usize) {
    let mut findings = Vec::new();
    let mut bursts = episodes::of(logs);
    let skipped = limit(&mut bursts, |it| {
        it.iter().any(|it| !ROUTES.contains(&it.kind))
    });
    for facts in bursts {
        let (stop, rest) = orderly_stop(logs, facts);
        findings.extend(stop);
        findings.extend(Burst::new(logs, rest).map(|burst| silence::explain(&burst)));
    }
    findings.iter_mut().for_each(|it| quorum::explain(logs, it));
    let skipped_restarts = blackout::add(logs, &mut findings);
    (findings, skipped + skipped_restarts)
}

/// Returns the node that a request to stop is about.
fn stopped(request: &Fact) -> Option<&str> {
    request.subject.as_deref().or(request.node.as_deref())
}

/// Explains a burst that begins with a request to stop. Also returns the rows that remain
/// unexplained.
fn orderly_stop<'a>(
    logs: &'a Logs,
    facts: Vec<&'a Fact>,
) -> (Option<BurstFinding<'a>>, Vec<&'a Fact>) {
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
        let is_unnamed = |name: &str| !is_node_name(logs, name);
        let is_soon = fact.at <= request.at.plus(STOP_TAKES);
        let is_about_it =
            |name| Some(name) == node || is_soon && (is_unnamed(name) || node.is_none());
        let is_own = fact.node.is_some() && fact.node.as_deref() == node && is_soon;
        !matches!(fact.kind, Kind::UncleanShutdown | Kind::ServiceCrashed)
            && (is_own || subjects(fact).all(is_about_it))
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

fn stop_finding<'a>(requests: &[&'a Fact], facts: &[&'a Fact]) -> BurstFinding<'a> {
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
    let mut finding = BurstFinding::new(facts, what, summary);
    finding.nodes.extend(nodes.clone());
    finding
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
