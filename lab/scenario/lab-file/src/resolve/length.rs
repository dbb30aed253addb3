//! The limit on how many steps a scenario runs, counting every round of a `repeat`.

use crate::diagnostic::Diagnostic;
use crate::model::{RandomFaults, Step, StepKind};
use crate::rule::Rule;
use crate::syntax::Decoder;

/// The most steps that a scenario may run; each is a row of the report, which is held in memory.
const STEPS_MAX: u128 = 1_000_000;

/// Reports the step at which the scenario exceeds the limit.
pub(super) fn check(steps: &[Step], decoder: &mut Decoder<'_>) {
    let mut total = 0_u128;
    let mut is_too_many = |step: &&Step| {
        total = total.saturating_add(count(step));
        total > STEPS_MAX
    };
    if let Some(step) = steps.iter().find(&mut is_too_many) {
        let span = decoder.source.line_from(step.position);
        let message = format!("with this step the scenario has more than {STEPS_MAX} steps");
        let hint = "every round of a `repeat` and every fault of `random` counts; use fewer";
        let problem = Diagnostic::error(Rule::TooMany, span, message);
        decoder.sink.report(problem.hint(hint));
    }
}

fn count(step: &Step) -> u128 {
    let inner = step.kind.inner().iter().map(count);
    let inner = inner.fold(0, u128::saturating_add).max(1);
    match &step.kind {
        StepKind::Repeat { times, .. } => inner.saturating_mul((*times).into()),
        StepKind::Expect(claims) => claims.iter().map(|_| 1).sum(),
        StepKind::Random(random) => expected_faults(random),
        _ => inner,
    }
}

fn expected_faults(random: &RandomFaults) -> u128 {
    let (shortest, longest) = random.every;
    let mean = shortest.as_nanos().midpoint(longest.as_nanos());
    (random.lasts.as_nanos() / mean.max(1)).max(1)
}
