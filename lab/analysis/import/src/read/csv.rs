//! Reads files of `Export-Csv`, also after a spreadsheet has saved them.

use admin_api::Value;

use crate::record::{Lines, Listing, Place, Problem, Record, USE_COLLECTOR};

const DELIMITERS: [u8; 3] = [b',', b';', b'\t'];

pub(super) fn is_csv(text: &str) -> bool {
    let head = text.lines().next().unwrap_or_default();
    let is_name = |it: &str| {
        it.trim()
            .trim_matches('"')
            .chars()
            .all(|c| c.is_ascii_alphanumeric() || c == '_')
    };
    let names: Vec<&str> = head.split(DELIMITERS.map(char::from)).collect();
    let is_marked = head.starts_with("#TYPE") || head.starts_with("sep=");
    is_marked || (names.len() > 1 && names.into_iter().all(is_name))
}

/// Parses CSV into listings. In concatenated files, each `#TYPE` line begins a new listing.
pub(super) fn listings(text: &str, first: &Place) -> Result<Vec<Listing>, Problem> {
    let (mut lines, mut found) = (Lines::new(text, first), Vec::<Listing>::new());
    let (mut names, mut reader) = (Vec::<String>::new(), reader(text));
    for row in reader.records() {
        let row = row.map_err(|why| first.problem(why.to_string(), USE_COLLECTOR))?;
        let offset = row
            .position()
            .and_then(|it| usize::try_from(it.byte()).ok());
        let (place, head) = (
            lines.place(offset.unwrap_or(0)),
            row.get(0).unwrap_or_default(),
        );
        // sqlcmd writes a row of dashes below the names, and counts the rows at the end.
        let is_rule = row.iter().all(|cell| cell.trim().chars().all(|c| c == '-'));
        if head.starts_with("sep=") || is_rule || super::lines::counts_rows(head) {
            continue;
        }
        if found.is_empty() || head.starts_with("#TYPE") {
            let origin = head.strip_prefix("#TYPE").map(|it| it.trim().to_owned());
            found.push(Listing::new(origin, Vec::new()));
            names.clear();
        }
        match found.last_mut() {
            _ if head.starts_with("#TYPE") => {}
            _ if names.is_empty() => names = row.iter().map(|it| it.trim().to_owned()).collect(),
            Some(listing) if row.iter().map(str::trim).ne(&names) => {
                listing.records.push(record(&names, &row, place)?)
            }
            _ => {}
        }
    }
    match found.as_slice() {
        [only] if only.origin.is_none() && only.records.is_empty() => Err(first.problem(
            "this file has one row, which is taken for the names of its columns",
            "save it with the names of the columns in its first row",
        )),
        _ => Ok(found),
    }
}

fn reader(text: &str) -> csv::Reader<&[u8]> {
    let head = text
        .lines()
        .find(|it| !it.trim().is_empty() && !it.starts_with("#TYPE"));
    let delimiter = head.and_then(|it| it.bytes().find(|it| DELIMITERS.contains(it)));
    csv::ReaderBuilder::new()
        .has_headers(false)
        .flexible(true)
        .delimiter(delimiter.unwrap_or(b','))
        .from_reader(text.as_bytes())
}

fn record(names: &[String], row: &csv::StringRecord, place: Place) -> Result<Record, Problem> {
    if row.len() > names.len() {
        let message = format!(
            "this row has {} values for {} columns",
            row.len(),
            names.len()
        );
        return Err(place.problem(message, "give each command a file of its own"));
    }
    let values = row.iter().map(|it| Value::Text(it.trim().to_owned()));
    let fields = names.iter().cloned().zip(values).collect();
    Ok(Record { place, fields })
}
