//! The properties that administrators can set, with the values that are in effect.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use base::{Generation, GroupId, NetworkId, ResourceId};
use lab_backend::Backend;
use lab_backend::observation::authority;
use lab_plan::Plan;
use lab_session::description::value_text;
use middle::database::Hive;
use top::api::property::{NONE, Stored};
use top::api::{Object, private};

/// The values of one object, by the names of their properties.
pub(crate) type Values = BTreeMap<&'static str, String>;
/// Values by the label of their object. They are most of a recorder, whose copies share them.
pub(crate) type ByObject = BTreeMap<String, Arc<Values>>;

/// A tracker of the property values in the cluster database.
#[derive(Clone, Debug, Default)]
pub(crate) struct Properties {
    hive: Option<Arc<Hive>>,
    /// The objects, by their keys in the database.
    objects: BTreeMap<String, Object>,
    known: ByObject,
}

impl Properties {
    /// Returns the objects whose values have changed since the last call, labelled `cluster`, `node
    /// NAME`, `network NAME`, `group NAME` and `resource GROUP/NAME`.
    pub(crate) fn changes(&mut self, world: &dyn Backend) -> ByObject {
        let plan = &world.plan;
        let current = authority(world).map(|it| Arc::clone(&it.hive));
        let hive = current.or_else(|| self.hive.clone());
        let hive = hive.unwrap_or_else(|| Arc::new(plan.hive.clone()));
        let before = self.hive.replace(Arc::clone(&hive));
        let touched = before.iter().flat_map(|it| it.keys().diff(hive.keys()));
        let touched: BTreeSet<&str> = touched.map(|(key, ..)| object_key(key)).collect();
        // Read all objects again if a resource is new or a resource type has changed, because
        // resources inherit values from their type.
        let is_new = |key: &&str| key.starts_with("Resource") && !self.objects.contains_key(*key);
        // A renamed role gives its resources new labels.
        let is_renamed = |key: &&str| {
            let object = self.objects.get(*key);
            object.is_some_and(|it| !self.known.contains_key(&label(plan, it)))
        };
        let is_new = |key: &&str| is_new(key) || is_renamed(key);
        let due: Vec<&Object> = if self.objects.len() != count(plan) || touched.iter().any(is_new) {
            self.objects = objects(plan).map(|it| (it.key(), it)).collect();
            self.objects.values().collect()
        } else {
            let known = touched.iter().filter_map(|it| self.objects.get(*it));
            known.collect()
        };
        if due.is_empty() {
            return BTreeMap::new();
        }
        let source = Source {
            plan,
            hive: &hive,
            release: world.functional_level(),
        };
        let changes: ByObject = due
            .into_iter()
            .map(|it| (label(plan, it), Arc::new(source.values(it))))
            .filter(|(label, values)| self.known.get(label) != Some(values))
            .collect();
        self.known.extend(changes.clone());
        changes
    }
}

/// Returns the key of the object that a database key belongs to: its first two parts.
fn object_key(key: &str) -> &str {
    let end = key.match_indices('\\').nth(1);
    end.and_then(|(at, _)| key.get(..at)).unwrap_or(key)
}

fn objects(plan: &Plan) -> impl Iterator<Item = Object> {
    let model = &plan.model;
    let nodes = plan.settings.nodes.keys();
    let networks = (0..).map(NetworkId).take(plan.names.networks.len());
    std::iter::once(Object::Cluster)
        .chain(nodes.map(|&node| Object::Node { node }))
        .chain(networks.map(|network| Object::Network { network }))
        .chain(model.groups.keys().map(|&group| Object::Group { group }))
        .chain(
            model
                .resources
                .keys()
                .map(|&resource| Object::Resource { resource }),
        )
}

/// Returns the number of [`objects`].
fn count(plan: &Plan) -> usize {
    let model = &plan.model;
    1 + plan.settings.nodes.len()
        + plan.names.networks.len()
        + model.groups.len()
        + model.resources.len()
}

fn label(plan: &Plan, object: &Object) -> String {
    let names = &plan.names;
    match object {
        Object::Node { node } => format!("node {}", names.of_node(*node)),
        Object::Network { network } => format!("network {}", names.of_network(*network)),
        Object::Group { group } => format!("group {}", names.of_group(*group)),
        Object::Resource { resource } => format!("resource {}", names.of_resource(*resource)),
        _ => "cluster".to_owned(),
    }
}

struct Source<'a> {
    plan: &'a Plan,
    hive: &'a Hive,
    release: Generation,
}

impl Source<'_> {
    fn values(&self, object: &Object) -> Values {
        let key = object.key();
        let shown = object
            .properties(self.release)
            .filter(|it| it.writable && !object.only_keeps(it.name))
            // The other objects are labelled by their present names.
            .filter(|it| it.name != "Name" || matches!(object, Object::Network { .. }));
        let mut values: Values = shown
            .map(|it| {
                (
                    it.name,
                    value_text(&it.value(self.hive, &key, self.release)),
                )
            })
            .collect();
        match object {
            Object::Group { group } => self.complete_group(*group, &mut values),
            Object::Resource { resource } => self.complete_resource(*resource, &key, &mut values),
            _ => {}
        }
        values
    }

    fn complete_group(&self, group: GroupId, values: &mut Values) {
        let key = Object::Group { group }.key();
        let preferred = self.node_names(&key, "PreferredOwners");
        values.insert("PreferredOwners", preferred);
        let others = self.plan.settings.nodes.len().saturating_sub(1);
        inherit(
            values,
            "FailoverThreshold",
            &format!("{others} (nodes − 1)"),
        );
    }

    fn complete_resource(&self, resource: ResourceId, key: &str, values: &mut Values) {
        let Some(settings) = self.plan.model.resources.get(&resource) else {
            return;
        };
        let possible = settings.possible_owners.unwrap_or(self.plan.all());
        let possible: Vec<_> = possible
            .iter()
            .map(|it| self.plan.names.of_node(it))
            .collect();
        values.insert("PossibleOwners", possible.join(", "));
        if let Some(expression) = values.get_mut("DependencyExpression") {
            *expression = self.with_resource_names(expression);
        }
        let label = settings.type_name().to_owned();
        let of_type = Object::Type { label };
        for property in of_type.properties(self.release) {
            let value = value_text(&property.value(self.hive, &of_type.key(), self.release));
            inherit(values, property.name, &format!("{value} (of its type)"));
        }
        let key = format!("{key}\\{}", private::SUBKEY);
        for property in private::properties(settings.kind(), self.release) {
            if let Some(value) = self.hive.value(&key, property.name) {
                values
                    .entry(property.name)
                    .or_insert_with(|| value_text(value));
            }
        }
        if let Some(network) = values.get_mut("Network")
            && let Ok(number) = network.parse()
        {
            *network = self.plan.names.of_network(NetworkId(number));
        }
    }

    /// Replaces the numbers by which the database refers to resources in a dependency expression.
    fn with_resource_names(&self, expression: &str) -> String {
        let name = |number: &str| {
            let resource = ResourceId(number.parse().ok()?);
            Some(self.plan.model.resources.get(&resource)?.name.as_str())
        };
        let parts = expression.split_inclusive('[').map(|part| {
            let named = part
                .split_once(']')
                .and_then(|(number, rest)| Some(format!("{}]{rest}", name(number)?)));
            named.unwrap_or_else(|| part.to_owned())
        });
        parts.collect()
    }

    /// Returns the names of the nodes in a property, which the database stores as node numbers.
    fn node_names(&self, key: &str, property: &str) -> String {
        let numbers = self.hive.texts(key, property).iter();
        let name = |number: &String| {
            let mut nodes = self.plan.settings.nodes.keys();
            let node = nodes.find(|it| it.to_string() == *number)?;
            Some(self.plan.names.of_node(*node))
        };
        numbers.filter_map(name).collect::<Vec<_>>().join(", ")
    }
}

/// Replaces the value 0xFFFFFFFF, which means "use the default", with `inherited`.
fn inherit(values: &mut Values, property: &str, inherited: &str) {
    if let Some(value) = values.get_mut(property)
        && *value == NONE.to_string()
    {
        inherited.clone_into(value);
    }
}
