//! A user's action in the console: the steps that it stands for, and its outcome.

use std::time::Duration;

use admin_api::{Refusal, Request};
use lab_file::model::{Action, Ending, Fault, SimpleStep, Step, StepKind};
use lab_report::report;
use lab_session::Session;
use serde::{Deserialize, Serialize};

use crate::ask;

/// An action. Links, work files and hand-ins store these, with their texts for people.
#[derive(Clone, Debug, Default, PartialEq, Deserialize)]
#[serde(default)]
pub struct Act {
    /// Its time in milliseconds. Without one it comes when the cluster has settled after the action
    /// before; as the first action, it then replaces the whole scenario.
    pub at: Option<f64>,
    /// Operations and faults, each after the end of the one before, up to the first that fails.
    pub requests: Vec<Request>,
    /// A fault, written as after `fault:` in a lab file.
    pub fault: Option<String>,
    /// An operation, written as a step with `do:`.
    pub step: Option<String>,
    /// A step that a question offers: the line of the question, and the index in its `try` list.
    pub offer: Option<(u32, usize)>,
    /// The least time that passes afterwards.
    pub seconds: u16,
}

/// What has come of an action.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Outcome {
    /// When it began, in milliseconds.
    pub at: f64,
    /// Why it did not succeed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub error: Option<Refusal>,
    /// Whether the cluster has accepted its last operation, and not ended it.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_open: bool,
}

impl Act {
    pub(crate) fn wait(&self) -> Duration {
        Duration::from_secs(self.seconds.into())
    }

    /// Returns its only request if that changes Windows outside the cluster, as no step can.
    pub(crate) fn outside(&self) -> Option<&Request> {
        match &self.requests[..] {
            [it @ (Request::SetAccount { .. } | Request::DiscardSavedState { .. })] => Some(it),
            _ => None,
        }
    }

    /// Returns its steps. They may name any object that the cluster has now.
    pub(crate) fn steps(&self, session: &Session) -> Result<Vec<Step>, String> {
        let fault = self.fault.clone().map(|fault| Request::Fault { fault });
        let step = self.step.clone().map(|step| Request::Step { step });
        let requests = self.requests.iter().filter(|_| self.outside().is_none());
        let requests = requests.chain(&fault).chain(&step);
        let mut steps: Vec<Step> = requests
            .map(|it| step_of(it, session))
            .collect::<Result<_, _>>()?;
        // The user may act again while the last operation is under way.
        if let Some(StepKind::Do(_, ending)) = steps.last_mut().map(|it| &mut it.kind) {
            *ending = Ending::Accepted;
        }
        if let Some((line, place)) = self.offer {
            let question = ask::question(&session.lab().scenario, line);
            let step = question.and_then(|question| question.tries.get(place));
            steps.push(step.ok_or("the question does not offer that step")?.clone());
        }
        Ok(steps)
    }
}

fn step_of(request: &Request, session: &Session) -> Result<Step, String> {
    let action = match request {
        Request::Cluster { operation, .. } => Action::Operation(operation.clone()),
        Request::Step { step } => session.parse_action(step)?,
        Request::Heal => Action::Heal,
        Request::Fault { fault: words } => {
            let fault = Fault {
                position: lab_file::Position::default(),
                ..session.parse_fault(words)?
            };
            return Ok(Step::manual(StepKind::Fault(fault), words));
        }
        _ => return Err("an action is an operation or a fault".to_owned()),
    };
    Ok(Step::manual(
        StepKind::Do(action, Ending::Succeeds),
        "role:",
    ))
}

/// Returns whether an administrator could do this, so that a ticket takes it.
pub(crate) fn is_operation(step: &Step) -> bool {
    matches!(&step.kind, StepKind::Do(action, _) if action.operation().is_some())
}

impl Outcome {
    /// Reads the outcome from the rows of the action's steps.
    pub(crate) fn of(at: f64, rows: &[report::Step]) -> Self {
        let error = |row: &report::Step| {
            let own = row.ended.as_ref().and_then(|it| it.error.clone());
            let reason = row.detail.clone().filter(|_| row.verdict.is_problem());
            own.or(reason.map(|reason| Refusal {
                reason,
                code: None,
                uncertain: false,
            }))
        };
        let error = rows.iter().find_map(error);
        let is_open = |row: &report::Step| {
            row.ended.is_none() && matches!(row.done[..], [SimpleStep::Do(_, Ending::Accepted)])
        };
        Self {
            at,
            is_open: error.is_none() && rows.last().is_some_and(is_open),
            error,
        }
    }
}
