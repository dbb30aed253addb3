//! Updates the records of groups and resources after the cluster database has changed.
//!
//! The model is the typed form of the groups and resources in the cluster database. The object
//! table is the cluster's replicated record of owners and states.

use std::collections::{BTreeMap, BTreeSet};

use base::{GroupId, ResourceId, ResourceState};

use super::config::witness_disk;
use super::storage::devices;
use super::turn::Turn;
use crate::rcm::groups::group::Group;
use crate::rcm::model::Model;
use crate::rcm::resources::Resources;
use crate::rcm::resources::resource::Place;
use crate::rcm::supervisor::Supervisor;

impl Supervisor {
    /// Updates the records of groups and resources to a changed model. `disk_uses` is the result of
    /// [`Resources::disk_uses`] with the previous model.
    pub(crate) fn adopt(
        &mut self,
        turn: &mut Turn<'_, '_>,
        disk_uses: &BTreeMap<ResourceId, [bool; 2]>,
    ) {
        self.groups.read_providers(turn.model);
        self.groups.volumes.read(turn.model);
        self.groups.volumes.send_cluster_disks(turn);
        let groups: Vec<GroupId> = self.groups.records.keys().copied().collect();
        // A group that this very update creates has no record yet, but is in the object table.
        let rows = &turn.middle().objects.groups;
        let me = turn.me();
        let is_own =
            |id| groups.binary_search(id).is_ok() || rows.get(id).is_some_and(|it| it.owner == me);
        for id in &groups {
            let Some(group) = self.groups.records.get_mut(id) else {
                continue;
            };
            let order = Group::new(turn.model, *id, group.arrived).order;
            let before = std::mem::replace(&mut group.order, order);
            for resource in before {
                let settings = turn.model.resources.get(&resource);
                if settings.is_none_or(|it| !is_own(&it.group)) {
                    self.end_deleted(turn, resource);
                }
            }
        }
        for id in groups {
            self.adopt_group(turn, id);
        }
        self.remount(turn, disk_uses);
    }

    /// Updates the records to a model in which only the policies of these groups have changed.
    pub(crate) fn adopt_policies(&mut self, turn: &mut Turn<'_, '_>, groups: BTreeSet<GroupId>) {
        if !groups.is_empty() {
            // The priority of a group decides which others it keeps offline.
            self.groups.wake_conflicts();
        }
        for id in groups {
            self.adopt_group(turn, id);
        }
    }

    fn adopt_group(&mut self, turn: &mut Turn<'_, '_>, id: GroupId) {
        for resource in self.groups.order_of(id) {
            self.resources.adopt_resource(turn, id, resource);
        }
        self.groups.unsettled.insert(id);
    }

    /// Releases and reacquires each disk whose use has changed, because a volume is marked as
    /// shared when it is mounted, and the witness replica is opened when the disk is reserved.
    fn remount(&mut self, turn: &mut Turn<'_, '_>, before: &BTreeMap<ResourceId, [bool; 2]>) {
        let now = self
            .resources
            .disk_uses(turn.model, witness_disk(&turn.middle().hive))
            .into_iter();
        for (id, _) in now.filter(|(id, used)| before.get(id).is_some_and(|it| it != used)) {
            self.set_wanted(id, turn.model.is_kept_online(id));
            let state = self.resources.state_of(id);
            if matches!(state, ResourceState::Online | ResourceState::OnlinePending) {
                self.resources.abort(turn, &mut self.groups, id);
            }
        }
    }

    /// Terminates a deleted resource and closes its instance, without waiting for the answers.
    fn end_deleted(&mut self, turn: &mut Turn<'_, '_>, id: ResourceId) {
        if !self.resources.is_down(id) {
            self.resources.terminate(turn, &mut self.groups, id);
        }
        match self
            .resources
            .records
            .get(&id)
            .map(|it| (it.place, it.is_down()))
        {
            Some((Place::Host(host), _)) => self.resources.close(turn, id, host),
            // The deleted resource's Terminate is stuck, and nothing could release its device
            // later, so release the device now.
            Some((place, false)) if self.resources.faults.is_stuck(id) => {
                devices::release(turn, place)
            }
            _ => {}
        }
        self.resources.remove_resource(turn, id);
    }
}

impl Resources {
    /// Adds a resource's record, or refreshes it. A resource that came from another group of this
    /// node keeps running.
    pub(crate) fn adopt_resource(
        &mut self,
        turn: &mut Turn<'_, '_>,
        group: GroupId,
        id: ResourceId,
    ) {
        if self.records.contains_key(&id) {
            self.refresh_resource(turn, id);
        } else {
            self.add_resource(turn, group, id);
        }
    }

    /// Returns for each disk resource of this node whether it is a shared volume, and whether it is
    /// the witness.
    pub(crate) fn disk_uses(
        &self,
        model: &Model,
        witness: Option<u32>,
    ) -> BTreeMap<ResourceId, [bool; 2]> {
        let used = |id: &ResourceId| {
            let parameters = &model.resources.get(id)?.parameters;
            let is_witness = witness == Some(parameters.disk()?.0.into());
            Some((*id, [parameters.shared_disk().is_some(), is_witness]))
        };
        self.records.keys().filter_map(used).collect()
    }
}
