//! A console session or transcript: prompts, tables and lists among other output.

use admin::Value;

use super::table::{self, Table};
use crate::record::{Listing, Place, Problem, Record};

/// One line without its colours.
pub(super) struct Line {
    pub(super) number: usize,
    pub(super) text: String,
}

pub(super) fn listings(text: &str, first: &Place) -> Result<Vec<Listing>, Problem> {
    let lines = lines(text);
    let (mut found, mut origin, mut rest) = (Vec::<Listing>::new(), None, lines.as_slice());
    while let Some(line) = rest.first() {
        let used = if let Some(typed) = command(&line.text) {
            origin = Some(typed.to_owned()).filter(|it| !it.is_empty());
            1
        } else if let Some(table) = Table::at(rest) {
            let (records, used) = table.read(rest, first)?;
            let origin = origin.take();
            found.push(Listing { origin, records });
            used
        } else if property(&line.text).is_some() {
            let block = &rest[..block_length(rest)];
            add(&mut found, origin.take(), record(block, first));
            block.len()
        } else {
            1
        };
        rest = &rest[used..];
    }
    Ok(found)
}

/// The lines that may hold data.
fn lines(text: &str) -> Vec<Line> {
    let line = |(at, text): (usize, &str)| Line {
        number: at + 1,
        text: without_escapes(text).replace('\u{a0}', " "),
    };
    let mut lines: Vec<Line> = text.lines().enumerate().map(line).collect();
    lines.retain(|it| !is_noise(it.text.trim()));
    // Mail and forums put an empty line after every line.
    let is_empty = |it: &Line| it.text.trim().is_empty();
    let is_spaced =
        |it: &[Line]| is_empty(&it[0]) && table::is_rule(&it[1].text) && is_empty(&it[2]);
    if lines.windows(3).any(is_spaced) && lines.windows(2).all(|it| it.iter().any(is_empty)) {
        let mut follows_text = false;
        lines.retain(|it| !std::mem::replace(&mut follows_text, !is_empty(it)));
    }
    lines
}

fn is_noise(line: &str) -> bool {
    let starts = [
        "# ", "WARNING:", "VERBOSE:", "DEBUG:", "-- More", "```", "*****",
    ];
    starts.iter().any(|it| line.starts_with(it))
}

/// Drops the control sequences of a terminal (ECMA-48, CSI).
fn without_escapes(line: &str) -> String {
    let mut parts = line.split("\u{1b}[");
    let first = parts.next();
    let after_final_byte =
        |part| str::split_once(part, |c| ('@'..='~').contains(&c)).map(|it| it.1);
    first
        .into_iter()
        .chain(parts.filter_map(after_final_byte))
        .collect()
}

/// What was typed, if the line is a prompt or a command.
pub(super) fn command(line: &str) -> Option<&str> {
    let line = line.trim();
    let remote = line.strip_prefix('[').and_then(|it| it.split_once("]: "));
    let line = remote.map_or(line, |(_, rest)| rest);
    let is_drive = line.get(1..3) == Some(":\\");
    let is_prompt = is_drive || ["PS ", "PS>", ">"].iter().any(|it| line.starts_with(it));
    let is_command = line
        .get(..4)
        .is_some_and(|it| it.eq_ignore_ascii_case("get-"));
    match line.split_once('>') {
        Some((_, typed)) if is_prompt => Some(typed.trim_start_matches('>').trim()),
        _ => is_command.then_some(line),
    }
}

fn block_length(lines: &[Line]) -> usize {
    let goes_on = |it: &&Line| !it.text.trim().is_empty() && command(&it.text).is_none();
    lines.iter().take_while(goes_on).count()
}

/// `Name : value`, as `Format-List` writes it.
fn property(line: &str) -> Option<(&str, &str)> {
    let (name, value) = line.split_once(" :")?;
    let name = name.trim();
    let is_word = name.chars().all(|c| c.is_ascii_alphanumeric() || c == '_');
    (is_word && name.starts_with(char::is_alphabetic)).then(|| (name, value.trim()))
}

fn record(block: &[Line], first: &Place) -> Record {
    let indent = |it: &Line| it.text.len() - it.text.trim_start().len();
    let width = block
        .iter()
        .map(|it| it.text.trim_end().chars().count())
        .max();
    let (mut fields, mut was_full) = (Vec::<(String, String)>::new(), false);
    for line in block {
        let is_wrapped = indent(line) > indent(&block[0]) + 2;
        match (property(&line.text), fields.last_mut()) {
            (_, Some((_, value))) if is_wrapped => table::join(value, line.text.trim(), was_full),
            (Some((name, value)), _) => fields.push((name.to_owned(), value.to_owned())),
            (None, _) => {}
        }
        was_full = Some(line.text.chars().count()) == width && !line.text.ends_with(' ');
    }
    Record {
        place: first.at_line(block[0].number),
        fields: fields
            .into_iter()
            .map(|(name, it)| (name, value(it)))
            .collect(),
    }
}

/// A text, or the items of `{a, b}`.
pub(super) fn value(text: String) -> Value {
    let Some(inner) = text.strip_prefix('{') else {
        return Value::Text(text);
    };
    let items = inner
        .strip_suffix('}')
        .unwrap_or(inner)
        .split(", ")
        .map(str::trim);
    Value::Texts(
        items
            .filter(|it| !it.is_empty())
            .map(str::to_owned)
            .collect(),
    )
}

/// Adds an object to the list before it if it is of that kind, or begins a new one.
fn add(found: &mut Vec<Listing>, origin: Option<String>, record: Record) {
    let names = |it: &Record| it.fields.iter().map(|it| it.0.clone()).collect::<Vec<_>>();
    let is_alike = |it: &&mut Listing| it.records.last().map(names) == Some(names(&record));
    match found
        .last_mut()
        .filter(|_| origin.is_none())
        .filter(is_alike)
    {
        Some(listing) => listing.records.push(record),
        None => found.push(Listing {
            origin,
            records: vec![record],
        }),
    }
}
