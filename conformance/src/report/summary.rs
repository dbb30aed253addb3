//! A report on one page: what did not pass, then health checks, quorum and failover timing, each
//! row with its expected and its measured value.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use super::family::{FIRST, Family};
use super::{Report, Row};
use crate::case::Verdict;
use crate::measurement::Measurement;

/// The maximum number of rows per topic, and of listed runs that did not pass.
const ROWS_MAX: usize = 6;

/// The number of families that have lines.
const TOPICS: usize = 3;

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

impl Row {
    /// Returns the case's place among those that best represent their families.
    pub(super) fn lead(&self) -> usize {
        LEADING.iter().take_while(|it| **it != self.case).count()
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

/// Returns the cases to show for a family, worst first and at most `ROWS_MAX`, each with those of
/// its runs that have a measurement, worst and newest first. After the leading cases, they are
/// taken from the family's components in turn.
fn shown<'a>(rows: &[&'a Row]) -> Vec<Vec<&'a Row>> {
    let measured = rows.iter().copied();
    let measured =
        measured.filter(|it| it.verdict != Verdict::NotApplicable && it.measurement.is_some());
    let measured = Vec::from_iter(measured);
    let mut places: BTreeMap<&str, usize> = BTreeMap::new();
    let mut cases = Vec::new();
    for runs in measured.chunk_by(|one, two| one.case == two.case) {
        let mut runs = runs.to_vec();
        runs.sort_by_key(|it| Reverse((it.verdict, &it.generation)));
        let worst = runs[0];
        let place = places.entry(worst.component()).or_default();
        *place += 1;
        let rank = (
            Reverse(worst.verdict),
            worst.lead(),
            worst.documents.is_empty(),
            *place,
        );
        cases.push((rank, runs));
    }
    cases.sort_by_key(|(rank, _)| *rank);
    cases
        .into_iter()
        .take(ROWS_MAX)
        .map(|(_, runs)| runs)
        .collect()
}

/// Writes the runs of a case that expect different values, if `is_whole`, and else only the worst.
/// Of releases that expect the same, the newest is shown.
fn write_case(
    f: &mut fmt::Formatter<'_>,
    runs: &[&Row],
    is_whole: bool,
    cited: &str,
) -> fmt::Result {
    let runs = runs
        .iter()
        .filter_map(|row| Some((*row, row.measurement.as_ref()?)));
    let mut runs = Vec::from_iter(runs);
    runs.dedup_by_key(|(row, it)| (row.verdict, &it.expected));
    runs.truncate(if is_whole { ROWS_MAX } else { 1 });
    for (
        row,
        Measurement {
            what,
            expected,
            measured,
        },
    ) in runs
    {
        writeln!(f, "  {:<12} {}", row.label(), row.name())?;
        writeln!(
            f,
            "{:15}{what}: expected {expected}, measured {measured}{cited}",
            ""
        )?;
    }
    Ok(())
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
        let mut sources = Vec::new();
        for (name, _) in FIRST.into_iter().take(TOPICS) {
            let rows = report.cases.iter();
            let rows = Vec::from_iter(rows.filter(|it| Family::of(it).name == name));
            writeln!(f, "\n{name}: {}", counts(&rows))?;
            for (at, runs) in shown(&rows).into_iter().enumerate() {
                let mut cited = String::new();
                for document in runs.iter().take(1).flat_map(|it| &it.documents) {
                    let place = sources.iter().take_while(|it| **it != document).count();
                    sources.extend((place == sources.len()).then_some(document));
                    cited += &format!(" [{}]", place + 1);
                }
                write_case(f, &runs, at == 0, &cited)?;
            }
        }
        writeln!(f)?;
        for (number, it) in (1..).zip(sources) {
            writeln!(
                f,
                "[{number}] {}",
                it.address.as_deref().unwrap_or(it.title)
            )?;
        }
        let resumed = report.resumed.as_ref().map(|it| format!("resumed: {it}"));
        let lines = report.review_lines().chain(report.fact_lines());
        let mut caveats = lines.chain(report.unchecked_line()).chain(resumed);
        caveats.try_for_each(|line| writeln!(f, "{line}"))?;
        let all: Vec<&Row> = report.cases.iter().collect();
        write!(
            f,
            "{} on {} ({}): {}",
            super::counted(all.len(), "run"),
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
    use crate::{Html, RowListener, Selection, Simulator, run_silently};

    fn run(filter: &str) -> Report {
        let selection = Selection {
            filter: Some(filter.to_owned()),
            generation: Some(Generation::V2022),
            ..Selection::default()
        };
        let nobody: RowListener = Arc::new(|_| {});
        run_silently(&selection, &Simulator, 1, &nobody)
    }

    #[test]
    fn a_row_has_the_expected_and_the_measured_value_and_its_source() {
        let report = run("looks-alive/a-script-is-called-at-its-own-interval");
        let text = Summary(&report).to_string();
        let page = Html(&report).to_string();
        assert!(
            text.contains("interval of LooksAlive: expected 3.000 s, measured 3"),
            "{text}"
        );
        assert!(
            text.contains("Quorum: not run") && text.contains("[1] https://"),
            "{text}"
        );
        assert!(
            page.contains("<td>interval of LooksAlive<td>3.000 s<td>3"),
            "{page}"
        );
    }

    #[test]
    fn releases_that_differ_are_all_shown() {
        let selection = Selection {
            filter: Some("failover-timing/default-detection".to_owned()),
            ..Selection::default()
        };
        let nobody: RowListener = Arc::new(|_| {});
        let report = run_silently(&selection, &Simulator, 1, &nobody);
        for text in [Summary(&report).to_string(), Html(&report).to_string()] {
            for time in ["5.880 s", "10.880 s", "20.880 s"] {
                assert!(text.contains(time), "{text}");
            }
        }
    }

    #[test]
    fn a_split_is_measured_by_the_half_that_goes_on_and_every_node_has_a_line() {
        let text = Summary(&run("quorum/an-even-split-is-decided")).to_string();
        assert!(
            text.contains("measured after 2") && text.contains("; quorum on n"),
            "{text}"
        );
        let page = Html(&run("built-in/ip-address")).to_string();
        for line in ["<td>n1<td>restarted", "<td>n2<td>restarted"] {
            assert!(page.contains(line), "{page}");
        }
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
        let timing = shown(&Vec::from_iter(&report.cases));
        assert_eq!(
            (timing[0][0].verdict, timing.len()),
            (Verdict::Failed, ROWS_MAX)
        );
    }
}
