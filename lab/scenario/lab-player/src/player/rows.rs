//! Begins and decides the rows of the report, one for each step that does or checks something.
//!
//! Rows are only appended, so an index stays valid for the whole run. A row is inconclusive until
//! it is decided. It may be decided again: a fault passes at first, and later evidence can take
//! that back.

use std::collections::BTreeMap;

use base::Timestamp;
use lab_backend::trouble::Miss;
use lab_file::model::{self, Action, DrillStep, Ending, Fault, Lab, SimpleStep, StepKind, Timing};
use lab_file::position::Position;
use lab_report::report::{MeasuredLimit, Step, StepType, Verdict};
use lab_session::session::is_disruptive;

use super::caveat::Caveat;
use super::decision::Decision;
use super::drill_parts::DrillProgress;
use super::testbed::Testbed;

/// The latest fault, action or end of a wait, from which the next expectations count `within`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct ClockEvent {
    /// Tells the events of one instant apart.
    number: usize,
    /// Its row in the report.
    pub(super) row: Option<usize>,
}

/// The row of a fault or disruptive action, and when that began.
#[derive(Clone, Copy, Debug)]
pub(super) struct DisruptiveRow {
    pub(super) row: usize,
    pub(super) at: Timestamp,
}

/// The rows so far, and the places in them that later steps refer to.
pub(super) struct Rows<'p> {
    pub(super) steps: Vec<Step>,
    /// The row of the first step that has failed.
    pub(super) first_failure: Option<usize>,
    /// The row of the latest fault, until a check has seen what came of it.
    pub(super) unchecked_fault: Option<usize>,
    pub(super) disruptions: Vec<DisruptiveRow>,
    /// How the deadlines of the decided expectations were met.
    pub(super) limits: Vec<MeasuredLimit>,
    /// The failed rows for which it is known how much time they lacked.
    pub(super) misses: BTreeMap<usize, Miss>,
    pub(super) clock: ClockEvent,
    /// The end of the latest `run`, or of an expectation with `for`.
    pub(super) waited_until: Timestamp,
    pub(super) drill: DrillProgress,
    /// The user continues manually, so the scenario is over and a failure stops nothing.
    pub(super) taken_over: bool,
    /// Is called as a row begins, and with the summary as a part of a drill ends.
    pub(super) progress: &'p mut dyn FnMut(&Step),
}

impl<'p> Rows<'p> {
    pub(super) fn new(progress: &'p mut dyn FnMut(&Step)) -> Self {
        Self {
            steps: Vec::new(),
            first_failure: None,
            unchecked_fault: None,
            disruptions: Vec::new(),
            limits: Vec::new(),
            misses: BTreeMap::new(),
            clock: ClockEvent::default(),
            waited_until: Timestamp::ZERO,
            drill: DrillProgress::default(),
            taken_over: false,
            progress,
        }
    }

    /// Begins a row of the report; it is inconclusive until something decides it.
    pub(super) fn begin(
        &mut self,
        testbed: &mut Testbed<'_>,
        position: Position,
        name: Option<&String>,
        step: StepType,
        text: &str,
    ) -> usize {
        let row = self.row(testbed, position, name, step, text);
        (self.progress)(&row);
        let note = format!("{}: {text}", step.label());
        if let Some(log) = &testbed.log {
            log.step(testbed.now(), position.line, "begins", Some(&note));
        }
        if let Some(world) = testbed.target.world_mut() {
            world.note_step(&note);
        }
        let place = self.steps.len();
        self.steps.push(row);
        if step == StepType::Fault {
            self.note_disruption(testbed, place);
        }
        if matches!(step, StepType::Fault | StepType::Do) {
            self.restart_clock(Some(place));
        }
        place
    }

    fn row(
        &self,
        testbed: &Testbed<'_>,
        position: Position,
        name: Option<&String>,
        step: StepType,
        text: &str,
    ) -> Step {
        let now = testbed.now().into();
        let file = testbed.target.lab().included_at(position);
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

    pub(super) fn begin_action(
        &mut self,
        testbed: &mut Testbed<'_>,
        step: &model::Step,
        action: &Action,
        ending: Ending,
    ) -> usize {
        let text = action_text(step, action, ending);
        let row = self.begin(
            testbed,
            step.position,
            step.name.as_ref(),
            StepType::Do,
            &text,
        );
        self.steps[row].done = vec![SimpleStep::Do(action.clone(), ending)];
        if is_disruptive(action) {
            self.note_disruption(testbed, row);
        }
        row
    }

    pub(super) fn has_passed(&self, row: usize) -> bool {
        self.steps[row].verdict == Verdict::Passed
    }

    /// Ends a row. A failure in a round of a drill also gets the server's last output.
    pub(super) fn decide(&mut self, testbed: &mut Testbed<'_>, row: usize, decision: Decision) {
        let step = &mut self.steps[row];
        // An action draws its nodes when it is sent, which can be long after its row has begun.
        if let Some(SimpleStep::Do(action, _)) = step.done.first_mut()
            && let Some(session) = testbed.target.session()
        {
            session.name_drawn_nodes(action);
        }
        step.until = testbed.now().into();
        step.verdict = decision.verdict;
        step.detail = decision.detail;
        if let Some(log) = &testbed.log {
            log.step(
                testbed.now(),
                step.line,
                step.verdict.label(),
                step.detail.as_deref(),
            );
        }
        if step.verdict == Verdict::Failed {
            self.first_failure.get_or_insert(row);
            if step.round.is_some() {
                let output = self.drill.output.take();
                let output = output.unwrap_or_else(|| self.drill.server_output(testbed.target));
                step.detail.get_or_insert_default().push_str(&output);
            }
        }
    }

    /// Reports the result of the drill's current part, if there is one.
    pub(super) fn end_part(&mut self) {
        let first_row = self.drill.end_part();
        if let Some(summary) = first_row.and_then(|row| Step::of_round(&self.steps[row..])) {
            (self.progress)(&summary);
        }
    }

    /// Reports a step that is for other backends, and all steps inside it, as skipped.
    pub(super) fn skip(&mut self, testbed: &Testbed<'_>, step: &model::Step) {
        let mut add = |position, step_type, text| {
            self.steps.push(Step {
                verdict: Verdict::NotApplicable,
                for_other_backends: true,
                detail: Some("the step is for other backends".to_owned()),
                ..self.row(testbed, position, step.name.as_ref(), step_type, text)
            })
        };
        let step_type = match &step.kind {
            StepKind::Expect(all) => {
                return all
                    .iter()
                    .for_each(|it| add(it.position, StepType::Expect, &it.text));
            }
            StepKind::Fault(_) | StepKind::Random(_) => StepType::Fault,
            StepKind::Do(..) => StepType::Do,
            StepKind::Run(_) => StepType::Run,
            StepKind::Drill(DrillStep::Begin(..) | DrillStep::End) => return,
            StepKind::Drill(part) => drill_step_type(part),
            other => return other.inner().iter().for_each(|it| self.skip(testbed, it)),
        };
        add(step.position, step_type, own_text(step, step_type));
    }

    pub(super) fn begin_fault(
        &mut self,
        testbed: &mut Testbed<'_>,
        step: &model::Step,
        fault: &Fault,
    ) -> usize {
        self.begin(
            testbed,
            fault.position,
            step.name.as_ref(),
            StepType::Fault,
            own_text(step, StepType::Fault),
        )
    }

    /// Records that the step of a row, which begins now, may make clients lose writes.
    fn note_disruption(&mut self, testbed: &mut Testbed<'_>, row: usize) {
        let now = testbed.now();
        self.disruptions.push(DisruptiveRow { row, at: now });
        testbed
            .command_clients()
            .for_each(|it| it.note_disruption(now));
    }

    /// Records that the fault of a row has been injected, so that a check has to follow.
    pub(super) fn note_fault(&mut self, row: usize, fault: &Fault) {
        if !fault.kind.is_repair() && !self.taken_over {
            self.unchecked_fault = Some(row);
        }
    }

    /// Records that a check has ended. It says something about the latest fault if it has seen an
    /// effect, or if the cluster has noticed every fault.
    pub(super) fn note_check(&mut self, testbed: &mut Testbed<'_>, has_seen_effect: bool) {
        self.unchecked_fault.take_if(|_| {
            has_seen_effect || testbed.target.reaction().is_none_or(|it| !it.is_undetected)
        });
    }

    /// Notes that the step of a row restarts the clock of the expectations after it.
    pub(super) fn restart_clock(&mut self, row: Option<usize>) {
        self.clock = ClockEvent {
            number: self.clock.number + 1,
            row,
        };
    }

    pub(super) fn add_caveat(
        &mut self,
        testbed: &mut Testbed<'_>,
        row: usize,
        caveat: Caveat,
        timing: Timing,
    ) {
        let text = caveat.text(timing);
        match caveat {
            Caveat::HeavyLoss => self.decide(testbed, row, Decision::inconclusive(text)),
            Caveat::AwaitedReturn => self.steps[row].warning = Some(text.to_owned()),
        }
    }

    /// Adds the caveat of heavy loss to an expectation that has held for a span of the run, unless
    /// the scenario has said how long to watch the latest fault.
    pub(super) fn check_span_under_loss(
        &mut self,
        testbed: &mut Testbed<'_>,
        row: usize,
        timing: Timing,
    ) {
        if self.waited_until <= testbed.target.mark().at
            && let Some(caveat) = Caveat::of_loss(timing, true, testbed.target)
        {
            self.add_caveat(testbed, row, caveat, timing);
        }
    }

    /// Returns whether the next step is skipped because an earlier step has not passed, and notes
    /// that on the earlier step's row.
    pub(super) fn stop_after_failure(&mut self, lab: &Lab) -> bool {
        let stops = lab.stops_at_failure && !self.taken_over;
        let failed = self.first_failure.filter(|_| stops);
        let Some(row) = failed.and_then(|it| self.steps.get_mut(it)) else {
            return false;
        };
        row.warning = Some(stop_warning(row.verdict));
        true
    }
}

/// Returns the warning of a step that has ended the run with this verdict.
pub(super) fn stop_warning(verdict: Verdict) -> String {
    let result = match verdict {
        Verdict::Inconclusive => "is inconclusive",
        _ => "failed",
    };
    format!("it {result}, so the steps after it were not run")
}

/// Returns the type under which the report lists a step.
pub(super) fn drill_step_type(part: &DrillStep) -> StepType {
    match part {
        DrillStep::Burst { .. } | DrillStep::Pause { .. } => StepType::Run,
        DrillStep::Checkpoint(_) => StepType::Do,
        _ => StepType::Expect,
    }
}

/// Formats a step's action, without `do:`, with the error that the action is expected to end with.
/// The key for a role is spelled as the step spells it.
pub(super) fn action_text(step: &model::Step, action: &Action, ending: Ending) -> String {
    let key = if step.text.contains("role:") {
        "role"
    } else {
        "group"
    };
    lab_file::write::action_words(action, ending, key)
}

/// Returns the text of a step without its keyword.
pub(super) fn own_text(step: &model::Step, step_type: StepType) -> &str {
    let text = step
        .text
        .strip_prefix(step_type.label())
        .and_then(|it| it.strip_prefix(':'));
    text.unwrap_or(&step.text).trim_start()
}
