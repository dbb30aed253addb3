//! Holds an expectation to the time at which the cluster has settled.
//!
//! The oracle does not compute when a cluster has settled. It watches on long after an expectation
//! has ended, and requires that only a fault's end or a returning node changes the answer then.

use std::ops::Range;
use std::time::Duration;

use lab_file::model::{Claim, WorkloadKind};

use super::super::answer::Answer;
use super::super::record::Item;
use super::super::series::{Period, Reading, TICK};
use super::super::{Objection, Rule};
use super::{Expected, ROUNDING};

impl Expected<'_> {
    /// Returns why an expectation that was decided at `ended` must not pass.
    pub(super) fn by_one_rule(&self, ended: Duration) -> Option<Objection> {
        let record = self.record;
        let timing = self.expectation.timing;
        let is_once = self.is_once();
        let is_event = matches!(
            self.expectation.claim,
            Claim::Event { .. } | Claim::Log { .. }
        );
        if let Claim::Workload {
            pause_min,
            pause_max,
            ..
        } = self.expectation.claim
            && !is_once
        {
            return self.limit(pause_min, pause_max, ended);
        }
        if timing.within.is_none() && (timing.always || timing.held_for.is_some()) {
            return self.without_within();
        }
        let start = self.counted_from();
        let deadline = timing.within.map(|it| record.begins[start] + it);
        let first = record.first_sample(if is_once && self.reading == Reading::Strict {
            self.watched_from()
        } else {
            start
        });
        let periods = self.periods(first..self.undisturbed_after(ended).max(first + 1));
        let is_explained = |it: &Period| self.has_own_cause(it, ended);
        let is_in_time = |it: &Period| match (deadline, self.reading) {
            // A cluster whose guest is paused has settled.
            (None, Reading::Strict) if !record.lab.text.contains("pause-timeout") => {
                !is_explained(it)
            }
            _ => it.from <= deadline.unwrap_or(ended) + ROUNDING,
        };
        let Some(held) = periods
            .iter()
            .rfind(|it| it.denial.is_none() && is_in_time(it))
        else {
            let cause = periods.iter().filter_map(|it| it.denial).max();
            return Some(self.object(Rule::NotSo, cause, ended));
        };
        if is_once || (is_event && timing.held_for.is_none()) {
            return None;
        }
        let lost = periods
            .iter()
            .find(|it| it.first > held.first && !is_explained(it))?;
        Some(self.object(Rule::HeldBeforeTheReaction, None, lost.from))
    }

    /// Counts a regroup between two times with quorum as quorum.
    pub(super) fn bridge_regroups(&mut self) {
        let known: Vec<usize> = (0..self.answers.len())
            .filter(|it| self.answers[*it] != Answer::Unsure)
            .collect();
        for pair in known
            .windows(2)
            .filter(|_| !self.expectation.text.contains("once:"))
        {
            if pair.iter().all(|it| self.answers[*it] == Answer::Yes) {
                self.answers[pair[0]..pair[1]].fill(Answer::Yes);
            }
        }
    }

    /// Returns the place of the first sample after the next fault or action from a time on.
    fn undisturbed_after(&self, time: Duration) -> usize {
        let record = self.record;
        let next = (self.item..record.items.len())
            .find(|it| record.items[*it].1.disturbs() && record.begins[*it] + ROUNDING >= time);
        next.map_or(record.samples.len(), |it| record.first_sample(it))
    }

    /// Tells whether a period began after `ended`, for a reason that a settled cluster may have.
    fn has_own_cause(&self, period: &Period, ended: Duration) -> bool {
        let samples = &self.record.samples;
        let text = &self.record.lab.text;
        let then = &samples[samples
            .partition_point(|it| it.at + ROUNDING < ended)
            .max(self.record.first_sample(self.watched_from()))
            .min(period.first)];
        // Lost packets may cost a node at any time, and these states end by timers of their own.
        let has_timer = [
            "loss: 1%",
            "loss: 30%",
            "loss: 90%",
            "paused-critical",
            "vol/csv, is: paused",
            "in-service",
        ]
        .iter()
        .any(|it| text.contains(it));
        period.from > ended + ROUNDING
            && (samples[period.first].returns > then.returns || has_timer)
    }

    /// Returns the samples whose outages a limit covers.
    fn covered(&self, ended: Duration) -> (Range<usize>, bool) {
        let record = self.record;
        let all = self.record.samples.len();
        let step = record.items[self.item].0;
        let in_step = record.items[step..self.item]
            .iter()
            .any(|it| it.1.disturbs());
        let first = record.first_sample(if in_step { step } else { self.watched_from() });
        let has_fault = record.items[..self.item]
            .iter()
            .any(|it| matches!(it.1, Item::Fault));
        match (self.expectation.timing.always, in_step) {
            (true, _) => (first..all, true),
            (_, true) => (first..self.undisturbed_after(ended), true),
            _ if !has_fault && self.reading == Reading::Strict => {
                (record.first_sample(0)..all, true)
            }
            _ => (record.first_sample(0)..self.undisturbed_after(ended), false),
        }
    }

    fn limit(&self, least: Duration, most: Option<Duration>, ended: Duration) -> Option<Objection> {
        let workload = &self.record.lab.workloads[0];
        // A client sees each end of an outage up to one request late.
        let error = 3 * workload.every + TICK;
        let (places, is_lasting) = self.covered(ended);
        let longest = |reading: Reading| {
            // An outage counts whole, if the client is sure to notice it after the limit's start.
            let samples = &self.record.samples;
            let mut first = places.start;
            let is_out = |place: usize| reading.denial(self.answers[place]).is_some();
            let noticed = samples[first].at + error;
            let mut soon = (first..places.end).take_while(|it| samples[*it].at <= noticed);
            if is_out(first) && (reading == Reading::Strict || soon.all(is_out)) {
                while first > self.record.first_sample(0) && is_out(first - 1) {
                    first -= 1;
                }
            }
            let all = super::periods(samples, first..places.end, reading, |it| self.answers[it]);
            let outages = all
                .into_iter()
                .filter(|it| it.denial.is_some() && (is_lasting || !self.has_own_cause(it, ended)));
            outages.map(|it| it.to - it.from).max().unwrap_or_default()
        };
        let sure = longest(Reading::Lenient).saturating_sub(error);
        let possible = longest(Reading::Strict) + error;
        let (low, high) = match self.reading {
            Reading::Lenient => (possible, sure),
            Reading::Strict => (sure, possible),
        };
        // A tool calls any node, also one that is joining, and waits for a frozen one.
        let is_unsure =
            self.reading == Reading::Strict && workload.kind == WorkloadKind::ManagementCalls;
        (low < least || most.is_some_and(|it| high > it) || is_unsure)
            .then(|| self.object(Rule::NotSo, None, ended))
    }
}
