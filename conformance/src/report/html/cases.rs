//! The cases of a page, each with its expected and measured values and its sources.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::{self, Formatter};

use report_html::{Cell, Text, Tone};

use super::{Column, Drawings, open, sign};
use crate::case::Verdict;
use crate::measurement::Measurement;
use crate::report::family::Family;
use crate::report::{Row, counted};

/// The runs of one case, each with the head of its column.
type Runs<'a> = Vec<(&'a str, &'a Row)>;

/// Writes each run that did not pass, with its timeline.
pub(super) fn write_open(
    f: &mut Formatter<'_>,
    columns: &[Column<'_>],
    drawings: &Drawings<'_>,
) -> fmt::Result {
    for (column, row) in open(columns) {
        let was_better = row
            .before
            .as_ref()
            .is_some_and(|it| it.verdict < Verdict::Failed);
        let label = match row.verdict {
            _ if row.has_failed_as_known() => "known failure".to_owned(),
            Verdict::Failed if was_better && !row.flaky => "new failure".to_owned(),
            _ => row.label(),
        };
        let tone = row.tone();
        let title = Text(&row.title);
        let case = Text(&row.case);
        write!(
            f,
            "<section class=card><h2><b class={tone}>{} {label}</b> {title} \
             <small><a href='#{case}'>{case}</a> · {}</small></h2>",
            sign(tone),
            Text(&column.head)
        )?;
        let (why, state) = split_reason(row.why.as_deref().unwrap_or_default());
        write!(f, "<p>{}</p>", Text(why))?;
        if let Some(reason) = &row.known_failure {
            write!(f, "<p>Known because: {}</p>", Text(reason))?;
        }
        if let Some(svg) = row.timeline.as_ref().and_then(|it| drawings.get(it)) {
            write!(f, "<div class=timeline>{svg}</div>")?;
        }
        if let Some(state) = state {
            write!(f, "<p class=muted>State at that time: {}</p>", Text(state))?;
        }
        write_sources(f, &[row])?;
        writeln!(f, "</section>")?;
    }
    Ok(())
}

/// Writes all cases by family.
pub(super) fn write_all(f: &mut Formatter<'_>, columns: &[Column<'_>]) -> fmt::Result {
    let mut families: BTreeMap<Family<'_>, BTreeMap<&str, Runs<'_>>> = BTreeMap::new();
    for column in columns {
        for row in &column.rows {
            let cases = families.entry(Family::of(row)).or_default();
            cases
                .entry(&row.case)
                .or_default()
                .push((&column.head, row));
        }
    }
    for (family, cases) in families {
        let anchor = family.anchor();
        let name = Text(family.name);
        write!(
            f,
            "<section class='card family' id={anchor}><h2>{name}</h2>"
        )?;
        let worst = |runs: &Runs<'_>| runs.iter().map(|(_, row)| row.verdict).max();
        let mut cases = Vec::from_iter(cases.into_values());
        cases.sort_by_key(|it| std::cmp::Reverse(worst(it)));
        let applying = cases.partition_point(|it| worst(it) > Some(Verdict::NotApplicable));
        let (ran, others) = cases.split_at(applying);
        ran.iter().try_for_each(|it| write_case(f, it))?;
        if !others.is_empty() {
            let count = counted(others.len(), "case");
            let open = if ran.is_empty() { " open" } else { "" };
            write!(
                f,
                "<details{open}><summary>Not applicable: {count}</summary>"
            )?;
            others.iter().try_for_each(|it| write_case(f, it))?;
            write!(f, "</details>")?;
        }
        writeln!(f, "</section>")?;
    }
    Ok(())
}

/// Splits a run's reason into the reason itself and the description of the cluster's state that may
/// follow it.
pub(super) fn split_reason(why: &str) -> (&str, Option<&str>) {
    let parts = why.split_once("; seen: ");
    parts.map_or((why, None), |(why, state)| (why, Some(state)))
}

/// A line of a case's table.
#[derive(PartialEq)]
struct Line<'a> {
    node: &'a str,
    compared: Measurement,
    is_wrong: bool,
}

/// Writes a table of the runs. Those with the same result and the same values share their lines.
fn write_case(f: &mut Formatter<'_>, runs: &Runs<'_>) -> fmt::Result {
    let Some((_, first)) = runs.first() else {
        return Ok(());
    };
    let title = Text(&first.title);
    let case = Text(&first.case);
    write!(
        f,
        "\n<h3 id='{case}'>{title} <small><code>{case}</code></small></h3>"
    )?;
    let mut alike: Vec<(Vec<&str>, &Row, Vec<Line<'_>>)> = Vec::new();
    for (head, row) in runs {
        let lines = lines(row);
        let result = (row.label(), row.tone(), &row.why, &lines);
        let mut known = alike.iter_mut();
        match known.find(|(_, row, lines)| (row.label(), row.tone(), &row.why, lines) == result) {
            Some((heads, ..)) => heads.push(head),
            None => alike.push((vec![head], row, lines)),
        }
    }
    let has_values = alike.iter().any(|(.., lines)| !lines.is_empty());
    let has_nodes = runs.iter().any(|(_, row)| !row.nodes.is_empty());
    write!(f, "<table class=values>")?;
    if has_values {
        let node = if has_nodes { "node" } else { "" };
        write!(
            f,
            "<tr><th>on<th>verdict<th>{node}<th>what<th>expected<th>measured"
        )?;
    }
    for (heads, row, lines) in &alike {
        let why = row.why.as_deref().map(|it| split_reason(it).0);
        let why = why.map(|it| format!("<td><td colspan=3>{}", Text(it)));
        let cells = Vec::from_iter(why.into_iter().chain(lines.iter().map(Line::cells)));
        let span = cells.len().max(1);
        let tone = row.tone();
        write!(f, "<tr><td rowspan={span}>{}", Text(&heads.join(" · ")))?;
        write!(
            f,
            "<td rowspan={span} class={tone}>{} {}",
            sign(tone),
            row.label()
        )?;
        f.write_str(&cells.join("<tr>"))?;
    }
    write!(f, "</table>")?;
    let rows = runs.iter().map(|(_, row)| *row);
    write_sources(
        f,
        &Vec::from_iter(rows.filter(|it| it.verdict != Verdict::NotApplicable)),
    )
}

impl Line<'_> {
    fn cells(&self) -> String {
        let it = &self.compared;
        let measured = match self.is_wrong {
            true => Cell::toned(&format!("✕ {}", it.measured), Tone::Bad),
            false => Cell::plain(&it.measured),
        };
        let texts = [self.node, &it.what, &it.expected].map(Cell::plain);
        texts
            .iter()
            .chain([&measured])
            .map(Cell::to_string)
            .collect()
    }
}

/// Returns all comparisons of a run: the main one, those of each node, and its times.
fn lines(row: &Row) -> Vec<Line<'_>> {
    let mut lines = Vec::from_iter(row.nodes.iter().map(|it| Line {
        node: &it.node,
        compared: it.measurement.clone(),
        is_wrong: it.problem.is_some(),
    }));
    let main = row.measurement.as_ref();
    for time in &row.times {
        let expected = match &time.bound {
            Some(bound) => format!("{} ({})", bound.words(), bound.from),
            None if main.is_some_and(|it| it.what == time.what) => continue,
            None => String::new(),
        };
        lines.push(Line {
            node: "",
            compared: Measurement {
                what: time.what.clone(),
                expected,
                measured: time.with_error(),
            },
            is_wrong: time.miss().is_some(),
        });
    }
    if let Some(main) = main.filter(|main| lines.iter().all(|it| it.compared.what != main.what)) {
        let line = Line {
            node: "",
            compared: main.clone(),
            is_wrong: false,
        };
        lines.insert(0, line);
    }
    lines
}

/// Writes the documents that state what these runs assert, or else their sections of the reference.
fn write_sources(f: &mut Formatter<'_>, rows: &[&Row]) -> fmt::Result {
    let mut sources = BTreeSet::new();
    for row in rows {
        sources.extend(row.documents.iter().map(|it| match &it.address {
            Some(address) => format!("<a href='{}'>{}</a>", Text(address), Text(it.title)),
            None => Text(it.title).to_string(),
        }));
        let sections = row.source.iter().filter(|_| row.documents.is_empty());
        sources.extend(sections.map(|(section, _)| format!("reference {}", Text(section))));
    }
    match Vec::from_iter(sources).join(" · ") {
        sources if sources.is_empty() => Ok(()),
        sources => write!(f, "<p class=muted>Source: {sources}</p>"),
    }
}
