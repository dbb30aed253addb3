//! Decides whether a cluster is ready for the next step, and says what it is waited for.
//!
//! The same check is made before the user's consent, before each step and at the end. A step that
//! gives something back is never delayed while a service is down.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use base::{GroupId, NodeId, Timestamp};
use lab_file::model::{Action, EXEC_TIMEOUT, Step, StepKind};
use lab_session::claims::Mismatch;

use super::progress::LATENCY;
use super::{Binding, Job, RealTarget, RoleState};
use crate::look::Look;
use crate::operation::RemoteOperation;
use crate::readiness::SQL_REMEDY;
use crate::roles::RoleKind;
use crate::states::NodeStatus;
use crate::undo::MOVE_MAX;

/// How long the repair of a virtual disk is waited for.
pub const REPAIR_MAX: Duration = MOVE_MAX;
/// How long a node or replica is waited for.
const READY_MAX: Duration = Duration::from_secs(900);
/// A shorter wait is not mentioned.
const TELL_AFTER: Duration = Duration::from_secs(3);
/// The longest default stay, whatever the IsAlive interval is.
const STAY_MAX: Duration = Duration::from_secs(300);
/// The time for a health check to end, and for its event to be logged.
const CHECK_MAX: Duration = Duration::from_secs(5);

/// Something that keeps a cluster from being ready.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Obstacle {
    Contact,
    Node(String),
    Replica(String),
    /// The health of the storage has yet to be read.
    Storage,
    Repair(String),
    /// A restarted role has yet to run on this node long enough for a health check.
    Stay(String, String),
    /// A client has had no answer just now, or the reason for its silence is not known yet.
    Client(String),
    /// A client has no answer, as a step explains.
    Silence(String),
    /// What Pacemaker would do at the next step, or why it cannot tell.
    Forecast(String),
}

impl std::fmt::Display for Obstacle {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Contact => write!(f, "contact with the cluster"),
            Self::Node(node) => write!(f, "an answer from {node}"),
            Self::Replica(role) => write!(f, "the replicas of {role} to synchronize"),
            Self::Storage => write!(f, "the health of the storage"),
            Self::Repair(disk) => write!(f, "the repair of the virtual disk {disk}"),
            Self::Stay(role, node) => write!(f, "a health check of {role} on {node}"),
            Self::Client(name) | Self::Silence(name) => write!(f, "an answer to workload {name}"),
            Self::Forecast(what) => write!(f, "a safe moment for the next step: {what}"),
        }
    }
}

/// The wait for the current obstacle.
#[derive(Debug)]
struct Wait {
    obstacle: Obstacle,
    since: Timestamp,
    /// Whether the user was told.
    is_told: bool,
}

/// The state of the waits for a cluster.
#[derive(Debug, Default)]
pub(super) struct Readiness {
    /// The services that have been restarted, and have yet to stay for a health check.
    restarted: BTreeMap<GroupId, RoleState>,
    /// The services that have stayed so, each with that node.
    checked: BTreeSet<(GroupId, Option<NodeId>)>,
    waiting: Option<Wait>,
    /// Whether polls have to read the health of pooled storage.
    pub(super) wants_storage: bool,
    /// The time since which only the answers of clients are waited for.
    ready_since: Option<Timestamp>,
    /// The last forecast for each step that waits, by its line and column, with its time.
    pub(super) forecasts: BTreeMap<(u32, u32), (Timestamp, Option<Obstacle>)>,
}

impl Readiness {
    /// Learns that a step begins, after which nothing is known about the next.
    pub(super) fn note_step(&mut self) {
        self.ready_since = None;
        self.forecasts.clear();
    }
}

impl Binding {
    /// Returns what kept the cluster from being ready when it was found, besides its defects.
    #[must_use]
    pub fn obstacles(&self) -> Vec<String> {
        let mut all = Vec::new();
        for (resource, server) in &self.plan.products.sql {
            let Some(role) = self.plan.model.resources.get(resource).map(|it| it.group) else {
                continue;
            };
            let name = self.role_name(role);
            let synchronous = || server.replicas.iter().filter(|it| it.is_synchronous);
            // No secondary is synchronized with a primary that commits asynchronously.
            let owner = self
                .group(&self.found, role)
                .and_then(|it| self.node(&it.by));
            let is_in_step = synchronous().any(|it| Some(it.node) == owner);
            for replica in synchronous() {
                let alias = self.alias(replica.node);
                all.extend(self.survey.reports.get(alias).and_then(|look| {
                    if look.replicas.iter().all(|it| it.name != name) {
                        return look.sql_failure(alias);
                    }
                    (self.was_serving(role) && is_in_step && !look.is_synchronized(&name))
                        .then(|| format!("the replica of {name} on {alias} is not synchronized"))
                }));
            }
        }
        all.dedup();
        all
    }

    /// Checks that the operator may carry out a job and its way back, as the cluster was found.
    ///
    /// # Errors
    /// The right that is missing.
    pub fn check_first_rights(&self, job: &Job) -> Result<(), String> {
        self.check_rights(job, |node| self.survey.reports.get(node))
    }

    /// Checks like [`Self::check_first_rights`], by the latest `report` of each node.
    pub(super) fn check_rights<'l>(
        &self,
        job: &Job,
        report: impl Fn(&str) -> Option<&'l Look>,
    ) -> Result<(), String> {
        let back = self.restoration(&job.roles, &BTreeSet::new());
        let denial = |it: &RemoteOperation| {
            let (RemoteOperation::Role(role, _), node) = (it, &it.sql_host()?.alias) else {
                return None;
            };
            report(node)?.denial(node, &role.name)
        };
        match job.operations.iter().chain(&back).find_map(denial) {
            Some(why) => Err(format!("your account lacks a right: {why}; {SQL_REMEDY}")),
            None => Ok(()),
        }
    }

    /// Returns how long a role must run to have had its slowest health check.
    #[must_use]
    pub fn stay(&self, role: GroupId) -> Duration {
        let model = &self.plan.model;
        let defaults = &self.plan.defaults;
        let interval = match self.is_windows() {
            true => model
                .of_group(role)
                .map(|(_, resource)| model.intervals(resource, defaults).is_alive_interval)
                .max(),
            false => self.times_of(role).map(|it| it.monitor).max(),
        };
        interval.unwrap_or_default().min(STAY_MAX) + CHECK_MAX
    }
}

impl RealTarget<'_> {
    /// Learns of a change of a service. A live migration does not restart it.
    pub(super) fn note_start(&mut self, was: RoleState, now: RoleState) {
        let is_guest = self.binding.is_guest(now.role);
        let readiness = &mut self.readiness;
        readiness.restarted.remove(&now.role);
        if now.is_up
            && !(was.is_up && is_guest)
            && !readiness.checked.contains(&(now.role, now.owner))
        {
            readiness.restarted.insert(now.role, now);
        }
    }

    /// Returns whether a fault or action may begin now.
    pub(super) fn may_begin(&mut self, step: &Step) -> bool {
        if self.alarm.is_some() {
            return false;
        }
        let job = self.translator.clone().job(0, step, self.owners()).ok();
        let gives_back = job.as_ref().is_some_and(Job::gives_back);
        // A client may be silent until this very step, or a command of the user's, ends a fault.
        let has_fault = self.planned.has_fault || self.translator.has_lasting_fault();
        let may_cure = gives_back || has_fault || job.is_none();
        let obstacle = self
            .obstacle(may_cure)
            .filter(|it| matches!(it, Obstacle::Stay(..) | Obstacle::Client(_)) || !gives_back);
        let obstacle = match (obstacle, job) {
            (None, Some(job)) if !gives_back && self.can_wait() => self.forecast_for(step, &job),
            (obstacle, _) => obstacle,
        };
        let obstacle = self.or_stale_client(obstacle, !has_fault);
        let is_ready = self.wait_out(obstacle);
        if let (true, StepKind::Do(Action::Exec { nodes, timeout, .. }, _)) = (is_ready, &step.kind)
        {
            // The operator's machine is no member.
            let on = self
                .binding
                .select(nodes, &self.owners())
                .unwrap_or_default();
            self.plan_for_command(
                on.into_iter().collect(),
                timeout.unwrap_or(EXEC_TIMEOUT) + LATENCY,
            );
        }
        is_ready
    }

    /// Returns whether a run whose steps have passed may end.
    pub(super) fn may_end(&mut self) -> bool {
        let obstacle = self.obstacle(false);
        let obstacle = self.or_stale_client(obstacle, true);
        self.alarm.is_none() && self.wait_out(obstacle)
    }

    /// Notes that an obstacle is waited for, and returns whether there is none.
    fn wait_out(&mut self, obstacle: Option<Obstacle>) -> bool {
        let Some(obstacle) = obstacle else {
            (self.readiness.waiting, self.readiness.wants_storage) = (None, false);
            return true;
        };
        self.readiness.wants_storage = matches!(obstacle, Obstacle::Storage | Obstacle::Repair(_));
        let limit = match obstacle {
            Obstacle::Repair(_) => REPAIR_MAX,
            Obstacle::Forecast(_) => self.terms.outage_max,
            // The longest outage ends this wait.
            Obstacle::Silence(_) => READY_MAX + self.terms.outage_max,
            _ => READY_MAX,
        };
        let waiting = self
            .readiness
            .waiting
            .take()
            .filter(|it| it.obstacle == obstacle);
        let since = waiting.as_ref().map_or(self.now, |it| it.since);
        let is_told = self.now > since + TELL_AFTER;
        if is_told && !waiting.is_some_and(|it| it.is_told) {
            (self.guarded.progress)(&format!("waiting for {obstacle}"));
        }
        if self.now > since + limit {
            let why = format!(
                "the test has waited {} for {obstacle}",
                lab_file::span_text(limit)
            );
            self.raise(Mismatch::Unknown(why), true);
        }
        self.readiness.waiting = Some(Wait {
            obstacle,
            since,
            is_told,
        });
        false
    }

    /// Returns whether a wait neither prolongs an outage nor changes the plan's timing.
    fn can_wait(&self) -> bool {
        !self.outages.has_role_down()
            && self.progress.underway.is_empty()
            && self.progress.timed.is_empty()
    }

    /// Returns an obstacle, or else a client that has had no answer since the last one has gone.
    fn or_stale_client(&mut self, obstacle: Option<Obstacle>, waits: bool) -> Option<Obstacle> {
        if obstacle.is_some() || !waits || !self.can_wait() {
            self.readiness.ready_since = None;
            return obstacle;
        }
        let since = *self.readiness.ready_since.get_or_insert(self.now);
        self.clients.stale(since).map(Obstacle::Client)
    }

    /// If the next step `may_cure` a client whose silence is explained, nothing else delays it.
    fn obstacle(&mut self, may_cure: bool) -> Option<Obstacle> {
        if !self.has_contact() || self.seen.at < self.seen.blind_at {
            return Some(Obstacle::Contact);
        }
        if let Some(name) = self.clients.unexplained() {
            return Some(Obstacle::Client(name));
        }
        if !self.can_wait() {
            return None;
        }
        if let Some((name, _)) = self.clients.silent().next() {
            return (!may_cure).then(|| Obstacle::Silence(name.clone()));
        }
        let mut nodes = self
            .binding
            .plan
            .all()
            .difference(self.planned.absent())
            .iter();
        let silent = nodes.find(|it| !self.answers(*it));
        self.unchecked_role()
            .or_else(|| Some(Obstacle::Node(self.binding.alias(silent?).to_owned())))
            .or_else(|| self.lagging_role())
            .or_else(|| self.repair())
    }

    /// Returns a restarted service that has yet to stay for a health check. Its node's report must
    /// be that new, because only the node's own events show a quick restart.
    fn unchecked_role(&mut self) -> Option<Obstacle> {
        let binding = self.binding;
        let readiness = &mut self.readiness;
        readiness.restarted.retain(|role, it| {
            let stay = self.terms.stay.unwrap_or_else(|| binding.stay(*role));
            let report = it
                .owner
                .and_then(|it| self.polls.reports.get(binding.alias(it)));
            let has_stayed = stay.is_zero()
                || report.is_some_and(|own| own.look.is_ok() && own.began >= it.at + stay);
            readiness
                .checked
                .extend(has_stayed.then_some((*role, it.owner)));
            !has_stayed && !it.owner.is_some_and(|it| self.planned.gone.contains(it))
        });
        let it = readiness.restarted.values().next()?;
        Some(Obstacle::Stay(
            binding.role_name(it.role),
            binding.plan.names.of_node(it.owner?),
        ))
    }

    /// Returns an availability group with fewer synchronized replicas than it was found with, on
    /// the nodes that no step has taken away.
    fn lagging_role(&self) -> Option<Obstacle> {
        let binding = self.binding;
        let nodes = binding.plan.all().difference(self.planned.absent());
        let aliases = || nodes.iter().map(|it| binding.alias(it));
        let mut roles = binding
            .roles
            .iter()
            .filter(|(_, role)| role.kind == RoleKind::Replicated);
        let (_, role) = roles.find(|(id, role)| {
            let has_one = |look: &&Look| look.is_synchronized(&role.name);
            let found = aliases()
                .filter_map(|it| binding.survey.reports.get(it))
                .filter(has_one);
            self.is_up(**id)
                && aliases()
                    .filter_map(|it| self.polls.of(it))
                    .filter(has_one)
                    .count()
                    < found.count()
        })?;
        Some(Obstacle::Replica(role.name.clone()))
    }

    /// Returns a repair of pooled storage. None can end while the test keeps a node out.
    fn repair(&self) -> Option<Obstacle> {
        let binding = self.binding;
        let look = self.polls.cluster()?;
        let known = binding.found.degraded.as_ref()?;
        if look
            .nodes
            .iter()
            .any(|it| it.state != NodeStatus::Up && it.state != binding.found.state_of(&it.name))
        {
            return None;
        }
        let Some(degraded) = look
            .degraded
            .as_ref()
            .filter(|_| self.seen.at >= self.seen.changed_at)
        else {
            return Some(Obstacle::Storage);
        };
        degraded
            .iter()
            .find(|it| !known.contains(it))
            .cloned()
            .map(Obstacle::Repair)
    }
}
