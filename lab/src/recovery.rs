//! What an administrator does once all faults are over, so that the cluster is whole again.
//!
//! `heal` ends faults. What the cluster has made of them meanwhile is its own affair, and some of
//! it lasts: a machine without power, a node in quarantine, a resource that was given up.

use std::collections::BTreeSet;
use std::time::Duration;

use base::{
    DiskId, GroupId, NodeId, NodeSet, NodeStanding, ResourceId, ResourceState, StartMode, Timestamp,
};
use play::backend::FaultCommand;
use play::log::{What, WorldEvent};
use play::{Backend, Session, faults, machines};
use surroundings::{Fault, Life};
use top::api::AdminCommand;

use crate::Live;

/// How long after the end of all faults somebody looks after the cluster.
const PATIENCE: Duration = Duration::from_secs(300);
/// How often.
const LOOK_EVERY: Duration = Duration::from_secs(2);

/// Ends the faults of one node's machine, and does nothing else.
pub(crate) fn machine(world: &mut Live, name: &str) -> Result<(), String> {
    let node = world.plan.names.node(name);
    let node = node.ok_or_else(|| format!("there is no node `{name}`"))?;
    let mut standing = Vec::new();
    for entry in world.log.entries() {
        match &entry.what {
            What::World(WorldEvent::Fault(id, Fault::Machine(of, _))) if *of == node => {
                standing.push(*id);
            }
            What::World(WorldEvent::Healed(id)) => standing.retain(|it| it != id),
            _ => {}
        }
    }
    standing.into_iter().for_each(|id| faults::heal(world, id));
    Ok(())
}

/// Somebody looks after the cluster.
#[derive(Debug)]
pub(crate) struct Recovery {
    until: Timestamp,
    next: Timestamp,
    /// Disks that had failed when somebody looked last.
    failed: BTreeSet<DiskId>,
}

impl Recovery {
    /// Begins now: machines that lost their power behind the lab's back get it again.
    pub(crate) fn begin(session: &mut Session<Live>) -> Self {
        let world = session.world_mut();
        for node in world.plan.all().iter() {
            machines::power_on(world, node);
        }
        world.end_hangs();
        let now = world.now();
        Self {
            until: now + PATIENCE * world.speed(),
            next: now + LOOK_EVERY * world.speed(),
            failed: BTreeSet::new(),
        }
    }

    /// When it wants to look next.
    pub(crate) fn next(&self) -> Timestamp {
        self.next
    }

    /// Looks, if it is time, and does what is needed; whether there may be more to do.
    pub(crate) fn go_on(&mut self, session: &mut Session<Live>) -> bool {
        let now = session.world().now();
        if now < self.next {
            return true;
        }
        self.next = now + LOOK_EVERY * session.world().speed();
        let left_out = free_from_quarantine(session);
        let given_up = given_up(session);
        for resource in &given_up {
            // Nobody to ask now: the next look tries again.
            let _later = session.request(AdminCommand::OnlineResource {
                resource: *resource,
            });
        }
        self.restart_arrays(session, &given_up);
        let is_whole = left_out == 0 && given_up.is_empty() && all_are_members(session);
        (!is_whole || is_under_way(session)) && now < self.until
    }
}

impl Recovery {
    /// An array that had no room for its reservations refuses them until it is started again, so
    /// disks that fail time and again have that done.
    fn restart_arrays(&mut self, session: &mut Session<Live>, given_up: &[ResourceId]) {
        let world = session.world_mut();
        let failed = given_up
            .iter()
            .filter_map(|it| faults::disk_of(&world.plan, *it));
        let failed: BTreeSet<DiskId> = failed.collect();
        let again = |it: &&plan::Disk| failed.contains(&it.id) && self.failed.contains(&it.id);
        let arrays = world.plan.disks.iter().filter(again).map(|it| it.array);
        let arrays: BTreeSet<usize> = arrays.collect();
        // Whoever has just been started again is given some time.
        self.failed = if arrays.is_empty() {
            failed
        } else {
            BTreeSet::new()
        };
        for array in arrays {
            faults::apply(world, FaultCommand::CycleArray(array));
        }
    }
}

/// Whether a node or a resource is on its way, and may yet be turned away or fail.
fn is_under_way(session: &Session<Live>) -> bool {
    let seen = session.observe();
    let mut states = seen.resources.values().flat_map(|it| it.on.values());
    session.world().is_starting() || states.any(|it| *it == ResourceState::OnlinePending)
}

fn all_are_members(session: &Session<Live>) -> bool {
    let world = session.world();
    let seen = session.observe();
    let runs = |node: &NodeId| world.life(*node) != Life::Stopped;
    let wanted: NodeSet = world.plan.all().iter().filter(runs).collect();
    wanted.is_subset(seen.quorate())
}

/// Starts quarantined nodes so that they are let in; how many there were.
fn free_from_quarantine(session: &mut Session<Live>) -> usize {
    let seen = session.observe();
    let nodes = seen.nodes.iter();
    let quarantined = nodes.filter(|(_, it)| {
        it.standing == NodeStanding::Quarantined && !it.quorate && it.life == Life::Running
    });
    let quarantined: Vec<NodeId> = quarantined.map(|(node, _)| *node).collect();
    for node in &quarantined {
        let world = session.world_mut();
        machines::start_with(world, *node, StartMode::ClearQuarantine);
    }
    quarantined.len()
}

/// Resources that have failed, or are offline because of one that has, though an administrator
/// wants them online.
fn given_up(session: &Session<Live>) -> Vec<ResourceId> {
    let seen = session.observe();
    let model = &session.world().plan.model;
    if seen.quorate().is_empty() {
        return Vec::new();
    }
    let state = |resource: &ResourceId| seen.resources.get(resource).and_then(|it| it.state());
    let has_failed = |group: GroupId| {
        let mut of_group = model.of_group(group);
        of_group.any(|(resource, _)| state(&resource) == Some(ResourceState::Failed))
    };
    let wanted = model.resources.iter().filter(|(resource, settings)| {
        let group = model.groups.get(&settings.group);
        group.is_some_and(|it| it.persistent_state)
            && settings.persistent_state != Some(false)
            && has_failed(settings.group)
            && matches!(
                state(resource),
                Some(ResourceState::Failed | ResourceState::Offline)
            )
    });
    wanted.map(|(resource, _)| *resource).collect()
}
