//! The versions of lab files.

use crate::diagnostic::{Diagnostic, Sink};
use crate::rule::Rule;
use crate::source::Span;

/// The version of lab files. No later one will select a rule.
pub const SCHEMA_VERSION: u32 = 6;

/// Reports the `lab:` of a file if this program does not read that version.
pub(crate) fn check_version(version: Option<u32>, span: Span, sink: &mut Sink) {
    if !version.is_some_and(|it| (1..=SCHEMA_VERSION).contains(&it)) {
        let message = format!("this program reads schema versions 1 to {SCHEMA_VERSION}");
        let problem = Diagnostic::error(Rule::BadNumber, span, message);
        sink.report(problem.hint(format!("write `lab: {SCHEMA_VERSION}`")));
    }
}
