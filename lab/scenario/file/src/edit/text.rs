//! The text of a changed tree: only the entries that differ are written again.

use std::collections::BTreeMap;
use std::ops::Range;

use crate::source::Source;
use crate::write::{quoted, word};
use crate::yaml::{self, Key, Node, Value};

/// Entries that are longer on one line are written as blocks.
const COLUMNS: usize = 100;

/// Bytes of the old text, and what takes their place.
type Replacement = (Range<usize>, String);

/// The text for `new`. Where replacing entries gives another tree, as it can with aliases, the
/// whole file is written again and loses its comments.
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

fn replaced(text: &str, mut replacements: Vec<Replacement>) -> Option<String> {
    replacements.sort_by_key(|(range, _)| (range.start, range.end));
    let (mut result, mut done) = (String::new(), 0);
    for (range, new) in replacements {
        result += text.get(done..range.start)?;
        result += &new;
        done = range.end;
    }
    Some(result + text.get(done..)?)
}

/// Collects what turns one block mapping into another mapping; `None` if they are not that.
fn compare(text: &str, old: &Node, new: &Node, out: &mut Vec<Replacement>) -> Option<()> {
    let (Value::Map(before), Value::Map(after)) = (&old.value, &new.value) else {
        return None;
    };
    let first = before.first()?.0.span.start;
    let mut next = line_start(text, first).filter(|_| !is_flow(text, old) && !after.is_empty())?;
    let indent = first - next;
    let mut left: BTreeMap<&str, _> = before.iter().map(|it| (it.0.text.as_str(), it)).collect();
    for (key, node) in after {
        // An entry that has moved down is removed and written again.
        let is_ahead = left
            .get(key.text.as_str())
            .is_some_and(|it| it.0.span.start >= next);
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

fn is_flow(text: &str, node: &Node) -> bool {
    let rest = text.get(node.span.start..).unwrap_or_default();
    rest.starts_with(['{', '['])
}

/// Where a value ends, without the comments that the span of a block includes.
fn end(text: &str, node: &Node) -> Option<usize> {
    match &node.value {
        Value::Map(entries) if !is_flow(text, node) => end(text, &entries.last()?.1),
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

/// A key and its value, from the key's column on.
fn entry(key: &Key, node: &Node, indent: usize) -> String {
    let line = format!("{}: {}", word(key), flow(node));
    let is_map = |it: &Node| matches!(it.value, Value::Map(_));
    let is_block = match &node.value {
        Value::Map(entries) if entries.iter().any(|it| is_map(&it.1)) => {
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

/// A line for each entry or item.
fn block(node: &Node, indent: usize) -> String {
    let lines: Vec<String> = match &node.value {
        Value::Map(entries) => entries
            .iter()
            .map(|it| entry(&it.0, &it.1, indent))
            .collect(),
        Value::List(items) => items.iter().map(|it| format!("- {}", item(it))).collect(),
        Value::Scalar { .. } => vec![flow(node)],
    };
    let indented = lines.iter().map(|it| " ".repeat(indent) + it);
    indented.collect::<Vec<_>>().join("\n")
}

/// An item of a list, where a mapping of one entry needs no braces.
fn item(node: &Node) -> String {
    match &node.value {
        Value::Map(entries) if entries.len() == 1 => {
            format!("{}: {}", word(&entries[0].0), flow(&entries[0].1))
        }
        _ => flow(node),
    }
}

/// A value on one line. Equal values give equal lines, wherever and however they were written.
fn flow(node: &Node) -> String {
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
                .map(|it| format!("{}: {}", word(&it.0), flow(&it.1)));
            format!("{{ {} }}", entries.collect::<Vec<_>>().join(", "))
        }
    }
}

/// Whether a text needs no quotes between braces. One from a template may have lost its own.
fn is_plain(text: &str) -> bool {
    !text.contains([',', '[', ']', '{', '}', '\n', '#'])
        && !text.starts_with(['*', '&', '!', '|', '>', '%', '@', '`', '"', '\'', ' '])
        && !text.contains(": ")
        && !text.ends_with([':', ' '])
}
