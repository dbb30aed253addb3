//! Lists the values of a lab file with the keys above them: from its tree, or from a text that is
//! not valid YAML.

use super::passwords::is_option_value;
use crate::source::Span;
use crate::yaml::{Node, Value};

/// How many items at the start of a list are searched for its program and its user.
const COMMAND_WORDS_MAX: usize = 16;

/// A scalar of a file.
#[derive(Debug, Clone, Copy)]
pub(super) struct Entry<'t> {
    pub(super) keys: Keys<'t>,
    pub(super) text: &'t str,
    pub(super) span: Span,
    /// The option before it in a list, if it is that option's password.
    pub(super) option: Option<&'t str>,
}

/// The nearest keys above a value; empty where it has fewer.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Keys<'t> {
    pub(super) own: &'t str,
    pub(super) parent: &'t str,
    pub(super) grandparent: &'t str,
}

impl<'t> Keys<'t> {
    fn below(self, key: &'t str) -> Self {
        Self {
            own: key,
            parent: self.own,
            grandparent: self.parent,
        }
    }
}

/// Returns the scalars of a tree.
pub(super) fn of_tree(root: &Node) -> Vec<Entry<'_>> {
    let mut entries = Vec::new();
    add_node(root, Keys::default(), None, &mut entries);
    entries
}

/// The parser bounds the recursion depth.
fn add_node<'t>(node: &'t Node, keys: Keys<'t>, option: Option<&'t str>, to: &mut Vec<Entry<'t>>) {
    match &node.value {
        Value::Scalar { .. } if node.is_null() => {}
        Value::Scalar { text, .. } => to.push(Entry {
            keys,
            text,
            span: node.span,
            option,
        }),
        Value::List(items) => {
            let words = items.iter().filter_map(Node::text).take(COMMAND_WORDS_MAX);
            let command = Vec::from_iter(words).join(" ");
            let mut before: Option<&str> = None;
            for item in items {
                let word = item.text().unwrap_or_default();
                let option = before.filter(|it| is_option_value(&command, it, word));
                add_node(item, keys, option, to);
                before = item.text();
            }
        }
        Value::Map(children) => {
            // A step that sets a property names it beside its value.
            let property = node.child("property").and_then(Node::text);
            for (key, child) in children {
                let keys = match property.filter(|_| key.text == "value") {
                    Some(name) => keys.below("properties").below(name),
                    None => keys.below(&key.text),
                };
                add_node(child, keys, None, to);
            }
        }
    }
}

/// Returns what looks like the scalars of a text. The special characters of a password are a usual
/// reason why a file does not parse, so a value reaches as far as it can.
pub(super) fn of_text(text: &str) -> Vec<Entry<'_>> {
    let mut reader = Reader::default();
    let mut start = 0;
    for line in text.split_inclusive(['\n', '\r']) {
        reader.line(line.trim_end(), start);
        start += line.len();
    }
    reader.entries
}

#[derive(Default)]
struct Reader<'t> {
    /// The keys whose values have not ended, the outermost first.
    open: Vec<Level<'t>>,
    entries: Vec<Entry<'t>>,
}

struct Level<'t> {
    keys: Keys<'t>,
    /// The indentation of the key's line.
    indent: usize,
    /// Whether its value is a mapping in braces.
    has_braces: bool,
}

impl<'t> Reader<'t> {
    fn line(&mut self, line: &'t str, start: usize) {
        let mut rest = line.trim_start_matches([' ', '\t', '-']);
        let indent = line.len() - rest.len();
        while !rest.is_empty() && self.open.last().is_some_and(|it| it.indent >= indent) {
            self.open.pop();
        }
        let mut awaits_value = false;
        while !rest.is_empty() && (awaits_value || !rest.starts_with('#')) {
            let keys = self.open.last().map(|it| it.keys).unwrap_or_default();
            let braced = rest.trim_start_matches(['[', ' ']).strip_prefix('{');
            if let Some(inner) = braced.filter(|it| it.is_empty() || key_of(it).is_some()) {
                if let Some(level) = self.open.last_mut() {
                    level.has_braces = true;
                }
                rest = inner;
                awaits_value = false;
            } else if let Some((key, after)) = key_of(rest).filter(|_| !awaits_value) {
                self.open.push(Level {
                    keys: keys.below(key),
                    indent,
                    has_braces: false,
                });
                rest = after;
                awaits_value = true;
            } else if let Some(after) = rest.strip_prefix('}').filter(|_| !awaits_value) {
                self.open.pop_if(|it| it.has_braces);
                rest = after.trim_start_matches([',', ']']);
            } else {
                let in_braces = self.open.iter().rev().take(2).any(|it| it.has_braces);
                let (value, after) = rest.split_at(value_length(rest, in_braces));
                self.add(keys, value, start + line.len() - rest.len());
                // The lines below a value may continue it.
                if awaits_value && in_braces {
                    self.open.pop();
                }
                rest = after.trim_start().trim_start_matches(',');
                awaits_value = false;
            }
            rest = rest.trim_start();
        }
    }

    fn add(&mut self, keys: Keys<'t>, value: &'t str, start: usize) {
        let value = value.split(" #").next().unwrap_or_default().trim_end();
        // The colon after a name may be what is missing.
        let (keys, text) = match value.split_once(' ') {
            Some((name, text)) if super::is_password(name) && !name.contains('=') => {
                (keys.below(name), text)
            }
            _ => (keys, value),
        };
        let end = start + value.len();
        self.entries.push(Entry {
            keys,
            text: text.trim_matches(['"', '\'', ' ']),
            span: Span {
                start: end - text.len(),
                end,
            },
            option: None,
        });
    }
}

/// Returns the key at the start of a text, and what follows its colon.
fn key_of(text: &str) -> Option<(&str, &str)> {
    let text = text.trim_start().trim_start_matches(['"', '\'']);
    let is_in_key = |it: char| it.is_alphanumeric() || "-_.[]".contains(it);
    let (key, rest) = text.split_at(text.find(|it| !is_in_key(it))?);
    let after = rest.trim_start_matches(['"', '\'', ' ']);
    let after = after.strip_prefix(':')?;
    (!key.is_empty() && !after.starts_with("//")).then_some((key, after))
}

/// Returns the length of the value at the start of the rest of a line, at least one character.
fn value_length(rest: &str, in_braces: bool) -> usize {
    let is_end = |(at, mark): &(usize, &str)| {
        let (before, from_mark) = rest.split_at(*at);
        let after = &from_mark[mark.len()..];
        let is_in_variable = || {
            let mut name = before.rsplit(|it: char| !it.is_alphanumeric() && !"{._-".contains(it));
            name.next().is_some_and(|it| it.starts_with("{var."))
        };
        match *mark {
            "," => key_of(after).is_some(),
            _ => after.chars().next().is_none_or(|it| " ,}]".contains(it)) && !is_in_variable(),
        }
    };
    let mut marks = rest.match_indices([',', '}']).filter(|(at, _)| *at > 0);
    let end = in_braces.then(|| marks.find(is_end)).flatten();
    end.map_or(rest.len(), |(at, _)| at)
}
