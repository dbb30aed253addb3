//! Reports the errors in a cluster's logs that belong to no failure, and words the answer for logs
//! in which nothing has failed. A *row* is a log entry, and a *finding* a conclusion from rows.

use std::collections::{BTreeMap, BTreeSet};

use base::counted;
use logs::{Fact, Kind, Logs, Provider, Recurrence};

use crate::finding::{BURST_GAP, BurstFinding, Facts, and, limit, values};
use crate::objects::{
    SEARCH_MAX, backwards, family, is_critical, is_online, is_severe, is_suspension, place,
    resource,
};
use crate::reasons::words;
use crate::{Cause, Certainty, Class, coverage};

const MORE_LOGS: &str = "If something did fail, take the logs of all nodes for that time.";

/// Returns whether an error is of a program that need have nothing to do with the cluster.
fn is_foreign(fact: &Fact) -> bool {
    matches!(
        fact.provider(),
        Provider::Other
            | Provider::Cut
            | Provider::ServiceControl
            | Provider::ApplicationError
            | Provider::Power
            | Provider::User32
            | Provider::EventLog
    )
}

/// Returns the object or family by which an error is grouped; `None` if it gets no finding of its
/// own.
fn topic(fact: &Fact) -> Option<&str> {
    match fact.kind {
        kind if kind.is_only_error() && is_critical(fact) => resource(fact).or(Some(family(fact))),
        Kind::Defect | Kind::DiskFlagged | Kind::DeviceError | Kind::Harmless => {
            resource(fact).or(Some(family(fact)))
        }
        Kind::OtherError if is_severe(fact) && !is_foreign(fact) => {
            resource(fact).or(fact.quote.as_ref()?.resource_type())
        }
        _ => None,
    }
}

/// Returns findings for the errors that are no evidence of the `known` findings, and how many were
/// too many. If there is any row, the two together are not empty.
pub(crate) fn findings<'a>(
    logs: &'a Logs,
    known: &[BurstFinding<'a>],
) -> (Vec<BurstFinding<'a>>, usize) {
    let used = BTreeSet::from_iter(
        known
            .iter()
            .flat_map(BurstFinding::rows)
            .map(std::ptr::from_ref),
    );
    let mut by_topic = BTreeMap::<_, Vec<&Fact>>::new();
    let mut rest = Vec::new();
    for fact in logs
        .facts
        .iter()
        .filter(|it| !used.contains(&std::ptr::from_ref(*it)))
    {
        let is_background = fact.recurrence != Recurrence::Rare && fact.kind.is_only_error();
        match topic(fact).filter(|_| !is_background || is_critical(fact)) {
            Some(topic) => by_topic.entry((topic, &fact.node)).or_default().push(fact),
            None => rest.extend(Some(fact).filter(|it| it.kind.is_only_error() || is_critical(it))),
        }
    }
    let bursts = by_topic
        .values()
        .flat_map(|it| it.chunk_by(|a, b| b.at <= a.at.plus(BURST_GAP)));
    let mut bursts = Vec::from_iter(bursts);
    let skipped = limit(&mut bursts, |it| it[0].at);
    let mut found = Vec::from_iter(bursts.iter().map(|it| of_object(logs, it)));
    found.extend(disconnected_replicas(logs, known));
    found.extend(suspended_databases(logs, known));
    if known
        .iter()
        .chain(&found)
        .all(|it| it.is_notice || it.class == Class::None)
    {
        let has_success = logs
            .facts
            .iter()
            .any(|it| it.kind == Kind::NodeJoined || is_online(it));
        // Whether the findings so far will do, without one that says that nothing has failed.
        let has_answer = known.iter().chain(&found).any(|it| {
            !it.is_notice || !has_success || it.rows().any(|it| it.kind == Kind::OtherError)
        });
        let critical = Vec::from_iter(rest.iter().copied().filter(|it| is_critical(it)));
        found.extend(match critical.is_empty() {
            true => without_failure(logs, rest, has_answer),
            false => Some(error(&critical)),
        });
    }
    (found, skipped)
}

/// Returns whether a `known` failure of a node or of SQL Server at that time explains a row.
fn is_explained(known: &[BurstFinding<'_>], row: &Fact) -> bool {
    let mut failures = known
        .iter()
        .filter(|it| !it.is_notice && it.class != Class::Name);
    failures.any(|it| (it.start.plus(-BURST_GAP)..=it.last().plus(BURST_GAP)).contains(&row.at))
}

/// Returns a finding for each burst of suspensions on a node that no `known` failure explains.
fn suspended_databases<'a>(logs: &'a Logs, known: &[BurstFinding<'a>]) -> Vec<BurstFinding<'a>> {
    let newest = logs.facts.iter().rev().filter(|it| is_suspension(it));
    let has_failure = known.iter().any(|it| it.class.is_failure());
    let mut rows = Vec::from_iter(newest.take(SEARCH_MAX));
    rows.retain(|it| !has_failure || !is_explained(known, it));
    rows.sort_by_key(|it| (&it.node, it.at, it.line));
    let finding = |rows: &[&'a Fact]| {
        let first = rows[0];
        let names = values(rows.iter().copied(), |it| &it.subject).unwrap_or_default();
        let summary = format!(
            "The data movement of {names} was suspended{}: {}. That copy falls behind until it is \
             resumed.",
            place(first),
            words(first)
        );
        let mut finding = BurstFinding::unknown(rows, Class::Error, summary).check(
            "Unless someone has suspended it, read the errors before that row in ERRORLOG, and \
             check the free space of that replica. The primary's log grows meanwhile.",
        );
        finding.reason = Some(first);
        finding
    };
    let bursts = rows.chunk_by(|a, b| a.node == b.node && b.at <= a.at.plus(BURST_GAP));
    bursts.map(finding).collect()
}

/// Returns a finding for each replica whose connection timed out, unless a `known` failure explains
/// it.
fn disconnected_replicas<'a>(logs: &'a Logs, known: &[BurstFinding<'a>]) -> Vec<BurstFinding<'a>> {
    let mut by_replica = BTreeMap::<_, Vec<_>>::new();
    for row in logs
        .facts
        .iter()
        .rev()
        .of(&[Kind::ReplicaTimeout])
        .take(SEARCH_MAX)
    {
        by_replica
            .entry(&row.subject)
            .or_default()
            .extend(Some(row).filter(|it| !is_explained(known, it)));
    }
    let finding = |mut rows: Vec<&'a Fact>| {
        rows.reverse();
        let first = *rows.first()?;
        let replica = first.subject.as_deref().unwrap_or("another node");
        let summary = format!(
            "The replica on {replica} was disconnected: its connection timed out{}. It receives no \
             changes until it connects again.",
            if rows.len() > 1 {
                format!(", {} times", rows.len())
            } else {
                String::new()
            }
        );
        let mut finding = BurstFinding::unknown(&rows, Class::Error, summary).check(format!(
            "Check that SQL Server and its endpoint run on {replica}, the load of its processors \
             and worker threads, and the network to the endpoint's port."
        ));
        finding.reason = Some(first);
        Some(finding)
    };
    by_replica.into_values().filter_map(finding).collect()
}

fn error<'a>(facts: &[&'a Fact]) -> BurstFinding<'a> {
    let first = facts[0];
    let of_dll = first.quote.as_ref().and_then(|it| it.resource_type());
    let object = first
        .subject
        .as_deref()
        .or(of_dll)
        .map(|it| format!(" about {it}"))
        .unwrap_or_default();
    let node = place(first);
    let is_notice = facts
        .iter()
        .all(|it| it.kind == Kind::Harmless && !is_critical(it));
    let what = match is_severe(first) {
        _ if is_notice => "A harmless warning",
        _ if is_critical(first) => "A critical event",
        true => "An error",
        false => "A warning",
    };
    let mut finding = BurstFinding::unknown(
        facts,
        Class::Error,
        format!("{what}{object}{node}: {}.", words(first)),
    )
    .check(MORE_LOGS);
    (finding.reason, finding.is_notice) = (Some(first), is_notice);
    finding.quote_further(facts.iter(), |_| "Further error".to_owned());
    if !is_notice {
        finding.advise(first);
    }
    finding
}

/// Errors that speak of an Online, which no row shows to succeed, are probably its failure.
fn of_object<'a>(logs: &'a Logs, facts: &[&'a Fact]) -> BurstFinding<'a> {
    let first = facts[0];
    let is_of_online = facts
        .iter()
        .any(|it| it.kind == Kind::OtherError && it.text().to_ascii_lowercase().contains("online"));
    let succeeds = || {
        backwards(logs, first.at, first.at.plus(BURST_GAP))
            .any(|it| is_online(it) && it.subject == first.subject)
    };
    let is_passing = !is_critical(first)
        && (first.kind == Kind::OtherError || family(first) == "volume")
        && succeeds();
    if !is_of_online || is_passing {
        let mut finding = error(facts);
        if is_passing {
            finding.summary += " It was working afterwards.";
            finding.is_notice = true;
        }
        return finding;
    }
    let summary = format!(
        "{} has probably not come online.",
        first
            .subject
            .as_deref()
            .or(topic(first))
            .unwrap_or_default()
    );
    BurstFinding::new(
        facts,
        (Class::Online, Cause::OnlineFailed, Certainty::Likely),
        summary,
    )
    .check(MORE_LOGS)
    .with_reason(logs)
}

/// Returns a clause for a row of planned work, or of its success.
fn activity(fact: &Fact) -> Option<String> {
    let node = fact.node.as_deref().unwrap_or("a node");
    Some(match fact.kind {
        Kind::NodeJoined => format!("{} joined", fact.subject.as_deref().unwrap_or(node)),
        Kind::ShutdownRequested => format!("{node} was told to shut down or restart"),
        Kind::RoleState if fact.detail.as_deref() == Some("Offline") => {
            format!("{} was taken offline", fact.role.as_ref()?)
        }
        Kind::RoleMoved => format!("{} moved", fact.role.as_ref()?),
        _ if is_online(fact) => format!(
            "{} came online",
            fact.role.as_ref().or(fact.subject.as_ref())?
        ),
        _ => return None,
    })
}

/// Describes the cluster services that have stopped or restarted in an extract that lacks the rows
/// before.
fn unexplained_ends(logs: &Logs) -> Option<BurstFinding<'_>> {
    let ends = [Kind::ServiceStopped, Kind::ServiceRestarted];
    let ends = Vec::from_iter(logs.facts.of(&ends));
    let nodes = ends.iter().map(|it| it.node.as_deref().unwrap_or("a node"));
    let nodes = and(nodes)?;
    let summary = format!("The cluster service on {nodes} has ended, and no row shows why.");
    let check = "Take the whole cluster logs and the System logs of all nodes for that time.";
    Some(BurstFinding::unknown(&ends, Class::ServiceEnded, summary).check(check))
}

/// Returns whether an error is new, and matters to the cluster.
fn is_weighty(fact: &Fact) -> bool {
    !is_foreign(fact)
        && fact.recurrence == Recurrence::Rare
        && (is_severe(fact) || fact.subject.is_some() && fact.provider() == Provider::Cluster)
}

/// Describes logs in which nothing has failed. `no-fault` takes a row of success, and no
/// unexplained error of the cluster.
fn without_failure<'a>(
    logs: &'a Logs,
    mut errors: Vec<&'a Fact>,
    has_answer: bool,
) -> Option<BurstFinding<'a>> {
    errors.sort_by_key(|it| (!is_weighty(it), is_foreign(it), !is_severe(it)));
    let is_doubtful = errors.first().is_some_and(|it| is_weighty(it));
    if has_answer {
        errors.retain(|it| is_weighty(it) && is_severe(it));
        return (!errors.is_empty()).then(|| error(&errors).into_notice());
    }
    let (facts, clauses): (Vec<_>, Vec<_>) = logs
        .facts
        .iter()
        .filter_map(|it| Some((it, activity(it)?)))
        .unzip();
    let done = and(clauses.iter().map(String::as_str));
    let has_success = facts
        .iter()
        .any(|it| it.kind == Kind::NodeJoined || is_online(it));
    let count = (!errors.is_empty()).then(|| {
        format!(
            "Not tied to any failure: {} with an error or a warning.",
            counted(errors.len(), "row")
        )
    });
    // Without times, an unknown message cannot be told from the rest of the row before it.
    let is_clear =
        facts.iter().all(|it| it.resolution.is_some()) && !coverage::is_mostly_unread(logs);
    let finding = match done {
        Some(done) if has_success && !is_doubtful && is_clear => BurstFinding::new(
            &facts,
            (Class::None, Cause::NoFault, Certainty::Likely),
            format!("{done}, and these rows show no fault."),
        )
        .check(MORE_LOGS),
        _ if logs.is_empty() => return None,
        None if errors.is_empty()
            && let Some(finding) = unexplained_ends(logs) =>
        {
            finding
        }
        done => {
            let mut finding = match errors.is_empty() || done.is_some() && !is_doubtful {
                true => BurstFinding::unknown(
                    &if done.is_some() {
                        facts
                    } else {
                        Vec::from_iter(&logs.facts)
                    },
                    Class::None,
                    String::new(),
                )
                .check(MORE_LOGS),
                false => error(&errors),
            };
            let done = done.map(|it| format!("; {it}")).unwrap_or_default();
            let verdict = match coverage::is_mostly_unread(logs) {
                true => coverage::admission(logs),
                false => "No row shows a failure of a node or role".to_owned(),
            };
            finding.summary = format!("{verdict}{done}. {}", finding.summary)
                .trim_end()
                .to_owned();
            finding
        }
    };
    Some(finding.detail(count))
}
