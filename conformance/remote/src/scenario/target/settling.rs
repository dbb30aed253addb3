//! Reads from the polls what has changed, whether the cluster is at rest, and how a job has ended.

use std::time::Duration;

use base::{GroupId, GroupState};
use play::Rest;
use play::claims::{ClusterView, Mismatch, Truth};

use super::{Effect, MANUAL_MAX, RealTarget, RoleState, Underway};
use crate::look::Look;

/// How long the polls must show no change, beyond the cluster's RestartDelay.
const QUIET: Duration = Duration::from_secs(2);
/// How long a role that nobody has stopped may be down without having failed: it waits for quorum,
/// for a disk or for another role.
const MISSING_MAX: Duration = Duration::from_secs(120);
/// The time after a step at which a busy cluster counts as settled, as in labs.
const SETTLING_MAX: Duration = Duration::from_secs(1_800);

impl RealTarget<'_> {
    /// Records what the latest report has changed.
    pub(super) fn follow(&mut self) {
        let none = Look::default();
        let (look, last) = (self.polls.cluster().unwrap_or(&none), &self.progress.last);
        if (&look.nodes, &look.groups, &look.resources)
            != (&last.nodes, &last.groups, &last.resources)
        {
            (self.progress.last, self.progress.changed_at) = (look.clone(), self.now);

            for role in self.binding.roles.keys().copied() {
                let seen = self.group(role).ok();
                let is_up = self.migration_host(role).is_some()
                    || seen
                        .as_ref()
                        .is_some_and(|it| it.state == Some(GroupState::Online))
                    || self
                        .binding
                        .group(look, role)
                        .zip(self.binding.group(&self.binding.found, role))
                        .is_some_and(|(now, was)| {
                            now.state == was.state && was.state == "PartialOnline"
                        });
                let owner = seen.and_then(|it| it.table_owner);
                if self.progress.roles.insert(role, (owner, is_up)) != Some((owner, is_up)) {
                    self.states.push(RoleState {
                        at: self.now,
                        role,
                        owner,
                        is_up,
                    });
                }
            }
        }
        self.progress.split_brain = self
            .progress
            .split_brain
            .take()
            .or_else(|| self.split_brain());
        for it in std::mem::take(&mut self.progress.awaited) {
            let shows = self.polls.observed_at() > it.since
                && it
                    .effect
                    .as_ref()
                    .is_some_and(|effect| self.shows(effect, it.since).is_ok());
            match it.effect {
                _ if !shows => self.progress.awaited.push(it),
                Some(Effect::Gone {
                    nodes,
                    returns: true,
                }) => self.wait_for(
                    Some(Effect::Back(nodes)),
                    Rest::Recovered,
                    self.binding.survey.file.boot_timeout,
                ),
                _ => {}
            }
        }
    }

    /// Returns whether nothing is pending, and nothing has changed for a while.
    pub(super) fn is_at_rest(&self) -> bool {
        let is_pending = |id: &GroupId| {
            self.group(*id)
                .is_ok_and(|it| it.state == Some(GroupState::Pending))
        };
        let is_busy = self.polls.reports.len() < self.binding.members.len()
            || self
                .progress
                .last
                .resources
                .iter()
                .any(|it| it.state.ends_with("Pending"))
            || self.binding.roles.keys().any(is_pending);
        (!is_busy
            && self.polls.observed_at() >= self.progress.changed_at + QUIET + self.hidden_wait())
            || self.now > self.mark.at + SETTLING_MAX
    }

    /// Returns how long the cluster may be waiting without a poll showing that.
    fn hidden_wait(&self) -> Duration {
        let (binding, last) = (self.binding, &self.progress.last);
        let is_missing = |id: &GroupId| {
            binding
                .group(&binding.found, *id)
                .is_some_and(|it| it.state == "Online")
                && !self.progress.stopped.contains(id)
                && binding
                    .group(last, *id)
                    .is_none_or(|it| it.state != "Online" && it.state != "Failed")
        };
        let has_failure = last.resources.iter().any(|it| it.state == "Failed");
        let delays = binding
            .plan
            .model
            .resources
            .values()
            .filter(|_| has_failure)
            .map(|it| it.restart_delay);
        delays
            .chain(binding.roles.keys().any(is_missing).then_some(MISSING_MAX))
            .max()
            .unwrap_or_default()
    }

    pub(super) fn outcome(&self, it: &Underway) -> Option<Truth> {
        let (ended_at, answer) = it.ended.as_ref()?;
        if let Err(Mismatch::Unknown(_)) = answer {
            return Some(answer.clone());
        }
        let mut outcomes = it
            .job
            .effects
            .iter()
            .filter(|it| it.is_outcome())
            .peekable();
        if outcomes.peek().is_some() {
            let found = self
                .is_at_rest()
                .then(|| outcomes.try_for_each(|effect| self.shows(effect, it.began)))?;
            return match (found, answer) {
                (Err(_), _) if it.job.is_manual() && self.now < *ended_at + MANUAL_MAX => None,
                (Err(found), Err(error)) => Some(Err(Mismatch::False(format!("{found}: {error}")))),
                (found, _) => Some(found.map_err(Mismatch::False).and(answer.clone())),
            };
        }
        // Our own faults are verified where they are made, except that a node must have left before
        // it can be expected back.
        let is_needed = |effect: &Effect| {
            (it.job.is_manual() && it.job.check.is_none())
                || matches!(effect, Effect::Gone { returns: true, .. })
        };
        let own = self
            .progress
            .awaited
            .iter()
            .filter(|awaited| awaited.since == it.began && answer.is_ok());
        for (effect, until) in
            own.filter_map(|it| Some((it.effect.as_ref().filter(|it| is_needed(it))?, it.until)))
        {
            if self.now < until {
                return None;
            }
            if let Err(found) = self.shows(effect, it.began) {
                return Some(Err(Mismatch::Unknown(format!(
                    "it has had no effect: {found}"
                ))));
            }
        }
        Some(answer.clone())
    }
}
