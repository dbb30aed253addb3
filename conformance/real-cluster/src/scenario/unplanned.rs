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
use lab_file::model::Failback;
use lab_session::claims::Mismatch;

use super::effects::Effect;
use super::{Binding, Job, RealTarget, RoleState};
use crate::error::Error;
use crate::look::{Failure, Held, Logged, Look};
use crate::operation::RemoteOperation;
use crate::roles::FailedOn;
use crate::states::{NodeStatus, State};

/// How long a cluster must be quiet after a fault, until nothing more is put down to it.
const AFTERMATH: Duration = Duration::from_secs(10);
/// The event that a node logs for each failure of a resource.
const RESOURCE_FAILED: u16 = 1069;
/// How long a role that the cluster moves by itself may be offline on its way.
const TRANSIT_MAX: Duration = Duration::from_secs(20);

/// The nodes that `exec` steps have run on, and the time up to which these may cause failures.
#[derive(Clone, Copy, Debug)]
struct Commanded {
    nodes: NodeSet,
    until: Timestamp,
}

/// What the steps so far explain. A limit is `Timestamp::NEVER` until the cluster is calm again.
#[derive(Debug, Default)]
pub(super) struct Planned {
    /// Whether the cluster has yet to become calm after a fault.
    pub(super) has_fault: bool,
    /// The earliest time at which the cluster counts as calm.
    held_until: Timestamp,
    /// The time up to which each role may change, and up to which it may fail.
    changes: BTreeMap<GroupId, Timestamp>,
    failures: BTreeMap<GroupId, Timestamp>,
    /// The time up to which any step explains changes, up to which one may silence any client, and
    /// up to which a fault explains the failure of what is no service of the lab.
    steps_until: Timestamp,
    clients_until: Timestamp,
    faults_until: Timestamp,
    commanded: Option<Commanded>,
    /// The nodes that may be no members, and those of them that are known to be none.
    pub(super) leaving: NodeSet,
    pub(super) gone: NodeSet,
    /// Those that have come back since, although the cluster may not be calm yet.
    returned: NodeSet,
    pub(super) paused: NodeSet,
    /// Whether a node may have returned, after which a cluster moves roles by itself.
    has_returned: bool,
    /// The roles that it has so moved since it was last calm.
    drifted: BTreeSet<GroupId>,
    /// The last state of each service while the cluster had quorum.
    with_quorum: BTreeMap<GroupId, RoleState>,
    /// Whether the ledger has the list of services.
    pub(super) has_listed_services: bool,
    /// The roles that somebody else has changed.
    pub(super) foreign: BTreeSet<GroupId>,
    /// When somebody else was first seen to have changed a role or node.
    pub(super) disturbed_at: Option<Timestamp>,
    /// The roles that a step has left on another node or in another state than it found.
    pub(super) displaced: BTreeSet<GroupId>,
    /// When the last answered poll of each node began; its next events are from after that.
    pub(super) heard_at: BTreeMap<NodeId, Timestamp>,
    /// Pacemaker's failed operations, each with the time at which it was first seen in this run.
    pub(super) known_failures: BTreeMap<Failure, Option<Timestamp>>,
    /// The fencings and maintenance modes that need no further mention.
    known_conditions: BTreeSet<String>,
}

impl Planned {
    /// Starts from the last report before the run, so that the first poll can show a change too.
    pub(super) fn after(look: &Look, binding: &Binding) -> Self {
        let state = |role: &GroupId| {
            let held = binding.group(look, *role)?;
            let state = RoleState {
                at: Timestamp::ZERO,
                role: *role,
                owner: binding.node(&held.by),
                is_up: binding.is_up(*role, held.state.of_group()),
            };
            Some((*role, state))
        };
        Self {
            paused: binding.paused(),
            with_quorum: binding.roles.keys().filter_map(state).collect(),
            known_failures: look.failures.iter().map(|it| (it.clone(), None)).collect(),
            known_conditions: conditions(look).map(|(what, _)| what.clone()).collect(),
            ..Self::default()
        }
    }

    /// Learns that a fault was verified by other means than the polls.
    pub(super) fn note_verified(&mut self, effect: &Effect) {
        if let Effect::Gone { nodes, .. } = effect {
            self.gone = self.gone.union(*nodes);
        }
    }

    pub(super) fn note_shown(&mut self, effect: &Effect) {
        self.note_verified(effect);
        if let Effect::Back(nodes) = effect {
            self.returned = self.returned.union(*nodes);
            (self.gone, self.has_returned) = (self.gone.difference(*nodes), true);
            self.open(true);
        }
    }

    /// Returns the nodes that a step may have taken away, and that have not come back.
    pub(super) fn absent(&self) -> NodeSet {
        self.leaving.difference(self.returned)
    }

    /// Returns whether the cluster has yet to become calm after a step.
    fn is_open(&self) -> bool {
        self.steps_until == Timestamp::NEVER
    }

    fn open(&mut self, concerns_all_clients: bool) {
        self.steps_until = Timestamp::NEVER;
        if concerns_all_clients {
            self.clients_until = Timestamp::NEVER;
        }
    }

    fn explain(&mut self, changes: &BTreeSet<GroupId>, failures: &BTreeSet<GroupId>) {
        self.open(false);
        self.changes
            .extend(changes.iter().map(|it| (*it, Timestamp::NEVER)));
        self.failures
            .extend(failures.iter().map(|it| (*it, Timestamp::NEVER)));
    }
}

/// Returns the fencings and maintenance modes of a report, and whether each is one of the latter.
fn conditions(look: &Look) -> impl Iterator<Item = (&String, bool)> {
    let modes = look.hindrances.iter().filter(|it| it.is_maintenance);
    let fencings = look.fencings.iter().map(|it| (it, false));
    fencings.chain(modes.map(|it| (&it.text, true)))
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
    ) -> Result<(), Error> {
        let binding = self.binding;
        let own = &job.roles | predicted;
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
        if may_fail {
            planned.faults_until = Timestamp::NEVER;
        }
        // A client may use a node, a volume or the core group besides its own role.
        let is_shared = roles.iter().any(|it| !binding.is_service(*it));
        planned.open(is_shared || may_fail || !job.is_confined());
        let restarts = matches!(job.effects[..], [Effect::Gone { returns: true, .. }]);
        planned.has_returned |= restarts || (job.gives_back() && !job.is_confined());
        for effect in &job.effects {
            match effect {
                Effect::Gone { nodes, .. } | Effect::Split(nodes) | Effect::Unplugged(nodes, _) => {
                    planned.leaving = planned.leaving.union(*nodes);
                    planned.returned = planned.returned.difference(*nodes);
                }
                Effect::Paused(nodes, true) => planned.paused = planned.paused.union(*nodes),
                _ => {}
            }
        }
        if job.is_fault() && job.effects.is_empty() {
            (planned.leaving, planned.returned) = (binding.plan.all(), NodeSet::EMPTY);
        }
        Ok(())
    }

    /// Notes that a command of the user's may change anything in the cluster for some time, and
    /// make resources fail on the nodes that it runs `on`.
    pub(super) fn plan_for_command(&mut self, on: NodeSet, time: Duration) {
        if let Err(why) = self.owe_restoration(&self.planned.displaced.clone()) {
            self.raise(Mismatch::Unknown(why.into()), true);
        }
        let roles = self.binding.roles.keys().copied().collect();
        let nodes = self.binding.plan.all();
        let planned = &mut self.planned;
        planned.explain(&roles, &BTreeSet::new());
        planned.open(true);
        let earlier = planned.commanded.filter(|it| it.until == Timestamp::NEVER);
        planned.commanded = Some(Commanded {
            nodes: earlier.map_or(on, |it| on.union(it.nodes)),
            until: Timestamp::NEVER,
        });
        (planned.leaving, planned.paused, planned.returned) = (nodes, nodes, NodeSet::EMPTY);
        planned.held_until = planned.held_until.max(self.now + time);
    }

    /// Notes that a rollback may change the roles that the user has allowed, up to its end.
    pub(super) fn plan_for_rollback(&mut self) {
        let roles = self.binding.roles.keys().copied();
        let is_ours =
            |it: &GroupId| self.terms.allowed.contains(it) || !self.binding.is_service(*it);
        self.planned
            .explain(&roles.filter(is_ours).collect(), &BTreeSet::new());
        self.planned.open(true);
        self.planned.has_returned = true;
    }

    /// Returns whether a step or somebody else's change may have silenced a client at some time.
    pub(super) fn explains_silence(
        &self,
        client: &str,
        roles: &BTreeSet<GroupId>,
        since: Timestamp,
    ) -> bool {
        // The roles of a command are only guessed from its words.
        let mut workloads = self.binding.lab.workloads.iter();
        let is_command = workloads.any(|it| it.name == client && it.commands.is_some());
        self.planned.disturbed_at.is_some()
            || self.planned.clients_until > since
            || (self.planned.steps_until > since && (is_command || roles.is_empty()))
            || roles.iter().any(|it| self.is_explained(*it, since))
    }

    /// Notes each new fencing, and ends the test at a new maintenance mode.
    pub(super) fn check_conditions(&mut self) {
        let all = self.polls.cluster().into_iter().flat_map(conditions);
        let new = all.filter(|(what, _)| self.planned.known_conditions.insert((*what).clone()));
        for (what, is_maintenance) in
            Vec::from_iter(new.map(|(what, is_maintenance)| (what.clone(), is_maintenance)))
        {
            // A command of the user's may begin it on purpose.
            let is_ours = self
                .planned
                .commanded
                .is_some_and(|it| it.until >= self.seen.at);
            if is_maintenance && !is_ours {
                self.note_disturbance(format!("{what}, which no step has asked for"));
            }
            self.note(self.now, what);
        }
    }

    /// Ends the explanations of the steps so far, if the cluster has finished reacting to them.
    pub(super) fn end_explanations_if_calm(&mut self) {
        if !self.planned.is_open() || self.undoing.is_some() || !self.is_calm() {
            return;
        }
        let binding = self.binding;
        let look = &self.seen.last;
        let planned = &mut self.planned;
        let is_paused = |it: &NodeId| {
            binding
                .members
                .get(it)
                .is_some_and(|it| look.state_of(&it.name) != NodeStatus::Up)
        };
        planned.paused = planned.paused.iter().filter(is_paused).collect();
        planned.leaving = planned.leaving.difference(binding.view(look));
        planned.gone = planned.gone.intersection(planned.leaving);
        let open = planned
            .changes
            .iter()
            .filter(|(_, until)| **until == Timestamp::NEVER);
        let mut roles = std::mem::take(&mut planned.drifted);
        // Only the return of a node makes a move of the cluster's own a consequence of the test.
        roles.retain(|it| planned.has_returned && planned.changes.contains_key(it));
        roles.extend(open.map(|(role, _)| *role));
        for until in planned
            .changes
            .values_mut()
            .chain(planned.failures.values_mut())
            .chain(planned.commanded.as_mut().map(|it| &mut it.until))
            .chain([
                &mut planned.steps_until,
                &mut planned.clients_until,
                &mut planned.faults_until,
            ])
        {
            *until = self.seen.at.min(*until);
        }
        planned.has_fault = false;
        self.outages.forget_faults();
        if let Err(why) = self.note_calm_in_ledger(&roles) {
            self.raise(Mismatch::Unknown(why.into()), true);
        }
    }

    fn is_calm(&self) -> bool {
        let progress = &self.progress;
        let planned = &self.planned;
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
            && self.clients.stale(self.seen.changed_at).is_none()
    }

    /// Checks the nodes and resources of a report that differs from the last one.
    pub(super) fn check_objects(&mut self, look: &Look) {
        let binding = self.binding;
        for (node, member) in binding.members.iter().filter(|_| look.quorate) {
            let name = &member.name;
            let state = look.state_of(&member.name);
            match state {
                NodeStatus::Up => {}
                NodeStatus::Paused
                    if self
                        .planned
                        .paused
                        .union(self.planned.leaving)
                        .contains(*node) => {}
                NodeStatus::Paused => {
                    self.note_disturbance(format!("somebody else has paused {name}"))
                }
                _ if self.planned.leaving.contains(*node) => {}
                _ => self.fail_cluster(format!("{name} is {state}, which no step has caused")),
            }
        }
        if !look.quorate && self.planned.leaving.is_empty() && !self.planned.has_fault {
            self.fail_cluster(
                "the cluster has lost its quorum, which no step has caused".to_owned(),
            );
        }
        // Pacemaker lists its failures with their nodes and reasons.
        let is_new = |it: &&Held| {
            binding.is_windows()
                && it.state == State::Failed
                && !self.seen.last.resources.contains(it)
        };
        for resource in Vec::from_iter(look.resources.iter().filter(is_new)) {
            let node = look.group(&resource.by).and_then(|it| binding.node(&it.by));
            self.check_failure(&resource.name, Some(&resource.by), node, self.seen.at, "");
        }
    }

    /// Fails the test at once, because a survivor that it has paused may be needed.
    fn fail_cluster(&mut self, what: String) {
        self.raise(Mismatch::False(what), true);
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
        let binding = self.binding;
        let role = now.role;
        let was = self
            .seen
            .last
            .quorate
            .then(|| self.planned.with_quorum.insert(role, now))
            .flatten();
        let Some(was) = was.filter(|it| (it.owner, it.is_up) != (now.owner, now.is_up)) else {
            return;
        };
        if !binding.was_serving(role)
            || self.is_explained(role, self.seen.at)
            || self.has_found_failure()
        {
            return;
        }
        if self.moves_by_itself(role) {
            self.planned.drifted.insert(role);
            self.planned.open(true);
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
        self.note_disturbance(format!(
            "{name} was moved, stopped or restarted, but not by a step that names it"
        ));
    }

    fn note_disturbance(&mut self, what: String) {
        self.planned.disturbed_at.get_or_insert(self.now);
        self.raise(Mismatch::Unknown(what), false);
    }

    /// Checks the events that a node has logged since its last report.
    pub(super) fn check_events(&mut self, node: NodeId, events: &[Logged]) {
        let binding = self.binding;
        let alias = self.binding.alias(node);
        let Some(report) = self.polls.reports.get(alias).filter(|it| it.look.is_ok()) else {
            return;
        };
        let since = self
            .planned
            .heard_at
            .insert(node, report.began)
            .unwrap_or_default();
        for event in events.iter().filter(|it| it.id == RESOURCE_FAILED) {
            let named = named_in(&event.text, &binding.found.resources);
            let resource = named.map_or("a resource", |it| &it.name);
            let group = named.map(|it| &it.by);
            self.check_failure(resource, group, Some(node), since, &event.text);
        }
    }

    /// Checks the failed operations that Pacemaker lists, and the roles that stay on their way.
    pub(super) fn check_failures(&mut self) {
        let binding = self.binding;
        let known = &self.planned.known_failures;
        let listed = self.polls.cluster().into_iter().flat_map(|it| &it.failures);
        for it in Vec::from_iter(listed.filter(|it| !known.contains_key(it)).cloned()) {
            let mut resources = binding.found.resources.iter();
            let group = resources
                .find(|own| own.name == it.resource)
                .map(|it| &it.by);
            self.check_failure(
                &it.resource,
                group,
                binding.node(&it.node),
                self.seen.at,
                &it.text,
            );
            self.planned.known_failures.insert(it, Some(self.now));
        }
        let is_stopped = |role: &GroupId| {
            self.undoing.is_none()
                && self.seen.at > self.seen.changed_at + TRANSIT_MAX
                && binding
                    .group(&self.seen.last, *role)
                    .is_some_and(|it| it.state == State::Offline)
        };
        for role in Vec::from_iter(self.planned.drifted.iter().copied().filter(is_stopped)) {
            self.blame_others(role);
        }
    }

    /// Notes that a role has not worked on its present node.
    pub(super) fn note_failure_at_owner(&mut self, role: GroupId) {
        if let Some(node) = self.seen.roles.get(&role).and_then(|it| it.owner) {
            self.progress.failed_on.push((role, node));
            self.enter_failure(&self.binding.role_name(role), node);
        }
    }

    /// Enters into the ledger that a role has not worked on a node.
    pub(super) fn enter_failure(&mut self, role: &str, node: NodeId) {
        let has_ended = self.undoing.as_ref().is_some_and(|it| it.result.is_some());
        let Some(node) = self.binding.members.get(&node).filter(|_| !has_ended) else {
            return;
        };
        let role = role.to_owned();
        let node = node.name.clone();
        let entry = RemoteOperation::Failed(FailedOn { role, node });
        if let Err(why) = self.guarded.owe(&[entry]) {
            self.raise(Mismatch::Unknown(why.into()), true);
        }
    }

    /// Fails the test for a failure of a resource after `since`, unless a fault explains it. The
    /// lab need not have the resource, which need not be in a `group`.
    fn check_failure(
        &mut self,
        resource: &str,
        group: Option<&String>,
        node: Option<NodeId>,
        since: Timestamp,
        reason: &str,
    ) {
        let binding = self.binding;
        let planned = &self.planned;
        let role = group.and_then(|it| binding.role_named(it));
        let service = role.filter(|it| binding.was_serving(*it));
        let is_asked_for = |it| {
            planned
                .failures
                .get(&it)
                .is_some_and(|until| *until >= since)
        };
        let is_spare = |it| self.is_spare_address(it, resource) && self.is_explained(it, since);
        if service.is_some_and(is_asked_for) || role.is_some_and(is_spare) {
            return;
        }
        let is_it = |it: &&Held| it.name == resource && Some(&it.by) == group;
        let found = binding.found.resources.iter().find(is_it);
        let is_out = |node| {
            planned.gone.contains(node)
                || (planned.leaving.contains(node) && !binding.view(&self.seen.last).contains(node))
        };
        let part = |before: &str, it: Option<&String>| it.map(|it| format!("{before}{it}"));
        let what = format!(
            "{resource}{} has failed{}",
            part(" of ", group.filter(|it| *it != resource)).unwrap_or_default(),
            part(
                " on ",
                node.map(|it| binding.plan.names.of_node(it)).as_ref()
            )
            .unwrap_or_default()
        );
        let reason = if reason.is_empty() {
            String::new()
        } else {
            format!(": {reason}")
        };
        let commanded = planned.commanded.filter(|it| it.until >= since);
        let excuse = if node.is_some_and(is_out)
            || (service.is_none() && planned.faults_until >= since)
        {
            "which counts as the effect of a fault"
        } else if found.is_some_and(|it| it.state != State::Online) {
            "and was not online before the test either"
        } else if commanded.is_some_and(|it| node.is_some_and(|node| it.nodes.contains(node))) {
            "which counts as the effect of `exec` on that node"
        } else if commanded.is_some() {
            let why = format!(
                "{what} after an `exec` step{reason}; if the command is meant to do that, make it \
                 the `by` of a fault"
            );
            return self.raise(Mismatch::Unknown(why), false);
        } else {
            self.planned.foreign.retain(|it| Some(*it) != role);
            self.progress.failed_on.extend(service.zip(node));
            if let Some((group, node)) = group.zip(node) {
                self.enter_failure(group, node);
            }
            let why = format!("{what}, which no step has asked for{reason}");
            return self.raise(Mismatch::False(why), false);
        };
        self.note(self.now, format!("{what}, {excuse}"));
    }

    /// Returns whether a resource is one of several addresses of a role. It may fail in a move to
    /// another subnet, where a different one is used.
    fn is_spare_address(&self, role: GroupId, name: &str) -> bool {
        let resources = self.binding.plan.model.of_group(role);
        let addresses = Vec::from_iter(
            resources.filter(|(_, resource)| resource.kind() == ResourceKind::IpAddress),
        );
        let is_it = |id| self.binding.resources.get(id).is_some_and(|it| it == name);
        addresses.len() > 1 && addresses.iter().any(|(id, _)| is_it(id))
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
            state: State::Online,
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
