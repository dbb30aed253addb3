//! The JSON Schema of lab files, generated from the syntax types.

use schemars::generate::SchemaSettings;
use serde_json::{Map, Value as Json, json};

use crate::properties::Row;
use crate::spelling::{UNC_PATTERN, WITH_PROPERTIES, private_names};
use crate::syntax::LabFile;

/// Returns the schema as JSON text with a final line break. It is committed with the project, so
/// that editors can complete and check lab files.
#[must_use]
pub fn json_schema() -> String {
    let generator = SchemaSettings::draft2020_12().into_generator();
    let schema = generator.into_root_schema_for::<LabFile>();
    let schema = with_parts(with_patterns(with_properties(schema.to_value())));
    let text = serde_json::to_string_pretty(&sorted(schema)).unwrap_or_default();
    text + "\n"
}

/// Adds the alternative spellings to the schema: Windows property names in place of keys, and a UNC
/// path as the witness.
fn with_properties(mut schema: Json) -> Json {
    let definitions = &mut schema["$defs"];
    for name in private_names() {
        let about = "A private property of some types.";
        definitions["ResourceSpec"]["properties"][name] = json!({ "description": about });
    }
    for (record, table) in WITH_PROPERTIES {
        let record = &mut definitions[record];
        for Row { name, key, .. } in table.rows() {
            let about = format!("The same as `{key}`, with the values of Windows.");
            record["properties"][name] = json!({ "description": about });
            let required = record["required"].as_array_mut();
            if let Some(required) = required.filter(|it| it.contains(&json!(key))) {
                required.retain(|it| it != key);
                record["anyOf"] = json!([{ "required": [key] }, { "required": [name] }]);
            }
        }
        if record["required"].is_null() {
            take(record, "required");
        }
    }
    let path = json!({ "type": "string", "pattern": UNC_PATTERN });
    if let Some(options) = definitions["Witness"]["anyOf"].as_array_mut() {
        options.push(path.clone());
    }
    let share = &mut definitions["WitnessMap"]["properties"]["share"];
    *share = json!({ "description": take(share, "description"), "anyOf": [share, path] });
    schema
}

/// Lets the keys that name a role, resource or adapter in a step take patterns and lists.
fn with_patterns(mut schema: Json) -> Json {
    let pattern = json!({ "type": "string", "pattern": r"[*?\[]" });
    let keys: [(&str, &[&str]); 3] = [
        ("StepSpec", &["role", "group", "resource"]),
        ("FaultSpec", &["resource", "nic"]),
        (
            "ExpectationSpec",
            &["resource", "vm", "replica", "volume", "nic"],
        ),
    ];
    for (record, keys) in keys {
        for key in keys {
            let one = &mut schema["$defs"][record]["properties"][key];
            let about = take(one, "description");
            let items = json!({ "anyOf": [one, pattern] });
            let list = json!({ "type": "array", "items": items, "minItems": 1 });
            *one = json!({ "description": about, "anyOf": [one, pattern, list] });
        }
    }
    schema
}

/// Adds a relaxed variant of the schema without required keys. It applies to files that include
/// others or are included, because each holds only part of a lab. It also applies to labs that
/// register resource types and accepts any type name there, because a schema cannot look up the
/// registered names.
fn with_parts(mut whole: Json) -> Json {
    let definitions = take(&mut whole, "$defs");
    let dialect = take(&mut whole, "$schema");
    // `cluster` is optional from version 5.
    if let Some(required) = whole["required"].as_array_mut() {
        required.retain(|it| it != "cluster");
    }
    whole["if"] = json!({ "properties": { "lab": { "enum": [1, 2, 3, 4] } } });
    whole["then"] = json!({ "required": ["cluster"] });
    let mut all = Map::new();
    for (name, definition) in [("Lab".to_owned(), whole)]
        .into_iter()
        .chain(entries(definitions))
    {
        all.insert(format!("{PART}{name}"), part(definition.clone()));
        all.insert(name, definition);
    }
    let any_type =
        json!({ "type": "string", "description": "A type of `cluster.resource-types`." });
    let of_parts = all.get_mut(&format!("{PART}ResourceType"));
    if let Some(options) = of_parts.and_then(|it| it["anyOf"].as_array_mut()) {
        options.push(any_type);
    }
    let registers = json!({ "type": "object", "required": ["resource-types"] });
    json!({
        "$schema": dialect,
        "title": "looksalive lab file, schema versions 1 to 6",
        "if": {
            "required": ["lab"],
            "not": { "required": ["include"] },
            "properties": { "cluster": { "not": registers } },
        },
        "then": { "$ref": "#/$defs/Lab" },
        "else": { "$ref": format!("#/$defs/{PART}Lab") },
        "$defs": all,
    })
}

/// The name prefix of the relaxed definitions.
const PART: &str = "PartOf";

/// Returns a copy of a schema without `required`, whose references point to relaxed definitions.
fn part(schema: Json) -> Json {
    match schema {
        Json::Object(object) => {
            let kept = object.into_iter().filter(|(key, value)| {
                // Drop the keyword `required`, whose value is a list, but keep a property that
                // happens to have that name.
                key != "required" || !value.is_array()
            });
            let changed = kept.map(|(key, value)| match value.as_str() {
                Some(path) if key == "$ref" => {
                    let path = path.replacen("#/$defs/", &format!("#/$defs/{PART}"), 1);
                    (key, Json::from(path))
                }
                _ => (key, part(value)),
            });
            changed.collect()
        }
        Json::Array(items) => items.into_iter().map(part).collect(),
        other => other,
    }
}

fn take(schema: &mut Json, key: &str) -> Json {
    let object = schema.as_object_mut();
    object.and_then(|it| it.remove(key)).unwrap_or_default()
}

fn entries(object: Json) -> Map<String, Json> {
    match object {
        Json::Object(entries) => entries,
        _ => Map::new(),
    }
}

/// Sorts all keys alphabetically, whatever map type the JSON library was built with, and rewrites
/// constructs that some editors misread.
fn sorted(json: Json) -> Json {
    match json {
        Json::Object(object) => {
            let mut entries: Vec<(String, Json)> = object.into_iter().map(plain).collect();
            entries.sort_by(|(left, _), (right, _)| left.cmp(right));
            entries
                .into_iter()
                .map(|(key, value)| (key, sorted(value)))
                .collect()
        }
        Json::Array(items) => items.into_iter().map(sorted).collect(),
        other => other,
    }
}

/// Rewrites `const: false` as an `enum`, because older versions of yaml-language-server ignore it.
fn plain((key, value): (String, Json)) -> (String, Json) {
    match (key.as_str(), &value) {
        ("const", Json::Bool(false)) => ("enum".to_owned(), json!([value])),
        _ => (key, value),
    }
}

#[cfg(test)]
mod tests;
