//! The summary at the end of a run: the table of stages, the skips, and the counts.

use super::Options;
use super::runner::Outcome;
use super::stages::NAME_WIDTH;
use crate::verdict::Verdict;
use std::fmt;
use std::time::Duration;

pub(super) struct Report {
    outcomes: Vec<Outcome>,
    /// A line for each reason of each skip, tolerated or not.
    skips: Vec<String>,
    took: Duration,
}

impl Report {
    /// Builds the report, and turns skips that the options do not allow into failures.
    pub(super) fn new(mut outcomes: Vec<Outcome>, options: &Options, took: Duration) -> Self {
        let mut skips = Vec::new();
        for Outcome { name, verdict, .. } in &mut outcomes {
            let Verdict::Skipped(reasons) = verdict else {
                continue;
            };
            skips.extend(reasons.iter().map(|why| format!("{name}: {why}")));
            if !reasons.iter().all(|why| options.tolerates(name, why)) {
                *verdict = Verdict::Failed("an unexpected skip, and CI is set".to_owned());
            }
        }
        Self {
            outcomes,
            skips,
            took,
        }
    }

    pub(super) fn failed(&self) -> usize {
        self.count(|it| matches!(it, Verdict::Failed(_)))
    }

    fn count(&self, counts: impl Fn(&Verdict) -> bool) -> usize {
        let verdicts = self.outcomes.iter().map(|it| &it.verdict);
        verdicts.filter(|it| counts(it)).count()
    }

    fn closing_line(&self) -> String {
        let passed = self.count(|it| *it == Verdict::Passed);
        let failed = self.failed();
        let skipped = self.outcomes.len() - passed - failed;
        match skipped {
            0 => format!("{passed} passed, {failed} failed"),
            skipped => format!("{passed} passed, {failed} failed, {skipped} skipped"),
        }
    }
}

impl fmt::Display for Report {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "{:<NAME_WIDTH$}seconds      CPU  verdict", "stage")?;
        for it in &self.outcomes {
            let seconds = it.took.as_secs_f64();
            let cpu = it.cpu_seconds;
            writeln!(
                f,
                "{:<NAME_WIDTH$}{seconds:>7.1}{cpu:>9.1}  {}",
                it.name, it.verdict
            )?;
        }
        let cpu = self
            .outcomes
            .iter()
            .fold(0.0, |sum, it| sum + it.cpu_seconds);
        writeln!(
            f,
            "{:<NAME_WIDTH$}{:>7.1}{cpu:>9.1}\n",
            "total",
            self.took.as_secs_f64()
        )?;
        for skip in &self.skips {
            writeln!(f, "skipped in {skip}")?;
        }
        writeln!(f, "{}", self.closing_line())
    }
}
