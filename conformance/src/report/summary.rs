//! A report on one page: what did not pass, then health checks, quorum and failover timing, each
//! row with its expected and its measured value.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use super::{Report, Row};
use crate::case::Verdict;
use crate::measurement::Measurement;
use crate::sources::API;

/// The maximum number of rows per topic, and of listed runs that did not pass.
const ROWS_MAX: usize = 6;

/// The topics, each with the components (id prefixes) of its cases. A topic's rows are taken from
/// its components in turn.
const TOPICS: [(&str, &[&str]); 3] = [
    (
        "Health checks",
        &["looks-alive", "is-alive", "checks", "built-in"],
    ),
    (
        "Quorum",
        &[
            "quorum",
            "dynamic-quorum",
            "witness",
            "quorum-arithmetic",
            "forced",
        ],
    ),
    ("Failover timing", &["failover-timing", "heartbeat"]),
];

/// The cases that best represent their topics; they come before others of the same verdict.
const LEADING: [&str; 17] = [
    "checks/every-node-calls-them-at-their-intervals",
    "looks-alive/a-script-is-called-at-the-interval-of-its-type",
    "is-alive/a-script-is-called-at-the-interval-of-its-type",
    "looks-alive/a-script-is-called-at-its-own-interval",
    "looks-alive/a-script-that-fails-it-gets-is-alive-at-once",
    "looks-alive/a-script-that-fails-only-it-stays-online",
    "is-alive/a-script-that-fails-it-gets-terminate",
    "quorum/votes-follow-from-the-configuration",
    "quorum/the-spare-votes-can-be-lost-at-once",
    "quorum/too-few-votes-end-the-cluster-service",
    "quorum/an-even-split-is-decided-by-the-witness",
    "quorum/never-two-owners",
    "failover-timing/default-detection",
    "failover-timing/a-silent-node-is-removed-in-time",
    "failover-timing/node-loss-moves-the-group",
    "failover-timing/the-witness-is-taken-over-in-time",
    "failover-timing/a-split-is-decided-in-time",
];

const DOCS: &str = "https://learn.microsoft.com/en-us/";

/// Returns the URL of the main document behind a section of the reference, the suite's list of
/// documented facts. docs/sources.md lists these documents.
fn link(section: &str) -> Option<String> {
    let (site, page) = match section {
        "1.1" => (API, "resources-looksalivepollinterval"),
        "1.2" => (API, "resource-failure"),
        "1.4" => (API, "resource-dll-entry-point-functions"),
        "2" => ("https://support.microsoft.com/", "kb/914458"),
        "4.1" => (
            DOCS,
            "windows-server/failover-clustering/manage-cluster-quorum",
        ),
        "4.2" => (
            DOCS,
            "windows-server/storage/storage-spaces/understand-quorum",
        ),
        "4.3" => (API, "clusters-fixquorum"),
        "6.1" | "10" => (API, "clusters-samesubnetthreshold"),
        _ => return None,
    };
    Some(format!("{site}{page}"))
}

/// A run that is shown for its topic.
pub(super) struct Line<'a> {
    pub row: &'a Row,
    pub measurement: &'a Measurement,
    /// The section of the reference that it rests on, and the link to its main document.
    pub source: Option<(&'static str, String)>,
}

/// One of the three topics.
pub(super) struct Topic<'a> {
    pub name: &'static str,
    /// The number of its runs by verdict, as text.
    pub counts: String,
    /// The runs that are shown, worst first.
    pub lines: Vec<Line<'a>>,
}

impl Report {
    pub(super) fn topics(&self) -> impl Iterator<Item = Topic<'_>> {
        TOPICS.into_iter().map(|(name, components)| {
            let rows = self
                .cases
                .iter()
                .filter(|row| components.contains(&row.component()));
            let rows: Vec<&Row> = rows.collect();
            Topic {
                name,
                counts: counts(&rows),
                lines: lines(&rows),
            }
        })
    }
}

fn counts(rows: &[&Row]) -> String {
    let count = |verdict: Verdict| {
        let count = rows.iter().filter(|row| row.verdict == verdict).count();
        (count > 0).then(|| format!("{count} {verdict}"))
    };
    let verdicts = [
        Verdict::Failed,
        Verdict::Inconclusive,
        Verdict::Passed,
        Verdict::NotApplicable,
    ];
    let counts: Vec<String> = verdicts.into_iter().filter_map(count).collect();
    if counts.is_empty() {
        "not run".to_owned()
    } else {
        counts.join(", ")
    }
}

/// Returns the lines to show for a topic, at most `ROWS_MAX`. Each case contributes its worst run,
/// and among runs with that verdict the one on the newest release.
fn lines<'a>(rows: &[&'a Row]) -> Vec<Line<'a>> {
    let mut cases: BTreeMap<&str, &Row> = BTreeMap::new();
    for row in rows
        .iter()
        .filter(|row| row.verdict != Verdict::NotApplicable)
    {
        let known = cases.entry(&row.case).or_insert(row);
        if (row.verdict, &row.generation) > (known.verdict, &known.generation) {
            *known = row;
        }
    }
    let mut places: BTreeMap<&str, usize> = BTreeMap::new();
    let mut lines = Vec::new();
    for row in cases.into_values() {
        let Some(measurement) = &row.measurement else {
            continue;
        };
        let source = row
            .source
            .iter()
            .find_map(|(section, _)| Some((*section, link(section)?)));
        let place = places.entry(row.component()).or_default();
        *place += 1;
        let lead = LEADING.iter().take_while(|it| **it != row.case).count();
        let rank = (Reverse(row.verdict), lead, source.is_none(), *place);
        lines.push((
            rank,
            Line {
                row,
                measurement,
                source,
            },
        ));
    }
    lines.sort_by_key(|(rank, _)| *rank);
    lines
        .into_iter()
        .take(ROWS_MAX)
        .map(|(_, line)| line)
        .collect()
}

/// A [`Report`] that is displayed as one page of text.
#[derive(Debug)]
pub struct Summary<'a>(pub &'a Report);

/// Writes as many lines as fit, and counts the rest.
fn write_first(
    f: &mut fmt::Formatter<'_>,
    mut lines: impl Iterator<Item = impl fmt::Display>,
    what: &str,
) -> fmt::Result {
    lines
        .by_ref()
        .take(ROWS_MAX)
        .try_for_each(|it| writeln!(f, "{it}"))?;
    match lines.count() {
        0 => Ok(()),
        more => writeln!(f, "and {more} more {what}; --format libtest shows all"),
    }
}

impl fmt::Display for Summary<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let report = self.0;
        if let Some(health) = &report.health {
            writeln!(f, "{health}")?;
        }
        let mut open: Vec<&Row> = report
            .cases
            .iter()
            .filter(|it| it.verdict > Verdict::Passed)
            .collect();
        open.sort_by_key(|row| Reverse(row.verdict));
        write_first(f, open.iter(), "that did not pass")?;
        let notes: BTreeSet<_> = report.cases.iter().flat_map(|it| &it.notes).collect();
        write_first(f, notes.iter().map(|it| format!("note: {it}")), "notes")?;
        let differences = report.cases.iter().flat_map(|it| &it.differences);
        write_first(
            f,
            differences.map(|it| format!("differs: {it}")),
            "differences",
        )?;
        let mut sources = BTreeMap::new();
        for Topic {
            name,
            counts,
            lines,
        } in report.topics()
        {
            writeln!(f, "\n{name}: {counts}")?;
            for Line {
                row,
                measurement,
                source,
            } in lines
            {
                let Measurement {
                    what,
                    expected,
                    measured,
                } = measurement;
                let generation = row.generation.as_deref().unwrap_or_default();
                writeln!(f, "  {:<13}{} {generation}", row.verdict, row.case)?;
                let cited = source
                    .as_ref()
                    .map(|it| format!(" [{}]", it.0))
                    .unwrap_or_default();
                writeln!(
                    f,
                    "{:15}{what}: expected {expected}, measured {measured}{cited}",
                    ""
                )?;
                sources.extend(source);
            }
        }
        writeln!(f)?;
        sources
            .iter()
            .try_for_each(|(section, link)| writeln!(f, "[{section}] {link}"))?;
        let resumed = report.resumed.as_ref().map(|it| format!("resumed: {it}"));
        let mut caveats = report.unchecked_line().into_iter().chain(resumed);
        caveats.try_for_each(|line| writeln!(f, "{line}"))?;
        let all: Vec<&Row> = report.cases.iter().collect();
        write!(
            f,
            "{} runs on {} ({}): {}",
            all.len(),
            report.subject,
            counts(&all),
            report.label()
        )
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use base::Generation;

    use super::*;
    use crate::{Heard, Html, Selection, Simulator, run_silently};

    fn run(filter: &str) -> Report {
        let selection = Selection {
            filter: Some(filter.to_owned()),
            generation: Some(Generation::V2022),
            ..Selection::default()
        };
        let nobody: Heard = Arc::new(|_| {});
        run_silently(&selection, &Simulator, 1, &nobody)
    }

    #[test]
    fn a_row_has_the_expected_and_the_measured_value_and_its_source() {
        let report = run("looks-alive/a-script-is-called-at-its-own-interval");
        let (text, page) = (Summary(&report).to_string(), Html(&report).to_string());
        assert!(
            text.contains("interval of LooksAlive: expected 3.000 s, measured 3"),
            "{text}"
        );
        assert!(
            text.contains("Quorum: not run") && text.contains("[1.1] https://"),
            "{text}"
        );
        assert!(
            page.contains("<td>interval of LooksAlive<td>3.000 s<td>3"),
            "{page}"
        );
    }

    #[test]
    fn the_page_has_the_whole_time_of_a_failover_and_the_notes() {
        let mut report = run("failover-timing/");
        report.cases[0].notes.push("it is tuned".into());
        let text = Summary(&report).to_string();
        assert!(text.starts_with("note: it is tuned"), "{text}");
        assert!(text.contains("the group is online there: exp"), "{text}");
        let cases = crate::all_cases();
        assert!(LEADING.iter().all(|id| cases.iter().any(|it| it.id == *id)));
    }

    #[test]
    fn a_failure_comes_first_and_outranks_a_pass_of_a_newer_release() {
        let mut rows = run("failover-timing/").cases;
        let mut failed = rows
            .iter()
            .rfind(|it| it.measurement.is_some())
            .unwrap()
            .clone();
        (failed.verdict, failed.generation) = (Verdict::Failed, Some("2016".into()));
        rows.push(failed.clone());
        let report = Report::in_order("sim", rows);
        let text = Summary(&report).to_string();
        assert!(
            text.starts_with(&format!("failed: {} 2016", failed.case)),
            "{text}"
        );
        let timing = report.topics().last().unwrap();
        assert_eq!(
            (timing.lines[0].row.verdict, timing.lines.len()),
            (Verdict::Failed, ROWS_MAX)
        );
    }
}
