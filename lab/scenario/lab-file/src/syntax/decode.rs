//! Decodes the YAML tree into typed values: the traits, the wrapper types, and named mappings.

use std::borrow::Cow;
use std::collections::BTreeSet;
use std::time::Duration;

use schemars::{JsonSchema, Schema, SchemaGenerator};
use serde_json::{Value as Json, json};

use crate::diagnostic::{Diagnostic, Sink};
use crate::model::SettingNotes;
use crate::position::Position;
use crate::rule::Rule;
use crate::source::{Source, Span};
use crate::spelling::{VALUES, meant};
use crate::yaml::{Node, Value};

/// The state of decoding one file, with the sink for its diagnostics.
pub(crate) struct Decoder<'s> {
    pub(crate) sink: Sink,
    pub(crate) source: &'s Source,
    /// The number of values that name ranges have produced; limited by [`crate::yaml::VALUES_MAX`].
    pub(crate) expanded: usize,
    /// Whether a network was invalid. Errors about addresses outside all networks are then
    /// suppressed.
    pub(crate) networks_incomplete: bool,
    /// Whether the file mentions the group Available Storage, so that this group must be created.
    pub(crate) has_available_storage: bool,
    /// Whether all variables were substituted, so that `${` in a text comes from `$${`.
    pub(crate) is_filled: bool,
    /// The names of the resource types that the lab registers.
    pub(crate) resource_types: Vec<String>,
    /// The name ranges that have leading zeros, such as `n[01-03]`.
    pub(crate) padded_ranges: Vec<Span>,
    /// The machines that were added to the lab because a UNC path names them as its server.
    pub(crate) witness_servers: Vec<String>,
    /// Whether the text is a whole lab file, so that hints may name its sections.
    pub(crate) is_lab: bool,
    /// The number of values that patterns and loops in steps have expanded to.
    pub(crate) added_by_steps: usize,
    /// The notes for the report about the settings resolved so far.
    pub(crate) notes: SettingNotes,
    /// The step whose action is being resolved.
    pub(crate) step: Option<Position>,
}

impl<'s> Decoder<'s> {
    pub(crate) fn new(source: &'s Source) -> Self {
        Self {
            sink: Sink::default(),
            source,
            expanded: 0,
            networks_incomplete: false,
            has_available_storage: false,
            is_filled: false,
            resource_types: Vec::new(),
            padded_ranges: Vec::new(),
            witness_servers: Vec::new(),
            is_lab: false,
            added_by_steps: 0,
            notes: SettingNotes::default(),
            step: None,
        }
    }
}

/// A type that can be decoded from a YAML node. Errors go to the sink; `None` means that nothing
/// was usable.
pub(crate) trait Decode: Sized {
    fn decode(node: &Node, decoder: &mut Decoder<'_>) -> Option<Self>;

    /// Rewrites the keys in a value of this type to their declared spellings.
    fn respell(_node: &mut Node) {}

    /// Lists the dotted paths at which this type has `key`, nested under `depth` other keys. Hints
    /// for misplaced keys use them.
    fn paths_to(_key: &str, _depth: usize) -> Vec<String> {
        Vec::new()
    }

    /// Returns the value of the key at a dotted path, if it is given and could be a property's.
    fn value_at(&self, _path: &str) -> Option<At<KeyValue>> {
        None
    }
}

/// The value of a key that stands for a Windows property.
#[derive(Debug, Clone, Copy)]
pub(crate) enum KeyValue {
    Count(u32),
    Time(Duration),
    Keyword(&'static str),
}

/// A YAML scalar, as written.
pub(crate) struct Scalar<'n> {
    pub(crate) text: &'n str,
    pub(crate) quoted: bool,
}

/// The reason why a scalar is invalid.
#[derive(Debug)]
pub(crate) struct Problem {
    pub(crate) rule: Rule,
    pub(crate) message: String,
    pub(crate) hint: Option<String>,
}

impl Problem {
    pub(crate) fn new(rule: Rule, message: impl Into<String>) -> Self {
        Self {
            rule,
            message: message.into(),
            hint: None,
        }
    }

    pub(crate) fn hint(self, hint: impl Into<String>) -> Self {
        Self {
            hint: Some(hint.into()),
            ..self
        }
    }

    pub(crate) fn not_supported(keyword: &str) -> Self {
        Self::new(
            Rule::NotSupported,
            format!("`{keyword}` is not supported yet by any backend of this version"),
        )
    }

    pub(crate) fn unknown_keyword(keyword: &str, allowed: &[(&str, &str)]) -> Self {
        let words: Vec<&str> = allowed.iter().map(|(keyword, _)| *keyword).collect();
        let problem = Self::new(
            Rule::UnknownWord,
            format!("`{keyword}` is not a known keyword here"),
        );
        let allowed = words.join(", ");
        match meant(keyword, &words) {
            Some(near) => problem.hint(format!("did you mean `{near}`? allowed: {allowed}")),
            None => problem.hint(format!("allowed: {allowed}")),
        }
    }
}

/// A regular expression that matches variables and range templates.
pub(super) const TEMPLATE: &str = r"\$\{|\{([0-9]+\+)?i\}";

/// A type that is parsed from one scalar.
pub(crate) trait Plain: Sized + Clone + 'static {
    /// Describes the expected value for messages: "a duration such as 90s".
    fn what() -> String;
    /// Returns the name of its definition in the schema.
    fn schema_id() -> Cow<'static, str>;
    /// Returns its JSON Schema, without the alternative for variables.
    fn schema() -> Json;
    fn read(scalar: &Scalar<'_>) -> Result<Self, Problem>;
    /// Returns whether the value may be a name range.
    fn takes_ranges() -> bool {
        false
    }
    /// Returns a hint for a list or mapping that was given instead of the scalar.
    fn instead_of_structure() -> Option<&'static str> {
        None
    }
    /// Returns the keywords of an enumeration, with their descriptions.
    fn words() -> &'static [(&'static str, &'static str)] {
        &[]
    }
    /// Returns the keyword that a text stands for which [`Self::read`] has refused.
    fn keyword_for(text: &str) -> Option<&'static str> {
        let words = Self::words().iter().map(|(keyword, _)| *keyword);
        VALUES.find(text, &Vec::from_iter(words))
    }
    /// Returns the value, if a key of this type can stand for a Windows property.
    fn key_value(&self) -> Option<KeyValue> {
        None
    }
}

/// A value with its span.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct At<T> {
    pub(crate) value: T,
    pub(crate) span: Span,
}

impl<T: Plain> Decode for At<T> {
    fn value_at(&self, _path: &str) -> Option<At<KeyValue>> {
        Some(At {
            value: self.value.key_value()?,
            span: self.span,
        })
    }

    fn decode(node: &Node, decoder: &mut Decoder<'_>) -> Option<Self> {
        let Value::Scalar { text, quoted } = &node.value else {
            decoder.wrong_structure(node, &T::what(), T::instead_of_structure());
            return None;
        };
        if node.is_null() {
            decoder.wrong_type(node, &T::what());
            return None;
        }
        if !decoder.is_filled && text.contains("${") {
            // An undeclared variable, which was already reported during substitution.
            decoder.sink.note_repetition();
            return None;
        }
        if T::takes_ranges() {
            crate::template::note_zeros(text, node.span, decoder);
        }
        let read = |text, quoted| T::read(&Scalar { text, quoted });
        match read(text, *quoted)
            .or_else(|problem| read(T::keyword_for(text).ok_or(problem)?, false))
        {
            Ok(value) => Some(Self {
                value,
                span: node.span,
            }),
            Err(problem) => {
                let diagnostic = Diagnostic::error(problem.rule, node.span, problem.message);
                decoder.sink.report(diagnostic.maybe_hint(problem.hint));
                None
            }
        }
    }
}

impl<T: Plain> JsonSchema for At<T> {
    fn schema_name() -> Cow<'static, str> {
        let id = T::schema_id();
        id.rsplit("::")
            .next()
            .unwrap_or_default()
            .trim()
            .to_owned()
            .into()
    }

    fn json_schema(_: &mut SchemaGenerator) -> Schema {
        let mut schema = T::schema();
        let description = schema
            .as_object_mut()
            .and_then(|object| object.remove("description"));
        // Variables and range templates may stand for every single value.
        let template = json!({ "type": "string", "pattern": TEMPLATE });
        let mut whole = json!({ "anyOf": [schema, template] });
        if let (Some(object), Some(description)) = (whole.as_object_mut(), description) {
            object.insert("description".to_owned(), description);
        }
        to_schema(whole)
    }
}

/// A list, or one item that stands for a list of one.
#[derive(Debug, Clone)]
pub(crate) struct OneOrMany<T> {
    pub(crate) items: Vec<T>,
    pub(crate) span: Span,
}

impl<T: Decode> Decode for OneOrMany<T> {
    fn respell(node: &mut Node) {
        match node.value {
            Value::List(_) => Vec::<T>::respell(node),
            _ => T::respell(node),
        }
    }

    fn paths_to(key: &str, depth: usize) -> Vec<String> {
        T::paths_to(key, depth)
    }

    fn decode(node: &Node, decoder: &mut Decoder<'_>) -> Option<Self> {
        let items = match &node.value {
            Value::List(nodes) => nodes
                .iter()
                .filter_map(|item| T::decode(item, decoder))
                .collect(),
            Value::Scalar { .. } | Value::Map(_) => vec![T::decode(node, decoder)?],
        };
        Some(Self {
            items,
            span: node.span,
        })
    }
}

impl<T: JsonSchema> JsonSchema for OneOrMany<T> {
    fn schema_name() -> Cow<'static, str> {
        format!("{}OrList", T::schema_name()).into()
    }

    fn json_schema(generator: &mut SchemaGenerator) -> Schema {
        let item = generator.subschema_for::<T>();
        to_schema(json!({ "anyOf": [item, { "type": "array", "items": item }] }))
    }
}

impl<T: Decode> Decode for Vec<T> {
    fn respell(node: &mut Node) {
        if let Value::List(items) = &mut node.value {
            items.iter_mut().for_each(T::respell);
        }
    }

    fn paths_to(key: &str, depth: usize) -> Vec<String> {
        T::paths_to(key, depth)
    }

    fn decode(node: &Node, decoder: &mut Decoder<'_>) -> Option<Self> {
        let Value::List(nodes) = &node.value else {
            decoder.wrong_type(node, "a list");
            return None;
        };
        Some(
            nodes
                .iter()
                .filter_map(|item| T::decode(item, decoder))
                .collect(),
        )
    }
}

/// A mapping from names to values, in file order, with name ranges expanded. `OBJECTS` selects the
/// looser naming rules of groups and resources, which allow spaces.
#[derive(Debug, Clone)]
pub(crate) struct Named<T, const OBJECTS: bool = false> {
    pub(crate) entries: Vec<Entry<T>>,
}

/// One entry of a named mapping.
#[derive(Debug, Clone)]
pub(crate) struct Entry<T> {
    pub(crate) name: String,
    /// The span of the name, or of the range that it came from.
    pub(crate) span: Span,
    pub(crate) value: T,
}

/// Groups or resources by name.
pub(crate) type Objects<T> = Named<T, true>;

impl<T: Decode, const OBJECTS: bool> Decode for Named<T, OBJECTS> {
    fn respell(node: &mut Node) {
        node.entries_mut().for_each(|(_, value)| T::respell(value));
    }

    fn paths_to(key: &str, depth: usize) -> Vec<String> {
        let paths = T::paths_to(key, depth).into_iter();
        paths.map(|it| format!("NAME.{it}")).collect()
    }

    fn decode(node: &Node, decoder: &mut Decoder<'_>) -> Option<Self> {
        let mut entries: Vec<Entry<T>> = Vec::new();
        let mut names = BTreeSet::new();
        let hint = || "write each as `NAME: { … }`, without a `-` before it".to_owned();
        for (key, node) in decoder.entries(node, "a mapping from names to definitions", hint)? {
            for (name, node) in crate::template::expand(key, node, OBJECTS, decoder) {
                if !names.insert(name.clone()) {
                    decoder.duplicate_key(&name, key.span);
                } else if let Some(value) = T::decode(&node, decoder) {
                    entries.push(Entry {
                        name,
                        span: key.span,
                        value,
                    });
                }
            }
        }
        Some(Self { entries })
    }
}

impl<T: JsonSchema, const OBJECTS: bool> JsonSchema for Named<T, OBJECTS> {
    fn schema_name() -> Cow<'static, str> {
        format!("Named{}", T::schema_name()).into()
    }

    fn json_schema(generator: &mut SchemaGenerator) -> Schema {
        let pattern = match OBJECTS {
            true => crate::template::OBJECT_OR_RANGE_PATTERN,
            false => crate::template::NAME_OR_RANGE_PATTERN,
        };
        to_schema(json!({
            "type": "object",
            "propertyNames": { "pattern": pattern },
            "additionalProperties": generator.subschema_for::<T>(),
        }))
    }
}

/// Converts JSON to a schema.
pub(crate) fn to_schema(json: Json) -> Schema {
    Schema::try_from(json).unwrap_or_default()
}
