//! What a clustered disk is used for: Available Storage and Cluster Shared Volumes.
//!
//! Source: the cmdlet reference on Add-ClusterDisk, Add- and Remove-ClusterSharedVolume. Available
//! Storage is created when it is first needed, so a cluster that never uses it has no group to
//! place. Unsourced: a disk that loses its role or its vote returns offline, and the group of a
//! shared volume is named after its disk.

use base::{DiskId, Feature, GroupId, NodeId, ResourceId, ResourceState};
use middle::database::{Change, Value};

use super::commands::Refusal;
use super::draft::{Draft, free_name};
use super::private::private_key;
use super::require;
use crate::api::{AVAILABLE_STORAGE, Object, code};
use crate::rcm::Rcm;
use crate::rcm::model::{CORE_GROUP, GroupSettings, ResourceSettings};
use crate::rcm::owners::owner::members;
use crate::rcm::storage::volumes::{MAINTENANCE, REDIRECTED};
use crate::rcm::turn::Turn;
use crate::restype::ResourceParameters;

const SHARED: &str = "IsClusterSharedVolume";

impl Rcm {
    /// A new disk resource in Available Storage, which comes online.
    pub(crate) fn add_disk(
        &self,
        turn: &Turn<'_, '_>,
        disk: DiskId,
    ) -> Result<Vec<Change>, Refusal> {
        if let Some(user) = self.user_of(disk) {
            return Err(self.in_use(user));
        }
        let mut draft = Draft::new(turn);
        let group = self.available_storage(turn, &mut draft, self.core_group_owner(turn))?;
        let mut settings = self.new_disk(disk, group);
        settings.name = draft.free_resource_name(group, &settings.name);
        settings.persistent_state = Some(true);
        draft.create_resource(&settings)?;
        draft.finish(self, turn)
    }

    /// Available Storage is created on a node. Until then it is shown with the core group.
    pub(crate) fn place_available_storage(
        &self,
        turn: &Turn<'_, '_>,
        to: Option<NodeId>,
    ) -> Result<Vec<Change>, Refusal> {
        if self.available_storage_id().is_some() {
            let reason = format!("{AVAILABLE_STORAGE} has just been created; try again");
            return Err(Refusal(code::GROUP_NOT_AVAILABLE, reason));
        }
        let up = members(turn).difference(turn.middle().objects.paused);
        let others = up.without(self.core_group_owner(turn));
        let nobody = || Refusal(code::NODE_CANNOT_HOST, "no other node is up".to_owned());
        let owner = to.or(others.first()).ok_or_else(nobody)?;
        self.refuse_absent(turn, owner)?;
        let mut draft = Draft::new(turn);
        self.available_storage(turn, &mut draft, owner)?;
        draft.finish(self, turn)
    }

    /// A resource goes to Available Storage, which is created on this node if need be.
    pub(crate) fn move_to_available_storage(
        &self,
        turn: &Turn<'_, '_>,
        resource: ResourceId,
    ) -> Result<Vec<Change>, Refusal> {
        if let Some(group) = self.available_storage_id() {
            return self.validate_other_group(turn, resource, group);
        }
        let mut draft = Draft::new(turn);
        let group = self.available_storage(turn, &mut draft, turn.me())?;
        self.change_group(turn, &mut draft, resource, group)?;
        draft.finish(self, turn)
    }

    /// A disk of Available Storage becomes a shared volume in a group of its own, on this node.
    pub(crate) fn add_shared_volume(
        &self,
        turn: &Turn<'_, '_>,
        resource: ResourceId,
    ) -> Result<Vec<Change>, Refusal> {
        require(turn, Feature::SharedVolumes, "Cluster Shared Volumes")?;
        let disk = self.lone_disk(resource)?;
        if Some(disk.group) != self.available_storage_id() {
            let name = self.model.resource_name(resource);
            let reason = format!("{name} is not in {AVAILABLE_STORAGE}; move it there first");
            return Err(Refusal(code::INVALID_REQUEST, reason));
        }
        let names = self.model.groups.values().map(|it| it.name.as_str());
        let settings = GroupSettings::new(free_name(&disk.name, names), &self.defaults);
        let mut draft = Draft::new(turn);
        let group = draft.create_group(turn, settings, turn.me())?;
        draft.reassign_disk(resource, group, true);
        let key = private_key(&Object::Resource { resource });
        draft.hive.set(&key, SHARED, Value::Dword(1));
        draft.finish(self, turn)
    }

    /// A shared volume returns to Available Storage; its group goes if nothing else is in it.
    pub(crate) fn remove_shared_volume(
        &self,
        turn: &Turn<'_, '_>,
        resource: ResourceId,
    ) -> Result<Vec<Change>, Refusal> {
        let disk = self.lone_disk(resource)?;
        if disk.parameters.shared_disk().is_none() {
            let name = self.model.resource_name(resource);
            let reason = format!("{name} is not a Cluster Shared Volume");
            return Err(Refusal(code::INVALID_REQUEST, reason));
        }
        let mut draft = Draft::new(turn);
        let storage = self.available_storage(turn, &mut draft, turn.me())?;
        self.return_disk(&mut draft, resource, storage, true);
        let stays = [CORE_GROUP, storage].contains(&disk.group);
        if !stays && self.model.of_group(disk.group).count() == 1 {
            draft.delete_group(self, disk.group);
        }
        draft.finish(self, turn)
    }

    /// Resources lose their use: disks return to Available Storage where the release has that, and
    /// everything else is deleted.
    pub(super) fn retire(
        &self,
        turn: &Turn<'_, '_>,
        draft: &mut Draft,
        resources: &[ResourceId],
    ) -> Result<(), Refusal> {
        let release = turn.middle().settings.generation;
        let returns =
            |id: &ResourceId| release.has(Feature::AvailableStorage) && self.disk_of(*id).is_some();
        let (disks, others): (Vec<_>, Vec<_>) = resources.iter().copied().partition(returns);
        others.into_iter().for_each(|id| draft.delete_resource(id));
        if !disks.is_empty() {
            let storage = self.available_storage(turn, draft, turn.me())?;
            for disk in disks {
                self.return_disk(draft, disk, storage, false);
            }
        }
        Ok(())
    }

    fn return_disk(&self, draft: &mut Draft, resource: ResourceId, to: GroupId, online: bool) {
        if self.group_of(resource).ok() != Some(to) {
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

    /// A new resource takes its disk over from one that is offline in Available Storage.
    pub(super) fn claim_disk(
        &self,
        turn: &Turn<'_, '_>,
        draft: &mut Draft,
        disk: DiskId,
    ) -> Result<(), Refusal> {
        let Some(user) = self.user_of(disk) else {
            return Ok(());
        };
        let row = turn.middle().objects.resources.get(&user);
        let runs = row.is_some_and(|it| it.state == ResourceState::Online);
        if runs || self.model.is_kept_online(user) || !self.is_available(user) {
            return Err(self.in_use(user));
        }
        draft.delete_resource(user);
        Ok(())
    }

    /// The resource of a disk that nobody has named.
    pub(super) fn new_disk(&self, disk: DiskId, group: GroupId) -> ResourceSettings {
        let name = format!("Cluster Disk {}", u32::from(disk.0) + 1);
        let shared = false;
        let parameters = ResourceParameters::PhysicalDisk { disk, shared };
        ResourceSettings::new(name, group, parameters, &self.defaults)
    }

    /// The resource that stands for a disk.
    pub(super) fn user_of(&self, disk: DiskId) -> Option<ResourceId> {
        let mut resources = self.model.resources.keys().copied();
        resources.find(|id| self.disk_of(*id) == Some(disk))
    }

    /// Whether a resource is a plain disk in Available Storage that nothing depends on.
    pub(super) fn is_available(&self, id: ResourceId) -> bool {
        self.model.resources.get(&id).is_some_and(|it| {
            let is_plain = it.parameters.shared_disk().is_none();
            let is_alone = self.connected(it.group, id).len() == 1;
            Some(it.group) == self.available_storage_id() && is_plain && is_alone
        })
    }

    pub(super) fn in_use(&self, user: ResourceId) -> Refusal {
        let name = self.model.resource_name(user);
        let reason = format!("resource {name} uses that disk");
        Refusal(code::INVALID_REQUEST, reason)
    }

    pub(super) fn available_storage_id(&self) -> Option<GroupId> {
        let mut groups = self.model.groups.iter();
        let found = groups.find(|(_, it)| it.name.eq_ignore_ascii_case(AVAILABLE_STORAGE));
        found.map(|(id, _)| *id)
    }

    /// Available Storage, created on `owner` if it does not exist.
    fn available_storage(
        &self,
        turn: &Turn<'_, '_>,
        draft: &mut Draft,
        owner: NodeId,
    ) -> Result<GroupId, Refusal> {
        require(turn, Feature::AvailableStorage, AVAILABLE_STORAGE)?;
        let settings = GroupSettings::new(AVAILABLE_STORAGE, &self.defaults);
        let known = self.available_storage_id();
        known.map_or_else(|| draft.create_group(turn, settings, owner), Ok)
    }

    fn core_group_owner(&self, turn: &Turn<'_, '_>) -> NodeId {
        self.owner_of(turn, CORE_GROUP).unwrap_or(turn.me())
    }

    fn disk_of(&self, id: ResourceId) -> Option<DiskId> {
        self.model.resources.get(&id)?.parameters.disk()
    }

    /// A disk without dependents or providers, in a group that is not moving.
    fn lone_disk(&self, id: ResourceId) -> Result<&ResourceSettings, Refusal> {
        let (group, name) = (self.group_of(id)?, self.model.resource_name(id));
        self.stays_put(group)?;
        let settings = self.model.resources.get(&id);
        let Some(settings) = settings.filter(|_| self.disk_of(id).is_some()) else {
            let reason = format!("{name} is not a disk");
            return Err(Refusal(code::INVALID_REQUEST, reason));
        };
        if self.connected(group, id).len() > 1 {
            let reason = format!("{name} is part of a dependency; remove that first");
            return Err(Refusal(code::DEPENDENT_RESOURCE_EXISTS, reason));
        }
        Ok(settings)
    }
}
