//! Holds an expectation to the record: its moment, `for`, `always` and `within`.

mod clock;
mod one_rule;

use std::time::Duration;

use base::{GroupState, ResourceState};
use file::model::{
    Claim, ClusterState, Expectation, GuestState, ReplicaRole, ResourceClaim, WorkloadKind,
};

use super::answer::{Answer, Cause, NO};
use super::record::Record;
use super::series::{Period, Reading, TICK, periods};
use super::{Objection, Rule};

/// The times of reports are rounded to this.
pub(super) const ROUNDING: Duration = Duration::from_micros(2);
/// How long a client that connects by name waits for an address that does not answer.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(21);

/// One expectation with the client's answers to it.
pub(super) struct Expected<'a> {
    record: &'a Record<'a>,
    item: usize,
    expectation: &'a Expectation,
    reading: Reading,
    /// One for each sample.
    answers: Vec<Answer>,
}

impl<'a> Expected<'a> {
    pub(super) fn new(
        record: &'a Record<'a>,
        (item, expectation): (usize, &'a Expectation),
        reading: Reading,
    ) -> Self {
        let mut expected = Self {
            record,
            item,
            expectation,
            reading,
            answers: record
                .samples
                .iter()
                .map(|it| it.answers[record.sources[item].1.unwrap()])
                .collect(),
        };
        if let Claim::Workload {
            pause_min,
            pause_max,
            ..
        } = expectation.claim
            && (record.version() < 5 || expectation.text.contains("once:"))
        {
            expected.answers = expected.pauses(pause_min, pause_max);
        }
        if matches!(
            expectation.claim,
            Claim::Cluster {
                is: ClusterState::Quorate,
                ..
            }
        ) && record.version() >= 5
        {
            expected.bridge_regroups();
        }
        expected
    }

    /// Returns why the expectation must not pass.
    pub(super) fn objection(&self, ended: Duration) -> Option<Objection> {
        if let Some(objection) = self.later_outage(ended) {
            return Some(objection);
        }
        if self.record.version() >= 5 {
            return self.by_one_rule(ended);
        }
        let (record, timing) = (self.record, self.expectation.timing);
        let Some(within) = timing.within else {
            return self.without_within();
        };
        let own = self.within(self.item, within);
        if record.version() < 4 {
            return own;
        }
        let found = self.within(record.items[self.item].0, within)?;
        Some(own.unwrap_or(Objection {
            rule: Rule::LateInItsStep,
            cause: None,
            ..found
        }))
    }

    /// Objects, in the strict reading, to a limit that an outage exceeds by the time of its
    /// verdict. A limit without the mode of `lab: 5` waits for an outage that a fault has made
    /// certain.
    fn later_outage(&self, ended: Duration) -> Option<Objection> {
        let is_limit = matches!(self.expectation.claim, Claim::Workload { .. })
            && (self.record.version() < 5 || self.expectation.text.contains("once:"));
        if !is_limit || self.reading == Reading::Lenient {
            return None;
        }
        let is_tool = self.record.lab.workloads[0].kind == WorkloadKind::ManagementCalls;
        (is_tool || self.answers.last() != Some(&Answer::Yes))
            .then(|| self.object(Rule::NotSo, None, ended))
    }

    fn without_within(&self) -> Option<Objection> {
        let (record, timing) = (self.record, self.expectation.timing);
        let start = self.covered_from();
        let (first, begin) = (record.first_sample(start), record.begins[start]);
        if let Some(cause) = self.reading.denial(self.answers[first]) {
            return Some(self.object(Rule::NotSo, Some(cause), begin));
        }
        let periods = self.periods(first..record.samples.len());
        let last_item = record.begins.len() - 1;
        let (scenario_end, until) = match timing.always {
            true => (record.begins[last_item], Duration::MAX),
            false => (
                Duration::MAX,
                record.begins[self.watched_from()] + timing.held_for?,
            ),
        };
        let is_lost = |it: &&Period| {
            it.denies(begin, until, self.reading)
                && (it.from <= scenario_end || !self.is_excused(it, last_item))
        };
        let lost = periods.iter().find(is_lost)?;
        Some(match lost.from > scenario_end {
            true => self.object(Rule::LostAfterTheScenario, None, lost.from),
            false => self.object(Rule::NotSo, lost.denial, lost.from),
        })
    }

    /// Holds the expectation to a time that counts from the start of an item.
    fn within(&self, start: usize, within: Duration) -> Option<Objection> {
        let record = self.record;
        let (begin, deadline) = (record.begins[self.item], record.begins[start] + within);
        let next = (self.item..record.begins.len()).find(|it| record.items[*it].1.disturbs());
        // Before `lab: 4` the claim is watched beside the later steps.
        let next = next.filter(|_| record.version() >= 4 || self.reading == Reading::Lenient);
        let end = next.map_or(record.samples.len(), |it| record.first_sample(it));
        let periods = self.periods(record.first_sample(start)..end);
        let held_for = self.expectation.timing.held_for.unwrap_or_default();
        let holds = |it: &Period| {
            let from = match self.reading {
                Reading::Lenient => it.from,
                Reading::Strict => it.from.max(begin),
            };
            let is_in_time = it.from <= deadline + ROUNDING;
            it.denial.is_none() && is_in_time && it.to + ROUNDING >= from + held_for
        };
        let Some(held) = periods.iter().position(holds) else {
            let cause = periods.iter().filter_map(|it| it.denial).max();
            return Some(self.object(Rule::NotSo, cause, deadline));
        };
        let is_lasting = !self.is_about_pending() && self.has_held_throughout(&periods[held]);
        if (!self.is_about_service() || self.follows_found_hang()) && !is_lasting {
            return None;
        }
        let is_lost = |it: &&Period| {
            it.denies(deadline, Duration::MAX, self.reading) && !self.is_excused(it, self.item)
        };
        let lost = periods[held..].iter().find(is_lost)?;
        Some(self.object(Rule::HeldBeforeTheReaction, None, lost.from))
    }

    /// Tells whether the claim is about a failover after a hanging health check. Older files count
    /// that fault as detected, although it recurs on the new owner.
    fn follows_found_hang(&self) -> bool {
        matches!(&self.expectation.claim, Claim::Group(it) if it.node.is_some())
            && self.reading == Reading::Lenient
            && self.record.lab.text.contains("do: hang, entry: is-alive }")
    }

    /// Tells whether the claim has held from before the latest fault or action into a period.
    fn has_held_throughout(&self, period: &Period) -> bool {
        let record = self.record;
        let latest = (0..self.item).rfind(|it| record.items[*it].1.disturbs());
        // Faults and actions of one instant are one change.
        let is_together = |latest: usize| {
            (0..latest).find(|it| {
                record.items[*it].1.disturbs() && record.begins[*it] == record.begins[latest]
            })
        };
        let latest = latest.map(|it| is_together(it).unwrap_or(it));
        let before = latest.map_or(period.first, |it| record.first_sample(it) - 1);
        let mut answers = self.answers[before.min(period.first)..=period.first].iter();
        self.reading == Reading::Strict || answers.all(|it| *it == Answer::Yes)
    }

    /// Tells whether a loss may be the effect of a recovery that came after an item, and so after
    /// the cluster had settled. A service that never returns has no such excuse.
    fn is_excused(&self, loss: &Period, item: usize) -> bool {
        let samples = &self.record.samples;
        let before = samples[self.record.first_sample(item)].recoveries;
        let is_final = samples.last().is_some_and(|it| it.at == loss.to);
        self.reading == Reading::Lenient
            && samples[loss.first].recoveries > before
            && !(is_final && self.is_about_service())
    }

    /// Tells whether the claim is that something is on its way, which has to end.
    fn is_about_pending(&self) -> bool {
        match &self.expectation.claim {
            Claim::Group(it) => it.is == Some(GroupState::Pending),
            Claim::Resource {
                is: Some(ResourceClaim::State(state)),
                ..
            } => state.is_pending(),
            Claim::Resource { is, .. } => *is == Some(ResourceClaim::Pending),
            _ => false,
        }
    }

    /// Tells whether the claim is that something works, which no passing moment can show.
    fn is_about_service(&self) -> bool {
        match &self.expectation.claim {
            Claim::Cluster { is, .. } => *is == ClusterState::Quorate,
            Claim::Group(it) => it.is == Some(GroupState::Online),
            Claim::Resource { is, .. } => *is == Some(ResourceClaim::State(ResourceState::Online)),
            Claim::Guest { is, .. } => *is == Some(GuestState::Running),
            Claim::Replica { role, .. } => *role == Some(ReplicaRole::Primary),
            _ => false,
        }
    }

    /// Turns the answers to a workload's requests into those to a claim about its longest pause.
    fn pauses(&self, least: Duration, most: Option<Duration>) -> Vec<Answer> {
        let (samples, workload) = (&self.record.samples, &self.record.lab.workloads[0]);
        // The workload sees each end of an outage up to one request late, and a file server
        // answers from its memory for a second.
        let error = 3 * workload.every + TICK;
        let waits = match workload.kind {
            WorkloadKind::ConnectByName => CONNECT_TIMEOUT,
            _ => Duration::ZERO,
        };
        let outages = |reading| {
            let all = periods(samples, 0..samples.len(), reading, |it| self.answers[it]);
            // The wait for the first answer is no outage.
            all.into_iter().skip(1).filter(|it| it.denial.is_some())
        };
        let mut answers = vec![Answer::from(least.is_zero()); samples.len()];
        for outage in outages(Reading::Strict) {
            let longest = outage.to - outage.from + error + waits;
            if longest >= least && most.is_none_or(|it| longest > it) {
                answers[outage.first..].fill(Answer::Unsure);
            }
        }
        let Some(most) = most else { return answers };
        for outage in outages(Reading::Lenient).filter(|it| it.to - it.from > most + error) {
            let is_immediate = samples[outage.first].begun > samples[outage.first - 1].begun;
            let known = match (self.record.version() >= 3, is_immediate) {
                // An outage that has begun counts to its end.
                (true, true) => outage.from,
                (true, false) => outage.from + error,
                (false, _) => outage.from + most + error,
            };
            let first = samples.partition_point(|it| it.at < known);
            answers[first.max(outage.first)..].fill(outage.denial.map_or(NO, Answer::No));
        }
        answers
    }

    fn periods(&self, places: std::ops::Range<usize>) -> Vec<Period> {
        periods(&self.record.samples, places, self.reading, |it| {
            self.answers[it]
        })
    }

    fn object(&self, rule: Rule, cause: Option<Cause>, at: Duration) -> Objection {
        Objection {
            rule,
            cause,
            item: Some(self.item),
            at,
        }
    }
}
