//! An operation of the administration API, written in a step as the API's JSON or as YAML.

use std::borrow::Cow;

use admin_api::Operation;
use schemars::{JsonSchema, Schema, SchemaGenerator};
use serde_json::{Value as Json, json};

use super::decode::{Decode, Decoder, to_schema};
use crate::diagnostic::Diagnostic;
use crate::rule::Rule;
use crate::yaml::{Node, Value};

/// The value of the key `operation`.
#[derive(Debug, Clone)]
pub(crate) struct OperationSpec(pub(crate) Operation);

impl Decode for OperationSpec {
    fn decode(node: &Node, decoder: &mut Decoder<'_>) -> Option<Self> {
        let problem = match serde_json::from_value::<Operation>(to_json(node)) {
            Err(why) => why.to_string(),
            Ok(operation) => match unknown_key(node, &json!(operation)) {
                Some(key) => format!("it has no key `{key}`"),
                None => return Some(Self(operation)),
            },
        };
        let message = format!("this is not an operation of the administration API: {problem}");
        let hint = "for example `{ action: move-group, group: web }`; see docs/administration.md";
        let problem = Diagnostic::error(Rule::BadStep, node.span, message);
        decoder.sink.report(problem.hint(hint));
        None
    }
}

impl JsonSchema for OperationSpec {
    fn schema_name() -> Cow<'static, str> {
        "Operation".into()
    }
    fn json_schema(_: &mut SchemaGenerator) -> Schema {
        to_schema(json!({
            "type": "object",
            "required": ["action"],
            "description": "An operation of the administration API.",
        }))
    }
}

/// Returns a key of `node` that deserialization ignored. `read` is the deserialized value converted
/// back to JSON, so it lacks such keys.
fn unknown_key<'a>(node: &'a Node, read: &Json) -> Option<&'a str> {
    match &node.value {
        Value::Scalar { .. } => None,
        Value::List(items) => {
            let mut pairs = items.iter().zip(read.as_array()?);
            pairs.find_map(|(item, read)| unknown_key(item, read))
        }
        Value::Map(entries) => entries
            .iter()
            .find_map(|(key, value)| match read.get(&key.text) {
                Some(read) => unknown_key(value, read),
                None => Some(key.text.as_str()),
            }),
    }
}

/// Converts a value as any YAML 1.2 reader does. The parser limits its depth.
pub(crate) fn to_json(node: &Node) -> Json {
    match &node.value {
        Value::Scalar { .. } if node.is_null() => Json::Null,
        Value::Scalar { text, quoted } if !quoted && super::is_number_or_boolean(text) => {
            serde_json::from_str(text).unwrap_or_else(|_| Json::from(text.as_str()))
        }
        Value::Scalar { text, .. } => Json::from(text.as_str()),
        Value::List(items) => items.iter().map(to_json).collect(),
        Value::Map(entries) => entries
            .iter()
            .map(|(key, node)| (key.text.clone(), to_json(node)))
            .collect(),
    }
}
