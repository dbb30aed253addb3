//! Rewrites references to a lab's own objects as Windows would read them: names and the operators
//! of dependencies in any case, and a shared volume by its name alone.
//!
//! A reference that is valid as it stands, or that fits several objects, is left alone.

use std::collections::{BTreeMap, BTreeSet};

use super::share::named;
use crate::model::core::{AVAILABLE_STORAGE, CORE_GROUP};
use crate::syntax::{LabFile, ResourceName, ResourceType};
use crate::yaml::{Node, Value};

/// The words that can stand in the place of a node.
const NODE_WORDS: [&str; 8] = [
    "all",
    "changed",
    "coordinator",
    "each",
    "majority",
    "minority",
    "none",
    "unchanged",
];

/// The names of one kind of object, by their lower case.
#[derive(Default)]
struct Spellings(BTreeMap<String, BTreeSet<String>>);

struct Declared {
    nodes: Spellings,
    roles: Spellings,
    networks: Spellings,
    sites: Spellings,
}

/// Respells the references to nodes, roles, networks and sites, and the operators of dependencies.
pub(crate) fn respell_references(root: &mut Node) {
    let mut made = Vec::new();
    add_names_of_steps(root, &mut made);
    let of = |parent: &Node, section, words: &[&str]| {
        let mut all = Spellings::default();
        let others = words.iter().chain(&made).map(|it| (*it).to_owned());
        for name in named(parent, section).map(|(name, _)| name).chain(others) {
            all.0.entry(name.to_lowercase()).or_default().insert(name);
        }
        all
    };
    let cluster = root.child("cluster").unwrap_or(root);
    let declared = Declared {
        nodes: of(root, "nodes", &NODE_WORDS),
        roles: of(cluster, "groups", &["all", CORE_GROUP, AVAILABLE_STORAGE]),
        networks: of(root, "networks", &["all"]),
        sites: of(root, "sites", &[]),
    };
    declared.respell(root);
}

/// Completes each `volume` that is only the name of one shared volume, or of its role.
pub(crate) fn complete_volumes(file: &mut LabFile) {
    let Some(roles) = file.cluster.as_mut().and_then(|it| it.groups.as_mut()) else {
        return;
    };
    let mut volumes = BTreeMap::<_, Vec<_>>::new();
    for role in &roles.entries {
        let resources = role.value.resources.iter().flat_map(|it| &it.entries);
        for it in resources.filter(|it| it.value.of_type() == Some(&ResourceType::SharedVolume)) {
            for name in BTreeSet::from([role.name.clone(), it.name.clone()]) {
                let group = Some(role.name.clone());
                let resource = it.name.clone();
                volumes
                    .entry(name)
                    .or_default()
                    .push(ResourceName { group, resource });
            }
        }
    }
    let resources = roles
        .entries
        .iter_mut()
        .filter_map(|it| it.value.resources.as_mut());
    let resources = resources.flat_map(|it| &mut it.entries);
    for given in resources.filter_map(|it| it.value.volume.as_mut()) {
        if given.value.group.is_none()
            && let Some([only]) = volumes.get(&given.value.resource).map(Vec::as_slice)
        {
            given.value.clone_from(only);
        }
    }
}

/// Adds the names that steps may give to objects. The parser bounds the recursion depth.
fn add_names_of_steps<'n>(node: &'n Node, names: &mut Vec<&'n str>) {
    let keys: &[&str] = match node.child("do").and_then(Node::text) {
        Some("create") => &["role", "group"],
        Some("set") => &["value"],
        _ => &[],
    };
    names.extend(keys.iter().filter_map(|it| node.child(it)?.text()));
    if let Value::List(items) = &node.value {
        items.iter().for_each(|it| add_names_of_steps(it, names));
    }
    node.entries()
        .iter()
        .for_each(|(_, value)| add_names_of_steps(value, names));
}

impl Declared {
    fn respell(&self, node: &mut Node) {
        if let Value::List(items) = &mut node.value {
            items.iter_mut().for_each(|it| self.respell(it));
        }
        for (key, value) in node.entries_mut() {
            match key.text.as_str() {
                // The user chooses the keys in these.
                "args" | "env" | "labels" | "operation" | "properties" | "services" | "sysctls"
                | "vars" => continue,
                "between" | "from" | "holder" | "last" | "link" | "members" | "node" | "not"
                | "on" | "possible" | "preferred" | "to" | "where" => self.nodes.respell(value),
                "group" | "role" => self.roles.respell(value),
                "joins" | "network" | "networks" => self.networks.respell(value),
                "preferred-site" | "site" => self.sites.respell(value),
                "resources" => respell_operators(value),
                _ => {}
            }
            self.respell(value);
        }
    }
}

impl Spellings {
    fn respell(&self, node: &mut Node) {
        match &mut node.value {
            Value::List(items) => items.iter_mut().for_each(|it| self.respell(it)),
            Value::Scalar { text, .. } => {
                let names = self.0.get(&text.to_lowercase()).filter(|it| it.len() == 1);
                if let Some(name) = names.and_then(BTreeSet::first) {
                    text.clone_from(name);
                }
            }
            Value::Map(_) => {}
        }
    }
}

/// Lowers `AND` and `OR` in the dependencies of a role, unless a resource has them in its name.
fn respell_operators(resources: &mut Node) {
    for word in ["AND", "And", "OR", "Or"] {
        let mut names = resources.entries().iter();
        if names.any(|(key, _)| key.text.split(' ').any(|it| it == word)) {
            continue;
        }
        let operator = format!(" {word} ");
        for depends in resources
            .entries_mut()
            .filter_map(|(_, resource)| resource.child_mut("depends"))
        {
            if let Value::Scalar { text, .. } = &mut depends.value {
                *text = text.replace(&operator, &operator.to_lowercase());
            }
        }
    }
}
