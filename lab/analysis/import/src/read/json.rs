//! Reads the output of `ConvertTo-Json` and of the collector, the PowerShell script that lists a
//! whole cluster.

use std::collections::BTreeMap;

use admin_api::Value;
use serde_json::Value as Json;
use serde_json::value::RawValue;

use crate::limits::Tally;
use crate::record::{Lines, Listing, Place, Problem, Record, USE_COLLECTOR};

/// The characters that stand before a value.
pub(super) const MARKS: [char; 3] = [',', '[', '{'];

/// The key under which the collector writes the version of its document.
const VERSION: &str = "looksalive";

/// The sections of the collector's document that an audit's verdict can depend on, each with the
/// version of the document that introduced it.
const SECTIONS: [(&str, u32); 19] = [
    ("Cluster", 1),
    ("ClusterQuorum", 1),
    ("ClusterNode", 1),
    ("ClusterNetwork", 1),
    ("ClusterNetworkInterface", 1),
    ("ClusterFaultDomain", 1),
    ("ClusterGroup", 1),
    ("ClusterResource", 1),
    ("PossibleOwners", 1),
    ("ClusterResourceDependency", 1),
    ("ClusterParameter", 1),
    ("ClusterSharedVolume", 1),
    ("ClusterAffinityRule", 1),
    ("VirtualDisk", 1),
    ("VolumeOwners", 2),
    ("VMHost", 2),
    ("VM", 2),
    ("AvailabilityReplica", 2),
    ("StorageTier", 3),
];

pub(super) fn is_json(text: &str) -> bool {
    let rest = text.strip_prefix('[').map_or(text, str::trim_start);
    // Ticket systems mark preformatted text with `{code}` and the like, which is not a JSON object.
    let is_object = |inner: &str| !inner.starts_with(char::is_alphabetic);
    rest.strip_prefix('{').is_some_and(is_object) || rest.starts_with(']')
}

pub(super) fn broken(first: &Place, why: &serde_json::Error) -> Problem {
    let place = format!("{}:{}:{}", first.file, why.line(), why.column());
    Problem::new(
        place,
        format!("this JSON cannot be read: {why}"),
        "save the whole output with `| Out-File`",
    )
}

/// Parses a sequence of JSON documents. Each is an object, a list of objects, or a map of such
/// lists.
pub(super) fn listings(
    text: &str,
    first: &Place,
    tally: &mut Tally,
) -> Result<Vec<Listing>, Problem> {
    tally.check_marks(text, &MARKS, first)?;
    let mut lines = Lines::new(text, first);
    let mut found = Vec::new();
    let offset = |part: &RawValue| part.get().as_ptr().addr() - text.as_ptr().addr();
    for document in serde_json::Deserializer::from_str(text).into_iter::<&RawValue>() {
        let (version, mut sections) =
            sections(document.map_err(|why| broken(first, &why))?, first)?;
        let missing = missing(version, &sections);
        (0..missing.len() + sections.len()).try_for_each(|_| tally.add_object(first))?;
        found.extend(missing);
        sections.sort_by_key(|(_, it)| offset(it));
        for (origin, section) in sections {
            let objects = serde_json::from_str(section.get()).unwrap_or_else(|_| vec![section]);
            let record = |it: &RawValue| tally.add(record(it, lines.place(offset(it)))?);
            let records = objects.into_iter().map(record).collect::<Result<_, _>>()?;
            found.push(Listing {
                is_collected: version > 0,
                ..Listing::new(origin, records)
            });
        }
    }
    Ok(found)
}

/// A section of a document: its name, if it has one, and its objects.
type Section<'a> = (Option<String>, &'a RawValue);

/// Returns the version of the collector that wrote a document (0 for other JSON), and its sections.
fn sections<'a>(document: &'a RawValue, first: &Place) -> Result<(u32, Vec<Section<'a>>), Problem> {
    let mut keys: BTreeMap<String, &RawValue> =
        serde_json::from_str(document.get()).unwrap_or_default();
    let version = match keys.remove(VERSION).map(RawValue::get) {
        None => 0,
        Some("1") => 1,
        Some("2") => 2,
        Some("3") => 3,
        Some("4") => 4,
        Some("5") => 5,
        Some("6") => 6,
        Some(other) => {
            let message = format!("this is version {other} of the collector's document");
            return Err(first.problem(message, "use the looksalive that printed that collector"));
        }
    };
    let has_sections =
        version > 0 || (!keys.is_empty() && keys.values().all(|it| is_json(it.get())));
    let sections = match has_sections {
        true => keys
            .into_iter()
            .map(|(name, it)| (Some(name), it))
            .collect(),
        false => vec![(None, document)],
    };
    Ok((version, sections))
}

/// Returns a failed listing for each section that a document of this version should have but lacks.
fn missing(version: u32, sections: &[Section<'_>]) -> Vec<Listing> {
    let is_missing = |(name, since): &(&str, u32)| {
        *since <= version && sections.iter().all(|(own, _)| own.as_deref() != Some(name))
    };
    let failed = |(name, _): (&str, u32)| Listing {
        has_failed: true,
        ..Listing::new(Some(name.to_owned()), Vec::new())
    };
    SECTIONS
        .into_iter()
        .filter(is_missing)
        .map(failed)
        .collect()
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

/// Converts a JSON value to text. An object gives its `Name`; an enum that came through remoting
/// gives its `Value`.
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
