//! Supervises the rollback of a test like its steps, and waits until the services answer again.

use std::collections::BTreeSet;
use std::time::Duration;

use base::Timestamp;
use lab_session::ClusterUnderTest;
use lab_session::claims::Mismatch;

use super::RealTarget;
use super::effects::Effect;
use super::sight::BLIND_MIN;
use crate::error::Error;
use crate::look::Look;
use crate::operation::{NodeAction, RemoteOperation};
use crate::polls::Polls;
use crate::roles::RoleCommand;
use crate::services::Services;
use crate::undo::{self, Guarded, Rollback, Supervisor, TICK};

/// How long the rollback waits for a command that is under way, unless a service needs it sooner.
const COMMAND_MAX: Duration = Duration::from_secs(60);

/// A command of the rollback.
#[derive(Debug, Clone)]
pub struct RollbackStep {
    /// What it does, such as `return db to n1`.
    pub text: String,
    /// When it was sent.
    pub at: Timestamp,
    /// When it ended.
    pub until: Timestamp,
    /// Why it has not succeeded.
    pub error: Option<Error>,
}

/// The progress of a rollback.
#[derive(Debug, Default)]
pub(super) struct Undoing {
    pub(super) began: Timestamp,
    /// Whether the supervisor had ended the plan.
    pub(super) was_stopped: bool,
    pub(super) steps: Vec<RollbackStep>,
    /// Its result, once it has ended.
    pub(super) result: Option<Rollback>,
    /// The time from which a client must have had an answer to count as served.
    pub(super) answers_from: Timestamp,
}

/// A target with the player's means to run its clients.
pub(super) struct Supervised<'s, 'a> {
    pub(super) target: &'s mut RealTarget<'a>,
    pub(super) clients: &'s mut dyn FnMut(&mut dyn ClusterUnderTest),
}

impl Supervised<'_, '_> {
    /// Ends all faults, and restores the services and their owners. If the steps have passed, it
    /// first waits until the cluster is ready.
    pub(super) fn roll_back(mut self, has_passed: bool) {
        while has_passed && !self.target.has_stopped() && !self.target.may_end() {
            self.tick();
        }
        let target = &mut *self.target;
        let silent = target.clients.silent().next().map(|(name, _)| name.clone());
        if let Some(name) = silent.filter(|_| has_passed && target.alarm.is_none()) {
            let why = format!("workload {name} had no answer at the end of the plan");
            target.raise(Mismatch::False(why), true);
        }
        let was_stopped = target.has_stopped();
        self.wind_down();
        self.target.begin_rollback(was_stopped);
        let result = undo::roll_back(&mut self);
        let ended = self.target.now;
        if let Some(it) = &mut self.target.undoing {
            (it.result, it.answers_from) = (Some(result), ended);
        }
        while self.target.now < ended + self.target.terms.outage_max
            && self.target.may_recover(ended)
        {
            self.tick();
        }
    }

    /// Waits for what a rollback would collide with: a command that is under way, a restart that
    /// has not begun, and the recovery of a database.
    fn wind_down(&mut self) {
        self.target.jobs.cancel();
        self.target.progress.timed.clear();
        let end = self.target.now + COMMAND_MAX;
        loop {
            // No step is waited for any more, also not one that a tick has just begun.
            self.target.progress.underway.clear();
            if !self.target.is_busy(end) {
                break;
            }
            self.tick();
        }
        self.target.jobs.abandon(&mut self.target.guarded.cluster);
    }
}

impl Supervisor for Supervised<'_, '_> {
    fn guarded(&mut self) -> &mut Guarded {
        &mut self.target.guarded
    }

    fn polls(&self) -> Option<&Polls> {
        Some(&self.target.polls)
    }

    fn tick(&mut self) {
        self.target.tick(self.target.now + TICK);
        (self.clients)(self.target);
    }

    fn found(&self) -> Option<&Look> {
        Some(&self.target.binding.found)
    }

    fn restarting(&self) -> Vec<String> {
        let RealTarget {
            binding,
            progress,
            now,
            ..
        } = &*self.target;
        let nodes = progress.awaited.iter().filter_map(|it| match it.effect {
            Some(Effect::Gone {
                nodes,
                returns: true,
            }) if *now < it.until => Some(nodes),
            _ => None,
        });
        let members = nodes
            .flat_map(|it| it.iter())
            .filter_map(|it| binding.members.get(&it));
        members.map(|it| it.name.clone()).collect()
    }

    fn is_unanswered(&self, role: &str) -> bool {
        let mut roles = self.target.clients.unanswered();
        roles.any(|it| self.target.binding.role_name(it) == role)
    }

    fn begin(&mut self, operation: &RemoteOperation) {
        let target = &mut *self.target;
        let text = target.describe_undo(operation);
        let now = target.now;
        target.plan_for_rollback();
        (target.mark.at, target.seen.changed_at) = (now, now);
        let Some(steps) = target.undoing.as_mut().map(|it| &mut it.steps) else {
            return;
        };
        // A command for a node is repeated until the node is back, and only its last error is kept.
        let is_new = steps.iter().all(|it| it.text != text);
        if is_new {
            (target.guarded.progress)(&format!("rollback: {text}"));
        }
        let is_move = matches!(operation, RemoteOperation::Role(..));
        steps.retain(|it| it.text != text || it.error.is_none() || is_move);
        if is_move || steps.iter().all(|it| it.text != text) {
            steps.push(RollbackStep {
                text,
                at: now,
                until: now,
                error: None,
            });
        }
        (self.clients)(self.target);
    }

    fn end(&mut self, result: &Result<String, Error>) {
        let target = &mut *self.target;
        target.seen.changed_at = target.now;
        let steps = target.undoing.iter_mut().flat_map(|it| &mut it.steps);
        if let Some(it) = steps.last().filter(|it| it.at == target.mark.at) {
            (it.until, it.error) = (target.now, result.as_ref().err().cloned());
        }
    }
}

impl RealTarget<'_> {
    fn is_busy(&self, end: Timestamp) -> bool {
        // A command or restart is waited for until `end`, unless the rollback is needed now.
        let mut awaited = self.progress.awaited.iter();
        let is_busy = !self.jobs.is_idle() || awaited.any(|it| it.is_for_restart());
        let expected = self.binding.plan.all().difference(self.planned.leaving);
        let has_lost_a_node = !expected.is_subset(self.binding.view(&self.seen.last));
        // Without contact there is no end to wait for.
        let is_needed = self.outages.is_exceeded()
            || (self.has_outage() && has_lost_a_node)
            || self.now > self.seen.at + BLIND_MIN;
        (is_busy && !is_needed && self.now <= end) || self.is_recovering()
    }

    fn begin_rollback(&mut self, was_stopped: bool) {
        // A role that a failure has moved on from where a step had put it is still ours to restore.
        let mut ours = BTreeSet::new();
        if self.has_found_failure() {
            ours.extend(&self.planned.displaced);
            ours.extend(self.terms.allowed.iter().filter(|_| self.planned.has_fault));
        }
        if let Err(why) = self.owe_restoration(&(&ours - &self.planned.foreign)) {
            self.raise(Mismatch::Unknown(why.into()), true);
        }
        for (role, node) in self.progress.failed_on.clone() {
            self.enter_failure(&self.binding.role_name(role), node);
        }
        self.route_commands();
        self.await_return_of_nodes();
        self.undoing = Some(Undoing {
            began: self.now,
            was_stopped,
            steps: Vec::new(),
            result: None,
            answers_from: self.now,
        });
    }

    /// Returns whether more time may change the state of the services after a rollback that has
    /// `ended`.
    fn may_recover(&self, ended: Timestamp) -> bool {
        let has_sent = self.undoing.iter().any(|it| !it.steps.is_empty());
        let is_unsettled = self.seen.at < ended
            || self.clients.unexplained().is_some()
            || self.unheard_node().is_some();
        let is_foreign = |name: &String| {
            let role = self.binding.role_named(name);
            role.is_some_and(|it| self.planned.foreign.contains(&it))
        };
        is_unsettled
            || (has_sent && !self.is_at_rest())
            || match self.services() {
                Services::Answer { .. } => false,
                Services::Down { names, .. } => !names.iter().all(is_foreign),
                Services::Unknown { .. } => true,
            }
    }

    /// Returns the state of the services by the latest polls and answers.
    pub(super) fn services(&self) -> Services {
        let binding = self.binding;
        let since = self.undoing.as_ref().map_or(self.now, |it| it.answers_from);
        let look = match self.sight() {
            Ok(look) if self.has_contact() => Ok(look),
            Ok(_) => Err(Error::TimedOut("it does not answer".to_owned())),
            Err(why) => Err(Error::LostContact(why.to_string())),
        };
        let names = binding.services();
        let clients = self.answers_since(since);
        Services::of(
            &names,
            look.as_ref().copied(),
            &clients,
            &binding.survey.file,
        )
    }

    fn describe_undo(&self, operation: &RemoteOperation) -> String {
        match operation {
            RemoteOperation::Role(role, RoleCommand::Restore { owner, .. }) => {
                let now = self.polls.cluster().and_then(|it| it.group(&role.name));
                match now.is_some_and(|it| it.by.eq_ignore_ascii_case(&owner.name)) {
                    true => format!("restore the state of {} on {}", role.name, owner.name),
                    false => format!("return {} to {}", role.name, owner.name),
                }
            }
            RemoteOperation::Role(role, _) => format!("clear the failures of {}", role.name),
            RemoteOperation::Node(node, NodeAction::Unpause) => format!("resume {}", node.name),
            RemoteOperation::Node(node, NodeAction::PowerOn) => format!("power {} on", node.name),
            RemoteOperation::Node(node, _) => format!("start the cluster service of {}", node.name),
            RemoteOperation::Reconnect { node, .. } => {
                format!("end the partition at {}", node.name)
            }
            RemoteOperation::Manual(it) if it.is_command => {
                format!("run `{}`", lab_file::secrets::program_of(&it.text))
            }
            RemoteOperation::Manual(it) => self.binding.hide_secrets(&it.text),
            _ => "remove the test's constraints".to_owned(),
        }
    }
}
