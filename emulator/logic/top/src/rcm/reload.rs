//! Taking a changed database over: groups and resources are read anew where an update or a new
//! replica touched them.

use std::sync::Arc;

use base::{GroupId, Notice, ResourceId};
use middle::database::{Change, HiveChange};

use super::Rcm;
use super::model::Model;
use super::turn::Turn;
use crate::rcm::groups::group::Group;
use crate::rcm::resources::resource::{Place, Resource};

impl Rcm {
    /// Reads groups and resources anew; a hive that makes no sense leaves the old ones in force.
    pub(crate) fn reload_model(&mut self, turn: &mut Turn<'_, '_>) {
        let hive = &turn.middle().hive;
        let read = self.model.reread(&self.model_source, hive);
        if read.is_ok() {
            self.model_source = Arc::clone(hive);
        }
        match read {
            Ok(model) if model == *self.model => {}
            Ok(model) => self.adopt(turn, model),
            Err(error) => turn.notice(Notice::Refused {
                what: format!("groups and resources of the cluster database: {error}"),
            }),
        }
    }

    fn adopt(&mut self, turn: &mut Turn<'_, '_>, model: Model) {
        self.delete_names(turn, &model);
        let model = Arc::new(model);
        self.model = Arc::clone(&model);
        self.volumes.read(&model);
        self.tell_disks(turn);
        let groups: Vec<GroupId> = self.groups.keys().copied().collect();
        for id in &groups {
            let Some(group) = self.groups.get_mut(id) else {
                continue;
            };
            let order = Group::new(&model, *id, group.arrived).order;
            let before = std::mem::replace(&mut group.order, order);
            for resource in before {
                let settings = model.resources.get(&resource);
                if settings.is_none_or(|it| !groups.contains(&it.group)) {
                    self.end_deleted(turn, resource);
                }
            }
        }
        for id in groups {
            let order = self.groups.get(&id).map(|group| group.order.clone());
            for resource in order.unwrap_or_default() {
                if self.resources.contains_key(&resource) {
                    self.refresh_resource(&model, resource);
                } else {
                    self.add_resource(&model, id, resource);
                }
            }
            self.unsettled.insert(id);
        }
    }

    /// A deleted resource is terminated and its instance closed; nothing waits for the answers.
    fn end_deleted(&mut self, turn: &mut Turn<'_, '_>, id: ResourceId) {
        if !self.resources.get(&id).is_none_or(Resource::is_down) {
            self.terminate(turn, id);
        }
        if let Some(Place::Host(host)) = self.resources.get(&id).map(|resource| resource.place) {
            self.close(turn, id, host);
        }
        self.remove_resource(id);
    }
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
    ["", "Groups", "Resources", "ResourceTypes"]
        .iter()
        .any(|root| key.split('\\').next() == Some(root))
}
