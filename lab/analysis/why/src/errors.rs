//! Findings about the errors that belong to no failure in the rows.

use std::collections::{BTreeMap, BTreeSet};

use base::counted;
use logs::{Fact, Kind, Level, Logs, Provider, Recurrence};

use crate::finding::{BURST_GAP, FINDINGS_MAX, Facts, Finding, values};
use crate::objects::{backwards, family, is_online, resource};
use crate::reasons::words;
use crate::{Cause, Certainty, Class};

const MORE_LOGS: &str = "If something did fail, take the logs of all nodes for that time.";

/// Returns whether a row has the level of an error, or none.
fn is_severe(fact: &Fact) -> bool {
    fact.quote
        .as_ref()
        .is_some_and(|it| it.level.is_none_or(|it| it > Level::Warning))
}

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
        Kind::Defect | Kind::DiskFlagged | Kind::DeviceError | Kind::Harmless => {
            resource(fact).or(Some(family(fact)))
        }
        Kind::OtherError if is_severe(fact) && !is_foreign(fact) => {
            resource(fact).or(fact.quote.as_ref()?.resource_type())
        }
        _ => None,
    }
}

/// Returns findings for the errors that are no evidence of the `known` findings. If there is any
/// row, the two together are not empty.
pub(crate) fn findings<'a>(logs: &'a Logs, known: &[Finding<'a>]) -> Vec<Finding<'a>> {
    let used = BTreeSet::from_iter(known.iter().flat_map(Finding::rows).map(std::ptr::from_ref));
    let (mut by_topic, mut rest) = (BTreeMap::<_, Vec<&Fact>>::new(), Vec::new());
    for fact in logs
        .facts
        .iter()
        .filter(|it| !used.contains(&std::ptr::from_ref(*it)))
    {
        match topic(fact)
            .filter(|_| fact.recurrence == Recurrence::Rare || !fact.kind.is_only_error())
        {
            Some(topic) => by_topic.entry((topic, &fact.node)).or_default().push(fact),
            None => rest.extend(fact.kind.is_only_error().then_some(fact)),
        }
    }
    let bursts = by_topic
        .values()
        .flat_map(|it| it.chunk_by(|a, b| b.at <= a.at.plus(BURST_GAP)));
    let mut found = Vec::from_iter(bursts.enumerate().map(|(index, it)| {
        if index < FINDINGS_MAX {
            of_object(logs, it)
        } else {
            error(it)
        }
    }));
    if known
        .iter()
        .chain(&found)
        .all(|it| it.is_notice || it.class == Class::None)
    {
        let is_alone = known.is_empty() && found.is_empty();
        found.extend(without_failure(logs, rest, is_alone));
    }
    found
}

fn error<'a>(facts: &[&'a Fact]) -> Finding<'a> {
    let first = facts[0];
    let of_dll = first.quote.as_ref().and_then(|it| it.resource_type());
    let object = first
        .subject
        .as_deref()
        .or(of_dll)
        .map(|it| format!(" about {it}"))
        .unwrap_or_default();
    let node = first
        .node
        .as_ref()
        .map(|it| format!(" on {it}"))
        .unwrap_or_default();
    let is_notice = facts.iter().all(|it| it.kind == Kind::Harmless);
    let what = match is_severe(first) {
        _ if is_notice => "A harmless warning",
        true => "An error",
        false => "A warning",
    };
    let mut finding = Finding::unknown(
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
fn of_object<'a>(logs: &'a Logs, facts: &[&'a Fact]) -> Finding<'a> {
    let first = facts[0];
    let is_of_online = facts
        .iter()
        .any(|it| it.kind == Kind::OtherError && it.text().to_ascii_lowercase().contains("online"));
    let succeeds = || {
        backwards(logs, first.at, first.at.plus(BURST_GAP))
            .any(|it| is_online(it) && it.subject == first.subject)
    };
    if !is_of_online || succeeds() {
        return error(facts);
    }
    let summary = format!(
        "{} has probably not come online.",
        first
            .subject
            .as_deref()
            .or(topic(first))
            .unwrap_or_default()
    );
    Finding::new(
        facts,
        (Class::Online, Cause::OnlineFailed, Certainty::Likely),
        summary,
    )
    .check(MORE_LOGS)
    .with_reason(logs)
}

/// Describes logs in which nothing has failed. `no-fault` takes a row of success, and no
/// unexplained error of the cluster.
fn without_failure<'a>(
    logs: &'a Logs,
    mut errors: Vec<&'a Fact>,
    is_alone: bool,
) -> Option<Finding<'a>> {
    let weight = |it: &Fact| (is_foreign(it), it.recurrence != Recurrence::Rare);
    errors.sort_by_key(|it| (weight(it), !is_severe(it)));
    let joins = Vec::from_iter(logs.facts.iter().of(&[Kind::NodeJoined]));
    let online = Vec::from_iter(logs.facts.iter().filter(|it| is_alone && is_online(it)));
    let has_answer = !(is_alone && joins.is_empty() && online.is_empty());
    if let Some(first) = errors
        .first()
        .map(|it| weight(it))
        .filter(|it| *it == (false, false) || !has_answer)
    {
        errors.retain(|it| weight(it) == first);
        let count = format!(
            "No row shows an outage; {} with an error or a warning remained unexplained.",
            counted(errors.len(), "row")
        );
        let mut finding = error(&errors).detail(Some(count));
        finding.is_notice |= !is_alone && !is_severe(errors[0]);
        return Some(finding);
    }
    let (facts, what) = match (joins.is_empty(), online.is_empty()) {
        (false, _) => {
            let nodes = values(joins.iter().copied(), |it| &it.subject)
                .or_else(|| values(joins.iter().copied(), |it| &it.node));
            (
                joins,
                format!("{} joined", nodes.as_deref().unwrap_or("a node")),
            )
        }
        (_, false) => {
            let names = values(online.iter().copied(), |it| {
                if it.role.is_some() {
                    &it.role
                } else {
                    &it.subject
                }
            });
            (
                online,
                format!("{} came online", names.as_deref().unwrap_or("A role")),
            )
        }
        _ => {
            let summary =
                "These rows show neither a failure nor that anything succeeded.".to_owned();
            return (is_alone && !logs.is_empty()).then(|| {
                Finding::unknown(&Vec::from_iter(&logs.facts), Class::None, summary)
                    .check(MORE_LOGS)
            });
        }
    };
    Some(
        Finding::new(
            &facts,
            (Class::None, Cause::NoFault, Certainty::Likely),
            format!("{what}, and these rows show no fault."),
        )
        .check(MORE_LOGS),
    )
}
