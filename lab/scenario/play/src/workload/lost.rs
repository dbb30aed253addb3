//! Lost writes as ranges, with the steps that may have cost them.

use base::Timestamp;

use crate::report::writes::{LostWrites, StepRef};

/// A step that may cost writes: a fault, or an action that stops or moves something.
#[derive(Clone, Debug)]
pub(crate) struct Disruption {
    pub(crate) at: Timestamp,
    pub(crate) is_fault: bool,
    pub(crate) step: StepRef,
}

/// A write that was acknowledged and is not stored.
pub(super) struct Lost<'a> {
    pub(super) number: u64,
    pub(super) started: Timestamp,
    pub(super) acknowledged: Timestamp,
    pub(super) output: &'a str,
}

/// Ranges of consecutive numbers; a disruption begins a new one. Both lists are in order.
pub(super) fn ranges(lost: &[Lost<'_>], disruptions: &[Disruption]) -> Vec<LostWrites> {
    let before = |write: &Lost<'_>| disruptions.partition_point(|it| it.at < write.started);
    let range = |range: &[Lost<'_>]| {
        let (first, last) = (range.first()?, range.last()?);
        let (earlier, later) = disruptions.split_at(before(first));
        Some(LostWrites {
            first: first.number,
            last: last.number,
            count: range.len(),
            acknowledged_from: first.acknowledged.into(),
            acknowledged_until: last.acknowledged.into(),
            output: first.output.to_owned(),
            previous_fault: earlier.last().map(|it| it.step.clone()),
            next_fault: later.first().map(|it| it.step.clone()),
        })
    };
    let joins = |one: &Lost<'_>, next: &Lost<'_>| {
        one.number + 1 == next.number && before(one) == before(next)
    };
    lost.chunk_by(joins).filter_map(range).collect()
}
