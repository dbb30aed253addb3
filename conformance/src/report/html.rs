//! Reports as one HTML page without scripts. Its first screen says what was tested, what failed and
//! how long a failover took; all cases follow.

mod cases;
mod chart;
mod matrix;

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt::{self, Display, Formatter};

use report_html::{Page, Text, Tone};

use super::{Report, Row, counted};
use crate::case::Verdict;
use crate::timeline::Timeline;

const STYLE: &str = include_str!("html/style.css");
/// The console's style sheet, whose colours its drawings refer to.
const CONSOLE: &str = include_str!("../../../lab/page/web/base.css");

/// The SVG of each timeline.
pub type Drawings<'a> = BTreeMap<&'a Timeline, String>;

/// A [`Report`] that is displayed as a page, without timelines.
#[derive(Debug)]
pub struct Html<'a>(pub &'a Report);

impl Display for Html<'_> {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        self.page().fmt(f)
    }
}

impl From<Verdict> for Tone {
    fn from(verdict: Verdict) -> Self {
        match verdict {
            Verdict::Passed => Self::Good,
            Verdict::Failed => Self::Bad,
            Verdict::Inconclusive => Self::Doubtful,
            Verdict::NotApplicable => Self::Muted,
        }
    }
}

impl Html<'_> {
    /// Returns the page, so that another report can extend it.
    #[must_use]
    pub fn page(&self) -> Page {
        page(std::slice::from_ref(self.0), &Drawings::new())
    }
}

/// Returns the page of one selection of cases on one subject or several.
#[must_use]
pub fn page(reports: &[Report], drawings: &Drawings<'_>) -> Page {
    let columns = Column::all(reports);
    let names = Vec::from_iter(reports.iter().map(|it| name(it, reports)));
    let body = fmt::from_fn(|f| {
        let colours = CONSOLE.lines().filter(|it| it.contains(": light-dark("));
        let colours = String::from_iter(colours.filter(|it| it.trim().starts_with("--")));
        write!(
            f,
            "<style>:root {{{colours}}}\n{STYLE}</style><div class=board>"
        )?;
        matrix::write(f, &columns)?;
        chart::write(f, &columns)?;
        write!(f, "</div>")?;
        cases::write_open(f, &columns, drawings)?;
        reports
            .iter()
            .try_for_each(|it| write_remarks(f, it, reports))?;
        matrix::write_further(f, &columns)?;
        cases::write_all(f, &columns)?;
        reports
            .iter()
            .try_for_each(|it| write_limits(f, it, reports))
    });
    Page {
        title: format!("Conformance of {}", names.join(" and ")),
        verdict: verdict(reports),
        lead: lead(reports, &columns),
        facts: facts(reports),
        body: body.to_string(),
    }
}

/// The runs of one subject on one release.
struct Column<'a> {
    head: String,
    rows: Vec<&'a Row>,
}

impl<'a> Column<'a> {
    fn all(reports: &'a [Report]) -> Vec<Self> {
        let of_report = |report: &'a Report| {
            let releases = report.releases();
            let is_named = reports.len() > 1 || releases.len() == 1;
            releases.into_iter().map(move |release| {
                let name = is_named.then(|| name(report, reports));
                let shown = release.filter(|_| report.cluster.is_none());
                let rows = report.cases.iter();
                Self {
                    head: Vec::from_iter(name.into_iter().chain(shown)).join(", "),
                    rows: Vec::from_iter(rows.filter(|it| it.generation.as_deref() == release)),
                }
            })
        };
        reports.iter().flat_map(of_report).collect()
    }
}

/// Returns every run that has a verdict, with its column.
fn ran<'a>(columns: &'a [Column<'a>]) -> impl Iterator<Item = (&'a Column<'a>, &'a Row)> {
    let all = columns.iter();
    let all = all.flat_map(|column| column.rows.iter().map(move |row| (column, *row)));
    all.filter(|(_, row)| row.verdict != Verdict::NotApplicable)
}

/// Returns the runs that did not pass: new failures, then inconclusive runs, then known failures.
fn open<'a>(columns: &'a [Column<'a>]) -> Vec<(&'a Column<'a>, &'a Row)> {
    let mut open = Vec::from_iter(ran(columns).filter(|(_, row)| row.verdict > Verdict::Passed));
    open.sort_by_key(|(_, it)| {
        (
            it.has_failed_as_known(),
            Reverse(it.verdict),
            it.nodes.is_empty(),
        )
    });
    open
}

/// Returns a subject's name. The emulator has that of its backend only beside another backend.
fn name<'a>(report: &'a Report, all: &[Report]) -> &'a str {
    let is_emulator = |it: &Report| it.circumstances.is_some() && it.cluster.is_none();
    match is_emulator(report) && all.iter().filter(|it| is_emulator(it)).count() == 1 {
        true => "the emulator",
        false => report.name(),
    }
}

fn verdict(reports: &[Report]) -> (String, Tone) {
    let rows = reports.iter().flat_map(|it| &it.cases);
    let rows = Vec::from_iter(rows.filter(|it| it.verdict != Verdict::NotApplicable));
    let count = |picks: fn(&Row) -> bool| rows.iter().filter(|it| picks(it)).count();
    let is_each_once = BTreeSet::from_iter(rows.iter().map(|it| &it.case)).len() == rows.len();
    let all = counted(rows.len(), if is_each_once { "case" } else { "run" });
    let worst = reports.iter().map(|it| it.verdict).max();
    let worst = worst.unwrap_or(Verdict::Inconclusive);
    let text = match (worst, rows.iter().filter(|it| it.verdict == worst).count()) {
        (_, 0) => worst.to_string(),
        (Verdict::Inconclusive, some) => format!("inconclusive in {some} of {all}"),
        (_, some) => format!("{worst} {some} of {all}"),
    };
    let failed = count(|it| it.verdict == Verdict::Failed);
    let is_known = failed > 0 && failed == count(Row::has_failed_as_known);
    let tone = if is_known {
        Tone::Doubtful
    } else {
        worst.into()
    };
    (text + &Report::reservations(reports), tone)
}

/// Returns the reason of the worst run that did not pass, or else what has not been tested.
fn lead(reports: &[Report], columns: &[Column<'_>]) -> Option<String> {
    let Some((column, row)) = open(columns).into_iter().next() else {
        let real = reports.iter().find(|it| it.cluster.is_some());
        return real.map(Report::scope);
    };
    let (why, _) = cases::split_reason(row.why.as_deref()?);
    let unmet = match row.verdict {
        Verdict::Failed => "not met",
        _ => "not shown",
    };
    let by = (columns.len() > 1).then(|| format!(" by {}", column.head));
    let by = by.unwrap_or_default();
    Some(match row.nodes.iter().any(|it| it.problem.is_some()) {
        true if by.is_empty() => why.to_owned(),
        _ => format!(
            "“{}” is {unmet}{by}: {}.",
            row.title,
            why.trim_end_matches('.')
        ),
    })
}

/// Returns the facts of the head. One that differs between subjects has a line for each.
fn facts(reports: &[Report]) -> Vec<(&'static str, String)> {
    let mut facts: Vec<(&'static str, Vec<(&str, String)>)> = Vec::new();
    for report in reports {
        let compared = report.comparison.iter();
        let compared =
            compared.map(|it| ("Compared with", format!("{}: {}", it.earlier, it.counts())));
        let resumed = report
            .resumed
            .as_ref()
            .map(|it| ("Resumed", it.to_string()));
        for (label, fact) in report.facts().into_iter().chain(compared).chain(resumed) {
            let fact = (report.name(), fact);
            match facts.iter_mut().find(|(known, _)| *known == label) {
                Some((_, known)) => known.push(fact),
                None => facts.push((label, vec![fact])),
            }
        }
    }
    let text = |all: Vec<(&str, String)>| match all.first() {
        Some((_, first))
            if all.len() == reports.len() && all.iter().all(|(_, text)| text == first) =>
        {
            first.clone()
        }
        _ => Vec::from_iter(all.iter().map(|(name, it)| format!("{name}: {it}"))).join("\n"),
    };
    facts
        .into_iter()
        .map(|(label, all)| (label, text(all)))
        .collect()
}

/// Writes what deserves attention besides the verdicts.
fn write_remarks(f: &mut Formatter<'_>, report: &Report, all: &[Report]) -> fmt::Result {
    let of = (all.len() > 1).then(|| format!(": {}", name(report, all)));
    let mut card = |title: &str, lines: Vec<String>| match lines.is_empty() {
        true => Ok(()),
        false => {
            let title = title.to_owned() + of.as_deref().unwrap_or_default();
            write!(
                f,
                "<section class=card>{}</section>",
                report_html::list(&title, &lines)
            )
        }
    };
    let changes = report.comparison.iter().flat_map(|it| it.changes());
    let changes = changes.map(|(kind, it)| format!("{kind}: {it}"));
    card("Changes since the earlier run", changes.collect())?;
    card(
        "Broken now",
        report.health.iter().flat_map(|it| it.lines()).collect(),
    )?;
    let rows = || report.cases.iter();
    let passing = rows().filter(|it| it.verdict == Verdict::Passed);
    let listed =
        passing.filter_map(|it| Some(format!("{}: {}", it.name(), it.known_failure.as_ref()?)));
    card("Listed as known failures, but passed", listed.collect())?;
    let remarks = |of: fn(&Row) -> &Vec<String>| {
        let lines = rows().flat_map(|row| of(row).iter().map(|it| format!("{}: {it}", row.name())));
        lines.collect()
    };
    card("Differences", remarks(|it| &it.differences))?;
    card("Notes", remarks(|it| &it.notes))
}

/// Writes the settings that expected values follow from, and what the run has not looked at.
fn write_limits(f: &mut Formatter<'_>, report: &Report, all: &[Report]) -> fmt::Result {
    if let Some(cluster) = &report.cluster {
        let settings = cluster
            .settings
            .iter()
            .map(|(name, it)| format!("{name} {it}"));
        let title = format!("Settings of {}", name(report, all));
        f.write_str(&report_html::list(&title, &Vec::from_iter(settings)))?;
    }
    if let Some(resumed) = &report.resumed {
        f.write_str(&report_html::list(
            "From the interrupted run",
            &resumed.runs,
        ))?;
    }
    let unchecked = report.unchecked_line();
    unchecked.map_or(Ok(()), |it| write!(f, "<p class=muted>{}</p>", Text(&it)))
}

impl Row {
    /// Returns the colour of the result. Only a pass without reservation is green.
    fn tone(&self) -> Tone {
        match self.verdict {
            _ if self.has_failed_as_known() => Tone::Doubtful,
            Verdict::Passed if !self.differences.is_empty() => Tone::Doubtful,
            verdict => verdict.into(),
        }
    }
}

/// Returns the sign that says the same as a colour.
fn sign(tone: Tone) -> &'static str {
    match tone {
        Tone::Good => "✓",
        Tone::Bad => "✕",
        Tone::Doubtful => "!",
        Tone::Muted => "–",
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn times_are_drawn_to_scale_and_what_a_cluster_says_stays_text() {
        let bound = json!({ "least_ms": 6_000, "most_ms": 200_000, "from": "<b>" });
        let time = json!({
            "what": "it's gone", "ms": 18_000, "error_ms": 3_000, "predicted_ms": 9_000,
            "bound": bound,
        });
        let stored = json!([{
            "case": "failover-timing/node-loss-moves-the-group", "generation": "2022",
            "verdict": "failed", "why": "<script>alert(1)</script>", "times": [time],
            "notes": ["<script>"],
        }]);
        let stored: Vec<crate::Kept> = serde_json::from_value(stored).unwrap();
        let page = Html(&Report::of_kept("<script>", &stored).unwrap()).to_string();
        for part in [
            "class=bound x1=20.0% x2=100.0%",
            "class=predicted x1=30.0%",
            "class=measured x1=50.0% x2=70.0%",
            "18.0 ± 3.0 s",
            "6.0 to 200.0 s",
            "failed 1 of 1 case",
        ] {
            assert!(page.contains(part), "{part}");
        }
        assert!(!page.contains("<script") && !page.contains("it's gone"));
    }
}
