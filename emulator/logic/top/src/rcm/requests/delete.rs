//! Deletes groups and resources while the cluster runs, and moves resources between groups.
//!
//! Facts: MS-CMRP (results of ApiDeleteGroup, ApiDeleteResource, ApiChangeResourceGroup); reference
//! section 3 (the purpose of the core group). The owner validates these commands, because it knows
//! the resource states, and does so under the global update lock.

use std::collections::BTreeSet;

use base::{GroupId, ResourceId, ResourceState};
use middle::database::Change;

use super::commands::Refusal;
use super::draft::Draft;
use crate::api::code;
use crate::rcm::model::{CORE_GROUP, Model, ResourceSettings};
use crate::rcm::requests::commands::group_of;
use crate::rcm::requests::create::refuse_taken_name;
use crate::rcm::requests::disks::{available_storage_id, retire};
use crate::rcm::requests::validate::refuse_moving;
use crate::rcm::resources::Resources;
use crate::rcm::storage::witness::witness_resource;
use crate::rcm::supervisor::Supervisor;
use crate::rcm::turn::Turn;
use crate::restype::ResourceKind;

impl Supervisor {
    /// Removes all state of a deleted group.
    pub(crate) fn group_deleted(&mut self, turn: &mut Turn<'_, '_>, group: GroupId) {
        self.forget(turn, group);
        self.groups.ownership.group_deleted(group);
        self.groups.lost.group_deleted(group);
        self.groups.unsettled.remove(&group);
        turn.report.forget_owner(group);
    }
}

/// Returns the changes that delete a group and all references to it. The group's disks stay in the
/// cluster, if the release has Available Storage.
pub(crate) fn validate_deleted_group(
    turn: &Turn<'_, '_>,
    supervisor: &Supervisor,
    group: GroupId,
    with_resources: bool,
) -> Result<Vec<Change>, Refusal> {
    let name = turn.model.group_name(group);
    if group == CORE_GROUP || Some(group) == available_storage_id(turn.model) {
        let reason = format!("the cluster itself needs group {name}");
        return Err(Refusal(code::CORE_RESOURCE, reason));
    }
    refuse_moving(turn.model, &supervisor.groups, group)?;
    let resources: Vec<ResourceId> = turn.model.of_group(group).map(|(id, _)| id).collect();
    if !resources.is_empty() && !with_resources {
        let reason = format!("group {name} has {} resources", resources.len());
        return Err(Refusal(code::DIR_NOT_EMPTY, reason));
    }
    resources
        .iter()
        .try_for_each(|it| refuse_running(turn.model, &supervisor.resources, *it))?;
    let mut draft = Draft::new(turn);
    retire(turn, &mut draft, &resources)?;
    draft.delete_group(turn, group);
    draft.finish(turn)
}

/// Returns the changes that delete a resource, which must have no dependents.
pub(crate) fn validate_deleted_resource(
    turn: &Turn<'_, '_>,
    supervisor: &Supervisor,
    resource: ResourceId,
) -> Result<Vec<Change>, Refusal> {
    let group = group_of(turn.model, resource)?;
    refuse_moving(turn.model, &supervisor.groups, group)?;
    refuse_core(turn, resource)?;
    refuse_running(turn.model, &supervisor.resources, resource)?;
    let leans = |(_, it): &(ResourceId, &ResourceSettings)| {
        it.dependencies.providers().any(|id| id == resource)
    };
    if let Some((dependent, _)) = turn.model.of_group(group).find(leans) {
        let dependent = turn.model.resource_name(dependent);
        let name = turn.model.resource_name(resource);
        let reason = format!("resource {dependent} depends on {name}");
        return Err(Refusal(code::DEPENDENT_RESOURCE_EXISTS, reason));
    }
    let mut draft = Draft::new(turn);
    draft.delete_resource(resource);
    draft.finish(turn)
}

/// Returns the changes that move a resource and its dependency tree into another group.
pub(crate) fn validate_other_group(
    turn: &Turn<'_, '_>,
    supervisor: &Supervisor,
    resource: ResourceId,
    to: GroupId,
) -> Result<Vec<Change>, Refusal> {
    let from = group_of(turn.model, resource)?;
    let refuse = |code, reason| Err(Refusal(code, reason));
    let name = turn.model.resource_name(resource);
    let group = turn.model.group_name(to);
    if !turn.model.groups.contains_key(&to) {
        return refuse(code::GROUP_NOT_FOUND, format!("there is no group {to}"));
    }
    if from == to {
        return refuse(code::ALREADY_EXISTS, format!("{name} is in that group"));
    }
    if supervisor.groups.ownership.owner(to) != Some(turn.me()) {
        let reason = format!("group {group} belongs to another node than {name}");
        return refuse(code::NOT_RESOURCE_OWNER, reason);
    }
    refuse_moving(turn.model, &supervisor.groups, to)?;
    let mut draft = Draft::new(turn);
    change_group(turn, supervisor, &mut draft, resource, to)?;
    draft.finish(turn)
}

/// Moves a dependency tree to another group of this node; online resources stay online.
pub(super) fn change_group(
    turn: &Turn<'_, '_>,
    supervisor: &Supervisor,
    draft: &mut Draft,
    resource: ResourceId,
    to: GroupId,
) -> Result<(), Refusal> {
    let from = group_of(turn.model, resource)?;
    refuse_moving(turn.model, &supervisor.groups, from)?;
    if witness_resource(turn) == Some(resource) {
        let name = turn.model.resource_name(resource);
        let reason = format!("{name} is the witness and stays where it is");
        return Err(Refusal(code::QUORUM_NOT_ALLOWED, reason));
    }
    let going = connected(turn.model, from, resource);
    for (id, settings) in turn
        .model
        .of_group(from)
        .filter(|(id, _)| going.contains(id))
    {
        refuse_core(turn, id)?;
        refuse_taken_name(turn.model, to, &settings.name)?;
        refuse_pending(turn.model, &supervisor.resources, id)?;
        if supervisor.groups.awaits_lost_owner(turn.model, from, id) {
            let name = turn.model.resource_name(id);
            let reason = format!("{name} may still run on a node that was lost; try again");
            return Err(Refusal(code::GROUP_NOT_AVAILABLE, reason));
        }
        draft.move_resource(
            id,
            to,
            turn.model.is_kept_online(id),
            supervisor.resources.state_of(id),
        );
    }
    Ok(())
}

/// Returns a resource and all resources that are connected to it by dependencies, in either
/// direction.
pub(super) fn connected(
    model: &Model,
    group: GroupId,
    resource: ResourceId,
) -> BTreeSet<ResourceId> {
    let mut found = BTreeSet::from([resource]);
    loop {
        let before = found.len();
        for (id, settings) in model.of_group(group) {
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

/// Refuses a core resource: the cluster name, its addresses, or the witness.
fn refuse_core(turn: &Turn<'_, '_>, resource: ResourceId) -> Result<(), Refusal> {
    let mut core = turn.model.of_group(CORE_GROUP);
    let name = core.find(|(_, it)| it.kind() == ResourceKind::NetworkName);
    let is_core = witness_resource(turn) == Some(resource)
        || name.is_some_and(|(id, it)| {
            id == resource || it.dependencies.providers().any(|id| id == resource)
        });
    if !is_core {
        return Ok(());
    }
    let name = turn.model.resource_name(resource);
    let reason = format!("the cluster itself needs resource {name}");
    Err(Refusal(code::CORE_RESOURCE, reason))
}

fn refuse_running(
    model: &Model,
    resources: &Resources,
    resource: ResourceId,
) -> Result<(), Refusal> {
    if resources.state_of(resource) == ResourceState::Online {
        let name = model.resource_name(resource);
        let reason = format!("resource {name} is online; take it offline first");
        return Err(Refusal(code::RESOURCE_ONLINE, reason));
    }
    refuse_pending(model, resources, resource)
}

fn refuse_pending(
    model: &Model,
    resources: &Resources,
    resource: ResourceId,
) -> Result<(), Refusal> {
    let name = model.resource_name(resource);
    let state = resources.state_of(resource);
    let refusal = || Refusal(code::INVALID_STATE, format!("resource {name} is {state}"));
    if state.is_pending() {
        Err(refusal())
    } else {
        Ok(())
    }
}
