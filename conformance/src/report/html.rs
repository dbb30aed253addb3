//! A report as one HTML page without scripts: what failed, each node's measurements, and all cases.

use std::cmp::Reverse;
use std::fmt::{self, Display, Formatter};

use html::{Cell, Page, Text, Tone};

use super::summary::{Line, Topic};
use super::{Report, Row, chart};
use crate::case::Verdict;
use crate::measurement::NodeMeasurement;

/// The number of cases above which a list begins collapsed.
const OPEN_MAX: usize = 200;

/// A [`Report`] that is displayed as a page.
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
        let report = self.0;
        let name = report
            .cluster
            .as_ref()
            .map_or(&report.subject, |it| &it.name);
        Page {
            title: format!("Conformance of {name}"),
            verdict: (report.label(), report.verdict.into()),
            lead: self
                .lead()
                .or_else(|| report.cluster.as_ref().map(|_| report.scope())),
            facts: self.facts(),
            body: fmt::from_fn(|f| self.body(f)).to_string(),
        }
    }

    /// Returns the reason of the worst run that did not pass.
    fn lead(&self) -> Option<String> {
        let open = self
            .0
            .cases
            .iter()
            .filter(|it| it.verdict > Verdict::Passed);
        let row = open.min_by_key(|it| (Reverse(it.verdict), it.nodes.is_empty()))?;
        let (why, _) = split_reason(row.why.as_deref()?);
        Some(match row.nodes.iter().any(|it| it.problem.is_some()) {
            true => why.to_owned(),
            false => format!("“{}” is {}: {why}.", row.title, unmet(row.verdict)),
        })
    }

    fn facts(&self) -> Vec<(&'static str, String)> {
        let (report, mut facts) = (self.0, Vec::new());
        if let Some(cluster) = &report.cluster {
            let settings = cluster
                .settings
                .iter()
                .map(|(name, it)| format!("{name} {it}"));
            facts.extend([
                ("Cluster", format!("{}, {}", cluster.name, cluster.product)),
                ("Nodes", cluster.nodes.join(", ")),
                ("Witness", cluster.witness.clone()),
                ("Settings", settings.collect::<Vec<_>>().join(", ")),
            ]);
        }
        let counts = report.counts.iter().map(|(of, it)| format!("{it} {of}"));
        facts.push(("Profile", report.profile.unwrap_or("none").to_owned()));
        facts.push(("Cases", counts.collect::<Vec<_>>().join(", ")));
        facts.extend(
            report
                .resumed
                .as_ref()
                .map(|it| ("Resumed", it.to_string())),
        );
        facts
    }

    fn body(&self, f: &mut Formatter<'_>) -> fmt::Result {
        if let Some(health) = &self.0.health {
            f.write_str(&html::list("Broken now", &health.lines()))?;
        }
        self.cases(f, "Failed", |it| it.verdict == Verdict::Failed)?;
        self.cases(f, "Inconclusive", |it| it.verdict == Verdict::Inconclusive)?;
        self.nodes(f)?;
        self.cases(f, "Differences", |it| !it.differences.is_empty())?;
        self.topics(f)?;
        chart::write(f, &self.0.cases)?;
        self.cases(f, "Notes", |it| !it.notes.is_empty())?;
        self.cases(f, "Passed", |it| it.verdict == Verdict::Passed)?;
        self.cases(f, "Not applicable", |it| it.verdict < Verdict::Passed)?;
        if let Some(resumed) = &self.0.resumed {
            f.write_str(&html::list("From the interrupted run", &resumed.runs))?;
        }
        let unchecked = self.0.unchecked_line();
        unchecked.map_or(Ok(()), |line| {
            write!(f, "<p class=muted>{}</p>", Text(&line))
        })
    }

    fn cases(&self, f: &mut Formatter<'_>, title: &str, picks: fn(&Row) -> bool) -> fmt::Result {
        let rows: Vec<&Row> = self.0.cases.iter().filter(|it| picks(it)).collect();
        if rows.is_empty() {
            return Ok(());
        }
        let is_open = rows.len() <= OPEN_MAX || rows.iter().all(|it| it.verdict > Verdict::Passed);
        let (open, count) = (if is_open { " open" } else { "" }, rows.len());
        write!(f, "<details{open}><summary>{title} ({count})</summary><dl>")?;
        for row in rows {
            let (why, state) = split_reason(row.why.as_deref().unwrap_or_default());
            write!(f, "<dt>{} <small>{}</small>", Text(&row.title), Name(row))?;
            let remarks = row.differences.iter().chain(&row.notes).map(String::as_str);
            let mut lines = [why].into_iter().chain(remarks).filter(|it| !it.is_empty());
            lines.try_for_each(|it| write!(f, "<dd>{}", Text(it)))?;
            if let Some(state) = state {
                write!(f, "<dd class=muted>State at that time: {}", Text(state))?;
            }
        }
        write!(f, "</dl></details>")
    }

    /// Writes a table for each case that measures every node, with a row for each node.
    fn nodes(&self, f: &mut Formatter<'_>) -> fmt::Result {
        let rows = self.0.cases.iter().filter(|row| !row.nodes.is_empty());
        for (at, row) in rows.enumerate() {
            let heading = if at == 0 { "<h2>Each node</h2>" } else { "" };
            write!(
                f,
                "{heading}<h3>{} <small>{}</small></h3>",
                Text(&row.title),
                Name(row)
            )?;
            let columns = row
                .nodes
                .chunk_by(|a, b| a.measurement.what == b.measurement.what);
            let columns: Vec<&[NodeMeasurement]> = columns.collect();
            let compared = columns.iter().map(|column| &column[0].measurement);
            let heads = compared.clone().map(|it| it.what.as_str());
            let expected = compared.map(|it| Cell::toned(&it.expected, Tone::Muted));
            let mut lines = vec![line(Cell::toned("expected", Tone::Muted), expected)];
            for node in columns[0].iter().map(|it| &it.node) {
                let cells = columns.iter().map(|column| cell(column, node));
                lines.push(line(Cell::plain(node), cells));
            }
            f.write_str(&html::table(["node"].into_iter().chain(heads), lines))?;
        }
        Ok(())
    }

    fn topics(&self, f: &mut Formatter<'_>) -> fmt::Result {
        for Topic {
            name,
            counts,
            lines,
        } in self.0.topics().filter(|topic| !topic.lines.is_empty())
        {
            write!(f, "<h2>{name}</h2><p>{counts}</p>")?;
            write!(
                f,
                "<table><tr><th>case<th>what<th>expected<th>measured<th>source"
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
}

fn unmet(verdict: Verdict) -> &'static str {
    match verdict {
        Verdict::Failed => "not met",
        _ => "not shown",
    }
}

/// Splits a run's reason into the reason itself and the description of the cluster's state that may
/// follow it.
fn split_reason(why: &str) -> (&str, Option<&str>) {
    let parts = why.split_once("; seen: ");
    parts.map_or((why, None), |(why, state)| (why, Some(state)))
}

fn line(head: Cell, cells: impl Iterator<Item = Cell>) -> Vec<Cell> {
    [head].into_iter().chain(cells).collect()
}

fn cell(column: &[NodeMeasurement], node: &str) -> Cell {
    match column.iter().find(|it| it.node == node) {
        Some(it) if it.problem.is_some() => {
            Cell::toned(&format!("✗ {}", it.measurement.measured), Tone::Bad)
        }
        Some(it) => Cell::plain(&it.measurement.measured),
        None => Cell::toned("not measured", Tone::Muted),
    }
}

/// The HTML heading of a run: its case, generation and verdict.
pub(super) struct Name<'a>(pub(super) &'a Row);

impl Display for Name<'_> {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        let (row, label) = (self.0, self.0.label());
        let generation = Text(row.generation.as_deref().unwrap_or_default());
        write!(f, "<code>{}</code> {generation} ", Text(&row.case))?;
        write!(f, "<span class={}>{label}</span>", Tone::from(row.verdict))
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
