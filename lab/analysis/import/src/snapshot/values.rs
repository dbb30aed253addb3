//! Converts property values as PowerShell prints them (`High`, `True`, `-1`) to the numbers that
//! the cluster stores.

use admin_api::{Properties, Value};

use crate::record::{NEVER_EMPTY, Problem, Record, USE_COLLECTOR};

/// The names that PowerShell prints for numeric property values.
const WORDS: [(&str, &str, u64); 10] = [
    ("Priority", "High", 3_000),
    ("Priority", "Medium", 2_000),
    ("Priority", "Low", 1_000),
    ("Priority", "NoAutoStart", 0),
    ("Role", "None", 0),
    ("Role", "Cluster", 1),
    ("Role", "ClusterAndClient", 3),
    ("ResiliencyLevel", "IsolateOnSpecialHeartbeat", 1),
    ("ResiliencyLevel", "AlwaysIsolate", 2),
    ("GroupType", "Cluster", 1),
];

/// Returns the properties of a record that have a value, and those of [`NEVER_EMPTY`] even if
/// empty. Those always have a value on Windows, so an empty one shows lost data.
pub(super) fn properties(record: &Record) -> Properties {
    let given = record.fields.iter().filter(|(name, value)| {
        *value != Value::Text(String::new()) || NEVER_EMPTY.contains(&name.as_str())
    });
    given
        .map(|(name, it)| (name.clone(), typed(name, it)))
        .collect()
}

/// Returns the number that a text stands for, or else the value unchanged. A word that PowerShell
/// has truncated counts if it fits exactly one of [`WORDS`].
pub(crate) fn typed(name: &str, value: &Value) -> Value {
    let Value::Text(text) = value else {
        return value.clone();
    };
    let fits = |(property, word, _): &&(&str, &str, u64)| {
        property.eq_ignore_ascii_case(name) && crate::record::may_be_same(word, text)
    };
    let number = match WORDS.iter().filter(fits).collect::<Vec<_>>()[..] {
        [(.., number)] => Some(*number),
        _ if text.eq_ignore_ascii_case("true") => Some(1),
        _ if text.eq_ignore_ascii_case("false") => Some(0),
        // The largest DWORD, printed as signed.
        _ if text == "-1" => Some(u32::MAX.into()),
        _ => text.parse().ok(),
    };
    number.map_or_else(|| value.clone(), Value::Number)
}

/// Parses the state of an object with the parser of its kind; unknown if no state is listed.
pub(super) fn state<T: PartialEq>(record: &Record, parse: fn(&str) -> T) -> Result<T, Problem> {
    let unknown = parse("");
    match record.get("State") {
        Some(word) if parse(word) == unknown => Err(record.place.problem(
            format!("`{word}` is not a state of this object"),
            USE_COLLECTOR,
        )),
        word => Ok(parse(word.unwrap_or_default())),
    }
}
