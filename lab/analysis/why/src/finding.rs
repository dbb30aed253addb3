//! Findings, and text helpers that the rules which produce them share.
//!
//! A *row* is one entry of a cluster's logs, and a [`Fact`] is a row that was recognised. A *burst*
//! is a group of related rows that follow each other closely. A *finding* is the conclusion of one
//! rule about one burst.

use std::collections::BTreeSet;
use std::time::Duration;

use audit::Fault;
use logs::{Fact, Kind, Logs, Name, Source, Time};

use crate::objects::objects;
use crate::{Cause, Certainty, Class};

/// The maximum gap between two rows of one burst, in seconds. It exceeds the 90 s for which a node
/// that is one vote short waits before it gives up.
pub(crate) const BURST_GAP: i64 = 100;
/// The longest time for which a node or resource is expected to come back, in seconds.
pub(crate) const ABSENCE_MAX: i64 = 7_200;
/// The maximum number of bursts that are explained: of nodes, of resources, and of errors.
const BURSTS_MAX: usize = 3_000;

/// Drops the bursts beyond the limit, those of the lowest `rank` first. Returns their number.
pub(crate) fn limit<T, R: Ord>(bursts: &mut Vec<T>, rank: impl Fn(&T) -> R) -> usize {
    bursts.sort_by_cached_key(rank);
    bursts
        .drain(..bursts.len().saturating_sub(BURSTS_MAX))
        .count()
}

/// Returns the file and line of a row, for the log.
pub(crate) fn place(logs: &Logs, fact: &Fact) -> String {
    format!("{}:{}", logs.files[fact.file].name, fact.line)
}

/// The maximum number of names in one sentence.
const NAMES_MAX: usize = 6;

/// A conclusion about a burst. It becomes an incident unless it follows from an earlier finding.
#[derive(Clone, Debug)]
pub(crate) struct BurstFinding<'a> {
    pub(crate) class: Class,
    pub(crate) cause: Cause,
    pub(crate) certainty: Certainty,
    /// Other causes that fit.
    pub(crate) others: Vec<Cause>,
    /// The rows of its burst; none only for logs in which no row was recognised.
    pub(crate) facts: Vec<&'a Fact>,
    /// Other rows that explain it.
    pub(crate) evidence: Vec<&'a Fact>,
    /// The row that states its reason.
    pub(crate) reason: Option<&'a Fact>,
    /// The resources and roles that its rows name.
    pub(crate) objects: BTreeSet<&'a str>,
    /// The nodes that were lost, stopped, cut off or without quorum.
    pub(crate) nodes: BTreeSet<&'a str>,
    /// Whether its rows are known or shown to mean no outage. It then explains nothing.
    pub(crate) is_notice: bool,
    /// Whether the rows show that the fault was a passing one, and not ended by a restart.
    pub(crate) is_transient: bool,
    /// Whether the witness had failed before, and no row shows it back.
    pub(crate) lacks_witness: bool,
    /// Whether no role ran anywhere: all nodes were off, or some were and the rest lost quorum.
    pub(crate) stops_cluster: bool,
    last: Time,
    /// When the problem began. For a node that fell silent, that is before the first row.
    pub(crate) start: Time,
    pub(crate) summary: String,
    pub(crate) details: Vec<String>,
    pub(crate) checks: Vec<String>,
    /// The faults that would reproduce it in the simulator, each with its duration if the rows show
    /// that.
    pub(crate) faults: Vec<(Fault, Option<Duration>)>,
}

impl<'a> BurstFinding<'a> {
    pub(crate) fn new(
        facts: &[&'a Fact],
        (class, cause, certainty): (Class, Cause, Certainty),
        summary: String,
    ) -> Self {
        let is_sourced = facts.iter().any(|fact| fact.source != Source::Unverified);
        Self {
            class,
            cause,
            certainty: if is_sourced {
                certainty
            } else {
                certainty.min(Certainty::Likely)
            },
            others: Vec::new(),
            facts: facts.to_vec(),
            evidence: Vec::new(),
            reason: None,
            objects: facts.iter().flat_map(|it| objects(it)).collect(),
            nodes: BTreeSet::new(),
            is_notice: false,
            is_transient: false,
            lacks_witness: false,
            stops_cluster: false,
            last: facts.iter().map(|it| it.at).max().unwrap_or_default(),
            start: facts.first().map(|fact| fact.at).unwrap_or_default(),
            summary,
            details: Vec::new(),
            checks: Vec::new(),
            faults: Vec::new(),
        }
    }

    /// Names the finding for the log.
    pub(crate) fn words(&self, logs: &Logs) -> String {
        let first = self.facts.first().map(|fact| place(logs, fact));
        let first = first.unwrap_or_default();
        format!("{:?}/{:?} at {first}", self.class, self.cause)
    }

    /// Returns a finding whose cause the rows do not show.
    pub(crate) fn unknown(facts: &[&'a Fact], class: Class, summary: String) -> Self {
        Self::new(facts, (class, Cause::Unknown, Certainty::Unknown), summary)
    }

    pub(crate) fn check(mut self, check: impl Into<String>) -> Self {
        self.checks.push(check.into());
        self
    }

    pub(crate) fn detail(mut self, detail: Option<String>) -> Self {
        self.details.extend(detail);
        self
    }

    pub(crate) fn into_notice(mut self) -> Self {
        self.is_notice = true;
        self
    }

    pub(crate) fn or(mut self, others: &[Cause]) -> Self {
        self.others.extend(others);
        self
    }

    pub(crate) fn played_as(mut self, fault: Fault, lasts: Option<Duration>) -> Self {
        self.faults.push((fault, lasts));
        self
    }

    pub(crate) fn last(&self) -> Time {
        self.last
    }

    pub(crate) fn rows(&self) -> impl Iterator<Item = &'a Fact> {
        self.facts.iter().chain(&self.evidence).copied()
    }

    /// Returns whether a row names one of its resources or roles.
    pub(crate) fn is_about(&self, fact: &Fact) -> bool {
        objects(fact).any(|it| self.objects.contains(it))
    }

    /// Returns whether any of the finding's rows has a time stamp.
    pub(crate) fn is_timed(&self) -> bool {
        self.facts.iter().any(|fact| fact.resolution.is_some())
    }
}

/// Looks up facts in a list that is in order of time.
pub(crate) trait Facts<'a>: IntoIterator<Item = &'a Fact> + Sized {
    /// Returns the facts of these kinds.
    fn of(self, kinds: &[Kind]) -> impl Iterator<Item = &'a Fact> {
        self.into_iter().filter(|fact| kinds.contains(&fact.kind))
    }

    /// Returns the first fact of this kind.
    fn first_of(self, kind: Kind) -> Option<&'a Fact> {
        self.into_iter().find(|fact| fact.kind == kind)
    }
}

impl<'a, T: IntoIterator<Item = &'a Fact>> Facts<'a> for T {}

/// Returns names as `a, b and c` without repeats; `None` if there are none.
pub(crate) fn and<'n>(names: impl IntoIterator<Item = &'n str>) -> Option<String> {
    let mut seen = BTreeSet::new();
    let mut names = Vec::from_iter(names.into_iter().filter(|name| seen.insert(*name)));
    let more = (names.len() > NAMES_MAX).then(|| format!("{} more", names.len() - NAMES_MAX + 1));
    if let Some(more) = &more {
        names.truncate(NAMES_MAX - 1);
        names.push(more);
    }
    Some(match names.split_last()? {
        (only, []) => (*only).to_owned(),
        (last, others) => format!("{} and {last}", others.join(", ")),
    })
}

/// Returns one value of each of these facts as `a, b and c`.
pub(crate) fn values<'a>(
    facts: impl IntoIterator<Item = &'a Fact>,
    value: fn(&Fact) -> &Option<Name>,
) -> Option<String> {
    and(facts.into_iter().filter_map(|fact| value(fact).as_deref()))
}

/// Begins a sentence with a capital, unless it begins with a name from the rows.
pub(crate) fn sentence(text: &str) -> String {
    let is_ours = ["this node", "node ", "a node", "another node"]
        .iter()
        .any(|it| text.starts_with(it));
    match text.split_at_checked(1).filter(|_| is_ours) {
        Some((first, rest)) => first.to_uppercase() + rest,
        None => text.to_owned(),
    }
}

/// Returns seconds as `16 ms`, `4.3 s`, `2 min 43 s` or `3 h 5 min`.
pub(crate) fn span(seconds: f64) -> String {
    let whole = Duration::try_from_secs_f64(seconds.round()).map_or(0, |it| it.as_secs());
    match whole {
        _ if seconds < 1.0 => format!("{:.0} ms", seconds.max(0.0) * 1_000.0),
        ..60 => format!("{seconds:.1} s"),
        60..3_600 => format!("{} min {} s", whole / 60, whole % 60),
        _ => format!("{} h {} min", whole / 3_600, whole % 3_600 / 60),
    }
}
