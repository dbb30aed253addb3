//! Fails a run in which a role or client is down for longer than the user has agreed to.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use base::restype::Runner;
use base::{GroupId, NodeSet, Timestamp};
use lab_session::claims::Mismatch;

use super::{Job, RealTarget, RoleState};
use crate::look::Held;

/// How long a database that is online may take to recover before it answers its clients.
const RECOVERY_MAX: Duration = Duration::from_secs(300);

/// A shorter time between two reports is no loss of sight.
const GAP_MIN: Duration = Duration::from_secs(15);

/// The outages that have not ended.
#[derive(Debug, Default)]
pub(super) struct Outages {
    /// The time since which each service is down.
    roles: BTreeMap<GroupId, Timestamp>,
    /// For those that were found down after a time without reports, the start of that time.
    unseen: BTreeMap<GroupId, Timestamp>,
    /// The nodes that the latest fault took away without notice, and when. Polls show their roles
    /// as online until the cluster has noticed that.
    lost: Option<(NodeSet, Timestamp)>,
    is_exceeded: bool,
}

impl Outages {
    pub(super) fn note_fault(&mut self, job: &Job, now: Timestamp) {
        if !job.lost.is_empty() {
            self.lost = Some((job.lost, now));
        }
    }

    pub(super) fn forget_faults(&mut self) {
        self.lost = None;
    }

    /// Returns whether an outage has reached the limit.
    pub(super) fn is_exceeded(&self) -> bool {
        self.is_exceeded
    }

    /// Returns whether polls show a service as down.
    pub(super) fn has_role_down(&self) -> bool {
        !self.roles.is_empty()
    }
}

impl RealTarget<'_> {
    /// Returns whether a service or client is down now.
    pub(super) fn has_outage(&self) -> bool {
        self.outages.has_role_down() || self.clients.silent().next().is_some()
    }

    /// Learns of a change of a service.
    pub(super) fn note_outage(&mut self, was: RoleState, now: RoleState) {
        if now.is_up {
            self.outages.roles.remove(&now.role);
            self.outages.unseen.remove(&now.role);
        } else if was.is_up && self.binding.was_serving(now.role) {
            let hit = |it: &(NodeSet, Timestamp)| {
                was.at < it.1 && was.owner.is_some_and(|node| it.0.contains(node))
            };
            let since = self.outages.lost.filter(hit).map_or(now.at, |it| it.1);
            self.outages.roles.insert(now.role, since);
            if since > self.seen.at + GAP_MIN {
                self.outages.unseen.insert(now.role, self.seen.at);
            }
        }
    }

    /// Restarts the outage of each guest that is pending on a member. Polls cannot tell a guest
    /// that starts from one that migrates live, as when its node restarts.
    fn discount_pending_guests(&mut self) {
        let (binding, last) = (self.binding, &self.seen.last);
        for (role, since) in self
            .outages
            .roles
            .iter_mut()
            .filter(|it| binding.is_guest(*it.0))
        {
            let is_on_member = |it: &Held| {
                binding
                    .node(&it.by)
                    .is_some_and(|it| binding.view(last).contains(it))
            };
            if binding
                .group(last, *role)
                .is_some_and(|it| it.state.is_pending() && is_on_member(it))
            {
                *since = self.now;
            }
        }
    }

    /// Ends the run if a role is down that may have been so for longer than the limit.
    fn check_unseen_outages(&mut self) {
        let (limit, mut all) = (self.terms.outage_max, self.outages.unseen.iter());
        if let Some((role, _)) = all.find(|it| self.seen.at > *it.1 + limit) {
            let (name, limit) = (self.binding.role_name(*role), lab_file::span_text(limit));
            let why = format!("{name} is down, and has not been seen online for {limit}");
            self.raise(Mismatch::Unknown(why), true);
        }
    }

    /// Fails the run if an outage is known to have reached the limit.
    pub(super) fn check_outages(&mut self) {
        if !self.has_outage() || self.outages.is_exceeded {
            return;
        }
        self.discount_pending_guests();
        self.check_unseen_outages();
        let (limit, now, outages) = (self.terms.outage_max, self.now, &self.outages);
        // A client that is silent while the polls are says nothing about its server.
        let is_cut_off = self.sight().is_err() || (!self.has_contact() && !self.planned.has_fault);
        let silent = self.clients.silent().next().map(|it| it.0.clone());
        let is_timed = self.terms.times_clients && self.undoing.is_none();
        if let Some(name) = silent.filter(|_| is_cut_off && is_timed) {
            let why = format!(
                "workload {name} cannot be timed, because this machine has lost \
                 contact with the cluster"
            );
            return self.raise(Mismatch::Unknown(why), true);
        }
        let mut own = outages
            .roles
            .iter()
            .filter(|it| !self.planned.foreign.contains(it.0));
        let role = own
            .find(|it| self.seen.at > *it.1 + limit)
            .map(|(role, _)| {
                (
                    format!("{} was down", self.binding.role_name(*role)),
                    BTreeSet::new(),
                )
            });
        let client = self
            .clients
            .silent()
            .find(|it| {
                it.1.silent_since
                    .is_some_and(|it| now > it.max(self.seen.blind_at) + limit)
            })
            .map(|(name, it)| (format!("workload {name} had no answer"), it.roles.clone()));
        let Some((what, roles)) = role.or(client) else {
            return;
        };
        roles
            .into_iter()
            .for_each(|it| self.note_failure_at_owner(it));
        self.outages.is_exceeded = true;
        let limit = lab_file::span_text(limit);
        self.raise(
            Mismatch::False(format!(
                "{what} for more than {limit}, the longest outage that was agreed to"
            )),
            true,
        );
    }

    /// Returns whether a client waits for a database that is online, and may still be recovering.
    /// Moving that back would begin its recovery anew. A role that is down does not wait for it.
    pub(super) fn is_recovering(&self) -> bool {
        let is_recovering = |role| {
            let mut resources = self.binding.plan.model.of_group(role);
            // The last report may be of a node that has been lost since.
            let is_recent = |it: &RoleState| {
                it.is_up
                    && self.now < it.at + RECOVERY_MAX
                    && it.owner.is_some_and(|it| self.answers(it))
            };
            resources.any(|it| matches!(it.1.kind().runner(), Runner::SqlServer { .. }))
                && self.seen.roles.get(&role).is_some_and(is_recent)
        };
        self.outages.roles.is_empty() && self.clients.unanswered().any(is_recovering)
    }
}
