//! Reads tables whose cells are separated by a character: a grid that was copied from SQL Server
//! Management Studio or a spreadsheet, a table of Markdown or Jira, and CSV among other text.

use super::lines::Line;
use super::table::misfit;
use super::text::{command, value};
use crate::kind::are_known_columns;
use crate::limits::Tally;
use crate::record::{Place, Problem, Record};

/// The column names and the separator of a table.
pub(super) struct Grid {
    names: Vec<String>,
    separator: char,
}

impl Grid {
    /// Returns the table that begins with the first line, if one does.
    pub(super) fn at(lines: &[Line]) -> Option<Self> {
        let [head, next, ..] = lines else {
            return None;
        };
        let text = head.text.trim().replace("||", "|");
        let is_marked = is_rule(&next.text) || text.starts_with(['|', '"']);
        let separates = |c: &char| text.contains(*c) && next.text.contains([*c, '+']);
        let separator = ['\t', '|', ',', ';'].into_iter().find(separates)?;
        let names = cells(&text, separator);
        let is_name = |name: &String| {
            name.starts_with(char::is_alphabetic)
                && name
                    .chars()
                    .all(|c| c.is_alphanumeric() || " _()%".contains(c))
        };
        let is_head = names.len() > 1 && names.iter().all(is_name);
        let names = tables::names(&names);
        let is_table = is_marked || separator == '\t' || are_known_columns(&names);
        (is_head && is_table).then_some(Self { names, separator })
    }

    /// Returns the table's rows, and the number of lines that it takes.
    pub(super) fn read(
        &self,
        lines: &[Line],
        first: &Place,
        tally: &mut Tally,
    ) -> Result<(Vec<Record>, usize), Problem> {
        let is_row = |line: &&Line| {
            is_rule(&line.text)
                || (line.text.contains(self.separator) && command(&line.text).is_none())
        };
        let rows = Vec::from_iter(lines[1..].iter().take_while(is_row));
        let record = |line: &&Line| {
            let place = first.at_line(line.number);
            let mut cells = cells(&line.text, self.separator);
            // Editors remove the tabs before empty cells at the end.
            if self.separator == '\t' && cells.len() < self.names.len() {
                cells.resize(self.names.len(), String::new());
            }
            if cells.len() != self.names.len() {
                return Err(misfit(&place));
            }
            let fields = self.names.iter().cloned().zip(cells.into_iter().map(value));
            tally.add(Record {
                place,
                fields: fields.collect(),
            })
        };
        let records = rows.iter().filter(|line| !is_rule(&line.text)).map(record);
        Ok((records.collect::<Result<_, _>>()?, rows.len() + 1))
    }
}

fn is_rule(line: &str) -> bool {
    line.contains("--") && line.chars().all(|c| "-:|+,; \t".contains(c))
}

fn cells(line: &str, separator: char) -> Vec<String> {
    let line = line.trim_matches(' ');
    if matches!(separator, ',' | ';') {
        return tables::cells(line, separator as u8);
    }
    let inner = line
        .strip_prefix('|')
        .map_or(line, |rest| rest.strip_suffix('|').unwrap_or(rest));
    inner
        .split(separator)
        .map(|cell| cell.trim().replace("\\_", "_"))
        .collect()
}
