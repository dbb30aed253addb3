//! The limits of the names and values in a request. A lab checks them before it logs the request.

use serde_json::Value as Json;

use crate::{Operation, Refusal, Request, Value};

/// The longest name of a role or resource, in bytes.
pub const OBJECT_NAME_BYTES_MAX: usize = 255;
/// The longest text or list of any other kind. A command line of Windows has 32,767 characters.
const VALUE_BYTES_MAX: usize = 64 << 10;
/// ERROR_INVALID_PARAMETER.
const INVALID_PARAMETER: u32 = 87;

impl Request {
    /// Checks the length of all texts and lists.
    ///
    /// # Errors
    /// One of them is too long.
    pub fn check_lengths(&self) -> Result<(), Refusal> {
        if let Self::Cluster { operation, .. } = self {
            operation.check_new_name()?;
        }
        let json = serde_json::to_value(self).map_err(|why| refusal(why.to_string()))?;
        check("a name, value or step", longest(&json), VALUE_BYTES_MAX)
    }
}

impl Operation {
    /// Checks the length of the name that the operation gives to an object, if it gives one.
    ///
    /// # Errors
    /// That name is too long.
    pub fn check_new_name(&self) -> Result<(), Refusal> {
        let name = match self {
            Self::CreateGroup { group: name } | Self::CreateResource { name, .. } => name,
            Self::SetProperty {
                name,
                value: Value::Text(text),
                ..
            } if name.eq_ignore_ascii_case("Name") => text,
            _ => return Ok(()),
        };
        check("the name of an object", name.len(), OBJECT_NAME_BYTES_MAX)
    }
}

/// Returns the bytes of the longest text or list.
fn longest(json: &Json) -> usize {
    match json {
        Json::String(text) => text.len(),
        Json::Array(items) => items.iter().map(|item| longest(item) + 1).sum(),
        Json::Object(keys) => keys.values().map(longest).max().unwrap_or(0),
        _ => 0,
    }
}

fn check(what: &str, bytes: usize, limit: usize) -> Result<(), Refusal> {
    if bytes > limit {
        return Err(refusal(format!(
            "{what} has at most {limit} bytes, and this one has {bytes}; shorten it"
        )));
    }
    Ok(())
}

fn refusal(reason: String) -> Refusal {
    Refusal {
        reason,
        code: Some(INVALID_PARAMETER),
        uncertain: false,
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn reason(operation: &Json) -> Option<String> {
        let request = json!({ "do": "cluster", "operation": operation });
        let request: Request = serde_json::from_value(request).unwrap();
        request.check_lengths().err().map(|it| it.reason)
    }

    fn set(name: &str, value: &Json) -> Json {
        let target = json!({ "kind": "group", "name": "g" });
        json!({ "action": "set-property", "target": target, "name": name, "value": value })
    }

    #[test]
    fn long_names_and_values_are_refused_by_their_limit() {
        let text = |bytes: usize| json!("x".repeat(bytes));
        let create = |bytes| json!({ "action": "create-group", "group": text(bytes) });
        assert_eq!(reason(&create(255)), None);
        assert_eq!(reason(&set("Description", &text(65_536))), None);
        for (operation, limit) in [
            (create(256), "255 bytes"),
            (set("name", &text(256)), "255 bytes"),
            (set("Description", &text(65_537)), "65536 bytes"),
            (
                set("PreferredOwners", &json!(vec![""; 70_000])),
                "65536 bytes",
            ),
        ] {
            assert!(reason(&operation).unwrap().contains(limit), "{limit}");
        }
    }
}
