//! The steps of a report.

use lab_backend::backend::FaultTarget;
use lab_backend::millis::Millis;
use lab_file::model::{Action, SimpleStep};
use serde::Serialize;

use super::Verdict;

const ROLLBACK: &str = "rollback";

/// The kind of a scenario step.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum StepType {
    /// A fault was injected.
    Fault,
    /// An administrator's action.
    Do,
    /// Time passed.
    Run,
    /// An expectation.
    Expect,
    /// A condition that a step waited for.
    When,
    /// A question to the student of a lesson.
    Ask,
}

impl StepType {
    /// Returns the keyword of the lab file.
    #[must_use]
    pub fn label(self) -> &'static str {
        match self {
            Self::Fault => "fault",
            Self::Do => "do",
            Self::Run => "run",
            Self::Expect => "expect",
            Self::When => "when",
            Self::Ask => "ask",
        }
    }
}

/// One step of the scenario, or one expectation of a step.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Step {
    /// The included file that contains the step; absent if the lab file itself does.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub file: Option<String>,
    /// Its line in that file.
    pub line: u32,
    /// Its column there.
    pub column: u32,
    /// The name that the file gives the step.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub name: Option<String>,
    /// The part of a drill that it belongs to, such as `round 2 (freeze)`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub round: Option<String>,
    /// The kind of the step.
    pub step: StepType,
    /// The step's text in the file, after its keyword.
    pub text: String,
    /// The result of the step.
    pub verdict: Verdict,
    /// When it began.
    pub at: Millis,
    /// When its verdict was known.
    pub until: Millis,
    /// For a state that has met its `within`: when it was found true, counted like that deadline.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub true_after: Option<Millis>,
    /// The reason for the verdict, if there is one to give.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub detail: Option<String>,
    /// A remark that does not change the verdict, such as the failure of an operation that the step
    /// did not wait for.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub warning: Option<String>,
    /// The objects that a fault should hit, each with whether it was hit.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub targets: Vec<FaultTarget>,
    /// Whether it was skipped because the lab file restricts it to other backends.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub for_other_backends: bool,
    /// The graded answer, if the step is a question.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub answer: Option<crate::report::Answered>,
    /// The steps that do its fault or action again.
    #[serde(skip)]
    pub done: Vec<SimpleStep>,
    /// The end of its operation, if the step did not wait for that or the cluster has refused it.
    #[serde(skip)]
    pub ended: Option<Ended>,
}

/// The end of an operation.
#[derive(Clone, Debug, PartialEq)]
pub struct Ended {
    /// The time.
    pub at: Millis,
    /// Why it did not succeed.
    pub error: Option<admin_api::Refusal>,
    /// Whether the cluster has not even accepted it.
    pub is_refusal: bool,
}

impl Step {
    /// Returns whether it has run a shell command as an action.
    #[must_use]
    pub fn is_command(&self) -> bool {
        matches!(
            self.done.first(),
            Some(SimpleStep::Do(Action::Exec { .. }, _))
        )
    }

    /// Returns whether it was skipped although the lab file does not restrict it to other backends.
    #[must_use]
    pub fn is_skipped_unexpectedly(&self) -> bool {
        self.verdict == Verdict::NotApplicable && !self.for_other_backends
    }

    /// Returns the row of a command with which a failover test undoes its steps.
    #[must_use]
    pub fn of_rollback(text: String, at: Millis, until: Millis, error: Option<String>) -> Self {
        Self {
            file: None,
            line: 0,
            column: 0,
            name: Some(ROLLBACK.to_owned()),
            round: None,
            step: StepType::Do,
            text,
            verdict: error
                .as_ref()
                .map_or(Verdict::Passed, |_| Verdict::Inconclusive),
            at,
            until,
            true_after: None,
            ended: None,
            detail: error,
            warning: None,
            targets: Vec::new(),
            for_other_backends: false,
            answer: None,
            done: Vec::new(),
        }
    }

    /// Returns whether it is a row of [`Self::of_rollback`].
    #[must_use]
    pub fn is_rollback(&self) -> bool {
        self.line == 0 && self.name.as_deref() == Some(ROLLBACK)
    }

    /// Returns its location for messages, such as `line 30`.
    #[must_use]
    pub fn place(&self) -> String {
        let round = self
            .round
            .as_ref()
            .map(|it| format!(", {it}"))
            .unwrap_or_default();
        match &self.file {
            None if self.is_rollback() => ROLLBACK.to_owned(),
            Some(file) => format!("{file} line {}{round}", self.line),
            None => format!("line {}{round}", self.line),
        }
    }

    /// Sums up the steps of one round of a drill in a step without text, with their worst verdict.
    #[must_use]
    pub fn of_round(steps: &[Self]) -> Option<Self> {
        let first = steps.first().filter(|it| it.round.is_some())?;
        let own = || steps.iter().filter(|it| it.round == first.round);
        let worst = [
            Verdict::Failed,
            Verdict::Inconclusive,
            Verdict::NotApplicable,
        ]
        .into_iter()
        .find(|verdict| own().any(|it| it.verdict == *verdict));
        let verdict = worst.unwrap_or(Verdict::Passed);
        let details = Vec::from_iter(
            own()
                .filter(|it| it.verdict == verdict)
                .filter_map(|it| Some(format!("{}: {}", it.text, it.detail.as_ref()?))),
        );
        Some(Self {
            text: String::new(),
            verdict,
            until: own().next_back()?.until,
            detail: (!details.is_empty()).then(|| details.join("\n")),
            ..first.clone()
        })
    }

    /// Returns whether it was made by [`Self::of_round`].
    #[must_use]
    pub fn is_whole_round(&self) -> bool {
        self.round.is_some() && self.text.is_empty()
    }
}

/// A graded question.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Answered {
    /// The right answer.
    pub answer: String,
    /// The student's answer.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub given: Option<String>,
    /// Whether the student's answer is right; absent if none was given.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub right: Option<bool>,
    /// The answer could not be interpreted, so a person has to grade it; `right` is false then.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub undecided: bool,
}
