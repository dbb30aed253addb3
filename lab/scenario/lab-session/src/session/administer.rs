//! Does what an administrator does: chooses the member that gets a command, and starts, stops and
//! upgrades the nodes' machines.
//!
//! Whether a command is allowed is left to the cluster. Only what the cluster cannot see is refused
//! here, such as a machine without power.

use admin_api::StartOption;
use base::{Generation, NodeId, NodeSet, NodeState, StartMode, code};
use lab_backend::backend::{Backend, MachineCommand};
use lab_backend::machines;
use lab_backend::observation::{Observer, authority};
use lab_environment::RunState;
use middle::settings::{NodeSettings, Settings};
use top::api::{AdminCommand, Object};
use top::restype::{CheckpointKey, CheckpointKind};

use crate::operation::{ServiceWait, Underway};
use crate::settling::live_snapshots;
use crate::unfit::Unfit;

/// The lasting consequences of an administrator's earlier commands.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Administrator {
    /// The nodes that could not be cleaned up at their eviction. They cannot be added again before
    /// they are cleared.
    uncleared: NodeSet,
    /// The nodes that were started with ForceQuorum.
    pub(super) forced: NodeSet,
}

impl Administrator {
    /// Sends commands to the lowest active member that can carry them out.
    pub(super) fn send(
        &mut self,
        world: &mut dyn Backend,
        commands: Vec<AdminCommand>,
    ) -> Result<Underway, Unfit> {
        if commands.is_empty() {
            return Ok(Underway::of_requests(Vec::new()));
        }
        let quorate = Observer::of(world).quorate();
        let leaving = commands.iter().filter_map(|command| match command {
            AdminCommand::EvictNode { node } => Some(*node),
            _ => None,
        });
        // Prefer a member that is not being evicted, because an evicted node stops before it can
        // answer.
        let staying = quorate.difference(leaving.collect());
        // In a split brain, the node that a command names is in the view of only one side.
        let named = commands.iter().find_map(named_node);
        let observer = Observer::of(world);
        let knows = |it: &NodeId| named.is_some_and(|node| observer.node(*it).view.contains(node));
        let at = staying.iter().find(knows);
        let at = at.or(staying.first()).or(quorate.first());
        let at = at.ok_or(Unfit::NobodyToAsk)?;
        Ok(self.begin(world, at, commands))
    }

    /// Sends commands to the member `at`, unless the target of one of them cannot do its part.
    pub(super) fn begin(
        &mut self,
        world: &mut dyn Backend,
        at: NodeId,
        commands: Vec<AdminCommand>,
    ) -> Underway {
        if let Some((code, reason)) = commands.iter().find_map(|it| self.obstacle(world, it)) {
            return Underway::refused(code, reason);
        }
        for command in &commands {
            if let AdminCommand::EvictNode { node } = *command
                && is_configured(world, node)
            {
                let is_reached = node == at
                    || (world.awake().contains(node)
                        && world.networks.exchange(at.into(), node.into()));
                match is_reached {
                    true => self.uncleared.remove(node),
                    false => self.uncleared.insert(node),
                }
            }
        }
        Underway::begin(world, at, commands)
    }

    /// Returns the error number and the reason if a command's target cannot carry it out.
    fn obstacle(&self, world: &dyn Backend, command: &AdminCommand) -> Option<(u32, String)> {
        let name = |node| world.plan.names.of_node(node);
        match *command {
            AdminCommand::ResumeReplica { resource, node }
                if !world.awake().contains(node)
                    || world.outside.products().is_sql_silent(node, resource) =>
            {
                Some((
                    code::NODE_DOWN,
                    format!("SQL Server on {} does not answer", name(node)),
                ))
            }
            AdminCommand::AddNode { node, .. }
                if self.uncleared.contains(node) && !is_configured(world, node) =>
            {
                let why = "was evicted while it was down; clear it first (Clear-ClusterNode)";
                Some((code::NODE_ALREADY_MEMBER, format!("{} {why}", name(node))))
            }
            _ => None,
        }
    }

    /// Stops the cluster service of evicted nodes, and lets them be added again. Clearing all
    /// servers of a stopped cluster at once destroys it: they lose its database.
    pub(super) fn clear(&mut self, world: &mut dyn Backend, nodes: Vec<NodeId>) -> Underway {
        for &node in &nodes {
            if let Err(why) = check_power(world, node) {
                return Underway::refused(code::NODE_DOWN, why.to_string());
            }
            if is_configured(world, node) {
                let name = world.plan.names.of_node(node);
                let reason = format!("{name} is a node of the cluster; evict it first");
                return Underway::refused(code::NODE_ALREADY_MEMBER, reason);
            }
        }
        let destroys = world
            .plan
            .all()
            .iter()
            .all(|it| nodes.contains(&it) && world.run_state(it) == RunState::Stopped);
        let waits = nodes.into_iter().map(|node| {
            let wait = ServiceWait::end(world, node);
            self.uncleared.remove(node);
            machines::stop(world, node);
            if destroys {
                machines::clear(world, node);
            }
            wait
        });
        Underway::of_services(waits.collect())
    }

    /// Starts the cluster service of nodes that are not active members.
    pub(super) fn start(
        &mut self,
        world: &mut dyn Backend,
        nodes: &[NodeId],
        option: StartOption,
    ) -> Result<Underway, Unfit> {
        for node in nodes {
            check_power(world, *node)?;
            let snapshot = world.snapshot(*node);
            if snapshot.is_some_and(|it| it.state != NodeState::Joining) {
                return Err(Unfit::UpAlready(world.plan.names.of_node(*node)));
            }
        }
        let listed: NodeSet = nodes.iter().copied().collect();
        if option == StartOption::ForceQuorum {
            self.forced = self.forced.union(listed);
        }
        let start = match option {
            StartOption::Plain => StartMode::Normal,
            StartOption::ForceQuorum => StartMode::ForceQuorum { nodes: listed },
            StartOption::PreventQuorum => StartMode::PreventQuorum,
            StartOption::ClearQuarantine => StartMode::ClearQuarantine,
            StartOption::FixQuorum => StartMode::FixQuorum,
            StartOption::NoQuorumLogging => StartMode::NoQuorumLogging,
            StartOption::ResetQuorumLog => StartMode::ResetQuorumLog,
            StartOption::NoEventReplication => StartMode::NoEventReplication,
        };
        let mut waits = Vec::new();
        for &node in nodes {
            let prevented = start == StartMode::Normal && needs_prevent_quorum(world, node);
            let start = if prevented {
                StartMode::PreventQuorum
            } else {
                start
            };
            waits.push(ServiceWait::start_with(world, node, start));
            machines::start_with(world, node, start);
        }
        Ok(Underway::of_services(waits))
    }
}

/// Stops the cluster service of nodes gracefully.
pub(super) fn stop(world: &mut dyn Backend, nodes: Vec<NodeId>) -> Result<Underway, Unfit> {
    let mut waits = Vec::new();
    for node in nodes {
        waits.push(ServiceWait::end(world, node));
        machines::stop(world, node);
    }
    Ok(Underway::of_services(waits))
}

/// Reboots nodes into another release of Windows Server.
pub(super) fn upgrade(
    world: &mut dyn Backend,
    nodes: Vec<NodeId>,
    release: Generation,
) -> Result<Underway, Unfit> {
    let mut waits = Vec::new();
    for node in nodes {
        check_power(world, node)?;
        waits.push(ServiceWait::reboot(world, node));
        machines::install(world, node, release);
    }
    Ok(Underway::of_services(waits))
}

/// Writes a value on the selected nodes. `key` is taken as a registry key, unless a resource
/// checkpoints a crypto key container of that name and none checkpoints such a registry key.
pub(super) fn write_key(
    world: &mut dyn Backend,
    nodes: Vec<NodeId>,
    key: &str,
    value: &str,
) -> Result<(), Unfit> {
    let [key, container] =
        [CheckpointKind::Registry, CheckpointKind::Crypto].map(|kind| CheckpointKey {
            kind,
            name: key.to_owned(),
        });
    let resources = &world.plan.model.resources;
    let is_watched = |key| resources.values().any(|it| it.checkpoints.contains(key));
    let key = if is_watched(&container) && !is_watched(&key) {
        container
    } else {
        key
    };
    for node in nodes {
        check_power(world, node)?;
        world.control(node, MachineCommand::WriteRegistry(&key, value.as_bytes()))?;
    }
    Ok(())
}

/// Returns whether the cluster database requires a node to be started so that it can join a
/// cluster but not form one (NeedsPreventQuorum; reference section 4.3).
fn needs_prevent_quorum(world: &dyn Backend, node: NodeId) -> bool {
    let key = NodeSettings::key(node);
    let mut active = live_snapshots(world).filter(|it| it.ready);
    active.any(|it| it.hive.dword(&key, "NeedsPreventQuorum") == Some(1))
}

/// Returns whether the members have this node in their configuration.
fn is_configured(world: &dyn Backend, node: NodeId) -> bool {
    authority(world).is_some_and(|it| Settings::read(&it.hive).nodes.contains_key(&node))
}

fn check_power(world: &dyn Backend, node: NodeId) -> Result<(), Unfit> {
    match world.run_state(node) {
        RunState::Off => Err(Unfit::NoPower(world.plan.names.of_node(node))),
        _ => Ok(()),
    }
}

/// Returns the node that a command is about, or to which it moves something.
fn named_node(command: &AdminCommand) -> Option<NodeId> {
    use AdminCommand as C;
    match *command {
        C::MoveGroup { to, .. }
        | C::QueueMove { to, .. }
        | C::MoveGroupBy { to, .. }
        | C::MigrateMachine { to, .. }
        | C::PlaceAvailableStorage { to } => to,
        C::PauseNode { node, .. }
        | C::DrainTo { node, .. }
        | C::ResumeNode { node, .. }
        | C::ResumeReplica { node, .. }
        | C::FailOverReplica { to: node, .. }
        | C::VolumeIo { at: node, .. }
        | C::SetProperty {
            object: Object::Node { node },
            ..
        } => Some(node),
        _ => None,
    }
}
