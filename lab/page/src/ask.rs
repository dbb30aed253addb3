//! Questions of a lab as a page puts them: by clicking, and graded by what came of the step.

use file::Position;
use file::model::{Answer, Lab, Question, Step, StepKind};
use play::ahead;
use play::report::{RunReport, StepType};
use serde::Serialize;

use crate::recording::Frame;

/// A question and its answer.
#[derive(Debug, Serialize)]
pub struct Ask {
    /// When it is put: its step begins at this moment.
    at: f64,
    /// The place of the frame that shows the lab as the question finds it.
    frame: usize,
    /// Its line in the lab file.
    line: u32,
    /// Name of the step.
    step: Option<String>,
    /// The question.
    text: String,
    /// What the step is about to do, in the lab file's syntax.
    ahead: Vec<String>,
    /// `nodes`: any number of them; `deed`: commands; else one of `options`, or any words where
    /// there are none.
    kind: &'static str,
    /// What to choose from.
    options: Vec<String>,
    /// The right answer.
    answer: String,
    /// Something to think of.
    hint: Option<String>,
    /// Why it went as it did.
    explain: Option<String>,
    /// What else could happen at this moment.
    offers: Vec<String>,
}

/// All questions of a run that were answered by it, in its order.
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

/// The question on a line of the lab file.
pub(crate) fn question(steps: &[Step], line: u32) -> Option<&Question> {
    find(steps, &|it| it.line == line).map(|(_, question, _)| question)
}

/// A question with the step that it belongs to and what that step does.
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
