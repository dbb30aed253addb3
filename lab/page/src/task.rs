//! Tasks that a lab asks for: the lab is played up to its question, and somebody's commands stand
//! in place of all that follows. After each order the goal is waited for, as long as it says.

use file::Position;
use file::model::{Action, Answer, Backends, Ending, Expectation, Lab, Step, StepKind};
use play::report::{RunReport, StepType, Verdict};
use serde::Serialize;
use sim::Options;

use crate::{ask, cmdlets};

/// Most commands of one task.
const COMMANDS_MAX: usize = 20;

/// What came of somebody's commands.
#[derive(Debug, Serialize)]
pub struct Outcome {
    /// What was asked for holds after the last of them.
    pub is_done: bool,
    /// Why the last one was refused, and what was found in place of the goal.
    pub why_not: Vec<String>,
    /// Nodes with what they own, and the votes, at the end.
    pub picture: Vec<String>,
}

impl Outcome {
    /// That of a run of the lab that [`with_commands`] has made.
    pub(crate) fn of(report: &RunReport, session: &sim::Session) -> Self {
        let own = report.steps.iter().rev().filter(|row| row.line == 0);
        let mut last: Vec<_> = own.take(2).collect();
        last.reverse();
        let goal = last.last().filter(|row| row.step == StepType::Expect);
        Self {
            is_done: goal.is_some_and(|row| row.verdict == Verdict::Passed),
            why_not: last.iter().filter_map(|row| row.detail.clone()).collect(),
            picture: play::picture(session),
        }
    }
}

/// Tries commands, with `;` between them, on the task that is asked for at a place of the file.
///
/// # Errors
/// What is wrong with the commands, ready to print.
pub fn attempt(
    lab: &Lab,
    seed: u64,
    question: Position,
    commands: &str,
) -> Result<Outcome, String> {
    let lab = with_commands(lab, question, commands)?;
    let mut session = sim::open(lab, Options::new(seed)).map_err(|why| why.to_string())?;
    let report = play::play_watched(&mut session, seed, &mut |_| {}, &mut |_| true);
    Ok(Outcome::of(&report, &session))
}

/// The lab whose scenario ends with these commands in place of a question's step.
pub(crate) fn with_commands(lab: &Lab, question: Position, commands: &str) -> Result<Lab, String> {
    let found = ask::find(&lab.scenario, &|it| it == question);
    let Some((Answer::Task(goal), shown)) = found.map(|(_, it, steps)| (&it.answer, steps)) else {
        return Err("this lab has no task there".to_owned());
    };
    let actions = actions(lab, commands)?;
    if actions.contains(&Action::Heal) && !play::ahead(shown).iter().any(|it| it == "do: heal") {
        return Err("faults cannot be healed in this task: run a cluster command".to_owned());
    }
    let goal = StepKind::Expect(vec![Expectation {
        position: Position::default(),
        ..(**goal).clone()
    }]);
    let kinds = actions
        .into_iter()
        .flat_map(|it| [StepKind::Do(it, Ending::Accepted), goal.clone()]);
    let steps: Vec<Step> = kinds.map(|kind| by_hand(kind, "")).collect();
    let mut lab = lab.clone();
    // The goal is checked after each order, and need not hold before the last.
    lab.stops_at_failure = false;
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
    let context = file::words::Context::of(&lab.text)?;
    let read = |command: &str| {
        let step = cmdlets::step(lab, command).transpose()?;
        context.action(&[], &braced(step.as_deref().unwrap_or(command)))
    };
    commands.map(read).collect()
}

/// A mapping of a lab file, for who has left its braces out.
#[must_use]
pub fn braced(words: &str) -> String {
    match words.starts_with('{') {
        true => words.to_owned(),
        false => format!("{{ {words} }}"),
    }
}

/// A step that no file has.
pub(crate) fn by_hand(kind: StepKind, text: &str) -> Step {
    Step {
        name: None,
        position: Position::default(),
        text: text.to_owned(),
        explain: None,
        backends: Backends::All,
        kind,
    }
}

/// Lets `steps` end with `last` where a question is first put; whether it is among them.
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
