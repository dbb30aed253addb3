//! Applies an upgrade to a YAML tree. Its nodes keep their spans, because messages, hand-ins and
//! links refer to the lines of the old file.

use std::collections::BTreeMap;

use super::Edit;
use crate::source::{Source, Span};
use crate::yaml::{self, Key, Node, Value};

type Edits<'e> = BTreeMap<Span, Vec<&'e Edit>>;

pub(super) fn apply<'e>(edits: impl IntoIterator<Item = &'e (Span, Edit)>, root: &mut Node) {
    let mut by_span = Edits::new();
    for (span, edit) in edits {
        by_span.entry(*span).or_default().push(edit);
    }
    visit(root, &by_span);
}

fn at<'e>(span: Span, edits: &'e Edits<'e>) -> impl Iterator<Item = &'e Edit> {
    edits.get(&span).into_iter().flatten().copied()
}

/// The parser bounds the recursion depth.
fn visit(node: &mut Node, edits: &Edits<'_>) {
    let span = node.span;
    match &mut node.value {
        Value::Scalar { .. } => {
            if let Some(Edit::Replace(new)) = at(span, edits).next() {
                *node = parsed_at(new, span);
            }
        }
        Value::List(items) => items.iter_mut().for_each(|it| visit(it, edits)),
        Value::Map(entries) => {
            for (key, child) in entries.iter_mut() {
                if let Some(Edit::Replace(new)) = at(key.span, edits).next()
                    && let Some(text) = parsed_at(new, key.span).text()
                {
                    text.clone_into(&mut key.text);
                }
                visit(child, edits);
            }
            at(span, edits).for_each(|it| change(entries, it, span));
        }
    }
}

fn change(entries: &mut Vec<(Key, Node)>, edit: &Edit, span: Span) {
    let index = |span| entries.iter().position(|(key, _)| key.span == span);
    match *edit {
        Edit::Swap { steps, expect } => {
            let Some((first, second)) = index(steps).zip(index(expect)) else {
                return;
            };
            entries.swap(first, second);
            // The order of the two is read from their spans.
            let (_, list) = &mut entries[first];
            if !matches!(list.value, Value::List(_)) {
                list.value = Value::List(vec![list.clone()]);
            }
            list.span = steps;
        }
        Edit::Remove(key) => entries.retain(|(own, _)| own.span != key),
        Edit::Add(text, ref new) => {
            let end = Span {
                start: span.start,
                end: span.start,
            };
            let new = parsed_at(new, end);
            // An included file may have the key already.
            match entries.iter_mut().find(|(key, _)| key.text == text) {
                Some((_, old)) => *old = crate::include::over(old.clone(), new),
                None => entries.push((
                    Key {
                        text: text.to_owned(),
                        span: end,
                    },
                    new,
                )),
            }
        }
        Edit::Replace(_) => {}
    }
}

/// Parses the YAML of an edit, and gives all of it one span.
pub(crate) fn parsed_at(text: &str, span: Span) -> Node {
    fn place(node: &mut Node, span: Span) {
        node.span = span;
        if let Value::List(items) = &mut node.value {
            items.iter_mut().for_each(|it| place(it, span));
        }
        for (key, child) in node.entries_mut() {
            key.span = span;
            place(child, span);
        }
    }
    let mut node = yaml::parse(&Source::new("", text)).unwrap_or_else(|_| Node::nothing(span));
    place(&mut node, span);
    node
}
