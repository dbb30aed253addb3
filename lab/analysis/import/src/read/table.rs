//! Reads tables as `Format-Table` prints them.

use unicode_width::UnicodeWidthChar;

use super::lines::Line;
use super::text::{command, value};
use super::wrapping::join;
use crate::kind::is_state;
use crate::limits::Tally;
use crate::record::{Place, Problem, Record};

/// Columns that no row leaves empty, unless it continues the row above.
const ALWAYS_FILLED: [&str; 4] = ["State", "ResourceType", "OwnerNodes", "Type"];
/// The maximum number of lines that column names are wrapped into.
const HEAD_LINES_MAX: usize = 16;

/// Returns whether a line is the row of dashes below the column names.
pub(super) fn is_rule(line: &str) -> bool {
    line.contains("--") && line.chars().all(|c| c == '-' || c.is_whitespace())
}

/// The head of a table.
pub(super) struct Table {
    names: Vec<String>,
    /// The screen column at which the dashes of each table column begin.
    starts: Vec<usize>,
    /// The number of lines of the head, including the dashes.
    height: usize,
}

impl Table {
    /// Returns the head of the table that begins at the first line, if there is one.
    pub(super) fn at(lines: &[Line]) -> Option<Self> {
        let above = lines.iter().take(HEAD_LINES_MAX + 1);
        let mut above = above.take_while(|it| it.text.contains(|c: char| !c.is_whitespace()));
        let height = above.position(|it| is_rule(&it.text))? + 1;
        let [first, rest @ .., rule] = &lines[..height] else {
            return None;
        };
        let dashes: Vec<char> = rule.text.chars().collect();
        let begins = |at: &usize| dashes[*at] == '-' && (*at == 0 || dashes[at - 1] != '-');
        let starts: Vec<usize> = (0..dashes.len()).filter(begins).collect();
        let mut names = cells(&starts, &first.text, true)?;
        // Each run of dashes is as long as the first line of its column's name. That distinguishes
        // column names that are wrapped over several lines from other text above the names.
        let fits_rule = |cells: &[String]| {
            let lengths = cells.iter().map(|it| it.chars().count());
            lengths.eq(rule.text.split_whitespace().map(str::len))
        };
        if !first.text.contains(char::is_alphabetic) || !(rest.is_empty() || fits_rule(&names)) {
            return None;
        }
        for line in rest {
            let parts = cells(&starts, &line.text, true).filter(|it| !fits_rule(it))?;
            names
                .iter_mut()
                .zip(parts)
                .for_each(|(name, it)| *name += &it);
        }
        Some(Self {
            names,
            starts,
            height,
        })
    }

    /// Returns the table's rows, and the number of lines that it takes.
    pub(super) fn read(
        &self,
        lines: &[Line],
        first: &Place,
        tally: &mut Tally,
    ) -> Result<(Vec<Record>, usize), Problem> {
        let mut rows = Vec::<(Place, Vec<String>)>::new();
        let length = self.length(lines);
        let mut printed = Vec::new();
        for line in lines[self.height..length]
            .iter()
            .filter(|it| !it.text.trim().is_empty())
        {
            let place = first.at_line(line.number);
            // Even a short line has a cell in each column.
            tally.check_room((printed.len() + 1).saturating_mul(self.names.len()), &place)?;
            let cells = self.cells(&line.text).ok_or_else(|| misfit(&place))?;
            // A row that has lost its end looks like the wrapped rest of the row above.
            if line.is_unfinished && self.continues(&cells) {
                return Err(place.problem(
                    "the file ends inside this row, so it may be cut off",
                    "export or copy it again; if it is complete, add a line break at its end",
                ));
            }
            printed.push((cells, place));
        }
        let last = printed.iter().filter_map(|(cells, _)| cells.last());
        let widths = self.widths(last.map(|it| it.chars().count()).max().unwrap_or(0));
        let mut above = Vec::new();
        for (cells, place) in printed {
            match rows.last_mut().filter(|_| self.continues(&cells)) {
                Some((_, row)) => extend(row, &widths, &above, &cells),
                None => rows.push((place, cells.clone())),
            }
            above = cells;
        }
        let record = |(place, cells): (Place, Vec<String>)| Record {
            place,
            fields: self
                .names
                .iter()
                .cloned()
                .zip(cells.into_iter().map(value))
                .collect(),
        };
        let records = rows.into_iter().map(|row| tally.add(record(row)));
        Ok((records.collect::<Result<_, _>>()?, length))
    }

    /// Returns the number of lines of the table. An empty line ends it, unless another row follows.
    fn length(&self, lines: &[Line]) -> usize {
        let mut length = self.height;
        let mut has_gap = false;
        for (at, line) in lines.iter().enumerate().skip(self.height) {
            let is_other = command(&line.text).is_some() || Self::at(&lines[at..]).is_some();
            match line.text.trim() {
                "" => has_gap = true,
                _ if is_other || (has_gap && !self.has_state(&line.text)) => break,
                _ => (length, has_gap) = (at + 1, false),
            }
        }
        length
    }

    fn has_state(&self, line: &str) -> bool {
        let cells = self.cells(line).unwrap_or_default();
        self.names
            .iter()
            .zip(cells)
            .any(|(name, it)| name.eq_ignore_ascii_case("State") && is_state(&it))
    }

    /// Splits a row into cells. Consoles give wide characters two columns, but some hosts pad by
    /// the number of characters, so both are tried.
    fn cells(&self, line: &str) -> Option<Vec<String>> {
        let is_sound = |cells: &Vec<String>| !self.continues(cells);
        let by_width = cells(&self.starts, line, true);
        let by_count = || cells(&self.starts, line, false).filter(is_sound);
        by_width
            .clone()
            .filter(is_sound)
            .or_else(by_count)
            .or(by_width)
    }

    fn continues(&self, cells: &[String]) -> bool {
        let mut columns = self.names.iter().zip(cells);
        let is_gap = |(name, it): (&String, &String)| {
            it.is_empty() && ALWAYS_FILLED.iter().any(|it| it.eq_ignore_ascii_case(name))
        };
        cells.first().is_some_and(String::is_empty) || columns.any(is_gap)
    }

    /// Returns the widths of the columns. The last one is as wide as its longest cell.
    fn widths(&self, longest_last: usize) -> Vec<usize> {
        let inner = self.starts.windows(2).map(|it| it[1] - it[0] - 1);
        inner.chain([longest_last]).collect()
    }
}

fn extend(row: &mut [String], widths: &[usize], above: &[String], cells: &[String]) {
    for (((value, width), above), rest) in row.iter_mut().zip(widths).zip(above).zip(cells) {
        join(value, rest, above.chars().count() >= *width);
    }
}

pub(super) fn misfit(place: &Place) -> Problem {
    place.problem(
        "this line does not fit the columns above it",
        "paste the text with all its spaces, or save it with `| Out-File cluster.txt`",
    )
}

/// Splits a line at the column starts. Numbers are right-aligned, and so may begin before their
/// column's dashes.
fn cells(rule_starts: &[usize], line: &str, by_width: bool) -> Option<Vec<String>> {
    let width = |c: char| c.width().filter(|_| by_width).unwrap_or(1);
    let spread = |(at, c): (usize, char)| std::iter::repeat_n((at, c), width(c));
    let screen: Vec<(usize, char)> = line.trim_end().char_indices().flat_map(spread).collect();
    let is_blank = |(_, c): &(usize, char)| *c == ' ';
    let mut starts = vec![0];
    for start in rule_starts.iter().skip(1) {
        let offset = match screen.get(*start) {
            None => line.len(),
            Some((offset, ' ')) if is_blank(&screen[start - 1]) => *offset,
            Some(_) => {
                let (offset, _) = screen[screen[..*start].iter().rposition(is_blank)? + 1];
                offset
            }
        };
        if starts
            .last()
            .is_some_and(|before| offset <= *before && *before < line.len())
        {
            return None;
        }
        starts.push(offset);
    }
    let ends = starts.iter().skip(1).copied().chain([line.len()]);
    Some(
        starts
            .iter()
            .zip(ends)
            .map(|(start, end)| line[*start..end].trim().to_owned())
            .collect(),
    )
}
