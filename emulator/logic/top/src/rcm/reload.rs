//! Taking a changed database over: groups and resources are read anew where an update or a new
//! replica touched them.

use std::collections::BTreeMap;
use std::sync::Arc;

use base::{GroupId, Notice, ResourceId, ResourceState};
use middle::database::{Change, Hive, HiveChange};

use super::Rcm;
use super::model::{Model, default_owners, is_model_key};
use super::storage::devices;
use super::turn::Turn;
use crate::rcm::groups::group::Group;
use crate::rcm::resources::resource::{Place, Resource};
use crate::rcm::resources::state::Cause;

impl Rcm {
    /// Names a hive and what [`Model::read`] makes of it. Of the first hive that this manager gets,
    /// it then reads only what differs.
    pub fn expect_model(&mut self, hive: Arc<Hive>, model: Arc<Model>) {
        self.expected = Some((hive, model));
    }

    /// Reads groups and resources anew; a hive that makes no sense leaves the old ones in force.
    /// Returns whether more has changed than where groups were last.
    pub(crate) fn reload_model(&mut self, turn: &mut Turn<'_, '_>) -> bool {
        let hive = &turn.middle().hive;
        if let Some(owners) = default_owners(&self.model_source, hive) {
            Arc::make_mut(&mut self.model).set_default_owners(owners);
            self.model_source = Arc::clone(hive);
            return false;
        }
        let read = match self.expected.take() {
            Some((source, model)) => model.reread(&source, hive),
            None => self.model.reread(&self.model_source, hive),
        };
        let old_witness = witness_disk(&self.model_source);
        if read.is_ok() {
            self.model_source = Arc::clone(hive);
        }
        match read {
            Ok(model) if model == *self.model => {}
            Ok(model) => {
                let before = self.disk_uses(old_witness);
                self.adopt(turn, model);
                self.remount(turn, &before);
            }
            Err(error) => turn.notice(Notice::Refused {
                what: format!("groups and resources of the cluster database: {error}"),
            }),
        }
        true
    }

    fn adopt(&mut self, turn: &mut Turn<'_, '_>, model: Model) {
        self.delete_names(turn, &model);
        let model = Arc::new(model);
        self.model = Arc::clone(&model);
        self.volumes.read(&model);
        self.tell_disks(turn);
        let groups: Vec<GroupId> = self.groups.keys().copied().collect();
        // The object table also has a group that the same update creates.
        let rows = &turn.middle().objects.groups;
        let me = turn.me();
        let is_own =
            |id| groups.binary_search(id).is_ok() || rows.get(id).is_some_and(|it| it.owner == me);
        for id in &groups {
            let Some(group) = self.groups.get_mut(id) else {
                continue;
            };
            let order = Group::new(&model, *id, group.arrived).order;
            let before = std::mem::replace(&mut group.order, order);
            for resource in before {
                let settings = model.resources.get(&resource);
                if settings.is_none_or(|it| !is_own(&it.group)) {
                    self.end_deleted(turn, resource);
                }
            }
        }
        for id in groups {
            let order = self.groups.get(&id).map(|group| group.order.clone());
            for resource in order.unwrap_or_default() {
                self.adopt_resource(&model, id, resource);
            }
            self.unsettled.insert(id);
        }
    }

    /// A resource that comes from another group of this node keeps running.
    pub(crate) fn adopt_resource(&mut self, model: &Model, group: GroupId, id: ResourceId) {
        if self.resources.contains_key(&id) {
            self.refresh_resource(model, id);
        } else {
            self.add_resource(model, group, id);
        }
    }

    /// For each disk resource of this node, whether it is a shared volume and the witness.
    fn disk_uses(&self, witness: Option<u32>) -> BTreeMap<ResourceId, [bool; 2]> {
        let used = |id: &ResourceId| {
            let parameters = &self.model.resources.get(id)?.parameters;
            let is_witness = witness == Some(parameters.disk()?.0.into());
            Some((*id, [parameters.shared_disk().is_some(), is_witness]))
        };
        self.resources.keys().filter_map(used).collect()
    }

    /// A disk with another use is released and taken again, because the volume is marked as shared
    /// when it is mounted, and the witness replica is opened when it is reserved.
    fn remount(&mut self, turn: &mut Turn<'_, '_>, before: &BTreeMap<ResourceId, [bool; 2]>) {
        let now = self.disk_uses(witness_disk(&self.model_source)).into_iter();
        for (id, _) in now.filter(|(id, used)| before.get(id).is_some_and(|it| it != used)) {
            self.want(id, self.model.is_kept_online(id));
            let state = self.state_of(id);
            if matches!(state, ResourceState::Online | ResourceState::OnlinePending) {
                self.transition(turn, id, Cause::OfflineBegun);
                self.terminate(turn, id);
            }
        }
    }

    /// A deleted resource is terminated and its instance closed; nothing waits for the answers.
    fn end_deleted(&mut self, turn: &mut Turn<'_, '_>, id: ResourceId) {
        if !self.resources.get(&id).is_none_or(Resource::is_down) {
            self.terminate(turn, id);
        }
        match self.resources.get(&id).map(|it| (it.place, it.is_down())) {
            Some((Place::Host(host), _)) => self.close(turn, id, host),
            // Its Terminate is stuck, and nothing could release the device later.
            Some((place, false)) if self.faults.is_stuck(id) => devices::release(turn, place),
            _ => {}
        }
        self.remove_resource(id);
    }
}

fn witness_disk(hive: &Hive) -> Option<u32> {
    hive.dword("Quorum", "Disk")
}

/// Whether a change touches what the model is read from.
pub(crate) fn is_ours(change: &Change) -> bool {
    let key = match change {
        Change::Hive(
            HiveChange::Create { key }
            | HiveChange::Set { key, .. }
            | HiveChange::Unset { key, .. }
            | HiveChange::DeleteKey { key },
        ) => key,
        Change::State(_) => return false,
    };
    is_model_key(key)
}
