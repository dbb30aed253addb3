//! A real cluster as the target of the player: carries out steps, and decides from polls when the
//! cluster has settled.

mod settling;

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::time::{Duration, Instant};

use base::{GroupId, NodeId, Timestamp};
use file::model::{Lab, Step, StepKind};
use play::claims::{Mismatch, Truth};
use play::session::Mark;
use play::{Rest, Stop, Target, Workstation};

use super::effects::Effect;
use super::jobs::{Jobs, MANUAL_MAX, Request};
use super::polls::{self, Polls};
use super::{Binding, Connection, Job, Translator};
use crate::look::{Logged, Look};

/// The interval at which the player drives its clients.
const TICK: Duration = Duration::from_millis(25);
/// How long a fault that polls do not show may take to reach a role: the default IsAlive interval,
/// and some.
const LATENCY: Duration = Duration::from_secs(75);
/// How long a cluster may take to notice a fault.
const DETECTION_MAX: Duration = Duration::from_secs(180);
const EVENTS_MAX: usize = 10_000;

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

/// What the polls have shown during a run.
#[derive(Debug)]
pub struct Trace {
    /// The first state of each role and all changes, in order.
    pub states: Vec<RoleState>,
    /// The errors and warnings that nodes have logged.
    pub errors: Vec<(Timestamp, String)>,
    /// The roles whose move has failed, each with its target.
    pub failed_moves: Vec<(GroupId, NodeId)>,
    /// A role that ran on both sides of a split.
    pub split_brain: Option<String>,
    /// Why the run cannot pass, such as an incomplete rollback.
    pub doubt: Option<String>,
}

/// A job that has not been reported to the player.
#[derive(Debug)]
struct Underway {
    job: Job,
    began: Timestamp,
    heal_after: Option<Duration>,
    ended: Option<(Timestamp, Truth)>,
}

/// An effect that the cluster is not at `rest` without, until a time; `None` stands for one that
/// polls cannot show.
#[derive(Debug)]
struct Awaited {
    effect: Option<Effect>,
    rest: Rest,
    since: Timestamp,
    until: Timestamp,
}

/// The progress of the steps of a run.
#[derive(Debug, Default)]
struct Progress {
    underway: BTreeMap<usize, Underway>,
    awaited: Vec<Awaited>,
    /// The steps whose faults end by themselves, with that time.
    timed: Vec<(usize, Timestamp)>,
    /// The roles that the user has agreed to interrupt, and those that the ledger restores.
    allowed: BTreeSet<GroupId>,
    entered: BTreeSet<GroupId>,
    /// The roles that a step has taken offline, wholly or in part.
    stopped: BTreeSet<GroupId>,
    /// The owner of each role at the last report, and whether it was up.
    roles: BTreeMap<GroupId, (Option<NodeId>, bool)>,
    /// The last report that differed from the one before, and when it came.
    last: Look,
    changed_at: Timestamp,
    failed_moves: Vec<(GroupId, NodeId)>,
    split_brain: Option<String>,
    doubt: Option<String>,
}

/// A real cluster on which a scenario is played. [`Self::finish`] restores it.
pub struct RealTarget<'a> {
    pub(super) binding: &'a Binding,
    pub(super) polls: Polls,
    pub(super) mark: Mark,
    pub(super) states: Vec<RoleState>,
    pub(super) events: VecDeque<(Timestamp, NodeId, Logged)>,
    translator: Translator<'a>,
    jobs: Jobs,
    workstation: &'a mut dyn Workstation,
    zero: Instant,
    now: Timestamp,
    progress: Progress,
}

impl std::fmt::Debug for RealTarget<'_> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("RealTarget").finish_non_exhaustive()
    }
}

impl<'a> RealTarget<'a> {
    /// Begins to poll. No step will interrupt a role that is not `allowed`. Times count from
    /// `zero`.
    ///
    /// # Errors
    /// The cluster has changed since the connection was opened.
    pub fn open(
        cluster: &Connection,
        binding: &'a Binding,
        allowed: BTreeSet<GroupId>,
        workstation: &'a mut dyn Workstation,
        zero: Instant,
    ) -> Result<Self, String> {
        let look = polls::any(&mut cluster.shared.lock().cluster, &cluster.survey)?;
        let is_moved = |id: &GroupId| {
            let was = binding.group(&binding.found, *id);
            was.is_some_and(|it| it.state == "Online") && binding.group(&look, *id) != was
        };
        if look.nodes != binding.found.nodes || allowed.iter().any(is_moved) {
            return Err(
                "the cluster has changed since the rehearsal; run the plan again".to_owned(),
            );
        }
        Ok(Self {
            binding,
            polls: Polls::start(binding, zero),
            mark: Mark {
                owners: binding.owners(&look),
                ..Mark::default()
            },
            states: Vec::new(),
            events: VecDeque::new(),
            translator: Translator::new(binding),
            jobs: Jobs::start(cluster),
            workstation,
            zero,
            now: Timestamp::ZERO,
            progress: Progress {
                allowed,
                ..Progress::default()
            },
        })
    }

    /// Ends all faults, and restores the owners and states of the roles.
    #[must_use]
    pub fn finish(self) -> Trace {
        let (members, names) = (self.member_aliases(), &self.binding.plan.names);
        drop(self.polls);
        let errors = self.events.iter().filter(|it| !it.2.text.is_empty());
        Trace {
            errors: errors
                .map(|(at, node, it)| {
                    (
                        *at,
                        format!(
                            "{} logged event {}: {}",
                            names.of_node(*node),
                            it.id,
                            it.text
                        ),
                    )
                })
                .collect(),
            doubt: self.jobs.finish(&members).err().or(self.progress.doubt),
            split_brain: self.progress.split_brain,
            states: self.states,
            failed_moves: self.progress.failed_moves,
        }
    }

    /// Returns whether a step is under way that migrates guests live.
    pub(super) fn is_migrating(&self) -> bool {
        self.progress.underway.values().any(|it| {
            it.job
                .operations
                .iter()
                .any(crate::operation::RemoteOperation::migrates)
        })
    }

    /// Returns the members that no fault has been aimed at, the speaker first.
    fn member_aliases(&self) -> Vec<String> {
        let is_leaving = |node| {
            self.progress.awaited.iter().any(
                |it| matches!(it.effect, Some(Effect::Gone { nodes, .. }) if nodes.contains(node)),
            )
        };
        let nodes = self
            .polls
            .speaker
            .into_iter()
            .chain(self.polls.members().map(|it| it.0));
        nodes
            .filter(|it| !is_leaving(*it))
            .filter_map(|it| Some(self.binding.members.get(&it)?.alias.clone()))
            .collect()
    }

    fn send(&mut self, id: usize, job: &Job) -> Result<(), String> {
        if let Some(role) = job
            .roles
            .difference(&self.progress.allowed)
            .find(|it| self.binding.is_service(**it))
        {
            return Err(format!(
                "it would interrupt {}, which the rehearsal had not predicted",
                self.binding.role_name(*role)
            ));
        }
        // A fault can move more than it aims at, so the first job enters all roles of the plan.
        let new = &(&job.roles | &self.progress.allowed) - &self.progress.entered;
        self.progress.entered.extend(&new);
        let is_fault = job.is_manual() && job.effects.iter().any(|it| it.reversed().is_some());
        let endangered = self
            .binding
            .aliases()
            .filter(|it| is_fault && job.nodes.contains(it.0))
            .map(|it| it.1)
            .collect();
        let request = Request {
            id,
            job: job.clone(),
            restoration: self.binding.restoration(&new),
            members: self.member_aliases(),
            endangered,
        };
        self.jobs
            .requests
            .try_send(request)
            .map_err(|_| "too many steps run at once".to_owned())
    }

    fn begin(&mut self, id: usize, job: Result<Job, String>, heal_after: Option<Duration>) {
        let sent = job.and_then(|it| self.send(id, &it).map(|()| it));
        let ended = sent
            .as_ref()
            .err()
            .map(|why| (self.now, Err(Mismatch::Unknown(why.clone()))));
        let job = sent.unwrap_or_default();
        if let [Effect::Switched(role, _, is_on)] = job.effects[..] {
            self.progress.stopped.remove(&role);
            self.progress.stopped.extend((!is_on).then_some(role));
        }
        if job.is_repair {
            self.progress
                .awaited
                .retain(|it| !it.effect.as_ref().is_some_and(Effect::lasts));
        }
        for effect in job.effects.iter().filter(|it| !it.is_outcome()) {
            let time = match effect {
                Effect::Back(_) | Effect::Gone { returns: true, .. } => {
                    self.binding.survey.file.boot_timeout
                }
                _ if job.is_manual() => MANUAL_MAX,
                _ => DETECTION_MAX,
            };
            self.wait_for(Some(effect.clone()), Rest::Settled, time);
        }
        self.progress.underway.insert(
            id,
            Underway {
                job,
                began: self.now,
                heal_after,
                ended,
            },
        );
    }

    fn wait_for(&mut self, effect: Option<Effect>, rest: Rest, time: Duration) {
        self.progress.awaited.push(Awaited {
            effect,
            rest,
            since: self.now,
            until: self.now + time,
        });
    }

    /// Begins the repairs of timed faults that are due, and collects their results.
    fn heal_timed_faults(&mut self) {
        let now = self.now;
        for (id, _) in Vec::from_iter(self.progress.timed.extract_if(.., |it| it.1 <= now)) {
            let job = self.translator.heal(id);
            // The complement of a step's id is that of its repair.
            self.begin(!id, Ok(job), None);
        }
        for id in Vec::from_iter(
            self.progress
                .underway
                .range(usize::MAX / 2..)
                .map(|it| *it.0),
        ) {
            if let Some(Err(why)) = self.result(id) {
                self.progress.doubt = Some(format!("a fault did not end in time: {why}"));
            }
        }
    }
}

impl Target for RealTarget<'_> {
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
        self.polls.observed_at()
    }

    fn workstation(&mut self) -> Option<&mut dyn Workstation> {
        Some(self.workstation)
    }

    fn start(&mut self, id: usize, step: &Step) {
        let owners = self.owners();
        let job = match &self.progress.split_brain {
            Some(what) => Err(format!("it was not begun: {what}")),
            None => self.translator.job(id, step, owners.clone()),
        };
        let heal_after = match &step.kind {
            StepKind::Fault(fault) => {
                self.mark = Mark {
                    owners,
                    ..Mark::default()
                };
                fault.heal_after
            }
            _ => {
                self.mark.moved_from = owners;
                None
            }
        };
        self.mark.at = self.now;
        self.begin(id, job, heal_after);
    }

    fn result(&mut self, id: usize) -> Option<Truth> {
        let result = self.outcome(self.progress.underway.get(&id)?)?;
        let it = self.progress.underway.remove(&id)?;
        self.progress
            .timed
            .extend(it.heal_after.map(|after| (id, self.now + after)));
        if let (Err(Mismatch::False(_)), [Effect::Arrived(role, _)]) =
            (&result, it.job.effects.as_slice())
        {
            self.progress
                .failed_moves
                .extend(it.job.nodes.iter().map(|node| (*role, node)));
        }
        if result.is_err() {
            self.progress.awaited.clear();
        } else if it.job.check.is_some() {
            self.progress
                .awaited
                .retain(|awaited| awaited.since != it.began);
            self.wait_for(None, Rest::Settled, LATENCY);
        }
        Some(result)
    }

    fn run_to_change(&mut self, limit: Timestamp) -> Stop {
        let report = self.polls.next(limit.since(self.now).min(TICK));
        self.now = Timestamp::ZERO + self.zero.elapsed();
        if let Some((node, events)) = report {
            self.events
                .extend(events.into_iter().map(|it| (self.now, node, it)));
            self.events
                .drain(..self.events.len().saturating_sub(EVENTS_MAX));
            self.follow();
        }
        for (id, result) in self.jobs.results.try_iter() {
            self.progress.changed_at = self.now;
            self.progress
                .underway
                .entry(id)
                .and_modify(|it| it.ended = Some((self.now, result)));
        }
        self.heal_timed_faults();
        Stop::Changed
    }

    fn unsettled_until(&mut self, rest: Rest) -> Option<Timestamp> {
        let Progress {
            underway,
            awaited,
            timed,
            ..
        } = &self.progress;
        let is_open = !underway.is_empty()
            || awaited
                .iter()
                .any(|it| it.rest <= rest && self.now < it.until)
            || (rest == Rest::Final && !timed.is_empty())
            || !self.is_at_rest();
        is_open.then(|| self.now + TICK * 4)
    }
}
