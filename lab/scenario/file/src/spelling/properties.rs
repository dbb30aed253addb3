//! Names of properties in place of keys: `SameSubnetThreshold: 10`.

use base::property::{InLab, NONE, Property};
use base::restype::ResourceKind;

use super::guess::letters;
use crate::diagnostic::{Diagnostic, Sink};
use crate::nearest::nearest;
use crate::properties::{CLUSTER, GROUP, NETWORK, NODE, RESOURCE, Table, Unit};
use crate::rule::Rule;
use crate::yaml::{Key, Node, Value};

/// Moves every property of the lab to its key.
pub(crate) fn use_keys(root: &mut Node, sink: &mut Sink) {
    for (key, section) in root.entries_mut() {
        match key.text.as_str() {
            "defaults" => object(section, &NODE, sink),
            "nodes" | "kinds" | "profiles" => each(section, |it| object(it, &NODE, sink)),
            "networks" => each(section, |it| object(it, &NETWORK, sink)),
            "cluster" => {
                object(section, &CLUSTER, sink);
                for (key, groups) in section.entries_mut() {
                    if super::preferred(&key.text) == "roles" {
                        each(groups, |it| group(it, sink));
                    }
                }
            }
            "scenario" | "+scenario" => steps(section, sink),
            _ => {}
        }
    }
}

fn each(named: &mut Node, mut change: impl FnMut(&mut Node)) {
    named.entries_mut().for_each(|it| change(&mut it.1));
}

fn group(node: &mut Node, sink: &mut Sink) {
    let has_type = node
        .entries_mut()
        .any(|it| it.0.text.eq_ignore_ascii_case("AutoFailbackType"));
    object(node, &GROUP, sink);
    // AutoFailbackType 1 is either mode; the hours tell them apart.
    if let Some(failback) = node.child_mut("failback")
        && has_type
        && failback.child("from").is_some()
        && let Some(mode) = failback
            .child_mut("mode")
            .filter(|it| it.is_text("immediate"))
    {
        *mode = mode.instead("window");
    }
    resources(node, sink);
}

fn resources(owner: &mut Node, sink: &mut Sink) {
    if let Some(resources) = owner.child_mut("resources") {
        each(resources, |it| {
            private(it, sink);
            object(it, &RESOURCE, sink);
        });
    }
}

/// The resources that steps create. The depth is bounded by the parser.
fn steps(node: &mut Node, sink: &mut Sink) {
    if node.child("do").is_some_and(|it| it.is_text("create")) {
        resources(node, sink);
    }
    match &mut node.value {
        Value::List(items) => items.iter_mut().for_each(|it| steps(it, sink)),
        Value::Map(entries) => entries.iter_mut().for_each(|it| steps(&mut it.1, sink)),
        Value::Scalar { .. } => {}
    }
}

/// Takes those entries out of a mapping whose key begins with a capital and has a path.
fn take<P>(node: &mut Node, path_of: impl Fn(&str) -> Option<P>) -> Vec<(Key, Node, P)> {
    let Value::Map(entries) = &mut node.value else {
        return Vec::new();
    };
    let is_property = |name: &str| name.starts_with(char::is_uppercase) && path_of(name).is_some();
    entries
        .extract_if(.., |it| is_property(&it.0.text))
        .filter_map(|(key, value)| path_of(&key.text).map(|path| (key, value, path)))
        .collect()
}

fn object(node: &mut Node, table: &Table, sink: &mut Sink) {
    for (key, value, path) in take(node, |name| table.of(name).next().map(|it| it.1)) {
        match converted(&key.text, table, value) {
            Ok(Some(value)) => put(node, &key, path, value, sink),
            Ok(None) => {}
            Err(problem) => sink.report(problem),
        }
    }
}

/// The value as its key takes it; none for the number that stands for the default.
fn converted(name: &str, table: &Table, value: Node) -> Result<Option<Node>, Diagnostic> {
    let number = value.text().and_then(|text| match text.strip_prefix("0x") {
        Some(digits) => u64::from_str_radix(digits, 16).ok(),
        None if text == "-1" => Some(NONE.into()),
        None => text.parse().ok(),
    });
    let units = || table.of(name).map(|it| it.2);
    let mut labels = units().flat_map(|unit| match unit {
        Unit::Labels(labels) => labels,
        _ => &[],
    });
    let typed = value.text().map(letters);
    if let Some((_, label)) = labels.find(|it| Some(letters(it.1)) == typed) {
        return Ok(Some(value.instead(label)));
    }
    // Anything else, such as `2s` or a list, is checked as the value of the key.
    let Some(number) = number.filter(|_| !units().any(|it| matches!(it, Unit::Names))) else {
        return Ok(Some(value));
    };
    if let Some(text) = units().find_map(|unit| unit.text(number)) {
        return Ok(Some(value.instead(&text)));
    }
    let hint = match units().last() {
        Some(Unit::Labels(labels)) => {
            let labels = labels.iter().map(|it| format!("{} ({})", it.0, it.1));
            format!("it takes {}", labels.collect::<Vec<_>>().join(", "))
        }
        _ if number == u64::from(NONE) => return Ok(None),
        Some(Unit::Time(_)) if number == 0 => return Ok(Some(value.instead("0s"))),
        _ => "leave it out for the default".to_owned(),
    };
    let message = format!("{name} cannot be {number}");
    Err(Diagnostic::error(Rule::BadValue, value.span, message).hint(hint))
}

fn put(node: &mut Node, key: &Key, path: &str, value: Node, sink: &mut Sink) {
    if !node.add(&path.split('.').collect::<Vec<_>>(), key.span, value) {
        let message = format!("`{}` is `{path}`, which is set already", key.text);
        sink.report(Diagnostic::error(Rule::DuplicateKey, key.span, message).hint("keep one"));
    }
}

/// Whether a name is made of several words, as most properties are. One word is more likely a key.
fn is_camel_case(name: &str) -> bool {
    name.chars().skip(1).any(char::is_uppercase) && name.contains(char::is_lowercase)
}

/// What to do about an unknown key that is a mistyped property, or one in the wrong place.
pub(crate) fn instead_of_property(key: &str) -> Option<String> {
    let tables = [
        ("the cluster", CLUSTER),
        ("a node", NODE),
        ("a network", NETWORK),
        ("a role", GROUP),
        ("a resource", RESOURCE),
    ];
    let names = tables.iter().flat_map(|it| it.1.rows()).map(|it| it.0);
    let name = nearest(key, names.filter(|it| is_camel_case(it)))?;
    let (owner, _) = tables.iter().find(|it| it.1.of(name).next().is_some())?;
    Some(if name == key {
        format!("it is a property of {owner}; write it there")
    } else {
        format!("did you mean `{name}`, a property of {owner}?")
    })
}

/// How to set it, if an unknown key looks like one of the properties that have no key.
pub(crate) fn as_other_property(key: &str) -> Option<String> {
    is_camel_case(key).then(|| {
        format!(
            "a step sets the properties that have no key: `{{ do: set, property: {key}, value: … \
             }}`, with `role`, `resource`, `node` or `network` unless it is the cluster's"
        )
    })
}

/// The private properties of all built-in types that a lab file can set.
fn settable() -> impl Iterator<Item = &'static Property> {
    let all = ResourceKind::ALL
        .iter()
        .flat_map(|it| it.descriptor().properties);
    all.filter(|it| it.listed && it.in_lab != InLab::No)
}

/// Their names.
pub(crate) fn private_names() -> impl Iterator<Item = &'static str> {
    settable().map(|it| it.name)
}

/// Where a private property stands in a resource, with dots between the parts.
fn private_key(name: &str) -> Option<String> {
    let property = settable().find(|it| it.name.eq_ignore_ascii_case(name))?;
    Some(match property.in_lab {
        InLab::Key { key, .. } => key.to_owned(),
        _ => format!("properties.{}", property.name),
    })
}

fn private(node: &mut Node, sink: &mut Sink) {
    let path_of = |name: &str| private_key(name).filter(|_| RESOURCE.of(name).next().is_none());
    for (key, value, path) in take(node, path_of) {
        put(node, &key, &path, value, sink);
    }
}
