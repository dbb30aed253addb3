//! Output of `ConvertTo-Json`, and of the collector.

use std::collections::BTreeMap;

use admin::Value;
use serde_json::Value as Json;
use serde_json::value::RawValue;

use crate::record::{Lines, Listing, Place, Problem, Record, USE_COLLECTOR};

/// The key under which the collector writes the version of its document, and that version.
const VERSION: (&str, &str) = ("looksalive", "1");

pub(super) fn is_json(text: &str) -> bool {
    let rest = text.strip_prefix('[').map_or(text, str::trim_start);
    rest.starts_with('{') || rest.starts_with(']')
}

pub(super) fn broken(first: &Place, why: &serde_json::Error) -> Problem {
    let place = format!("{}:{}:{}", first.file, why.line(), why.column());
    Problem::new(
        place,
        format!("this JSON cannot be read: {why}"),
        "save the whole output with `| Out-File`",
    )
}

/// Any number of documents: each an object, a list of them, or such lists by name.
pub(super) fn listings(text: &str, first: &Place) -> Result<Vec<Listing>, Problem> {
    let (mut lines, mut found) = (Lines::new(text, first), Vec::new());
    let offset = |part: &RawValue| part.get().as_ptr().addr() - text.as_ptr().addr();
    for document in serde_json::Deserializer::from_str(text).into_iter::<&RawValue>() {
        let mut sections = sections(document.map_err(|why| broken(first, &why))?, first)?;
        sections.sort_by_key(|(_, it)| offset(it));
        for (origin, section) in sections {
            let objects = serde_json::from_str(section.get()).unwrap_or_else(|_| vec![section]);
            let record = |it: &RawValue| record(it, lines.place(offset(it)));
            let records = objects.into_iter().map(record).collect::<Result<_, _>>()?;
            found.push(Listing { origin, records });
        }
    }
    Ok(found)
}

fn sections<'a>(
    document: &'a RawValue,
    first: &Place,
) -> Result<Vec<(Option<String>, &'a RawValue)>, Problem> {
    let mut keys: BTreeMap<String, &RawValue> =
        serde_json::from_str(document.get()).unwrap_or_default();
    let version = keys.remove(VERSION.0).map(RawValue::get);
    if let Some(other) = version.filter(|it| *it != VERSION.1) {
        let message = format!("this is version {other} of the collector's document");
        return Err(first.problem(message, "use the looksalive that printed that collector"));
    }
    let has_sections =
        version.is_some() || (!keys.is_empty() && keys.values().all(|it| is_json(it.get())));
    Ok(match has_sections {
        true => keys
            .into_iter()
            .map(|(name, it)| (Some(name), it))
            .collect(),
        false => vec![(None, document)],
    })
}

fn record(object: &RawValue, place: Place) -> Result<Record, Problem> {
    let object: serde_json::Map<String, Json> = serde_json::from_str(object.get())
        .map_err(|_| place.problem("this is not an object of PowerShell", USE_COLLECTOR))?;
    let fields = object
        .into_iter()
        .map(|(name, it)| (name, value(&it)))
        .collect();
    Ok(Record { place, fields })
}

fn value(json: &Json) -> Value {
    // Windows PowerShell wraps some lists: `{ "value": [..], "Count": 2 }`.
    match json.as_array().or_else(|| json.get("value")?.as_array()) {
        Some(items) => Value::Texts(items.iter().map(text).collect()),
        None => Value::Text(text(json)),
    }
}

/// An object stands for its name; an enum that came through remoting has its word in `Value`.
fn text(json: &Json) -> String {
    match json {
        Json::Null | Json::Array(_) => String::new(),
        Json::String(text) => text.clone(),
        Json::Object(keys) => ["Name", "Value", "value"]
            .iter()
            .find_map(|it| keys.get(*it))
            .map(text)
            .unwrap_or_default(),
        other => other.to_string(),
    }
}
