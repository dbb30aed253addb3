//! Keeps those properties of a listed real cluster that have an effect in a lab, and names all
//! others in notes.

use admin_api::snapshot::ResourceInfo;
use admin_api::{Properties, Value};
use base::property::{Form, InLab, NONE, Property, Unset};
use base::restype::Hosted;
use base::{Generation, GroupId, NetworkId, NodeId, ResourceId};
use top::api::Object;

use super::{Model, kind_of};
use crate::notes::Notes;
use crate::record::{NEVER_EMPTY, is_lossy};

/// Properties that identify an object, or that have been read into other fields.
pub(crate) const READ: [&str; 28] = [
    "Address",
    "AddressMask",
    "Cluster",
    "ClusterFunctionalLevel",
    "ClusterName",
    "DefaultOwner",
    "Description",
    "FaultDomain",
    "Group",
    "GroupType",
    "Id",
    "IsClusterSharedVolume",
    "IsCoreGroup",
    "IsCoreResource",
    "Name",
    "NodeName",
    "OwnerGroup",
    "OwnerNode",
    "PersistentState",
    "PreferredOwners",
    "QuorumType",
    "ResourceType",
    "State",
    crate::kind::REMARK,
    "Type",
    "BuildNumber",
    "MajorVersion",
    "MinorVersion",
];
/// Read-only properties. They cannot be set, so the lab has to reach their listed value by itself.
pub(crate) const FOLLOWING: [&str; 2] = ["DynamicWeight", "WitnessDynamicWeight"];

pub(crate) const GROUP: Object = Object::Group { group: GroupId(0) };
pub(crate) const RESOURCE: Object = Object::Resource {
    resource: ResourceId(0),
};
pub(crate) const NETWORK: Object = Object::Network {
    network: NetworkId(0),
};
pub(crate) const NODE: Object = Object::Node {
    node: NodeId::FIRST,
};

/// Returns the default value of a property.
pub(crate) fn default_of(property: &Property, generation: Generation) -> Value {
    match (property.unset, property.form) {
        (Unset::Dword(number), _) => Value::Number(number.into()),
        (Unset::Of(of), _) => Value::Number(of(&generation.defaults()).into()),
        (Unset::Text(text), _) => Value::Text(text.to_owned()),
        (Unset::Empty, Form::Texts) => Value::Texts(Vec::new()),
        (Unset::Empty, _) => Value::Text(String::new()),
    }
}

/// Converts a listed value to its property's type; `None` if the property does not accept it.
fn fitted(property: &Property, value: &Value) -> Option<Value> {
    let is_plain =
        |text: &str| !is_lossy(text) && !text.contains("${") && !text.contains(char::is_control);
    match (property.form, value) {
        (Form::Text, _) => Some(value.to_string())
            .filter(|it| is_plain(it))
            .map(Value::Text),
        (Form::Texts, Value::Texts(items)) => items
            .iter()
            .all(|it| is_plain(it) && !it.contains(','))
            .then(|| value.clone()),
        (Form::Texts, _) => fitted(property, &Value::Texts(vec![value.to_string()])),
        (_, Value::Number(number)) => property
            .refuses(u32::try_from(*number).ok()?)
            .is_none()
            .then(|| value.clone()),
        _ => None,
    }
}

/// Returns whether a property that is a number was listed with a text.
fn is_unreadable(property: Option<&Property>, value: &Value) -> bool {
    let is_number = property.is_some_and(|it| !matches!(it.form, Form::Text | Form::Texts));
    is_number && value.number().is_none() && !value.to_string().is_empty()
}

/// Removes the properties that a lab cannot have, and adds a note for each.
struct Sieve<'a> {
    notes: &'a mut Notes,
    generation: Generation,
}

impl Sieve<'_> {
    fn common(
        &mut self,
        (object, noun): (&Object, &str),
        owner: &str,
        properties: &mut Properties,
    ) {
        let generation = self.generation;
        let is_modelled = |it: &&Property| {
            !object.only_keeps(it.name) && (it.writable || FOLLOWING.contains(&it.name))
        };
        properties.retain(|name, _| !READ.iter().any(|it| it.eq_ignore_ascii_case(name)));
        self.sift((noun, owner), properties, |name| {
            object.property(name, generation).filter(is_modelled)
        });
    }

    fn private(&mut self, resource: &mut ResourceInfo) {
        let descriptor = kind_of(resource).descriptor();
        let generation = self.generation;
        let is_modelled = |it: &&Property| {
            it.is_in(generation)
                && (matches!(it.in_lab, InLab::Key { .. } | InLab::Applied)
                    || it.name == Hosted::VOLUME)
        };
        let noun = format!("the type {}", resource.resource_type);
        self.sift((&noun, &resource.name), &mut resource.private, |name| {
            descriptor.property(name).filter(is_modelled)
        });
    }

    fn sift(
        &mut self,
        (noun, owner): (&str, &str),
        properties: &mut Properties,
        find: impl Fn(&str) -> Option<&'static Property>,
    ) {
        for (name, value) in std::mem::take(properties) {
            match find(&name).map(|it| (it.name, fitted(it, &value))) {
                Some((name, Some(value))) => drop(properties.insert(name.to_owned(), value)),
                // An unreadable setting of `NEVER_EMPTY` needs no note here: the audit tries it
                // with its worst value instead.
                Some((name, None))
                    if is_unreadable(find(name), &value) && !NEVER_EMPTY.contains(&name) =>
                {
                    self.notes.doubt(&format!("{name} is not a number"), owner);
                }
                Some((name, None)) => self.notes.omit(
                    &format!(
                        "{name} is left at its default, as a lab cannot have the listed value"
                    ),
                    owner,
                ),
                None => self.notes.add_without_effect(noun, &name),
            }
        }
    }
}

impl Model {
    pub(super) fn adapt_properties(&mut self) {
        let snapshot = &mut self.snapshot;
        let mut sieve = Sieve {
            notes: &mut self.notes,
            generation: self.generation,
        };
        if !snapshot
            .cluster
            .properties
            .contains_key("SameSubnetThreshold")
        {
            sieve.notes.assume(
                "heartbeats and policies that are not listed have their defaults (| Format-List *)",
                "",
            );
        }
        sieve.common(
            (&Object::Cluster, "the cluster"),
            "",
            &mut snapshot.cluster.properties,
        );
        sieve.sift(("the cluster", ""), &mut snapshot.cluster.private, |_| None);
        for node in &mut snapshot.nodes {
            let release = crate::snapshot::release_of(node)
                .filter(|it| *it != self.generation && it.fits(self.generation));
            sieve.common((&NODE, "nodes"), &node.name, &mut node.properties);
            node.private = release
                .map(|it| ("release".to_owned(), Value::Text(it.to_string())))
                .into_iter()
                .collect();
        }
        for network in &mut snapshot.networks {
            // An automatic metric is dropped, because it follows from the network's role.
            if network.properties.remove("AutoMetric") != Some(Value::Number(0))
                && network.properties.remove("Metric").is_some()
            {
                sieve.notes.add_without_effect("networks", "Metric");
            }
            sieve.common(
                (&NETWORK, "networks"),
                &network.name,
                &mut network.properties,
            );
        }
        for group in &mut snapshot.groups {
            // Clusters list the default, "use the cluster's setting", as either of two numbers.
            // Remove the one that is `NONE`, so that both become the lab's default.
            group
                .properties
                .retain(|name, it| name != "ResiliencyPeriod" || *it != Value::Number(NONE.into()));
            sieve.common((&GROUP, "groups"), &group.name, &mut group.properties);
        }
        for resource in &mut snapshot.resources {
            sieve.common(
                (&RESOURCE, "resources"),
                &resource.name,
                &mut resource.properties,
            );
            sieve.private(resource);
            drop_early_retry(resource, &mut sieve);
        }
        for mut kind in snapshot.types.drain(..).filter(|_| snapshot.lab.is_empty()) {
            sieve.sift(("resource types", ""), &mut kind.private, |_| None);
        }
    }
}

/// Raises RetryPeriodOnFailure to RestartPeriod if it is lower. The documentation forbids a lower
/// value, and labs refuse it.
fn drop_early_retry(resource: &mut ResourceInfo, sieve: &mut Sieve<'_>) {
    const RETRY: &str = "RetryPeriodOnFailure";
    let number = |name| {
        let usual = RESOURCE
            .property(name, sieve.generation)
            .map(|it| default_of(it, sieve.generation));
        resource
            .properties
            .get(name)
            .or(usual.as_ref())
            .and_then(Value::number)
    };
    let retry = number(RETRY);
    let period = number("RestartPeriod");
    if let Some(period) = period.filter(|_| retry < period) {
        sieve.notes.omit(
            "RetryPeriodOnFailure is raised to RestartPeriod",
            &resource.name,
        );
        resource
            .properties
            .insert(RETRY.to_owned(), Value::Number(period));
    }
}
