//! Reads, sets, creates and deletes private properties.
//!
//! Facts: reference section 2.1 (names); the cmdlet reference on Set-ClusterParameter (a new
//! property has to be created explicitly). The limit on the number of properties per object is our
//! own.

use middle::database::{Change, HiveChange, Value};

use super::commands::Refusal;
use crate::api::private::{NAME_MAX, NAMED_MAX, VALUE_MAX};
use crate::api::property::Stored;
use crate::api::{Object, code, private};
use crate::rcm::groups::Groups;
use crate::rcm::requests::derived::derived;
use crate::rcm::requests::properties::{object_exists, private_properties, validate_known};
use crate::rcm::resources::Resources;
use crate::rcm::turn::Turn;

/// Returns all private properties of an object with their values.
pub(crate) fn private_values(
    turn: &Turn<'_, '_>,
    resources: &Resources,
    object: &Object,
) -> Vec<(String, Value)> {
    let facts = turn.middle();
    let generation = facts.settings.generation;
    let key = private_key(object);
    let documented = private_properties(turn.model, object, generation).map(|property| {
        let worked_out = derived(turn, resources, object, property.name);
        let stored = || property.value(&facts.hive, &key, generation);
        (property.name.to_owned(), worked_out.unwrap_or_else(stored))
    });
    let mut values: Vec<(String, Value)> = documented.collect();
    let named = named_key(object);
    let named = facts.hive.values(&named);
    values.extend(named.map(|(name, value)| (name.to_owned(), value.clone())));
    values
}

/// Returns the changes that set, delete or create a private property.
pub(crate) fn validate_private(
    turn: &Turn<'_, '_>,
    groups: &Groups,
    object: &Object,
    (name, value): (&str, Option<&Value>),
    create: bool,
) -> Result<Vec<Change>, Refusal> {
    object_exists(turn, object)?;
    let generation = turn.middle().settings.generation;
    let mut documented = private_properties(turn.model, object, generation);
    let documented = documented.find(|it| it.name.eq_ignore_ascii_case(name));
    match (documented, value) {
        (Some(property), Some(value)) => {
            validate_known(turn, groups, object, (property, private_key(object)), value)
        }
        (Some(property), None) if !property.writable => {
            let reason = format!("{} can only be read", property.name);
            Err(Refusal(code::INVALID_PARAMETER, reason))
        }
        (Some(property), None) if property.starts => {
            let reason = format!("a resource has to have its {}", property.name);
            Err(Refusal(code::INVALID_PARAMETER, reason))
        }
        (Some(property), None) => {
            let key = private_key(object);
            let name = property.name.to_owned();
            Ok(vec![Change::Hive(HiveChange::Unset { key, name })])
        }
        (None, value) if is_of_program(turn, object, name) => {
            let key = private_key(object);
            let name = name.to_owned();
            Ok(vec![Change::Hive(match value.cloned() {
                Some(value) => HiveChange::Set { key, name, value },
                None => HiveChange::Unset { key, name },
            })])
        }
        (None, value) => validate_named(turn, object, (name, value), create),
    }
}

/// Returns whether this is one of our own properties for running and checking the program of a
/// generic resource. Windows lists none of them, but the update of a kept lab sets them.
fn is_of_program(turn: &Turn<'_, '_>, object: &Object, name: &str) -> bool {
    let Object::Resource { resource } = object else {
        return false;
    };
    let kind = turn.model.resources.get(resource).map(|it| it.kind());
    let mut declared = kind
        .filter(|it| it.is_generic())
        .into_iter()
        .flat_map(|it| it.descriptor().properties);
    declared.any(|it| it.name == name && it.starts && !it.listed)
}

/// Works like [`validate_private`], for a user-defined property, which the resource type does not
/// declare.
fn validate_named(
    turn: &Turn<'_, '_>,
    object: &Object,
    (name, value): (&str, Option<&Value>),
    create: bool,
) -> Result<Vec<Change>, Refusal> {
    let refuse = |code, reason: String| Err(Refusal(code, reason));
    let key = named_key(object);
    let named: Vec<&str> = turn.middle().hive.values(&key).map(|(it, _)| it).collect();
    let known = named.iter().find(|it| it.eq_ignore_ascii_case(name));
    if known.is_none() && !(create && value.is_some()) {
        let reason = format!("there is no private property `{name}`; it can be created");
        return refuse(code::NOT_FOUND, reason);
    }
    if matches!(object, Object::Interface { .. }) {
        let reason = "an interface has no private properties".to_owned();
        return refuse(code::INVALID_PARAMETER, reason);
    }
    let length = value.map_or(0, size);
    let is_full = known.is_none() && named.len() >= NAMED_MAX;
    if name.is_empty() || name.len() > NAME_MAX || length > VALUE_MAX || is_full {
        let reason = format!(
            "an object has at most {NAMED_MAX} private properties of its own, with names of \
             {NAME_MAX} and values of {VALUE_MAX} bytes"
        );
        return refuse(code::INVALID_PARAMETER, reason);
    }
    let name = (*known.unwrap_or(&name)).to_owned();
    Ok(vec![Change::Hive(match value.cloned() {
        Some(value) => HiveChange::Set { key, name, value },
        None => HiveChange::Unset { key, name },
    })])
}

/// Returns the key of an object's private properties.
pub(crate) fn private_key(object: &Object) -> String {
    match object.key() {
        key if key.is_empty() => private::SUBKEY.to_owned(),
        key => format!("{key}\\{}", private::SUBKEY),
    }
}

fn named_key(object: &Object) -> String {
    format!("{}\\{}", private_key(object), private::NAMED)
}

fn size(value: &Value) -> usize {
    match value {
        Value::Dword(_) | Value::Qword(_) => 8,
        Value::Text(text) => text.len(),
        Value::Texts(texts) => texts.iter().map(|it| it.len() + 1).sum(),
        Value::Binary(bytes) => bytes.len(),
    }
}
