//! A real cluster as the target of the player: polls its nodes, and supervises the run. The run
//! ends if no step explains a change or a client's silence, or if an outage lasts too long.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use base::{GroupId, NodeId, Timestamp};
use lab_backend::Stop;
use lab_file::model::{Lab, Step, StepKind};
use lab_session::claims::{Mismatch, Truth};
use lab_session::session::Mark;
use lab_session::{ClusterUnderTest, Rest, Workstation};

use super::clients::Clients;
use super::jobs::Jobs;
use super::limit::Outages;
use super::progress::Progress;
use super::ready::Readiness;
use super::rollback::{Supervised, Undoing};
use super::settling::Seen;
use super::unplanned::Planned;
use super::{Binding, Connection, Translator};
use crate::environment::Channel;
use crate::look::{Logged, Records};
use crate::polls::Polls;
use crate::services::Services;
use crate::states::State;
use crate::undo::{Guarded, TICK};

/// How long an unexplained change waits for the report of a failure that would explain it.
const EXPLANATION_MAX: Duration = Duration::from_secs(10);
const EVENTS_MAX: usize = 10_000;
/// How many notes a record has at most, and how many failures after the first.
const NOTES_MAX: usize = 100;
const FAILURES_MAX: usize = 5;

/// The state of a role from some time on.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct RoleState {
    /// When it was first seen.
    pub at: Timestamp,
    /// The role.
    pub role: GroupId,
    /// Its owner.
    pub owner: Option<NodeId>,
    /// Whether it was online.
    pub is_up: bool,
}

/// What the user has agreed to.
#[derive(Debug, Clone, Default)]
pub struct Terms {
    /// The roles that steps may interrupt.
    pub allowed: BTreeSet<GroupId>,
    /// The roles that each step changes in the simulator, by its line and column.
    pub predicted: BTreeMap<(u32, u32), BTreeSet<GroupId>>,
    /// The steps after which the user has accepted that a role runs nowhere.
    pub stranding: BTreeSet<(u32, u32)>,
    /// The longest outage of a role or client.
    pub outage_max: Duration,
    /// How long a restarted role stays on its node; by default for one health check.
    pub stay: Option<Duration>,
    /// Whether an expectation is about the outages of a client.
    pub times_clients: bool,
}

/// The reason why the supervisor ends a run.
#[derive(Debug)]
pub(super) struct Alarm {
    pub(super) why: Mismatch,
    pub(super) at: Timestamp,
    /// The failures that were found after the first.
    pub(super) later: Vec<String>,
    /// Whether the run ends without waiting for the result of its step.
    pub(super) is_urgent: bool,
}

/// An event of a node's logs, with the time of the poll that has read it.
pub(super) struct NodeEvent {
    pub(super) at: Timestamp,
    pub(super) node: NodeId,
    pub(super) logged: Logged,
}

/// A real cluster on which a scenario is played. [`Self::finish`] sums the run up.
pub struct RealTarget<'a> {
    /// Maps the lab's objects to the cluster's.
    pub(super) binding: &'a Binding,
    pub(super) terms: Terms,
    /// The cluster, which is changed only through its ledger.
    pub(super) guarded: Guarded,
    pub(super) now: Timestamp,
    pub(super) polls: Polls,
    /// The last record that was read from each node's logs.
    records: BTreeMap<String, Records>,
    pub(super) events: VecDeque<NodeEvent>,
    /// The owners when the latest fault began.
    pub(super) mark: Mark,
    /// Turns steps into jobs.
    pub(super) translator: Translator<'a>,
    pub(super) jobs: Jobs,
    pub(super) progress: Progress,
    /// What the polls have shown.
    pub(super) seen: Seen,
    /// The changes that the steps so far explain.
    pub(super) planned: Planned,
    pub(super) outages: Outages,
    /// What the next step waits for.
    pub(super) readiness: Readiness,
    pub(super) alarm: Option<Alarm>,
    /// What the record has to mention, although it does not change the verdict.
    pub(super) notes: Vec<(Timestamp, String)>,
    pub(super) clients: Clients,
    /// Set during the rollback.
    pub(super) undoing: Option<Undoing>,
    workstation: &'a mut dyn Workstation,
    is_interrupted: &'a AtomicBool,
}

impl std::fmt::Debug for RealTarget<'_> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("RealTarget").finish_non_exhaustive()
    }
}

impl<'a> RealTarget<'a> {
    /// Begins to poll; times count from this call. The run ends once `is_interrupted` is set.
    ///
    /// # Errors
    /// The cluster has changed since the connection was opened, or another operator has locked it.
    pub fn open(
        cluster: Connection,
        binding: &'a Binding,
        terms: Terms,
        workstation: &'a mut dyn Workstation,
        is_interrupted: &'a AtomicBool,
    ) -> Result<Self, String> {
        let mut guarded = cluster.guarded;
        guarded.cluster.restart_clock();
        let look = guarded.cluster.roles_of_any()?;
        let is_moved = |id: &GroupId| {
            let was = binding.group(&binding.found, *id);
            let matters =
                binding.is_service(*id) || was.is_some_and(|it| it.state == State::Online);
            matters
                && was.is_some_and(|it| it.state != State::Failed)
                && binding.group(&look, *id) != was
        };
        if look.nodes != binding.found.nodes || terms.allowed.iter().any(is_moved) {
            return Err(
                "the cluster has changed since the rehearsal; run the plan again".to_owned(),
            );
        }
        let warnings = guarded.cluster.lock()?;
        warnings.iter().for_each(|it| (guarded.progress)(it));
        Ok(Self {
            notes: warnings
                .into_iter()
                .map(|it| (Timestamp::ZERO, it))
                .collect(),
            clients: Clients::default(),
            undoing: None,
            binding,
            terms,
            now: guarded.cluster.clock.now(),
            guarded,
            polls: Polls::on(Channel::Watch),
            records: binding.survey.records.clone(),
            events: VecDeque::new(),
            mark: Mark {
                owners: binding.owners(&look),
                ..Mark::default()
            },
            translator: Translator::new(binding),
            jobs: Jobs::default(),
            progress: Progress::default(),
            seen: Seen::default(),
            planned: Planned::after(&look, binding),
            outages: Outages::default(),
            readiness: Readiness::default(),
            alarm: None,
            workstation,
            is_interrupted,
        })
    }

    /// Ends the run. Its reason is the first failure, or else the first thing that could not be
    /// observed.
    pub(super) fn raise(&mut self, why: Mismatch, is_urgent: bool) {
        self.raise_at(self.now, why, is_urgent);
    }

    /// Ends the run for something that happened at an earlier time.
    pub(super) fn raise_at(&mut self, at: Timestamp, why: Mismatch, is_urgent: bool) {
        let alarm = self.alarm.get_or_insert_with(|| Alarm {
            why: why.clone(),
            at,
            later: Vec::new(),
            is_urgent,
        });
        alarm.is_urgent |= is_urgent;
        match (&alarm.why, why) {
            (Mismatch::Unknown(_), why @ Mismatch::False(_)) => (alarm.why, alarm.at) = (why, at),
            (Mismatch::False(first), Mismatch::False(next)) => {
                // A poll and an event may show the same failure, and only one has its reason.
                let differs = |it: &String| !it.starts_with(&next) && !next.starts_with(it);
                let is_new = differs(first) && alarm.later.iter().all(differs);
                if is_new && alarm.later.len() < FAILURES_MAX {
                    alarm.later.push(next);
                }
            }
            _ => {}
        }
    }

    /// Notes something that the record has to mention.
    pub(super) fn note(&mut self, at: Timestamp, what: String) {
        let is_repeated = self.notes.last().is_some_and(|(_, last)| *last == what);
        if !is_repeated && self.notes.len() < NOTES_MAX {
            self.notes.push((at, what));
        }
    }

    /// Returns whether the run is ended for a failure, and not for a doubt.
    pub(super) fn has_found_failure(&self) -> bool {
        matches!(&self.alarm, Some(it) if matches!(it.why, Mismatch::False(_)))
    }

    /// Takes the next report, or waits for it at most to `limit`, and sends what is due.
    pub(super) fn tick(&mut self, limit: Timestamp) {
        let cluster = &self.guarded.cluster;
        let with_storage = self.readiness.wants_storage;
        let report = self.polls.advance(cluster, &mut self.records, with_storage);
        if report.is_none() && !self.jobs.is_due() {
            cluster.clock.wait(limit.min(self.now + TICK));
        }
        self.now = cluster.clock.now();
        if let Some((alias, events)) = report {
            self.take_report(&alias, events);
        }
        if self.undoing.is_none() && self.is_interrupted.load(Ordering::Relaxed) {
            self.raise(
                Mismatch::Unknown("the test was interrupted".to_owned()),
                true,
            );
        }
        self.check_contact();
        self.check_clients();
        self.check_outages();
        self.advance_jobs();
    }

    fn take_report(&mut self, alias: &str, events: Vec<Logged>) {
        let Some((node, _)) = self.binding.aliases().find(|(_, own)| *own == alias) else {
            return;
        };
        // After a failed poll the node's session for commands may be dead too.
        if self.polls.of(alias).is_none() && !self.jobs.uses(alias) && self.undoing.is_none() {
            self.guarded.cluster.renew(alias);
        }
        self.check_events(node, &events);
        self.events
            .extend(events.into_iter().map(|logged| NodeEvent {
                at: self.now,
                node,
                logged,
            }));
        self.events
            .drain(..self.events.len().saturating_sub(EVENTS_MAX));
        self.follow();
        self.end_explanations_if_calm();
    }
}

impl ClusterUnderTest for RealTarget<'_> {
    fn name(&self) -> &'static str {
        "cluster"
    }

    fn lab(&self) -> &Lab {
        &self.binding.lab
    }

    fn now(&self) -> Timestamp {
        self.now
    }

    fn observed_at(&self) -> Timestamp {
        self.seen.at
    }

    fn workstation(&mut self) -> Option<&mut dyn Workstation> {
        Some(self.workstation)
    }

    fn is_ready_for(&mut self, step: &Step) -> bool {
        self.may_begin(step)
    }

    fn has_stopped(&self) -> bool {
        // After the rollback, clients read their data back if they can.
        if self.undoing.is_some() {
            return !matches!(self.services(), Services::Answer { .. });
        }
        self.alarm.as_ref().is_some_and(|it| {
            let is_explained =
                matches!(it.why, Mismatch::False(_)) || self.now > it.at + EXPLANATION_MAX;
            it.is_urgent || (is_explained && self.progress.underway.is_empty())
        })
    }

    fn note_client(
        &mut self,
        name: &str,
        roles: &BTreeSet<GroupId>,
        look: lab_backend::backend::Look,
    ) {
        self.clients.note(name, roles, look, self.now);
    }

    fn roll_back(&mut self, has_passed: bool, clients: &mut dyn FnMut(&mut dyn ClusterUnderTest)) {
        Supervised {
            target: self,
            clients,
        }
        .roll_back(has_passed);
    }

    fn start(&mut self, id: usize, step: &Step) {
        self.end_explanations_if_calm();
        self.readiness.note_step();
        let owners = self.owners();
        let job = self.translator.job(id, step, owners.clone());
        let (position, heal_after) = match &step.kind {
            StepKind::Fault(fault) => {
                self.mark = Mark {
                    owners,
                    ..Mark::default()
                };
                (fault.position, fault.heal_after)
            }
            _ => {
                self.mark.moved_from = owners;
                (step.position, None)
            }
        };
        self.mark.at = self.now;
        let predicted = self.terms.predicted.get(&(position.line, position.column));
        self.begin(id, job, &predicted.cloned().unwrap_or_default(), heal_after);
    }

    fn result(&mut self, id: usize) -> Option<Truth> {
        self.take_result(id)
    }

    fn run_to_change(&mut self, limit: Timestamp) -> Stop {
        self.tick(limit);
        Stop::Changed
    }

    fn unsettled_until(&mut self, rest: Rest) -> Option<Timestamp> {
        let is_open = self.progress.is_open(rest, self.now)
            || !self.is_at_rest()
            || (rest == Rest::Final && !self.may_end());
        is_open.then(|| self.now + TICK)
    }
}
