//! Dependency expressions as administrators write them: `[name] and ([name] or [name])`.
//!
//! Facts: reference section 3.2 (SetClusterResourceDependencyExpression). An item is one name or id
//! in brackets, or a list in parentheses. Setting an expression replaces all dependencies, and an
//! empty expression clears them. All providers are in the resource's own group. The database has
//! ids, so names are translated in both directions. The rules for dependencies (no cycles, required
//! providers) are checked with each change.

use base::{ResourceId, ResourceState};
use middle::database::{Change, Value};

use super::commands::Refusal;
use crate::api::code;
use crate::rcm::Dependencies;
use crate::rcm::model::{Model, ResourceSettings};
use crate::rcm::requests::commands::group_of;
use crate::rcm::requests::create::changes_to;
use crate::rcm::resources::Resources;
use crate::rcm::turn::Turn;

/// The property under which the expression is set and read. The name is ours, because Windows
/// Server uses separate API calls instead of a property.
pub(crate) const EXPRESSION: &str = "DependencyExpression";

/// Converts an expression with resource names to the stored form, which has IDs.
pub(crate) fn expression_by_ids(
    model: &Model,
    of: ResourceId,
    text: &str,
) -> Result<Value, Refusal> {
    let group = group_of(model, of)?;
    let mut ids = String::new();
    let mut rest = text;
    while let Some((before, after)) = rest.split_once('[') {
        let Some((name, after)) = after.split_once(']') else {
            let reason = format!("`{text}` has no `]` for each `[`");
            return Err(Refusal(code::INVALID_PARAMETER, reason));
        };
        let mut members = model.of_group(group);
        let named = |(id, it): &(ResourceId, &ResourceSettings)| {
            it.name.eq_ignore_ascii_case(name.trim()) || id.to_string() == name.trim()
        };
        let Some((id, _)) = members.find(named) else {
            let group = model.group_name(group);
            let reason = format!("group {group} has no resource `{name}`");
            return Err(Refusal(code::RESOURCE_NOT_FOUND, reason));
        };
        ids += &format!("{before}[{id}]");
        rest = after;
    }
    Ok(Value::Text(ids + rest))
}

/// Returns the changes that add or remove one dependency. A removal also takes the provider out of
/// OR lists.
pub(crate) fn validate_dependency(
    turn: &Turn<'_, '_>,
    resources: &Resources,
    resource: ResourceId,
    provider: ResourceId,
    adds: bool,
) -> Result<Vec<Change>, Refusal> {
    let settings = turn.model.resources.get(&resource);
    let mut items = settings.map_or_else(Vec::new, |it| it.dependencies.0.clone());
    let name = turn.model.resource_name(resource);
    let on = turn.model.resource_name(provider);
    let known = items.iter().flatten().any(|id| *id == provider);
    match (adds, known) {
        (true, true) => {
            let reason = format!("resource {name} depends on {on} already");
            return Err(Refusal(code::DEPENDENCY_ALREADY_EXISTS, reason));
        }
        (false, false) => {
            let reason = format!("resource {name} does not depend on {on}");
            return Err(Refusal(code::DEPENDENCY_NOT_FOUND, reason));
        }
        (true, false) => items.push(vec![provider]),
        (false, true) => {
            for item in &mut items {
                item.retain(|id| *id != provider);
            }
            items.retain(|item| !item.is_empty());
        }
    }
    let online = |id| resources.state_of(id) == ResourceState::Online;
    if adds && online(resource) && !online(provider) {
        let reason = format!("resource {name} is online and {on} is not");
        return Err(Refusal(code::RESOURCE_ONLINE, reason));
    }
    let mut hive = (*turn.middle().hive).clone();
    let expression = Value::Text(Dependencies(items).to_string());
    hive.set(&ResourceSettings::key(resource), EXPRESSION, expression);
    changes_to(turn, &hive)
}

/// Returns a resource's dependency expression, with names.
pub(crate) fn expression_by_names(model: &Model, of: ResourceId) -> Value {
    let settings = model.resources.get(&of);
    let items = settings.map_or(&[][..], |it| it.dependencies.0.as_slice());
    let name = |id: &ResourceId| {
        let known = model.resources.get(id);
        known.map_or_else(|| format!("[{id}]"), |it| format!("[{}]", it.name))
    };
    let item = |item: &Vec<ResourceId>| {
        let names: Vec<String> = item.iter().map(name).collect();
        match names.as_slice() {
            [one] => one.clone(),
            several => format!("({})", several.join(" or ")),
        }
    };
    let items: Vec<String> = items.iter().map(item).collect();
    Value::Text(items.join(" and "))
}
