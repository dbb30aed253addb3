//! Lost writes as ranges, each with the failover that lost it.

use base::Timestamp;

use crate::report::writes::{FailoverRef, LostWrites, StepRef};

/// A step that may cost writes: a fault, or an action that stops or moves something.
#[derive(Clone, Debug)]
pub(crate) struct Disruption {
    pub(crate) at: Timestamp,
    pub(crate) is_fault: bool,
    pub(crate) step: StepRef,
}

/// A failover of a workload's server, with the step that caused it if that is known.
#[derive(Clone, Debug)]
pub(super) struct Explained {
    pub(super) at: Timestamp,
    pub(super) failover: FailoverRef,
    pub(super) cause: Option<StepRef>,
}

/// What may have cost writes; both lists are in the order of their times.
#[derive(Clone, Copy, Debug)]
pub(super) struct Suspects<'a> {
    pub(super) steps: &'a [Disruption],
    pub(super) failovers: &'a [Explained],
}

/// A write that was acknowledged and is not stored.
pub(super) struct Lost<'a> {
    pub(super) number: u64,
    pub(super) started: Timestamp,
    pub(super) acknowledged: Timestamp,
    /// The latest time at which the server is known to have had it.
    pub(super) stored: Timestamp,
    pub(super) output: &'a str,
}

impl Suspects<'_> {
    /// Ranges of consecutive numbers that one failover lost. The writes are in order.
    pub(super) fn ranges(self, lost: &[Lost<'_>]) -> Vec<LostWrites> {
        let joins = |one: &Lost<'_>, next: &Lost<'_>| {
            one.number + 1 == next.number && self.suspect(one) == self.suspect(next)
        };
        let ranges = lost.chunk_by(joins);
        ranges.filter_map(|it| self.range(it)).collect()
    }

    /// The place of the first failover after a write was last stored; without one, of the first
    /// step after it began.
    fn suspect(self, write: &Lost<'_>) -> Result<usize, usize> {
        let failover = self.failovers.partition_point(|it| it.at <= write.stored);
        match failover < self.failovers.len() {
            true => Ok(failover),
            false => Err(self.steps_before(write)),
        }
    }

    fn steps_before(self, write: &Lost<'_>) -> usize {
        self.steps.partition_point(|it| it.at < write.started)
    }

    fn range(self, range: &[Lost<'_>]) -> Option<LostWrites> {
        let (first, last) = (range.first()?, range.last()?);
        let (earlier, later) = self.steps.split_at(self.steps_before(first));
        let failover = self.suspect(first).ok();
        let failover = failover.and_then(|it| self.failovers.get(it));
        Some(LostWrites {
            first: first.number,
            last: last.number,
            count: range.len(),
            acknowledged_from: first.acknowledged.into(),
            acknowledged_until: last.acknowledged.into(),
            output: first.output.to_owned(),
            previous_fault: earlier.last().map(|it| it.step.clone()),
            next_fault: match failover {
                Some(failover) => failover.cause.clone(),
                None => later.first().map(|it| it.step.clone()),
            },
            failover: failover.map(|it| it.failover.clone()),
        })
    }
}
