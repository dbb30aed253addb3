//! Splits text into lines, and removes the markup that terminals, mail, tickets, wikis and chats
//! add.

use super::table::is_rule;
use super::text::property;
use crate::columns::reports_fault;

/// A line of the input, without colour codes.
pub(super) struct Line {
    pub(super) number: usize,
    pub(super) text: String,
    /// Whether the input ends inside it, without a line break.
    pub(super) is_unfinished: bool,
}

/// Returns the lines that may hold data.
pub(super) fn of(text: &str) -> Vec<Line> {
    let line = |(at, text): (usize, &str)| Line {
        number: at + 1,
        text: with_plain_spaces(&without_escapes(text)),
        is_unfinished: false,
    };
    let mut lines: Vec<Line> = text.lines().enumerate().map(line).collect();
    if let Some(last) = lines.last_mut() {
        last.is_unfinished = !text.ends_with(['\n', '\r']);
    }
    unquote(&mut lines);
    lines.retain(|it| !is_noise(it.text.trim()));
    // Mail and forums may put an empty line after every line; remove those.
    let is_empty = |it: &Line| it.text.trim().is_empty();
    let is_spaced = |it: &[Line]| is_empty(&it[0]) && is_rule(&it[1].text) && is_empty(&it[2]);
    if lines.windows(3).any(is_spaced) && lines.windows(2).all(|it| it.iter().any(is_empty)) {
        let mut follows_text = false;
        lines.retain(|it| !std::mem::replace(&mut follows_text, !is_empty(it)));
    }
    for at in 0..lines.len() {
        let above = at.checked_sub(1).map_or("", |at| lines[at].text.trim());
        if is_separator(lines[at].text.trim(), above) {
            lines[at].text.clear();
        }
    }
    lines
}

/// Removes the `>` marks of quoted mail. A run of marked lines without any table or list in it is
/// taken for shell prompts, and stays unchanged.
fn unquote(lines: &mut [Line]) {
    fn unquoted(line: &str) -> &str {
        let mut rest = line;
        while let Some(inner) = rest.trim_start().strip_prefix('>') {
            rest = inner.strip_prefix(' ').unwrap_or(inner);
        }
        rest
    }
    let is_quoted = |line: &Line| line.text.trim_start().starts_with('>');
    let has_data = |line: &Line| {
        let text = unquoted(&line.text);
        text.contains("--")
            || property(text).is_some()
            || (is_like_row(text) && !text.ends_with('}'))
    };
    for run in lines.chunk_by_mut(|one, next| is_quoted(one) == is_quoted(next)) {
        if is_quoted(&run[0]) && run.iter().any(has_data) {
            run.iter_mut()
                .for_each(|line| line.text = unquoted(&line.text).to_owned());
        }
    }
}

/// Returns whether a line is a comment, or a message that may stand between the rows of a table.
fn is_noise(line: &str) -> bool {
    let starts = [
        "# ", "## ", "### ", "WARNING:", "VERBOSE:", "DEBUG:", "-- More", "*****",
    ];
    starts.iter().any(|it| line.starts_with(it))
}

/// Returns whether a line is the count of rows that the tools of SQL Server print.
pub(super) fn counts_rows(line: &str) -> bool {
    line.starts_with('(') && line.trim_end().ends_with(" affected)")
}

/// Returns whether a line only marks the beginning or the end of a block. Dashes below a single
/// word are no separator: they underline the head of a table with one column.
fn is_separator(line: &str, above: &str) -> bool {
    let fences = [
        "```",
        "~~~",
        "{code",
        "{noformat",
        "<pre",
        "</pre",
        "<code",
        "</code",
        "[code",
        "[/code",
    ];
    let is_fence = fences.iter().any(|it| line.starts_with(it)) && !line.contains(' ');
    let is_head = !above.is_empty() && !above.contains(char::is_whitespace);
    let is_made_of = |mark: char| line.len() > 2 && line.chars().all(|c| c == mark);
    is_fence
        || counts_rows(line)
        || ['=', '_', '*'].into_iter().any(is_made_of)
        || (is_made_of('-') && !is_head)
}

/// Returns whether a line looks like a table row and not like a sentence or an error message: it
/// has columns, or contains a failure state.
pub(super) fn is_like_row(line: &str) -> bool {
    let line = line.trim();
    let is_framed = line.starts_with('|') && line.ends_with('|') && line.len() > 1;
    let is_error = line.starts_with(['+', '|']) || line.contains(" | ");
    let has_gap = line
        .match_indices("  ")
        .any(|(at, _)| !line[..at].trim_end().ends_with(['.', ':']));
    let has_columns = has_gap
        || (is_rule(line) && line.contains(' '))
        || line.contains('\t')
        || line.ends_with('}');
    let mut words = line
        .split(|c: char| !c.is_alphanumeric() && c != '_')
        .filter(|it| !it.is_empty());
    is_framed || (has_columns && !is_error) || words.by_ref().skip(1).any(reports_fault)
}

/// Replaces the no-break spaces with which web pages and mail keep a layout. One inside a name
/// stays, unless the line has no other spaces.
fn with_plain_spaces(line: &str) -> String {
    let has_spaces = line.contains(' ');
    let is_in_name = |at: usize| {
        let after = &line[at + '\u{a0}'.len_utf8()..];
        has_spaces
            && line[..at].ends_with(char::is_alphanumeric)
            && after.starts_with(char::is_alphanumeric)
    };
    let plain = |(at, letter)| {
        if letter == '\u{a0}' && !is_in_name(at) {
            ' '
        } else {
            letter
        }
    };
    line.char_indices().map(plain).collect()
}

/// Drops the control sequences of a terminal (ECMA-48, CSI).
fn without_escapes(line: &str) -> String {
    let mut parts = line.split("\u{1b}[");
    let first = parts.next();
    let after_final_byte =
        |part| str::split_once(part, |c| ('@'..='~').contains(&c)).map(|(_, rest)| rest);
    first
        .into_iter()
        .chain(parts.filter_map(after_final_byte))
        .collect()
}
