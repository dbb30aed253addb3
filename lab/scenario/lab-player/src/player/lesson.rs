//! The questions of a lesson: each is asked before its step runs, and graded by the step's outcome.

use base::NodeId;
use lab_backend::observation::NodeSeen;
use lab_environment::RunState;
use lab_file::Position;
use lab_file::model::{Answer, Ending, Question, Selector, Step, StepKind};
use lab_report::report::Answered;
use lab_session::session::{Session, Unfit};

use super::action::action_text;
use super::{Player, grading};

/// The student who answers the questions while a lab is played.
pub trait Pupil {
    /// Asks the question of the step that is about to run. Returns `None` for no answer.
    fn ask(&mut self, asking: &Asking<'_>) -> Option<String>;

    /// Asks the student to do a task; `_question` is its position in the lab file. The attempt gets
    /// a run of its own, so that it cannot disturb the lesson's cluster.
    fn attempt(&mut self, _asking: &Asking<'_>, _question: Position) -> Option<Attempt> {
        None
    }

    /// Shows the right answer and the step's explanation, once the step is over.
    fn hear(&mut self, answered: &Answered, explain: Option<&str>);
}

/// A student's attempt at a task.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Attempt {
    /// The commands, as they were given.
    pub commands: String,
    /// Whether the commands achieved the task.
    pub is_done: bool,
}

/// The [`Pupil`] for a run without a student: questions stay unanswered.
#[derive(Clone, Copy, Debug, Default)]
pub struct Nobody;

impl Pupil for Nobody {
    fn ask(&mut self, _asking: &Asking<'_>) -> Option<String> {
        None
    }

    fn hear(&mut self, _answered: &Answered, _explain: Option<&str>) {}
}

/// A question, and what its step is about to do.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Asking<'q> {
    /// The name of the step.
    pub step: Option<&'q str>,
    /// The step's faults and actions in the lab file's syntax, without its expectations.
    pub ahead: Vec<String>,
    /// The question.
    pub text: &'q str,
    /// The options to choose from; empty for a free-text answer.
    pub options: &'q [String],
    /// A hint for the student.
    pub hint: Option<&'q str>,
    /// The current state as lines of text: each node with its groups, and the votes.
    pub picture: Vec<String>,
}

/// Returns the faults, actions and waits of these steps in the lab file's syntax.
#[must_use]
pub fn ahead(steps: &[Step]) -> Vec<String> {
    let of_step = |step: &Step| match &step.kind {
        StepKind::Fault(_) => {
            let text = step.text.strip_prefix("fault:").unwrap_or(&step.text);
            vec![format!("fault: {}", text.trim_start())]
        }
        // Omit the expected failure, which could give away the answer.
        StepKind::Do(action, Ending::Fails(_)) => {
            vec![format!(
                "do: {}",
                action_text(step, action, Ending::Accepted)
            )]
        }
        StepKind::Do(action, ending) => vec![format!("do: {}", action_text(step, action, *ending))],
        StepKind::Run(time) => vec![format!("run: {}", lab_file::span_text(*time))],
        StepKind::Random(random) => {
            vec![format!(
                "random faults for {}",
                lab_file::span_text(random.lasts)
            )]
        }
        StepKind::Serial(steps)
        | StepKind::Parallel(steps)
        | StepKind::Repeat { steps, .. }
        | StepKind::When { steps, .. }
        | StepKind::Ask { steps, .. } => ahead(steps),
        StepKind::Expect(_) | StepKind::Drill(_) => Vec::new(),
    };
    steps.iter().flat_map(of_step).collect()
}

/// Returns the actions of a step, which are the model answer to its task.
fn commands(step: &Step) -> String {
    if let StepKind::Do(..) = step.kind {
        return ahead(std::slice::from_ref(step)).concat();
    }
    let inner = step.kind.inner().iter().map(commands);
    Vec::from_iter(inner.filter(|commands| !commands.is_empty())).join("; ")
}

/// Returns a line for each node, with its groups, and one for the votes.
#[must_use]
pub fn picture(session: &Session) -> Vec<String> {
    let seen = session.observe();
    let names = &session.world().plan.names;
    let owned = |node: &NodeId| {
        let groups = seen
            .groups
            .keys()
            .filter(|it| seen.owner(**it) == Some(*node));
        let groups: Vec<String> = groups.map(|it| names.of_group(*it)).collect();
        groups.join(", ")
    };
    let line = |(node, it): (&NodeId, &NodeSeen)| {
        let run_state = match it.run_state {
            RunState::Off => "off",
            RunState::Stopped => "service stopped",
            RunState::Frozen => "frozen",
            RunState::Running => it.state.label(),
        };
        let line = format!("{} {run_state}: {}", names.of_node(*node), owned(node));
        line.trim_end().to_owned()
    };
    let votes = seen
        .quorate()
        .first()
        .and_then(|it| seen.nodes.get(&it)?.votes);
    let votes = votes.map_or("no quorum".to_owned(), |it| {
        format!("votes: {} of {}, {} needed", it.have, it.total, it.needed)
    });
    seen.nodes.iter().map(line).chain([votes]).collect()
}

impl Player<'_> {
    /// Asks the question of a step. Returns the student's answer and, for a task, whether it was
    /// achieved.
    pub(super) fn put(&mut self, step: &Step, question: &Question) -> (Option<String>, bool) {
        self.call_watcher();
        let mut asking = Asking {
            step: step.name.as_deref(),
            ahead: Vec::new(),
            text: &question.text,
            options: &question.options,
            hint: question.hint.as_deref(),
            picture: self.target.session().map(picture).unwrap_or_default(),
        };
        if let Answer::Task(_) = question.answer {
            let attempt = self.pupil.attempt(&asking, question.position);
            return attempt.map_or((None, false), |it| (Some(it.commands), it.is_done));
        }
        asking.ahead = ahead(std::slice::from_ref(step));
        (self.pupil.ask(&asking), false)
    }

    /// Grades the student's answer against the current state.
    ///
    /// `holds` is the result of a question that asks whether something holds.
    ///
    /// # Errors
    /// The right answer cannot be known now.
    pub(super) fn answered(
        &mut self,
        step: &Step,
        question: &Question,
        (given, is_done): (Option<String>, bool),
        holds: bool,
    ) -> Result<Answered, Unfit> {
        let given_answer = given.as_deref();
        let (answer, right) = match &question.answer {
            Answer::Text(words) => {
                let grade = |it| grading::words(it, words, &question.text, &question.options);
                (words.clone(), given_answer.and_then(grade))
            }
            Answer::Task(_) => (commands(step), Some(is_done)),
            Answer::Holds(_) => {
                let right = given_answer.and_then(|it| grading::truth(it, holds));
                ((if holds { "yes" } else { "no" }).to_owned(), right)
            }
            Answer::Nodes(selector) => self.answered_nodes(selector, given_answer)?,
        };
        Ok(Answered {
            answer,
            right: given_answer.map(|_| right == Some(true)),
            undecided: given_answer.is_some() && right.is_none(),
            given,
        })
    }

    /// Returns the nodes that a selector picks now, and whether `given_answer` names them.
    fn answered_nodes(
        &mut self,
        selector: &Selector,
        given_answer: Option<&str>,
    ) -> Result<(String, Option<bool>), Unfit> {
        let nodes = match self.target.select(selector) {
            Err(Unfit::PicksNothing(_)) => Vec::new(),
            nodes => nodes?,
        };
        let names = &self.target.plan().names;
        let names: Vec<String> = nodes.iter().map(|node| names.of_node(*node)).collect();
        let members = self.target.lab().nodes.iter().map(|it| grading::Member {
            name: &it.name,
            site: it.site.as_deref(),
        });
        let is_member = |it: &grading::Member<'_>| {
            let mut members = self.target.lab().cluster.members.iter().chain(&names);
            members.any(|name| name == it.name)
        };
        let members: Vec<_> = members.filter(is_member).collect();
        let right = given_answer.and_then(|it| grading::nodes(it, selector, &names, &members));
        let answer = Some(names.join(", ")).filter(|it| !it.is_empty());
        Ok((answer.unwrap_or_else(|| "none".to_owned()), right))
    }
}
