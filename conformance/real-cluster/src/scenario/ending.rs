//! Keeps the *ledger*, the list of what a rollback has to undo, to a failover test's own changes,
//! and sums the run up. The *supervisor* is the part of the test that watches the cluster
//! throughout, and ends the run at anything that no step explains.

use std::collections::BTreeSet;
use std::time::Duration;

use base::{GroupId, NodeId, Timestamp};
use lab_session::claims::Mismatch;

use super::target::NodeEvent;
use super::{RealTarget, RoleState, RollbackStep};
use crate::error::Error;
use crate::look::{Hindrance, Look};
use crate::operation::{NodeAction, RemoteOperation};
use crate::roles::Placement;
use crate::services::Services;
use crate::states::{NodeStatus, State};
use crate::undo::in_order;

/// What a run has shown, and how it has left the cluster.
#[derive(Debug)]
pub struct Trace {
    /// The first state of each role and all changes, in order.
    pub states: Vec<RoleState>,
    /// The errors and warnings of the nodes, and what hinders Pacemaker.
    pub errors: Vec<(Timestamp, String)>,
    /// The roles that have not worked on a node, each with that node.
    pub failed_on: Vec<(GroupId, NodeId)>,
    /// The supervisor's first failure, or else its first doubt, with its time.
    pub alarm: Option<(Timestamp, Mismatch)>,
    /// The failures that it has found after that one.
    pub later_failures: Vec<String>,
    /// Whether it has ended the plan.
    pub was_stopped: bool,
    /// When the rollback began.
    pub rollback_at: Timestamp,
    /// The commands of the rollback.
    pub rollback: Vec<RollbackStep>,
    /// The state of the services at the end.
    pub services: Services,
    /// When somebody else changed the cluster, unless a failure has been found too.
    pub disturbed_at: Option<Timestamp>,
    /// Why else the run cannot pass, such as an incomplete rollback.
    pub doubts: Vec<String>,
    /// What does not change the verdict, but has to be mentioned.
    pub warnings: Vec<String>,
    /// More of that, each with its time.
    pub notes: Vec<(Timestamp, String)>,
    /// The nodes and roles before the run, each in a clause.
    pub before: Vec<String>,
    /// The same after the rollback; empty if the cluster did not answer.
    pub after: Vec<String>,
    /// Those of `after` that differ.
    pub not_restored: Vec<String>,
    /// The time from the start of the run to the end of the rollback.
    pub took: Duration,
}

impl RealTarget<'_> {
    /// Enters into the ledger that these roles have to be restored, whatever becomes of them.
    pub(super) fn owe_restoration(&mut self, roles: &BTreeSet<GroupId>) -> Result<(), Error> {
        let mut entries = self.binding.restoration(roles, &self.translator.started);
        if !self.planned.has_listed_services {
            entries.push(RemoteOperation::Found(self.binding.services()));
        }
        self.guarded.owe(&entries)?;
        self.planned.has_listed_services = true;
        Ok(())
    }

    /// Enters into the ledger how the steps have left these roles, and cancels the entries of the
    /// nodes that are back. Later changes are then known to be somebody else's.
    pub(super) fn note_calm_in_ledger(&mut self, roles: &BTreeSet<GroupId>) -> Result<(), Error> {
        let binding = self.binding;
        let look = &self.seen.last;
        let mut entries = Vec::new();
        for role in roles.iter().filter(|it| binding.is_service(**it)) {
            let now = binding.group(look, *role);
            match now == binding.group(&binding.found, *role) {
                true => self.planned.displaced.remove(role),
                false => self.planned.displaced.insert(*role),
            };
            entries.extend(now.map(|it| RemoteOperation::Left(Placement::of(it))));
        }
        let is_over = |it: &RemoteOperation| match it {
            RemoteOperation::Node(node, NodeAction::Unpause) => {
                look.state_of(&node.name) == NodeStatus::Up
            }
            RemoteOperation::Node(_, NodeAction::Start | NodeAction::PowerOn) => {
                self.planned.leaving.is_empty()
            }
            _ => false,
        };
        let over = in_order(self.guarded.owed()?).into_iter().filter(is_over);
        entries.extend(over.map(|it| RemoteOperation::Done(Box::new(it))));
        self.guarded.owe(&entries)
    }

    /// Unlocks the cluster after the rollback, and sums the run up.
    #[must_use]
    pub fn finish(mut self) -> Trace {
        let services = self.services();
        let binding = self.binding;
        let look = self.polls.cluster().filter(|_| self.has_contact());
        let damage = match look {
            Some(look) => self.damage(look).or_else(|| self.unheard_node()),
            None => Some("the cluster could not be read after the rollback".to_owned()),
        };
        let before = self.describe(&binding.found);
        let after = look.map(|it| self.describe(it)).unwrap_or_default();
        binding
            .plan
            .all()
            .iter()
            .for_each(|it| self.note_lost_contact(it));
        let hindrances = self
            .polls
            .cluster()
            .into_iter()
            .flat_map(|it| &it.hindrances);
        let new = hindrances.filter(|it| it.is_defect && !binding.found.hindrances.contains(it));
        let defects = Vec::from_iter(new.map(|it| format!("at the end, {}", it.text)));
        self.route_commands();
        let errors = self.errors();
        let has_failed = self.has_found_failure();
        let undoing = self.undoing.unwrap_or_default();
        let rollback = undoing.result.unwrap_or_default();
        let cluster = &mut self.guarded.cluster;
        let is_complete = rollback.incomplete.is_none();
        let booted = is_complete.then(|| self.jobs.faults.after_rollback(cluster));
        cluster.unlock();
        let unbooted = booted.and_then(Result::err).map(String::from);
        let doubts = rollback.incomplete.into_iter().chain(rollback.not_restored);
        let differences = after.iter().filter(|it| !before.contains(it));
        Trace {
            errors,
            disturbed_at: self.planned.disturbed_at.filter(|_| !has_failed),
            doubts: doubts.chain(unbooted).chain(damage).collect(),
            not_restored: differences.cloned().collect(),
            before,
            after,
            took: cluster.clock.since(Timestamp::ZERO),
            notes: self.notes,
            warnings: [self.jobs.warnings, rollback.warnings, defects].concat(),
            states: self.seen.states,
            failed_on: self.progress.failed_on,
            later_failures: self.alarm.iter().flat_map(|it| it.later.clone()).collect(),
            alarm: self.alarm.map(|it| (it.at, it.why)),
            was_stopped: undoing.was_stopped,
            rollback_at: undoing.began,
            rollback: undoing.steps,
            services,
        }
    }

    /// Describes a node or service that has failed by the end of the rollback, although a fault
    /// of the plan explains that. Any other failure has raised an alarm.
    fn damage(&self, look: &Look) -> Option<String> {
        let binding = self.binding;
        let node = look.nodes.iter().find(|it| !it.is_member());
        let services = binding.roles.keys().filter(|it| binding.was_serving(**it));
        let mut services = services.filter_map(|it| binding.group(look, *it));
        let role = services.find(|it| it.state == State::Failed);
        let (name, state) = node
            .map(|it| (&it.name, it.state.to_string()))
            .or(role.map(|it| (&it.name, it.state.to_string())))?;
        self.alarm
            .is_none()
            .then(|| format!("{name} is {state} after the rollback"))
    }

    /// Describes a node that has not answered since the rollback. Only its own events show a
    /// failure that was repaired between two polls.
    pub(super) fn unheard_node(&self) -> Option<String> {
        let since = self.undoing.as_ref()?.answers_from;
        let is_unheard = |it: &NodeId| self.planned.heard_at.get(it).is_none_or(|it| *it < since);
        let node = self.binding.plan.all().iter().find(is_unheard)?;
        let alias = self.binding.alias(node);
        self.alarm
            .is_none()
            .then(|| format!("{alias} has not answered since the rollback"))
    }

    /// Describes the nodes and services of a report.
    fn describe(&self, look: &Look) -> Vec<String> {
        let binding = self.binding;
        let nodes = look
            .nodes
            .iter()
            .map(|it| format!("node {} is {}", it.name, it.state));
        let roles = binding.roles.keys().filter(|it| binding.is_service(**it));
        let roles = roles.filter_map(|it| binding.group(look, *it));
        let roles = roles.map(|it| format!("{} is {}", it.name, it.whereabouts()));
        nodes.chain(roles).collect()
    }

    fn errors(&self) -> Vec<(Timestamp, String)> {
        let logged = self
            .events
            .iter()
            .filter(|it| !it.logged.text.is_empty())
            .map(|NodeEvent { at, node, logged }| {
                let node = self.binding.plan.names.of_node(*node);
                (
                    *at,
                    format!("{node} logged event {}: {}", logged.id, logged.text),
                )
            });
        let listed = self.planned.known_failures.iter();
        logged
            .chain(listed.filter_map(|(it, at)| Some(((*at)?, it.text.clone()))))
            .chain(self.hindrances().map(|it| (self.now, it.text.clone())))
            .collect()
    }

    /// Returns what keeps Pacemaker from placing the roles of the plan. If a role has not worked on
    /// a node, only what applies to that node counts.
    fn hindrances(&self) -> impl Iterator<Item = &Hindrance> {
        let binding = self.binding;
        let failed_on = &self.progress.failed_on;
        let all = self
            .polls
            .cluster()
            .into_iter()
            .flat_map(|it| &it.hindrances);
        all.chain(&binding.survey.setup.ties).filter(move |it| {
            let role = binding.role_named(binding.found.role_of(&it.resource));
            let is_about = |own: GroupId| it.resource.is_empty() || role == Some(own);
            let is_there = |(_, node): &(GroupId, NodeId)| {
                it.node.is_empty() || binding.node(&it.node) == Some(*node)
            };
            self.terms.allowed.iter().copied().any(is_about)
                && (failed_on.is_empty() || failed_on.iter().any(is_there))
        })
    }
}
