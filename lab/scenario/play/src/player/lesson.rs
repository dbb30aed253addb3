//! Questions to who learns from a lab: put before a step is played, graded by what came of it.

use base::NodeId;
use file::Position;
use file::model::{Answer, Ending, Question, Selector, Step, StepKind};
use serde::Serialize;
use surroundings::RunState;

use super::action::action_text;
use super::{Player, grading};
use crate::observation::NodeSeen;
use crate::session::{Session, Unfit};

/// Who learns from a lab while it is played.
pub trait Pupil {
    /// A step with a question is about to be played. Nothing: no answer.
    fn ask(&mut self, asking: &Asking<'_>) -> Option<String>;

    /// As [`Self::ask`], where the question at a place of the file asks for a task. It is tried in
    /// a run of its own, so that the lesson goes on whatever it does to the cluster.
    fn attempt(&mut self, _asking: &Asking<'_>, _question: Position) -> Option<Attempt> {
        None
    }

    /// The step is over: what was right, and why things went as they did.
    fn hear(&mut self, answered: &Answered, explain: Option<&str>);
}

/// What somebody did who was asked for a task.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Attempt {
    /// The commands, as they were given.
    pub commands: String,
    /// What was asked for came of them.
    pub is_done: bool,
}

/// Nobody learns: questions stay open.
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
    /// Faults and actions of the step in the lab file's syntax; what it expects is not among them.
    pub ahead: Vec<String>,
    /// The question.
    pub text: &'q str,
    /// What to choose from; empty: anything.
    pub options: &'q [String],
    /// Something to think of.
    pub hint: Option<&'q str>,
    /// What there is to see now: nodes with what they own, and the votes.
    pub picture: Vec<String>,
}

/// What became of a question.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Answered {
    /// The right answer.
    pub answer: String,
    /// What was said.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub given: Option<String>,
    /// Whether that is right; absent where nothing was said.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub right: Option<bool>,
    /// What was said was not understood, so a person has to grade it; `right` is false then.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub undecided: bool,
}

/// What steps are about to do, in the lab file's syntax.
#[must_use]
pub fn ahead(steps: &[Step]) -> Vec<String> {
    let of_step = |step: &Step| match &step.kind {
        StepKind::Fault(_) => {
            let text = step.text.strip_prefix("fault:").unwrap_or(&step.text);
            vec![format!("fault: {}", text.trim_start())]
        }
        // That it will fail may be the answer.
        StepKind::Do(action, Ending::Fails(_)) => {
            vec![format!(
                "do: {}",
                action_text(step, action, Ending::Accepted)
            )]
        }
        StepKind::Do(action, ending) => vec![format!("do: {}", action_text(step, action, *ending))],
        StepKind::Run(time) => vec![format!("run: {}", file::span_text(*time))],
        StepKind::Random(random) => {
            vec![format!(
                "random faults for {}",
                file::span_text(random.lasts)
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

/// The commands of a step, as somebody would give them who is asked for its task.
fn commands(step: &Step) -> String {
    let mut commands = ahead(std::slice::from_ref(step));
    commands.retain(|it| it.starts_with("do: "));
    commands.join("; ")
}

/// A line for each node, with its groups, and one for the votes.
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
    /// Puts the question of a step: what was said, and whether that did the task, if it is one.
    pub(super) fn put(&mut self, step: &Step, question: &Question) -> (Option<String>, bool) {
        self.show_world();
        let mut asking = Asking {
            step: step.name.as_deref(),
            ahead: Vec::new(),
            text: &question.text,
            options: &question.options,
            hint: question.hint.as_deref(),
            picture: picture(self.session),
        };
        if let Answer::Task(_) = question.answer {
            let attempt = self.pupil.attempt(&asking, question.position);
            return attempt.map_or((None, false), |it| (Some(it.commands), it.is_done));
        }
        asking.ahead = ahead(std::slice::from_ref(step));
        (self.pupil.ask(&asking), false)
    }

    /// Grades what was said to a question by what is true now.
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

    /// The nodes that a selector picks now, and whether `said` names them.
    fn answered_nodes(
        &mut self,
        selector: &Selector,
        given_answer: Option<&str>,
    ) -> Result<(String, Option<bool>), Unfit> {
        let nodes = match self.session.expected_nodes(selector) {
            Err(Unfit::PicksNothing(_)) => Vec::new(),
            nodes => nodes?,
        };
        let names = &self.session.world().plan.names;
        let names: Vec<String> = nodes.iter().map(|node| names.of_node(*node)).collect();
        let members = self.session.lab().nodes.iter().map(|it| grading::Member {
            name: &it.name,
            site: it.site.as_deref(),
        });
        let is_member = |it: &grading::Member<'_>| {
            let mut members = self.session.lab().cluster.members.iter().chain(&names);
            members.any(|name| name == it.name)
        };
        let members: Vec<_> = members.filter(is_member).collect();
        let right = given_answer.and_then(|it| grading::nodes(it, selector, &names, &members));
        let answer = Some(names.join(", ")).filter(|it| !it.is_empty());
        Ok((answer.unwrap_or_else(|| "none".to_owned()), right))
    }
}
