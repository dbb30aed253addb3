//! The limit on the virtual time of a run on a page.

use std::time::Duration;

use lab_file::model::{BackendKind, Lab, Step, StepKind};

/// The virtual time after which a run ends, even if steps remain.
pub(crate) const LENGTH_MAX: Duration = Duration::from_secs(24 * 3_600);

/// Refuses a lab whose scenario cannot end within the limit.
pub(crate) fn check(lab: &Lab) -> Result<(), String> {
    match ends(lab).find(|(_, end)| *end > LENGTH_MAX) {
        None => Ok(()),
        Some((step, _)) => Err(format!(
            "the lab:{}: with this step the scenario takes more than 24h, the console's limit; \
             shorten it, or use `looksalive run`",
            step.position
        )),
    }
}

/// Returns the minimum duration of a scenario that passes.
pub(crate) fn at_least(lab: &Lab) -> Duration {
    ends(lab).last().map_or(Duration::ZERO, |(_, end)| end)
}

/// Returns each step with the earliest time at which it can end.
fn ends(lab: &Lab) -> impl Iterator<Item = (&Step, Duration)> {
    lab.scenario.iter().scan(Duration::ZERO, |total, step| {
        *total = total.saturating_add(shortest(step));
        Some((step, *total))
    })
}

/// Returns the minimum duration of a step that passes in the simulator.
fn shortest(step: &Step) -> Duration {
    if !step.backends.includes(BackendKind::Sim.label()) {
        return Duration::ZERO;
    }
    let inner = step.kind.inner().iter().map(shortest);
    let in_turn = |all: std::iter::Map<_, _>| all.fold(Duration::ZERO, Duration::saturating_add);
    match &step.kind {
        StepKind::Run(time) => *time,
        StepKind::Random(random) => random.lasts,
        StepKind::Expect(claims) => {
            let held = claims.iter().filter_map(|claim| claim.timing.held_for);
            held.max().unwrap_or_default()
        }
        StepKind::Parallel(_) => inner.max().unwrap_or_default(),
        StepKind::Repeat { times, .. } => in_turn(inner).saturating_mul(*times),
        StepKind::Serial(_) | StepKind::Ask { .. } => in_turn(inner),
        // Conditional steps may be skipped.
        StepKind::When { .. } | StepKind::Fault(_) | StepKind::Do(..) | StepKind::Drill(_) => {
            Duration::ZERO
        }
    }
}
