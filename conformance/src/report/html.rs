//! A report as one HTML page without scripts: verdicts, and measured times in a chart.

use std::fmt::{self, Display, Formatter};

use super::summary::{Line, Topic};
use super::{COLUMNS, Report, Row};
use crate::case::Verdict;
use crate::timed::{Bound, Timed};

const STYLE: &str = include_str!("report.css");
const LEGEND: &str = "<p class=legend><span><i class=key-bound></i> bound from the cluster's \
    settings</span> <span><i class=key-measured></i> measured, with its error</span> \
    <span><i class=key-predicted></i> simulator's prediction</span></p>";

/// A [`Report`] that is displayed as a page.
#[derive(Debug)]
pub struct Html<'a>(pub &'a Report);

impl Display for Html<'_> {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        let (subject, verdict) = (Text(&self.0.subject), self.0.verdict);
        write!(
            f,
            "<!doctype html><html lang=en><meta charset=utf-8>\
             <meta name=viewport content='width=device-width, initial-scale=1'>\
             <title>Conformance of {subject}: {verdict}</title><style>{STYLE}</style>\
             <h1>Conformance of {subject}: <span class='{verdict}'>{verdict}</span></h1><p>"
        )?;
        let counts = self.0.counts.iter().map(|(of, it)| format!("{it} {of}"));
        write!(f, "{}</p>", counts.collect::<Vec<_>>().join(", "))?;
        if let Some(line) = self.0.unchecked_line() {
            write!(f, "<p class=soft>{}</p>", Text(&line))?;
        }
        self.cases(f, "Failed or inconclusive", |it| {
            it.verdict > Verdict::Passed
        })?;
        self.topics(f)?;
        self.times(f)?;
        self.cases(f, "Notes", |it| !it.notes.is_empty())?;
        self.components(f)?;
        self.cases(f, "Passed", |it| it.verdict == Verdict::Passed)?;
        self.cases(f, "Not applicable", |it| it.verdict < Verdict::Passed)?;
        writeln!(f, "</html>")
    }
}

impl Html<'_> {
    fn cases(&self, f: &mut Formatter<'_>, title: &str, picks: fn(&Row) -> bool) -> fmt::Result {
        let rows: Vec<&Row> = self.0.cases.iter().filter(|it| picks(it)).collect();
        if rows.is_empty() {
            return Ok(());
        }
        let is_open = rows.len() <= 20 || rows.iter().all(|it| it.verdict > Verdict::Passed);
        let (open, count) = (if is_open { " open" } else { "" }, rows.len());
        write!(f, "<details{open}><summary>{title} ({count})</summary><dl>")?;
        for row in rows {
            write!(f, "<dt>{}<dd class=soft>{}", Name(row), Text(&row.title))?;
            let mut lines = row.why.iter().chain(&row.notes);
            lines.try_for_each(|it| write!(f, "<dd>{}", Text(it)))?;
        }
        write!(f, "</dl></details>")
    }

    fn topics(&self, f: &mut Formatter<'_>) -> fmt::Result {
        for Topic {
            name,
            counts,
            lines,
        } in self.0.topics()
        {
            write!(f, "<h2>{name}</h2><p>{counts}</p>")?;
            if lines.is_empty() {
                continue;
            }
            write!(
                f,
                "<table class=topic><tr><th>case<th>what<th>expected<th>measured<th>source"
            )?;
            for Line {
                row,
                measurement,
                source,
            } in lines
            {
                write!(f, "<tr><td>{}", Name(row))?;
                let cells = [
                    &measurement.what,
                    &measurement.expected,
                    &measurement.measured,
                ];
                cells
                    .iter()
                    .try_for_each(|it| write!(f, "<td>{}", Text(it)))?;
                let link = source.map(|(section, link)| format!("<a href='{link}'>{section}</a>"));
                write!(f, "<td>{}", link.unwrap_or_default())?;
            }
            write!(f, "</table>")?;
        }
        Ok(())
    }

    fn components(&self, f: &mut Formatter<'_>) -> fmt::Result {
        write!(f, "<h2>Components</h2><table><tr><th>component")?;
        COLUMNS.iter().try_for_each(|it| write!(f, "<th>{it}"))?;
        for component in self.0.components() {
            write!(f, "<tr><td>{}", Text(component))?;
            let counts = COLUMNS.map(|verdict| self.0.count(component, verdict));
            counts.iter().try_for_each(|it| write!(f, "<td>{it}"))?;
        }
        write!(f, "</table>")
    }

    fn times(&self, f: &mut Formatter<'_>) -> fmt::Result {
        let rows = || self.0.cases.iter();
        let Some(axis) = Axis::of(rows().flat_map(bounded).map(|(time, _)| time)) else {
            return Ok(());
        };
        write!(f, "<h2>Failover times</h2>{LEGEND}")?;
        for row in rows().filter(|it| bounded(it).next().is_some()) {
            write!(f, "<h3>{}</h3>", Name(row))?;
            bounded(row).try_for_each(|(time, bound)| axis.figure(f, time, bound))?;
        }
        Ok(())
    }
}

fn bounded(row: &Row) -> impl Iterator<Item = (&Timed, &Bound)> {
    let times = row.times.iter();
    times.filter_map(|it| Some((it, it.bound.as_ref()?)))
}

/// The time axis that all bars share. A bound may run off its end: timeouts of minutes would
/// squeeze what was measured.
struct Axis {
    step_ms: u64,
}

impl Axis {
    const STEPS: u64 = 6;

    fn of<'a>(times: impl Iterator<Item = &'a Timed>) -> Option<Self> {
        let reach = |it: &Timed| {
            let earliest = it.bound.as_ref().map(|it| it.least_ms);
            let known = it.predicted_ms.max(earliest).unwrap_or_default();
            it.ms.saturating_add(it.error_ms).max(known)
        };
        let wanted = times.map(reach).max()?.div_ceil(Self::STEPS / 2);
        let round = [1_000, 2_000, 5_000, 10_000, 20_000, 30_000];
        let round = round.into_iter().find(|it| *it >= wanted);
        let step_ms = round.unwrap_or(wanted.next_multiple_of(60_000));
        Some(Self { step_ms })
    }

    fn end_ms(&self) -> u64 {
        self.step_ms.saturating_mul(Self::STEPS)
    }

    /// A time as a percentage of the axis.
    fn at(&self, ms: u64) -> String {
        let tenths = u128::from(ms.min(self.end_ms())) * 1000 / u128::from(self.end_ms());
        format!("{}.{}%", tenths / 10, tenths % 10)
    }

    fn figure(&self, f: &mut Formatter<'_>, time: &Timed, bound: &Bound) -> fmt::Result {
        let (least, most) = (seconds(bound.least_ms), seconds(bound.most_ms));
        let (took, error) = (seconds(time.ms), seconds(time.error_ms));
        let predicted = time.predicted_ms.map(seconds);
        let predicted = predicted.map_or(String::new(), |it| format!(", simulator {it} s"));
        let numbers = format!("<b>{took} ± {error} s</b>, bound {least} to {most} s{predicted}");
        let (what, from) = (Text(&time.what), Text(&bound.from));
        write!(f, "<figure><figcaption>{what}: {numbers}</figcaption>")?;
        write!(f, "<svg role=img aria-label='{what} after {took} s'>")?;
        self.ticks(f)?;
        self.marks(f, time, bound)?;
        write!(f, "</svg><small class=soft>{from}</small></figure>")
    }

    fn ticks(&self, f: &mut Formatter<'_>) -> fmt::Result {
        (0..=Self::STEPS).try_for_each(|step| {
            let ms = self.step_ms.saturating_mul(step);
            let (x, label) = (self.at(ms), ms / 1000);
            write!(f, "<line class=tick x1={x} x2={x} y1=0 y2=32 />")?;
            write!(f, "<text x={x} y=45>{label} s</text>")
        })
    }

    fn marks(&self, f: &mut Formatter<'_>, time: &Timed, bound: &Bound) -> fmt::Result {
        let (from, to) = (self.at(bound.least_ms), self.at(bound.most_ms));
        write!(f, "<line class=bound x1={from} x2={to} y1=16 y2=16 />")?;
        if bound.most_ms > self.end_ms() {
            write!(f, "<text x=100% dx=8 y=20>▸</text>")?;
        }
        if let Some(x) = time.predicted_ms.map(|it| self.at(it)) {
            write!(f, "<line class=predicted x1={x} x2={x} y1=1 y2=31 />")?;
        }
        let from = self.at(time.ms.saturating_sub(time.error_ms));
        let (to, x) = (time.ms.saturating_add(time.error_ms), self.at(time.ms));
        let to = self.at(to);
        write!(f, "<line class=measured x1={from} x2={to} y1=16 y2=16 />")?;
        write!(f, "<circle class=measured cx={x} cy=16 r=4 />")
    }
}

fn seconds(ms: u64) -> String {
    let tenths = ms.saturating_add(50) / 100;
    format!("{}.{}", tenths / 10, tenths % 10)
}

/// A run with its verdict.
struct Name<'a>(&'a Row);

impl Display for Name<'_> {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        let (row, label) = (self.0, self.0.label());
        let generation = Text(row.generation.as_deref().unwrap_or_default());
        write!(f, "<code>{}</code> {generation} ", Text(&row.case))?;
        write!(f, "<span class='{}'>{label}</span>", row.verdict)
    }
}

/// Text that stays text, also in a quoted attribute: reasons quote what a cluster has said.
struct Text<'a>(&'a str);

impl Display for Text<'_> {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        self.0.chars().try_for_each(|it| match it {
            '<' | '>' | '&' | '"' | '\'' => write!(f, "&#{};", u32::from(it)),
            _ => write!(f, "{it}"),
        })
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
            "what": "it's gone", "ms": 12_000, "error_ms": 3_000, "predicted_ms": 9_000,
            "bound": bound,
        });
        let stored = json!([{
            "case": "failover-timing/node-loss-moves-the-group", "generation": "2022",
            "verdict": "failed", "why": "<script>alert(1)</script>", "times": [time],
        }]);
        let stored: Vec<crate::Kept> = serde_json::from_value(stored).unwrap();
        let page = Html(&Report::of_kept("windows", &stored).unwrap()).to_string();
        for part in [
            "class=bound x1=20.0% x2=100.0%",
            "class=predicted x1=30.0%",
            "class=measured x1=30.0% x2=50.0%",
            "<b>12.0 ± 3.0 s</b>, bound 6.0 to 200.0 s, simulator 9.0 s",
        ] {
            assert!(page.contains(part), "{part}");
        }
        assert!(!page.contains("<script") && !page.contains("it's gone"));
    }
}
