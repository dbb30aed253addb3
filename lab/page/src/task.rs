//! Checks a user's solution to a task: a question in a lab that is answered with commands. The lab
//! runs up to the question, and the user's commands replace the rest of the scenario. After each
//! command the run waits for the task's goal, up to the goal's timeout.

use lab_file::Position;
use lab_file::model::{Action, Answer, Ending, Expectation, Lab, Step, StepKind};
use lab_report::report::{RunReport, StepType, Verdict};
use serde::Serialize;
use sim::Options;

use crate::{ask, cmdlets};

/// Most commands of one task.
const COMMANDS_MAX: usize = 20;

/// The result of a user's commands.
#[derive(Debug, Serialize)]
pub struct Outcome {
    /// Whether the goal holds after the last command.
    pub is_done: bool,
    /// The reason why the last command was refused, and the state that was found instead of the
    /// goal.
    pub why_not: Vec<String>,
    /// Lines with the final state: the nodes with their roles, and the votes.
    pub picture: Vec<String>,
}

impl Outcome {
    /// Returns the result of running a lab that [`with_commands`] has made.
    pub(crate) fn of(report: &RunReport, session: &sim::Session) -> Self {
        let own = report.steps.iter().rev().filter(|row| row.line == 0);
        let mut last: Vec<_> = own.take(2).collect();
        last.reverse();
        let goal = last.last().filter(|row| row.step == StepType::Expect);
        Self {
            is_done: goal.is_some_and(|row| row.verdict == Verdict::Passed),
            why_not: last.iter().filter_map(|row| row.detail.clone()).collect(),
            picture: lab_player::picture(session),
        }
    }
}

/// Tries commands, separated by `;`, on the task at the position `question` of the lab file.
///
/// # Errors
/// The commands are invalid, or the goal cannot be checked; the text is ready to print.
pub fn attempt(
    lab: &Lab,
    seed: u64,
    question: Position,
    commands: &str,
) -> Result<Outcome, String> {
    let lab = with_commands(lab, question, commands)?;
    let mut session = sim::open(lab, Options::new(seed)).map_err(|why| why.to_string())?;
    let report = lab_player::play_watched(&mut session, seed, &mut |_| {}, &mut |_| true);
    let outcome = Outcome::of(&report, &session);
    let goal = report.steps.iter().rfind(|row| row.line == 0);
    if goal.is_some_and(|row| matches!(row.verdict, Verdict::Passed | Verdict::Failed)) {
        return Ok(outcome);
    }
    let why = outcome.why_not.join("; ");
    Err(format!("the task's goal could not be checked: {why}"))
}

/// Returns a copy of the lab whose scenario ends with these commands in place of a question's step.
pub(crate) fn with_commands(lab: &Lab, question: Position, commands: &str) -> Result<Lab, String> {
    let found = ask::find(&lab.scenario, &|it| it == question);
    let Some((Answer::Task(goal), shown)) = found.map(|(_, it, steps)| (&it.answer, steps)) else {
        return Err("this lab has no task there".to_owned());
    };
    let actions = actions(lab, commands)?;
    if actions.contains(&Action::Heal) && !ask::heals(shown) {
        return Err("faults cannot be healed in this task: run a cluster command".to_owned());
    }
    let goal = StepKind::Expect(vec![Expectation {
        position: Position::default(),
        ..(**goal).clone()
    }]);
    let kinds = actions
        .into_iter()
        .flat_map(|it| [StepKind::Do(it, Ending::Accepted), goal.clone()]);
    let steps: Vec<Step> = kinds.map(|kind| Step::manual(kind, "")).collect();
    let mut lab = lab.clone();
    // The goal is checked after each command, but only has to hold after the last.
    lab.stops_at_failure = false;
    // The student is shown the effect of the commands, not that of a later repair.
    lab.awaits_timed_faults = false;
    end_with(&mut lab.scenario, question, &steps);
    Ok(lab)
}

fn actions(lab: &Lab, commands: &str) -> Result<Vec<Action>, String> {
    let commands = commands
        .split([';', '\n'])
        .map(str::trim)
        .filter(|it| !it.is_empty());
    if !(1..=COMMANDS_MAX).contains(&commands.clone().count()) {
        return Err(format!("a task takes 1 to {COMMANDS_MAX} commands"));
    }
    let context = lab_file::words::Context::of(&lab.text)?;
    let read = |command: &str| {
        let step = cmdlets::step(lab, command).transpose()?;
        context.action(&[], &braced(step.as_deref().unwrap_or(command)))
    };
    commands.map(read).collect()
}

/// Adds braces around a YAML mapping if the user has left them out.
#[must_use]
pub fn braced(words: &str) -> String {
    match words.starts_with('{') {
        true => words.to_owned(),
        false => format!("{{ {words} }}"),
    }
}

/// Replaces the steps of a question with `last`, and drops all later steps. Returns whether the
/// question was found.
fn end_with(steps: &mut Vec<Step>, question: Position, last: &[Step]) -> bool {
    let place = steps.iter_mut().position(|it| replace(it, question, last));
    place.inspect(|place| steps.truncate(place + 1)).is_some()
}

fn replace(step: &mut Step, asked: Position, last: &[Step]) -> bool {
    match &mut step.kind {
        StepKind::Ask { question, steps } if question.position == asked => {
            *steps = last.to_vec();
            true
        }
        StepKind::Repeat { times, steps } => {
            let is_inside = end_with(steps, asked, last);
            if is_inside {
                *times = 1;
            }
            is_inside
        }
        StepKind::Parallel(steps) => steps.iter_mut().any(|it| replace(it, asked, last)),
        StepKind::Ask { steps, .. } | StepKind::When { steps, .. } | StepKind::Serial(steps) => {
            end_with(steps, asked, last)
        }
        _ => false,
    }
}
