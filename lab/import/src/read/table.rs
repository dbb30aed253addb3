//! Tables as `Format-Table` prints them.

use unicode_width::UnicodeWidthChar;

use super::text::{Line, command, value};
use crate::kind::is_state;
use crate::record::{Place, Problem, Record};

/// Columns that no row leaves empty, unless it continues the row above.
const ALWAYS_FILLED: [&str; 4] = ["State", "ResourceType", "OwnerNodes", "Type"];

/// The line below the names of columns.
pub(super) fn is_rule(line: &str) -> bool {
    line.contains("--") && line.chars().all(|c| c == '-' || c.is_whitespace())
}

/// Appends the next line of a wrapped value. One that filled its line was broken inside a word.
pub(super) fn join(value: &mut String, rest: &str, was_full: bool) {
    if !was_full && !value.is_empty() && !rest.is_empty() {
        value.push(' ');
    }
    value.push_str(rest);
}

/// The head of a table.
pub(super) struct Table {
    names: Vec<String>,
    /// The screen column at which the rule of each column begins.
    starts: Vec<usize>,
}

impl Table {
    /// The table that begins with the first line, if one does.
    pub(super) fn at(lines: &[Line]) -> Option<Self> {
        let [head, rule, ..] = lines else { return None };
        if !is_rule(&rule.text) || !head.text.contains(char::is_alphabetic) {
            return None;
        }
        let rule: Vec<char> = rule.text.chars().collect();
        let begins = |at: &usize| rule[*at] == '-' && (*at == 0 || rule[at - 1] != '-');
        let starts: Vec<usize> = (0..rule.len()).filter(begins).collect();
        let names = cells(&starts, &head.text, true)?;
        Some(Self { names, starts })
    }

    /// Its rows, and the number of lines that the table takes.
    pub(super) fn read(
        &self,
        lines: &[Line],
        first: &Place,
    ) -> Result<(Vec<Record>, usize), Problem> {
        let (mut rows, length) = (Vec::<(Place, Vec<String>)>::new(), self.length(lines));
        let mut above = Vec::new();
        for line in lines[2..length]
            .iter()
            .filter(|it| !it.text.trim().is_empty())
        {
            let place = first.at_line(line.number);
            let cells = self.cells(&line.text).ok_or_else(|| misfit(&place))?;
            match rows.last_mut().filter(|_| self.continues(&cells)) {
                Some((_, row)) => self.extend(row, &above, &cells),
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
        Ok((rows.into_iter().map(record).collect(), length))
    }

    /// An empty line ends a table, unless a row of it follows.
    fn length(&self, lines: &[Line]) -> usize {
        let (mut length, mut has_gap) = (2, false);
        for (at, line) in lines.iter().enumerate().skip(2) {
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
            .any(|(name, it)| name == "State" && is_state(&it))
    }

    /// Consoles give wide characters two columns, but some hosts pad by the number of characters.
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
        let is_gap =
            |(name, it): (&String, &String)| it.is_empty() && ALWAYS_FILLED.contains(&&**name);
        cells.first().is_some_and(String::is_empty) || columns.any(is_gap)
    }

    fn extend(&self, row: &mut [String], above: &[String], cells: &[String]) {
        for (at, ((value, above), rest)) in row.iter_mut().zip(above).zip(cells).enumerate() {
            let width = self
                .starts
                .get(at + 1)
                .map(|next| next - self.starts[at] - 1);
            join(
                value,
                rest,
                width.is_some_and(|it| above.chars().count() >= it),
            );
        }
    }
}

fn misfit(place: &Place) -> Problem {
    place.problem(
        "this line does not fit the columns above it",
        "paste the text with all its spaces, or save it with `| Out-File cluster.txt`",
    )
}

/// Cuts a line into cells. Text begins where the rule of its column does; a number ends there, and
/// so may begin before it.
fn cells(rule_starts: &[usize], line: &str, by_width: bool) -> Option<Vec<String>> {
    let width = |c: char| c.width().filter(|_| by_width).unwrap_or(1);
    let spread = |(at, c): (usize, char)| std::iter::repeat_n((at, c), width(c));
    let screen: Vec<(usize, char)> = line.trim_end().char_indices().flat_map(spread).collect();
    let mut starts = vec![0];
    for start in rule_starts.iter().skip(1) {
        let offset = match screen.get(*start) {
            None => line.len(),
            Some((offset, ' ')) if screen[start - 1].1 == ' ' => *offset,
            Some(_) => screen[screen[..*start].iter().rposition(|it| it.1 == ' ')? + 1].0,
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
