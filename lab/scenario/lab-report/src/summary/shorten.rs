//! Shortens a long summary of a run for a terminal. Decisive lines, such as those about faults,
//! quorum and failures, are never folded away.

use std::collections::BTreeMap;

use lab_backend::millis::Millis;

use super::Line;

/// A summary with more lines is shortened.
const LINES_MAX: usize = 40;
/// The number of final lines that are never folded, because they show how the run ended.
const TAIL: usize = 6;
/// If a line occurs more often than this, its middle occurrences are replaced by a count.
const REPEATS_MAX: usize = 8;
/// The number of first and of last occurrences that are still shown.
const REPEATS_SHOWN: usize = 2;

/// One row of a shortened summary.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Row<'a> {
    /// A line as it is.
    Line(&'a Line),
    /// A repeated line, with the number of its occurrences and the time of the last.
    Repeated(&'a Line, usize, Millis),
    /// The number of omitted lines, none of which is decisive.
    Folded(usize),
}

/// Returns the rows that show these lines.
#[must_use]
pub fn shorten(lines: &[Line]) -> Vec<Row<'_>> {
    let rows = match lines.len() > LINES_MAX {
        true => count_repeats(lines),
        false => lines.iter().map(Row::Line).collect(),
    };
    let mut excess = rows.len().saturating_sub(LINES_MAX);
    let (head, tail) = rows.split_at(rows.len().saturating_sub(TAIL));
    let is_minor = |row: &Row<'_>| matches!(row, Row::Line(it) if !it.is_decisive);
    let mut shown = Vec::new();
    for run in head.chunk_by(|one, other| is_minor(one) && is_minor(other)) {
        // The row that counts the omitted lines takes a row itself, so omitting one line saves
        // nothing.
        if run.len() > 1 && excess > 0 {
            excess = excess.saturating_sub(run.len() - 1);
            shown.push(Row::Folded(run.len()));
        } else {
            shown.extend(run);
        }
    }
    shown.extend(tail);
    shown
}

fn count_repeats(lines: &[Line]) -> Vec<Row<'_>> {
    let mut alike: BTreeMap<_, Vec<(usize, &Line)>> = BTreeMap::new();
    for (place, line) in lines.iter().enumerate() {
        // Waits that differ only in their measured length count as the same line.
        let say = line.sentence.say.as_str();
        let words = say.split_once(" s for ").map_or(say, |(_, reason)| reason);
        let key = (words, say.split(' ').next(), &line.names);
        alike.entry(key).or_default().push((place, line));
    }
    let mut rows: Vec<(usize, Row<'_>)> = Vec::new();
    for mut all in alike.into_values() {
        if all.len() > REPEATS_MAX {
            let between: Vec<_> = all
                .drain(REPEATS_SHOWN..all.len() - REPEATS_SHOWN)
                .collect();
            if let [(place, first), .., (_, last)] = between[..] {
                rows.push((place, Row::Repeated(first, between.len(), last.at)));
            }
        }
        rows.extend(all.into_iter().map(|(place, it)| (place, Row::Line(it))));
    }
    rows.sort_by_key(|(place, _)| *place);
    rows.into_iter().map(|(_, row)| row).collect()
}
