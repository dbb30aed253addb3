//! Attributes a period of downtime that several incidents have found to the one that caused it.

use std::collections::BTreeMap;

use logs::Time;

use crate::finding::BurstFinding;
use crate::links::MOMENT;
use crate::objects::{objects, stem};
use crate::{Class, LoggedOutage, Period};

/// The seconds before an exceeded failover threshold in which its role's outage may have begun.
const RESTARTS_TAKE: i64 = 900;

/// The outages near one incident, and the times at which it could have caused them.
pub(crate) struct Candidate<'a> {
    outages: Vec<LoggedOutage>,
    start: Time,
    is_planned: bool,
    is_threshold: bool,
    /// The times of its failures and requests for each resource and role, in order.
    triggers: BTreeMap<&'a str, Vec<Time>>,
}

impl<'a> Candidate<'a> {
    pub(crate) fn new(
        root: &BurstFinding<'a>,
        consequences: &[BurstFinding<'a>],
        outages: Vec<LoggedOutage>,
    ) -> Self {
        let mut triggers = BTreeMap::<_, Vec<_>>::new();
        // A role goes offline in the same way after a failure and after a request.
        let telling = consequences.iter().filter(|it| it.class != Class::Offline);
        for fact in telling.chain([root]).flat_map(|it| &it.facts) {
            objects(fact).for_each(|name| triggers.entry(name).or_default().push(fact.at));
        }
        triggers.values_mut().for_each(|times| times.sort());
        Self {
            outages,
            start: root.start,
            is_planned: root.class == Class::None,
            is_threshold: root.class == Class::Threshold,
            triggers,
        }
    }

    /// Ranks the incident as the cause of a period, the likeliest lowest: by the milliseconds from
    /// its last trigger to the period, and then a fault before a request.
    fn rank(&self, role: &str, period: &Period) -> (i64, bool) {
        let is_in_time = |at: &Time| *at <= period.from || period.to.is_none_or(|to| *at < to);
        let times = self.triggers.get(stem(role)).map_or(&[][..], Vec::as_slice);
        let last = times[..times.partition_point(is_in_time)].last().copied();
        let last = last.or(Some(self.start).filter(is_in_time));
        let distance = |at: Time| (period.from.0 - at.plus(MOMENT).0).max(0);
        (last.map_or(i64::MAX, distance), self.is_planned)
    }
}

/// Returns the outages of each candidate, without the periods that a likelier cause also has.
/// Faults that occur during one period all keep it.
pub(crate) fn outages(candidates: &[Candidate<'_>]) -> Vec<Vec<LoggedOutage>> {
    let mut by_end = BTreeMap::<_, Vec<_>>::new();
    for candidate in candidates {
        for LoggedOutage { role, periods, .. } in &candidate.outages {
            for period in periods {
                let rivals = by_end.entry((role.as_str(), period.to)).or_default();
                rivals.push((candidate.rank(role, period), period.from));
            }
        }
    }
    let own = |candidate: &Candidate<'_>, outage: &LoggedOutage| {
        // Rows without times give an outage without periods.
        if outage.periods.is_empty() {
            return Some(outage.clone());
        }
        let mut periods = outage.periods.clone();
        periods.retain(|period| {
            let own = candidate.rank(&outage.role, period);
            let mut rivals = by_end[&(outage.role.as_str(), period.to)].iter();
            !rivals.any(|(rank, from)| *rank < own && *from <= period.from.plus(MOMENT))
        });
        // A role that stays down has not gone down again when its threshold is exceeded.
        for period in periods
            .iter_mut()
            .filter(|it| candidate.is_threshold && it.to.is_none())
        {
            let starts = by_end[&(outage.role.as_str(), period.to)]
                .iter()
                .map(|(_, from)| *from);
            let earliest = period.from.plus(-RESTARTS_TAKE);
            period.from = starts
                .filter(|it| *it >= earliest)
                .fold(period.from, Time::min);
        }
        let to = periods.last()?.to;
        Some(LoggedOutage::new(&outage.role, periods, to))
    };
    let all = |it: &Candidate<'_>| {
        it.outages
            .iter()
            .filter_map(|outage| own(it, outage))
            .collect()
    };
    candidates.iter().map(all).collect()
}
