//! Renders diagnostics as text: file, line, column, the underlined snippet, and the hint.

use std::fmt;

use miette::{
    GraphicalReportHandler, GraphicalTheme, LabeledSpan, MietteError, MietteSpanContents,
    SourceCode, SourceSpan, SpanContents, ThemeCharacters, ThemeStyles,
};

use crate::Checked;
use crate::diagnostic::{Diagnostic, Severity};
use crate::source::{Source, Span};

/// The number of bytes shown after the mark (the underlined part) in a long line; twice as many are
/// shown before it.
const CONTEXT_BYTES: usize = 60;
/// Longest mark in bytes.
const MARK_BYTES_MAX: usize = 80;
/// Width that text is wrapped at without a terminal.
const WIDTH_COLUMNS: usize = 100;
/// The columns before an excerpt, with a line number of five digits.
const GUTTER_COLUMNS: usize = 9;

/// Renders all findings of a file; the result is empty if there are none.
#[must_use]
pub fn render(checked: &Checked, colour: bool) -> String {
    render_fitted(checked, colour, None)
}

/// As [`render`], with messages and excerpts fitted to a terminal of `width` columns.
#[must_use]
pub fn render_fitted(checked: &Checked, colour: bool, width: Option<usize>) -> String {
    let room = width.map_or(usize::MAX, |it| it.saturating_sub(GUTTER_COLUMNS).max(1));
    let styles = if colour {
        ThemeStyles::ansi()
    } else {
        ThemeStyles::none()
    };
    let theme = GraphicalTheme {
        characters: ThemeCharacters::unicode(),
        styles,
    };
    let handler =
        GraphicalReportHandler::new_themed(theme).with_width(width.unwrap_or(WIDTH_COLUMNS));
    let handler = handler.with_context_lines(0).with_links(false);
    let mut text = String::new();
    for diagnostic in &checked.diagnostics {
        let finding = Rendered::new(diagnostic, checked, room);
        // Writing to a string cannot fail, and an excerpt is always readable.
        let _ = handler.render_report(&mut text, &finding);
    }
    if checked.omitted > 0 {
        text.push_str(&format!("... and {} more\n", checked.omitted));
    }
    text
}

/// A finding in the form that the renderer takes.
#[derive(Debug)]
struct Rendered<'a> {
    diagnostic: &'a Diagnostic,
    /// The hint, and a line for each edit.
    help: String,
    excerpt: Excerpt<'a>,
}

impl<'a> Rendered<'a> {
    /// The excerpt has about `room` bytes at most.
    fn new(diagnostic: &'a Diagnostic, checked: &'a Checked, room: usize) -> Self {
        let Checked {
            source, secrets, ..
        } = checked;
        let line = source.line_span(diagnostic.span.start);
        let start = diagnostic.span.start.min(line.end);
        let end = diagnostic
            .span
            .end
            .min(line.end)
            .min(start + MARK_BYTES_MAX.min(room));
        let mark = Span {
            start,
            end: source.boundary(end).max(start),
        };
        let spare = room.saturating_sub(mark.end - start);
        let after = (line.end - mark.end).min(CONTEXT_BYTES);
        let before = (CONTEXT_BYTES * 2).min(start.saturating_sub(line.start));
        let before = before.min(spare - after.min(spare / 3));
        let shown = Span {
            start: source.boundary(start - before),
            end: source.boundary(mark.end + after.min(spare - before)),
        };
        let text = without_controls(&secrets.excerpt(source, shown));
        let fix =
            |it: &crate::TextEdit| format!("fix: {}", secrets.masks.hide(&it.describe(source)));
        let help = diagnostic.hint.iter().cloned();
        Self {
            diagnostic,
            help: Vec::from_iter(help.chain(diagnostic.edits.iter().map(fix))).join("\n"),
            excerpt: Excerpt {
                text,
                source,
                shown,
                mark,
            },
        }
    }
}

impl fmt::Display for Rendered<'_> {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&self.diagnostic.message)
    }
}

impl std::error::Error for Rendered<'_> {}

impl miette::Diagnostic for Rendered<'_> {
    fn code<'a>(&'a self) -> Option<Box<dyn fmt::Display + 'a>> {
        Some(Box::new(self.diagnostic.rule))
    }

    fn severity(&self) -> Option<miette::Severity> {
        Some(match self.diagnostic.severity {
            Severity::Error => miette::Severity::Error,
            Severity::Warning => miette::Severity::Warning,
        })
    }

    fn help<'a>(&'a self) -> Option<Box<dyn fmt::Display + 'a>> {
        (!self.help.is_empty()).then(|| Box::new(&self.help) as _)
    }

    fn source_code(&self) -> Option<&dyn SourceCode> {
        Some(&self.excerpt)
    }

    fn labels(&self) -> Option<Box<dyn Iterator<Item = LabeledSpan> + '_>> {
        let Span { start, end } = self.excerpt.mark;
        Some(Box::new(std::iter::once(LabeledSpan::new(
            None,
            start,
            end - start,
        ))))
    }
}

/// Replaces control characters byte for byte, so that the underline stays in place.
fn without_controls(text: &str) -> String {
    let mut safe = String::with_capacity(text.len());
    for character in text.chars() {
        if character.is_control() && character != '\t' {
            safe.extend(std::iter::repeat_n('?', character.len_utf8()));
        } else {
            safe.push(character);
        }
    }
    safe
}

/// The part of a line around a mark, so that a line of megabytes stays readable.
#[derive(Debug)]
struct Excerpt<'a> {
    text: String,
    source: &'a Source,
    shown: Span,
    mark: Span,
}

impl SourceCode for Excerpt<'_> {
    fn read_span<'a>(
        &'a self,
        _: &SourceSpan,
        _: usize,
        _: usize,
    ) -> Result<Box<dyn SpanContents<'a> + 'a>, MietteError> {
        let position = self.source.position(self.mark.start);
        let line = usize::try_from(position.line)
            .unwrap_or(1)
            .saturating_sub(1);
        let column = usize::try_from(position.column)
            .unwrap_or(1)
            .saturating_sub(1);
        Ok(Box::new(MietteSpanContents::new_named(
            self.source.name_at(self.mark.start).to_owned(),
            self.text.as_bytes(),
            (self.shown.start, self.shown.end - self.shown.start).into(),
            line,
            column,
            1,
        )))
    }
}

#[test]
fn an_excerpt_fits_the_terminal_and_keeps_its_mark() {
    let text = format!(
        "lab: 6\nname: a\nnodes: {{{0} n1: {{ netwroks: [] }}{0}}}",
        " ".repeat(90)
    );
    let checked = crate::check("a", text.as_bytes());
    for width in [40, 80] {
        let shown = render_fitted(&checked, false, Some(width));
        assert!(
            shown.lines().all(|it| it.chars().count() <= width),
            "{shown}"
        );
        assert!(shown.contains("n1: { netwroks: []"), "{shown}");
    }
    assert!(!render_fitted(&checked, false, Some(1)).is_empty());
}
