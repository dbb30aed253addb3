//! Corrects steps in braces that go on in the next line, which is not valid YAML.

use super::text::written;
use crate::diagnostic::TextEdit;
use crate::edit::text::end;
use crate::source::{Source, Span};
use crate::yaml;

/// Returns the edits that write each such step without its braces.
pub(crate) fn opened(source: &Source) -> Vec<TextEdit> {
    let mut start = 0;
    let mut edits = Vec::new();
    let mut above = None;
    for line in source.text().split_inclusive('\n') {
        let words = line.trim_start();
        let indent = line.len() - words.len();
        if !words.is_empty() && !words.starts_with('#') {
            if let Some((at, rest, _)) = above.filter(|&(_, _, above)| above == indent) {
                edits.extend(without_braces(at, rest, indent));
            }
            let item = words.strip_prefix("- ").filter(|it| it.starts_with('{'));
            above = item.map(|rest| (start + indent + 2, rest, indent + 2));
        }
        start += line.len();
    }
    edits
}

/// `rest` is a line from its opening brace on, which is at `start` in the file.
fn without_braces(start: usize, rest: &str, indent: usize) -> Option<TextEdit> {
    let step = yaml::parse(&Source::new("", rest)).ok()?;
    let newline = if rest.ends_with("\r\n") { "\r\n" } else { "\n" };
    let entries = Vec::from_iter(step.entries().iter().map(written));
    Some(TextEdit {
        span: Span {
            start,
            end: start + end(rest, &step)?,
        },
        text: entries.join(&format!("{newline}{}", " ".repeat(indent))),
    })
}
