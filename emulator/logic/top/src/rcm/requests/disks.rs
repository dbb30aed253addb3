//! Adds disks to the cluster, and moves them between Available Storage and Cluster Shared Volumes.
//!
//! Source: the cmdlet reference on Add-ClusterDisk, Add- and Remove-ClusterSharedVolume. The group
//! Available Storage is created when it is first needed, so a cluster that never uses it need not
//! find an owner for it. Unsourced: a disk whose role is deleted, or that stops being the witness,
//! returns to Available Storage offline; and the group of a shared volume is named after its disk.

use base::{DiskId, Feature, GroupId, NodeId, ResourceId, ResourceState};
use middle::database::{Change, Value};

use super::commands::Refusal;
use super::draft::{Draft, free_name};
use super::private::private_key;
use super::require;
use crate::api::{AVAILABLE_STORAGE, Object, code};
use crate::rcm::groups::Groups;
use crate::rcm::model::{CORE_GROUP, GroupSettings, Model, ResourceSettings};
use crate::rcm::owners::owner::members;
use crate::rcm::requests::commands::{group_of, owner_of};
use crate::rcm::requests::delete::{change_group, connected, validate_other_group};
use crate::rcm::requests::validate::{refuse_absent, refuse_moving};
use crate::rcm::storage::volumes::{MAINTENANCE, REDIRECTED};
use crate::rcm::supervisor::Supervisor;
use crate::rcm::turn::Turn;
use crate::restype::ResourceParameters;

const SHARED: &str = "IsClusterSharedVolume";

/// Returns the changes that add a disk to Available Storage and bring it online.
pub(crate) fn add_disk(turn: &Turn<'_, '_>, disk: DiskId) -> Result<Vec<Change>, Refusal> {
    if let Some(user) = user_of(turn.model, disk) {
        return Err(in_use(turn.model, user));
    }
    let mut draft = Draft::new(turn);
    let group = available_storage(turn, &mut draft, core_group_owner(turn))?;
    let mut settings = new_disk(turn, disk, group);
    settings.name = draft.free_resource_name(group, &settings.name);
    settings.persistent_state = Some(true);
    draft.create_resource(&settings)?;
    draft.finish(turn)
}

/// Returns the changes that create Available Storage on a node. Until the group exists, it is shown
/// as owned by the core group's owner.
pub(crate) fn place_available_storage(
    turn: &Turn<'_, '_>,
    to: Option<NodeId>,
) -> Result<Vec<Change>, Refusal> {
    if available_storage_id(turn.model).is_some() {
        let reason = format!("{AVAILABLE_STORAGE} has just been created; try again");
        return Err(Refusal(code::GROUP_NOT_AVAILABLE, reason));
    }
    let up = members(turn).difference(turn.middle().settings.paused);
    let others = up.without(core_group_owner(turn));
    let nobody = || Refusal(code::NODE_CANNOT_HOST, "no other node is up".to_owned());
    let owner = to.or(others.first()).ok_or_else(nobody)?;
    refuse_absent(turn, owner)?;
    let mut draft = Draft::new(turn);
    available_storage(turn, &mut draft, owner)?;
    draft.finish(turn)
}

/// Returns the changes that move a resource to Available Storage, which is created on this node if
/// needed.
pub(crate) fn move_to_available_storage(
    turn: &Turn<'_, '_>,
    supervisor: &Supervisor,
    resource: ResourceId,
) -> Result<Vec<Change>, Refusal> {
    if let Some(group) = available_storage_id(turn.model) {
        return validate_other_group(turn, supervisor, resource, group);
    }
    let mut draft = Draft::new(turn);
    let group = available_storage(turn, &mut draft, turn.me())?;
    change_group(turn, supervisor, &mut draft, resource, group)?;
    draft.finish(turn)
}

/// Returns the changes that make a disk of Available Storage a shared volume, in its own group on
/// this node.
pub(crate) fn add_shared_volume(
    turn: &Turn<'_, '_>,
    groups: &Groups,
    resource: ResourceId,
) -> Result<Vec<Change>, Refusal> {
    require(turn, Feature::SharedVolumes, "Cluster Shared Volumes")?;
    let disk = lone_disk(turn.model, groups, resource)?;
    if Some(disk.group) != available_storage_id(turn.model) {
        let name = turn.model.resource_name(resource);
        let reason = format!("{name} is not in {AVAILABLE_STORAGE}; move it there first");
        return Err(Refusal(code::INVALID_REQUEST, reason));
    }
    let names = turn.model.groups.values().map(|it| it.name.as_str());
    let settings = GroupSettings::new(free_name(&disk.name, names), turn.defaults);
    let mut draft = Draft::new(turn);
    let group = draft.create_group(turn, settings, turn.me())?;
    draft.reassign_disk(resource, group, true);
    let key = private_key(&Object::Resource { resource });
    draft.hive.set(&key, SHARED, Value::Dword(1));
    draft.finish(turn)
}

/// Returns the changes that move a shared volume back to Available Storage, and delete its group if
/// that is left empty.
pub(crate) fn remove_shared_volume(
    turn: &Turn<'_, '_>,
    groups: &Groups,
    resource: ResourceId,
) -> Result<Vec<Change>, Refusal> {
    let disk = lone_disk(turn.model, groups, resource)?;
    if disk.parameters.shared_disk().is_none() {
        let name = turn.model.resource_name(resource);
        let reason = format!("{name} is not a Cluster Shared Volume");
        return Err(Refusal(code::INVALID_REQUEST, reason));
    }
    let mut draft = Draft::new(turn);
    let storage = available_storage(turn, &mut draft, turn.me())?;
    return_disk(turn.model, &mut draft, resource, storage, true);
    let stays = [CORE_GROUP, storage].contains(&disk.group);
    if !stays && turn.model.of_group(disk.group).count() == 1 {
        draft.delete_group(turn, disk.group);
    }
    draft.finish(turn)
}

/// Deletes resources, except disks, which return to Available Storage if the release has that
/// group.
pub(super) fn retire(
    turn: &Turn<'_, '_>,
    draft: &mut Draft,
    resources: &[ResourceId],
) -> Result<(), Refusal> {
    let release = turn.middle().settings.generation;
    let returns = |id: &ResourceId| {
        release.has(Feature::AvailableStorage) && disk_of(turn.model, *id).is_some()
    };
    let (disks, others): (Vec<_>, Vec<_>) = resources.iter().copied().partition(returns);
    others.into_iter().for_each(|id| draft.delete_resource(id));
    if !disks.is_empty() {
        let storage = available_storage(turn, draft, turn.me())?;
        for disk in disks {
            return_disk(turn.model, draft, disk, storage, false);
        }
    }
    Ok(())
}

fn return_disk(model: &Model, draft: &mut Draft, resource: ResourceId, to: GroupId, online: bool) {
    if group_of(model, resource).ok() != Some(to) {
        draft.reassign_disk(resource, to, online);
    }
    draft
        .hive
        .unset(&private_key(&Object::Resource { resource }), SHARED);
    draft
        .hive
        .unset(&ResourceSettings::key(resource), REDIRECTED);
    draft
        .hive
        .unset(&ResourceSettings::key(resource), MAINTENANCE);
}

/// Frees a disk for a new resource by deleting its offline resource in Available Storage. Refuses a
/// disk that is in use.
pub(super) fn claim_disk(
    turn: &Turn<'_, '_>,
    draft: &mut Draft,
    disk: DiskId,
) -> Result<(), Refusal> {
    let Some(user) = user_of(turn.model, disk) else {
        return Ok(());
    };
    let runs = turn.reported_state(user) == ResourceState::Online;
    if runs || turn.model.is_kept_online(user) || !is_available(turn.model, user) {
        return Err(in_use(turn.model, user));
    }
    draft.delete_resource(user);
    Ok(())
}

/// Returns a disk resource with the default name.
pub(super) fn new_disk(turn: &Turn<'_, '_>, disk: DiskId, group: GroupId) -> ResourceSettings {
    let name = format!("Cluster Disk {}", u32::from(disk.0) + 1);
    let shared = false;
    let parameters = ResourceParameters::PhysicalDisk { disk, shared };
    ResourceSettings::new(name, group, parameters, turn.defaults)
}

/// Returns the resource of a disk.
pub(super) fn user_of(model: &Model, disk: DiskId) -> Option<ResourceId> {
    let mut resources = model.resources.keys().copied();
    resources.find(|id| disk_of(model, *id) == Some(disk))
}

/// Returns whether a resource is in Available Storage, is not a shared volume, and has no
/// dependents or providers.
pub(super) fn is_available(model: &Model, id: ResourceId) -> bool {
    model.resources.get(&id).is_some_and(|it| {
        let is_plain = it.parameters.shared_disk().is_none();
        let is_alone = connected(model, it.group, id).len() == 1;
        Some(it.group) == available_storage_id(model) && is_plain && is_alone
    })
}

pub(super) fn in_use(model: &Model, user: ResourceId) -> Refusal {
    let name = model.resource_name(user);
    let reason = format!("resource {name} uses that disk");
    Refusal(code::INVALID_REQUEST, reason)
}

pub(super) fn available_storage_id(model: &Model) -> Option<GroupId> {
    let mut groups = model.groups.iter();
    let found = groups.find(|(_, it)| it.name.eq_ignore_ascii_case(AVAILABLE_STORAGE));
    found.map(|(id, _)| *id)
}

/// Returns the ID of Available Storage, and creates that group on `owner` if it does not exist.
fn available_storage(
    turn: &Turn<'_, '_>,
    draft: &mut Draft,
    owner: NodeId,
) -> Result<GroupId, Refusal> {
    require(turn, Feature::AvailableStorage, AVAILABLE_STORAGE)?;
    let settings = GroupSettings::new(AVAILABLE_STORAGE, turn.defaults);
    let known = available_storage_id(turn.model);
    known.map_or_else(|| draft.create_group(turn, settings, owner), Ok)
}

fn core_group_owner(turn: &Turn<'_, '_>) -> NodeId {
    owner_of(turn, CORE_GROUP).unwrap_or(turn.me())
}

fn disk_of(model: &Model, id: ResourceId) -> Option<DiskId> {
    model.resources.get(&id)?.parameters.disk()
}

/// Returns a resource's settings, if it is a disk without dependents or providers in a group that
/// is not moving.
fn lone_disk<'m>(
    model: &'m Model,
    groups: &Groups,
    id: ResourceId,
) -> Result<&'m ResourceSettings, Refusal> {
    let group = group_of(model, id)?;
    let name = model.resource_name(id);
    refuse_moving(model, groups, group)?;
    let settings = model.resources.get(&id);
    let Some(settings) = settings.filter(|_| disk_of(model, id).is_some()) else {
        let reason = format!("{name} is not a disk");
        return Err(Refusal(code::INVALID_REQUEST, reason));
    };
    if connected(model, group, id).len() > 1 {
        let reason = format!("{name} is part of a dependency; remove that first");
        return Err(Refusal(code::DEPENDENT_RESOURCE_EXISTS, reason));
    }
    Ok(settings)
}
