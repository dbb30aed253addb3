//! Reads from the polls what has changed, and whether the cluster is at rest.

use std::collections::BTreeMap;
use std::time::Duration;

use base::{GroupId, GroupState, NodeId, Timestamp};
use lab_session::claims::{ClusterView, Mismatch};

use super::{RealTarget, RoleState};
use crate::look::Look;
use crate::states::State;

/// How long the polls must show no change, beyond the cluster's RestartDelay.
const QUIET: Duration = Duration::from_secs(2);
/// How long a role that nobody has stopped may be down without having failed: it waits for quorum,
/// for a disk or for another role.
const MISSING_MAX: Duration = Duration::from_secs(120);
/// The time after a step at which a busy cluster counts as settled, as in labs.
const SETTLING_MAX: Duration = Duration::from_secs(1_800);

/// What the polls have shown.
#[derive(Debug, Default)]
pub(super) struct Seen {
    /// A time after which the latest observation was true.
    pub(super) at: Timestamp,
    /// The last time at which there was no contact.
    pub(super) blind_at: Timestamp,
    /// The last time at which a node that no step has taken away was slow to answer, or silent.
    pub(super) troubled_at: Timestamp,
    /// The time since which each such node is silent.
    pub(super) silent_since: BTreeMap<NodeId, Timestamp>,
    /// The first state of each role and all changes, in order.
    pub(super) states: Vec<RoleState>,
    /// The latest of those for each role.
    pub(super) roles: BTreeMap<GroupId, RoleState>,
    /// The last report that differed from the one before; an empty one without quorum.
    pub(super) last: Look,
    /// When that came, or a job last ended.
    pub(super) changed_at: Timestamp,
}

impl RealTarget<'_> {
    /// Records what the latest report has changed.
    pub(super) fn follow(&mut self) {
        let Ok(look) = self.sight() else {
            return;
        };
        let speaker = self.polls.speaker.as_ref();
        let reports = self.polls.reports.iter().filter(|(alias, it)| {
            it.look.is_ok() && speaker.is_none_or(|speaker| speaker == *alias)
        });
        let at = reports
            .map(|(_, report)| report.began)
            .min()
            .unwrap_or(self.now);
        // A new speaker's report may be older than the last one of its predecessor.
        if at < self.seen.at {
            return;
        }
        let none = Look::default();
        let last = &self.seen.last;
        let look = look.unwrap_or(&none);
        let has_changed = self.seen.roles.is_empty()
            || (&look.nodes, &look.groups, &look.resources, &look.instances)
                != (&last.nodes, &last.groups, &last.resources, &last.instances);
        if has_changed {
            let look = look.clone();
            self.check_objects(&look);
            (self.seen.last, self.seen.changed_at) = (look, self.now);
            self.follow_roles();
        }
        self.check_failures();
        self.check_conditions();
        self.seen.at = at;
        if let Some(what) = self.split_brain() {
            self.raise(Mismatch::False(what), true);
        }
        self.follow_effects();
    }

    fn follow_roles(&mut self) {
        let binding = self.binding;
        for role in binding.roles.keys().copied() {
            let seen = self.group(role).ok();
            let shown = seen.as_ref().and_then(|it| it.state);
            let is_up = self.migration_host(role).is_some()
                || shown.is_some_and(|it| binding.is_up(role, it));
            let owner = seen.and_then(|it| it.table_owner);
            let was = self.seen.roles.get(&role).copied();
            if was.is_some_and(|it| (it.owner, it.is_up) == (owner, is_up)) {
                continue;
            }
            let state = RoleState {
                at: self.now,
                role,
                owner,
                is_up,
            };
            self.seen.roles.insert(role, state);
            self.seen.states.push(state);
            self.check_change(state);
            if let Some(was) = was.filter(|_| binding.is_service(role)) {
                self.note_outage(was, state);
                self.note_start(was, state);
            }
        }
    }

    /// Returns whether nothing is pending, and nothing has changed for a while.
    pub(super) fn is_at_rest(&self) -> bool {
        let is_pending = |id: &GroupId| {
            self.group(*id)
                .is_ok_and(|it| it.state == Some(GroupState::Pending))
        };
        let is_busy = || {
            self.polls.reports.len() < self.binding.members.len()
                || self
                    .seen
                    .last
                    .resources
                    .iter()
                    .chain(&self.seen.last.instances)
                    .any(|it| it.state.is_pending())
                || self.binding.roles.keys().any(is_pending)
        };
        let quiet_from = self.seen.changed_at.max(self.seen.blind_at) + QUIET;
        let is_quiet =
            || self.seen.at >= quiet_from && self.seen.at >= quiet_from + self.hidden_wait();
        self.has_contact() && ((is_quiet() && !is_busy()) || self.now > self.mark.at + SETTLING_MAX)
    }

    /// Returns how long the cluster may be waiting without a poll showing that.
    fn hidden_wait(&self) -> Duration {
        let binding = self.binding;
        let last = &self.seen.last;
        let is_missing = |id: &GroupId| {
            binding
                .group(&binding.found, *id)
                .is_some_and(|it| it.state == State::Online)
                && !self.progress.stopped.contains(id)
                && !self.planned.foreign.contains(id)
                && binding
                    .group(last, *id)
                    .is_none_or(|it| it.state != State::Online && it.state != State::Failed)
        };
        // A test that has already failed does not keep a role down to see whether it recovers.
        if self.has_found_failure() || self.undoing.is_some() {
            return Duration::ZERO;
        }
        let has_failure = last.resources.iter().any(|it| it.state == State::Failed);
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
}
