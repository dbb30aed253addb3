//! Values of the cluster database, for people.

use middle::database::Value;

/// Formats a value of the cluster database as text.
#[must_use]
pub fn value_text(value: &Value) -> String {
    match value {
        Value::Dword(number) => number.to_string(),
        Value::Qword(number) => number.to_string(),
        Value::Text(text) => text.clone(),
        Value::Texts(texts) => texts.join(","),
        Value::Binary(bytes) => hex::encode(bytes),
    }
}
