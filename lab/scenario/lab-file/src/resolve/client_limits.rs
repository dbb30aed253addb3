//! Moves a limit on a client's outages to the end of the step whose outages it covers. A step's
//! expectations come before its nested steps, so there it would miss their faults.

use crate::model::{Backends, Claim, ClockStart, Expectation, Step, StepKind};

/// Returns whether an expectation limits the outages of a client, other than for the whole run.
fn is_limit(expectation: &Expectation) -> bool {
    matches!(expectation.claim, Claim::Workload { .. }) && !expectation.timing.always
}

/// Removes and returns the limits among these steps, but not those of nested steps.
fn take(steps: &mut [Step]) -> Vec<Expectation> {
    let mut limits = Vec::new();
    for step in steps.iter_mut().filter(|it| it.backends == Backends::All) {
        if let StepKind::Expect(all) = &mut step.kind {
            limits.extend(all.extract_if(.., |it| is_limit(it)));
        }
    }
    limits
}

/// Appends the limits that stand before or beside the nested steps which end `parts`, the parts
/// of one step.
pub(super) fn move_to_end(parts: &mut Vec<Step>) {
    let Some((last, before)) = parts
        .split_last_mut()
        .filter(|(last, _)| last.kind.disturbs())
    else {
        return;
    };
    let mut limits = take(before);
    if let StepKind::Parallel(branches) = &mut last.kind {
        limits.extend(take(branches));
    }
    limits.iter_mut().for_each(|it| it.clock = ClockStart::Step);
    if let Some(first) = limits.first() {
        parts.push(Step {
            name: None,
            position: first.position,
            text: first.text.clone(),
            explain: None,
            backends: Backends::All,
            by: None,
            kind: StepKind::Expect(limits),
        });
    }
}
