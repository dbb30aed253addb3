//! Reads a console session or transcript: prompts, tables and lists among other output.

use admin_api::Value;

use super::grid::Grid;
use super::lines::{self, Line};
use super::table::Table;
use super::wrapping;
use crate::kind::Kind;
use crate::limits::Tally;
use crate::notes::Notes;
use crate::record::{Listing, NOT_UNDERSTOOD, Place, Problem, Record};

pub(super) fn listings(
    text: &str,
    first: &Place,
    tally: &mut Tally,
    notes: &mut Notes,
) -> Result<Vec<Listing>, Problem> {
    let lines = lines::of(text);
    let mut found = Vec::<Listing>::new();
    let mut rest = lines.as_slice();
    let place = |line: &Line| first.at_line(line.number).to_string();
    let mut last_unread = None;
    while let Some(line) = rest.first() {
        let mut used = 1;
        if let Some(typed) = command(&line.text) {
            tally.add_object(&first.at_line(line.number))?;
            let origin = Some(typed.to_owned()).filter(|it| !it.is_empty());
            found.push(Listing::new(origin, Vec::new()));
        } else if let Some(table) = table_at(rest, first, tally) {
            let records;
            (records, used) = table?;
            add(&mut found, records, false);
        } else if property(&line.text).is_some() {
            used = block_length(rest);
            let (record, unread) = record(&rest[..used], first);
            unread
                .into_iter()
                .for_each(|it| notes.doubt(NOT_UNDERSTOOD, &place(it)));
            add(&mut found, vec![tally.add(record)?], true);
        } else if !line.text.trim().is_empty() {
            let silent = found.last_mut().filter(|it| it.records.is_empty());
            silent.into_iter().for_each(|it| it.has_failed = true);
            // Only the first line of an unread block gets a note.
            let is_row = lines::is_like_row(&line.text);
            match last_unread.replace((line.number, is_row)) {
                Some(last) if last == (line.number - 1, is_row) => {}
                _ if is_row => notes.doubt(NOT_UNDERSTOOD, &place(line)),
                _ => notes.omit("text that is no table or list is not read", &place(line)),
            }
        }
        rest = &rest[used..];
    }
    wrapping::resolve(&mut found);
    Ok(found)
}

/// Reads the table that begins at the first line, if there is one. Returns its rows, and its length
/// in lines.
fn table_at(
    lines: &[Line],
    first: &Place,
    tally: &mut Tally,
) -> Option<Result<(Vec<Record>, usize), Problem>> {
    let grid = Grid::at(lines).map(|grid| grid.read(lines, first, tally));
    grid.or_else(|| Some(Table::at(lines)?.read(lines, first, tally)))
}

/// Returns the typed command, if the line is a prompt or a command.
pub(super) fn command(line: &str) -> Option<&str> {
    let line = line.trim();
    let remote = line.strip_prefix('[').and_then(|it| it.split_once("]: "));
    let line = remote.map_or(line, |(_, rest)| rest);
    let is_drive = line.get(1..3) == Some(":\\");
    // sqlcmd numbers its prompts.
    let is_numbered = line
        .split_once("> ")
        .is_some_and(|(number, _)| number.parse::<u16>().is_ok());
    let is_prompt =
        is_drive || is_numbered || ["PS ", "PS>", ">"].iter().any(|it| line.starts_with(it));
    let is_command = line
        .get(..4)
        .is_some_and(|it| it.eq_ignore_ascii_case("get-"));
    // An error message also begins with the name of a command, but with a colon after it.
    let is_error = line
        .split_once(": ")
        .is_some_and(|(command, _)| !command.trim().contains(' '));
    match line.split_once('>') {
        Some((_, typed)) if is_prompt => Some(typed.trim_start_matches('>').trim()),
        _ => (is_command && !is_error).then_some(line),
    }
}

fn block_length(lines: &[Line]) -> usize {
    let goes_on = |it: &&Line| !it.text.trim().is_empty() && command(&it.text).is_none();
    lines.iter().take_while(goes_on).count()
}

/// Parses a line `Name : value`, as `Format-List` writes it.
pub(super) fn property(line: &str) -> Option<(&str, &str)> {
    let (name, value) = line.split_once(" :")?;
    let name = name.trim();
    let is_word = name.chars().all(|c| c.is_ascii_alphanumeric() || c == '_');
    (is_word && name.starts_with(char::is_alphabetic)).then(|| (name, value.trim()))
}

/// Parses one object of `Format-List`. Also returns the first line that belongs to no property.
fn record<'a>(block: &'a [Line], first: &Place) -> (Record, Option<&'a Line>) {
    let mut unread = None;
    let indent = |it: &Line| it.text.len() - it.text.trim_start().len();
    let width = block
        .iter()
        .map(|it| it.text.trim_end().chars().count())
        .max();
    let mut fields = Vec::<(String, String)>::new();
    let mut was_full = false;
    for line in block {
        let is_wrapped = indent(line) > indent(&block[0]) + 2;
        match (property(&line.text), fields.last_mut()) {
            (_, Some((_, value))) if is_wrapped => {
                wrapping::join(value, line.text.trim(), was_full)
            }
            (Some((name, value)), _) => fields.push((name.to_owned(), value.to_owned())),
            (None, _) => unread = unread.or(Some(line)),
        }
        was_full = Some(line.text.chars().count()) == width && !line.text.ends_with(' ');
    }
    let record = Record {
        place: first.at_line(block[0].number),
        fields: fields
            .into_iter()
            .map(|(name, it)| (name, value(it)))
            .collect(),
    };
    (record, unread)
}

/// Parses a value: a text, or a list such as `{a, b}`.
pub(super) fn value(text: String) -> Value {
    let Some(inner) = text.strip_prefix('{') else {
        return Value::Text(text);
    };
    // A list without its closing brace was truncated.
    let inner = inner
        .strip_suffix('}')
        .map_or_else(|| format!("{inner}..."), str::to_owned);
    let items = inner.split(", ").map(str::trim);
    Value::Texts(
        items
            .filter(|it| !it.is_empty())
            .map(str::to_owned)
            .collect(),
    )
}

/// Adds records to the last listing (the output of one command) if that is still empty, or else to
/// a new listing. With `may_continue`, the records may also extend the last listing if its objects
/// have the same properties.
fn add(found: &mut Vec<Listing>, records: Vec<Record>, may_continue: bool) {
    let covers = |one: &Record, other: &Record| other.fields.iter().all(|(name, _)| one.has(name));
    let takes = |it: &&mut Listing| match (it.records.last(), records.first()) {
        (None, _) => true,
        (Some(last), Some(next)) if may_continue => {
            let fits = [covers(last, next), covers(next, last)];
            // The objects of one command have the same properties, unless a line was lost in
            // copying.
            let is_one_command = it.origin.as_deref().and_then(Kind::named).is_some();
            let differs_little = last.fields.len().abs_diff(next.fields.len()) == 1;
            fits == [true; 2] || (is_one_command && differs_little && fits.contains(&true))
        }
        _ => false,
    };
    match found.last_mut().filter(takes) {
        Some(listing) => {
            listing.has_failed = records.is_empty();
            listing.records.extend(records);
        }
        None => found.push(Listing::new(None, records)),
    }
}
