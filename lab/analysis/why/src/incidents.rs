//! Groups findings into incidents: each finding is either a consequence of an earlier finding or
//! starts an incident. A finding is a conclusion drawn from a burst of related rows (log entries).

use std::collections::BTreeMap;

use logs::{Fact, Kind, Logs, Name, Time};

use crate::finding::{Facts, Finding, sentence, values};
use crate::replay::Setting;
use crate::resources::is_witness;
use crate::{Cause, Certainty, Class, Incident, outages, timeline};

/// The maximum time between a cause's last row and its consequence, in seconds.
const REACH: i64 = 180;
/// The maximum number of findings that are considered as causes at one time.
const OPEN_MAX: usize = 64;
/// The maximum number of consequences that an incident lists.
const CONSEQUENCES_MAX: usize = 6;

/// A finding and its consequences.
struct Chain<'a> {
    root: Finding<'a>,
    consequences: Vec<Finding<'a>>,
    last: Time,
    count: usize,
}

/// Returns by how many seconds the first row of `finding` may come after the first row of one of
/// its consequences. For example, a lease expires before the missed heartbeats that share its cause
/// are reported. This value also orders findings of the same time.
fn lead(finding: &Finding<'_>) -> i64 {
    let is_events_only = finding.facts.iter().all(|fact| fact.event.is_some());
    let has_onset = finding
        .facts
        .iter()
        .any(|fact| fact.kind == Kind::HeartbeatsMissed);
    let lead = match finding.class {
        // Events without times have no order. Use a value below the 20 of a paused volume, so that
        // the paused volume is ranked as the cause of a lost node.
        Class::NodeLost if !finding.is_timed() && is_events_only => 16,
        Class::NodeLost if has_onset || finding.cause == Cause::InterfaceFailed => 25,
        Class::NodeLost => 60,
        Class::Storage => 20,
        Class::Deadlock => 15,
        Class::ServiceEnded | Class::Quorum => 14,
        Class::None => 13,
        Class::SqlHealth => 12,
        Class::Name | Class::Network => 10,
        Class::Witness | Class::Resource => 3,
        Class::Online | Class::Join => 2,
        Class::Failure => 1,
        Class::Offline | Class::Threshold => 0,
    };
    let step = finding.facts.first().and_then(|fact| fact.resolution);
    lead + i64::from(step.filter(|_| lead > 1).unwrap_or(0) / 1_000)
}

/// Returns whether two findings are about the same role, or may be.
fn share_role(one: &Finding<'_>, other: &Finding<'_>) -> bool {
    let differ = |value: fn(&Fact) -> &Option<Name>| {
        let first = one.facts.iter().find_map(|fact| value(fact).as_ref())?;
        let mut values = other
            .facts
            .iter()
            .filter_map(|fact| value(fact).as_ref())
            .peekable();
        values.peek()?;
        Some(values.all(|value| value != first))
    };
    let by_role = differ(|fact| &fact.role);
    !by_role
        .or_else(|| differ(|fact| &fact.subject).filter(|_| one.class == Class::Name))
        .unwrap_or(false)
}

/// Returns whether `effect` can follow from `cause`.
fn explains(logs: &Logs, cause: &Finding<'_>, effect: &Finding<'_>) -> bool {
    use Class as C;
    let is_of_role = matches!(
        effect.class,
        C::Resource | C::Witness | C::Online | C::Failure | C::Offline
    );
    let is_of_witness = |finding: &Finding<'_>| finding.facts.iter().any(|it| is_witness(logs, it));
    match (cause.class, effect.class) {
        (_, C::Threshold) | (C::Threshold, _) => false,
        (C::Storage, C::NodeLost) => !cause.is_timed() && !effect.is_timed(),
        (C::Quorum, C::NodeLost | C::ServiceEnded) => true,
        (_, C::NodeLost | C::ServiceEnded) => false,
        (C::NodeLost | C::ServiceEnded | C::Quorum, _) => true,
        (C::None, effect) => effect == C::Offline,
        (C::Storage | C::Deadlock, C::Quorum | C::SqlHealth | C::Deadlock) => true,
        (C::Witness | C::Resource, C::Quorum) => {
            cause.class == C::Witness || cause.facts.first().is_some_and(|it| it.role.is_some())
        }
        (C::Storage | C::Deadlock, _) => is_of_role,
        (C::Network, C::Name | C::Join) => true,
        // Missed heartbeats alone take nothing down.
        (C::Network, _) => {
            is_of_role
                && cause
                    .facts
                    .iter()
                    .any(|it| it.kind != Kind::HeartbeatsMissed)
        }
        (C::Name, _) => is_of_role && (share_role(cause, effect) || is_of_witness(effect)),
        (C::Resource, C::Resource) => effect.start <= cause.start.plus(2),
        (C::SqlHealth | C::Resource | C::Witness | C::Online, _) => {
            is_of_role && share_role(cause, effect)
        }
        (C::Failure, effect) => effect == C::Offline,
        (C::Join | C::Offline, _) => false,
    }
}

fn chains<'a>(logs: &Logs, mut findings: Vec<Finding<'a>>) -> Vec<Chain<'a>> {
    findings.sort_by_cached_key(|finding| finding.start.plus(-lead(finding)));
    let (mut chains, mut open): (Vec<Chain<'a>>, Vec<usize>) = (Vec::new(), Vec::new());
    for finding in findings {
        open.retain(|index| finding.start <= chains[*index].last.plus(REACH));
        let is_cause = |index: &&usize| explains(logs, &chains[**index].root, &finding);
        // Prefer a fault to a move that was requested at the same time.
        let cause = open
            .iter()
            .filter(is_cause)
            .max_by_key(|it| chains[**it].root.class != Class::None);
        if let Some(chain) = cause.map(|index| &mut chains[*index]) {
            chain.last = chain.last.max(finding.last());
            chain.consequences.push(finding);
        } else {
            open.drain(..open.len().saturating_sub(OPEN_MAX));
            open.push(chains.len());
            chains.push(Chain {
                last: finding.last(),
                root: finding,
                consequences: Vec::new(),
                count: 1,
            });
        }
    }
    chains.sort_by_key(|chain| chain.root.start);
    chains
}

/// Merges a failure of unknown cause into the exceeded failover threshold that follows it.
fn merge_thresholds(chains: Vec<Chain<'_>>) -> Vec<Chain<'_>> {
    let mut merged: Vec<Chain<'_>> = Vec::new();
    for mut chain in chains {
        let is_vague = |before: &mut Chain<'_>| {
            chain.root.class == Class::Threshold
                && before.root.class == Class::Failure
                && chain.root.start <= before.last.plus(REACH)
        };
        if let Some(before) = merged.pop_if(is_vague) {
            (chain.root.start, chain.last) = (before.root.start, chain.last.max(before.last));
            chain.consequences.push(before.root);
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
        if chain.is_harmless() && chain.root.class != Class::None {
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

/// Returns at most `limit` incidents, and how many more there are. Incidents that did harm are
/// preferred, then the newest.
pub(crate) fn of(logs: &Logs, findings: Vec<Finding<'_>>, limit: usize) -> (Vec<Incident>, usize) {
    let chains = merge_repeats(merge_thresholds(chains(logs, findings)));
    if chains.is_empty() {
        return (Vec::from_iter(quiet(logs)), 0);
    }
    let mut order = Vec::from_iter(0..chains.len());
    order.sort_by_key(|index| (chains[*index].is_harmless(), std::cmp::Reverse(*index)));
    let omitted = order.split_off(limit.min(order.len())).len();
    order.sort_by_key(|index| (chains[*index].is_harmless(), *index));
    let incident = |index: usize| {
        let chain = &chains[index];
        let mut later = chains[index + 1..].iter().take(OPEN_MAX);
        let next = later.find(|it| it.root.start > chain.last && it.root.class != Class::Threshold);
        chain.incident(logs, next.map(|next| next.root.start))
    };
    (order.into_iter().map(incident).collect(), omitted)
}

impl Chain<'_> {
    fn is_harmless(&self) -> bool {
        let class = self.root.class;
        class == Class::None
            || matches!(class, Class::Network | Class::Name) && self.consequences.is_empty()
    }

    /// Builds the incident. `next` is the start of the next incident.
    fn incident(&self, logs: &Logs, next: Option<Time>) -> Incident {
        let root = &self.root;
        let own = root
            .facts
            .iter()
            .chain(self.consequences.iter().flat_map(|it| &it.facts));
        let own = Vec::from_iter(own.copied());
        let first = self
            .consequences
            .iter()
            .map(|it| it.start)
            .fold(root.start, Time::min);
        let outages = match self.is_harmless() && root.class != Class::None {
            true => Vec::new(),
            false => outages::of(logs, root, (first, self.last), next),
        };
        let end = outages
            .iter()
            .filter_map(|outage| outage.to)
            .fold(self.last.plus(10), Time::max);
        let end = next.map_or(end, |next| end.min(Time(next.0 - 1)));
        let (timeline, rows_omitted) = timeline::of(logs, &own, logs.between(first.plus(-5), end));
        let mut details = root.details.clone();
        // Findings that only state a failure are left out: the outages and the timeline show them.
        let is_telling = |finding: &&Finding<'_>| {
            !matches!(
                finding.class,
                Class::Failure | Class::Offline | Class::Resource
            ) || matches!(root.class, Class::Name | Class::Threshold)
                && finding.class != Class::Offline
        };
        let telling = self.consequences.iter().filter(is_telling);
        details.extend(
            telling
                .clone()
                .take(CONSEQUENCES_MAX)
                .map(|it| format!("Also: {}", sentence(&it.summary))),
        );
        let more = telling.count().saturating_sub(CONSEQUENCES_MAX);
        details
            .extend((more > 0).then(|| format!("Also: {more} more findings; see the timeline.")));
        if !root.is_timed() && !self.consequences.is_empty() {
            details.push("The rows have no times, so their order is not certain.".to_owned());
        }
        let possible = [root.cause].into_iter().chain(root.others.iter().copied());
        Incident {
            cause: root.cause,
            certainty: root.certainty,
            possible: possible.filter(|cause| *cause != Cause::Unknown).collect(),
            class: root.class,
            start: root.is_timed().then_some(root.start),
            count: self.count,
            summary: sentence(&root.summary),
            details: details.iter().map(|detail| sentence(detail)).collect(),
            setting: Setting {
                faults: root.faults.clone(),
                window: (first.plus(-5), end),
            },
            outages,
            checks: root.checks.clone(),
            timeline,
            rows_omitted,
            replays: Vec::new(),
            assumptions: Vec::new(),
        }
    }
}

/// Returns the incident that stands for logs without any finding; `None` if there are no rows.
/// Missing rows prove nothing, so its cause is never marked as proven.
fn quiet(logs: &Logs) -> Option<Incident> {
    if logs.is_empty() {
        return None;
    }
    let errors: u64 = logs
        .files
        .iter()
        .map(|file| file.errors_not_understood)
        .sum();
    let joins = || logs.facts.iter().of(&[Kind::NodeJoined]);
    let joined =
        values(joins(), |fact| &fact.subject).or_else(|| values(joins(), |fact| &fact.node));
    let has_rows = logs.facts.iter().any(|fact| fact.kind != Kind::OtherError);
    let (cause, certainty, summary) = match (errors, joined) {
        (0, Some(nodes)) => (
            Cause::NoFault,
            Certainty::Likely,
            format!("{nodes} joined, and these rows show no fault."),
        ),
        (0, None) if has_rows => (
            Cause::NoFault,
            Certainty::Likely,
            "These rows show no fault.".to_owned(),
        ),
        (0, None) => (
            Cause::Unknown,
            Certainty::Unknown,
            "No row was recognised, and none is an error.".to_owned(),
        ),
        _ => (
            Cause::Unknown,
            Certainty::Unknown,
            format!(
                "No known fault is in these rows, but {errors} errors and warnings were not \
                 understood."
            ),
        ),
    };
    let unknown = Vec::from_iter(logs.facts.iter().of(&[Kind::OtherError]));
    let (timeline, rows_omitted) = timeline::of(logs, &unknown, &logs.facts);
    Some(Incident {
        cause,
        certainty,
        possible: Vec::from_iter(Some(cause).filter(|cause| *cause != Cause::Unknown)),
        class: Class::None,
        start: timeline.first().and_then(|row| row.time),
        count: 1,
        summary: sentence(&summary),
        details: Vec::new(),
        outages: Vec::new(),
        checks: vec![
            "If something did happen, take the logs of all nodes for that time.".to_owned(),
        ],
        timeline,
        rows_omitted,
        replays: Vec::new(),
        assumptions: Vec::new(),
        setting: Setting::default(),
    })
}
