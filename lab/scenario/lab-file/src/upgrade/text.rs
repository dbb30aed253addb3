//! Writes an upgrade into the text of a file, and leaves all other bytes as they are.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::ops::Range;

use super::{Edit, Unfixable, tree};
use crate::edit::text::{Replacement, replaced};
use crate::source::{Source, Span};
use crate::yaml::{self, Key, Node, Value};

/// Returns the new text of the file at `range`.
pub(super) fn rewritten(
    source: &Source,
    range: Range<usize>,
    edits: &[&(Span, Edit)],
) -> Result<String, Unfixable> {
    let parse = |text: &str| yaml::parse(&Source::new("", text)).map_err(|_| Unfixable::Layout);
    let mut root = parse(source.text().get(range.clone()).unwrap_or_default())?;
    root.shift(range.start);
    let mut nodes = BTreeMap::new();
    root.walk(&mut |it| nodes.extend([(it.span, it)]));
    let new = edited_text(source, range, edits, &nodes).ok_or(Unfixable::Layout)?;
    tree::apply(edits.iter().copied(), &mut root);
    is_same(&root, &parse(&new)?)
        .then_some(new)
        .ok_or(Unfixable::Layout)
}

fn edited_text(
    source: &Source,
    range: Range<usize>,
    edits: &[&(Span, Edit)],
    nodes: &BTreeMap<Span, &Node>,
) -> Option<String> {
    let text = source.text();
    let newline = if text.get(range.clone())?.contains("\r\n") {
        "\r\n"
    } else {
        "\n"
    };
    // From the end, so that an entry which moves has the changes within it.
    let mut pending = BTreeMap::<usize, Vec<Replacement>>::new();
    let mut backwards = edits.to_vec();
    backwards.sort_by_key(|(span, _)| Reverse(span.start));
    for (span, edit) in backwards {
        let new = match edit {
            Edit::Replace(new) if span.start == span.end => {
                vec![(span.start..span.end, format!(" {new}"))]
            }
            Edit::Replace(new) => vec![(span.start..span.end, new.clone())],
            _ => {
                let node = nodes.get(span)?;
                Mapping::of(node, source)?.change(edit, newline, &mut pending)?
            }
        };
        for (range, text) in new {
            pending.entry(range.start).or_default().push((range, text));
        }
    }
    part(text, range, pending.into_values().flatten())
}

fn part(text: &str, range: Range<usize>, all: impl Iterator<Item = Replacement>) -> Option<String> {
    let shift = |(it, new): Replacement| {
        Some((
            it.start.checked_sub(range.start)?..it.end.checked_sub(range.start)?,
            new,
        ))
    };
    let all = all.map(shift).collect::<Option<_>>()?;
    replaced(text.get(range)?, all)
}

/// A mapping in the text.
struct Mapping<'t> {
    text: &'t str,
    span: Span,
    /// Each key, with the range of its entry. In a block that includes the comment behind it.
    entries: Vec<(Span, Range<usize>)>,
    style: Style,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Style {
    /// A line for each entry, after this many spaces.
    Block(usize),
    Braces,
    /// One entry of a list in brackets, which needs no braces.
    Pair,
}

impl<'t> Mapping<'t> {
    fn of(node: &Node, source: &'t Source) -> Option<Self> {
        let (Value::Map(entries), text, span) = (&node.value, source.text(), node.span) else {
            return None;
        };
        let first = entries
            .first()
            .map_or(span.start, |(key, _)| key.span.start);
        let before = text.get(source.line_span(first).start..first)?;
        let style = match source.slice(span).starts_with('{') {
            true => Style::Braces,
            false if before.chars().all(|it| it == ' ' || it == '-') => Style::Block(before.len()),
            false => Style::Pair,
        };
        let limits = entries
            .iter()
            .skip(1)
            .map(|(key, _)| key.span.start)
            .chain([span.end]);
        let entry = |((key, value), limit): (&(Key, Node), usize)| {
            let all = text.get(key.span.start..limit)?;
            let end = match style {
                Style::Block(_) => source.line_span(key.span.start + last_line(all)).end,
                // An alias has the span of its anchor.
                _ if value.span.start < key.span.start => {
                    key.span.start + all.trim_end_matches([' ', ',', '}', '\r', '\n']).len()
                }
                _ => value.span.end,
            };
            Some((key.span, key.span.start..end))
        };
        let entries = entries
            .iter()
            .zip(limits)
            .map(entry)
            .collect::<Option<_>>()?;
        Some(Self {
            text,
            span,
            entries,
            style,
        })
    }

    fn change(
        &self,
        edit: &Edit,
        newline: &str,
        pending: &mut BTreeMap<usize, Vec<Replacement>>,
    ) -> Option<Vec<Replacement>> {
        let index = |key| self.entries.iter().position(|(own, _)| *own == key);
        let range = |at: usize| self.entries.get(at).map(|(_, range)| range.clone());
        Some(match *edit {
            Edit::Swap { steps, expect } => {
                // A comment above a later key goes with it.
                let with_comment = |at: usize| {
                    let own = range(at)?;
                    let before = at.checked_sub(1).and_then(range);
                    let gap = before.filter(|_| matches!(self.style, Style::Block(_)));
                    let gap = gap.map_or(own.start, |it| it.end)..own.start;
                    let comment = self.text.get(gap.clone())?.find('#');
                    Some(comment.map_or(own.start, |it| gap.start + it)..own.end)
                };
                let steps = with_comment(index(steps)?)?;
                let expect = with_comment(index(expect)?)?;
                let mut take = |it: &Range<usize>| {
                    let within = pending.extract_if(it.start..=it.end, |_, _| true);
                    part(
                        self.text,
                        it.clone(),
                        within.flat_map(|(_, replacements)| replacements),
                    )
                };
                let first = take(&expect)?;
                let second = take(&steps)?;
                vec![(steps, first), (expect, second)]
            }
            Edit::Remove(key) => {
                let at = index(key)?;
                let own = range(index(key)?)?;
                vec![
                    match (at.checked_sub(1).and_then(range), range(at + 1), self.style) {
                        (Some(_), _, Style::Block(indent)) => (
                            own.start.checked_sub(indent + newline.len())?..own.end,
                            String::new(),
                        ),
                        (Some(before), ..) => (before.end..own.end, String::new()),
                        (None, Some(after), _) => (own.start..after.start, String::new()),
                        (None, None, Style::Braces) => (own, String::new()),
                        (None, None, _) => (own, "{}".to_owned()),
                    },
                ]
            }
            Edit::Add(key, ref value) => {
                // Behind the entries of one line with which it begins, such as the name of a lab.
                let is_short =
                    |(_, range): &&(Span, Range<usize>)| !self.text[range.clone()].contains('\n');
                let last = match self.style {
                    Style::Block(_) => self.entries.iter().take_while(is_short).last(),
                    _ => None,
                };
                let end = last.or(self.entries.last()).map(|(_, range)| range.end);
                let start = self.span.start;
                let entry = format!("{key}: {value}");
                let insert = |at: usize, text: String| (at..at, text);
                match (self.style, end) {
                    (_, None) => vec![insert(start + 1, format!(" {entry} "))],
                    (Style::Block(indent), Some(end)) => {
                        vec![insert(end, format!("{newline}{:indent$}{entry}", ""))]
                    }
                    (Style::Braces, Some(end)) => vec![insert(end, format!(", {entry}"))],
                    (Style::Pair, Some(end)) => {
                        vec![
                            insert(start, "{ ".to_owned()),
                            insert(end, format!(", {entry} }}")),
                        ]
                    }
                }
            }
            Edit::Replace(_) => Vec::new(),
        })
    }
}

/// Returns the offset of the last line of a text that is neither empty nor a comment.
fn last_line(text: &str) -> usize {
    let mut offset = text.len();
    for line in text.split_inclusive('\n').rev() {
        offset -= line.len();
        if !line.trim().is_empty() && !line.trim_start().starts_with('#') {
            break;
        }
    }
    offset
}

/// Compares trees without their spans and the order of their keys. A list of one equals its item.
fn is_same(one: &Node, other: &Node) -> bool {
    fn sorted(entries: &[(Key, Node)]) -> Vec<&(Key, Node)> {
        let mut all = Vec::from_iter(entries);
        all.sort_by_key(|(key, _)| &key.text);
        all
    }
    match (&one.value, &other.value) {
        (Value::Map(one), Value::Map(other)) => {
            let mut pairs = sorted(one).into_iter().zip(sorted(other));
            one.len() == other.len()
                && pairs.all(|((key, value), (other_key, other))| {
                    key.text == other_key.text && is_same(value, other)
                })
        }
        (Value::List(one), Value::List(other)) => {
            one.len() == other.len() && one.iter().zip(other).all(|(a, b)| is_same(a, b))
        }
        (Value::List(one), _) => matches!(&one[..], [only] if is_same(only, other)),
        (one, other) => one == other,
    }
}
