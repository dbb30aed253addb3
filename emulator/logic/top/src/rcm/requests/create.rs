//! Creates groups and resources while the cluster runs.
//!
//! Facts: MS-CMRP (results of ApiCreateGroup and ApiCreateResource); reference sections 1.1 and 3
//! (PersistentState: false until the first Online) and 3.2 (dependencies). Commands are validated
//! under the global update lock, so no ID or name is assigned twice.

use std::collections::BTreeMap;

use base::limits::{CHANGES_MAX, GROUPS_MAX, RESOURCES_MAX};
use base::{GroupId, NodeId, NodeSet, ResourceId};
use middle::database::{Change, Hive, Value};

use super::commands::Refusal;
use super::draft::Draft;
use crate::api::{AVAILABLE_STORAGE, Object, code};
use crate::rcm::groups::Groups;
use crate::rcm::model::{GroupSettings, Model, ModelError, ResourceSettings};
use crate::rcm::owners::owner::members;
use crate::rcm::requests::commands::group_of;
use crate::rcm::requests::disks::{available_storage_id, claim_disk};
use crate::rcm::requests::validate::refuse_moving;
use crate::rcm::turn::Turn;
use crate::restype::{ResourceParameters, Runner};

/// The name of the database value that stores the last ID assigned below a key.
const LAST_NUMBER: &str = "LastNumber";

/// Returns the changes that create an offline group, on this node if that is a possible owner.
pub(crate) fn validate_new_group(
    turn: &Turn<'_, '_>,
    settings: &GroupSettings,
    resources: &BTreeMap<ResourceId, ResourceSettings>,
) -> Result<Vec<Change>, Refusal> {
    let names = turn.model.groups.values().map(|it| it.name.as_str());
    refuse_name(&settings.name, "a group", names, NEW)?;
    let mut draft = Draft::new(turn);
    let mut created = GroupSettings {
        resources: Vec::new(),
        persistent_state: false,
        ..settings.clone()
    };
    let mut numbers = BTreeMap::new();
    for (asked, resource) in resources {
        claim(turn, &mut draft, &resource.parameters)?;
        let number = ResourceId(next_number(&mut draft.hive, "Resources")?);
        numbers.insert(*asked, number);
        created.resources.push(number);
    }
    let group = draft.create_group(turn, created, first_owner(turn, resources)?)?;
    for (asked, resource) in resources {
        let mut resource = resource.clone();
        (resource.group, resource.persistent_state) = (group, None);
        for provider in resource.dependencies.0.iter_mut().flatten() {
            let known = numbers.get(provider).copied();
            *provider = known.ok_or_else(|| no_provider(&resource.name))?;
        }
        let number = numbers.get(asked).copied().unwrap_or(*asked);
        resource.write(&mut draft.hive, number);
    }
    draft.finish(turn)
}

/// Returns the changes that create an offline resource in a group of this node.
pub(crate) fn validate_new_resource(
    turn: &Turn<'_, '_>,
    groups: &Groups,
    settings: &ResourceSettings,
) -> Result<Vec<Change>, Refusal> {
    refuse_moving(turn.model, groups, settings.group)?;
    refuse_taken_name(turn.model, settings.group, &settings.name)?;
    let mut draft = Draft::new(turn);
    claim(turn, &mut draft, &settings.parameters)?;
    draft.create_resource(&ResourceSettings {
        persistent_state: Some(false),
        ..settings.clone()
    })?;
    draft.finish(turn)
}

/// Refuses a resource name that is empty or already used in the group.
pub(super) fn refuse_taken_name(model: &Model, group: GroupId, name: &str) -> Result<(), Refusal> {
    let names = model.of_group(group).map(|(_, it)| it.name.as_str());
    refuse_name(name, "a resource of that group", names, NEW)
}

/// Refuses a new name that is empty or taken. An object may change the case of its own name.
pub(crate) fn refuse_rename(model: &Model, object: &Object, name: &str) -> Result<(), Refusal> {
    match object {
        Object::Group { group } if Some(*group) == available_storage_id(model) => {
            let reason = format!("{AVAILABLE_STORAGE} cannot be renamed");
            Err(Refusal(code::CORE_RESOURCE, reason))
        }
        Object::Group { group } => {
            let others = model.groups.iter().filter(|(id, _)| *id != group);
            let names = others.map(|(_, it)| it.name.as_str());
            refuse_name(name, "a group", names.chain([AVAILABLE_STORAGE]), RENAMED)
        }
        Object::Resource { resource } => {
            let of_group = model.of_group(group_of(model, *resource)?);
            let others = of_group.filter(|(id, _)| id != resource);
            let names = others.map(|(_, it)| it.name.as_str());
            refuse_name(name, "a resource of that group", names, RENAMED)
        }
        _ => Ok(()),
    }
}

/// Claims the disk of a new resource. Refuses a witness resource, which only SetQuorum creates.
fn claim(
    turn: &Turn<'_, '_>,
    draft: &mut Draft,
    parameters: &ResourceParameters,
) -> Result<(), Refusal> {
    if parameters.runner() == Runner::Witness {
        let reason = "a witness is made by a change of the quorum model".to_owned();
        return Err(Refusal(code::INVALID_REQUEST, reason));
    }
    parameters
        .disk()
        .map_or(Ok(()), |disk| claim_disk(turn, draft, disk))
}

/// Returns the changes that turn the cluster database into `hive`, if the groups and resources in
/// `hive` are valid and within the limits.
pub(crate) fn changes_to(turn: &Turn<'_, '_>, hive: &Hive) -> Result<Vec<Change>, Refusal> {
    let model = turn.config.model_of(hive).map_err(|error| {
        let reason = error.to_string();
        Refusal(code_of(&error), reason)
    })?;
    let changes: Vec<Change> = turn
        .middle()
        .hive
        .changes_to(hive)
        .map(Change::Hive)
        .collect();
    let fits = model.groups.len() <= GROUPS_MAX && model.resources.len() <= RESOURCES_MAX;
    if !fits || changes.len() >= CHANGES_MAX {
        let reason = format!(
            "a cluster has at most {GROUPS_MAX} groups and {RESOURCES_MAX} resources, and one \
                 request makes fewer than {CHANGES_MAX} changes"
        );
        return Err(Refusal(code::INVALID_PARAMETER, reason));
    }
    Ok(changes)
}

/// Assigns the next ID below `Groups` or `Resources`. IDs are never reused, because a deleted
/// object may still be going offline.
pub(crate) fn next_number(hive: &mut Hive, kind: &str) -> Result<u16, Refusal> {
    let known = hive.subkeys(kind).filter_map(|key| key.parse().ok());
    let last = known.chain(hive.dword(kind, LAST_NUMBER)).max();
    let next = last.map_or(0, |last| last + 1);
    let number = u16::try_from(next).ok().filter(|it| *it < u16::MAX);
    let number = number.ok_or_else(|| {
        let reason = "this cluster has used up the numbers of its objects".to_owned();
        Refusal(code::INVALID_PARAMETER, reason)
    })?;
    hive.set(kind, LAST_NUMBER, Value::Dword(next));
    Ok(number)
}

/// The error numbers for an empty name and a taken name: `NEW` for CreateGroup and CreateResource,
/// `RENAMED` for SetGroupName and SetResourceName.
const NEW: (u32, u32) = (code::INVALID_PARAMETER, code::OBJECT_ALREADY_EXISTS);
const RENAMED: (u32, u32) = (code::INVALID_NAME, code::ALREADY_EXISTS);

/// Refuses a name that is empty or taken, ignoring case (reference section 15).
fn refuse_name<'a>(
    name: &str,
    what: &str,
    mut taken: impl Iterator<Item = &'a str>,
    (empty, used): (u32, u32),
) -> Result<(), Refusal> {
    if name.trim().is_empty() {
        let reason = format!("{what} needs a name");
        return Err(Refusal(empty, reason));
    }
    if taken.any(|it| it.eq_ignore_ascii_case(name)) {
        let reason = format!("`{name}` is the name of {what} already");
        return Err(Refusal(used, reason));
    }
    Ok(())
}

/// Returns the owner of a new group with these resources: this node if possible, else the first
/// available possible owner.
fn first_owner(
    turn: &Turn<'_, '_>,
    resources: &BTreeMap<ResourceId, ResourceSettings>,
) -> Result<NodeId, Refusal> {
    let up = members(turn).difference(turn.middle().settings.paused);
    let possible = resources.values().filter_map(|it| it.possible_owners);
    let possible: NodeSet = possible.fold(up, NodeSet::intersection);
    let here = Some(turn.me()).filter(|me| possible.contains(*me));
    here.or(possible.first()).ok_or_else(|| {
        let reason = "no node that may own the group takes one now".to_owned();
        Refusal(code::NODE_CANNOT_HOST, reason)
    })
}

fn no_provider(name: &str) -> Refusal {
    let reason = format!("resource {name} depends on one that is not in its group");
    Refusal(code::DEPENDENCY_NOT_FOUND, reason)
}

fn code_of(error: &ModelError) -> u32 {
    match error {
        ModelError::UnknownType { .. } => code::RESOURCE_TYPE_NOT_FOUND,
        ModelError::ForeignDependency { .. } | ModelError::MissingDependency { .. } => {
            code::DEPENDENCY_NOT_FOUND
        }
        ModelError::SecondOfGroup { .. } => code::GROUP_SINGLETON,
        ModelError::Cycle { .. } => code::CIRCULAR_DEPENDENCY,
        ModelError::Dependency { .. }
        | ModelError::StartOrder { .. }
        | ModelError::Membership { .. } => code::INVALID_PARAMETER,
    }
}
