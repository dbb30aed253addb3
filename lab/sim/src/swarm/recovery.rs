//! The liveness phase of a seed: nothing fails any more, and an administrator brings back what does
//! not come by itself.

use std::time::Duration;

use base::{GroupState, NodeId, NodeSet, NodeState, PaxosTag, ResourceState, StartMode};
use middle::settings::NodeSettings;
use plan::{Names, Plan};
use play::observation::{Observation, ResourceSeen};
use play::recovery::clear_quarantine;
use play::report::FailureKind;
use play::{Backend, faults, machines, requests};
use surroundings::RunState;
use top::api::AdminCommand;
use top::rcm::model::CORE_GROUP;

use super::phases::{Run, unsafe_at};
use super::requests::planned_quorum;
use super::{AdminAction, Failure};

/// How long a cluster without faults may take until everything is back: boots, joins, and whatever
/// restart policies wait for.
const LIVENESS_MAX: Duration = Duration::from_secs(15 * 60);
/// How often the administrator asks again for groups that are not online.
const ASK_EVERY: Duration = Duration::from_secs(120);
/// How many rounds the return of one node may take: it may have to be upgraded before it is added,
/// and evicted before that.
const ROUNDS_PER_NODE: u32 = 3;

impl Run<'_> {
    /// The liveness phase: all faults end, and everything must come back in time.
    pub(super) fn recover(&mut self) -> Option<Failure> {
        if self.stopped {
            return None;
        }
        for (_, fault) in std::mem::take(&mut self.open) {
            faults::heal(&mut self.world, fault);
        }
        let nodes: Vec<_> = self.world.plan.all().iter().collect();
        for node in nodes {
            self.forget_start_to_join(node);
            match self.world.run_state(node) {
                RunState::Off => machines::power_on(&mut self.world, node),
                RunState::Frozen => {
                    let done = machines::thaw(&mut self.world, node);
                    play::backend::log_failure(&mut self.world, done);
                }
                RunState::Stopped => machines::start(&mut self.world, node),
                RunState::Running => self.start_to_form(node),
            }
        }
        let mut limit = self.world.now() + LIVENESS_MAX;
        // Whoever was evicted comes back in a round of its own, after others that prepare it.
        let mut rounds_more = ROUNDS_PER_NODE * self.world.plan.all().len();
        while self.world.now() < limit {
            if self.bring_back() && rounds_more > 0 {
                rounds_more -= 1;
                limit = limit + ASK_EVERY;
            }
            let until = (self.world.now() + ASK_EVERY).min(limit);
            let (watch, stopped) = (&mut self.watch, &mut self.stopped);
            let another_quorum = self.another_quorum;
            let back = self.world.run_until(until, |world| {
                *stopped |= !watch(world);
                *stopped
                    || !world.checkers.violations().is_empty()
                    || missing(&Observation::of(world), &world.plan.names, another_quorum).is_none()
            });
            if let Some(violation) = self.world.checkers.violations().first() {
                return Some(unsafe_at(violation));
            }
            if back {
                return None;
            }
        }
        let seen = Observation::of(&self.world);
        missing(&seen, &self.world.plan.names, self.another_quorum).map(|what| Failure {
            kind: FailureKind::Liveness,
            invariant: None,
            clause: None,
            at: self.world.now().into(),
            what,
        })
    }

    /// What an administrator does after a bad day: ends all quarantines and pauses, asks for all
    /// groups, and once everybody else is there adds the nodes that were evicted, one at a time.
    /// True if this is not the last round for sure.
    fn bring_back(&mut self) -> bool {
        let seen = Observation::of(&self.world);
        for (node, it) in &seen.nodes {
            if !clear_quarantine(&mut self.world, *node, it) && it.run_state == RunState::Stopped {
                machines::start(&mut self.world, *node);
            }
        }
        let Some(at) = seen.quorate().first() else {
            return false;
        };
        let unknown = self.unknown(&seen);
        if seen.quorate().union(unknown) == self.world.plan.all()
            && let Some(node) = unknown.first()
        {
            self.add(node);
        }
        self.ask_for_all(&seen, at, unknown);
        !unknown.is_empty()
    }

    fn ask_for_all(&mut self, seen: &Observation, at: NodeId, unknown: NodeSet) {
        let known = seen.nodes.keys().filter(|it| !unknown.contains(**it));
        let half_added = known.filter(|it| self.is_half_added(**it));
        let out = half_added.map(|node| AdminCommand::EvictNode { node: *node });
        let paused = seen.nodes.iter();
        let paused = paused.filter(|(_, it)| it.state == NodeState::Paused);
        let resume = paused.map(|(node, _)| AdminCommand::ResumeNode {
            node: *node,
            failback: None,
        });
        let groups = seen.groups.iter();
        let broken =
            groups.filter(|(_, it)| it.resources > 0 && it.state != Some(GroupState::Online));
        let online = broken.map(|(group, _)| AdminCommand::OnlineGroup { group: *group });
        let mut commands: Vec<AdminCommand> = self.undo.clone();
        commands.extend(out.chain(resume).chain(online));
        let plan = &self.world.plan;
        commands.extend(forced_failovers(seen, plan, unknown));
        let quorum = self.another_quorum.then(|| planned_quorum(plan));
        commands.extend(quorum.and_then(AdminAction::command));
        for command in commands {
            requests::ask(&mut self.world, at, command);
        }
    }

    fn unknown(&self, seen: &Observation) -> NodeSet {
        let nodes = seen.nodes.keys().copied();
        nodes.filter(|it| self.is_unknown(seen, *it)).collect()
    }

    /// Whether a node does not know itself, which the cluster may do: whoever was asked to add it
    /// ended before it was set up. It has to be evicted before it can be added.
    fn is_half_added(&self, node: NodeId) -> bool {
        let snapshot = self.world.snapshot(node);
        snapshot.is_some_and(|it| !it.hive.keys().contains_key(&*NodeSettings::key(node)))
    }

    /// The option stays with a machine whose service could not start yet.
    fn forget_start_to_join(&mut self, node: NodeId) {
        let machine = self.world.state_mut().machine_mut(node);
        if let Some(machine) = machine.filter(|it| it.start == StartMode::PreventQuorum) {
            machine.start = StartMode::Normal;
        }
    }

    /// A node that was told to join only would wait for ever where all were.
    fn start_to_form(&mut self, node: NodeId) {
        if self.told_to_join.contains(node) && !self.is_active(node) {
            machines::start_with(&mut self.world, node, StartMode::Normal);
        }
    }
}

/// An availability group without a primary may have no replica that could take over by itself.
fn forced_failovers(seen: &Observation, plan: &Plan, unknown: NodeSet) -> Vec<AdminCommand> {
    let is_online =
        |id| seen.resources.get(id).and_then(ResourceSeen::state) == Some(ResourceState::Online);
    let down = plan.products.sql.iter().filter(|(id, _)| !is_online(*id));
    let actions = down.filter_map(|(id, it)| {
        Some(AdminAction::FailOver(
            *id,
            it.nodes().difference(unknown).first()?,
            true,
        ))
    });
    actions.filter_map(AdminAction::command).collect()
}

/// What keeps the cluster from being whole; nothing when it is.
fn missing(seen: &Observation, names: &Names, another_quorum: bool) -> Option<String> {
    let all = seen.nodes.len();
    let mut tags: Vec<PaxosTag> = Vec::new();
    for (node, it) in &seen.nodes {
        if !it.quorate || usize::try_from(it.view.len()) != Ok(all) {
            return Some(format!(
                "{} is {}, in a view of {} of {all} nodes: {}",
                names.of_node(*node),
                it.state.label(),
                it.view.len(),
                names.of_nodes(it.view)
            ));
        }
        tags.extend(it.tag);
    }
    if tags.windows(2).any(|pair| pair[0] != pair[1]) {
        let tags: Vec<String> = tags.iter().map(ToString::to_string).collect();
        return Some(format!("the replicas differ: {}", tags.join(", ")));
    }
    for (group, it) in &seen.groups {
        // The witness may be another resource by now, which the lab does not know.
        let without_witness = another_quorum && *group == CORE_GROUP;
        let partial = without_witness && it.state == Some(GroupState::PartialOnline);
        // A group without resources has nothing to bring online.
        if it.resources > 0 && it.state != Some(GroupState::Online) && !partial {
            let state = it.state.map_or("on several nodes", GroupState::label);
            return Some(format!("group {} is {state}", names.of_group(*group)));
        }
    }
    None
}
