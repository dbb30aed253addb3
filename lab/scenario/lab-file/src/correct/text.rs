//! Turns the rewrite of a mapping into edits of its text.

use crate::diagnostic::TextEdit;
use crate::edit::text::{end, flow, is_flow};
use crate::source::{Source, Span};
use crate::write::word;
use crate::yaml::{Key, Node, Value};

/// Returns the edits that make `new` of `old`; `None` if they would lose a comment, or touch an
/// alias.
pub(super) fn edits(source: &Source, old: &Node, new: &Node) -> Option<Vec<TextEdit>> {
    let mut edits = Vec::new();
    compare(source, old, new, &mut edits)?;
    edits.retain(|it| source.slice(it.span) != it.text);
    let has_comment = edits.iter().any(|it| source.slice(it.span).contains('#'));
    (!has_comment).then_some(edits)
}

fn compare(source: &Source, old: &Node, new: &Node, out: &mut Vec<TextEdit>) -> Option<()> {
    match (&old.value, &new.value) {
        _ if old == new => Some(()),
        (Value::List(before), Value::List(after)) => {
            let mut pairs = before.iter().zip(after);
            pairs.try_for_each(|(old, new)| compare(source, old, new, out))
        }
        (Value::Map(_), Value::Map(after)) => compare_entries(source, old, after, out),
        _ => None,
    }
}

fn compare_entries(
    source: &Source,
    old: &Node,
    after: &[(Key, Node)],
    out: &mut Vec<TextEdit>,
) -> Option<()> {
    let before = old.entries();
    let separator = separator(source, old);
    let edit = |start, end, text| TextEdit {
        span: Span { start, end },
        text,
    };
    // The end of the last entry that stays.
    let mut kept_until = None;
    for (at, (key, value)) in before.iter().enumerate() {
        let own = Vec::from_iter(after.iter().filter(|(own, _)| own.span == key.span));
        // An alias has the span of its anchor, and an empty value no place of its own.
        let is_alias = value.span.start < key.span.start;
        let start = key.span.start;
        let until = end(source.text(), value)?.max(key.span.end);
        match own.split_last() {
            Some(((new_key, new), [])) if new_key == key && new == value => {}
            _ if is_alias => return None,
            Some(((new_key, new), added)) if new.span == value.span => {
                for entry in added {
                    out.push(edit(start, start, written(entry) + separator.as_ref()?));
                }
                if new_key.text != key.text {
                    out.push(edit(start, key.span.end, word(new_key)));
                }
                compare(source, value, new, out)?;
            }
            Some((only, [])) => out.push(edit(start, until, written(only))),
            Some(_) => {
                let all = Vec::from_iter(own.into_iter().map(written));
                out.push(edit(start, until, all.join(separator.as_ref()?)));
            }
            None if kept_until.is_none() => {
                out.push(edit(start, before.get(at + 1)?.0.span.start, String::new()));
                continue;
            }
            None => out.push(edit(kept_until?, until, String::new())),
        }
        kept_until = Some(until);
    }
    Some(())
}

/// Returns what stands between two entries of a mapping; `None` for one without braces in a list
/// with brackets, which has room for only one.
fn separator(source: &Source, mapping: &Node) -> Option<String> {
    let text = source.text();
    let first = mapping.entries().first()?.0.span.start;
    if is_flow(text, mapping) {
        return Some(", ".to_owned());
    }
    let indent = text.get(source.line_span(first).start..first)?;
    let newline = if text.contains("\r\n") { "\r\n" } else { "\n" };
    let is_block = indent.chars().all(|it| it == ' ' || it == '-');
    is_block.then(|| format!("{newline}{}", " ".repeat(indent.len())))
}

/// Returns an entry of a mapping as YAML on one line.
pub(super) fn written((key, value): &(Key, Node)) -> String {
    format!("{}: {}", word(key), flow(value))
}
