//! The matrix of a page: the families of cases, by subject and release.

use std::collections::BTreeSet;
use std::fmt::{self, Formatter};

use report_html::{Text, Tone};

use super::{Column, sign};
use crate::case::Verdict;
use crate::report::family::Family;
use crate::report::{Row, counted};

/// The number of rows that fit on the first screen.
const ROWS_MAX: usize = 6;
/// Up to this number of columns, cells have words, and an earlier run stands beside each.
const FEW_COLUMNS: usize = 3;

/// Writes the first families, and one row for all others.
pub(super) fn write(f: &mut Formatter<'_>, columns: &[Column<'_>]) -> fmt::Result {
    let (first, further) = families(columns);
    write!(
        f,
        "<section class=card><h2>Results \
         <small>passed of those that ran; – has no case</small></h2>"
    )?;
    write_head(f, columns)?;
    first
        .iter()
        .try_for_each(|it| write_family(f, columns, *it))?;
    if !further.is_empty() {
        let name = format!("{} further families", further.len());
        write_row(f, columns, (&name, "further"), &further)?;
    }
    write!(f, "</table></section>")
}

/// Writes the families that [`write()`] has summed up.
pub(super) fn write_further(f: &mut Formatter<'_>, columns: &[Column<'_>]) -> fmt::Result {
    let (_, further) = families(columns);
    if further.is_empty() {
        return Ok(());
    }
    write!(
        f,
        "<section class=card id=further><h2>Further families</h2>"
    )?;
    write_head(f, columns)?;
    further
        .iter()
        .try_for_each(|it| write_family(f, columns, *it))?;
    write!(f, "</table></section>")
}

fn families<'a>(columns: &[Column<'a>]) -> (Vec<Family<'a>>, Vec<Family<'a>>) {
    let rows = columns.iter().flat_map(|it| &it.rows);
    let mut first = Vec::from_iter(BTreeSet::from_iter(rows.map(|it| Family::of(it))));
    let shown = if first.len() > ROWS_MAX {
        ROWS_MAX - 1
    } else {
        first.len()
    };
    let further = first.split_off(shown);
    (first, further)
}

fn shows_earlier(column: &Column<'_>, columns: &[Column<'_>]) -> bool {
    columns.len() <= FEW_COLUMNS && column.rows.iter().any(|it| it.before.is_some())
}

fn write_head(f: &mut Formatter<'_>, columns: &[Column<'_>]) -> fmt::Result {
    write!(f, "<table class=results><thead><tr><th>")?;
    for column in columns {
        write!(f, "<th scope=col>{}", Text(&column.head))?;
        if shows_earlier(column, columns) {
            write!(f, "<th scope=col>before")?;
        }
    }
    write!(f, "<tbody>")
}

fn write_family(f: &mut Formatter<'_>, columns: &[Column<'_>], it: Family<'_>) -> fmt::Result {
    write_row(f, columns, (it.name, &it.anchor()), &[it])
}

fn write_row(
    f: &mut Formatter<'_>,
    columns: &[Column<'_>],
    (name, anchor): (&str, &str),
    families: &[Family<'_>],
) -> fmt::Result {
    write!(f, "\n<tr><th scope=row>{}", Text(name))?;
    let is_wordy = columns.len() <= FEW_COLUMNS;
    for column in columns {
        let rows = column.rows.iter().copied();
        let rows = Vec::from_iter(rows.filter(|it| families.contains(&Family::of(it))));
        let (tone, text) = cell(rows.iter().map(|it| (it.verdict, it.tone())), is_wordy);
        let text = text + &remarks(&rows, is_wordy);
        match rows.is_empty() {
            true => write!(f, "<td class={tone}>{text}")?,
            false => write!(f, "<td class={tone}><a href=#{anchor}>{text}</a>")?,
        }
        if shows_earlier(column, columns) {
            let before = rows.iter().filter_map(|it| it.before.as_ref());
            let (tone, text) = cell(before.map(|it| (it.verdict, it.verdict.into())), is_wordy);
            write!(f, "<td class={tone}>{text}")?;
        }
    }
    Ok(())
}

fn cell(results: impl Iterator<Item = (Verdict, Tone)>, is_wordy: bool) -> (Tone, String) {
    let mut results = Vec::from_iter(results);
    let nothing = match (results.is_empty(), is_wordy) {
        (true, true) => "no case",
        (true, false) => "–",
        (false, true) => "not applicable",
        (false, false) => "n/a",
    };
    results.retain(|(verdict, _)| *verdict != Verdict::NotApplicable);
    let mut tones = [Tone::Bad, Tone::Doubtful, Tone::Good].into_iter();
    let Some(tone) = tones.find(|tone| results.iter().any(|(_, shown)| shown == tone)) else {
        return (Tone::Muted, nothing.to_owned());
    };
    let passed = results
        .iter()
        .filter(|(verdict, _)| *verdict == Verdict::Passed)
        .count();
    let of = match results.len() {
        all if is_wordy => format!(" of {all}"),
        all if all == passed => String::new(),
        all => format!("/{all}"),
    };
    (tone, format!("{}&nbsp;{passed}{of}", sign(tone)))
}

/// Explains a cell that is not green.
fn remarks(rows: &[&Row], is_wordy: bool) -> String {
    let count = |picks: fn(&Row) -> bool| rows.iter().filter(|it| picks(it)).count();
    let failed = count(|it| it.verdict == Verdict::Failed && !it.has_failed_as_known());
    let known = count(Row::has_failed_as_known);
    let unsure = count(|it| it.verdict == Verdict::Inconclusive);
    let differences = rows.iter().map(|it| it.differences.len()).sum();
    let remarks = [
        (failed, format!(", {failed} failed")),
        (known, format!(", {known} known")),
        (unsure, format!(", {unsure} inconclusive")),
        (
            differences,
            format!(", {}", counted(differences, "difference")),
        ),
    ];
    let shown = remarks
        .into_iter()
        .filter(|(count, _)| is_wordy && *count > 0);
    shown.map(|(_, remark)| remark).collect()
}
