//! Holds an expectation to the record: its moment, `for`, `always` and `within`.

mod clock;
mod one_rule;

use std::time::Duration;

use base::{GroupState, ResourceState};
use lab_file::model::{
    Claim, ClusterState, Expectation, GuestState, ReplicaRole, ResourceClaim, WorkloadKind,
};

use super::answer::{Answer, Cause};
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
        if let Claim::Workload { pause_min, .. } = expectation.claim
            && expectation.text.contains("once:")
        {
            expected.answers = expected.pauses(pause_min);
        }
        if matches!(
            expectation.claim,
            Claim::Cluster {
                is: ClusterState::Quorate,
                ..
            }
        ) {
            expected.bridge_regroups();
        }
        expected
    }

    /// Returns why the expectation must not pass.
    pub(super) fn objection(&self, ended: Duration) -> Option<Objection> {
        self.missing_outage(ended)
            .or_else(|| self.by_one_rule(ended))
    }

    /// Objects, in the strict reading, to a pause with `once` that the client may not have had.
    fn missing_outage(&self, ended: Duration) -> Option<Objection> {
        let is_limit = matches!(self.expectation.claim, Claim::Workload { .. })
            && self.expectation.text.contains("once:");
        if !is_limit || self.reading == Reading::Lenient {
            return None;
        }
        let is_tool = self.record.lab.workloads[0].kind == WorkloadKind::ManagementCalls;
        (is_tool || self.answers.last() != Some(&Answer::Yes))
            .then(|| self.object(Rule::NotSo, None, ended))
    }

    fn without_within(&self) -> Option<Objection> {
        let record = self.record;
        let timing = self.expectation.timing;
        let start = self.covered_from();
        let first = record.first_sample(start);
        let begin = record.begins[start];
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

    /// Turns the answers to a workload's requests into those to the claim that it has paused.
    fn pauses(&self, least: Duration) -> Vec<Answer> {
        let samples = &self.record.samples;
        let workload = &self.record.lab.workloads[0];
        // The workload sees each end of an outage up to one request late, and a file server
        // answers from its memory for a second.
        let error = 3 * workload.every + TICK;
        let waits = match workload.kind {
            WorkloadKind::ConnectByName => CONNECT_TIMEOUT,
            _ => Duration::ZERO,
        };
        let mut answers = vec![Answer::from(least.is_zero()); samples.len()];
        let all = periods(samples, 0..samples.len(), Reading::Strict, |it| {
            self.answers[it]
        });
        // The wait for the first answer is no outage.
        for outage in all.into_iter().skip(1).filter(|it| it.denial.is_some()) {
            if outage.to - outage.from + error + waits >= least {
                answers[outage.first..].fill(Answer::Unsure);
            }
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
