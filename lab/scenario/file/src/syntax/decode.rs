//! From the YAML tree to typed values: the traits, the wrappers, and mappings with known keys.

use std::borrow::Cow;
use std::collections::BTreeSet;

use schemars::{JsonSchema, Schema, SchemaGenerator};
use serde_json::{Value as Json, json};

use crate::diagnostic::{Diagnostic, Sink};
use crate::model::SettingNotes;
use crate::position::Position;
use crate::rule::Rule;
use crate::source::{Source, Span};
use crate::spelling::meant;
use crate::yaml::{Node, Value};

/// Collects what is wrong while values are decoded.
pub(crate) struct Decoder<'s> {
    pub(crate) sink: Sink,
    pub(crate) source: &'s Source,
    /// Values that name ranges multiplied, against [`crate::yaml::VALUES_MAX`].
    pub(crate) expanded: usize,
    /// A network was refused, so an address without a network proves nothing.
    pub(crate) networks_incomplete: bool,
    /// The file names the group of free disks, so its cluster has it.
    pub(crate) has_available_storage: bool,
    /// The names of the resource types that the lab registers.
    pub(crate) resource_types: Vec<String>,
    /// The file's version takes the leading zeros out of name ranges.
    pub(crate) drops_zeros: bool,
    /// The machine that the UNC path of the witness has added.
    pub(crate) witness_server: Option<String>,
    /// The text is a whole lab file, so a hint may name its sections.
    pub(crate) is_lab: bool,
    /// The file's version refuses the values that its release refuses.
    pub(crate) validates_settings: bool,
    /// What reports have to say about the settings that were resolved so far.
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
            resource_types: Vec::new(),
            drops_zeros: false,
            witness_server: None,
            is_lab: false,
            validates_settings: false,
            notes: SettingNotes::default(),
            step: None,
        }
    }
}

/// Reads a value of the tree. Everything wrong goes to the sink; `None` means nothing was usable.
pub(crate) trait Decode: Sized {
    fn decode(node: &Node, decoder: &mut Decoder<'_>) -> Option<Self>;

    /// Lists the paths, with dots between their parts, at which a value of this type has a key
    /// below `depth` others. Hints for misplaced keys use them.
    fn paths_to(_key: &str, _depth: usize) -> Vec<String> {
        Vec::new()
    }
}

/// A single value as the file has it.
pub(crate) struct Scalar<'n> {
    pub(crate) text: &'n str,
    pub(crate) quoted: bool,
}

/// Why a single value is not what its place needs.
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

/// What variables and range templates look like, as a regular expression.
pub(super) const TEMPLATE: &str = r"\$\{|\{([0-9]+\+)?i\}";

/// A type that a single value stands for.
pub(crate) trait Plain: Sized + Clone + 'static {
    /// What the place needs, for messages: "a duration such as 90s".
    fn what() -> String;
    /// Name of its definition in the schema.
    fn schema_id() -> Cow<'static, str>;
    /// Its JSON Schema, without the allowance for variables.
    fn schema() -> Json;
    fn read(scalar: &Scalar<'_>) -> Result<Self, Problem>;
    /// Whether it may be a name range.
    fn takes_ranges() -> bool {
        false
    }
    /// What to write where a list or a mapping stands by mistake.
    fn instead_of_structure() -> Option<&'static str> {
        None
    }
    /// The words and their meaning, for enumerations.
    fn words() -> &'static [(&'static str, &'static str)] {
        &[]
    }
}

/// A single value and where it stands.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct At<T> {
    pub(crate) value: T,
    pub(crate) span: Span,
}

impl<T: Plain> Decode for At<T> {
    fn decode(node: &Node, decoder: &mut Decoder<'_>) -> Option<Self> {
        let Value::Scalar { text, quoted } = &node.value else {
            decoder.wrong_structure(node, &T::what(), T::instead_of_structure());
            return None;
        };
        if node.is_null() {
            decoder.wrong_type(node, &T::what());
            return None;
        }
        if text.contains("${") {
            // A variable that nobody declared, which was reported when it was filled in.
            decoder.sink.note_repetition();
            return None;
        }
        let text = match T::takes_ranges() {
            true => &crate::template::as_version_reads(text, node.span, decoder),
            false => text.as_str(),
        };
        match T::read(&Scalar {
            text,
            quoted: *quoted,
        }) {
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

/// A mapping from names to things, in file order, name ranges expanded. `OBJECTS` are groups and
/// resources, which are called as administrators call them.
#[derive(Debug, Clone)]
pub(crate) struct Named<T, const OBJECTS: bool = false> {
    pub(crate) entries: Vec<Entry<T>>,
}

/// One named thing.
#[derive(Debug, Clone)]
pub(crate) struct Entry<T> {
    pub(crate) name: String,
    /// Where the name (or the range that it came from) stands.
    pub(crate) span: Span,
    pub(crate) value: T,
}

/// Groups or resources by name.
pub(crate) type Objects<T> = Named<T, true>;

impl<T: Decode, const OBJECTS: bool> Decode for Named<T, OBJECTS> {
    fn paths_to(key: &str, depth: usize) -> Vec<String> {
        let paths = T::paths_to(key, depth).into_iter();
        paths.map(|it| format!("NAME.{it}")).collect()
    }

    fn decode(node: &Node, decoder: &mut Decoder<'_>) -> Option<Self> {
        let mut entries: Vec<Entry<T>> = Vec::new();
        let mut names = BTreeSet::new();
        let hint = || "write each as `NAME: { … }`, without a `-` before it".to_owned();
        for (key, node) in decoder.entries(node, "a mapping from names to things", hint)? {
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

/// A schema written as JSON.
pub(crate) fn to_schema(json: Json) -> Schema {
    Schema::try_from(json).unwrap_or_default()
}
