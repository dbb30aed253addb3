//! The last stage of a run with random faults, after the faults have ended and the cluster has done
//! what it can alone. A simulated administrator restores what rightly stayed down, such as stopped
//! or evicted nodes. The run fails unless all nodes and groups are then back in time.

use std::time::Duration;

use base::{GroupState, NodeId, NodeSet, NodeState, PaxosTag, ResourceId, ResourceState};
use lab_backend::Backend;
use lab_backend::observation::{NodeSeen, Observation, ResourceSeen};
use lab_environment::RunState;
use lab_file::model::{Operation, StartOption};
use lab_plan::{Names, Plan};
use lab_report::report::FailureKind;
use middle::settings::NodeSettings;
use top::rcm::model::CORE_GROUP;
use top::restype::ResourceKind;

use super::Failure;
use super::phases::Run;
use crate::world::World;

/// How long a cluster without faults may take until everything is back: boots, joins, and whatever
/// restart policies wait for.
const LIVENESS_MAX: Duration = Duration::from_secs(15 * 60);
/// How often the administrator asks again for groups that are not online.
const ASK_EVERY: Duration = Duration::from_secs(120);
/// How long the administrator lets the repair of a network name take.
const REPAIR_TIME: Duration = Duration::from_secs(5);
/// How many rounds of the administrator's repairs it may take to bring one node back: the node may
/// have to be evicted, then upgraded, then added.
const ROUNDS_PER_NODE: u32 = 3;

impl Run<'_> {
    /// Repairs the cluster until all of it runs, which it must in time.
    pub(super) fn recover_with_help(&mut self) -> Result<(), Failure> {
        let undo = self.undo.clone();
        let missing = |world: &World| {
            let seen = Observation::of(world);
            missing(&seen, &world.plan.names, undo.has_another_quorum())
        };
        let mut limit = self.world().now() + LIVENESS_MAX;
        // Allow more rounds: each evicted node is added in a round of its own, after rounds that
        // prepare it.
        let mut rounds_more = ROUNDS_PER_NODE * self.world().plan.all().len();
        loop {
            self.repair_names()?;
            let seen = self.session.observe();
            let unknown = unknown(self.world(), &seen);
            if !unknown.is_empty() && rounds_more > 0 {
                rounds_more -= 1;
                limit = limit + ASK_EVERY;
            }
            let mut operations = starts(self.world(), &seen, &undo.told_to_join);
            if seen.quorate().is_empty() {
                stop_evicted(self.world(), &mut operations);
            } else {
                operations.extend(addition(self.world(), &seen, unknown));
                operations.extend_from_slice(&undo.operations);
                operations.extend(repairs(self.world(), &seen, unknown));
            }
            for operation in operations {
                self.act(&operation.into());
            }
            let until = (self.world().now() + ASK_EVERY).min(limit);
            self.run_until(until, |it| missing(it.world()).is_none())?;
            let Some(what) = missing(self.world()).filter(|_| !self.stopped) else {
                return Ok(());
            };
            if self.world().now() >= limit {
                return Err(Failure {
                    kind: FailureKind::Liveness,
                    invariant: None,
                    clause: None,
                    at: limit.into(),
                    what,
                });
            }
        }
    }

    /// Repairs the network names that have failed, and waits for the repairs: bringing a name
    /// online would fail until its new password is stored.
    fn repair_names(&mut self) -> Result<(), Failure> {
        let repairs = name_repairs(&self.session.observe(), &self.world().plan);
        if repairs.is_empty() {
            return Ok(());
        }
        for repair in repairs {
            self.act(&repair.into());
        }
        self.run_until(self.world().now() + REPAIR_TIME, |_| false)
    }
}

/// Returns the operations that start stopped or quarantined cluster services. They also restart
/// services that were started with PreventQuorum and so cannot form a cluster.
fn starts(world: &World, seen: &Observation, told_to_join: &[String]) -> Vec<Operation> {
    let start = |(node, it): (&NodeId, &NodeSeen)| {
        let name = world.plan.names.of_node(*node);
        let was_told = it.run_state == RunState::Running && told_to_join.contains(&name);
        let option = if it.is_kept_out() {
            StartOption::ClearQuarantine
        } else if !it.quorate && (was_told || it.run_state == RunState::Stopped) {
            StartOption::Plain
        } else {
            return None;
        };
        Some(Operation::StartNodes {
            nodes: vec![name],
            option: Some(option),
            service_switch: None,
        })
    };
    seen.nodes.iter().filter_map(start).collect()
}

/// Stops the nodes that have missed their eviction, which the newest database shows. A node that
/// has missed it too may otherwise keep forming a view with them, which never has quorum.
fn stop_evicted(world: &World, operations: &mut Vec<Operation>) {
    let newest = world
        .live()
        .iter()
        .filter_map(|it| world.snapshot(it))
        .max_by_key(|it| it.tag);
    let is_evicted = |node: &NodeId| {
        newest.is_some_and(|it| lacks(world, it.node, *node)) && !lacks(world, *node, *node)
    };
    for node in world.live().iter().filter(is_evicted) {
        operations.push(Operation::StopNodes {
            nodes: vec![world.plan.names.of_node(node)],
        });
    }
}

/// Returns the nodes that the members of the cluster do not have in their configuration.
fn unknown(world: &World, seen: &Observation) -> NodeSet {
    let member = seen.quorate().first();
    let nodes = seen.nodes.keys().copied();
    nodes
        .filter(|it| member.is_some_and(|member| lacks(world, member, *it)))
        .collect()
}

/// Returns whether the database of a running node has no entry for `other`.
fn lacks(world: &World, node: NodeId, other: NodeId) -> bool {
    let snapshot = world.snapshot(node);
    snapshot.is_some_and(|it| !it.hive.keys().contains_key(&*NodeSettings::key(other)))
}

/// Returns the operations that add one evicted node, once all other nodes are members. A node that
/// was down when it was evicted still has its old configuration, so it is cleared first.
fn addition(world: &World, seen: &Observation, unknown: NodeSet) -> Vec<Operation> {
    let is_due = seen.quorate().union(unknown) == world.plan.all();
    let Some(node) = unknown.first().filter(|_| is_due) else {
        return Vec::new();
    };
    let nodes = vec![world.plan.names.of_node(node)];
    let level = world.functional_level();
    if !world.version(node).fits(level) {
        // The cluster was upgraded while the node was evicted, so upgrade the node first.
        let release = level.to_string();
        return vec![Operation::UpgradeNodes { nodes, release }];
    }
    let clear = Operation::ClearNodes {
        nodes: nodes.clone(),
    };
    vec![clear, Operation::AddNodes { nodes }]
}

/// Returns the operations that end all pauses and bring all groups online. They also evict a node
/// that is missing from its own database, so that it can be added again. A node is left in that
/// state if the member that was adding it stops before the node is set up.
fn repairs(world: &World, seen: &Observation, unknown: NodeSet) -> Vec<Operation> {
    let names = &world.plan.names;
    let known = seen.nodes.keys().filter(|it| !unknown.contains(**it));
    let half_added = known.filter(|it| lacks(world, **it, **it));
    let evict = half_added.map(|it| Operation::EvictNodes {
        nodes: vec![names.of_node(*it)],
    });
    let paused = seen.nodes.iter();
    let paused = paused.filter(|(_, it)| it.state == NodeState::Paused);
    let resume = paused.map(|(node, _)| Operation::ResumeNode {
        node: names.of_node(*node),
        failback: false,
        by_policy: false,
    });
    let groups = seen.groups.iter();
    let broken = groups.filter(|(_, it)| it.resources > 0 && it.state != Some(GroupState::Online));
    let online = broken.map(|(group, _)| Operation::OnlineGroup {
        group: names.of_group(*group),
    });
    let failovers = forced_failovers(seen, &world.plan, unknown);
    evict.chain(resume).chain(online).chain(failovers).collect()
}

/// Returns the repairs of failed network names. After an interrupted repair, Active Directory has a
/// new password for the name that the cluster lacks.
fn name_repairs(seen: &Observation, plan: &Plan) -> Vec<Operation> {
    let has_domain = plan.directory.as_ref().is_some_and(|it| it.has_accounts);
    let has_failed =
        |id| seen.resources.get(id).and_then(ResourceSeen::state) == Some(ResourceState::Failed);
    let all = plan.model.resources.iter();
    let names = all.filter(|(_, it)| has_domain && it.kind() == ResourceKind::NetworkName);
    let repair = |(id, _): (&ResourceId, _)| Operation::RepairResource {
        dns_only: false,
        resource: plan.names.of_resource(*id),
    };
    names
        .filter(|(id, _)| has_failed(*id))
        .map(repair)
        .collect()
}

/// Returns forced failovers for availability groups that are not online, since those may have no
/// replica that can take over automatically.
fn forced_failovers(seen: &Observation, plan: &Plan, unknown: NodeSet) -> Vec<Operation> {
    let is_online =
        |id| seen.resources.get(id).and_then(ResourceSeen::state) == Some(ResourceState::Online);
    let down = plan.products.sql.iter().filter(|(id, _)| !is_online(*id));
    down.filter_map(|(id, it)| {
        Some(Operation::FailOverAvailabilityGroup {
            group: plan.names.of_group(plan.model.resources.get(id)?.group),
            to: plan.names.of_node(it.nodes().difference(unknown).first()?),
            allow_data_loss: true,
        })
    })
    .collect()
}

/// Describes the first way in which the cluster has not recovered; `None` if it has.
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
        // After a quorum change the witness may be a resource that the lab does not know.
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
