//! Parses selectors, the expressions that pick nodes, networks or groups, such as `n*`, `any 2` or
//! `owner-of(web)`. A value is a single selector or a list of them.

use std::borrow::Cow;

use schemars::{JsonSchema, Schema, SchemaGenerator};
use serde_json::json;

use super::At;
use super::decode::{Decode, Decoder, Plain, Problem, Scalar, to_schema};
use crate::model::Selector;
use crate::rule::Rule;
use crate::source::Span;
use crate::template::{WORD_BYTES_MAX, expand_word, is_name, is_object_name};
use crate::yaml::{Node, Value};

/// A selector with its span. `OBJECTS` is true for a selector of groups or networks, whose names
/// may contain spaces.
#[derive(Debug, Clone)]
pub(crate) struct SelectorSpec<const OBJECTS: bool = false> {
    pub(crate) selector: Selector,
    pub(crate) span: Span,
}

/// A selector of groups.
pub(crate) type GroupsSpec = SelectorSpec<true>;

impl<const OBJECTS: bool> Decode for SelectorSpec<OBJECTS> {
    fn decode(node: &Node, decoder: &mut Decoder<'_>) -> Option<Self> {
        if let Value::Map(entries) = &node.value
            && entries.len() == 1
            && let Some(inner) = node.child("not")
        {
            return Some(Self {
                selector: Selector::Not(Box::new(Self::decode(inner, decoder)?.selector)),
                span: node.span,
            });
        }
        let Value::List(items) = &node.value else {
            let At { value, span } = At::<Single<OBJECTS>>::decode(node, decoder)?;
            return Some(Self {
                selector: value.0,
                span,
            });
        };
        if items.is_empty() {
            decoder.sink.error(
                Rule::BadSelector,
                node.span,
                "an empty list selects nothing",
            );
            return None;
        }
        let words = items
            .iter()
            .filter_map(|item| At::<Single<OBJECTS>>::decode(item, decoder));
        let parts = words.map(|word| word.value.0).collect();
        Some(Self {
            selector: Selector::List(parts),
            span: node.span,
        })
    }
}

impl<const OBJECTS: bool> JsonSchema for SelectorSpec<OBJECTS> {
    fn schema_name() -> Cow<'static, str> {
        if OBJECTS { "Groups" } else { "Selector" }.into()
    }
    fn json_schema(generator: &mut SchemaGenerator) -> Schema {
        let word = generator.subschema_for::<At<Single<OBJECTS>>>();
        let list = json!({ "type": "array", "items": word, "minItems": 1 });
        let not = json!({
            "type": "object",
            "properties": {
                "not": { "description": "All members but these.", "anyOf": [word, list] },
            },
            "required": ["not"],
            "additionalProperties": false,
        });
        let forms = Vec::from_iter(
            [json!(word), list]
                .into_iter()
                .chain((!OBJECTS).then_some(not)),
        );
        to_schema(json!({ "anyOf": forms }))
    }
}

const WHAT: &str = "a name, a pattern with `*`, all, any N, minority, majority, coordinator, \
                    owner-of(role), site(name) or kind(member)";

/// The regular expression for a selector of nodes or networks.
const PATTERN: &str = concat!(
    r#"^(any +[0-9]+|owner-of\([^/{}*?"]+\)|(site|kind)\([A-Za-z][A-Za-z0-9_-]*\)"#,
    r"|[A-Za-z*?][A-Za-z0-9_*?\[\]-]*)$",
);
/// The regular expression for a selector of groups.
const PATTERN_OF_GROUPS: &str = r#"^[^/{}"]+$"#;

/// A single selector.
#[derive(Debug, Clone)]
pub(crate) struct Single<const OBJECTS: bool>(Selector);

impl<const OBJECTS: bool> Plain for Single<OBJECTS> {
    fn what() -> String {
        WHAT.to_owned()
    }
    fn takes_ranges() -> bool {
        true
    }
    fn schema_id() -> Cow<'static, str> {
        let id = if OBJECTS {
            "GroupsWord"
        } else {
            "SelectorWord"
        };
        id.into()
    }
    fn schema() -> serde_json::Value {
        json!({
            "type": "string",
            "pattern": if OBJECTS { PATTERN_OF_GROUPS } else { PATTERN },
            "description": WHAT,
        })
    }
    fn read(scalar: &Scalar<'_>) -> Result<Self, Problem> {
        let is_fit = if OBJECTS { is_object_name } else { is_name };
        parse_as(scalar.text, is_fit).map(Self)
    }
}

/// Parses a single selector of machines.
pub(crate) fn parse(text: &str) -> Result<Selector, Problem> {
    parse_as(text, is_name)
}

/// Returns whether a name would be parsed as a selector other than a plain name.
pub(crate) fn is_word(name: &str) -> bool {
    let is_itself = matches!(parse_as(name, is_object_name), Ok(Selector::Name(_)));
    is_object_name(name) && !is_itself
}

/// Parses a selector, using `is_fit` to validate names.
pub(crate) fn parse_as(text: &str, is_fit: fn(&str) -> bool) -> Result<Selector, Problem> {
    if text.len() > WORD_BYTES_MAX {
        let message = format!("this selector is longer than {WORD_BYTES_MAX} bytes");
        return Err(Problem::new(Rule::BadSelector, message).hint(WHAT));
    }
    match text {
        "all" => return Ok(Selector::All),
        "minority" => return Ok(Selector::Minority),
        "majority" => return Ok(Selector::Majority),
        "coordinator" => return Ok(Selector::Coordinator),
        _ => {}
    }
    if let Some(count) = text.strip_prefix("any ") {
        return any(count.trim(), text);
    }
    if let Some(called) = call(text) {
        return Ok(called);
    }
    if text.contains(['*', '?']) {
        return match is_fit(&text.replace(['*', '?'], "x")) {
            true => Ok(Selector::Glob(text.to_owned())),
            false => Err(bad(text)),
        };
    }
    let names = expand_word(text).map_err(|(rule, message)| Problem::new(rule, message))?;
    if !names.iter().all(|name| is_fit(name)) {
        return Err(bad(text));
    }
    let mut names: Vec<Selector> = names.into_iter().map(Selector::Name).collect();
    match (names.pop(), names.is_empty()) {
        (Some(only), true) => Ok(only),
        (last, _) => Ok(Selector::List(names.into_iter().chain(last).collect())),
    }
}

fn any(count: &str, text: &str) -> Result<Selector, Problem> {
    match count.parse() {
        Ok(count @ 1..=64) => Ok(Selector::Any(count)),
        _ => Err(bad(text)),
    }
}

/// Parses a selector with an argument, such as `owner-of(web)`.
fn call(text: &str) -> Option<Selector> {
    let (function, rest) = text.split_once('(')?;
    let argument = rest.strip_suffix(')')?.trim();
    match function.trim() {
        "owner-of" if is_object_name(argument) => Some(Selector::OwnerOf(argument.to_owned())),
        "site" if is_name(argument) => Some(Selector::Site(argument.to_owned())),
        "kind" if is_name(argument) => Some(Selector::Kind(argument.to_owned())),
        _ => None,
    }
}

fn bad(text: &str) -> Problem {
    Problem::new(
        Rule::BadSelector,
        format!("`{text}` is not a valid selector"),
    )
    .hint(WHAT)
}
