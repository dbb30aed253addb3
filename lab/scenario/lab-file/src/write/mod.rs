//! Writes YAML: whole lab files, and the steps of a scenario.

mod action;
mod claim;
mod fault;
mod step;

use crate::edit::quote;
use crate::yaml::{Key, Node, Value};

pub use step::{action_words, expect, steps};

/// The maximum width of a mapping or list on one line.
const WIDTH: usize = 100;

/// A value that is to be written.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Yaml {
    /// YAML that is written as it is.
    Raw(String),
    /// A text that must be read back as it is, and gets the quotes and escapes for that.
    Text(String),
    /// A list.
    List(Vec<Self>),
    /// A mapping, whose keys are YAML.
    Map(Vec<(String, Self)>),
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Layout {
    /// What fits stands on one line, as people write it.
    Compact,
    /// A line for each value. Only there can every scalar of a parsed file stay without quotes.
    Blocks,
}

/// Returns a value that needs no quotes, such as a number or a keyword.
pub fn raw(text: impl ToString) -> Yaml {
    Yaml::Raw(text.to_string())
}

/// Returns a text of any content.
#[must_use]
pub fn text(text: &str) -> Yaml {
    Yaml::Text(text.to_owned())
}

/// Returns a list of texts.
pub fn list<T: AsRef<str>>(items: impl IntoIterator<Item = T>) -> Yaml {
    Yaml::List(items.into_iter().map(|item| text(item.as_ref())).collect())
}

/// Returns a mapping with keys of any content.
pub fn map<K: AsRef<str>>(entries: impl IntoIterator<Item = (K, Yaml)>) -> Yaml {
    let entries = entries.into_iter();
    Yaml::Map(
        entries
            .map(|(key, value)| (quote(key.as_ref()), value))
            .collect(),
    )
}

/// Serializes a tree. Parsing the result gives an equal tree, except for the spans.
pub(crate) fn yaml(root: &Node) -> String {
    let scalar = |text: &str, is_quoted| match text {
        _ if is_quoted => Yaml::Raw(quoted(text)),
        "" => raw("~"),
        _ => raw(text),
    };
    let mut out = String::new();
    Yaml::of(root, &scalar).lines(Layout::Blocks, 0, &mut out);
    out
}

impl Yaml {
    /// A mapping without keys.
    pub const EMPTY: Self = Self::Map(Vec::new());

    /// Copies a part of a lab whose variables have been filled in.
    pub(crate) fn of_filled(node: &Node) -> Self {
        let is_safe =
            |character: char| character.is_ascii_alphanumeric() || "+-._%~".contains(character);
        // A number or a truth value must not get quotes.
        Self::of(node, &|word, is_quoted| match word {
            "" if !is_quoted => raw("~"),
            _ if !is_quoted && word.chars().all(is_safe) => raw(word),
            _ => text(word),
        })
    }

    /// The parser bounds the recursion depth.
    fn of(node: &Node, scalar: &dyn Fn(&str, bool) -> Self) -> Self {
        let entry = |(key, value): &(Key, Node)| (word(key), Self::of(value, scalar));
        match &node.value {
            Value::Scalar { text, quoted } => scalar(text, *quoted),
            Value::List(items) => {
                Self::List(items.iter().map(|item| Self::of(item, scalar)).collect())
            }
            Value::Map(entries) => Self::Map(entries.iter().map(entry).collect()),
        }
    }

    /// Sets the key at a path such as `owners.preferred`. An empty value is left out.
    pub fn put(&mut self, path: &str, value: Self) {
        let (Self::Map(entries), false) = (self, value.is_empty()) else {
            return;
        };
        let (key, rest) = path.split_once('.').unwrap_or((path, ""));
        let known = entries.iter().position(|(own, _)| own == key);
        let at = known.unwrap_or_else(|| {
            entries.push((key.to_owned(), Self::EMPTY));
            entries.len() - 1
        });
        let (_, old) = &mut entries[at];
        match rest {
            "" => *old = value,
            _ => old.put(rest, value),
        }
    }

    /// Returns the mapping with one more key, if there is a value for it.
    #[must_use]
    pub fn with(mut self, path: &str, value: impl Into<Option<Self>>) -> Self {
        if let Some(value) = value.into() {
            self.put(path, value);
        }
        self
    }

    /// Returns the value on one line.
    #[must_use]
    pub fn flow(&self) -> String {
        self.flow_with(&|text| quote(&text.replace("${", "$${")))
    }

    fn flow_with(&self, text: &dyn Fn(&str) -> String) -> String {
        let entry = |(key, value): &(String, Self)| format!("{key}: {}", value.flow_with(text));
        match self {
            Self::Raw(raw) => raw.clone(),
            Self::Text(own) => text(own),
            Self::List(items) => {
                let items = Vec::from_iter(items.iter().map(|item| item.flow_with(text)));
                format!("[{}]", items.join(", "))
            }
            Self::Map(entries) if entries.is_empty() => "{}".to_owned(),
            Self::Map(entries) => format!(
                "{{ {} }}",
                Vec::from_iter(entries.iter().map(entry)).join(", ")
            ),
        }
    }

    /// Returns the lines of a mapping or list, each after `indent` spaces.
    #[must_use]
    pub fn block(&self, indent: usize) -> String {
        let mut out = String::new();
        self.lines(Layout::Compact, indent, &mut out);
        out
    }

    fn lines(&self, layout: Layout, indent: usize, out: &mut String) {
        match self {
            Self::List(items) if self.has_parts() => {
                items.iter().for_each(|item| item.item(layout, indent, out));
            }
            Self::Map(entries) if self.has_parts() => {
                entries
                    .iter()
                    .for_each(|(key, value)| value.entry(key, layout, indent, out));
            }
            _ => *out += &format!("{:indent$}{}\n", "", self.flow()),
        }
    }

    fn entry(&self, key: &str, layout: Layout, indent: usize, out: &mut String) {
        let line = || format!("{:indent$}{key}: {}\n", "", self.flow());
        let is_section = indent == 0;
        let is_short = || self.is_flat_list() || (!is_section && line().len() <= WIDTH);
        if !self.has_parts() || (layout == Layout::Compact && is_short()) {
            return *out += &line();
        }
        *out += &format!("{:indent$}{key}:\n", "");
        self.lines(layout, indent + 2, out);
    }

    fn item(&self, layout: Layout, indent: usize, out: &mut String) {
        if layout == Layout::Blocks && self.has_parts() {
            *out += &format!("{:indent$}-\n", "");
            return self.lines(layout, indent + 2, out);
        }
        let mut lines = format!("{:indent$}  {}\n", "", self.flow());
        if lines.len() > WIDTH {
            lines = self.block(indent + 2);
        }
        lines.replace_range(indent..=indent, "-");
        *out += &lines;
    }

    fn is_scalar(&self) -> bool {
        matches!(self, Self::Raw(_) | Self::Text(_))
    }

    fn is_empty(&self) -> bool {
        matches!(self, Self::List(items) if items.is_empty()) || *self == Self::EMPTY
    }

    fn has_parts(&self) -> bool {
        !self.is_scalar() && !self.is_empty()
    }

    fn is_flat_list(&self) -> bool {
        matches!(self, Self::List(items) if items.iter().all(Self::is_scalar))
    }
}

pub(crate) fn word(key: &Key) -> String {
    let plain = |c: char| c.is_ascii_alphanumeric() || matches!(c, '-' | '_' | '+');
    let starts = key
        .text
        .starts_with(|c: char| c.is_ascii_alphabetic() || c == '+');
    if starts && key.text.chars().all(plain) {
        key.text.clone()
    } else {
        quoted(&key.text)
    }
}

pub(crate) fn quoted(text: &str) -> String {
    let mut quoted = String::from('"');
    for character in text.chars() {
        match character {
            '"' | '\\' => quoted.extend(['\\', character]),
            '\n' => quoted.push_str("\\n"),
            c if c.is_control() || matches!(c, '\u{2028}' | '\u{2029}' | '\u{feff}') => {
                quoted.push_str(&format!("\\u{:04X}", u32::from(c)));
            }
            c => quoted.push(c),
        }
    }
    quoted + "\""
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::source::Source;

    /// Returns the node with all spans cleared.
    fn bare(mut node: Node) -> Node {
        fn clear(node: &mut Node) {
            node.span = crate::Span::default();
            match &mut node.value {
                Value::Scalar { .. } => {}
                Value::List(items) => items.iter_mut().for_each(clear),
                Value::Map(entries) => entries.iter_mut().for_each(|(key, node)| {
                    key.span = crate::Span::default();
                    clear(node);
                }),
            }
        }
        clear(&mut node);
        node
    }

    #[test]
    fn what_is_written_is_read_as_it_was() {
        let everything = include_str!("../../../../../fixtures/labs/good/everything.lab.yaml");
        let odd = "a: \"x\\ny \\\\ \\\" \\e\"\n\"b: #\": 'it''s'\nc: [[], {}, [1, [2]], {d: ~}]\n\
                   e: |\n  two\n  lines\nf: >-\n  one\n  line\n\
                   \"n[1-2]\": 10.1.0.{i}\ng:\n  one\n  two";
        for text in [everything, odd] {
            let read = |text: &str| bare(crate::yaml::parse(&Source::new("x", text)).unwrap());
            let tree = read(text);
            assert_eq!(read(&yaml(&tree)), tree, "{}", yaml(&tree));
        }
    }
}
