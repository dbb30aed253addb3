//! Errors and warnings about a lab file, and the sink that collects them.

use crate::rule::Rule;
use crate::source::Span;

/// The most findings that are stored; further ones are only counted.
pub const DIAGNOSTICS_MAX: usize = 200;

/// Longest message and longest hint in characters.
const TEXT_CHARACTERS_MAX: usize = 400;

/// The severity of a finding.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Severity {
    /// The file is invalid; exit code 64.
    Error,
    /// The file can be run, but probably does not test what its author intended.
    Warning,
}

/// One finding.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Diagnostic {
    /// Error or warning.
    pub severity: Severity,
    /// The rule that was broken; its name is stable.
    pub rule: Rule,
    /// The place in the file.
    pub span: Span,
    /// The description of the problem.
    pub message: String,
    /// Advice on how to fix it.
    pub hint: Option<String>,
    /// The edits that correct it, all or none; empty unless there is only one way.
    pub edits: Vec<TextEdit>,
}

/// A replacement in the text of a file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TextEdit {
    /// What is replaced; empty for an insertion.
    pub span: Span,
    /// The new text.
    pub text: String,
}

impl Diagnostic {
    /// Creates an error.
    #[must_use]
    pub fn error(rule: Rule, span: Span, message: impl Into<String>) -> Self {
        Self {
            severity: Severity::Error,
            rule,
            span,
            message: printable(&message.into()),
            hint: None,
            edits: Vec::new(),
        }
    }

    /// Creates a warning.
    #[must_use]
    pub fn warning(rule: Rule, span: Span, message: impl Into<String>) -> Self {
        Self {
            severity: Severity::Warning,
            ..Self::error(rule, span, message)
        }
    }

    /// Adds a hint.
    #[must_use]
    pub fn hint(self, hint: impl Into<String>) -> Self {
        Self {
            hint: Some(printable(&hint.into())),
            ..self
        }
    }

    /// Adds the hint, if there is one.
    #[must_use]
    pub fn maybe_hint(self, hint: Option<String>) -> Self {
        Self {
            hint: hint.map(|hint| printable(&hint)).or(self.hint),
            ..self
        }
    }
}

/// Truncates a text and replaces its control characters, so that text quoted from the file is safe
/// to print on a terminal.
pub(crate) fn printable(text: &str) -> String {
    let safe = |c: char| if c.is_control() { '\u{fffd}' } else { c };
    let mut shown: String = text.chars().take(TEXT_CHARACTERS_MAX).map(safe).collect();
    if text.chars().nth(TEXT_CHARACTERS_MAX).is_some() {
        shown.push_str("...");
    }
    shown
}

/// Collects findings; the same one twice (from the members of a range, say) counts once.
#[derive(Debug, Default)]
pub(crate) struct Sink {
    found: Vec<Diagnostic>,
    omitted: usize,
    reports: usize,
}

impl Sink {
    /// Records a finding unless it is a duplicate.
    pub(crate) fn report(&mut self, diagnostic: Diagnostic) {
        self.reports += 1;
        let known =
            |seen: &Diagnostic| seen.rule == diagnostic.rule && seen.span == diagnostic.span;
        if self.found.iter().any(known) {
            return;
        }
        if self.has_room() {
            return self.found.push(diagnostic);
        }
        self.omitted += 1;
        // The first error must be stored even if warnings have filled the list.
        if diagnostic.severity == Severity::Error && !self.has_errors() {
            self.found.pop();
            self.found.push(diagnostic);
        }
    }

    /// Records a finding about a value that other rules have already checked. If the finding is an
    /// error, it replaces the findings of those rules on the same span. The finding is dropped if
    /// it is a warning and the span already has an error, or if the span lies within a
    /// `Rule::Generation` error (a feature that the lab's Windows Server release lacks).
    pub(crate) fn refine(&mut self, finding: Diagnostic) {
        let span = finding.span;
        let is_error = finding.severity == Severity::Error;
        let covers = |it: &Diagnostic| match it.rule {
            Rule::Generation => it.span.start <= span.start && span.end <= it.span.end,
            _ => it.span == span && !is_error,
        };
        let mut errors = self
            .found
            .iter()
            .filter(|it| it.severity == Severity::Error);
        if !errors.any(covers) {
            self.found.retain(|it| !is_error || it.span != span);
            self.report(finding);
        }
    }

    /// Returns whether there is room to store another finding; if not, a hint is not worth
    /// computing.
    pub(crate) fn has_room(&self) -> bool {
        self.found.len() < DIAGNOSTICS_MAX
    }

    /// Records an error without a hint.
    pub(crate) fn error(&mut self, rule: Rule, span: Span, message: impl Into<String>) {
        self.report(Diagnostic::error(rule, span, message));
    }

    /// Counts another occurrence of a problem that was already reported.
    pub(crate) fn note_repetition(&mut self) {
        self.reports += 1;
    }

    /// Returns the number of reports, duplicates included.
    pub(crate) fn reports(&self) -> usize {
        self.reports
    }

    /// Returns whether an error was reported.
    pub(crate) fn has_errors(&self) -> bool {
        self.found
            .iter()
            .any(|diagnostic| diagnostic.severity == Severity::Error)
    }

    /// Returns the findings in file order, and the number that were omitted.
    pub(crate) fn finish(mut self) -> (Vec<Diagnostic>, usize) {
        self.found
            .sort_by_key(|diagnostic| (diagnostic.span.start, diagnostic.severity));
        (self.found, self.omitted)
    }
}
