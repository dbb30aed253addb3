//! The student of a lesson, and what a question shows: the steps ahead, and the cluster as it is.

use base::NodeId;
use lab_backend::observation::NodeSeen;
use lab_environment::RunState;
use lab_file::Position;
use lab_file::model::{Ending, Step, StepKind};
use lab_report::report::{Answered, StepType};
use lab_session::session::Session;

use super::rows::{action_text, own_text};

/// The student who answers the questions while a lab is played.
pub trait Pupil {
    /// Asks the question of the step that is about to run. Returns `None` for no answer.
    fn ask(&mut self, asking: &PosedQuestion<'_>) -> Option<String>;

    /// Asks the student to do a task; `_question` is its position in the lab file. The attempt gets
    /// a run of its own, so that it cannot disturb the lesson's cluster.
    fn attempt(&mut self, _asking: &PosedQuestion<'_>, _question: Position) -> Option<Attempt> {
        None
    }

    /// Shows the right answer and the step's explanation, once the step is over.
    fn receive_grade(&mut self, answered: &Answered, explain: Option<&str>);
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
    fn ask(&mut self, _asking: &PosedQuestion<'_>) -> Option<String> {
        None
    }

    fn receive_grade(&mut self, _answered: &Answered, _explain: Option<&str>) {}
}

/// A question, and what its step is about to do.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PosedQuestion<'q> {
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
        StepKind::Fault(_) => vec![format!("fault: {}", own_text(step, StepType::Fault))],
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
