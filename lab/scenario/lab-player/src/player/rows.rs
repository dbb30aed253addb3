//! Begins and decides the rows of the report.

use lab_file::model::{Action, Ending, SimpleStep};
use lab_file::position::Position;
use lab_report::report::{Step, StepType, Verdict};
use lab_session::claims::Mismatch;
use lab_session::session::is_disruptive;

use super::Player;
use super::action::action_text;

impl Player<'_> {
    /// Begins a row of the report; it is inconclusive until something decides it.
    pub(super) fn begin(
        &mut self,
        position: Position,
        name: Option<&String>,
        step: StepType,
        text: &str,
    ) -> usize {
        let row = self.row(position, name, step, text);
        (self.progress)(&row);
        let note = format!("{}: {text}", step.label());
        self.log(position.line, "begins", Some(&note));
        if let Some(world) = self.target.world_mut() {
            world.note_step(&note);
        }
        let place = self.rows.len();
        self.rows.push(row);
        if step == StepType::Fault {
            self.note_disruption(place);
        }
        if matches!(step, StepType::Fault | StepType::Do) {
            self.restart_clock(Some(place));
        }
        place
    }

    pub(super) fn row(
        &self,
        position: Position,
        name: Option<&String>,
        step: StepType,
        text: &str,
    ) -> Step {
        let now = self.now().into();
        let file = self.target.lab().included_at(position);
        Step {
            file: file.map(str::to_owned),
            line: position.line,
            column: position.column,
            name: name.cloned(),
            round: self.drill.name_at(position),
            step,
            text: text.to_owned(),
            verdict: Verdict::Inconclusive,
            at: now,
            until: now,
            true_after: None,
            detail: None,
            warning: None,
            targets: Vec::new(),
            for_other_backends: false,
            answer: None,
            done: Vec::new(),
            ended: None,
        }
    }

    /// Notes the fault or action of a row.
    pub(super) fn note_done(&mut self, row: usize, done: Vec<SimpleStep>) {
        if let Some(row) = self.rows.get_mut(row) {
            row.done = done;
        }
    }

    /// Begins the row of a step's action.
    pub(super) fn begin_action(
        &mut self,
        step: &lab_file::model::Step,
        action: &Action,
        ending: Ending,
    ) -> usize {
        let text = action_text(step, action, ending);
        let row = self.begin(step.position, step.name.as_ref(), StepType::Do, &text);
        self.note_done(row, vec![SimpleStep::Do(action.clone(), ending)]);
        if is_disruptive(action) {
            self.note_disruption(row);
        }
        row
    }

    pub(super) fn has_passed(&self, row: usize) -> bool {
        self.rows
            .get(row)
            .is_some_and(|it| it.verdict == Verdict::Passed)
    }

    pub(super) fn decide(&mut self, row: usize, verdict: Verdict, mut detail: Option<String>) {
        // An action draws its nodes when it is sent, which can be long after its row has begun.
        if let Some(SimpleStep::Do(action, _)) =
            self.rows.get_mut(row).and_then(|it| it.done.first_mut())
            && let Some(session) = self.target.session()
        {
            session.name_drawn_nodes(action);
        }
        let now = self.now().into();
        if let Some(row) = self.rows.get(row) {
            self.log(row.line, verdict.label(), detail.as_deref());
        }
        if verdict == Verdict::Failed {
            self.first_failure.get_or_insert(row);
            if self.rows.get(row).is_some_and(|it| it.round.is_some()) {
                let output = self
                    .drill
                    .output
                    .take()
                    .unwrap_or_else(|| self.server_output());
                detail.get_or_insert_default().push_str(&output);
            }
        }
        if let Some(row) = self.rows.get_mut(row) {
            row.verdict = verdict;
            row.until = now;
            row.detail = detail;
        }
    }

    fn log(&self, line: u32, what: &str, detail: Option<&str>) {
        if let Some(log) = &self.log {
            log.step(self.now(), line, what, detail);
        }
    }

    /// Returns whether the next step is skipped because an earlier step has not passed, and notes
    /// that on the earlier step's row.
    pub(super) fn stop_after_failure(&mut self) -> bool {
        let stops = self.target.lab().stops_at_failure && !self.taken_over;
        let failed = self.first_failure.filter(|_| stops);
        let Some(row) = failed.and_then(|it| self.rows.get_mut(it)) else {
            return false;
        };
        let result = match row.verdict {
            Verdict::Inconclusive => "is inconclusive",
            _ => "failed",
        };
        row.warning = Some(format!("it {result}, so the steps after it were not run"));
        true
    }
}

/// Returns the verdict of an expectation that ends with a mismatch.
pub(super) fn verdict_of(mismatch: &Mismatch) -> Verdict {
    match mismatch {
        Mismatch::False(_) => Verdict::Failed,
        Mismatch::Unknown(_) => Verdict::Inconclusive,
    }
}
