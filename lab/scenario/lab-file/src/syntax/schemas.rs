//! Builds the JSON Schemas of mappings with known keys, and of enumerations.

use schemars::Schema;
use serde_json::{Value as Json, json};

use super::decode::to_schema;
use super::fields::{KeySpec, Need};
use super::forms::{Described, add_properties};
use crate::spelling::{SYNONYMS, preferred};

/// Returns the schema of one field: its type with the field's own description.
pub(crate) fn field_schema(of_type: &Schema, description: &str) -> Json {
    let mut schema = of_type.as_value().clone();
    if let Some(object) = schema.as_object_mut() {
        object.insert("description".to_owned(), Json::from(description.trim()));
    }
    schema
}

/// Returns the schema of a mapping with known keys.
pub(crate) fn record_schema(
    about: &str,
    keys: &[KeySpec],
    fields: Vec<Json>,
    rest: &Described,
) -> Schema {
    let mut properties = serde_json::Map::new();
    let later = std::iter::repeat_n(json!({ "description": "Not supported yet." }), keys.len());
    for (spec, field) in keys.iter().zip(fields.into_iter().chain(later)) {
        properties.insert(spec.key(), field);
    }
    if !rest.is_empty() {
        add_properties(&mut properties, rest);
    }
    for (word, key) in SYNONYMS {
        if let Some(same) = properties.get(key).cloned() {
            let own = properties.remove(word);
            let schema = own.map_or(
                same.clone(),
                |own| json!({ "description": own["description"], "anyOf": [own, same] }),
            );
            properties.insert(word.to_owned(), schema);
        }
    }
    let required: Vec<String> = keys
        .iter()
        .filter(|spec| spec.need == Need::required)
        .map(KeySpec::key)
        // A key with a synonym is not listed as required, because either spelling is valid.
        .filter(|key| preferred(key) == key)
        .collect();
    let mut schema = json!({
        "description": about.trim(),
        "type": "object",
        "properties": properties,
        "additionalProperties": false,
    });
    if let (Some(object), false) = (schema.as_object_mut(), required.is_empty()) {
        object.insert("required".to_owned(), json!(required));
    }
    to_schema(schema)
}

/// Returns the schema of an enumeration.
pub(crate) fn keywords_schema(about: &str, words: &[(&str, &str)], later: &[&str]) -> Json {
    let mut options: Vec<Json> = words
        .iter()
        .map(|(keyword, meaning)| {
            // YAML reads `true` and `false` as booleans, so the schema must have them as booleans.
            let keyword = keyword
                .parse()
                .map_or_else(|_| json!(keyword), |truth: bool| json!(truth));
            json!({ "const": keyword, "description": meaning })
        })
        .collect();
    if !later.is_empty() {
        options.push(json!({ "enum": later, "description": "Not supported yet." }));
    }
    json!({ "description": about.trim(), "oneOf": options })
}
