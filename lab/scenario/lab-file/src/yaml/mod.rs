//! Parses YAML text into a tree of values with spans.
//!
//! The parser library reports syntax errors. This module also rejects what lab files forbid (tags,
//! keys that are not text, several documents), and limits the depth, the number of values and the
//! expansion of aliases, to keep hostile input small. Duplicate keys are kept for the decoder to
//! report.

mod node;

use std::sync::Arc;

use granit_parser::{ErrorKind, Event, Options, Parser, ScalarStyle, ScanError};

use crate::diagnostic::Diagnostic;
use crate::rule::Rule;
use crate::source::{Source, Span};

pub(crate) use node::{Key, Node, Value};

/// The deepest nesting of lists and mappings.
pub const DEPTH_MAX: usize = 48;
/// The most values in a file, with aliases expanded.
pub const VALUES_MAX: usize = 400_000;

/// The most values held while a lab is read: copies kept for anchors, or the values of included
/// files before they are merged.
pub(crate) const HELD_VALUES_MAX: usize = 2 * VALUES_MAX;

/// The bytes of text that count as one value, so that long text counts as several.
const BYTES_PER_VALUE: usize = 32;

/// A finished value, with its count of values and its nesting depth for checking the limits.
#[derive(Clone)]
struct Built {
    node: Arc<Node>,
    values: usize,
    depth: usize,
}

/// A list or mapping that is still open.
struct Open {
    start: usize,
    anchor: usize,
    values: usize,
    depth: usize,
    content: OpenContent,
}

enum OpenContent {
    List(Vec<Node>),
    Map {
        entries: Vec<(Key, Node)>,
        key: Option<Key>,
    },
}

/// Builds the tree of a file. Stops at the first error, as everything after it is guesswork.
pub(crate) fn parse(source: &Source) -> Result<Node, Diagnostic> {
    let mut builder = Builder {
        source,
        open: Vec::new(),
        anchors: Vec::new(),
        values: 0,
        anchored: 0,
        root: None,
    };
    let mut options = Options::default();
    options.flow_nesting_limit = DEPTH_MAX;
    options.block_nesting_limit = DEPTH_MAX;
    for next in Parser::new_from_str_with_options(source.text(), options) {
        let (event, span) = next.map_err(|error| syntax_error(source, &error))?;
        let start = span.start.byte_offset().unwrap_or_default();
        let end = span.end.byte_offset().unwrap_or(start);
        builder.take(event, Span { start, end })?;
    }
    builder.finish()
}

struct Builder<'s> {
    source: &'s Source,
    open: Vec<Open>,
    anchors: Vec<Option<Built>>,
    values: usize,
    /// The number of values in the copies stored in `anchors`.
    anchored: usize,
    root: Option<Node>,
}

impl Builder<'_> {
    fn take(&mut self, event: Event<'_>, span: Span) -> Result<(), Diagnostic> {
        if event.tag().is_some() {
            return Err(Diagnostic::error(
                Rule::YamlTag,
                span,
                "YAML tags are not allowed in lab files",
            )
            .hint("remove the word that starts with `!`, or quote the text"));
        }
        match event {
            Event::DocumentStart(..) => self.start_document(span),
            Event::Scalar(text, style, anchor, _) => {
                let quoted = style != ScalarStyle::Plain;
                let weight = 1 + text.len() / BYTES_PER_VALUE;
                let value = Value::Scalar {
                    text: text.into_owned(),
                    quoted,
                };
                self.close_value(Node { span, value }, anchor, weight, 0)
            }
            Event::SequenceStart(_, anchor, _) => {
                self.push(span, anchor, OpenContent::List(Vec::new()))
            }
            Event::MappingStart(_, anchor, _) => self.push(
                span,
                anchor,
                OpenContent::Map {
                    entries: Vec::new(),
                    key: None,
                },
            ),
            Event::SequenceEnd | Event::MappingEnd => self.pop(span),
            Event::Alias(anchor) => self.alias(anchor, span),
            _ => Ok(()),
        }
    }

    fn start_document(&mut self, span: Span) -> Result<(), Diagnostic> {
        if self.root.is_some() {
            return Err(Diagnostic::error(
                Rule::ManyDocuments,
                span,
                "a lab file can have only one YAML document, but a second one starts here",
            )
            .hint("remove the `---` line, or put the second lab into a file of its own"));
        }
        Ok(())
    }

    fn push(&mut self, span: Span, anchor: usize, content: OpenContent) -> Result<(), Diagnostic> {
        if self.expects_key() {
            return Err(complex_key(span));
        }
        self.count(1, span)?;
        self.open.push(Open {
            start: span.start,
            anchor,
            values: 1,
            depth: 1,
            content,
        });
        Ok(())
    }

    fn pop(&mut self, span: Span) -> Result<(), Diagnostic> {
        let Some(open) = self.open.pop() else {
            return Ok(());
        };
        let value = match open.content {
            OpenContent::List(items) => Value::List(items),
            OpenContent::Map { entries, .. } => Value::Map(entries),
        };
        // The parser ends a block collection where the next token starts, so trim the span.
        let text = self.source.slice(Span {
            start: open.start,
            end: span.end.max(open.start),
        });
        let span = Span {
            start: open.start,
            end: open.start + text.trim_end().len(),
        };
        self.close_counted(Node { span, value }, open.anchor, open.values, open.depth)
    }

    fn alias(&mut self, anchor: usize, span: Span) -> Result<(), Diagnostic> {
        let Some(built) = self.anchors.get(anchor).cloned().flatten() else {
            return Err(Diagnostic::error(
                Rule::AliasLoop,
                span,
                "this alias refers to a value that contains the alias itself",
            ));
        };
        self.close_value(Node::clone(&built.node), 0, built.values, built.depth)
    }

    fn close_value(
        &mut self,
        node: Node,
        anchor: usize,
        values: usize,
        depth: usize,
    ) -> Result<(), Diagnostic> {
        self.count(values, node.span)?;
        self.close_counted(node, anchor, values, depth)
    }

    /// Adds a finished value to the enclosing collection, or makes it the root.
    fn close_counted(
        &mut self,
        node: Node,
        anchor: usize,
        values: usize,
        depth: usize,
    ) -> Result<(), Diagnostic> {
        if self.open.len() + depth > DEPTH_MAX {
            return Err(too_deep(node.span));
        }
        self.remember(anchor, &node, values, depth)?;
        let Some(open) = self.open.last_mut() else {
            self.root = Some(node);
            return Ok(());
        };
        open.values += values;
        open.depth = open.depth.max(depth + 1);
        match &mut open.content {
            OpenContent::List(items) => items.push(node),
            OpenContent::Map { entries, key } => match key.take() {
                Some(key) => entries.push((key, node)),
                None => *key = Some(key_of(node)?),
            },
        }
        Ok(())
    }

    fn remember(
        &mut self,
        anchor: usize,
        node: &Node,
        values: usize,
        depth: usize,
    ) -> Result<(), Diagnostic> {
        if anchor == 0 {
            return Ok(());
        }
        self.anchored += values;
        if self.anchored > HELD_VALUES_MAX {
            let message = format!("the anchors name more than {HELD_VALUES_MAX} values");
            return Err(Diagnostic::error(Rule::TooManyValues, node.span, message));
        }
        if self.anchors.len() <= anchor {
            self.anchors.resize(anchor + 1, None);
        }
        if let Some(slot) = self.anchors.get_mut(anchor) {
            *slot = Some(Built {
                node: Arc::new(node.clone()),
                values,
                depth,
            });
        }
        Ok(())
    }

    fn count(&mut self, values: usize, span: Span) -> Result<(), Diagnostic> {
        self.values += values;
        if self.values > VALUES_MAX {
            return Err(Diagnostic::error(
                Rule::TooManyValues,
                span,
                format!("the file expands to more than {VALUES_MAX} values"),
            )
            .hint(
                "each alias counts as all the values that it repeats, and long text by its length",
            ));
        }
        Ok(())
    }

    fn expects_key(&self) -> bool {
        matches!(
            self.open.last(),
            Some(Open {
                content: OpenContent::Map { key: None, .. },
                ..
            })
        )
    }

    fn finish(self) -> Result<Node, Diagnostic> {
        match self.root {
            Some(node) if !node.is_null() => Ok(node),
            _ => Err(
                Diagnostic::error(Rule::EmptyFile, Span::default(), "the file holds no lab").hint(
                    "a lab file starts with `lab: 6` and `name: ...`; see the topologies folder",
                ),
            ),
        }
    }
}

fn key_of(node: Node) -> Result<Key, Diagnostic> {
    match node.value {
        Value::Scalar { text, .. } => Ok(Key {
            text,
            span: node.span,
        }),
        Value::List(_) | Value::Map(_) => Err(complex_key(node.span)),
    }
}

fn complex_key(span: Span) -> Diagnostic {
    Diagnostic::error(
        Rule::Syntax,
        span,
        "a key must be a word, not a list or a mapping",
    )
    .hint("quote keys and values that start with `[` or `{`")
}

fn too_deep(span: Span) -> Diagnostic {
    Diagnostic::error(
        Rule::TooDeep,
        span,
        format!("lists and mappings are nested more than {DEPTH_MAX} deep"),
    )
    .hint("no lab needs that; look for a bracket that is opened again and again and never closed")
}

fn syntax_error(source: &Source, error: &ScanError) -> Diagnostic {
    let start = error.marker().byte_offset().unwrap_or(source.text().len());
    let start = source.boundary(start);
    let end = source.text()[start..]
        .chars()
        .next()
        .map_or(start, |next| start + next.len_utf8());
    let span = Span { start, end };
    match error.kind() {
        ErrorKind::RecursionLimitExceeded => too_deep(span),
        kind => Diagnostic::error(Rule::Syntax, span, format!("not valid YAML: {kind}"))
            .maybe_hint(
                range_hint(source, span)
                    .or_else(|| paste_hint(source, span))
                    .or_else(|| syntax_hint(kind)),
            ),
    }
}

/// Returns a hint if the syntax error is at a name range such as `n[1-3]`, which needs quotes
/// inside `{ }` but not in block style.
fn range_hint(source: &Source, span: Span) -> Option<String> {
    let before = source.text()[..span.start].chars().next_back()?;
    let name = before.is_alphanumeric() || matches!(before, '-' | '_');
    (name && source.text()[span.start..].starts_with('['))
        .then(|| "inside `{ }`, put a name with a range in quotes, as in \"n[1-3]\"".to_owned())
}

/// Returns a hint for artifacts of pasting from a web page or chat: code fences and non-ASCII
/// spaces.
fn paste_hint(source: &Source, span: Span) -> Option<String> {
    let line = source.line_span(span.start);
    // The parser may report the error one line late, so search the previous line too.
    let above = source.line_span(line.start.saturating_sub(1));
    let line = source.slice(Span {
        start: above.start,
        end: line.end,
    });
    let odd = |c: char| c.is_whitespace() && !c.is_ascii_whitespace();
    if line
        .lines()
        .any(|line| line.trim_start().starts_with("```"))
    {
        return Some("remove the lines with ```: they mark where copied text begins".to_owned());
    }
    let odd = u32::from(line.chars().find(|c| odd(*c))?);
    Some(format!(
        "YAML reads the special space U+{odd:04X} as a letter; replace it with a plain space"
    ))
}

/// Returns a hint at the usual cause of a parser error.
fn syntax_hint(kind: &ErrorKind) -> Option<String> {
    let hint = match kind {
        ErrorKind::TabNotAllowed
        | ErrorKind::TabInBlockIndentation
        | ErrorKind::TabInIndentation
        | ErrorKind::TabInPlainScalar => "indent with spaces, YAML allows no tabs there",
        ErrorKind::UnexpectedEofFlowMapping
        | ErrorKind::ExpectedFlowMappingSeparator
        | ErrorKind::UnexpectedEofImplicitFlowMapping => "a `{` has no `}`, or a `,` is missing",
        ErrorKind::UnexpectedEofFlowSequence
        | ErrorKind::ExpectedFlowSequenceSeparator
        | ErrorKind::UnclosedFlowCollection { .. } => "a `[` has no `]`, or a `,` is missing",
        ErrorKind::UnclosedQuotedScalar => "a closing quotation mark is missing",
        ErrorKind::UnknownQuotedScalarEscape | ErrorKind::InvalidQuotedScalarHexEscape => {
            r"in double quotes `\` begins an escape; put a Windows path in single quotes"
        }
        ErrorKind::UnknownAnchor => "an alias (`*word`) needs an anchor (`&word`) above it",
        ErrorKind::UnexpectedCharacter { .. } => "quote text that starts with a special character",
        ErrorKind::MappingValueNotAllowed
        | ErrorKind::SimpleKeyExpected
        | ErrorKind::InvalidSimpleKey
        | ErrorKind::ExpectedBlockMappingKey
        | ErrorKind::ExpectedBlockSequenceEntry
        | ErrorKind::InvalidIndentation
        | ErrorKind::MappingKeyNotAllowed => {
            "look at the indentation here and one line above, and for a missing `:` or space"
        }
        _ => return None,
    };
    Some(hint.to_owned())
}
