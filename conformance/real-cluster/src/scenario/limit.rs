//! Fails a run in which a role or client is down for longer than the user has agreed to.

use std::collections::BTreeMap;
use std::time::Duration;

use base::restype::Runner;
use base::{GroupId, NodeSet, Timestamp};
use lab_session::claims::Mismatch;

use super::clients::Client;
use super::{Job, RealTarget, RoleState};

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
            let since = match self.outages.lost {
                // The outage began with the fault, however late the polls show it.
                Some((nodes, lost_at))
                    if was.at < lost_at && was.owner.is_some_and(|owner| nodes.contains(owner)) =>
                {
                    lost_at
                }
                _ => now.at,
            };
            self.outages.roles.insert(now.role, since);
            if since > self.seen.at + GAP_MIN {
                self.outages.unseen.insert(now.role, self.seen.at);
            }
        }
    }

    /// Restarts the outage of each guest that is pending on a member. Polls cannot tell a guest
    /// that starts from one that migrates live, as when its node restarts.
    fn discount_pending_guests(&mut self) {
        let binding = self.binding;
        let look = &self.seen.last;
        for (role, since) in &mut self.outages.roles {
            if binding.is_guest(*role)
                && let Some(group) = binding.group(look, *role)
                && group.state.is_pending()
                && let Some(owner) = binding.node(&group.by)
                && binding.view(look).contains(owner)
            {
                *since = self.now;
            }
        }
    }

    /// Ends the run if a role is down that may have been so for longer than the limit.
    fn check_unseen_outages(&mut self) {
        let limit = self.terms.outage_max;
        let mut unseen = self.outages.unseen.iter();
        if let Some((role, _)) = unseen.find(|(_, seen_at)| self.seen.at > **seen_at + limit) {
            let name = self.binding.role_name(*role);
            let limit = lab_file::span_text(limit);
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
        if let Some(name) = self.untimed_client() {
            let why = format!(
                "workload {name} cannot be timed, because this machine has lost \
                 contact with the cluster"
            );
            self.raise(Mismatch::Unknown(why), true);
        } else if let Some(role) = self.overdue_role() {
            self.exceed(&format!("{} was down", self.binding.role_name(role)));
        } else if let Some((name, client)) = self.overdue_client() {
            let what = format!("workload {name} had no answer");
            for role in client.roles.clone() {
                self.note_failure_at_owner(role);
            }
            self.exceed(&what);
        }
    }

    /// Returns a client that is silent while the polls are, which says nothing about its server.
    fn untimed_client(&self) -> Option<&String> {
        let (name, _) = self.clients.silent().next()?;
        let is_cut_off = self.sight().is_err() || (!self.has_contact() && !self.planned.has_fault);
        let is_timed = self.terms.times_clients && self.undoing.is_none();
        (is_cut_off && is_timed).then_some(name)
    }

    fn overdue_role(&self) -> Option<GroupId> {
        // The role may have come back since the last report, so that counts, and not the present.
        self.outages
            .roles
            .iter()
            .filter(|(role, _)| !self.planned.foreign.contains(role))
            .find(|(_, since)| self.seen.at > **since + self.terms.outage_max)
            .map(|(role, _)| *role)
    }

    fn overdue_client(&self) -> Option<(&String, &Client)> {
        self.clients.silent().find(|(_, client)| {
            // Silence while this machine was cut off is not the cluster's fault.
            let since = client
                .silent_since
                .map(|since| since.max(self.seen.blind_at));
            since.is_some_and(|since| self.now > since + self.terms.outage_max)
        })
    }

    fn exceed(&mut self, what: &str) {
        self.outages.is_exceeded = true;
        let limit = lab_file::span_text(self.terms.outage_max);
        let why = format!("{what} for more than {limit}, the longest outage that was agreed to");
        self.raise(Mismatch::False(why), true);
    }

    /// Returns whether a client waits for a database that is online, and may still be recovering.
    /// Moving that back would begin its recovery anew. A role that is down does not wait for it.
    pub(super) fn is_recovering(&self) -> bool {
        self.outages.roles.is_empty()
            && self
                .clients
                .unanswered()
                .any(|role| self.has_new_database(role))
    }

    fn has_new_database(&self, role: GroupId) -> bool {
        let mut resources = self.binding.plan.model.of_group(role);
        resources.any(|(_, resource)| matches!(resource.kind().runner(), Runner::SqlServer { .. }))
            && self.seen.roles.get(&role).is_some_and(|state| {
                // The last report may be of a node that has been lost since.
                let is_current = state.owner.is_some_and(|owner| self.answers(owner));
                state.is_up && is_current && self.now < state.at + RECOVERY_MAX
            })
    }
}
