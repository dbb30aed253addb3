//! The steps of a scenario.

use std::time::Duration;

use super::{Action, Backends, Claim, DrillStep, Expectation, Fault, RandomFaults, Selector};
use crate::position::Position;

/// The state of the cluster at the first step of a scenario.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Start {
    /// It has formed and settled, and its clients have been served.
    Settled,
    /// Its machines have just got power.
    Cold,
}

/// One step of the scenario.
#[derive(Debug, Clone, PartialEq)]
pub struct Step {
    /// The name that the file gives it.
    pub name: Option<String>,
    /// Its position in the lab file.
    pub position: Position,
    /// The step's source text on one line, for reports.
    pub text: String,
    /// An explanation of the step for learners.
    pub explain: Option<String>,
    /// The backends that run this step and the steps inside it.
    pub backends: Backends,
    /// How its fault or action is carried out on a real cluster, if not by our own commands.
    pub by: Option<Box<Means>>,
    /// The action of the step.
    pub kind: StepKind,
}

/// The action of a step.
#[derive(Debug, Clone, PartialEq)]
pub enum StepKind {
    /// Steps that run once a condition holds. They are skipped if the condition times out.
    When {
        /// The condition, with its timeout.
        condition: Box<Expectation>,
        /// The steps, one after the other.
        steps: Vec<Step>,
    },
    /// A question for the learner. It is asked before the steps, and their outcome is the answer.
    Ask {
        /// The question.
        question: Question,
        /// The steps, one after the other.
        steps: Vec<Step>,
    },
    /// Checks expectations, concurrently.
    Expect(Vec<Expectation>),
    /// Injects a fault and returns at once.
    Fault(Fault),
    /// Performs an administrative action and checks its outcome.
    Do(Action, super::Ending),
    /// Let time pass.
    Run(Duration),
    /// Runs steps one after the other. If one step of the file has several of the keys `fault`,
    /// `do`, `run`, `expect` and `then`, it becomes such a list, in that order.
    Serial(Vec<Step>),
    /// All at once; ends when the last one has ended.
    Parallel(Vec<Step>),
    /// Injects random faults for a time; ends when all have healed.
    Random(RandomFaults),
    /// A part of a drill, the ready-made scenario that tries to make a server lose data. The drill
    /// itself becomes a `Serial`.
    Drill(DrillStep),
    /// Repeats a sequence of steps.
    Repeat {
        /// The number of repetitions, at least once.
        times: u32,
        /// The steps of one round.
        steps: Vec<Step>,
    },
}

/// A step with one effect, as programs build and repeat it.
#[derive(Debug, Clone, PartialEq)]
pub enum SimpleStep {
    /// Injects a fault.
    Fault(Fault),
    /// Performs an administrative action.
    Do(Action, super::Ending),
    /// Lets time pass.
    Run(Duration),
}

impl From<super::FaultKind> for SimpleStep {
    fn from(kind: super::FaultKind) -> Self {
        Self::Fault(Fault::of(kind))
    }
}

impl From<Action> for SimpleStep {
    fn from(action: Action) -> Self {
        Self::Do(action, super::Ending::Succeeds)
    }
}

impl Step {
    /// Returns a step for a manual action, which has no position in a lab file.
    #[must_use]
    pub fn manual(kind: StepKind, text: &str) -> Self {
        Self {
            name: None,
            position: Position::default(),
            text: text.to_owned(),
            explain: None,
            backends: Backends::All,
            by: None,
            kind,
        }
    }
}

impl StepKind {
    /// Returns whether this step or one inside it injects a fault or acts on the cluster.
    #[must_use]
    pub fn disturbs(&self) -> bool {
        matches!(self, Self::Fault(_) | Self::Do(..) | Self::Random(_))
            || self.inner().iter().any(|it| it.kind.disturbs())
    }

    /// Returns the directly nested steps.
    #[must_use]
    pub fn inner(&self) -> &[Step] {
        match self {
            Self::Serial(steps)
            | Self::Parallel(steps)
            | Self::Repeat { steps, .. }
            | Self::When { steps, .. }
            | Self::Ask { steps, .. } => steps,
            Self::Expect(_)
            | Self::Fault(_)
            | Self::Do(..)
            | Self::Run(_)
            | Self::Random(_)
            | Self::Drill(_) => &[],
        }
    }
}

/// A question for the learner.
#[derive(Debug, Clone, PartialEq)]
pub struct Question {
    /// Its position in the lab file.
    pub position: Position,
    /// The question.
    pub text: String,
    /// The right answer.
    pub answer: Answer,
    /// The choices; empty: a free-form answer.
    pub options: Vec<String>,
    /// A hint for the learner.
    pub hint: Option<String>,
    /// Named alternative steps that the learner can try instead.
    pub tries: Vec<Step>,
}

/// The right answer to a question.
#[derive(Debug, Clone, PartialEq)]
pub enum Answer {
    /// These nodes, as they are picked when the steps are over.
    Nodes(Selector),
    /// Yes, if this holds when the steps are over, otherwise no.
    Holds(Claim),
    /// The learner's own commands replace the steps, and must make this expectation true.
    Task(Box<Expectation>),
    /// This text.
    Text(String),
}

/// The user's own way to carry out a fault or action on a real cluster. In all texts, `{node}`
/// stands for the nodes of the step.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Means {
    /// A command line, or an instruction for the operator.
    pub text: String,
    /// Whether `text` and `undo` are command lines.
    pub is_command: bool,
    /// The member that runs the commands; the operator's machine if absent.
    pub on: Option<Selector>,
    /// What ends the fault.
    pub undo: Option<String>,
    /// A command for the operator's machine that succeeds once the fault is in effect.
    pub check: Option<String>,
}
