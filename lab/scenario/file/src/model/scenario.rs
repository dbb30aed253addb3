//! The steps of a scenario.

use std::time::Duration;

use super::{Action, Backends, Claim, DrillStep, Expectation, Fault, RandomFaults, Selector};
use crate::position::Position;

/// One step of the scenario.
#[derive(Debug, Clone, PartialEq)]
pub struct Step {
    /// The name that the file gives it.
    pub name: Option<String>,
    /// Where the file has it.
    pub position: Position,
    /// The step in one line, as the file words it; for reports.
    pub text: String,
    /// Why it is there, for people who learn from the lab.
    pub explain: Option<String>,
    /// The backends that play it and the steps inside it.
    pub backends: Backends,
    /// What it does.
    pub kind: StepKind,
}

/// What a step does.
#[derive(Debug, Clone, PartialEq)]
pub enum StepKind {
    /// Steps that run only once a condition holds; if it does not in its time, they are left out.
    When {
        /// What has to be true, and until when.
        condition: Box<Expectation>,
        /// The steps, one after the other.
        steps: Vec<Step>,
    },
    /// A question to who learns from the lab, put before the steps and answered by their outcome.
    Ask {
        /// The question.
        question: Question,
        /// The steps, one after the other.
        steps: Vec<Step>,
    },
    /// Check; the expectations of one step are checked side by side.
    Expect(Vec<Expectation>),
    /// Break something; returns at once.
    Fault(Fault),
    /// Do what an administrator would do, and check how that ends.
    Do(Action, super::Ending),
    /// Let time pass.
    Run(Duration),
    /// One after the other. A step of the file with several of `fault`, `do`, `run`, `expect`,
    /// `then` becomes such a list in that order.
    Serial(Vec<Step>),
    /// All at once; ends when the last one has ended.
    Parallel(Vec<Step>),
    /// Faults are drawn for a while; ends when all have healed.
    Random(RandomFaults),
    /// A part of a drill. The drill itself becomes a `Serial`.
    Drill(DrillStep),
    /// One after the other, so many times.
    Repeat {
        /// How often, at least once.
        times: u32,
        /// The steps of one round.
        steps: Vec<Step>,
    },
}

impl StepKind {
    /// The steps directly inside it.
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

/// A question to who learns from the lab.
#[derive(Debug, Clone, PartialEq)]
pub struct Question {
    /// Where the file has it.
    pub position: Position,
    /// The question.
    pub text: String,
    /// The right answer.
    pub answer: Answer,
    /// What to choose from; empty: anything.
    pub options: Vec<String>,
    /// Something to think of.
    pub hint: Option<String>,
    /// What else could happen instead of the steps, each with a name.
    pub tries: Vec<Step>,
}

/// The right answer to a question.
#[derive(Debug, Clone, PartialEq)]
pub enum Answer {
    /// These nodes, as they are picked when the steps are over.
    Nodes(Selector),
    /// Yes, if this holds when the steps are over, otherwise no.
    Holds(Claim),
    /// Any commands, given in place of the steps, after which this holds.
    Task(Box<Expectation>),
    /// These words.
    Text(String),
}
