//! Converts Windows property names, as in `SameSubnetThreshold: 10`, to the equivalent lab file
//! keys, such as `heartbeat.same-subnet.missed`.

use std::collections::BTreeSet;

use base::property::{InLab, NONE, Owner, Property, Unset};
use base::restype::ResourceKind;

use crate::diagnostic::{Diagnostic, Sink};
use crate::nearest::nearest;
use crate::properties::{self, CLUSTER, GROUP, NETWORK, NODE, RESOURCE, Table, Unit};
use crate::rule::Rule;
use crate::syntax::Decoder;
use crate::yaml::{Key, Node, Value};

/// The options and diagnostic sink for converting properties to keys.
pub(crate) struct Reader<'s> {
    pub(crate) sink: &'s mut Sink,
    /// Whether variables are still unexpanded. If so, a property whose value uses a variable is not
    /// converted.
    pub(crate) keeps_variables: bool,
}

impl<'s> Reader<'s> {
    /// Creates the reader for a tree that is about to be decoded.
    pub(crate) fn of(decoder: &'s mut Decoder<'_>) -> Self {
        Self {
            keeps_variables: false,
            sink: &mut decoder.sink,
        }
    }
}

/// Replaces every property name in a lab file by the equivalent key.
pub(crate) fn use_keys(root: &mut Node, mut reader: Reader<'_>) {
    let reader = &mut reader;
    for (key, section) in root.entries_mut() {
        match key.text.as_str() {
            "defaults" => object(section, Owner::Node, reader),
            "nodes" | "kinds" | "profiles" => each(section, |it| object(it, Owner::Node, reader)),
            "networks" => each(section, |it| object(it, Owner::Network, reader)),
            "cluster" => {
                object(section, Owner::Cluster, reader);
                for (key, groups) in section.entries_mut() {
                    if super::preferred(&key.text) == "roles" {
                        each(groups, |it| group(it, reader));
                    }
                }
            }
            "scenario" | "+scenario" => use_keys_in_steps(section, reader),
            _ => {}
        }
    }
}

fn each(named: &mut Node, mut change: impl FnMut(&mut Node)) {
    named.entries_mut().for_each(|(_, value)| change(value));
}

fn group(node: &mut Node, reader: &mut Reader<'_>) {
    let has_type = node
        .entries_mut()
        .any(|(key, _)| key.text.eq_ignore_ascii_case("AutoFailbackType"));
    object(node, Owner::Group, reader);
    // AutoFailbackType 1 stands for both immediate failback and failback in a time window. It means
    // a window if the file gives hours.
    if let Some(failback) = node.child_mut("failback")
        && has_type
        && failback.child("from").is_some()
        && let Some(mode) = failback
            .child_mut("mode")
            .filter(|it| it.is_word("immediate"))
    {
        *mode = mode.with_text("window");
    }
    resources(node, reader);
}

fn resources(owner: &mut Node, reader: &mut Reader<'_>) {
    if let Some(resources) = owner.child_mut("resources") {
        each(resources, |it| object(it, Owner::Resource, reader));
    }
}

/// Replaces property names by keys in the resources that steps create. The YAML parser bounds the
/// recursion depth.
pub(crate) fn use_keys_in_steps(node: &mut Node, reader: &mut Reader<'_>) {
    if node.child("do").is_some_and(|it| it.is_text("create")) {
        resources(node, reader);
        if let Some(resource) = node.child_mut("as") {
            object(resource, Owner::Resource, reader);
        }
    }
    if let Value::List(items) = &mut node.value {
        items
            .iter_mut()
            .for_each(|it| use_keys_in_steps(it, reader));
    }
    each(node, |it| use_keys_in_steps(it, reader));
}

/// Finds the key that the name of a property stands for, with dots between its parts.
pub(super) fn path_of(owner: Owner, name: &str) -> Option<String> {
    if !name.starts_with(char::is_uppercase) {
        return None;
    }
    let common = Table::of_owner(owner)
        .of(name)
        .next()
        .map(|it| it.key.to_owned());
    common.or_else(|| private_key(name).filter(|_| owner == Owner::Resource))
}

fn object(node: &mut Node, owner: Owner, reader: &mut Reader<'_>) {
    let Value::Map(entries) = &mut node.value else {
        return;
    };
    let stays =
        |it: &Node| reader.keeps_variables && it.text().is_some_and(|text| text.contains("${"));
    let moves =
        |(key, value): &mut (Key, Node)| path_of(owner, &key.text).is_some() && !stays(value);
    let taken: Vec<(Key, Node)> = entries.extract_if(.., moves).collect();
    for (key, value) in taken {
        let path = path_of(owner, &key.text);
        if let Some((path, value)) = path.zip(converted(owner, &key.text, value, reader)) {
            put(node, &key, &path, value, reader.sink);
        }
    }
}

/// Converts a property's value to its key's form. Returns `None` if it is invalid or means the
/// default.
fn converted(owner: Owner, name: &str, value: Node, reader: &mut Reader<'_>) -> Option<Node> {
    let table = Table::of_owner(owner);
    let units = || table.of(name).map(|it| it.unit);
    let number = value.text().and_then(|text| {
        let labelled = units().find_map(|unit| unit.labelled(text));
        labelled.or_else(|| properties::number(text))
    });
    // A value that is not a number, such as `2s` or a list, is left for the key's own decoder to
    // check.
    let (Some(number), Some(unit)) = (number, units().last()) else {
        return Some(value);
    };
    let is_none = number == u64::from(NONE);
    let text = match (units().find_map(|unit| unit.text(number)), unit) {
        (_, Unit::Names) => return Some(value),
        (Some(text), _) => Ok(text),
        (_, Unit::Labels(labels)) => {
            let labels = labels
                .iter()
                .map(|(number, label)| format!("{number} ({label})"));
            Err(format!(
                "it takes {}",
                labels.collect::<Vec<_>>().join(", ")
            ))
        }
        _ if is_none && leaves_default(owner, name) => return None,
        _ if number > u64::from(NONE) => Err(format!("a property must be at most {NONE}")),
        (_, Unit::Count) => Ok(number.to_string()),
        (_, Unit::Time(millis)) if is_none && millis > 1 => Ok("forever".to_owned()),
        // Only zero and 0xFFFFFFFF milliseconds are left here; write them in milliseconds.
        (_, Unit::Time(_)) => Ok(format!("{number}ms")),
    };
    let refuse = |hint: &String| {
        let message = format!("{name} cannot be {number}");
        reader
            .sink
            .report(Diagnostic::error(Rule::BadValue, value.span, message).hint(hint));
    };
    text.inspect_err(refuse).ok().map(|it| value.with_text(&it))
}

/// Returns whether 0xFFFFFFFF is the default of a property.
fn leaves_default(owner: Owner, name: &str) -> bool {
    let mut declared = owner.declared();
    let property = declared.find(|it| it.name.eq_ignore_ascii_case(name));
    property.is_some_and(|it| matches!(it.unset, Unset::Dword(NONE)))
}

/// Returns whether an entry sets a count or a time to 0xFFFFFFFF, which has no name of its own.
pub(crate) fn sets_none(name: &str, value: &Node) -> bool {
    let is_plain = |owner: &Owner| {
        let units = || Table::of_owner(*owner).of(name).map(|it| it.unit);
        matches!(units().last(), Some(Unit::Count | Unit::Time(_)))
            && units().all(|it| it.text(NONE.into()).is_none())
    };
    value.text().and_then(properties::number) == Some(NONE.into())
        && name.starts_with(char::is_uppercase)
        && [
            Owner::Cluster,
            Owner::Node,
            Owner::Network,
            Owner::Group,
            Owner::Resource,
        ]
        .iter()
        .any(is_plain)
}

fn put(node: &mut Node, key: &Key, path: &str, value: Node, sink: &mut Sink) {
    if !node.add(&path.split('.').collect::<Vec<_>>(), key.span, value) {
        let message = format!(
            "`{}` is another name for `{path}`, which is set already",
            key.text
        );
        sink.report(Diagnostic::error(Rule::DuplicateKey, key.span, message).hint("keep one"));
    }
}

/// Returns whether a name is in camel case with several words, as most property names are. A single
/// word is more likely meant as a key.
fn is_camel_case(name: &str) -> bool {
    name.chars().skip(1).any(char::is_uppercase) && name.contains(char::is_lowercase)
}

/// The objects whose properties a lab file can have, with their tables.
const OWNERS: [(&str, Table); 5] = [
    ("the cluster", CLUSTER),
    ("a node", NODE),
    ("a network", NETWORK),
    ("a role", GROUP),
    ("a resource", RESOURCE),
];

/// Returns the names of properties that cannot be taken for keys, each once.
pub(crate) fn property_names() -> BTreeSet<&'static str> {
    let names = OWNERS
        .iter()
        .flat_map(|(_, table)| table.rows())
        .map(|it| it.name);
    names.filter(|it| is_camel_case(it)).collect()
}

/// Returns a hint for an unknown key that is a mistyped or misplaced property.
pub(crate) fn instead_of_property(key: &str) -> Option<String> {
    let name = nearest(key, property_names())?;
    let (owner, _) = OWNERS
        .iter()
        .find(|(_, table)| table.of(name).next().is_some())?;
    Some(if name == key {
        format!("it is a property of {owner}; write it there")
    } else {
        format!("did you mean `{name}`, a property of {owner}?")
    })
}

/// Returns a hint to use `do: set`, if an unknown key looks like a property that has no key.
pub(crate) fn as_other_property(key: &str) -> Option<String> {
    is_camel_case(key).then(|| {
        format!(
            "a step sets the properties that have no key: `{{ do: set, property: {key}, value: … \
             }}`, with `role`, `resource`, `node` or `network` unless it is the cluster's"
        )
    })
}

/// Returns the private properties of all built-in types that a lab file can set.
fn settable() -> impl Iterator<Item = &'static Property> {
    let all = ResourceKind::ALL
        .iter()
        .flat_map(|it| it.descriptor().properties);
    all.filter(|it| it.listed && it.in_lab != InLab::No)
}

/// Returns the names of the private properties that a lab file can set.
pub(crate) fn private_names() -> impl Iterator<Item = &'static str> {
    settable().map(|it| it.name)
}

/// Returns the dotted path of a private property within a resource.
fn private_key(name: &str) -> Option<String> {
    let property = settable().find(|it| it.name.eq_ignore_ascii_case(name))?;
    Some(match property.in_lab {
        InLab::Key { key, .. } => key.to_owned(),
        _ => format!("properties.{}", property.name),
    })
}
