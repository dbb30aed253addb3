//! Deleting groups and resources while the cluster runs, and putting resources into another group.
//!
//! Facts: MS-CMRP (results of ApiDeleteGroup, ApiDeleteResource, ApiChangeResourceGroup); reference
//! section 3 (what the core group is for). Validated at the owner, who knows what runs, with the
//! cluster's lock in hand.

use std::collections::BTreeSet;

use base::{GroupId, ResourceId, ResourceState};
use middle::database::Change;

use super::commands::Refusal;
use super::draft::Draft;
use crate::api::code;
use crate::rcm::Rcm;
use crate::rcm::model::{CORE_GROUP, ResourceSettings};
use crate::rcm::turn::Turn;
use crate::restype::ResourceKind;

impl Rcm {
    /// The group goes with all that names it; its disks stay in the cluster.
    pub(crate) fn validate_deleted_group(
        &self,
        turn: &Turn<'_, '_>,
        group: GroupId,
        with_resources: bool,
    ) -> Result<Vec<Change>, Refusal> {
        let name = self.model.group_name(group);
        if group == CORE_GROUP || Some(group) == self.available_storage_id() {
            let reason = format!("the cluster itself needs group {name}");
            return Err(Refusal(code::CORE_RESOURCE, reason));
        }
        self.stays_put(group)?;
        let resources: Vec<ResourceId> = self.model.of_group(group).map(|(id, _)| id).collect();
        if !resources.is_empty() && !with_resources {
            let reason = format!("group {name} has {} resources", resources.len());
            return Err(Refusal(code::DIR_NOT_EMPTY, reason));
        }
        resources
            .iter()
            .try_for_each(|it| self.refuse_running(*it))?;
        let mut draft = Draft::new(turn);
        self.retire(turn, &mut draft, &resources)?;
        draft.delete_group(self, group);
        draft.finish(self, turn)
    }

    /// The resource goes; nothing may lean on it.
    pub(crate) fn validate_deleted_resource(
        &self,
        turn: &Turn<'_, '_>,
        resource: ResourceId,
    ) -> Result<Vec<Change>, Refusal> {
        let group = self.group_of(resource)?;
        self.stays_put(group)?;
        self.refuse_core(turn, resource)?;
        self.refuse_running(resource)?;
        let leans = |(_, it): &(ResourceId, &ResourceSettings)| {
            it.dependencies.providers().any(|id| id == resource)
        };
        if let Some((dependent, _)) = self.model.of_group(group).find(leans) {
            let (dependent, name) = (
                self.model.resource_name(dependent),
                self.model.resource_name(resource),
            );
            let reason = format!("resource {dependent} depends on {name}");
            return Err(Refusal(code::DEPENDENT_RESOURCE_EXISTS, reason));
        }
        let mut draft = Draft::new(turn);
        draft.delete_resource(resource);
        draft.finish(self, turn)
    }

    /// The resource goes into another group, with all that it leans on and that leans on it.
    pub(crate) fn validate_other_group(
        &self,
        turn: &Turn<'_, '_>,
        resource: ResourceId,
        to: GroupId,
    ) -> Result<Vec<Change>, Refusal> {
        let from = self.group_of(resource)?;
        let refuse = |code, reason| Err(Refusal(code, reason));
        let (name, group) = (
            self.model.resource_name(resource),
            self.model.group_name(to),
        );
        if !self.model.groups.contains_key(&to) {
            return refuse(code::GROUP_NOT_FOUND, format!("there is no group {to}"));
        }
        if from == to {
            return refuse(code::ALREADY_EXISTS, format!("{name} is in that group"));
        }
        if self.ownership.owner(to) != Some(turn.me()) {
            let reason = format!("group {group} belongs to another node than {name}");
            return refuse(code::NOT_RESOURCE_OWNER, reason);
        }
        self.stays_put(to)?;
        let mut draft = Draft::new(turn);
        self.change_group(turn, &mut draft, resource, to)?;
        draft.finish(self, turn)
    }

    /// Moves a dependency tree to another group of this node; what is online stays online.
    pub(super) fn change_group(
        &self,
        turn: &Turn<'_, '_>,
        draft: &mut Draft,
        resource: ResourceId,
        to: GroupId,
    ) -> Result<(), Refusal> {
        let from = self.group_of(resource)?;
        self.stays_put(from)?;
        if self.witness_resource(turn) == Some(resource) {
            let name = self.model.resource_name(resource);
            let reason = format!("{name} is the witness and stays where it is");
            return Err(Refusal(code::QUORUM_NOT_ALLOWED, reason));
        }
        let going = self.connected(from, resource);
        for (id, settings) in self.model.of_group(from).filter(|it| going.contains(&it.0)) {
            self.refuse_core(turn, id)?;
            self.refuse_taken_name(to, &settings.name)?;
            self.refuse_pending(id)?;
            if self.awaits_lost_owner(from, id) {
                let name = self.model.resource_name(id);
                let reason = format!("{name} may still run on a node that was lost; try again");
                return Err(Refusal(code::GROUP_NOT_AVAILABLE, reason));
            }
            draft.move_resource(id, to, self.model.is_kept_online(id), self.state_of(id));
        }
        Ok(())
    }

    /// A resource with all that it is tied to by dependencies, whichever way they point.
    pub(super) fn connected(&self, group: GroupId, resource: ResourceId) -> BTreeSet<ResourceId> {
        let mut found = BTreeSet::from([resource]);
        loop {
            let before = found.len();
            for (id, settings) in self.model.of_group(group) {
                let providers: Vec<ResourceId> = settings.dependencies.providers().collect();
                if found.contains(&id) {
                    found.extend(providers);
                } else if providers.iter().any(|provider| found.contains(provider)) {
                    found.insert(id);
                }
            }
            if found.len() == before {
                return found;
            }
        }
    }

    /// The cluster's name with its addresses, and its witness, stay.
    fn refuse_core(&self, turn: &Turn<'_, '_>, resource: ResourceId) -> Result<(), Refusal> {
        let mut core = self.model.of_group(CORE_GROUP);
        let name = core.find(|(_, it)| it.kind() == ResourceKind::NetworkName);
        let is_core = self.witness_resource(turn) == Some(resource)
            || name.is_some_and(|(id, it)| {
                id == resource || it.dependencies.providers().any(|id| id == resource)
            });
        if !is_core {
            return Ok(());
        }
        let name = self.model.resource_name(resource);
        let reason = format!("the cluster itself needs resource {name}");
        Err(Refusal(code::CORE_RESOURCE, reason))
    }

    fn refuse_running(&self, resource: ResourceId) -> Result<(), Refusal> {
        if self.state_of(resource) == ResourceState::Online {
            let name = self.model.resource_name(resource);
            let reason = format!("resource {name} is online; take it offline first");
            return Err(Refusal(code::RESOURCE_ONLINE, reason));
        }
        self.refuse_pending(resource)
    }

    fn refuse_pending(&self, resource: ResourceId) -> Result<(), Refusal> {
        let (name, state) = (self.model.resource_name(resource), self.state_of(resource));
        let refusal = || Refusal(code::INVALID_STATE, format!("resource {name} is {state}"));
        if state.is_pending() {
            Err(refusal())
        } else {
            Ok(())
        }
    }

    /// A group was deleted: nothing is remembered of it.
    pub(crate) fn group_deleted(&mut self, group: GroupId) {
        self.forget(group);
        self.ownership.group_deleted(group);
        self.lost.group_deleted(group);
        self.unsettled.remove(&group);
        self.report.forget_owner(group);
    }
}
