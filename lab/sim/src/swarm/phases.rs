//! One seed, from its plan to its outcome.

use std::collections::VecDeque;
use std::time::Duration;

use base::{NodeId, NodeSet, StartMode, Timestamp};
use middle::database::Value;
use middle::settings::NodeSettings;
use plan::PlanError;
use play::checkers::{Violation, is_active};
use play::observation::Observation;
use play::report::FailureKind;
use play::{Backend, Stop, faults, machines, requests};
use surroundings::{FaultId, RunState};
use top::api::AdminCommand;

use super::open_operations::OpenOperations;
use super::{Act, AdminAction, Exemptions, Failure, Operation, Outcome, Reached, SwarmPlan};
use crate::world::World;

/// Runs a plan.
///
/// # Panics
/// When a node asserts that it is broken; [`super::run_caught`] makes a failure of it.
#[must_use]
pub fn run(plan: &SwarmPlan) -> Outcome {
    match run_kept(plan) {
        Ok((outcome, _)) => outcome,
        Err(why) => unplayed(plan, &why.to_string()),
    }
}

/// As [`run`], and keeps the world as it was at the end, for replays.
///
/// # Errors
/// The lab cannot be built.
///
/// # Panics
/// When a node asserts that it is broken.
pub fn run_kept(plan: &SwarmPlan) -> Result<(Outcome, World), PlanError> {
    run_watched(plan, &mut |_| true)
}

/// As [`run_kept`]; `watch` looks at the world after every change and says whether to go on. What
/// was stopped has not failed.
///
/// # Errors
/// The lab cannot be built.
///
/// # Panics
/// When a node asserts that it is broken.
pub fn run_watched(
    plan: &SwarmPlan,
    watch: &mut dyn FnMut(&World) -> bool,
) -> Result<(Outcome, World), PlanError> {
    let mut run = Run::new(plan, watch)?;
    let outcome = run.finish(plan, in_order(&plan.acts));
    Ok((outcome, run.world))
}

/// Acts that are still to come, by time.
pub(super) type Agenda<'a> = VecDeque<&'a (Duration, Act)>;

/// Acts of the same time keep their order.
pub(super) fn in_order<'a>(acts: impl IntoIterator<Item = &'a (Duration, Act)>) -> Agenda<'a> {
    let mut acts: Vec<_> = acts.into_iter().collect();
    acts.sort_by_key(|(at, _)| *at);
    acts.into()
}

/// The outcome of a plan that could not be played to its end.
pub(super) fn unplayed(plan: &SwarmPlan, why: &str) -> Outcome {
    Outcome {
        seed: plan.seed,
        trace: String::new(),
        nodes: plan.lab.cluster.members.len(),
        elapsed: Timestamp::ZERO.into(),
        exempted: Exemptions::default(),
        reached: Reached::default(),
        failure: Some(Failure {
            kind: FailureKind::Assertion,
            invariant: None,
            clause: None,
            at: Timestamp::ZERO.into(),
            what: why.to_owned(),
        }),
    }
}

pub(super) struct Run<'w> {
    pub(super) world: World,
    pub(super) open: Vec<(Timestamp, FaultId)>,
    pub(super) watch: &'w mut dyn FnMut(&World) -> bool,
    pub(super) stopped: bool,
    /// Nodes that were started to join only.
    pub(super) told_to_join: NodeSet,
    /// The cluster was asked for another quorum than the lab has.
    pub(super) another_quorum: bool,
    /// The commands that take back what would keep the cluster from recovering.
    pub(super) undo: Vec<AdminCommand>,
    operations: OpenOperations,
    reached: Reached,
}

impl<'w> Run<'w> {
    pub(super) fn new(
        plan: &SwarmPlan,
        watch: &'w mut dyn FnMut(&World) -> bool,
    ) -> Result<Self, PlanError> {
        let mut cluster = plan::Plan::new(&plan.lab)?;
        // Acts come fast: a node that is added at once meets more of them.
        cluster.hive.set("", "AddEvictDelay", Value::Dword(0));
        Ok(Self {
            world: World::new(cluster, plan.options),
            open: Vec::new(),
            watch,
            stopped: false,
            told_to_join: NodeSet::EMPTY,
            another_quorum: false,
            operations: OpenOperations::default(),
            undo: Vec::new(),
            reached: Reached::default(),
        })
    }

    /// A copy that goes on by itself.
    pub(super) fn fork(other: &Run<'_>, watch: &'w mut dyn FnMut(&World) -> bool) -> Self {
        Self {
            world: other.world.clone(),
            open: other.open.clone(),
            watch,
            stopped: other.stopped,
            told_to_join: other.told_to_join,
            another_quorum: other.another_quorum,
            operations: other.operations.clone(),
            undo: other.undo.clone(),
            reached: other.reached.clone(),
        }
    }

    /// Plays the rest of the plan, of which `acts` are left, through both phases.
    pub(super) fn finish(&mut self, plan: &SwarmPlan, mut acts: Agenda<'_>) -> Outcome {
        let failure = self.attack(&mut acts, Timestamp::ZERO + plan.length);
        let failure = failure.or_else(|| self.recover());
        let failure = failure.or_else(|| self.await_operations());
        let failure = failure.or_else(|| self.end());
        Outcome {
            seed: plan.seed,
            trace: self.world.trace().hash(),
            nodes: plan.lab.cluster.members.len(),
            elapsed: self.world.now().into(),
            exempted: Exemptions::of(&self.world),
            reached: self.reached.clone(),
            failure,
        }
    }

    /// The safety phase up to `end`: anything may fail, no rule may break.
    pub(super) fn attack(&mut self, acts: &mut Agenda<'_>, end: Timestamp) -> Option<Failure> {
        loop {
            let next_act = acts.front().map(|(at, _)| Timestamp::ZERO + *at);
            let next_heal = self.open.iter().map(|(at, _)| *at).min();
            let next = [next_act, next_heal].into_iter().flatten().min();
            let until = next.unwrap_or(end).min(end);
            if let Some(failure) = self.run_to(until) {
                return Some(failure);
            }
            if until >= end || self.stopped {
                return None;
            }
            self.heal_due();
            while let Some((at, act)) = acts.front()
                && Timestamp::ZERO + *at <= self.world.now()
            {
                self.act(act);
                acts.pop_front();
            }
            // Whoever watches sees what the acts did at their time, not at the next change.
            let failure = self.run_to(until);
            if failure.is_some() || self.stopped {
                return failure;
            }
        }
    }

    /// The cluster has recovered: what is still open of the operations has to end.
    fn await_operations(&mut self) -> Option<Failure> {
        let mut failure = self.operations.poll(&mut self.world, true);
        while failure.is_none() && !self.stopped && !self.operations.is_empty() {
            failure = self.run_to(self.world.now() + Duration::from_secs(1));
        }
        failure
    }

    /// The checks at the end of a run that was not stopped.
    fn end(&mut self) -> Option<Failure> {
        if !self.stopped {
            self.world.finish_checks();
            self.world.end_lab();
        }
        self.world.checkers.violations().first().map(unsafe_at)
    }

    fn run_to(&mut self, until: Timestamp) -> Option<Failure> {
        loop {
            let limit = until.min(self.operations.deadline().max(self.world.now()));
            let stop = self.world.run_to_change(limit);
            if let Some(violation) = self.world.checkers.violations().first() {
                return Some(unsafe_at(violation));
            }
            self.reached.observe(&self.world);
            self.stopped |= !(self.watch)(&self.world);
            let unended = self.operations.poll(&mut self.world, !self.open.is_empty());
            if unended.is_some() || (stop == Stop::Time && limit == until) || self.stopped {
                return unended;
            }
        }
    }

    fn act(&mut self, act: &Act) {
        match act {
            Act::Break { faults, lasts } => {
                let id = faults::next_id(&mut self.world);
                for fault in faults {
                    let done = faults::inject(&mut self.world, id, *fault);
                    play::backend::log_failure(&mut self.world, done);
                }
                self.open.push((self.world.now() + *lasts, id));
            }
            Act::AdminAction(AdminAction::PreventQuorum(node)) => self.start_to_join(*node),
            Act::AdminAction(AdminAction::ForceQuorum(node)) => self.force_quorum(*node),
            Act::AdminAction(AdminAction::Add(node)) => self.add(*node),
            Act::AdminAction(AdminAction::Upgrade(node)) => self.upgrade(*node),
            Act::AdminAction(AdminAction::Operate(operation)) => {
                self.another_quorum |= matches!(operation, Operation::SetWitness(..));
                if let Some(command) = operation.command(&self.world.plan) {
                    self.ask(command);
                }
            }
            Act::AdminAction(AdminAction::Command(command)) => {
                if let Some(command) = command.command(&self.world.plan) {
                    self.undo_later(super::commands::undo(&command));
                    self.ask(command);
                }
            }
            Act::AdminAction(action) => self.do_action(*action),
        }
    }

    fn do_action(&mut self, action: AdminAction) {
        self.another_quorum |= matches!(action, AdminAction::SetQuorum(..));
        if let AdminAction::Set(setting) = action {
            self.undo_later(setting.undo());
        }
        if let Some(command) = action.command() {
            self.ask(command);
        }
    }

    fn undo_later(&mut self, command: Option<AdminCommand>) {
        let command = command.filter(|command| !self.undo.contains(command));
        self.undo.extend(command);
    }

    /// Whoever runs in a cluster is left alone.
    fn start_to_join(&mut self, node: NodeId) {
        if self.is_waiting(node) {
            self.told_to_join.insert(node);
            let start = StartMode::PreventQuorum;
            machines::start_with(&mut self.world, node, start);
        }
    }

    /// Whether another partition has quorum or not: the administrator cannot know.
    fn force_quorum(&mut self, node: NodeId) {
        if self.is_waiting(node) {
            let nodes = NodeSet::one(node);
            machines::start_with(&mut self.world, node, StartMode::ForceQuorum { nodes });
        }
    }

    /// Whether a node's machine runs and the node is no active member.
    fn is_waiting(&self, node: NodeId) -> bool {
        matches!(
            self.world.run_state(node),
            RunState::Running | RunState::Stopped
        ) && !self.is_active(node)
    }

    /// One that has the next release already waits until the functional level is raised.
    fn upgrade(&mut self, node: NodeId) {
        let level = self.world.functional_level();
        if self.world.version(node) == level
            && let Some(next) = level.next()
        {
            machines::install(&mut self.world, node, next);
        }
    }

    /// Adds a node that the cluster does not know any more. One that was down when it was evicted
    /// still believes to be a member: its service is stopped first, and its database cleared when
    /// it is set up.
    pub(super) fn add(&mut self, node: NodeId) {
        let seen = Observation::of(&self.world);
        let powered = matches!(
            self.world.run_state(node),
            RunState::Running | RunState::Stopped
        );
        if !powered || !self.is_unknown(&seen, node) {
            return;
        }
        let level = self.world.functional_level();
        if !self.world.version(node).fits(level) {
            // The cluster was upgraded without it.
            machines::install(&mut self.world, node, level);
            return;
        }
        if let Some((asked, command)) = seen.quorate().first().zip(self.world.addition(node)) {
            machines::stop(&mut self.world, node);
            requests::ask(&mut self.world, asked, command);
        }
    }

    /// Whether the members of the cluster have no such node in their configuration.
    pub(super) fn is_unknown(&self, seen: &Observation, node: NodeId) -> bool {
        let member = seen.quorate().first();
        let snapshot = member.and_then(|member| self.world.snapshot(member));
        let key = NodeSettings::key(node);
        snapshot.is_some_and(|it| !it.hive.keys().contains_key(key.as_str()))
    }

    pub(super) fn is_active(&self, node: NodeId) -> bool {
        self.world.snapshot(node).is_some_and(is_active)
    }

    /// Asks the lowest live node, whether it is a member or not: an answer is a matter of luck.
    fn ask(&mut self, command: AdminCommand) {
        if let Some(node) = self.world.live().first() {
            let request = requests::ask(&mut self.world, node, command);
            self.operations.follow(&self.world, node, request);
        }
    }

    fn heal_due(&mut self) {
        let now = self.world.now();
        let (due, open) = std::mem::take(&mut self.open)
            .into_iter()
            .partition(|(at, _)| *at <= now);
        self.open = open;
        for (_, fault) in due {
            faults::heal(&mut self.world, fault);
        }
    }
}

pub(super) fn unsafe_at(violation: &Violation) -> Failure {
    Failure {
        kind: FailureKind::Safety,
        invariant: Some(violation.checker.to_owned()),
        clause: Some(violation.clause.to_owned()),
        at: violation.at.into(),
        what: violation.what.clone(),
    }
}
