//! Values of properties.

use std::collections::BTreeMap;
use std::fmt;

/// Properties by their documented names.
pub type Properties = BTreeMap<String, Value>;

api! {
    /// The value of a property.
    #[serde(untagged)]
    pub enum Value {
        /// A DWORD or QWORD.
        Number(u64),
        /// A string. A property of another type parses it.
        Text(String),
        /// A multi-string.
        Texts(Vec<String>),
        /// Binary data.
        Bytes {
            /// Two hexadecimal digits for each byte.
            bytes: String,
        },
    }
}

impl Value {
    /// Returns the number, if the value is one.
    #[must_use]
    pub fn number(&self) -> Option<u64> {
        match self {
            Self::Number(number) => Some(*number),
            _ => None,
        }
    }
}

/// Formats the value as users type it: a multi-string is joined with commas.
impl fmt::Display for Value {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Number(number) => number.fmt(f),
            Self::Text(text) | Self::Bytes { bytes: text } => f.write_str(text),
            Self::Texts(texts) => f.write_str(&texts.join(",")),
        }
    }
}
