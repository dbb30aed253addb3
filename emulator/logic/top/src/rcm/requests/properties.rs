//! Reads, validates and sets the properties of objects, and lists all objects.
//!
//! Clauses: OM-1 to OM-6, TM-3 (network and interface requests), SEC-4 (the security level can be
//! changed). Facts: reference sections 1.3, 3, 4.2, 6.1 and 7.

use std::net::Ipv4Addr;

use base::{
    Generation, GroupState, InterfaceState, NetworkId, NetworkState, NodeId, NodeStanding,
    ResourceId, ResourceState,
};
use middle::database::{Change, Hive, HiveChange, Value};
use middle::settings::NetworkRole;
use middle::topology;

use super::commands::Refusal;
use super::dependencies::EXPRESSION;
use super::private::private_key;
use crate::api::property::{Property, Stored, VOTING};
use crate::api::{Entry, Object, code, private};
use crate::rcm::groups::Groups;
use crate::rcm::groups::subnet::shown_state;
use crate::rcm::model::{Model, ResourceSettings};
use crate::rcm::owners::isolated;
use crate::rcm::owners::isolated::{is_resource_unmonitored, is_unmonitored};
use crate::rcm::owners::owner::members;
use crate::rcm::requests::commands::group_of;
use crate::rcm::requests::configure::votes_after;
use crate::rcm::requests::create::refuse_rename;
use crate::rcm::requests::dependencies::{expression_by_ids, expression_by_names};
use crate::rcm::requests::derived::{derived, resource_status};
use crate::rcm::requests::private::private_values;
use crate::rcm::requests::versions::table_of;
use crate::rcm::supervisor::Supervisor;
use crate::rcm::turn::Turn;
use crate::restype::ResourceParameters;

/// Returns the value of a property, or why there is none.
pub(crate) fn property_value(
    turn: &Turn<'_, '_>,
    supervisor: &Supervisor,
    object: &Object,
    name: &str,
) -> Result<Value, Refusal> {
    let generation = turn.middle().settings.generation;
    let (property, key) = known_property(turn, object, name)?;
    if let Some(value) = derived(turn, &supervisor.resources, object, property.name) {
        return Ok(value);
    }
    match (property.name, object) {
        ("StatusInformation", Object::Group { group }) if is_unmonitored(turn, *group) => {
            return Ok(Value::Dword(isolated::UNMONITORED));
        }
        ("StatusInformation", Object::Resource { resource })
            if is_resource_unmonitored(turn, *resource) =>
        {
            return Ok(Value::Dword(isolated::RESOURCE_UNMONITORED));
        }
        ("StatusInformation", Object::Node { node }) if *node != turn.me() => {
            let standing = turn.middle().objects.standing(*node);
            return Ok(Value::Dword(standing.status_bits()));
        }
        ("StatusInformation", Object::Group { group }) => {
            return Ok(Value::Dword(supervisor.group_status(turn, *group)));
        }
        (EXPRESSION, Object::Resource { resource }) => {
            return Ok(expression_by_names(turn.model, *resource));
        }
        ("StatusInformation", Object::Resource { resource }) => {
            return Ok(Value::Dword(resource_status(turn, supervisor, *resource)));
        }
        ("StatusInformation", _) => return Ok(Value::Dword(supervisor.groups.drain.status_bits())),
        ("NodeDrainStatus", _) => return Ok(Value::Dword(supervisor.groups.drain.number())),
        ("DiskSignature" | "Signature", Object::Resource { resource }) => {
            return signature(turn, *resource, property.name);
        }
        ("State", Object::Network { network }) => {
            let state = network_state(turn, *network);
            return Ok(Value::Text(state.label().to_owned()));
        }
        (name, Object::Interface { node, network }) => {
            return Ok(Value::Text(of_interface(turn, *node, *network, name)));
        }
        _ => {}
    }
    Ok(property.value(&turn.middle().hive, &key, generation))
}

/// Returns the disk signature that the partition manager has read.
fn signature(turn: &Turn<'_, '_>, resource: ResourceId, name: &str) -> Result<Value, Refusal> {
    let settings = turn.model.resources.get(&resource);
    let looks = &turn.cx.bottom.looks;
    let look = settings.and_then(|settings| match settings.parameters {
        ResourceParameters::PhysicalDisk { disk, .. } => looks.get(&disk),
        _ => None,
    });
    let table = look.and_then(|look| look.table.as_ref());
    let reason = || format!("no {name} is known of resource {resource}");
    let unknown = || Refusal(code::NOT_FOUND, reason());
    let table = table.ok_or_else(unknown)?;
    Ok(Value::Dword(table.signature))
}

/// Returns the common or private property of this name, and the key that it is stored under.
fn known_property(
    turn: &Turn<'_, '_>,
    object: &Object,
    name: &str,
) -> Result<(&'static Property, String), Refusal> {
    object_exists(turn, object)?;
    let generation = table_of(turn, object, name);
    let common = object.property(name, generation);
    let common = common.map(|property| (property, object.key()));
    let own = || {
        let mut private = private_properties(turn.model, object, generation);
        let found = private.find(|it| it.name.eq_ignore_ascii_case(name))?;
        Some((found, private_key(object)))
    };
    common.or_else(own).ok_or_else(|| {
        let reason = format!("there is no property `{name}` in generation {generation}");
        Refusal(code::NOT_FOUND, reason)
    })
}

pub(crate) fn private_properties(
    model: &Model,
    object: &Object,
    generation: Generation,
) -> impl Iterator<Item = &'static Property> {
    let kind = match object {
        Object::Resource { resource } => model.resources.get(resource),
        _ => None,
    };
    let kind = kind.map(ResourceSettings::kind);
    let of_type = match object {
        Object::Type { label } => base::restype::ResourceKind::from_label(label),
        _ => None,
    };
    let of_type = of_type
        .into_iter()
        .flat_map(|it| it.descriptor().type_properties);
    kind.into_iter()
        .flat_map(move |kind| private::properties(kind, generation))
        .chain(of_type.filter(move |it| it.is_in(generation)))
}

pub(crate) fn object_exists(turn: &Turn<'_, '_>, object: &Object) -> Result<(), Refusal> {
    match object {
        Object::Cluster => Ok(()),
        Object::Group { group } if turn.model.groups.contains_key(group) => Ok(()),
        Object::Group { group } => {
            let reason = format!("there is no group {group}");
            Err(Refusal(code::GROUP_NOT_FOUND, reason))
        }
        Object::Resource { resource } => group_of(turn.model, *resource).map(|_| ()),
        Object::Type { label } if turn.model.type_names().any(|it| it == label) => Ok(()),
        Object::Type { label } => {
            let reason = format!("there is no resource type `{label}`");
            Err(Refusal(code::NOT_FOUND, reason))
        }
        Object::Node { node } if turn.middle().settings.nodes.contains_key(node) => Ok(()),
        Object::Node { node } => {
            let reason = format!("there is no node {node}");
            Err(Refusal(code::NODE_NOT_FOUND, reason))
        }
        Object::Network { network } => {
            let known = turn.middle().settings.networks.contains_key(network);
            let reason = || format!("there is no network {network}");
            let refusal = || Refusal(code::NETWORK_NOT_FOUND, reason());
            known.then_some(()).ok_or_else(refusal)
        }
        Object::Interface { node, network } => {
            let known = turn.middle().settings.nodes.get(node);
            let attached = known.is_some_and(|it| it.interfaces.contains_key(network));
            let reason = || format!("node {node} has no interface on network {network}");
            let refusal = || Refusal(code::NETINTERFACE_NOT_FOUND, reason());
            attached.then_some(()).ok_or_else(refusal)
        }
    }
}

pub(crate) fn validate_property(
    turn: &Turn<'_, '_>,
    groups: &Groups,
    object: &Object,
    name: &str,
    value: &Value,
) -> Result<Vec<Change>, Refusal> {
    let known = known_property(turn, object, name)?;
    validate_known(turn, groups, object, known, value)
}

/// Returns why a change would make the cluster database inconsistent, if it would.
fn contradiction(
    turn: &Turn<'_, '_>,
    hive: &Hive,
    change: &HiveChange,
    object: &Object,
) -> Option<String> {
    let mut hive = hive.clone();
    hive.apply(change);
    let model = match turn.config.model_of(&hive) {
        Ok(model) => model,
        Err(error) => return Some(error.to_string()),
    };
    let Object::Resource { resource } = object else {
        return None;
    };
    let settings = model.resources.get(resource)?;
    let retry = settings.retry_period?;
    (retry < settings.restart_period)
        .then(|| "RetryPeriodOnFailure must be at least RestartPeriod".to_owned())
}

/// Returns the changes that set a declared property, which is stored under `key`.
pub(crate) fn validate_known(
    turn: &Turn<'_, '_>,
    groups: &Groups,
    object: &Object,
    (property, key): (&'static Property, String),
    value: &Value,
) -> Result<Vec<Change>, Refusal> {
    let refuse = |reason| Err(Refusal(code::INVALID_PARAMETER, reason));
    if let Some(objection) = property.objection(value) {
        return refuse(objection);
    }
    let hive = &turn.middle().hive;
    let name = property.name.to_owned();
    let value = match (name.as_str(), object, value) {
        (EXPRESSION, Object::Resource { resource }, Value::Text(text)) => {
            expression_by_ids(turn.model, *resource, text)?
        }
        ("Network", Object::Resource { .. }, Value::Text(text)) => network(turn, text)?,
        ("Address", Object::Resource { .. }, Value::Text(text))
            if text.parse::<Ipv4Addr>().is_err() =>
        {
            return refuse(format!("`{text}` is not a valid IPv4 address"));
        }
        _ => value.clone(),
    };
    if hive.value(&key, &name) == Some(&value) {
        return Ok(Vec::new());
    }
    if let ("Name", Value::Text(text)) = (name.as_str(), &value) {
        refuse_rename(turn.model, object, text)?;
    }
    let change = HiveChange::Set { key, name, value };
    if let Some(reason) = contradiction(turn, hive, &change, object) {
        return refuse(reason);
    }
    let mut changes = match object {
        Object::Network { network } => dependent_changes(turn, *network, &change)?,
        _ if VOTING.contains(&property.name) => votes_after(turn, groups, &change)?,
        _ => Vec::new(),
    };
    changes.insert(0, change);
    Ok(changes.into_iter().map(Change::Hive).collect())
}

/// Returns all properties of an object with their values. Properties that only the object's owner
/// knows, such as StatusInformation, have their stored or default value.
pub(crate) fn properties_of(
    turn: &Turn<'_, '_>,
    supervisor: &Supervisor,
    object: &Object,
) -> Vec<(String, Value)> {
    let facts = turn.middle();
    let generation = facts.settings.generation;
    let mut values = object.values(&facts.hive, generation);
    // If a common and a private property have the same name, the common one is listed.
    let is_new = |(name, _): &(String, Value)| object.property(name, generation).is_none();
    let private = private_values(turn, &supervisor.resources, object).into_iter();
    values.extend(private.filter(is_new));
    if let Object::Network { .. } | Object::Interface { .. } = object {
        for (name, value) in &mut values {
            if let Ok(known) = property_value(turn, supervisor, object, name) {
                *value = known;
            }
        }
    }
    for (name, value) in &mut values {
        if let Some(known) = derived(turn, &supervisor.resources, object, name) {
            *value = known;
        }
    }
    values
}

/// Lists all objects, grouped by kind.
pub(crate) fn objects(turn: &Turn<'_, '_>) -> Vec<Entry> {
    let facts = turn.middle();
    let settings = &facts.settings;
    let topology = topology::states(facts);
    let mut entries = Vec::new();
    for (node, known) in &settings.nodes {
        let state = match members(turn).contains(*node) {
            true if facts.settings.paused.contains(*node) => "Paused",
            true => "Up",
            false => match facts.objects.standing(*node) {
                NodeStanding::Normal => "Down",
                other => other.label(),
            },
        };
        entries.push(Entry {
            object: Object::Node { node: *node },
            name: known.name.clone(),
            owner: None,
            state: state.to_owned(),
        });
    }
    for (network, known) in &settings.networks {
        let state = network_state(turn, *network);
        entries.push(Entry {
            object: Object::Network { network: *network },
            name: known.name.clone(),
            owner: None,
            state: state.label().to_owned(),
        });
    }
    for (node, known) in &settings.nodes {
        for network in known.interfaces.keys() {
            let node = *node;
            let network = *network;
            let state = topology.interfaces.get(&(node, network)).copied();
            let of = settings.networks.get(&network);
            let of = of.map_or_else(|| network.to_string(), |it| it.name.clone());
            entries.push(Entry {
                object: Object::Interface { node, network },
                name: format!("{}/{of}", known.name),
                owner: Some(node),
                state: state.unwrap_or(InterfaceState::Up).label().to_owned(),
            });
        }
    }
    entries.extend(groups_and_resources(turn));
    let types = turn.model.listed_types(turn.middle().settings.generation);
    let types = types.map(|name| Entry {
        object: Object::Type {
            label: name.to_owned(),
        },
        name: name.to_owned(),
        owner: None,
        state: String::new(),
    });
    entries.extend(types);
    entries
}

fn groups_and_resources(turn: &Turn<'_, '_>) -> Vec<Entry> {
    let objects = &turn.middle().objects;
    // The table keeps what a lost owner reported last, until another node takes the group.
    let is_orphaned = |group| {
        let row = objects.groups.get(&group);
        row.is_some_and(|it| !members(turn).contains(it.owner)) && !is_unmonitored(turn, group)
    };
    let mut entries = Vec::new();
    for (group, settings) in &turn.model.groups {
        let state = match is_orphaned(*group) {
            true => GroupState::Offline,
            false => shown_state(turn, *group),
        };
        entries.push(Entry {
            object: Object::Group { group: *group },
            name: settings.name.clone(),
            owner: objects.groups.get(group).map(|row| row.owner),
            state: state.label().to_owned(),
        });
    }
    for (resource, settings) in &turn.model.resources {
        let group = turn.model.group_name(settings.group);
        let state = match is_orphaned(settings.group) {
            true => ResourceState::Offline,
            false => turn.reported_state(*resource),
        };
        entries.push(Entry {
            object: Object::Resource {
                resource: *resource,
            },
            name: format!("{group}/{}", settings.name),
            owner: objects.groups.get(&settings.group).map(|row| row.owner),
            state: state.label().to_owned(),
        });
    }
    entries
}

/// Returns the ID of the network of this name.
fn network(turn: &Turn<'_, '_>, name: &str) -> Result<Value, Refusal> {
    let networks = &turn.middle().settings.networks;
    let found = networks
        .iter()
        .find(|(_, it)| it.name.eq_ignore_ascii_case(name));
    let reason = || format!("there is no network `{name}`");
    let (id, _) = found.ok_or_else(|| Refusal(code::NETWORK_NOT_FOUND, reason()))?;
    Ok(Value::Dword(id.0.into()))
}

fn network_state(turn: &Turn<'_, '_>, network: NetworkId) -> NetworkState {
    let facts = turn.middle();
    let used = facts.settings.networks.get(&network);
    if used.is_none_or(|known| known.role == NetworkRole::None) {
        return NetworkState::Unavailable;
    }
    let states = topology::states(facts).networks;
    states.get(&network).copied().unwrap_or(NetworkState::Up)
}

fn of_interface(turn: &Turn<'_, '_>, node: NodeId, network: NetworkId, name: &str) -> String {
    let facts = turn.middle();
    let settings = &facts.settings;
    match name {
        "Node" => settings.node_name(node),
        "Network" => {
            let known = settings.networks.get(&network);
            known.map(|known| known.name.clone()).unwrap_or_default()
        }
        "Address" => {
            let known = settings.nodes.get(&node);
            let address = known.and_then(|known| known.interfaces.get(&network));
            address.cloned().unwrap_or_default()
        }
        _ => {
            let states = topology::states(facts).interfaces;
            let state = states.get(&(node, network)).copied();
            state.unwrap_or(InterfaceState::Up).label().to_owned()
        }
    }
}

/// Returns the changes that follow from setting a network's property: setting Metric turns
/// AutoMetric off, and an automatic metric follows the role. Refuses to disable the cluster's last
/// network (event 1569 in Windows Server), and a name that is empty or taken.
fn dependent_changes(
    turn: &Turn<'_, '_>,
    network: NetworkId,
    change: &HiveChange,
) -> Result<Vec<HiveChange>, Refusal> {
    let networks = &turn.middle().settings.networks;
    let (Some(known), HiveChange::Set { key, name, value }) = (networks.get(&network), change)
    else {
        return Ok(Vec::new());
    };
    let set = |name: &str, number| HiveChange::Set {
        key: key.clone(),
        name: name.to_owned(),
        value: Value::Dword(number),
    };
    let taken = |other: &str| {
        networks
            .values()
            .any(|it| it.name.eq_ignore_ascii_case(other))
    };
    Ok(match (name.as_str(), value) {
        ("Metric", _) => vec![set("AutoMetric", 0)],
        ("AutoMetric", Value::Dword(1)) => {
            vec![set("Metric", known.role.automatic_metric(network))]
        }
        ("Role", Value::Dword(role)) => {
            let role = NetworkRole::from_number(*role);
            let mut others = networks.iter().filter(|(id, _)| **id != network);
            if role == NetworkRole::None && others.all(|(_, it)| it.role == NetworkRole::None) {
                let reason = "it is the last network that the cluster uses".to_owned();
                return Err(Refusal(code::INVALID_PARAMETER, reason));
            }
            let metric = set("Metric", role.automatic_metric(network));
            known.auto_metric.then_some(metric).into_iter().collect()
        }
        ("Name", Value::Text(name)) if name.is_empty() || taken(name) => {
            let reason = format!("`{name}` cannot be the name of a network, or is taken");
            return Err(Refusal(code::INVALID_PARAMETER, reason));
        }
        _ => Vec::new(),
    })
}
