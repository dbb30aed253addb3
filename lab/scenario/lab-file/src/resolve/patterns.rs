//! Expands a list, range or pattern of roles, resources or adapters in a step into single names.

use base::restype::ResourceKind as Kind;

use super::products::is_of;
use super::selector::Selecting;
use crate::model::core::AVAILABLE_STORAGE;
use crate::model::{Resource, ResourceKind, glob_matches};
use crate::rule::Rule;
use crate::source::Span;
use crate::syntax::forms::Rest;
use crate::syntax::{Decoder, Deferred, FaultSpec};
use crate::template::expand_word;
use crate::yaml::{Node, VALUES_MAX, Value};

/// A copy of a mapping for each name, with that name if the mapping did not state it alone.
type Copies<T> = Vec<(T, Option<String>)>;

/// Expands the first of these keys that an action or expectation has.
pub(super) fn expand_rest(
    rest: &Rest,
    keys: &[&str],
    cx: &Selecting<'_>,
    decoder: &mut Decoder<'_>,
) -> Copies<Rest> {
    let place = keys
        .iter()
        .find_map(|key| rest.entries.iter().position(|(own, _)| own.text == *key));
    let Some(place) = place else {
        return vec![(rest.clone(), None)];
    };
    let (key, value) = &rest.entries[place];
    // A long list is not copied for each of its items.
    let mut blank = rest.clone();
    blank.entries[place] = (key.clone(), Node::nothing(value.span));
    copies(&key.text, value, cx, decoder, |name| {
        let mut copy = blank.clone();
        let (_, value) = &mut copy.entries[place];
        *value = name;
        copy
    })
}

/// Expands the `resource` or `nic` of a fault.
pub(super) fn expand_fault(
    spec: &FaultSpec,
    cx: &Selecting<'_>,
    decoder: &mut Decoder<'_>,
) -> Copies<FaultSpec> {
    let mut blank = spec.clone();
    if let Some(names) = blank.resource.take() {
        return copies("resource", &names.node, cx, decoder, |name| FaultSpec {
            resource: Some(Deferred::new(name)),
            ..blank.clone()
        });
    }
    match blank.nic.take() {
        Some(names) => copies("nic", &names.node, cx, decoder, |name| FaultSpec {
            nic: Some(Deferred::new(name)),
            ..blank.clone()
        }),
        None => vec![(blank, None)],
    }
}

/// Appends the name of a copy to its text in reports.
pub(super) fn add_name(text: &mut String, name: Option<&str>) {
    text.extend(name.map(|it| format!(" for {it}")));
}

/// Counts values that an expansion adds to the file; reports an error beyond the limit.
pub(super) fn charge(values: usize, span: Span, decoder: &mut Decoder<'_>) -> Option<()> {
    let was_within = decoder.added_by_steps <= VALUES_MAX;
    decoder.added_by_steps += values;
    let is_within = decoder.added_by_steps <= VALUES_MAX;
    if was_within && !is_within {
        let message = format!("patterns and loops expand to more than {VALUES_MAX} values");
        decoder.sink.error(Rule::TooManyValues, span, message);
    }
    is_within.then_some(())
}

fn copies<T>(
    key: &str,
    value: &Node,
    cx: &Selecting<'_>,
    decoder: &mut Decoder<'_>,
    copy: impl Fn(Node) -> T,
) -> Copies<T> {
    let items = match &value.value {
        Value::List(items) if !items.is_empty() => items.as_slice(),
        _ => std::slice::from_ref(value),
    };
    let mut all = Vec::new();
    for item in items {
        let Some(names) = item.text().and_then(|text| names(key, text, cx)) else {
            all.push(item.clone());
            continue;
        };
        if names.is_empty() {
            let message = format!(
                "`{}` matches nothing in this lab",
                item.text().unwrap_or_default()
            );
            decoder.sink.error(Rule::UnknownName, item.span, message);
        }
        if charge(names.len(), item.span, decoder).is_none() {
            return Vec::new();
        }
        all.extend(names.iter().map(|it| item.with_text(it)));
    }
    let has_several = all.len() > 1;
    all.into_iter()
        .map(|node| {
            let name = node.text().filter(|_| has_several).map(str::to_owned);
            (copy(node), name)
        })
        .collect()
}

/// Returns the names that a word stands for; `None` if it stands for itself.
fn names(key: &str, text: &str, cx: &Selecting<'_>) -> Option<Vec<String>> {
    let is_pattern = text.contains(['*', '?', '[']);
    let of_type: Option<fn(&Resource) -> bool> = match key {
        // Both halves of an adapter's name are selectors.
        "nic" => return None,
        "vm" => Some(|it| is_of(it, Kind::is_machine)),
        "replica" => Some(|it| is_of(it, Kind::is_replicated)),
        "volume" => Some(|it| matches!(it.kind, ResourceKind::ClusterSharedVolume { .. })),
        _ => None,
    };
    let is_resource = || cx.scope.resources.values().any(|it| it.has(text));
    if !is_pattern && (of_type.is_none() || !cx.scope.groups.has(text) || is_resource()) {
        return None;
    }
    let mut names = Vec::new();
    for word in expand_word(text).ok()? {
        let (role, resource) = match word.split_once('/') {
            Some(both) => both,
            None if key == "resource" => ("*", word.as_str()),
            None => (word.as_str(), "*"),
        };
        let matches = |pattern: &str, name: &str| {
            pattern == name || (pattern.contains(['*', '?']) && glob_matches(pattern, name))
        };
        let before = names.len();
        let groups = cx.lab.cluster.groups.iter();
        for group in groups.filter(|it| {
            matches(role, &it.name) && (it.name != AVAILABLE_STORAGE || it.name == role)
        }) {
            let own = group
                .resources
                .iter()
                .filter(|it| matches(resource, &it.name) && of_type.is_none_or(|fits| fits(it)));
            match key {
                "group" => names.push(group.name.clone()),
                _ => names.extend(own.map(|it| format!("{}/{}", group.name, it.name))),
            }
        }
        // A name of a range that matches nothing is reported like any unknown name.
        if names.len() == before && !word.contains(['*', '?']) {
            names.push(word);
        }
    }
    Some(names)
}
