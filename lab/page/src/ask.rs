//! The questions of a lab, for a page that shows them and checks answers against the run's result.
//! The run is recorded as a list of frames, one for each moment with a change.

use lab_file::Position;
use lab_file::model::{Action, Answer, Lab, Question, Step, StepKind};
use lab_player::ahead;
use lab_report::report::{RunReport, StepType};
use serde::Serialize;

use crate::recording::Frame;

/// A question and its answer.
#[derive(Debug, Serialize)]
pub struct Ask {
    /// The time at which it is asked and its step begins, in milliseconds.
    at: f64,
    /// The index of the frame that shows the lab when the question is asked.
    frame: usize,
    /// Its line in the lab file.
    line: u32,
    /// Name of the step.
    step: Option<String>,
    /// The question.
    text: String,
    /// The actions that the step is about to run, in the lab file's syntax.
    ahead: Vec<String>,
    /// Whether one of them heals the faults, so that the answer to a task may do that too.
    heals: bool,
    /// The form of the answer. `nodes`: any number of nodes; `deed`: commands; `one`: one of
    /// `options`, or free text if there are none.
    kind: &'static str,
    /// The possible answers.
    options: Vec<String>,
    /// The right answer.
    answer: String,
    /// A hint at the answer.
    hint: Option<String>,
    /// The explanation of the result.
    explain: Option<String>,
    /// The names of alternative steps that the user can try at this point.
    offers: Vec<String>,
}

/// Returns the questions whose answers the run has determined, in the order of the run.
pub(crate) fn all(lab: &Lab, report: &RunReport, frames: &[Frame]) -> Vec<Ask> {
    let rows = report.steps.iter().filter(|row| row.step == StepType::Ask);
    let moments = frames.iter().enumerate().filter(|(_, it)| it.asks);
    let asks = rows.zip(moments).filter_map(|(row, (place, frame))| {
        let (step, question, steps) = find(&lab.scenario, &|it| it.line == row.line)?;
        let (kind, options) = choice(lab, question);
        let name = |step: &Step| step.name.clone().unwrap_or_else(|| step.text.clone());
        Some(Ask {
            at: frame.at,
            frame: place,
            line: row.line,
            step: step.name.clone(),
            text: question.text.clone(),
            ahead: ahead(steps),
            heals: heals(steps),
            kind,
            options,
            answer: row.answer.as_ref()?.answer.clone(),
            hint: question.hint.clone(),
            explain: step.explain.clone(),
            offers: question.tries.iter().map(name).collect(),
        })
    });
    asks.collect()
}

fn choice(lab: &Lab, question: &Question) -> (&'static str, Vec<String>) {
    let words = |words: [&str; 2]| words.map(str::to_owned).to_vec();
    match &question.answer {
        Answer::Holds(_) => ("one", words(["yes", "no"])),
        Answer::Nodes(_) => ("nodes", lab.cluster.members.clone()),
        Answer::Task(_) => ("deed", Vec::new()),
        Answer::Text(_) => ("one", question.options.clone()),
    }
}

/// Returns the question on a line of the lab file.
pub(crate) fn question(steps: &[Step], line: u32) -> Option<&Question> {
    find(steps, &|it| it.line == line).map(|(_, question, _)| question)
}

/// Finds the question whose position satisfies `is_at`. Returns its step, the question, and the
/// steps that run after it is asked.
pub(crate) fn find<'s>(
    steps: &'s [Step],
    is_at: &dyn Fn(Position) -> bool,
) -> Option<(&'s Step, &'s Question, &'s [Step])> {
    steps.iter().find_map(|step| match &step.kind {
        StepKind::Ask { question, steps } if is_at(question.position) => {
            Some((step, question, steps.as_slice()))
        }
        StepKind::Ask { steps, .. }
        | StepKind::When { steps, .. }
        | StepKind::Serial(steps)
        | StepKind::Parallel(steps)
        | StepKind::Repeat { steps, .. } => find(steps, is_at),
        _ => None,
    })
}

/// Returns whether these steps heal the faults.
pub(crate) fn heals(steps: &[Step]) -> bool {
    let is_heal = |kind: &StepKind| matches!(kind, StepKind::Do(Action::Heal, _));
    steps
        .iter()
        .any(|step| is_heal(&step.kind) || heals(step.kind.inner()))
}
