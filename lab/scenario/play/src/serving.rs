//! The one definition of "serves": whether a client of a resource or a role gets an answer.
//!
//! Expectations, workloads, the outcomes of operations, the audit and the page read it here. It
//! follows the disk, process, guest or replica itself, whatever the cluster has noticed so far.

use std::fmt;

use base::{DiskId, GroupId, NodeId, ResourceId, ResourceState, VolumeState};
use file::model::GuestState;
use plan::Plan;
use top::rcm::model::ResourceSettings;
use top::rcm::{ResourceParameters, is_elsewhere};

use crate::backend::Backend;
use crate::checkers::is_active;
use crate::faults::disk_of;
use crate::observation::really_on;

/// Why clients get no answer, in words.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Outage(String);

impl fmt::Display for Outage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

/// Returns the node that serves the clients of a role.
///
/// A role of virtual machines is served while its guests run, also during a live migration and on
/// an isolated host. Any other role needs all resources that no administrator keeps offline, and
/// one of its addresses.
///
/// # Errors
/// No node serves it.
pub fn group(world: &dyn Backend, group: GroupId) -> Result<NodeId, Outage> {
    let members = || world.plan.model.of_group(group);
    let mut host = None;
    for (id, _) in members().filter(|(_, it)| it.kind().is_machine()) {
        host = Some(guest(world, id)?);
    }
    if let Some(host) = host {
        return Ok(host);
    }
    let mut outage = None;
    for node in world.awake().iter() {
        if members().any(|(id, _)| is_online(world, node, id)) {
            match check_members(world, node, group) {
                Ok(()) => return Ok(node),
                Err(why) => outage = outage.or(Some(why)),
            }
        }
    }
    let name = || world.plan.names.of_group(group);
    Err(outage.unwrap_or_else(|| Outage(format!("{} is not online on any node", name()))))
}

/// Returns the node on which the guest of a virtual machine runs and answers.
///
/// # Errors
/// It does not run, or does not answer.
pub fn guest(world: &dyn Backend, machine: ResourceId) -> Result<NodeId, Outage> {
    let guest = world.outside.products().guest(machine);
    match guest.and_then(|it| it.host()) {
        Some(host) => resource(world, host, machine).map(|()| host),
        None => {
            let state = guest.map_or(GuestState::Off, |it| it.state());
            let name = world.plan.names.of_resource(machine);
            Err(Outage(format!("the guest of {name} is {state}")))
        }
    }
}

/// Checks that nothing keeps a resource from answering its clients on a node. Whether the resource
/// has been started there is not checked.
///
/// # Errors
/// The machine stands still, or the resource has failed or does not answer.
pub fn resource(world: &dyn Backend, node: NodeId, resource: ResourceId) -> Result<(), Outage> {
    let names = &world.plan.names;
    let (name, on) = (|| names.of_resource(resource), || names.of_node(node));
    let products = world.outside.products();
    let is_paused = |it: &surroundings::products::Guest| it.state() == GuestState::PausedCritical;
    let why = match world.machine(node) {
        Some(machine) if !machine.powered => format!("{} has no power", on()),
        Some(machine) if !machine.is_awake() => {
            format!("{}, the host of {}, is frozen", on(), name())
        }
        _ if has_failed(world, node, resource) => format!("{} does not work on {}", name(), on()),
        _ if is_stuck(world, node, resource) => {
            format!("the I/O of {} is stuck on {}", name(), on())
        }
        _ if products.guest(resource).is_some_and(is_paused) => {
            format!("the guest of {} is Paused-Critical", name())
        }
        _ if let Some(disk) = lost_disk(world, node, resource) => {
            format!("{} has lost {} on {}", name(), names.of_disk(disk), on())
        }
        _ if products.is_sql_silent(node, resource) => {
            format!("SQL Server on {} does not answer", on())
        }
        _ if lacks_share(world, node, resource) => {
            format!("the share of {} is gone on {}", name(), on())
        }
        _ => return Ok(()),
    };
    Err(Outage(why))
}

/// Checks the resources of a role that a node has online; see [`resource`].
///
/// # Errors
/// One of them does not serve.
pub fn online_members(world: &dyn Backend, node: NodeId, group: GroupId) -> Result<(), Outage> {
    let members = world.plan.model.of_group(group).map(|(id, _)| id);
    let is_started = |id: &ResourceId| match world.snapshot(node) {
        Some(_) => is_believed_online(world, node, *id),
        None => world.outside.runs(*id).contains(node),
    };
    members
        .filter(is_started)
        .try_for_each(|id| resource(world, node, id))
}

/// Returns whether a resource has stopped working on a node in a way that fails its health check.
pub(crate) fn has_failed(world: &dyn Backend, node: NodeId, resource: ResourceId) -> bool {
    if world.is_broken(node, resource) || world.outside.products().is_failing(node, resource) {
        return true;
    }
    let settings = world.plan.model.resources.get(&resource);
    match settings.map(|it| &it.parameters) {
        Some(ResourceParameters::PhysicalDisk { disk, .. }) => !world.serves(node, *disk),
        Some(ResourceParameters::FileShareWitness | ResourceParameters::CloudWitness) => !world
            .share()
            .is_some_and(|share| share.reaches(node, &world.networks)),
        Some(ResourceParameters::IpAddress { network, .. }) => {
            !world.networks.is_linked(node.into(), *network)
        }
        _ => false,
    }
}

/// Returns whether the resource's own I/O is stuck on a node, or that of a disk with its data.
fn is_stuck(world: &dyn Backend, node: NodeId, resource: ResourceId) -> bool {
    let mut stuck = world.scripts.stuck_on(node).peekable();
    stuck.peek().is_some()
        && (stuck.any(|it| it == resource)
            || data_disks(&world.plan, resource).any(|it| world.is_stuck(node, it)))
}

/// Returns a disk with a resource's data that does not answer. The I/O of a shared volume goes
/// through another node where it has to, and waits while the volume changes its coordinator.
fn lost_disk(world: &dyn Backend, node: NodeId, resource: ResourceId) -> Option<DiskId> {
    let plan = &world.plan;
    let volume = plan
        .products
        .machines
        .get(&resource)
        .and_then(|it| it.volume);
    data_disks(plan, resource).find(|disk| match volume == Some(*disk) {
        true => {
            is_gone(world, node, *disk) || !world.awake().iter().any(|it| world.serves(it, *disk))
        }
        false => !world.serves(node, *disk),
    })
}

/// Returns whether a member has no such shared volume, or waits for one that no node will start.
fn is_gone(world: &dyn Backend, node: NodeId, disk: DiskId) -> bool {
    let Some(member) = world.snapshot(node).filter(|it| is_active(it)) else {
        return false;
    };
    let model = &world.plan.model;
    let is_kept_offline = |it: &ResourceSettings| {
        let group = model.groups.get(&it.group).map(|it| it.persistent_state);
        it.parameters.disk() == Some(disk) && it.persistent_state.or(group) == Some(false)
    };
    match member.volumes.get(&disk).map(|it| it.state) {
        None | Some(VolumeState::Offline | VolumeState::Inaccessible) => true,
        Some(VolumeState::Paused { .. }) => model.resources.values().any(is_kept_offline),
        Some(_) => false,
    }
}

/// Returns the disks that a resource depends on, and the volume of a virtual machine.
fn data_disks(plan: &Plan, resource: ResourceId) -> impl Iterator<Item = DiskId> {
    let providers = plan.model.providers_of(resource, |_| true).into_iter();
    let volume = plan
        .products
        .machines
        .get(&resource)
        .and_then(|it| it.volume);
    providers.filter_map(|it| disk_of(plan, it)).chain(volume)
}

fn lacks_share(world: &dyn Backend, node: NodeId, resource: ResourceId) -> bool {
    let settings = world.plan.model.resources.get(&resource);
    settings.is_some_and(|it| matches!(it.parameters, ResourceParameters::FileShare { .. }))
        && world.outside.runs(resource).contains(node)
        && world.outside.share_flags(resource).is_none()
}

fn check_members(world: &dyn Backend, node: NodeId, group: GroupId) -> Result<(), Outage> {
    let (model, names) = (&world.plan.model, &world.plan.names);
    let check = |id| match is_online(world, node, id) {
        true => resource(world, node, id),
        false => Err(Outage(format!(
            "{} is not online on {}",
            names.of_resource(id),
            names.of_node(node)
        ))),
    };
    let is_plugged = |network| world.networks.of(node.into()).any(|it| it == network);
    let mut address: Option<Result<(), Outage>> = None;
    for (id, settings) in model.of_group(group) {
        match settings.parameters {
            _ if settings.persistent_state == Some(false) => {}
            _ if world.plan.witness_resource == Some(id) => {}
            _ if is_elsewhere(model, id, is_plugged) => {}
            ResourceParameters::IpAddress { .. } | ResourceParameters::Ipv6Address { .. } => {
                address = address.filter(Result::is_ok).or_else(|| Some(check(id)));
            }
            _ => check(id)?,
        }
    }
    address.unwrap_or(Ok(()))
}

fn is_online(world: &dyn Backend, node: NodeId, resource: ResourceId) -> bool {
    really_on(world, resource).contains(node) && is_believed_online(world, node, resource)
}

/// Returns whether a node's cluster service has a resource in the state Online.
pub(crate) fn is_believed_online(world: &dyn Backend, node: NodeId, resource: ResourceId) -> bool {
    let state = world
        .snapshot(node)
        .and_then(|it| it.running.get(&resource));
    state == Some(&ResourceState::Online)
}
