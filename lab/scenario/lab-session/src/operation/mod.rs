//! Tracks an administrator's operation from request to outcome, for scenario steps, administration
//! clients and runs with random faults.
//!
//! When the cluster accepts a command it lists the remaining tasks, and later reports how each ends
//! (`task.rs`). A task reported as done must also have had its effect (`effect.rs`). The start or
//! stop of a cluster service is observed on its machine (`service.rs`). At last the members must
//! have applied the operation's updates (`commit.rs`).

mod commit;
mod effect;
mod service;
mod task;

use std::collections::VecDeque;
use std::time::Duration;

use admin_api::Refusal;
use base::{NodeId, RequestId, Timestamp};
use lab_backend::backend::Backend;
use lab_backend::requests;
use top::api::{AdminCommand, AdminReply};

use commit::CommitWait;
use effect::Before;
pub use service::ServiceWait;
use task::TaskWait;

/// How long a step waits for the end of an operation. The PowerShell cmdlets have the same default.
pub const OPERATION_MAX: Duration = Duration::from_secs(3_600);

/// ERROR_GROUP_NOT_AVAILABLE, with which the cluster also refuses a role that it is just placing.
const NOT_AVAILABLE: u32 = 5_012;
/// How often, and after which pause, a request with that refusal is sent again.
const RETRIES: u32 = 10;
const RETRY_AFTER: Duration = Duration::from_millis(200);

/// The outcome of an operation, or of one part of it.
#[derive(Clone, Debug, PartialEq)]
pub enum Outcome {
    /// It has had its effect.
    Succeeded,
    /// The cluster has not accepted it.
    Refused(Refusal),
    /// It was accepted and has failed.
    Failed(Refusal),
}

impl Outcome {
    fn failed(code: u32, reason: String) -> Self {
        Self::Failed(with_code(code, reason, false))
    }

    /// Returns the outcome of an operation whose end nobody could report.
    fn unknown(code: u32, reason: String) -> Self {
        Self::Failed(with_code(code, reason, true))
    }

    /// Returns the error message; `None` for a success.
    #[must_use]
    pub fn error(&self) -> Option<String> {
        match self {
            Self::Succeeded => None,
            Self::Refused(refusal) => Some(refusal.to_string()),
            Self::Failed(failure) => Some(failure.as_failure()),
        }
    }
}

#[derive(Clone, Debug)]
enum Part {
    Reply(RequestId),
    Task(TaskWait),
    Service(ServiceWait),
    Commit(CommitWait),
}

/// An operation that has begun. Poll it after every change and at its deadline.
#[derive(Clone, Debug)]
pub struct Underway {
    requests: Vec<RequestId>,
    /// The remaining parts. They are awaited one at a time, so that a drain of many groups has only
    /// one request open.
    left: VecDeque<Part>,
    /// The first refusal or failure so far.
    outcome: Outcome,
    before: Before,
    /// The node that has answered a request for a change, until the last part has begun.
    asked: Option<NodeId>,
    /// How often its request was sent again.
    retried: u32,
    retry_at: Option<Timestamp>,
}

impl Underway {
    /// Creates the operation that consists of these requests to the cluster.
    #[must_use]
    pub fn of_requests(requests: Vec<RequestId>) -> Self {
        Self {
            left: requests.iter().copied().map(Part::Reply).collect(),
            requests,
            outcome: Outcome::Succeeded,
            before: Before::default(),
            asked: None,
            retried: 0,
            retry_at: None,
        }
    }

    /// Sends these commands to a member, and returns the operation that they make up.
    pub(crate) fn begin(world: &mut dyn Backend, at: NodeId, commands: Vec<AdminCommand>) -> Self {
        let before = Before::of(&commands, world);
        let asked = commands.into_iter().map(|it| requests::ask(world, at, it));
        Self {
            before,
            ..Self::of_requests(asked.collect())
        }
    }

    /// Creates an operation that was refused before it reached the cluster.
    pub(crate) fn refused(code: u32, reason: String) -> Self {
        Self {
            outcome: Outcome::Refused(with_code(code, reason, false)),
            ..Self::of_requests(Vec::new())
        }
    }

    /// Returns the reply to an operation that has sent no request to the cluster.
    #[must_use]
    pub fn own_reply(&self) -> AdminReply {
        match &self.outcome {
            Outcome::Refused(it) => AdminReply::Refused {
                code: it.code.unwrap_or_default(),
                reason: it.reason.clone(),
                definite: true,
            },
            Outcome::Succeeded | Outcome::Failed(_) => AdminReply::Done,
        }
    }

    /// Returns an operation that only waits for cluster services.
    pub fn of_services(waits: Vec<ServiceWait>) -> Self {
        Self {
            left: waits.into_iter().map(Part::Service).collect(),
            ..Self::of_requests(Vec::new())
        }
    }

    /// Returns the requests that the operation began with; [`lab_backend::LabState::asked`] has
    /// their replies.
    #[must_use]
    pub fn requests(&self) -> &[RequestId] {
        &self.requests
    }

    /// Returns whether the operation continues, or may continue, after the cluster has answered its
    /// requests.
    #[must_use]
    pub fn takes_time(&self, world: &dyn Backend) -> bool {
        self.left.iter().any(|part| match part {
            Part::Reply(request) => parts_after(world, *request).is_none_or(|it| !it.is_empty()),
            Part::Task(_) | Part::Service(_) => true,
            Part::Commit(_) => false,
        })
    }

    /// Returns when the operation has to be polled even if nothing changes.
    #[must_use]
    pub fn deadline(&self) -> Option<Timestamp> {
        match self.left.front()? {
            Part::Reply(_) => self.retry_at,
            Part::Task(task) => task.deadline(),
            Part::Service(service) => service.deadline(),
            Part::Commit(_) => None,
        }
    }

    /// Sends its only request again if that has met a role between two owners, as happens right
    /// after a change of its possible owners. Returns whether the reply is to be ignored for that
    /// reason.
    pub fn retries(&mut self, world: &mut dyn Backend) -> bool {
        let ([request], ..RETRIES) = (&self.requests[..], self.retried) else {
            return false;
        };
        let Some(asked) = world.asked(*request).filter(|it| {
            matches!(
                it.reply,
                Some(AdminReply::Refused {
                    code: NOT_AVAILABLE,
                    definite: true,
                    ..
                })
            )
        }) else {
            return false;
        };
        if world.now() >= *self.retry_at.get_or_insert(world.now() + RETRY_AFTER) {
            let node = asked.node;
            let command = asked.command.clone();
            let again = requests::call(world, node, command);
            self.requests = vec![again];
            self.left = [Part::Reply(again)].into();
            self.retried += 1;
            self.retry_at = None;
        }
        true
    }

    /// Advances the operation, and returns its outcome once all parts have ended.
    pub fn poll(&mut self, world: &mut dyn Backend) -> Option<Outcome> {
        while let Some(part) = self.left.front_mut() {
            let (outcome, next) = match part {
                Part::Reply(request) => {
                    let change = world.asked(*request).filter(|it| it.command.writes());
                    self.asked = change.map(|it| it.node).or(self.asked);
                    (refusal(world, *request), parts_after(world, *request)?)
                }
                Part::Task(task) => (task.poll(world, &self.before)?, Vec::new()),
                Part::Service(service) => (service.poll(world)?, Vec::new()),
                Part::Commit(commit) if commit.is_over(world) => (Outcome::Succeeded, Vec::new()),
                Part::Commit(_) => return None,
            };
            self.left.pop_front();
            self.left.extend(next);
            if let Some(asked) = self.asked.take_if(|_| self.left.is_empty()) {
                self.left
                    .extend(CommitWait::new(world, asked).map(Part::Commit));
            }
            if self.outcome == Outcome::Succeeded {
                self.outcome = outcome;
            }
        }
        Some(self.outcome.clone())
    }

    /// Describes the part that the operation is waiting for, for a message.
    #[must_use]
    pub fn waits_for(&self, world: &dyn Backend) -> String {
        let names = &world.plan.names;
        match self.left.front() {
            Some(Part::Task(task)) => task.words(names),
            Some(Part::Service(service)) => service.words(names),
            Some(Part::Commit(_)) => "the members to commit it".to_owned(),
            Some(Part::Reply(_)) | None => "the cluster's answer".to_owned(),
        }
    }
}

fn with_code(code: u32, reason: String, uncertain: bool) -> Refusal {
    Refusal {
        reason,
        code: Some(code),
        uncertain,
    }
}

fn refusal(world: &dyn Backend, request: RequestId) -> Outcome {
    match world.asked(request).and_then(|it| it.reply.as_ref()) {
        Some(AdminReply::Refused {
            code,
            reason,
            definite,
        }) => Outcome::Refused(with_code(*code, reason.clone(), !definite)),
        _ => Outcome::Succeeded,
    }
}

/// Returns the parts to wait for after the reply to a request; `None` until the reply has come.
fn parts_after(world: &dyn Backend, request: RequestId) -> Option<Vec<Part>> {
    let asked = world.asked(request)?;
    Some(match (&asked.command, asked.reply.as_ref()?) {
        (_, AdminReply::Accepted { tasks }) => {
            let side = world.snapshot(asked.node).map(|it| it.tag.authority());
            let waits = tasks.iter().map(|task| TaskWait::new(*task, side));
            waits.map(Part::Task).collect()
        }
        (AdminCommand::AddNode { node, .. }, AdminReply::Done) => {
            vec![Part::Service(ServiceWait::join(*node))]
        }
        _ => Vec::new(),
    })
}
