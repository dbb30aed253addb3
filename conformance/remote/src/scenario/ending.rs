//! Keeps the ledger to the changes that are the test's own, and ends a run.

use std::collections::BTreeSet;
use std::time::Duration;

use base::{GroupId, NodeId, Timestamp};
use play::claims::Mismatch;

use super::sight::BLIND_MIN;
use super::target::TICK;
use super::{RealTarget, RoleState};
use crate::look::{Hindrance, Look};
use crate::operation::{RemoteOperation, Turn};
use crate::roles::Placement;
use crate::states::{NodeStatus, State};
use crate::undo::in_order;

/// How long the rollback waits for a command that is under way, unless a service needs it sooner.
const COMMAND_MAX: Duration = Duration::from_secs(60);

/// What a run has shown, and how it has left the cluster.
#[derive(Debug)]
pub struct Trace {
    /// The first state of each role and all changes, in order.
    pub states: Vec<RoleState>,
    /// The errors and warnings of the nodes, and what hinders Pacemaker.
    pub errors: Vec<(Timestamp, String)>,
    /// The roles that have not worked on a node, each with that node.
    pub failed_on: Vec<(GroupId, NodeId)>,
    /// Why the supervisor has ended the run: a failure, or a doubt.
    pub alarm: Option<Mismatch>,
    /// When somebody else changed the cluster, unless a failure has been found too.
    pub disturbed_at: Option<Timestamp>,
    /// Why else the run cannot pass, such as an incomplete rollback.
    pub doubts: Vec<String>,
    /// What does not change the verdict, but has to be mentioned.
    pub warnings: Vec<String>,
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
    pub(super) fn owe_restoration(&mut self, roles: &BTreeSet<GroupId>) -> Result<(), String> {
        let entries = self.binding.restoration(roles, &self.translator.started);
        Ok(self.guarded.owe(&entries)?)
    }

    /// Enters into the ledger how the steps have left these roles, and cancels the entries of the
    /// nodes that are back. Later changes are then known to be somebody else's.
    pub(super) fn note_calm_in_ledger(&mut self, roles: &BTreeSet<GroupId>) -> Result<(), String> {
        let (binding, look) = (self.binding, &self.seen.last);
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
            RemoteOperation::Node(node, Turn::Unpause) => {
                look.state_of(&node.name) == NodeStatus::Up
            }
            RemoteOperation::Node(_, Turn::Start | Turn::PowerOn) => {
                self.planned.leaving.is_empty()
            }
            _ => false,
        };
        let over = in_order(self.guarded.owed()?).into_iter().filter(is_over);
        entries.extend(over.map(|it| RemoteOperation::Done(Box::new(it))));
        Ok(self.guarded.owe(&entries)?)
    }

    /// Ends all faults, and restores the owners and states of the roles. If the steps have passed,
    /// it first waits until the cluster is ready.
    #[must_use]
    pub fn finish(mut self, has_passed: bool) -> Trace {
        while has_passed && !play::Target::has_stopped(&self) && !self.may_end() {
            self.tick(self.now + TICK);
        }
        self.wind_down();
        let restored = self.restore();
        let cluster = &mut self.guarded.cluster;
        let after = cluster.roles_of_any();
        cluster.unlock();
        let took = cluster.clock.since(Timestamp::ZERO);
        let before = self.describe(&self.binding.found);
        let damage = match &after {
            Ok(look) => self.damage(look),
            Err(why) => Some(format!(
                "the cluster could not be read after the rollback: {why}"
            )),
        };
        let after = after.map(|it| self.describe(&it)).unwrap_or_default();
        Trace {
            errors: self.errors(),
            disturbed_at: self
                .planned
                .disturbed_at
                .filter(|_| !self.has_found_failure()),
            doubts: restored.err().into_iter().chain(damage).collect(),
            not_restored: after
                .iter()
                .filter(|it| !before.contains(it))
                .cloned()
                .collect(),
            before,
            after,
            took,
            warnings: [self.warnings, self.jobs.warnings].concat(),
            states: self.seen.states,
            failed_on: self.progress.failed_on,
            alarm: self.alarm.map(|it| it.why),
        }
    }

    /// Waits for what a rollback would collide with: a command that is under way, a restart that
    /// has not begun, and the recovery of a database.
    fn wind_down(&mut self) {
        self.jobs.cancel();
        self.progress.timed.clear();
        let end = self.now + COMMAND_MAX;
        loop {
            self.progress.underway.clear();
            let mut awaited = self.progress.awaited.iter();
            let is_busy = !self.jobs.is_idle() || awaited.any(|it| it.is_for_restart());
            let is_needed =
                self.outages.is_exceeded() || (self.outages.is_open() && self.has_lost_a_node());
            // Without contact there is no end to wait for.
            let is_needed = is_needed || self.now > self.seen.at + BLIND_MIN;
            if (is_needed || !is_busy || self.now > end) && !self.is_recovering() {
                return self.jobs.abandon(&mut self.guarded.cluster);
            }
            self.tick(self.now + TICK);
            for workload in &self.binding.lab.workloads {
                if self
                    .workstation
                    .probes(&workload.name)
                    .last()
                    .is_some_and(|it| it.1)
                {
                    self.outages
                        .note_client(&workload.name, BTreeSet::new(), None);
                }
            }
        }
    }

    fn has_lost_a_node(&self) -> bool {
        let expected = self.binding.plan.all().difference(self.planned.leaving);
        !expected.is_subset(self.binding.view(&self.seen.last))
    }

    /// Rolls everything back. An error says what was not restored, or which fault had no effect.
    fn restore(&mut self) -> Result<(), String> {
        // A role that a failure has moved on from where a step had put it is still ours to restore.
        let mut ours = BTreeSet::new();
        if self.has_found_failure() {
            ours.extend(&self.planned.displaced);
            ours.extend(self.terms.allowed.iter().filter(|_| self.planned.has_fault));
        }
        let entered = self.owe_restoration(&(&ours - &self.planned.foreign));
        self.route_commands();
        let binding = self.binding;
        let silent = binding.plan.all().iter().filter(|it| !self.answers(*it));
        let silent = Vec::from_iter(silent.map(|it| binding.alias(it).to_owned()));
        self.guarded.cluster.away.extend(silent);
        let unanswered = self.outages.unanswered().map(|it| binding.role_name(it));
        self.guarded.take_back_first(&unanswered.collect())?;
        entered?;
        Ok(self.jobs.faults.after_rollback(&mut self.guarded.cluster)?)
    }

    /// Describes a node or service that has failed by the end of the rollback, which no poll of a
    /// step has watched. An alarm has already ended a run that saw it earlier.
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

    /// Describes the nodes and services of a report.
    fn describe(&self, look: &Look) -> Vec<String> {
        let binding = self.binding;
        let nodes = look
            .nodes
            .iter()
            .map(|it| format!("node {} is {}", it.name, it.state));
        let roles = binding.roles.keys().filter(|it| binding.is_service(**it));
        let roles =
            roles
                .filter_map(|it| binding.group(look, *it))
                .map(|it| match it.by.as_str() {
                    "" => format!("{} is {}", it.name, it.state),
                    owner => format!("{} is {} on {owner}", it.name, it.state),
                });
        nodes.chain(roles).collect()
    }

    fn errors(&self) -> Vec<(Timestamp, String)> {
        let logged = self
            .events
            .iter()
            .filter(|it| !it.2.text.is_empty())
            .map(|(at, node, it)| {
                let node = self.binding.plan.names.of_node(*node);
                (*at, format!("{node} logged event {}: {}", it.id, it.text))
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
        let (binding, failed_on) = (self.binding, &self.progress.failed_on);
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
