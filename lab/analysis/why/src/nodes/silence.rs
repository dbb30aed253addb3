//! Finds why a node's heartbeats stopped, from a burst of related rows (log entries). Other nodes
//! cannot distinguish lost power from a lost network, so each rule looks for a row that tells the
//! two apart, mostly in the silent node's own logs.

use std::collections::BTreeMap;
use std::time::Duration;

use audit::Fault;
use logs::{Fact, Kind, Time};

use super::blackout::last_row_before;
use super::burst::{Burst, LOSSES, ROUTES, TOGETHER, subjects};
use super::restarts::{
    add_stop_codes, crash, halted, hardware_check, quarantined, service_crash, terminated,
};
use crate::finding::{BurstFinding, Facts, and, span, values};
use crate::objects::{backwards, family, on};
use crate::reasons::words;
use crate::{Cause, Certainty, Class};

/// The maximum time between two nodes' warnings about the same missed heartbeats, in seconds. Their
/// clocks may differ by a second or two.
const SAME_TIME: i64 = 5;
/// The minimum time that a machine needs to restart, in seconds.
const BOOT: f64 = 90.0;
/// If this many nodes are lost at once, a network failure is more likely than a power failure.
const MANY: usize = 3;

const NETWORK_CHECK: &str = "Check the switches, firewalls (UDP and TCP 3343), and the adapters' \
    drivers and discarded packets at that time.";

/// Returns the finding of the first rule that applies.
pub(super) fn explain<'a>(burst: &Burst<'a>) -> BurstFinding<'a> {
    let rules = [
        halted,
        service_crash,
        quorum_first,
        adapter,
        mutual,
        crash,
        terminated,
        paused,
        stopped_writing,
        quarantined,
    ];
    let finding = rules.iter().find_map(|rule| rule(burst));
    let mut finding = finding
        .or_else(|| reset_adapter(burst))
        .or_else(|| alive(burst))
        .unwrap_or_else(|| undecided(burst));
    finding.start = burst.start;
    finding.details.extend(burst.details());
    finding.evidence.extend(burst.earlier_absence());
    if finding.class != Class::Network || finding.nodes.is_empty() {
        finding.nodes.extend(&burst.silent);
    }
    add_stop_codes(burst, &mut finding);
    finding
}

/// Returns the class of a burst that began in the network.
fn class(burst: &Burst<'_>) -> Class {
    match burst.loss.or(burst.all().first_of(Kind::QuorumLost)) {
        Some(_) => Class::NodeLost,
        None => Class::Network,
    }
}

pub(super) fn lasting(seconds: Option<f64>) -> Option<Duration> {
    Duration::try_from_secs_f64(seconds?.round().max(1.0)).ok()
}

pub(super) fn writer(fact: &Fact) -> &str {
    fact.node.as_deref().unwrap_or("a node")
}

/// Returns the row of this kind if it has the time of the burst's first row. Except for a halted
/// service, it does not count if a lost node or route trouble is reported at that time too.
pub(super) fn begins_with<'a>(burst: &Burst<'a>, kind: Kind) -> Option<&'a Fact> {
    let first = burst.all().next()?.at;
    let before = burst.all().take_while(|fact| fact.at == first);
    let has_symptom = before
        .clone()
        .any(|it| LOSSES.contains(&it.kind) || ROUTES.contains(&it.kind));
    before
        .first_of(kind)
        .filter(|_| !has_symptom || kind == Kind::ServiceHalted)
}

/// Explains a loss of quorum that comes before any loss of a node: the witness has failed, or rows
/// are missing.
fn quorum_first<'a>(burst: &Burst<'a>) -> Option<BurstFinding<'a>> {
    let lost = begins_with(burst, Kind::QuorumLost)?;
    let is_precise = lost.resolution.is_some_and(|step| step < 1_000);
    let soon = |fact: &&Fact| fact.node == lost.node && fact.at <= lost.at.plus(SAME_TIME);
    if burst.loss.is_some_and(|loss| !is_precise || soon(&loss)) {
        return None;
    }
    let summary = "Quorum was lost, and the rows do not show which votes went first.".to_owned();
    let finding = BurstFinding::unknown(&burst.facts, Class::Quorum, summary);
    Some(finding.or(&[Cause::NetworkLost, Cause::NodeDown, Cause::ClusterServiceStopped]).check(
        "Add the cluster logs of all nodes, from two minutes before that time (Get-ClusterLog).",
    ))
}

/// Finds an address that was removed just before its node's first lost route, and the seconds
/// between them. Other removals do not count: the address of a role moves with the role.
fn removed_address<'a>(burst: &Burst<'a>) -> Option<(&'a Fact, f64)> {
    let removals = burst.around().of(&[Kind::AddressRemoved]);
    removals.take(64).find_map(|removal| {
        let first = burst.all().find(|fact| fact.node == removal.node)?;
        let gap = first.at.since(removal.at);
        (first.kind == Kind::RouteLost && (-0.05..2.0).contains(&gap)).then_some((removal, gap))
    })
}

fn adapter<'a>(burst: &Burst<'a>) -> Option<BurstFinding<'a>> {
    let failures = burst.all().of(&[Kind::InterfaceFailed]);
    let failures = Vec::from_iter(failures.filter(|it| it.at <= burst.start.plus(60)));
    let removal = removed_address(burst);
    let nodes = failures.iter().flat_map(|fact| subjects(fact));
    let nodes = Vec::from_iter(nodes.chain(removal.and_then(|(fact, _)| fact.node.as_deref())));
    let names = and(nodes.iter().copied()).unwrap_or_else(|| "this node".to_owned());
    // An adapter counts as having lost its link only if its address was removed: the cluster also
    // reports an adapter as failed if the adapter reaches no peer, or if its node is off.
    let has_lost_link =
        |fact: &&Fact| removal.is_some_and(|(removal, _)| removal.node == fact.subject);
    if removal.is_none() && mutual(burst).is_some() {
        return None;
    }
    let (certainty, summary) = match (failures.first(), removal) {
        (Some(_), _) => {
            let network = values(failures.iter().copied(), |fact| &fact.detail);
            let network = on(network.as_deref());
            let is_proven = failures.iter().any(has_lost_link);
            let certainty = if is_proven {
                Certainty::Proven
            } else {
                Certainty::Likely
            };
            (
                certainty,
                format!("The network adapter of {names}{network} failed."),
            )
        }
        (None, Some((_, gap))) => {
            let gap = span(gap);
            let peer = burst.silent_words();
            let peer = if nodes.iter().any(|it| burst.silent.contains(it)) {
                "the others"
            } else {
                &peer
            };
            let what =
                format!("An address of {names} vanished {gap} before its route to {peer} did");
            (
                Certainty::Likely,
                format!("{what}, so the fault is in its own adapter or link."),
            )
        }
        (None, None) => return None,
    };
    let what = (class(burst), Cause::InterfaceFailed, certainty);
    let mut finding = BurstFinding::new(&burst.facts, what, summary);
    finding.evidence.extend(removal.map(|(fact, _)| fact));
    finding.nodes.extend(&nodes);
    let mut nodes = Vec::from_iter(nodes.into_iter().map(str::to_owned));
    nodes.sort();
    nodes.dedup();
    let shared =
        (nodes.len() > 1).then(|| "Several adapters failed, which points to a switch.".into());
    let check = format!(
        "In the System log of {names}, look for events of the adapter's driver at that time: a \
         lost link, a reset, or an update."
    );
    let lasts = lasting(burst.absence());
    Some(
        finding
            .detail(shared)
            .check(check)
            .played_as(Fault::AdapterDown(nodes), lasts),
    )
}

/// Detects an error of an adapter's driver on a silent node, as its heartbeats stop.
fn reset_adapter<'a>(burst: &Burst<'a>) -> Option<BurstFinding<'a>> {
    let row = backwards(burst.logs, burst.start.plus(-TOGETHER), burst.noticed())
        .filter(|it| family(it) == "adapter" && burst.is_by_silent(it))
        .last()?;
    let summary = format!(
        "{} was probably cut off by its own network adapter: {}.",
        writer(row),
        words(row)
    );
    let mut finding = BurstFinding::new(
        &burst.facts,
        (class(burst), Cause::InterfaceFailed, Certainty::Likely),
        summary,
    );
    finding.reason = Some(row);
    finding.evidence.push(row);
    Some(finding.check(NETWORK_CHECK).played_as(
        Fault::AdapterDown(burst.silent_nodes()),
        lasting(burst.absence()),
    ))
}

/// Proves a network failure: two nodes that each log the other's missed heartbeats are both
/// running.
fn mutual<'a>(burst: &Burst<'a>) -> Option<BurstFinding<'a>> {
    let mut missed: BTreeMap<(&str, &str), Time> = BTreeMap::new();
    let warnings = burst.all().of(&[Kind::HeartbeatsMissed]);
    let (one, other) = warnings
        .filter(|fact| fact.resolution.is_some())
        .find_map(|fact| {
            let local = fact.object.as_deref().or(fact.node.as_deref())?;
            let remote = fact.subject.as_deref().filter(|remote| *remote != local)?;
            missed.insert((local, remote), fact.at);
            let is_of_loss = burst
                .loss
                .is_none_or(|loss| fact.at <= loss.at.plus(SAME_TIME))
                && [local, remote]
                    .iter()
                    .any(|node| burst.silent.contains(node));
            let back = missed.get(&(remote, local)).filter(|_| is_of_loss)?;
            (fact.at <= back.plus(SAME_TIME)).then_some((remote, local))
        })?;
    let summary = format!(
        "The network between {one} and {other} failed: both were running, and each missed the \
         other's heartbeats."
    );
    let mut finding = BurstFinding::new(
        &burst.facts,
        (class(burst), Cause::NetworkLost, Certainty::Proven),
        summary,
    );
    let silent = burst.silent_words();
    let others = burst.observers();
    let cut = burst
        .loss
        .map(|_| format!("{silent} was cut off from {others}."));
    finding.details.extend(cut);
    finding.is_transient = burst.has_kept_running();
    Some(finding.check(NETWORK_CHECK).played_as(
        Fault::Partition(burst.silent_nodes()),
        lasting(burst.absence()),
    ))
}

/// Returns the time of the last row in the first silent node's cluster log, if that log is complete
/// and not an extract.
fn own_log_end(burst: &Burst<'_>) -> Option<Time> {
    let node = burst.silent.first()?;
    let own = burst
        .logs
        .files
        .iter()
        .filter(|it| it.is_whole && it.node.as_deref() == Some(node));
    own.filter_map(|file| file.last_row).max()
}

/// Detects a pause: the silent node logs nothing for a while, and then continues in the same
/// process.
fn paused<'a>(burst: &Burst<'a>) -> Option<BurstFinding<'a>> {
    own_log_end(burst)?;
    let warned = burst.all().of(&ROUTES).next()?;
    let mut own = burst
        .later()
        .filter(|fact| burst.is_by_silent(fact) && fact.at > burst.start.plus(2));
    let first = own.next().filter(|fact| fact.at > warned.at.plus(2))?;
    let mut same_moment = own
        .take_while(|fact| fact.at <= first.at.plus(SAME_TIME))
        .chain([first]);
    if same_moment.any(|it| matches!(it.kind, Kind::ServiceRestarted | Kind::HeartbeatsMissed)) {
        return None;
    }
    let node = burst.silent_words();
    let took = first.at.since(burst.start);
    let summary = format!(
        "{node} seems to have stood still for {}: it logged nothing while the others missed it, \
         and then went on in the same process.",
        span(took)
    );
    let check = format!(
        "Look for a snapshot, a backup or a live migration of {node} at its hypervisor, and for \
         exhausted processors or memory."
    );
    let mut finding = BurstFinding::unknown(&burst.facts, class(burst), summary).check(check);
    finding.is_transient = true;
    Some(finding.played_as(Fault::Freeze(burst.silent_nodes()), lasting(Some(took))))
}

/// Detects a crash: the silent node's log ends, or continues with a new process.
fn stopped_writing<'a>(burst: &Burst<'a>) -> Option<BurstFinding<'a>> {
    let loss = burst.loss?;
    let restart = burst
        .later()
        .find(|it| it.kind == Kind::ServiceRestarted && burst.is_by_silent(it));
    let last_row = match restart {
        Some(restart) => last_row_before(restart)?,
        None => own_log_end(burst)?,
    };
    let warned = burst.all().of(&ROUTES).next().unwrap_or(loss);
    if last_row >= warned.at {
        return None;
    }
    let node = burst.silent_words();
    let then = if restart.is_some() {
        ", and goes on with a new process"
    } else {
        ""
    };
    let summary = format!(
        "{node} probably lost power or crashed: the log breaks off without a word before the \
         others notice{then}."
    );
    let what = (Class::NodeLost, Cause::NodeDown, Certainty::Likely);
    let mut finding = BurstFinding::new(&burst.facts, what, summary).check(hardware_check(&node));
    finding.evidence.extend(restart);
    Some(finding.played_as(
        Fault::PowerOff(burst.silent_nodes()),
        lasting(burst.absence()),
    ))
}

/// Detects signs that the silent node was running, or that the network failed.
fn alive<'a>(burst: &Burst<'a>) -> Option<BurstFinding<'a>> {
    let has = |kinds: &[Kind]| burst.all().of(kinds).next().is_some();
    let is_call = |fact: &&Fact| fact.at > burst.start && burst.is_about_silent(fact);
    let lost = burst
        .silent
        .len()
        .max(burst.members_left().unwrap_or(0).saturating_sub(1));
    let signs = [
        (
            has(&[Kind::WitnessNewer]),
            "the other side went on to take the witness",
        ),
        (
            burst
                .all()
                .any(|fact| burst.is_by_silent(fact) && fact.at <= burst.noticed().plus(SAME_TIME)),
            "both sides logged the loss",
        ),
        (
            burst
                .around()
                .of(&[Kind::PeerConnects])
                .any(|fact| is_call(&fact)),
            "a connection from there came in at about the same time",
        ),
        (
            has(&[Kind::Reconnected]),
            "the connection came back by itself",
        ),
        (
            has(&[
                Kind::NetworkPartitioned,
                Kind::NetworkDown,
                Kind::ConnectivityLost,
            ]),
            "the cluster reports a failed network",
        ),
        (
            has(&[Kind::InterfaceUnreachable]) && burst.loss.is_none(),
            "an adapter was unreachable",
        ),
        (lost >= MANY, "many nodes were lost at once"),
    ];
    let (_, sign) = signs.into_iter().find(|(is_there, _)| *is_there)?;
    let summary = match burst.silent.is_empty() {
        true => format!("The nodes have probably lost their network: {sign}."),
        false => {
            let observers = burst.observers();
            let silent = burst.silent_words();
            format!(
                "{observers} stopped hearing {silent}, probably because of the network: {sign}."
            )
        }
    };
    let what = (class(burst), Cause::NetworkLost, Certainty::Likely);
    let finding = BurstFinding::new(&burst.facts, what, summary).or(&[Cause::InterfaceFailed]);
    let lasts = lasting(
        burst
            .absence()
            .filter(|seconds| *seconds > burst.noticed().since(burst.start)),
    );
    Some(
        finding
            .check(NETWORK_CHECK)
            .check(deciding_log(burst))
            .played_as(Fault::Partition(burst.silent_nodes()), lasts),
    )
}

fn deciding_log(burst: &Burst<'_>) -> String {
    format!(
        "The cluster log and the System log of {} decide it: missed heartbeats there mean the \
         network, events 41 and 6008 a loss of power, and a gap without a restart a pause.",
        burst.silent_words()
    )
}

fn undecided<'a>(burst: &Burst<'a>) -> BurstFinding<'a> {
    let observers = burst.observers();
    let silent = burst.silent_words();
    let absence = burst.absence();
    let has_routes = burst.all().of(&ROUTES).next().is_some();
    let (causes, summary): (&[Cause], _) = match (class(burst), has_routes) {
        (Class::Network, _) => (
            &[Cause::NetworkLost],
            format!(
                "{observers} missed heartbeats of {silent}, and no row shows a node removed: the \
                 network dropped them, or the node stood still."
            ),
        ),
        (_, true) => (
            match absence.is_some_and(|seconds| seconds >= BOOT) {
                true => &[Cause::NodeDown, Cause::NetworkLost],
                false => &[Cause::NetworkLost, Cause::NodeDown],
            },
            format!(
                "{observers} stopped hearing {silent}, which may have lost its power or its \
                 network, or stood still; these rows cannot tell."
            ),
        ),
        (_, false) => (
            &[
                Cause::Unknown,
                Cause::NetworkLost,
                Cause::NodeDown,
                Cause::ClusterServiceStopped,
            ],
            format!(
                "{silent} left the cluster. It may have lost its power or its network, or its \
                 cluster service ended; these rows cannot tell."
            ),
        ),
    };
    let finding = BurstFinding::new(
        &burst.facts,
        (class(burst), causes[0], Certainty::Unknown),
        summary,
    );
    let finding = finding.or(&causes[1..]).check(deciding_log(burst));
    if finding.class == Class::Network {
        return finding;
    }
    let nodes = burst.silent_nodes();
    let lasts = lasting(absence);
    finding
        .played_as(Fault::PowerOff(nodes.clone()), lasts)
        .played_as(Fault::Partition(nodes.clone()), lasts)
        .played_as(Fault::Freeze(nodes), lasts)
}
