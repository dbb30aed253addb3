//! Writes groups and resources into a lab file.

use std::collections::BTreeSet;

use admin_api::snapshot::{GroupInfo, ReplicaInfo, ResourceInfo};
use admin_api::{GroupState, Properties, ResourceState, Value};
use base::Feature;
use base::property::{InLab, Property};
use base::restype::{Hosted, ResourceKind, keyword};
use lab_file::write::{Yaml, list, map, raw, text};

use super::keys::Setter;
use super::scenario::act;
use crate::model::properties::{GROUP, RESOURCE, default_of};
use crate::model::{Model, kind_of};

impl Model {
    pub(super) fn resource_types(&self) -> Yaml {
        let registered = self
            .snapshot
            .resources
            .iter()
            .filter(|it| kind_of(it) == ResourceKind::Registered);
        let names: BTreeSet<&String> = registered.map(|it| &it.resource_type).collect();
        map(names.into_iter().map(|it| (it, Yaml::EMPTY)))
    }

    pub(super) fn groups(&self, setter: &mut Setter) -> Yaml {
        let resources = self.resources_by_group();
        let (core, roles): (Vec<&GroupInfo>, _) =
            self.snapshot.groups.iter().partition(|it| it.core);
        // The lab file has no entry for the core group, so all its properties are set by steps.
        for group in core {
            setter.write(
                (&GROUP, lab_file::properties::Table::EMPTY),
                Some(("group", &group.name)),
                &group.properties,
                &mut Yaml::EMPTY.clone(),
            );
        }
        self.snapshot
            .resources
            .iter()
            .filter(|it| it.core)
            .for_each(|it| set_core_resource(it, setter));
        map(roles.into_iter().map(|it| {
            (
                &it.name,
                self.group(
                    it,
                    resources.get(it.name.as_str()).map_or(&[], Vec::as_slice),
                    setter,
                ),
            )
        }))
    }

    fn group(&self, group: &GroupInfo, resources: &[&ResourceInfo], setter: &mut Setter) -> Yaml {
        let mut keys = Yaml::EMPTY;
        let mut properties = group.properties.clone();
        if group.state == GroupState::Offline {
            keys.put("start", raw(false));
        }
        if let Some(owner) = group
            .owner
            .as_ref()
            .filter(|_| self.generation.has(Feature::DefaultOwner))
        {
            keys.put("owners.last", text(owner));
        }
        keys.put("owners.preferred", list(&group.preferred_owners));
        let possible = widest_owners(resources);
        keys.put(
            "owners.possible",
            list(
                possible
                    .filter(|it| it.len() < self.snapshot.nodes.len())
                    .into_iter()
                    .flatten(),
            ),
        );
        keys.put("failback", failback(&mut properties));
        setter.write(
            (&GROUP, lab_file::properties::GROUP),
            Some(("group", &group.name)),
            &properties,
            &mut keys,
        );
        keys.put(
            "resources",
            map(resources.iter().map(|it| {
                let mut keys = resource(it, setter);
                keys.put("memory", self.memory_of(&path_of(it)));
                (&it.name, keys)
            })),
        );
        keys
    }
}

/// Returns the value of the key `failback`, which is empty if failback is disabled. Removes
/// `AutoFailbackType` from `properties`, and the window's hours if the value includes them.
fn failback(properties: &mut Properties) -> Yaml {
    if properties.remove("AutoFailbackType") != Some(Value::Number(1)) {
        return Yaml::EMPTY;
    }
    let names = ["FailbackWindowStart", "FailbackWindowEnd"];
    let [Some(from), Some(to)] = names.map(|it| properties.get(it)?.number().filter(|it| *it < 24))
    else {
        return map([("mode", raw("immediate"))]);
    };
    properties.retain(|name, _| !names.contains(&name.as_str()));
    map([
        ("mode", raw("window")),
        ("from", raw(from)),
        ("to", raw(to)),
    ])
}

/// Returns the possible owners of a role in its lab file. Steps remove some from single resources.
pub(super) fn widest_owners<'a>(resources: &[&'a ResourceInfo]) -> Option<&'a Vec<String>> {
    let owners = resources.iter().map(|it| &it.possible_owners);
    // An empty list stands for all nodes.
    owners.max_by_key(|it| (it.is_empty(), it.len()))
}

pub(super) fn path_of(resource: &ResourceInfo) -> String {
    format!("{}/{}", resource.group, resource.name)
}

fn set_core_resource(resource: &ResourceInfo, setter: &mut Setter) {
    let path = path_of(resource);
    setter.write(
        (&RESOURCE, lab_file::properties::Table::EMPTY),
        Some(("resource", &path)),
        &resource.properties,
        &mut Yaml::EMPTY.clone(),
    );
    let applied = kind_of(resource)
        .descriptor()
        .properties
        .iter()
        .filter(|it| it.in_lab == InLab::Applied);
    for property in applied {
        let value = resource
            .private
            .get(property.name)
            .filter(|it| **it != default_of(property, setter.generation));
        let Some(value) = value else { continue };
        setter.set(Some(("resource", &path)), property.name, value);
        // An address listens on a new probe port only after a restart.
        if property.name == base::restype::PROBE_PORT && resource.state == ResourceState::Online {
            setter.steps.push(act("offline", [("resource", &path)]));
            setter
                .steps
                .push(act("online", [("group", &resource.group)]));
        }
    }
}

fn resource(resource: &ResourceInfo, setter: &mut Setter) -> Yaml {
    let kind = kind_of(resource);
    let type_name = match kind {
        _ if resource.shared_volume && resource.disk.is_some() => {
            "cluster-shared-volume".to_owned()
        }
        ResourceKind::Registered => resource.resource_type.clone(),
        _ => keyword(kind.label()),
    };
    let mut keys = map([("type", text(&type_name))]
        .into_iter()
        .chain(resource.disk.as_deref().map(|it| ("lun", text(it)))));
    kind.descriptor()
        .properties
        .iter()
        .for_each(|it| put_private(resource, it, &mut keys));
    keys.put(
        "replicas",
        map(resource
            .replicas
            .iter()
            .flatten()
            .map(|it| (it.instance.as_ref().unwrap_or(&it.node), replica(it)))),
    );
    if let Some(count) = resource.required_secondaries {
        keys.put("required-secondaries", raw(count));
    }
    if !resource.depends.is_empty() {
        keys.put("depends", text(&expression(&resource.depends)));
    }
    setter.write(
        (&RESOURCE, lab_file::properties::RESOURCE),
        Some(("resource", &path_of(resource))),
        &resource.properties,
        &mut keys,
    );
    keys
}

/// Writes a private property. A required key that is not listed gets the resource's name as its
/// value.
fn put_private(resource: &ResourceInfo, property: &Property, keys: &mut Yaml) {
    let listed = resource
        .private
        .get(property.name)
        .map(Value::to_string)
        .filter(|it| !it.is_empty());
    match (property.in_lab, listed) {
        (InLab::Key { key, .. }, Some(value)) => keys.put(key, text(&value)),
        (
            InLab::Key {
                key,
                required: true,
            },
            None,
        ) => keys.put(key, text(&resource.name)),
        (InLab::Applied, Some(value)) => {
            keys.put(&format!("properties.{}", property.name), text(&value))
        }
        (_, Some(value)) if property.name == Hosted::VOLUME => keys.put("volume", text(&value)),
        _ => {}
    }
}

fn replica(replica: &ReplicaInfo) -> Yaml {
    let commit = if replica.synchronous {
        "synchronous"
    } else {
        "asynchronous"
    };
    let failover = if replica.automatic && replica.synchronous {
        "automatic"
    } else {
        "manual"
    };
    map([("commit", raw(commit)), ("failover", raw(failover))])
}

fn expression(depends: &[Vec<String>]) -> String {
    let item = |names: &Vec<String>| match names.as_slice() {
        [one] => format!("[{one}]"),
        several => format!("([{}])", several.join("] or [")),
    };
    depends.iter().map(item).collect::<Vec<_>>().join(" and ")
}
