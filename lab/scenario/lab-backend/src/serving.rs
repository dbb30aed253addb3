//! The one definition of "serves": whether a client of a resource or a role gets an answer. A role
//! is a cluster group.
//!
//! Expectations, workloads, the outcomes of operations, the audit and the web page all use this
//! definition. Whether something serves depends on the real state of the disk, process, guest or
//! replica, whether or not the cluster has detected that state.

use std::fmt;

use base::ResourceState::{Failed, Online};
use base::{DiskId, GroupId, NetworkId, NodeId, NodeSet, ResourceId, VolumeState};
use lab_environment::products::Service;
use lab_file::model::GuestState;
use lab_plan::Plan;
use top::rcm::model::ResourceSettings;
use top::rcm::{ResourceParameters, is_elsewhere};

use crate::backend::Backend;
use crate::checkers::is_active;
use crate::lookup::{data_disks, disk_of};
use crate::observation::{has_failed, really_on};

/// A description of why clients get no answer.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OutageReason {
    /// The reason, as a clause.
    pub text: String,
    /// The key below `times` in a lab file that says how long it lasts.
    time_key: Option<&'static str>,
}

impl From<String> for OutageReason {
    fn from(text: String) -> Self {
        Self {
            text,
            time_key: None,
        }
    }
}

impl fmt::Display for OutageReason {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text)?;
        self.time_key
            .map_or(Ok(()), |key| write!(f, " (times.{key})"))
    }
}

/// Returns the node that serves the clients of a role. Every resource of the role is needed, except
/// the witness and those that an administrator keeps offline; see [`group_with`].
///
/// # Errors
/// No node serves the role.
pub fn group(world: &dyn Backend, group: GroupId) -> Result<NodeId, OutageReason> {
    let plan = &world.plan;
    let is_kept_offline = |it: &ResourceSettings| it.persistent_state == Some(false);
    group_with(world, group, &|id| {
        plan.witness_resource != Some(id)
            && !plan.model.resources.get(&id).is_some_and(is_kept_offline)
    })
}

/// Returns the node that serves the clients of a role. `is_needed` selects the resources that the
/// clients need.
///
/// Each needed resource has to be online on that node and to work, except for an address that has a
/// working alternative or belongs to another subnet. A role of virtual machines is served while its
/// guests run, even during a live migration and on an isolated host, unless another of its
/// resources has failed.
///
/// # Errors
/// No node serves the role.
pub fn group_with(
    world: &dyn Backend,
    group: GroupId,
    is_needed: &dyn Fn(ResourceId) -> bool,
) -> Result<NodeId, OutageReason> {
    let members = || world.plan.model.of_group(group);
    let mut hosts = NodeSet::EMPTY;
    for (id, _) in members().filter(|(id, it)| it.kind().is_machine() && is_needed(*id)) {
        hosts.insert(guest(world, id)?);
    }
    if hosts.is_empty() {
        let has_any = |node: &NodeId| members().any(|(id, _)| is_online(world, *node, id));
        hosts = world.awake().iter().filter(has_any).collect();
    }
    let mut outage = None;
    for node in hosts.iter() {
        match check_members(world, node, group, is_needed) {
            Ok(()) => return Ok(node),
            Err(why) => outage = outage.or(Some(why)),
        }
    }
    let name = || world.plan.names.of_group(group);
    Err(outage
        .unwrap_or_else(|| OutageReason::from(format!("{} is not online on any node", name()))))
}

/// Checks that a node serves a role, counting as needed the resources that the node has online; see
/// [`group_with`].
///
/// # Errors
/// One of these resources does not serve.
pub fn online_members(
    world: &dyn Backend,
    node: NodeId,
    group: GroupId,
) -> Result<(), OutageReason> {
    check_members(world, node, group, &|id| match world.snapshot(node) {
        Some(_) => is_reported_online(world, node, id),
        None => world.outside.runs(id).contains(node),
    })
}

/// Returns the node that serves a role while one of its guests migrates live, although the cluster
/// does not show the role as online then.
pub fn migrating(world: &dyn Backend, role: GroupId) -> Option<NodeId> {
    let model = &world.plan.model;
    let has_guest = model.has_machine(role);
    let is_wanted = has_guest && model.of_group(role).all(|(id, _)| model.is_kept_online(id));
    is_wanted.then(|| group(world, role).ok())?
}

/// Returns the node on which the guest of a virtual machine runs and answers.
///
/// # Errors
/// It does not run, or does not answer.
pub fn guest(world: &dyn Backend, machine: ResourceId) -> Result<NodeId, OutageReason> {
    let guest = world.outside.products().guest(machine);
    match guest.and_then(|it| it.host()) {
        Some(host) => resource(world, host, machine).map(|()| host),
        None => {
            let state = guest.map_or(GuestState::Off, |it| it.state());
            let name = world.plan.names.of_resource(machine);
            Err(OutageReason::from(format!(
                "the guest of {name} is {state}"
            )))
        }
    }
}

/// Checks that nothing keeps a resource from answering its clients on a node. Whether the resource
/// has been started there is not checked.
///
/// # Errors
/// The machine is off or frozen, or the resource has failed or does not answer.
pub fn resource(
    world: &dyn Backend,
    node: NodeId,
    resource: ResourceId,
) -> Result<(), OutageReason> {
    let names = &world.plan.names;
    let name = || names.of_resource(resource);
    let on = || names.of_node(node);
    let service = Service {
        plan: &world.plan,
        node,
        resource,
    };
    let of_disks = || disk_outage(world, node, resource);
    let why = match world.machine(node) {
        Some(machine) if !machine.powered => format!("{} has no power", on()),
        Some(machine) if !machine.is_awake() => {
            format!("{}, the host of {}, is frozen", on(), name())
        }
        _ if has_failed(world, node, resource) => format!("{} does not work on {}", name(), on()),
        _ if is_stuck(world, node, resource) => {
            format!("the I/O of {} is stuck on {}", name(), on())
        }
        _ if let Some((text, time_key)) = world.outside.products().outage(&service, of_disks) => {
            return Err(OutageReason { text, time_key });
        }
        _ if lacks_network(world, node, resource) => {
            format!("the guest of {} has no network on {}", name(), on())
        }
        _ if lacks_share(world, node, resource) => {
            format!("the share of {} is gone on {}", name(), on())
        }
        _ => return Ok(()),
    };
    Err(OutageReason::from(why))
}

/// Returns why a resource cannot use a disk with its data, if it cannot.
fn disk_outage(world: &dyn Backend, node: NodeId, resource: ResourceId) -> Option<String> {
    let names = &world.plan.names;
    let words = |disk| {
        (
            names.of_resource(resource),
            names.of_node(node),
            names.of_disk(disk),
        )
    };
    if let Some((name, on, disk)) = held_disk(world, node, resource).map(words) {
        return Some(format!(
            "the I/O of {name} on {on} waits for {disk} to return"
        ));
    }
    let (name, on, disk) = lost_disk(world, node, resource).map(words)?;
    Some(format!("{name} has lost {disk} on {on}"))
}

/// Returns whether the resource's own I/O is stuck on a node, or that of a disk with its data.
fn is_stuck(world: &dyn Backend, node: NodeId, resource: ResourceId) -> bool {
    let mut stuck = world.scripts.stuck_on(node).peekable();
    stuck.peek().is_some()
        && (stuck.any(|it| it == resource)
            || data_disks(&world.plan, resource).any(|it| world.is_stuck(node, it)))
}

/// Returns a disk whose held I/O a resource waits for: its own, or one with its data. Redirected
/// I/O of a shared volume waits if the coordinator's does.
fn held_disk(world: &dyn Backend, node: NodeId, resource: ResourceId) -> Option<DiskId> {
    if world.io_holds.is_empty() {
        return None;
    }
    let own = disk_of(&world.plan, resource);
    data_disks(&world.plan, resource).chain(own).find(|disk| {
        let volume = |on| world.snapshot(on)?.volumes.get(disk);
        let is_direct = volume(node).is_none_or(|it| it.state == VolumeState::Direct);
        let coordinates =
            |on: &NodeId| !is_direct && volume(*on).is_some_and(|it| it.is_coordinator);
        let through = world.live().iter().find(coordinates).unwrap_or(node);
        world.io_holds.has(through, *disk)
    })
}

/// Returns a disk that holds a resource's data and does not answer, if any. A shared volume only
/// has to be reachable from some node, because its I/O is redirected through another node where
/// necessary, and waits while the volume changes its coordinator.
fn lost_disk(world: &dyn Backend, node: NodeId, resource: ResourceId) -> Option<DiskId> {
    let plan = &world.plan;
    let volume = plan
        .products
        .machines
        .get(&resource)
        .and_then(|it| it.volume);
    // A slow disk is reached and healthy, but its I/O fails once the hold has expired.
    let serves = |node, disk| world.serves(node, disk) && !world.io_holds.has_expired(node, disk);
    data_disks(plan, resource).find(|disk| match volume == Some(*disk) {
        true => is_gone(world, node, *disk) || !world.awake().iter().any(|it| serves(it, *disk)),
        false => !serves(node, *disk),
    })
}

/// Returns whether a member has no shared volume on this disk, or waits for a volume that no node
/// will bring online.
fn is_gone(world: &dyn Backend, node: NodeId, disk: DiskId) -> bool {
    let Some(member) = world.snapshot(node).filter(|it| is_active(it)) else {
        return false;
    };
    let resource = world.plan.products.volumes.get(&disk);
    match member.volumes.get(&disk).map(|it| it.state) {
        None | Some(VolumeState::Offline | VolumeState::Inaccessible) => true,
        Some(VolumeState::Paused { .. }) => {
            resource.is_some_and(|it| !world.plan.model.is_kept_online(*it))
        }
        Some(_) => false,
    }
}

/// Returns the network that the guest of a virtual machine is on, if the lab names it.
pub fn guest_network(plan: &Plan, resource: ResourceId) -> Option<NetworkId> {
    plan.products.machines.get(&resource)?;
    plan.model
        .resources
        .get(&resource)?
        .parameters
        .hosted()?
        .network()
}

fn lacks_network(world: &dyn Backend, node: NodeId, resource: ResourceId) -> bool {
    guest_network(&world.plan, resource)
        .is_some_and(|it| !world.networks.is_linked(node.into(), it))
}

fn lacks_share(world: &dyn Backend, node: NodeId, resource: ResourceId) -> bool {
    let settings = world.plan.model.resources.get(&resource);
    settings.is_some_and(|it| matches!(it.parameters, ResourceParameters::FileShare { .. }))
        && world.outside.runs(resource).contains(node)
        && world.outside.share_flags(resource).is_none()
}

fn check_members(
    world: &dyn Backend,
    node: NodeId,
    group: GroupId,
    is_needed: &dyn Fn(ResourceId) -> bool,
) -> Result<(), OutageReason> {
    let model = &world.plan.model;
    let names = &world.plan.names;
    let needed = || model.of_group(group).filter(|(id, _)| is_needed(*id));
    let has_guest = needed().any(|(_, it)| it.kind().is_machine());
    let state = |id| world.snapshot(node)?.running.get(&id).copied();
    let check = |id| match state(id) {
        _ if is_online(world, node, id) => resource(world, node, id),
        other if has_guest && !matches!(other, Some(Online | Failed)) => Ok(()),
        _ => Err(OutageReason::from(format!(
            "{} is not online on {}",
            names.of_resource(id),
            names.of_node(node)
        ))),
    };
    let has_alternative = |id| {
        let items = model.of_group(group).flat_map(|(_, it)| &it.dependencies.0);
        let mut alternatives = items.filter(|it| it.contains(&id)).flatten();
        alternatives.any(|it| check(*it).is_ok())
    };
    let is_plugged = |network| world.networks.of(node.into()).any(|it| it == network);
    needed().try_for_each(|(id, settings)| match settings.parameters {
        _ if settings.kind().is_machine() => guest(world, id).map(|_| ()),
        _ if is_elsewhere(model, id, is_plugged) => Ok(()),
        ResourceParameters::IpAddress { .. } | ResourceParameters::Ipv6Address { .. }
            if has_alternative(id) =>
        {
            Ok(())
        }
        _ => check(id),
    })
}

fn is_online(world: &dyn Backend, node: NodeId, resource: ResourceId) -> bool {
    really_on(world, resource).contains(node) && is_reported_online(world, node, resource)
}

/// Returns whether a node's cluster service has a resource in the state Online.
pub fn is_reported_online(world: &dyn Backend, node: NodeId, resource: ResourceId) -> bool {
    let state = world
        .snapshot(node)
        .and_then(|it| it.running.get(&resource));
    state == Some(&Online)
}
