//! Injects the faults of the lab file and random ones, and follows whether they hit their targets.
//!
//! The scenario does not wait for that evidence. A fault's row passes at once, and becomes
//! inconclusive if a target turns out to be missed, or is still undecided at the end of the run.

use std::time::Duration;

use base::Timestamp;
use lab_backend::backend::FaultTarget;
use lab_backend::machines::SHUTDOWN_TIMEOUT;
use lab_file::model::{Fault, RandomFaults, SimpleStep, Step};
use lab_report::report::{StepType, Verdict};
use lab_session::session::{Drawing, Injection, Unfit};

use super::decision::Decision;
use super::rows::Rows;
use super::testbed::Testbed;

/// The longest wait for evidence after the scenario; a machine may take that long to shut down.
const CLOSING_MAX: Duration = SHUTDOWN_TIMEOUT.saturating_add(Duration::from_secs(10));

/// The injected faults of which some target is neither hit nor missed yet.
#[derive(Clone, Debug, Default)]
pub(super) struct Faults {
    awaited: Vec<Injected>,
}

#[derive(Clone, Debug)]
struct Injected {
    row: usize,
    injection: Injection,
}

impl Faults {
    /// Injects the fault of a step; `row` is the step's row in the report.
    pub(super) fn inject(
        &mut self,
        testbed: &mut Testbed<'_>,
        rows: &mut Rows<'_>,
        row: usize,
        fault: &Fault,
    ) {
        let lengthened = fault.outlasts_write.then(|| Fault {
            heal_after: fault.heal_after.map(|it| it + testbed.write_latency()),
            ..fault.clone()
        });
        match inject_for(testbed, rows, row, lengthened.as_ref().unwrap_or(fault)) {
            Ok(injection) => self.await_targets(testbed, rows, row, injection),
            Err(why) => rows.decide(testbed, row, Decision::from(why)),
        }
    }

    /// Draws a random fault and injects it. A kind of fault that the backend does not support is
    /// not drawn again.
    pub(super) fn draw(
        &mut self,
        testbed: &mut Testbed<'_>,
        rows: &mut Rows<'_>,
        step: &Step,
        random: &RandomFaults,
        drawing: &mut Drawing,
    ) {
        let Some(drawn) = testbed
            .target
            .session_mut()
            .and_then(|it| it.draw_fault(random, drawing))
        else {
            return;
        };
        let name = step.name.as_ref();
        let row = rows.begin(testbed, step.position, name, StepType::Fault, &drawn.text);
        let outcome = match &drawn.fault {
            Ok(fault) => self.attempt(testbed, rows, row, fault),
            Err(why) => {
                rows.decide(testbed, row, Decision::not_applicable(why));
                None
            }
        };
        match outcome {
            Some(has_hit) => drawing.has_hit |= has_hit,
            None => drawing.leave_out(drawn.what),
        }
    }

    /// Injects a fault that may find nothing to break. Returns whether the step waits for evidence
    /// that the fault has hit its targets; `None` if the backend does not support the fault.
    pub(super) fn attempt(
        &mut self,
        testbed: &mut Testbed<'_>,
        rows: &mut Rows<'_>,
        row: usize,
        fault: &Fault,
    ) -> Option<bool> {
        match inject_for(testbed, rows, row, fault) {
            Ok(injection) if fault.may_miss || injection.misses().is_some() => {
                rows.decide(testbed, row, Decision::PASSED);
                list_targets(testbed, rows, row, Verdict::Passed, &injection);
            }
            Ok(injection) => {
                self.await_targets(testbed, rows, row, injection);
                return Some(true);
            }
            Err(why @ Unfit::Unable(_)) => {
                rows.decide(testbed, row, Decision::not_applicable(why));
                return None;
            }
            Err(why) => rows.decide(testbed, row, Decision::new(Verdict::Passed, why)),
        }
        Some(false)
    }

    fn await_targets(
        &mut self,
        testbed: &mut Testbed<'_>,
        rows: &mut Rows<'_>,
        row: usize,
        injection: Injection,
    ) {
        rows.decide(testbed, row, Decision::PASSED);
        match injection.is_decided() {
            true => list_targets(testbed, rows, row, Verdict::Inconclusive, &injection),
            false => self.awaited.push(Injected { row, injection }),
        }
    }

    /// Decides the rows whose evidence has come.
    pub(super) fn collect_evidence(&mut self, testbed: &mut Testbed<'_>, rows: &mut Rows<'_>) {
        self.awaited.retain_mut(|Injected { row, injection }| {
            if let Some(world) = testbed.target.world() {
                injection.check(world);
            }
            let is_decided = injection.is_decided();
            if is_decided {
                list_targets(testbed, rows, *row, Verdict::Inconclusive, injection);
            }
            !is_decided
        });
    }

    /// Returns when evidence has to be polled even if nothing changes.
    pub(super) fn deadline(&self, testbed: &Testbed<'_>) -> Option<Timestamp> {
        let lateness = testbed.target.lateness();
        (!self.awaited.is_empty() && !lateness.is_zero()).then(|| testbed.now() + lateness)
    }

    /// Returns whether evidence is still waited for, this long after the scenario has ended.
    pub(super) fn awaits_evidence(&self, waited: Duration) -> bool {
        !self.awaited.is_empty() && waited < CLOSING_MAX
    }

    /// Marks the rows that still lack their evidence as inconclusive, at the end of the run.
    pub(super) fn give_up_evidence(&mut self, testbed: &mut Testbed<'_>, rows: &mut Rows<'_>) {
        for Injected { row, injection } in self.awaited.drain(..) {
            list_targets(testbed, rows, row, Verdict::Inconclusive, &injection);
        }
    }
}

/// Returns whether a `random` step is over. It is inconclusive if none of its faults has hit.
pub(super) fn end_drawing(
    testbed: &mut Testbed<'_>,
    rows: &mut Rows<'_>,
    step: &Step,
    drawing: &Drawing,
) -> bool {
    let is_over = drawing.is_over(testbed.now());
    if is_over && !drawing.has_hit {
        let row = rows.begin(
            testbed,
            step.position,
            step.name.as_ref(),
            StepType::Fault,
            "random",
        );
        let why = "no drawn fault hit anything; raise `for`, or lower `every` or `keep`";
        rows.decide(testbed, row, Decision::inconclusive(why));
    }
    if is_over {
        rows.restart_clock(rows.steps.len().checked_sub(1));
    }
    is_over
}

fn inject_for(
    testbed: &mut Testbed<'_>,
    rows: &mut Rows<'_>,
    row: usize,
    fault: &Fault,
) -> Result<Injection, Unfit> {
    let session = testbed.target.emulated()?;
    let injection = session.inject(fault)?;
    let done = session
        .as_injected(fault)
        .into_iter()
        .map(SimpleStep::Fault);
    rows.steps[row].done = done.collect();
    rows.note_fault(row, fault);
    Ok(injection)
}

/// Writes the targets of a fault into its row, which gets `verdict` if one was not hit.
fn list_targets(
    testbed: &mut Testbed<'_>,
    rows: &mut Rows<'_>,
    row: usize,
    verdict: Verdict,
    injection: &Injection,
) {
    let targets = injection.targets();
    if let Some(misses) = FaultTarget::misses(&targets) {
        rows.decide(testbed, row, Decision::new(verdict, misses));
    }
    rows.steps[row].targets = targets;
}
