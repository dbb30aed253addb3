//! Rewrites the keys of a mapping to their declared spellings, guided by [`crate::syntax`].
//!
//! This happens before files are merged, so that all later code knows one spelling. A valid mapping
//! stays as it is, and so do the names that the user chooses. Scalars are respelled where they are
//! decoded, because variables and the form of a step decide what they mean.

use super::steps::respell_action;
use super::vocabulary::KEYS;
use super::{SYNONYMS, preferred, private_names};
use crate::properties::{CLUSTER, GROUP, NETWORK, NODE, RESOURCE, Table, number};
use crate::syntax::fields::KeySpec;
use crate::syntax::forms::Form;
use crate::yaml::{Node, Value};

/// The mappings that take the names of properties as keys, by the names of their types.
pub(crate) const WITH_PROPERTIES: [(&str, Table); 5] = [
    ("ClusterSpec", CLUSTER),
    ("NodeSpec", NODE),
    ("NetworkSpec", NETWORK),
    ("GroupSpec", GROUP),
    ("ResourceSpec", RESOURCE),
];

/// The mappings that may be written as the value of one of their keys.
const MAIN_KEYS: [(&str, &str); 2] = [("QuorumSpec", "model"), ("FailbackSpec", "mode")];

/// Respells a mapping of the type `record`, which has these `keys` and those of some `forms`.
pub(crate) fn respell_record(node: &mut Node, record: &str, keys: &[KeySpec], forms: &[&[Form]]) {
    expand_main_key(node, record);
    let forms = forms.iter().copied().flatten();
    let has_do = forms.clone().any(|it| !it.keyword.is_empty());
    let specs = keys.iter().chain(forms.flat_map(|it| it.keys));
    let spec_of = |word: &str| {
        let is_synonym = |spec: &KeySpec| {
            SYNONYMS
                .iter()
                .any(|(synonym, key)| *synonym == word && spec.is(key))
        };
        specs.clone().find(|it| it.is(word) || is_synonym(it))
    };
    // Properties come first, because `Priority` takes numbers that `priority` does not.
    let known = std::cell::LazyCell::new(|| {
        let own = specs.clone().map(KeySpec::key);
        let own = own.flat_map(|it| [preferred(&it).to_owned(), it]);
        let others = properties(record).chain(has_do.then_some("do"));
        Vec::from_iter(others.map(str::to_owned).chain(own))
    });
    for (key, value) in node.entries_mut().filter(|(_, value)| !value.is_null()) {
        let is_numbered = matches!(
            (record, key.text.as_str()),
            ("GroupSpec", "priority") | ("NetworkSpec", "role")
        ) && value.text().and_then(number).is_some();
        if is_numbered || (key.text != "do" && spec_of(&key.text).is_none()) {
            let known = Vec::from_iter(known.iter().map(String::as_str));
            if let Some(word) = KEYS.find(&key.text, &known) {
                word.clone_into(&mut key.text);
            }
        }
        if key.text == "depends" {
            join_dependencies(value);
        } else if let Some(spec) = spec_of(&key.text) {
            (spec.respell)(value);
        }
    }
    if record == "StepSpec" {
        respell_action(node);
    }
}

fn properties(record: &str) -> impl Iterator<Item = &'static str> {
    let tables = WITH_PROPERTIES
        .into_iter()
        .filter(move |(name, _)| *name == record);
    let private = private_names().filter(move |_| record == "ResourceSpec");
    tables
        .flat_map(|(_, table)| table.rows())
        .map(|it| it.name)
        .chain(private)
}

/// Turns `failback: immediate` into `failback: { mode: immediate }`.
fn expand_main_key(node: &mut Node, record: &str) {
    if let Some((_, key)) = MAIN_KEYS.iter().find(|(name, _)| *name == record)
        && node.text().is_some()
        && !node.is_null()
    {
        let value = node.clone();
        node.value = Value::Map(Vec::new());
        node.add(&[key], value.span, value);
    }
}

/// Turns a list of dependencies into an expression that needs them all.
fn join_dependencies(node: &mut Node) {
    let Value::List(items) = &node.value else {
        return;
    };
    let names = items.iter().map(|it| Some(format!("[{}]", it.text()?)));
    if let Some(names) = names
        .collect::<Option<Vec<_>>>()
        .filter(|it| !it.is_empty())
    {
        *node = node.with_text(&names.join(" and "));
    }
}
