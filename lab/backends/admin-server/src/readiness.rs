//! Finds the nodes and roles that `up --wait` and `heal --wait` still wait for, on any backend. The
//! daemon of a lab of real processes also waits for their programs.

use admin_api::Response;
use base::{GroupId, NodeSet, NodeState, ResourceId, ResourceState};
use lab_backend::observation::Observation;
use lab_backend::{Backend, is_elsewhere};
use lab_session::{Rest, Session};
use top::rcm::model::{ColdStart, Priority};

use crate::status;

/// Returns the members that are not up.
#[must_use]
pub fn late_nodes(world: &dyn Backend, seen: &Observation) -> NodeSet {
    world.those(|machine| {
        let seen = seen.nodes.get(&machine.id).filter(|it| it.quorate);
        let is_up = seen.is_some_and(|it| matches!(it.state, NodeState::Up | NodeState::Paused));
        !is_up && !machine.evicted
    })
}

/// Returns the groups with a resource that is not online, although the cluster database says that
/// it starts with the cluster.
#[must_use]
pub fn late_roles(world: &dyn Backend, seen: &Observation) -> Vec<GroupId> {
    let model = &world.plan.model;
    let is_late = |id: ResourceId, group: GroupId| {
        let state = seen.resources.get(&id).and_then(|it| it.state());
        let is_plugged = |network| {
            let owner = seen.owner(group);
            owner.is_none_or(|owner| world.networks.of(owner.into()).any(|it| it == network))
        };
        model.is_kept_online(id)
            && state != Some(ResourceState::Online)
            && !is_elsewhere(model, id, is_plugged)
    };
    let late = model.groups.iter().filter(|(id, group)| {
        !world.plan.members.is_empty()
            && group.priority != Priority::NoAutoStart
            && group.cold_start != ColdStart::DoNotStart
            && group.resources.iter().any(|it| is_late(*it, **id))
    });
    late.map(|(id, _)| *id).collect()
}

/// Returns the nodes that need not be up after a `heal`: those that an administrator has stopped,
/// and all others if only one `node` was healed.
///
/// # Errors
/// There is no such node.
pub fn spared(session: &mut Session, node: Option<&str>) -> Result<NodeSet, String> {
    let node = node.map(|it| session.node(it)).transpose();
    let node = node.map_err(|why| why.to_string())?;
    let others = node.map(|it| session.world().plan.all().without(it));
    Ok(session.stopped_nodes().union(others.unwrap_or_default()))
}

/// Answers what a `heal` still waits for, given the lines on what is not ready.
pub fn after_heal(session: &mut Session, mut pending: Vec<String>) -> Response {
    // A role may be about to fail back, or to fail for a fault that nobody has noticed yet.
    if pending.is_empty() && session.unsettled_until(Rest::Settled).is_some() {
        pending.push("the cluster has not settled".to_owned());
    }
    if !pending.is_empty() {
        let faults = status::faults(session.world()).into_iter();
        pending.extend(faults.map(|it| format!("{it} is still in force")));
    }
    Response::Readiness { pending }
}

/// Describes the nodes and roles of a simulated lab that are not ready.
pub(crate) fn pending(session: &Session, spared: NodeSet) -> Vec<String> {
    let world = session.world();
    let names = &world.plan.names;
    let seen = session.observe();
    let nodes = late_nodes(world, &seen).difference(spared).iter();
    let nodes = nodes.map(|it| format!("node {} is not up", names.of_node(it)));
    let roles = late_roles(world, &seen).into_iter();
    let roles = roles.map(|it| format!("role {} is not online", names.of_group(it)));
    nodes.chain(roles).collect()
}
