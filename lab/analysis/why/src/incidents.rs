//! Groups findings into incidents: each finding is either a consequence of an earlier finding or
//! starts an incident. A finding is a conclusion drawn from a burst of related rows (log entries).

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use logs::{Kind, Logs, Time};

use crate::attribution::{self, Candidate};
use crate::finding::{BurstFinding, sentence};
use crate::links::{Link, lead};
use crate::objects::{is_critical, keeps_name_offline, tells_of_disabled_account};
use crate::replay::Setting;
use crate::resources::ends_instance;
use crate::{
    Cause, Certainty, Class, Incident, LoggedOutage, Row, consequences, outages, timeline,
};

/// The length in milliseconds with which an outage without an end is ranked.
const OPEN_OUTAGE: i64 = 3_600_000;
/// The maximum number of findings that are considered as causes at one time.
const OPEN_MAX: usize = 64;

/// A finding and its consequences.
struct Chain<'a> {
    root: BurstFinding<'a>,
    consequences: Vec<BurstFinding<'a>>,
    last: Time,
    count: usize,
}

fn chains<'a>(logs: &'a Logs, mut findings: Vec<BurstFinding<'a>>) -> Vec<Chain<'a>> {
    findings.sort_by_cached_key(|finding| finding.start.plus(-lead(finding)));
    let mut chains: Vec<Chain<'a>> = Vec::new();
    let mut causes: Vec<usize> = Vec::new();
    for finding in findings {
        let explains =
            |it: &BurstFinding<'a>| Link::between(logs, it, &finding).is_some_and(|it| it.holds());
        let is_cause = |chain: &Chain<'a>| {
            explains(&chain.root) || chain.consequences.iter().rev().take(OPEN_MAX).any(explains)
        };
        // Prefer a fault to a move that was requested at the same time, unless the role was offline
        // before the fault, as in a drain before a restart. `Link::was_over` rules such a fault out
        // only if it is a node's, and a row shows that the whole role was online again.
        let rank = |root: &BurstFinding<'_>| {
            let is_planned = root.class == Class::None;
            let is_late = finding.class == Class::Offline && root.start > finding.last();
            (is_late && !is_planned, is_planned)
        };
        let open = causes
            .iter()
            .rev()
            .take(OPEN_MAX)
            .filter(|it| is_cause(&chains[**it]));
        if let Some(index) = open.min_by_key(|it| rank(&chains[**it].root)) {
            let root = &chains[*index].root;
            tracing::info!("{} follows from {}", finding.words(logs), root.words(logs));
            chains[*index].add(finding);
        } else {
            tracing::info!(?finding.certainty, "{} follows from nothing", finding.words(logs));
            causes.extend((finding.class != Class::Error).then_some(chains.len()));
            chains.push(Chain {
                last: finding.last(),
                root: finding,
                consequences: Vec::new(),
                count: 1,
            });
        }
    }
    chains.sort_by_key(|chain| (chain.root.start, chain.root.class == Class::Threshold));
    chains
}

/// Merges a failure of unknown cause into the exceeded failover threshold of its role.
fn merge_thresholds<'a>(logs: &'a Logs, chains: Vec<Chain<'a>>) -> Vec<Chain<'a>> {
    let mut merged: Vec<Chain<'a>> = Vec::new();
    for mut chain in chains {
        let is_vague = |index: &usize| {
            let before = &merged[*index].root;
            chain.root.class == Class::Threshold
                && before.class == Class::Failure
                && before.cause == Cause::Unknown
                && Link::between(logs, before, &chain.root).is_some_and(|it| it.by_role())
        };
        if let Some(index) = (0..merged.len()).rev().take(OPEN_MAX).find(is_vague) {
            let before = merged.remove(index);
            (chain.root.start, chain.root.reason) = (before.root.start, before.root.reason);
            [before.root]
                .into_iter()
                .chain(before.consequences)
                .for_each(|it| chain.add(it));
        }
        merged.push(chain);
    }
    merged
}

/// Merges repeats of a finding without consequences, such as missed heartbeats, into the first
/// occurrence, and counts them.
fn merge_repeats(chains: Vec<Chain<'_>>) -> Vec<Chain<'_>> {
    let (mut merged, mut first): (Vec<Chain<'_>>, BTreeMap<String, usize>) = Default::default();
    for chain in chains {
        if matches!(chain.harm(), Harm::Error | Harm::Notice) {
            let index = *first
                .entry(chain.root.summary.clone())
                .or_insert(merged.len());
            if let Some(earlier) = merged.get_mut(index) {
                earlier.count += 1;
                continue;
            }
        }
        merged.push(chain);
    }
    merged
}

/// The degrees of harm, the worst first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Harm {
    QuorumLost,
    Failure,
    /// A role went offline, and no row shows a failure.
    Offline,
    /// Something is wrong, but no row shows a failure.
    Error,
    None,
    Notice,
}

/// Returns at most `limit` incidents, the most harmful first, and how many more there are.
pub(crate) fn of<'a>(
    logs: &'a Logs,
    findings: Vec<BurstFinding<'a>>,
    limit: usize,
) -> (Vec<Incident>, usize) {
    let mut chains = merge_repeats(merge_thresholds(logs, chains(logs, findings)));
    chains.sort_by_cached_key(|it| (it.harm(), Reverse(it.root.start)));
    let omitted = chains.split_off(limit.min(chains.len())).len();
    let candidates = Vec::from_iter(chains.iter().map(|it| it.candidate(logs)));
    let all = chains.iter().zip(attribution::outages(&candidates));
    let mut all = Vec::from_iter(all.map(|(it, outages)| (it, it.incident(logs, outages))));
    let has_whole_log = logs.has_whole_log();
    all.sort_by_cached_key(|(chain, it)| {
        // The failures that have used up a threshold come before it.
        let outages = it.outages.iter().filter(|_| it.class != Class::Threshold);
        let length = |it: &LoggedOutage| outages::milliseconds(&it.periods).unwrap_or(OPEN_OUTAGE);
        // The System log does not show the roles that went down with a node.
        let has_unseen = it.class == Class::NodeLost
            && it.certainty > Certainty::Unknown
            && it.outages.is_empty()
            && !has_whole_log
            && it.timeline.iter().any(|it| it.fact == Kind::NodeRemoved);
        // Nor does ERRORLOG show what went down with its instance.
        let has_unseen = has_unseen
            || it.outages.is_empty() && chain.root.facts.iter().any(|it| ends_instance(logs, it));
        // Without times there is no downtime to compare, so the incident that says more leads.
        let is_vague = it.start.is_none() && it.certainty == Certainty::Unknown && !it.has_reason;
        (
            chain.harm(),
            is_vague,
            Reverse(
                outages
                    .map(length)
                    .chain(has_unseen.then_some(OPEN_OUTAGE))
                    .sum::<i64>(),
            ),
            it.start,
        )
    });
    (
        all.into_iter().map(|(_, incident)| incident).collect(),
        omitted,
    )
}

impl<'a> Chain<'a> {
    fn add(&mut self, consequence: BurstFinding<'a>) {
        self.last = self.last.max(consequence.last());
        self.consequences.push(consequence);
    }

    fn findings(&self) -> impl Iterator<Item = &BurstFinding<'a>> + Clone {
        [&self.root].into_iter().chain(&self.consequences)
    }

    fn harm(&self) -> Harm {
        match self.root.class {
            _ if self.root.is_notice => Harm::Notice,
            Class::None => Harm::None,
            _ if self.root.stops_cluster => Harm::QuorumLost,
            _ if self
                .findings()
                .flat_map(BurstFinding::rows)
                .any(|it| it.kind == Kind::QuorumLost) =>
            {
                Harm::QuorumLost
            }
            Class::Offline if self.findings().all(|it| it.class == Class::Offline) => Harm::Offline,
            _ if self.root.rows().any(keeps_name_offline) => Harm::Failure,
            _ if self
                .findings()
                .all(|it| matches!(it.class, Class::Network | Class::Name | Class::Error)) =>
            {
                Harm::Error
            }
            _ => Harm::Failure,
        }
    }

    fn details(&self) -> Vec<String> {
        let mut details = Vec::from_iter(self.root.details.iter().map(|it| sentence(it)));
        details.extend(consequences::sentences(&self.root, &self.consequences));
        details
    }

    fn first(&self) -> Time {
        self.findings()
            .map(|it| it.start)
            .fold(self.root.start, Time::min)
    }

    fn objects(&self) -> BTreeSet<&'a str> {
        self.findings()
            .flat_map(|it| &it.objects)
            .copied()
            .collect()
    }

    fn candidate(&self, logs: &'a Logs) -> Candidate<'a> {
        let outages = match self.harm() {
            Harm::Error | Harm::Notice => Vec::new(),
            _ => outages::of(logs, &self.root, &self.objects(), (self.first(), self.last)),
        };
        Candidate::new(&self.root, &self.consequences, outages)
    }

    fn incident(&self, logs: &Logs, mut outages: Vec<LoggedOutage>) -> Incident {
        // The terminal and the chart show only the first few.
        outages.sort_by_key(|it| Reverse(outages::milliseconds(&it.periods).unwrap_or(i64::MAX)));
        let root = &self.root;
        let first = self.first();
        let end = outages
            .iter()
            .filter_map(|outage| outage.to)
            .fold(self.last.plus(10), Time::max);
        let own = Vec::from_iter(
            root.reason
                .into_iter()
                .chain(self.findings().flat_map(BurstFinding::rows)),
        );
        let (timeline, rows_omitted) = timeline::of(logs, &own, logs.between(first.plus(-5), end));
        let possible = [root.cause].into_iter().chain(root.others.iter().copied());
        Incident {
            cause: root.cause,
            certainty: root.certainty,
            possible: possible.filter(|cause| *cause != Cause::Unknown).collect(),
            class: root.class,
            start: root.is_timed().then_some(root.start),
            count: self.count,
            summary: sentence(&root.summary),
            details: self.details(),
            row: own.first().map(|it| Row::of(logs, it)),
            has_reason: root.reason.is_some(),
            setting: Setting {
                faults: root.faults.clone(),
                from: first.plus(-5),
                until: end,
                is_transient: root.is_transient,
                lacks_witness: root.lacks_witness,
            },
            is_mostly_unread: false,
            is_critical: own.iter().copied().any(is_critical),
            has_disabled_account: own.iter().copied().any(tells_of_disabled_account),
            nodes: root.nodes.iter().map(|it| (*it).to_owned()).collect(),
            objects: self.objects().into_iter().map(str::to_owned).collect(),
            outages,
            checks: root.checks.clone(),
            timeline,
            rows_omitted,
            replays: Vec::new(),
            assumptions: Vec::new(),
        }
    }
}
