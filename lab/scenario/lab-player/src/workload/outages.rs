//! Records a client's outages, each from an unanswered request to the next answer, with reasons.

use std::collections::BTreeMap;
use std::ops::Range;
use std::time::Duration;

use base::Timestamp;
use lab_backend::backend::{Backend, Look};
use lab_backend::millis::Millis;
use lab_file::model::Workload;
use lab_report::assumed::assumed_part;
use lab_report::report::{ClientOutage, WorkloadSeen};

use super::{Obstacle, Record, Worker};

/// How often the reason for an outage is looked up, which costs more than a request.
const OBSTACLE_EVERY: Duration = Duration::from_secs(3);

#[derive(Clone, Debug)]
pub(super) struct Outage {
    time: Range<Timestamp>,
    /// The last unanswered request.
    last_failure: Timestamp,
}

/// The reason for which requests got no answer from a time on.
#[derive(Clone, Debug)]
pub(super) struct Obstructed {
    pub(super) at: Timestamp,
    pub(super) obstacle: Obstacle,
}

impl Record {
    pub(super) fn see(&mut self, (at, answers): Look) {
        self.last = self.last.max(at);
        let tried_before = self.tried_at;
        self.tried_at = tried_before.max(at);
        match (answers, self.silent_since) {
            (true, Some(since)) => {
                self.outages.push(Outage {
                    time: since..at.max(since),
                    last_failure: tried_before,
                });
                self.silent_since = None;
            }
            (false, None) if self.answered => self.silent_since = Some(at),
            _ => {}
        }
        self.answered |= answers;
        if answers {
            self.answered_at = at;
        }
    }

    /// Records why a modelled client has had no answer at a time.
    pub(super) fn note_obstacle(&mut self, at: Timestamp, backend: &dyn Backend) {
        if (self.silent_since.is_some() || !self.answered)
            && at < self.obstacle_found_at + OBSTACLE_EVERY
        {
            return;
        }
        self.obstacle_found_at = at;
        let Some(obstacle) = self.path().map(|it| it.obstacle(backend)) else {
            return;
        };
        if self
            .obstacles
            .last()
            .is_none_or(|it| it.obstacle != obstacle)
        {
            self.obstacles.push(Obstructed { at, obstacle });
        }
    }

    /// Returns the reason for the largest part of an outage, or the one that keeps it from ending.
    /// Only a modelled client knows it.
    pub(crate) fn cause_of(&self, outage: Range<Timestamp>) -> Option<Obstacle> {
        let latest = self.obstacles.last().map(|it| it.obstacle);
        if latest == Some(Obstacle::NoProbePort) && outage.end >= self.last {
            return latest;
        }
        let mut parts = BTreeMap::<_, Duration>::new();
        let mut end = outage.end;
        let before = &self.obstacles[..self.obstacles.partition_point(|it| it.at < end)];
        for &Obstructed { at, obstacle } in before.iter().rev() {
            *parts.entry(obstacle).or_default() += end.since(at.max(outage.start));
            end = at;
            if at <= outage.start {
                break;
            }
        }
        let (longest, _) = parts.into_iter().max_by_key(|(_, length)| *length)?;
        Some(longest)
    }

    /// Returns whether its latest unanswered request waited for a timer of its own.
    pub(crate) fn awaits_own_timer(&self) -> bool {
        self.obstacles
            .last()
            .is_some_and(|it| it.obstacle.expires())
    }

    /// Returns whether the client's latest attempt was answered, and the answer came after `time`.
    pub(crate) fn is_answered_after(&self, time: Timestamp) -> bool {
        self.silent_since.is_none() && self.answered_at > time
    }

    /// Returns the length so far of an outage that has not ended.
    pub(crate) fn open_outage(&self) -> Option<Duration> {
        self.silent_since.map(|it| self.last.since(it))
    }

    pub(crate) fn answered_at(&self) -> Timestamp {
        self.answered_at
    }

    pub(crate) fn tried_at(&self) -> Timestamp {
        self.tried_at
    }

    pub(crate) fn interval(&self) -> Duration {
        self.workload.every
    }

    pub(crate) fn is_modelled(&self) -> bool {
        !matches!(self.worker, Worker::Commands(_) | Worker::Unable)
    }

    pub(crate) fn awaits_first_answer(&self) -> bool {
        !self.answered && !matches!(self.worker, Worker::Unable)
    }

    /// Returns whether it has `verify` rules, and is in an outage that keeps it from checking them.
    pub(crate) fn is_unverified(&self) -> bool {
        !self.workload.verify.is_empty() && self.silent_since.is_some()
    }

    /// Returns whether its server is back, and the client is still on its way to that address. With
    /// `is_final`, a client that has to read its data back also waits for its DNS cache to expire.
    pub(crate) fn is_reconnecting(&self, backend: &dyn Backend, is_final: bool) -> bool {
        let after_ttl = is_final && self.is_unverified();
        match &self.worker {
            Worker::Writing(it) => it.path.will_reconnect(backend, after_ttl),
            Worker::Sql(it) => it.path.will_reconnect(backend, after_ttl),
            _ => false,
        }
    }

    /// Returns the longest outage, including an ongoing one; `None` before the first answer.
    pub(crate) fn longest(&self) -> Option<Duration> {
        self.longest_in(Timestamp::ZERO..Timestamp::NEVER)
    }

    /// Like [`Self::longest`], of the outages that [`Self::outages_in`] returns.
    pub(crate) fn longest_in(&self, period: Range<Timestamp>) -> Option<Duration> {
        let wait = self
            .command_client()
            .map(|it| it.longest_wait(period.start, self.last));
        let lengths = self.outages_in(period).map(|it| it.end.since(it.start));
        self.answered
            .then(|| lengths.chain(wait).max().unwrap_or_default())
    }

    /// Returns the whole of each outage that reaches into a period. An earlier one that the
    /// client's next request has ended counts only from the start of the period.
    pub(crate) fn outages_in(
        &self,
        period: Range<Timestamp>,
    ) -> impl Iterator<Item = Range<Timestamp>> {
        self.outages_so_far()
            .filter(move |it| it.time.start < period.end && it.time.end > period.start)
            .map(move |it| match it.last_failure < period.start {
                true => period.start..it.time.end,
                false => it.time,
            })
    }

    pub(crate) fn all_outages(&self) -> impl Iterator<Item = Range<Timestamp>> {
        self.outages_so_far().map(|it| it.time)
    }

    fn outages_so_far(&self) -> impl Iterator<Item = Outage> {
        let ongoing = self.silent_since.map(|since| Outage {
            time: since..self.last,
            last_failure: Timestamp::NEVER,
        });
        self.outages.iter().cloned().chain(ongoing)
    }

    /// Returns [`Self::seen`] with the assumed part of each outage.
    pub(crate) fn seen_in(&self, backend: &dyn Backend) -> WorkloadSeen {
        let mut seen = self.seen();
        for (outage, time) in seen.outages.iter_mut().zip(self.all_outages()) {
            outage.assumed = self.assumed_of(time, backend);
        }
        seen
    }

    /// Returns the part of an outage that rests on assumed start times.
    pub(crate) fn assumed_of(&self, outage: Range<Timestamp>, of: &dyn Backend) -> Option<Millis> {
        let (group, _) = self.workload.target.as_ref()?;
        let role = of.plan.names.group(group)?;
        Millis::nonzero(assumed_part(&of.log, &of.plan, role, outage))
    }

    pub(crate) fn seen(&self) -> WorkloadSeen {
        let Workload {
            name,
            from,
            kind,
            target,
            ..
        } = &self.workload;
        let outages = self
            .all_outages()
            .map(|it| (it.start, it.end.since(it.start)));
        let target = match (target, &self.workload.commands) {
            (Some((group, resource)), _) => format!("{group}/{resource}"),
            (None, Some(commands)) => lab_file::secrets::program_of(&commands.write).to_owned(),
            (None, None) => "the cluster".to_owned(),
        };
        WorkloadSeen {
            name: name.clone(),
            from: from.clone(),
            kind: kind.label(),
            target,
            writes: self.writes.clone(),
            answered: self.answered,
            cause: (!self.answered)
                .then(|| self.cause_of(Timestamp::ZERO..self.last))
                .flatten()
                .map(|it| it.to_string()),
            longest_outage_s: Millis::from(self.longest().unwrap_or_default()).seconds(),
            outages: outages
                .map(|(at, took)| ClientOutage {
                    at: at.into(),
                    took: took.into(),
                    ended: self.silent_since != Some(at),
                    assumed: None,
                    cause: self.cause_of(at..at + took).map(|it| it.to_string()),
                })
                .collect(),
        }
    }
}
