//! Finds what happens to a cluster although no step has asked for it.
//!
//! A step *explains* the changes of its roles from its start until the cluster is calm again, and a
//! fault explains their failures too. Any other failure of a healthy role or node fails the test.
//! Any other change is somebody else's work, which ends the test without a verdict.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use base::restype::ResourceKind;
use base::{GroupId, NodeId, NodeSet, Timestamp};
use file::model::Failback;
use play::claims::Mismatch;

use super::effects::Effect;
use super::{Job, RealTarget, RoleState};
use crate::look::{Failure, Held, Logged, Look};

/// The event that a node logs for each failure of a resource.
const RESOURCE_FAILED: u16 = 1069;
/// How long a cluster must be quiet after a fault, until nothing more is put down to it.
const AFTERMATH: Duration = Duration::from_secs(10);
/// How long a role that the cluster moves by itself may be offline on its way.
const TRANSIT_MAX: Duration = Duration::from_secs(20);

/// What the steps so far explain.
#[derive(Debug, Default)]
pub(super) struct Planned {
    /// Whether the cluster has yet to become calm after a step, and whether that was a fault.
    is_open: bool,
    pub(super) has_fault: bool,
    /// The earliest time at which the cluster counts as calm.
    held_until: Timestamp,
    /// The time up to which each role may change, and up to which it may fail.
    changes: BTreeMap<GroupId, Timestamp>,
    failures: BTreeMap<GroupId, Timestamp>,
    /// The nodes that may be no members, and those of them that are known to be none.
    pub(super) leaving: NodeSet,
    pub(super) gone: NodeSet,
    pub(super) paused: NodeSet,
    /// Whether a node may have returned, after which a cluster moves roles by itself.
    has_returned: bool,
    /// The roles that it has so moved since it was last calm.
    drifted: BTreeSet<GroupId>,
    /// The last state of each service while the cluster had quorum.
    with_quorum: BTreeMap<GroupId, RoleState>,
    /// The roles that somebody else has changed.
    pub(super) foreign: BTreeSet<GroupId>,
    /// The roles that a step has left on another node or in another state than it found.
    pub(super) displaced: BTreeSet<GroupId>,
    /// When the last answered poll of each node began; its next events are from after that.
    heard_at: BTreeMap<NodeId, Timestamp>,
    /// Pacemaker's failed operations, each with the time at which it was first seen in this run.
    pub(super) known_failures: BTreeMap<Failure, Option<Timestamp>>,
}

impl Planned {
    pub(super) fn after(look: &Look) -> Self {
        Self {
            known_failures: look.failures.iter().map(|it| (it.clone(), None)).collect(),
            ..Self::default()
        }
    }

    /// Learns that a fault was verified by other means than the polls.
    pub(super) fn note_verified(&mut self, effect: &Effect) {
        if let Effect::Gone { nodes, .. } = effect {
            self.gone = self.gone.union(*nodes);
        }
    }

    /// Learns that the polls show an effect.
    pub(super) fn note_shown(&mut self, effect: &Effect) {
        self.note_verified(effect);
        if let Effect::Back(nodes) = effect {
            (self.gone, self.is_open, self.has_returned) =
                (self.gone.difference(*nodes), true, true);
        }
    }

    fn explain(&mut self, changes: &BTreeSet<GroupId>, failures: &BTreeSet<GroupId>) {
        self.is_open = true;
        self.changes
            .extend(changes.iter().map(|it| (*it, Timestamp::NEVER)));
        self.failures
            .extend(failures.iter().map(|it| (*it, Timestamp::NEVER)));
    }
}

impl RealTarget<'_> {
    pub(super) fn is_up(&self, role: GroupId) -> bool {
        self.seen.roles.get(&role).is_some_and(|it| it.is_up)
    }

    /// Notes what a job explains, and enters the roles that it may change into the ledger.
    pub(super) fn plan_for(
        &mut self,
        job: &Job,
        predicted: &BTreeSet<GroupId>,
    ) -> Result<(), String> {
        let (binding, own) = (self.binding, &job.roles | predicted);
        // The simulator does not predict Pacemaker, nor exactly which roles return to a node.
        let may_follow = |role: &GroupId| {
            !binding.is_windows()
                || (job.gives_back() && !job.is_confined() && self.planned.displaced.contains(role))
        };
        let mut roles = own.clone();
        roles.extend(self.terms.allowed.iter().copied().filter(may_follow));
        self.owe_restoration(&roles)?;
        let planned = &mut self.planned;
        let may_fail = job.is_fault() || (job.is_manual() && !job.is_repair);
        planned.explain(&roles, &own.into_iter().filter(|_| may_fail).collect());
        planned.has_fault |= job.is_fault();
        let restarts = matches!(job.effects[..], [Effect::Gone { returns: true, .. }]);
        planned.has_returned |= restarts || (job.gives_back() && !job.is_confined());
        for effect in &job.effects {
            match effect {
                Effect::Gone { nodes, .. } | Effect::Split(nodes) | Effect::Unplugged(nodes, _) => {
                    planned.leaving = planned.leaving.union(*nodes);
                }
                Effect::Paused(nodes, true) => planned.paused = planned.paused.union(*nodes),
                _ => {}
            }
        }
        if job.is_fault() && job.effects.is_empty() {
            planned.leaving = binding.plan.all();
        }
        Ok(())
    }

    /// Notes that a command of the user's may do anything to the cluster for some time.
    pub(super) fn plan_for_command(&mut self, time: Duration) {
        if let Err(why) = self.owe_restoration(&self.planned.displaced.clone()) {
            self.raise(Mismatch::Unknown(why), true);
        }
        let (roles, nodes) = (
            self.binding.roles.keys().copied().collect(),
            self.binding.plan.all(),
        );
        let planned = &mut self.planned;
        planned.explain(&roles, &roles);
        (planned.leaving, planned.paused) = (nodes, nodes);
        planned.held_until = planned.held_until.max(self.now + time);
    }

    /// Ends the explanations of the steps so far, if the cluster has finished reacting to them.
    pub(super) fn close_if_calm(&mut self) {
        if !self.planned.is_open || !self.is_calm() {
            return;
        }
        let (binding, look, planned) = (self.binding, &self.seen.last, &mut self.planned);
        let is_paused = |it: &NodeId| {
            binding
                .members
                .get(it)
                .is_some_and(|it| look.state_of(&it.name) != "Up")
        };
        planned.paused = planned.paused.iter().filter(is_paused).collect();
        planned.leaving = planned.leaving.difference(binding.view(look));
        planned.gone = planned.gone.intersection(planned.leaving);
        let open = planned
            .changes
            .iter()
            .filter(|it| *it.1 == Timestamp::NEVER);
        let mut roles = std::mem::take(&mut planned.drifted);
        // Only the return of a node makes a move of the cluster's own a consequence of the test.
        roles.retain(|it| planned.has_returned && planned.changes.contains_key(it));
        roles.extend(open.map(|it| *it.0));
        for until in planned
            .changes
            .values_mut()
            .chain(planned.failures.values_mut())
        {
            *until = self.seen.at.min(*until);
        }
        (planned.is_open, planned.has_fault) = (false, false);
        self.outages.forget_faults();
        if let Err(why) = self.note_calm_in_ledger(&roles) {
            self.raise(Mismatch::Unknown(why), true);
        }
    }

    fn is_calm(&self) -> bool {
        let (progress, planned) = (&self.progress, &self.planned);
        let mut awaited = progress.awaited.iter().filter(|it| self.now < it.until);
        // The cluster has yet to notice the loss of a member that does not answer.
        let doomed = planned
            .leaving
            .intersection(self.binding.view(&self.seen.last));
        progress.underway.is_empty()
            && self.alarm.is_none()
            && self.now >= planned.held_until
            && self.seen.last.quorate
            && awaited.all(|it| matches!(it.effect, Some(Effect::Back(_))))
            && (!planned.has_fault || self.seen.at >= self.seen.changed_at + AFTERMATH)
            && doomed.iter().all(|it| self.answers(it))
            && !self.translator.has_latent_fault()
            && self.is_at_rest()
    }

    /// Checks the nodes and resources of a report that differs from the last one.
    pub(super) fn check_objects(&mut self, look: &Look) {
        let binding = self.binding;
        for (node, member) in binding.members.iter().filter(|_| look.quorate) {
            let (name, state) = (&member.name, look.state_of(&member.name));
            match state {
                "Up" => {}
                "Paused"
                    if self
                        .planned
                        .paused
                        .union(self.planned.leaving)
                        .contains(*node) => {}
                "Paused" => self.raise(
                    Mismatch::Unknown(format!("somebody else has paused {name}")),
                    false,
                ),
                _ if self.planned.leaving.contains(*node) => {}
                _ => self.fail_cluster(format!("{name} is {state}, which no step has caused")),
            }
        }
        if !look.quorate && self.planned.leaving.is_empty() && !self.planned.has_fault {
            self.fail_cluster(
                "the cluster has lost its quorum, which no step has caused".to_owned(),
            );
        }
        let is_new = |it: &&Held| it.state == "Failed" && !self.seen.last.resources.contains(it);
        for resource in Vec::from_iter(look.resources.iter().filter(is_new)) {
            let node = look.group(&resource.by).and_then(|it| binding.node(&it.by));
            self.check_failure(resource, node, self.seen.at, "");
        }
    }

    /// Fails the test at once, because a survivor that it has paused may be needed.
    fn fail_cluster(&mut self, what: String) {
        self.raise(Mismatch::False(what), true);
    }

    /// Checks the events that a node has logged since its last report.
    pub(super) fn check_events(&mut self, node: NodeId, events: &[Logged]) {
        let (binding, alias) = (self.binding, self.binding.alias(node));
        let Some(report) = self.polls.reports.get(alias).filter(|it| it.look.is_ok()) else {
            return;
        };
        let since = self
            .planned
            .heard_at
            .insert(node, report.began)
            .unwrap_or_default();
        for event in events.iter().filter(|it| it.id == RESOURCE_FAILED) {
            if let Some(resource) = named_in(&event.text, &binding.found.resources) {
                self.check_failure(resource, Some(node), since, &event.text);
            }
        }
    }

    /// Checks the failed operations that Pacemaker lists, and the roles that stay on their way.
    pub(super) fn check_failures(&mut self) {
        let (binding, known) = (self.binding, &self.planned.known_failures);
        let listed = self.polls.cluster().into_iter().flat_map(|it| &it.failures);
        for it in Vec::from_iter(listed.filter(|it| !known.contains_key(it)).cloned()) {
            if let Some(resource) = binding
                .found
                .resources
                .iter()
                .find(|own| own.name == it.resource)
            {
                self.check_failure(resource, binding.node(&it.node), self.seen.at, &it.text);
            }
            self.planned.known_failures.insert(it, Some(self.now));
        }
        let is_stopped = |role: &GroupId| {
            self.seen.at > self.seen.changed_at + TRANSIT_MAX
                && binding
                    .group(&self.seen.last, *role)
                    .is_some_and(|it| it.state == "Offline")
        };
        for role in Vec::from_iter(self.planned.drifted.iter().copied().filter(is_stopped)) {
            self.blame_others(role);
        }
    }

    /// Fails the test for a failure of a resource after `since`, unless a fault explains it.
    fn check_failure(
        &mut self,
        resource: &Held,
        node: Option<NodeId>,
        since: Timestamp,
        reason: &str,
    ) {
        let binding = self.binding;
        let Some(role) = binding.role_named(&resource.by) else {
            return;
        };
        let is_it = |it: &&Held| (&it.name, &it.by) == (&resource.name, &resource.by);
        let was_online = binding
            .found
            .resources
            .iter()
            .find(is_it)
            .is_some_and(|it| it.state == "Online");
        let is_out = |node| {
            self.planned.gone.contains(node)
                || (self.planned.leaving.contains(node)
                    && !binding.view(&self.seen.last).contains(node))
        };
        if !was_online
            || !binding.was_serving(role)
            || self
                .planned
                .failures
                .get(&role)
                .is_some_and(|until| *until >= since)
            || node.is_some_and(is_out)
            || (self.is_spare_address(role, &resource.name) && self.is_explained(role, since))
        {
            return;
        }
        self.planned.foreign.remove(&role);
        self.progress.failed_on.extend(node.map(|it| (role, it)));
        let place = node
            .map(|it| format!(" on {}", binding.plan.names.of_node(it)))
            .unwrap_or_default();
        let reason = if reason.is_empty() {
            String::new()
        } else {
            format!(": {reason}")
        };
        let what = format!(
            "{} of {} has failed{place}, which no step has asked for{reason}",
            resource.name, resource.by
        );
        self.raise(Mismatch::False(what), false);
    }

    /// Returns whether a resource is one of several addresses of a role. It may fail in a move to
    /// another subnet, where a different one is used.
    fn is_spare_address(&self, role: GroupId, name: &str) -> bool {
        let resources = self.binding.plan.model.of_group(role);
        let addresses =
            Vec::from_iter(resources.filter(|it| it.1.kind() == ResourceKind::IpAddress));
        let is_it = |id| self.binding.resources.get(id).is_some_and(|it| it == name);
        addresses.len() > 1 && addresses.iter().any(|it| is_it(&it.0))
    }

    fn is_explained(&self, role: GroupId, since: Timestamp) -> bool {
        self.planned
            .changes
            .get(&role)
            .is_some_and(|until| *until > since)
    }

    /// Checks the new state of a role. For a moment of a regroup no node may report quorum although
    /// the roles run, so only the states under quorum are compared.
    pub(super) fn check_change(&mut self, now: RoleState) {
        let (binding, role) = (self.binding, now.role);
        let was = self
            .seen
            .last
            .quorate
            .then(|| self.planned.with_quorum.insert(role, now))
            .flatten();
        let Some(was) = was.filter(|it| (it.owner, it.is_up) != (now.owner, now.is_up)) else {
            return;
        };
        let has_failure = matches!(&self.alarm, Some(it) if matches!(it.why, Mismatch::False(_)));
        if !binding.was_serving(role) || self.is_explained(role, self.seen.at) || has_failure {
            return;
        }
        if self.moves_by_itself(role) {
            self.planned.drifted.insert(role);
            self.planned.is_open = true;
        } else if self.planned.has_fault && was.is_up {
            let name = binding.role_name(role);
            self.raise(
                Mismatch::False(format!(
                    "{name} was interrupted, which the rehearsal had not predicted"
                )),
                false,
            );
        } else {
            self.blame_others(role);
        }
    }

    /// Returns whether failback or load balancing may move a role now.
    fn moves_by_itself(&self, role: GroupId) -> bool {
        let binding = self.binding;
        let fails_back = binding
            .lab
            .group(&binding.plan.names.of_group(role))
            .is_some_and(|it| it.failback != Failback::Never);
        let may_return =
            fails_back || (!binding.is_windows() && self.terms.allowed.contains(&role));
        binding.is_guest(role) || (may_return && self.planned.has_returned)
    }

    fn blame_others(&mut self, role: GroupId) {
        self.planned.foreign.insert(role);
        let name = self.binding.role_name(role);
        self.raise(
            Mismatch::Unknown(format!(
                "{name} was moved, stopped or restarted, but not by a step that names it"
            )),
            false,
        );
    }
}

/// Returns the resource that the text of an event names together with its role, in any language.
/// The first in quotes wins, since its type follows; or else the longest, since one name may be
/// part of another.
fn named_in<'r>(text: &str, resources: &'r [Held]) -> Option<&'r Held> {
    let is_in_word = |it: char| it.is_alphanumeric() || "-_".contains(it);
    let mentions = |name: &str| {
        text.match_indices(name).any(|(at, _)| {
            !text[..at].ends_with(is_in_word) && !text[at + name.len()..].starts_with(is_in_word)
        })
    };
    let named = resources
        .iter()
        .filter(|it| mentions(&it.name) && mentions(&it.by));
    let quoted_at = |it: &Held| text.find(&format!("'{}'", it.name)).map(Reverse);
    named.max_by_key(|it| (quoted_at(it), it.name.len() + it.by.len()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_event_names_the_resource_whose_whole_name_and_role_it_has() {
        let held = |(name, by): (&str, &str)| Held {
            name: name.to_owned(),
            by: by.to_owned(),
            state: String::new(),
        };
        let all = [
            ("Disk 1", "db"),
            ("Disk 12", "db"),
            ("File Server", "db"),
            ("FS", "db"),
            ("x", "db-2"),
        ]
        .map(held);
        let named = |text| named_in(text, &all).map(|it| it.name.as_str());
        assert_eq!(
            named("Cluster resource 'Disk 12' in clustered role 'db' failed."),
            Some("Disk 12")
        );
        assert_eq!(
            named("Cluster resource 'FS' of type 'File Server' in clustered role 'db' failed."),
            Some("FS")
        );
        assert_eq!(
            named("La ressource « Disk 1 » du rôle « db » a échoué."),
            Some("Disk 1")
        );
        assert_eq!(
            named("Cluster resource 'FS' in clustered role 'db-2' failed."),
            None
        );
    }
}
