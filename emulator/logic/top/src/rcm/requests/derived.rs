//! Derived properties, which are computed from the cluster's state when they are read.
//!
//! Facts: reference sections 1.1 (StatusInformation of a resource), 3 (GroupType) and 4.1
//! (QuorumType, QuorumTypeValue). Numbers are from Microsoft's crate `windows-sys`.

use base::{Feature, GroupId, QuorumModel, ResourceId};
use middle::database::Value;
use middle::settings::{Settings, Witness};

use super::private::private_key;
use super::versions;
use crate::api::Object;
use crate::rcm::model::types::DISPLAY_NAME;
use crate::rcm::model::{CORE_GROUP, Model};
use crate::rcm::requests::describe::of_network;
use crate::rcm::resources::Resources;
use crate::rcm::supervisor::Supervisor;
use crate::rcm::turn::Turn;
use crate::restype::{ResourceKind, ResourceParameters};

/// The StatusInformation bit of a resource that lacks memory.
const LACKS_MEMORY: u32 = 0x8;
/// The StatusInformation bit of a resource whose network is down on its node (2012 R2 and later).
const NETWORK_FAILURE: u32 = 0x20;

const CORE: u32 = 1;
const AVAILABLE_STORAGE: u32 = 2;
const SHARED_VOLUME: u32 = 4;
const UNKNOWN: u32 = 9_999;

/// Returns the value of a derived property, or `None` if the property is not derived.
pub(crate) fn derived(
    turn: &Turn<'_, '_>,
    resources: &Resources,
    object: &Object,
    name: &str,
) -> Option<Value> {
    let settings = &turn.middle().settings;
    Some(match (name, object) {
        ("QuorumType", Object::Cluster) => Value::Text(quorum_type(settings).to_owned()),
        ("QuorumTypeValue", Object::Cluster) => Value::Dword(quorum_type_value(settings)),
        ("GroupType", Object::Group { group }) => Value::Dword(group_type(turn.model, *group)),
        (DISPLAY_NAME, Object::Type { label }) => {
            let stored = turn.middle().hive.text(&object.key(), name);
            let built_in = || ResourceKind::from_label(label)?.descriptor().display_name;
            Value::Text(stored.or_else(built_in).unwrap_or(label).to_owned())
        }
        ("DynamicWeight", Object::Node { node }) => {
            let known = settings.nodes.get(node)?;
            Value::Dword(known.dynamic_weight.min(known.weight))
        }
        ("MaintenanceMode", Object::Resource { resource }) => {
            let known = resources.records.get(resource);
            Value::Dword(known.is_some_and(|it| it.maintenance).into())
        }
        ("Network", Object::Resource { resource }) => {
            return of_network(turn, *resource, name);
        }
        ("SubnetMask", Object::Resource { resource }) => {
            let stored = turn.middle().hive.value(&private_key(object), name);
            let stored = stored.cloned();
            return stored.or_else(|| of_network(turn, *resource, name));
        }
        _ => return versions::property(turn, object, name),
    })
}

fn group_type(model: &Model, group: GroupId) -> u32 {
    if group == CORE_GROUP {
        return CORE;
    }
    let parameters = || model.of_group(group).map(|(_, it)| &it.parameters);
    let name = model.groups.get(&group).map(|it| it.name.as_str());
    let is_spare = name == Some(crate::api::AVAILABLE_STORAGE);
    let claims = parameters().filter_map(|it| it.kind().descriptor().group_type);
    let known = claims.min_by_key(|(_, rank)| *rank);
    let is_shared = |it| matches!(it, &ResourceParameters::PhysicalDisk { shared: true, .. });
    let disks = parameters().all(|it| it.kind() == ResourceKind::PhysicalDisk);
    match known {
        Some((number, _)) => number,
        None if disks && parameters().any(is_shared) => SHARED_VOLUME,
        None if is_spare => AVAILABLE_STORAGE,
        None => UNKNOWN,
    }
}

/// Returns the StatusInformation of a resource on this node.
pub(crate) fn resource_status(turn: &Turn<'_, '_>, supervisor: &Supervisor, id: ResourceId) -> u32 {
    let group = supervisor
        .resources
        .records
        .get(&id)
        .map(|record| record.group);
    let group = group.and_then(|group| supervisor.groups.records.get(&group));
    let lacking = group.and_then(|group| group.lacking);
    let lacks = lacking.is_some_and(|it| it.resource == id);
    let reports = turn
        .middle()
        .settings
        .generation
        .has(Feature::NetworkHealth);
    let unplugged = reports
        && supervisor
            .resources
            .networks
            .interface_is_down(turn.model, id);
    (u32::from(lacks) * LACKS_MEMORY) | (u32::from(unplugged) * NETWORK_FAILURE)
}

fn quorum_type(settings: &Settings) -> &'static str {
    match settings.model {
        QuorumModel::DiskOnly => "No Majority",
        _ => "Majority",
    }
}

/// Returns QuorumTypeValue: -1 unknown, 1 nodes, 2 file share witness, 3 storage, 4 none (used here
/// for a disk-only quorum).
fn quorum_type_value(settings: &Settings) -> u32 {
    match (settings.model, settings.witness) {
        (QuorumModel::DiskOnly, _) => 4,
        (_, Witness::None) => 1,
        (_, Witness::Share) => 2,
        (_, Witness::Disk(_)) => 3,
        // The documented values predate the cloud witness.
        (_, Witness::Cloud) => u32::MAX,
    }
}
