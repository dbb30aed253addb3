//! The YAML tree of a lab file, and its accessors.

use super::BYTES_PER_VALUE;
use crate::source::Span;

/// A value with its place in the text.
#[derive(Debug, Clone, PartialEq)]
pub(crate) struct Node {
    pub(crate) span: Span,
    pub(crate) value: Value,
}

/// The content of a YAML node.
#[derive(Debug, Clone, PartialEq)]
pub(crate) enum Value {
    /// Text, a number, a word; `quoted` tells `"1"` from `1`.
    Scalar { text: String, quoted: bool },
    /// A list.
    List(Vec<Node>),
    /// A mapping in file order.
    Map(Vec<(Key, Node)>),
}

/// A key of a mapping.
#[derive(Debug, Clone, PartialEq)]
pub(crate) struct Key {
    pub(crate) text: String,
    pub(crate) span: Span,
}

impl Node {
    /// Describes the kind of value, for messages.
    pub(crate) fn describe(&self) -> &'static str {
        match &self.value {
            Value::Scalar { .. } if self.is_null() => "nothing",
            Value::Scalar { .. } => "a single value",
            Value::List(_) => "a list",
            Value::Map(_) => "a mapping",
        }
    }

    /// Returns the value of a key, if this is a mapping that has it.
    pub(crate) fn child(&self, key: &str) -> Option<&Self> {
        let (_, value) = self.entries().iter().find(|(own, _)| own.text == key)?;
        Some(value)
    }

    /// Returns the entries of the mapping under a key.
    pub(crate) fn entries_of(&self, key: &str) -> &[(Key, Self)] {
        self.child(key).map_or(&[], Self::entries)
    }

    /// Keeps the entries of a mapping whose keys pass a test.
    pub(crate) fn retain(&mut self, keeps: impl Fn(&Key) -> bool) {
        if let Value::Map(entries) = &mut self.value {
            entries.retain(|(key, _)| keeps(key));
        }
    }

    /// Returns the entries of a mapping; none of another value.
    pub(crate) fn entries(&self) -> &[(Key, Self)] {
        match &self.value {
            Value::Map(entries) => entries,
            _ => &[],
        }
    }

    /// Returns the items of a list; none of another value.
    pub(crate) fn items(&self) -> &[Self] {
        match &self.value {
            Value::List(items) => items,
            _ => &[],
        }
    }

    /// Visits this node and all below it. The parser bounds the recursion depth.
    pub(crate) fn walk<'n>(&'n self, visit: &mut impl FnMut(&'n Self)) {
        visit(self);
        let below = self
            .entries()
            .iter()
            .map(|(_, value)| value)
            .chain(self.items());
        below.for_each(|it| it.walk(visit));
    }

    /// Returns the text of a scalar.
    pub(crate) fn text(&self) -> Option<&str> {
        match &self.value {
            Value::Scalar { text, .. } => Some(text),
            _ => None,
        }
    }

    /// Returns whether it is a scalar with this text.
    pub(crate) fn is_text(&self, wanted: &str) -> bool {
        self.text() == Some(wanted)
    }

    /// Returns whether any nested scalar names the cluster group `group`: alone, as in
    /// `group/resource`, or as in `owner-of(group)`. Names under the key `operation` do not count,
    /// because they are looked up only when the scenario step with that key runs.
    pub(crate) fn names_group(&self, group: &str) -> bool {
        match &self.value {
            Value::Scalar { text, .. } => {
                let (name, _) = text.split_once('/').unwrap_or((text, ""));
                name == group || name.ends_with(&format!("({group})"))
            }
            Value::List(items) => items.iter().any(|item| item.names_group(group)),
            Value::Map(entries) => {
                let mut entries = entries.iter();
                entries.any(|(key, node)| key.text != "operation" && node.names_group(group))
            }
        }
    }

    /// Creates a null value, as for a key without a value.
    pub(crate) fn nothing(span: Span) -> Self {
        let value = Value::Scalar {
            text: String::new(),
            quoted: false,
        };
        Self { span, value }
    }

    /// Shifts all spans in the tree, for a file whose text is appended to that of others.
    pub(crate) fn shift(&mut self, by: usize) {
        self.span = self.span.shifted(by);
        match &mut self.value {
            Value::Scalar { .. } => {}
            Value::List(items) => items.iter_mut().for_each(|item| item.shift(by)),
            Value::Map(entries) => {
                for (key, node) in entries {
                    key.span = key.span.shifted(by);
                    node.shift(by);
                }
            }
        }
    }

    /// Returns how much the value counts against `VALUES_MAX`.
    pub(crate) fn weight(&self) -> usize {
        match &self.value {
            Value::Scalar { text, .. } => 1 + text.len() / BYTES_PER_VALUE,
            Value::List(items) => 1 + items.iter().map(Self::weight).sum::<usize>(),
            Value::Map(entries) => {
                let entry =
                    |(key, node): &(Key, Self)| key.text.len() / BYTES_PER_VALUE + node.weight();
                1 + entries.iter().map(entry).sum::<usize>()
            }
        }
    }

    /// Returns whether the value is YAML's null, as for a key without a value.
    pub(crate) fn is_null(&self) -> bool {
        match &self.value {
            Value::Scalar {
                text,
                quoted: false,
            } => {
                matches!(text.as_str(), "" | "~" | "null" | "Null" | "NULL")
            }
            _ => false,
        }
    }
}
