//! Builds the timeline of one incident from the rows (log entries) of all nodes, without repeats.

use std::collections::{BTreeMap, BTreeSet};

use logs::{Fact, Kind, Logs, Recurrence, Time};

use crate::Row;
use crate::resources::{fails_while_online, is_sql_server};

const ROWS_MAX: usize = 60;
/// The maximum number of rows that are examined for a timeline.
const CANDIDATES_MAX: usize = 20_000;
/// Equal facts of one node within this many seconds are repeats of one event.
const REPEAT: i64 = 2;

/// Returns whether a row belongs in the timeline even if it is not evidence for the incident.
fn is_of_interest(fact: &Fact) -> bool {
    let subject = fact.subject.as_deref().unwrap_or_default();
    match fact.kind {
        kind if kind.is_only_error() && fact.recurrence != Recurrence::Rare => false,
        Kind::ResourceState => fails_while_online(fact),
        Kind::WindowsService | Kind::WindowsServiceCrashed => {
            is_sql_server(subject)
                || subject.starts_with("Cluster")
                || fact.kind != Kind::WindowsService
        }
        Kind::RouteDelay | Kind::Votes | Kind::Routine | Kind::DatabaseStarting => false,
        _ => true,
    }
}

/// Returns the timeline of the `own` rows of an incident and of those `around` it, and how many
/// rows were left out. If there are too many, the first of `own` and the earliest rows of each kind
/// are preferred.
pub(crate) fn of(logs: &Logs, own: &[&Fact], around: &[Fact]) -> (Vec<Row>, usize) {
    let others = around
        .iter()
        .take(CANDIDATES_MAX)
        .filter(|fact| is_of_interest(fact));
    let mut facts = Vec::from_iter(own.iter().copied().take(CANDIDATES_MAX).chain(others));
    // Sorting by memory address restores the order of `logs.facts`.
    facts.sort_by_key(|fact| std::ptr::from_ref(*fact));
    let is_decisive = |fact: &Fact| own.first().is_some_and(|it| std::ptr::eq(*it, fact));
    let mut seen: BTreeMap<_, Time> = BTreeMap::new();
    facts.retain(|fact| {
        let subject = fact.subject.as_ref().or(fact.role.as_ref());
        let is_by_value = matches!(
            fact.kind,
            Kind::VolumePaused
                | Kind::ReplicaState
                | Kind::ResourceState
                | Kind::RoleState
                | Kind::WindowsService
        );
        let key = (
            &fact.node,
            fact.kind,
            subject,
            fact.detail.as_ref().filter(|_| is_by_value),
            (fact.kind.is_only_error() || is_decisive(fact)).then(|| fact.text()),
        );
        seen.insert(key, fact.at)
            .is_none_or(|before| fact.at > before.plus(REPEAT))
    });
    let named = BTreeSet::from_iter(
        facts
            .iter()
            .filter(|it| it.subject.is_some())
            .map(|it| (&it.node, it.kind)),
    );
    facts.retain(|fact| {
        fact.subject.is_some()
            || fact.kind.is_only_error()
            || is_decisive(fact)
            || !named.contains(&(&fact.node, fact.kind))
    });
    let mut counts: BTreeMap<Kind, usize> = BTreeMap::new();
    let mut ranked = Vec::from_iter(facts.into_iter().enumerate().map(|(index, fact)| {
        let count = counts.entry(fact.kind).or_default();
        *count += 1;
        (
            *count
                * if is_decisive(fact) {
                    0
                } else if fact.kind.is_trouble() {
                    1
                } else {
                    2
                },
            index,
            fact,
        )
    }));
    ranked.sort_by_key(|(rank, index, _)| (*rank, *index));
    let unexamined = around.iter().skip(CANDIDATES_MAX);
    let omitted = ranked.split_off(ROWS_MAX.min(ranked.len())).len()
        + unexamined.filter(|fact| is_of_interest(fact)).count();
    ranked.sort_by_key(|(_, index, _)| *index);
    (
        ranked
            .into_iter()
            .map(|(_, _, fact)| Row::of(logs, fact))
            .collect(),
        omitted,
    )
}

impl Row {
    pub(crate) fn of(logs: &Logs, fact: &Fact) -> Self {
        Self {
            time: fact.resolution.map(|_| fact.at),
            node: fact.node.as_deref().map(str::to_owned),
            fact: fact.kind,
            text: fact.words(),
            original: fact.text().to_owned(),
            event: fact.event,
            file: logs.files[fact.file].name.clone(),
            line: fact.line,
        }
    }
}
