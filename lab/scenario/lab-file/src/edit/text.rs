//! Renders a changed YAML tree as text, rewriting only the entries that differ.

use std::collections::BTreeMap;
use std::ops::Range;

use crate::source::Source;
use crate::write::{quoted, word};
use crate::yaml::{self, Key, Node, Value};

/// The line width above which a mapping that contains a mapping is written in block style.
const COLUMNS: usize = 100;

/// A byte range of the old text, and its replacement.
pub(crate) type Replacement = (Range<usize>, String);

/// Returns the text for `new`. If replacing single entries yields a different tree, as it can with
/// aliases, the whole file is rewritten and loses its comments.
pub(super) fn rewritten(text: &str, old: &Node, new: &Node) -> String {
    let is_right = |text: &String| {
        yaml::parse(&Source::new("", text.as_str())).is_ok_and(|it| flow(&it) == flow(new))
    };
    let mut replacements = Vec::new();
    compare(text, old, new, &mut replacements)
        .and_then(|()| replaced(text, replacements))
        .filter(is_right)
        .unwrap_or_else(|| block(new, 0) + "\n")
}

/// Applies replacements; `None` if they overlap.
pub(crate) fn replaced(text: &str, mut replacements: Vec<Replacement>) -> Option<String> {
    replacements.sort_by_key(|(range, _)| (range.start, range.end));
    let mut result = String::new();
    let mut done = 0;
    for (range, new) in replacements {
        result += text.get(done..range.start)?;
        result += &new;
        done = range.end;
    }
    Some(result + text.get(done..)?)
}

/// Collects the replacements that turn `old` into `new`. Returns `None` unless `old` is a block
/// mapping and `new` is a non-empty mapping.
fn compare(text: &str, old: &Node, new: &Node, out: &mut Vec<Replacement>) -> Option<()> {
    let (Value::Map(before), Value::Map(after)) = (&old.value, &new.value) else {
        return None;
    };
    let (first_key, _) = before.first()?;
    let first = first_key.span.start;
    let mut next = line_start(text, first).filter(|_| !is_flow(text, old) && !after.is_empty())?;
    let indent = first - next;
    let mut left: BTreeMap<&str, _> = before
        .iter()
        .map(|entry @ (key, _)| (key.text.as_str(), entry))
        .collect();
    for (key, node) in after {
        // If an entry has moved further down in the new mapping, it is removed from its old place
        // and written again here.
        let is_ahead = left
            .get(key.text.as_str())
            .is_some_and(|(old, _)| old.span.start >= next);
        let Some((old_key, old_node)) = is_ahead.then(|| left.remove(key.text.as_str())).flatten()
        else {
            let line = format!("{}{}\n", " ".repeat(indent), entry(key, node, indent));
            out.push((next..next, line));
            continue;
        };
        let end = end(text, old_node)?;
        if flow(old_node) != flow(node) && compare(text, old_node, node, out).is_none() {
            out.push((old_key.span.start..end, entry(key, node, indent)));
        }
        next = next_line(text, end)?;
    }
    for (key, node) in left.into_values() {
        let lines = line_start(text, key.span.start)?..next_line(text, end(text, node)?)?;
        out.push((lines, String::new()));
    }
    Some(())
}

pub(crate) fn is_flow(text: &str, node: &Node) -> bool {
    let rest = text.get(node.span.start..).unwrap_or_default();
    rest.starts_with(['{', '['])
}

/// Returns the end offset of a value. The span of a block includes trailing comments, which are
/// left out here.
pub(crate) fn end(text: &str, node: &Node) -> Option<usize> {
    match &node.value {
        Value::Map(entries) if !is_flow(text, node) => {
            entries.last().and_then(|(_, last)| end(text, last))
        }
        Value::List(items) if !is_flow(text, node) => end(text, items.last()?),
        _ => Some(text.get(..node.span.end)?.trim_end().len()),
    }
}

fn line_start(text: &str, at: usize) -> Option<usize> {
    Some(text.get(..at)?.rfind('\n').map_or(0, |it| it + 1))
}

fn next_line(text: &str, at: usize) -> Option<usize> {
    Some(at + text.get(at..)?.find('\n')? + 1)
}

/// Renders a key and its value, without indenting the first line.
fn entry(key: &Key, node: &Node, indent: usize) -> String {
    let line = format!("{}: {}", word(key), flow(node));
    let is_map = |it: &Node| matches!(it.value, Value::Map(_));
    let is_block = match &node.value {
        Value::Map(entries) if entries.iter().any(|(_, value)| is_map(value)) => {
            indent == 0 || matches!(&*key.text, "groups" | "roles") || indent + line.len() > COLUMNS
        }
        Value::List(items) => items.iter().any(is_map),
        _ => false,
    };
    match is_block {
        true => format!("{}:\n{}", word(key), block(node, indent + 2)),
        false => line,
    }
}

/// Renders a node in block style, one entry or item per line.
fn block(node: &Node, indent: usize) -> String {
    let lines: Vec<String> = match &node.value {
        Value::Map(entries) => entries
            .iter()
            .map(|(key, value)| entry(key, value, indent))
            .collect(),
        Value::List(items) => items.iter().map(|it| format!("- {}", item(it))).collect(),
        Value::Scalar { .. } => vec![flow(node)],
    };
    let indented = lines.iter().map(|it| " ".repeat(indent) + it);
    indented.collect::<Vec<_>>().join("\n")
}

/// Renders a list item; a mapping with one entry gets no braces.
fn item(node: &Node) -> String {
    match &node.value {
        Value::Map(entries) if let [(key, value)] = &entries[..] => {
            format!("{}: {}", word(key), flow(value))
        }
        _ => flow(node),
    }
}

/// Renders a value on one line. The text does not depend on the value's original layout, so it can
/// be used to compare values; a scalar that was quoted stays quoted.
pub(crate) fn flow(node: &Node) -> String {
    match &node.value {
        Value::Scalar { .. } if node.is_null() => "~".to_owned(),
        Value::Scalar { text, quoted: was } if *was || !is_plain(text) => quoted(text),
        Value::Scalar { text, .. } => text.clone(),
        Value::List(items) => format!(
            "[{}]",
            items.iter().map(flow).collect::<Vec<_>>().join(", ")
        ),
        Value::Map(entries) if entries.is_empty() => "{}".to_owned(),
        Value::Map(entries) => {
            let entries = entries
                .iter()
                .map(|(key, value)| format!("{}: {}", word(key), flow(value)));
            format!("{{ {} }}", entries.collect::<Vec<_>>().join(", "))
        }
    }
}

/// Returns whether a text needs no quotes in flow style. A text expanded from a template may need
/// quotes although it is not marked as quoted.
fn is_plain(text: &str) -> bool {
    !text.contains([',', '[', ']', '{', '}', '\n', '#'])
        && !text.starts_with(['*', '&', '!', '|', '>', '%', '@', '`', '"', '\'', ' '])
        && !text.contains(": ")
        && !text.ends_with([':', ' '])
}
