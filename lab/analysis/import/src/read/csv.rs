//! Reads files of `Export-Csv`, also after a spreadsheet has saved them.

use admin_api::Value;
use tables::Header;

use super::lines::{counts_rows, is_like_row};
use super::text::{command, property};
use crate::kind::are_known_columns;
use crate::limits::Tally;
use crate::record::{Listing, Place, Problem, Record};

/// Returns the header, if the text is a CSV file and not a table among other text.
pub(super) fn header(text: &str) -> Option<Header<'_>> {
    let mut lines = Header::candidates(text)
        .filter(|line| !is_mark(line.text))
        .peekable();
    let is_marked = is_mark(text.trim_start());
    let Some(first) = lines.peek().cloned() else {
        return is_marked.then(|| Header::of(text.lines().count(), ""));
    };
    let is_word = |name: &String| name.chars().all(|c| c.is_ascii_alphanumeric() || c == '_');
    // Sentences, Markdown and copied grids have spaces and bars.
    let is_plain = first.names.len() > 1
        && first.names.iter().all(is_word)
        && first.separator != b'|'
        && first
            .text
            .split(char::from(first.separator))
            .all(|name| !name.trim().contains(' '));
    let below_title = lines.find(|line| is_known(&line.names) || !is_title(line.text));
    let known = below_title.filter(|header| is_known(&header.names) && is_only_table(header, text));
    known.or((is_marked || is_plain).then_some(first))
}

fn is_known(names: &[String]) -> bool {
    names.len() > 1 && are_known_columns(names)
}

/// Returns whether a line is one that PowerShell or Excel puts above the header.
fn is_mark(line: &str) -> bool {
    type_in(line).is_some() || line.starts_with("sep=")
}

fn type_in(line: &str) -> Option<String> {
    let name = line.trim_start_matches('"').strip_prefix("#TYPE")?;
    Some(name.trim_end_matches([',', ';', '"']).trim().to_owned())
}

/// Returns whether a line has no data, so that nothing is lost if it is skipped.
fn is_title(line: &str) -> bool {
    command(line).is_none()
        && property(line).is_none()
        && !is_like_row(line)
        && !line.contains("--")
}

/// Returns whether nothing but its own rows follow a header.
fn is_only_table(header: &Header<'_>, text: &str) -> bool {
    let is_own = |cells: Vec<String>| {
        let names = tables::names(&cells);
        cells.len() > 1 && (names == header.names || !is_known(&names))
    };
    !header.text.trim_start().starts_with(['|', '>'])
        && header.rows(text).all(|(_, cells)| is_own(cells))
}

/// Parses CSV into listings. In concatenated files, each `#TYPE` line begins a new listing.
pub(super) fn listings(
    text: &str,
    header: &Header<'_>,
    first: &Place,
    tally: &mut Tally,
) -> Result<Vec<Listing>, Problem> {
    let is_unclosed = |it: &str| it.matches('"').count() % 2 == 1;
    let last = text.trim_end().lines().enumerate().last();
    if let Some((before, _)) =
        last.filter(|(_, line)| line.starts_with('"') && is_unclosed(line) && is_unclosed(text))
    {
        return Err(first.at_line(before + 1).problem(
            "the file ends inside a quoted value, so it was cut off",
            "export or copy it again",
        ));
    }
    let origins = text.lines().take(header.line).filter_map(type_in);
    let mut found = Vec::from_iter(origins.map(|origin| Listing::new(Some(origin), Vec::new())));
    let mut listing = found.pop().unwrap_or_default();
    let mut names = header.names.clone();
    for (line, cells) in header.rows(text) {
        // sqlcmd writes a row of dashes below the names, and counts the rows at the end.
        let is_rule = cells.iter().all(|cell| cell.chars().all(|c| c == '-'));
        if cells[0].starts_with("sep=") || is_rule || counts_rows(&cells[0]) {
            continue;
        }
        if let origin @ Some(_) = type_in(&cells[0]) {
            found.push(std::mem::replace(
                &mut listing,
                Listing::new(origin, Vec::new()),
            ));
            names.clear();
        } else if names.is_empty() {
            names = tables::names(&cells);
        } else if tables::names(&cells) != names {
            let record = record(&names, cells, first.at_line(line))?;
            listing.records.push(tally.add(record)?);
        }
    }
    if found.is_empty() && listing.origin.is_none() && listing.records.is_empty() {
        return Err(first.problem(
            "this file has one row, which is taken for the names of its columns",
            "save it with the names of the columns in its first row",
        ));
    }
    found.push(listing);
    Ok(found)
}

fn record(names: &[String], cells: Vec<String>, place: Place) -> Result<Record, Problem> {
    if cells.iter().skip(names.len()).any(|cell| !cell.is_empty()) {
        let message = format!(
            "this row has {} values for {} columns",
            cells.len(),
            names.len()
        );
        return Err(place.problem(message, "give each command a file of its own"));
    }
    let values = cells.into_iter().map(Value::Text);
    let fields = names.iter().cloned().zip(values).collect();
    Ok(Record { place, fields })
}
