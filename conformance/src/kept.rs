//! Stored results of runs. They omit what the suite itself knows about each case, such as its title
//! and clauses. They are used to merge the shards of a run, and to resume an interrupted one.

use std::collections::BTreeMap;
use std::fmt;
use std::time::Duration;

use base::Generation;
use serde::{Deserialize, Serialize};

use crate::case::{Case, Verdict};
use crate::cases;
use crate::measurement::{Measurement, NodeMeasurement};
use crate::report::{Report, Row, is_zero};
use crate::timed::Timed;
use crate::timeline::Timeline;

const FIRST_LOST: &str =
    "it passed only when rerun at a lower speed; the first result was not stored";

/// The stored result of one case on one generation.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Kept {
    /// The place of its subject among those of the run, counted from zero.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub subject: usize,
    /// Id of the case.
    pub case: String,
    /// The generation, in the lab file's syntax; empty on a cluster that is not Windows.
    pub generation: String,
    /// The verdict.
    pub verdict: Verdict,
    /// The reason, unless the verdict is `passed`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub why: Option<String>,
    /// As [`Row::slower`].
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub slower: bool,
    /// As [`Row::flaky`].
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub flaky: bool,
    /// As [`Row::voided`].
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub voided: Vec<String>,
    /// As [`Row::unchecked`].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub unchecked: Option<Vec<String>>,
    /// As [`Row::notes`].
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub notes: Vec<String>,
    /// As [`Row::differences`].
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub differences: Vec<String>,
    /// As [`Row::nodes`].
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub nodes: Vec<NodeMeasurement>,
    /// As [`Row::times`].
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub times: Vec<Timed>,
    /// As [`Row::measurement`].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub measurement: Option<Measurement>,
    /// As [`Row::timeline`].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub timeline: Option<Timeline>,
}

impl From<&Row> for Kept {
    fn from(row: &Row) -> Self {
        Self {
            subject: 0,
            case: row.case.clone(),
            generation: row.generation.clone().unwrap_or_default(),
            verdict: row.verdict,
            why: row.why.clone(),
            slower: row.slower,
            flaky: row.flaky,
            voided: row.voided.clone(),
            unchecked: row.unchecked.clone(),
            notes: row.notes.clone(),
            differences: row.differences.clone(),
            nodes: row.nodes.clone(),
            times: row.times.clone(),
            measurement: row.measurement.clone(),
            timeline: row.timeline.clone(),
        }
    }
}

impl Kept {
    /// Returns the case id and generation, as in [`Selection::done`](crate::Selection).
    ///
    /// # Errors
    /// When there is no such generation.
    pub fn run(&self) -> Result<(String, Generation), UnknownRun> {
        let generation = match self.generation.as_str() {
            "" => Generation::NEWEST,
            label => label.parse().map_err(|_| UnknownRun::of(self))?,
        };
        Ok((self.case.clone(), generation))
    }

    fn name(&self) -> String {
        format!("{} {}", self.case, self.generation)
            .trim_end()
            .to_owned()
    }

    fn row(&self, case: &Case, generation: Generation) -> Row {
        // Earlier releases of looksalive stored only the result of the slower rerun, so a stored
        // pass at the lower speed means that the first attempt did not pass.
        let (verdict, why, flaky) = match (self.verdict, self.slower) {
            (Verdict::Passed, true) => (Verdict::Inconclusive, Some(FIRST_LOST.to_owned()), true),
            (verdict, _) => (verdict, self.why.clone(), self.flaky),
        };
        let mut row = Row {
            flaky,
            timeline: self.timeline.clone(),
            slower: self.slower,
            voided: self.voided.clone(),
            unchecked: self.unchecked.clone(),
            notes: self.notes.clone(),
            differences: self.differences.clone(),
            nodes: self.nodes.clone(),
            times: self.times.clone(),
            measurement: self.measurement.clone(),
            ..Row::new(case, generation, verdict, why, Duration::ZERO)
        };
        if self.generation.is_empty() {
            row.leave_windows();
        }
        row
    }
}

/// The results of a report that were taken over from an interrupted run, and not tested again.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Resumed {
    /// The time of their last save, such as `2026-01-31 08:15:00 UTC`.
    pub saved: String,
    /// Each as the id of its case and its generation, with a space between them.
    pub runs: Vec<String>,
}

impl Resumed {
    /// Lists stored results.
    #[must_use]
    pub fn new(kept: &[Kept], saved: String) -> Self {
        let mut runs: Vec<String> = kept.iter().map(Kept::name).collect();
        runs.sort();
        Self { saved, runs }
    }
}

impl fmt::Display for Resumed {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let count = self.runs.len();
        let saved = &self.saved;
        write!(
            f,
            "{count} of the results came from an interrupted run (saved {saved})"
        )
    }
}

/// The error for a stored result whose case or generation this suite does not have.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct UnknownRun(String);

impl UnknownRun {
    fn of(kept: &Kept) -> Self {
        Self(kept.name())
    }
}

impl fmt::Display for UnknownRun {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "the suite of this release has no run `{}`", self.0)
    }
}

impl std::error::Error for UnknownRun {}

impl Report {
    /// Builds the report of each subject from the stored results of all.
    ///
    /// # Errors
    /// As [`Self::of_kept`], and when a result is of none of these subjects.
    pub fn of_each(subjects: &[impl AsRef<str>], kept: &[Kept]) -> Result<Vec<Self>, UnknownRun> {
        if let Some(stray) = kept.iter().find(|it| it.subject >= subjects.len()) {
            return Err(UnknownRun::of(stray));
        }
        let of_subject = |(place, subject): (usize, &_)| {
            let own = kept.iter().filter(|it| it.subject == place).cloned();
            Self::of_kept(AsRef::as_ref(subject), &Vec::from_iter(own))
        };
        subjects.iter().enumerate().map(of_subject).collect()
    }

    /// Builds a report from stored results. A run stored twice counts once, with its worse verdict.
    ///
    /// # Errors
    /// When a result names a case or a generation that this suite does not have.
    pub fn of_kept(subject: &str, kept: &[Kept]) -> Result<Self, UnknownRun> {
        let cases = cases::all();
        let all = cases::by_id(&cases);
        let mut rows: BTreeMap<_, Row> = BTreeMap::new();
        for one in kept {
            let (case, generation) = one.run()?;
            let known = all.get(&case).ok_or_else(|| UnknownRun::of(one))?;
            let key = (&known.id, generation);
            let row = one.row(known, generation);
            if rows.get(&key).is_none_or(|it| it.verdict < row.verdict) {
                rows.insert(key, row);
            }
        }
        Ok(Self::in_order(subject, rows.into_values().collect()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn runs_that_were_kept_make_the_same_report_and_foreign_ones_are_refused() {
        let cases = cases::all();
        let row = |case: &Case, verdict, why: Option<&str>| {
            let why = why.map(str::to_owned);
            Row::new(case, case.generations[0], verdict, why, Duration::ZERO)
        };
        let rows = vec![
            row(&cases[0], Verdict::Passed, None),
            row(&cases[1], Verdict::Failed, Some("nobody came")),
        ];
        let mut kept: Vec<Kept> = rows.iter().map(Kept::from).collect();
        kept.push(kept[0].clone());
        let report = Report::in_order("sim", rows).json().unwrap();
        assert_eq!(
            Report::of_kept("sim", &kept).unwrap().json().unwrap(),
            report
        );
        kept[0].case = "no/such-case".to_owned();
        let error = Report::of_kept("sim", &kept).unwrap_err().to_string();
        assert!(error.contains("`no/such-case "), "{error}");
    }

    #[test]
    fn a_later_pass_of_the_same_run_does_not_replace_its_failure() {
        let case = &cases::all()[0];
        let row = |verdict| Row::new(case, case.generations[0], verdict, None, Duration::ZERO);
        let mut kept = [Verdict::Failed, Verdict::Passed].map(|it| Kept::from(&row(it)));
        for _ in 0..2 {
            let report = Report::of_kept("local", &kept).unwrap();
            assert_eq!((report.verdict, report.cases.len()), (Verdict::Failed, 1));
            kept.reverse();
        }
    }
}
