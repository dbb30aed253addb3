//! Steps that inject faults: those of the lab file, and random ones.

use lab_file::model::{Fault, RandomFaults, SimpleStep, Step};
use lab_report::report::{StepType, Verdict};
use lab_session::session::{Drawing, Injection, Unfit};

use super::Player;
use super::task::verdict_of;

impl Player<'_> {
    /// Begins the row of a step's fault.
    pub(super) fn begin_fault(&mut self, step: &Step, fault: &Fault) -> usize {
        let text = step.text.strip_prefix("fault:").unwrap_or(&step.text);
        self.begin(
            fault.position,
            step.name.as_ref(),
            StepType::Fault,
            text.trim_start(),
        )
    }

    /// Injects the fault of a step; `row` is the step's row in the report.
    pub(super) fn inject(&mut self, row: usize, fault: &Fault) {
        let lengthened = fault.outlasts_write.then(|| Fault {
            heal_after: fault.heal_after.map(|it| it + self.write_latency()),
            ..fault.clone()
        });
        match self.inject_for(row, lengthened.as_ref().unwrap_or(fault)) {
            Ok(injection) => self.await_targets(row, injection),
            Err(why) => self.decide(row, verdict_of(&why), Some(why.to_string())),
        }
    }

    fn inject_for(&mut self, row: usize, fault: &Fault) -> Result<Injection, Unfit> {
        let session = self.target.emulated()?;
        let injection = session.inject(fault)?;
        let done = session
            .as_injected(fault)
            .into_iter()
            .map(SimpleStep::Fault);
        self.note_done(row, done.collect());
        if !fault.kind.is_repair() && !self.taken_over {
            self.unchecked_fault = Some(row);
        }
        Ok(injection)
    }

    /// Draws a random fault and injects it. A kind of fault that the backend does not support is
    /// not drawn again.
    pub(super) fn draw(&mut self, step: &Step, random: &RandomFaults, drawing: &mut Drawing) {
        let Some(drawn) = self
            .target
            .session_mut()
            .and_then(|it| it.draw_fault(random, drawing))
        else {
            return;
        };
        let name = step.name.as_ref();
        let row = self.begin(step.position, name, StepType::Fault, &drawn.text);
        let outcome = match &drawn.fault {
            Ok(fault) => self.attempt_fault(row, fault),
            Err(why) => {
                self.decide(row, Verdict::NotApplicable, Some(why.clone()));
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
    pub(super) fn attempt_fault(&mut self, row: usize, fault: &Fault) -> Option<bool> {
        match self.inject_for(row, fault) {
            Ok(injection) if fault.may_miss || injection.misses().is_some() => {
                self.decide(row, Verdict::Passed, None);
                self.list_targets(row, Verdict::Passed, &injection);
            }
            Ok(injection) => {
                self.await_targets(row, injection);
                return Some(true);
            }
            Err(why @ Unfit::Unable(_)) => {
                self.decide(row, Verdict::NotApplicable, Some(why.to_string()));
                return None;
            }
            Err(why) => self.decide(row, Verdict::Passed, Some(why.to_string())),
        }
        Some(false)
    }

    /// Returns whether a `random` step is over. It is inconclusive if none of its faults has hit.
    pub(super) fn end_drawing(&mut self, step: &Step, drawing: &Drawing) -> bool {
        let is_over = drawing.is_over(self.now());
        if is_over && !drawing.has_hit {
            let row = self.begin(step.position, step.name.as_ref(), StepType::Fault, "random");
            let why = "no drawn fault hit anything; raise `for`, or lower `every` or `keep`";
            self.decide(row, Verdict::Inconclusive, Some(why.to_owned()));
        }
        if is_over {
            self.restart_clock(self.rows.len().checked_sub(1));
        }
        is_over
    }
}
