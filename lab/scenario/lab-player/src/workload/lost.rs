//! Lost writes as ranges, each with the failover that lost it.

use base::Timestamp;
use lab_report::report::writes::{FailoverRef, LostWrites, StepRef};

/// A step that may lose writes: a fault, or an action that stops or moves something.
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

/// The possible causes of lost writes; both lists are in chronological order.
#[derive(Clone, Copy, Debug)]
pub(super) struct Suspects<'a> {
    pub(super) steps: &'a [Disruption],
    pub(super) failovers: &'a [Explained],
}

/// A value that was acknowledged or read, and is not stored.
pub(super) struct Lost<'a> {
    pub(super) number: i64,
    pub(super) started: Timestamp,
    /// When it was acknowledged, or else first read.
    pub(super) known: Timestamp,
    /// The latest time at which the server is known to have had it.
    pub(super) stored: Timestamp,
    /// The end of the first read that lacked it; `None` if the workload does not time its reads.
    pub(super) missed: Option<Timestamp>,
    /// The output of its write; `None` unless the write was acknowledged.
    pub(super) output: Option<&'a str>,
}

impl Suspects<'_> {
    /// Groups lost writes, given in order, into ranges of consecutive numbers with the same cause.
    pub(super) fn ranges(self, lost: &[Lost<'_>]) -> Vec<LostWrites> {
        let joins = |one: &Lost<'_>, next: &Lost<'_>| {
            let kind = |it: &Lost<'_>| (self.suspect(it), it.missed, it.output.is_some());
            one.number.abs_diff(next.number) == 1 && kind(one) == kind(next)
        };
        let ranges = lost.chunk_by(joins);
        ranges.filter_map(|it| self.range(it)).collect()
    }

    /// Returns the index of the first failover after the server last had a lost value and before a
    /// read first lacked it. Without such a failover, returns `Err` with the index of the first
    /// step after the server last had the value.
    fn suspect(self, write: &Lost<'_>) -> Result<usize, usize> {
        let place = self.failovers.partition_point(|it| it.at <= write.stored);
        match self.failovers.get(place) {
            Some(failover) if write.missed.is_none_or(|it| failover.at < it) => Ok(place),
            _ => Err(self.steps_before(write)),
        }
    }

    fn steps_before(self, write: &Lost<'_>) -> usize {
        self.steps.partition_point(|it| it.at < write.stored)
    }

    fn range(self, range: &[Lost<'_>]) -> Option<LostWrites> {
        let first = range.first()?;
        let last = range.last()?;
        let earlier = &self.steps[..self.steps.partition_point(|it| it.at < first.started)];
        let later = &self.steps[self.steps_before(first)..];
        let failover = self.suspect(first).ok();
        let failover = failover.and_then(|it| self.failovers.get(it));
        Some(LostWrites {
            first: first.number,
            last: last.number,
            count: range.len(),
            was_acknowledged: first.output.is_some(),
            acknowledged_from: range.iter().map(|it| it.known).min()?.into(),
            acknowledged_until: range.iter().map(|it| it.known).max()?.into(),
            last_seen: range.iter().map(|it| it.stored).min()?.into(),
            first_missed: first.missed.map(Into::into),
            output: first.output.unwrap_or_default().to_owned(),
            previous_fault: earlier.last().map(|it| it.step.clone()),
            next_fault: match failover {
                Some(failover) => failover.cause.clone(),
                None => {
                    let is_in_time = |it: &&Disruption| first.missed.is_none_or(|at| it.at < at);
                    later.first().filter(is_in_time).map(|it| it.step.clone())
                }
            },
            failover: failover.map(|it| it.failover.clone()),
        })
    }
}

#[test]
fn without_a_failover_the_fault_after_the_last_read_is_blamed() {
    let steps = [10, 20, 30].map(|at| Disruption {
        at: Timestamp(at),
        is_fault: true,
        step: StepRef {
            at: Timestamp(at).into(),
            place: format!("line {at}"),
            row: 0,
            text: String::new(),
        },
    });
    let [started, known, stored, missed] = [1, 2, 15, 25].map(Timestamp);
    let lost = Lost {
        number: 1,
        started,
        known,
        stored,
        missed: Some(missed),
        output: Some(""),
    };
    let ranges = Suspects {
        steps: &steps,
        failovers: &[],
    }
    .ranges(&[lost]);
    assert_eq!(ranges[0].next_fault.as_ref(), Some(&steps[1].step));
}
