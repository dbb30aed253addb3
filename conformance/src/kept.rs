//! Runs as they are kept between processes: what each came to, without what the suite itself knows
//! of its case. Shards of a run, and a run that was ended, are joined by them.

use std::collections::BTreeMap;
use std::fmt;
use std::time::Duration;

use base::Generation;
use serde::{Deserialize, Serialize};

use crate::case::{Case, Verdict};
use crate::cases;
use crate::report::{Report, Row, Timed};

/// What one case on one generation came to.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Kept {
    /// Id of the case.
    pub case: String,
    /// The generation, in the lab file's word.
    pub generation: String,
    /// The verdict.
    pub verdict: Verdict,
    /// Why it is not `passed`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub why: Option<String>,
    /// Judged with more time for computing.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub slower: bool,
    /// What was measured on a real cluster.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub times: Vec<Timed>,
}

impl From<&Row> for Kept {
    fn from(row: &Row) -> Self {
        Self {
            case: row.case.clone(),
            generation: row.generation.clone().unwrap_or_default(),
            verdict: row.verdict,
            why: row.why.clone(),
            slower: row.slower,
            times: row.times.clone(),
        }
    }
}

impl Kept {
    /// Which run it was, as [`Selection::done`](crate::Selection) has it.
    ///
    /// # Errors
    /// When there is no such generation.
    pub fn run(&self) -> Result<(String, Generation), UnknownRun> {
        let generation = self.generation.parse();
        let generation = generation.map_err(|_| UnknownRun::of(self))?;
        Ok((self.case.clone(), generation))
    }
}

/// A run that this suite does not have.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct UnknownRun(String);

impl UnknownRun {
    fn of(kept: &Kept) -> Self {
        Self(format!("{} {}", kept.case, kept.generation))
    }
}

impl fmt::Display for UnknownRun {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "the suite of this release has no run `{}`", self.0)
    }
}

impl std::error::Error for UnknownRun {}

impl Report {
    /// The report of runs that were kept; one that was kept twice counts once.
    ///
    /// # Errors
    /// When one is of a case or a generation that this suite does not have.
    pub fn of_kept(subject: &str, kept: &[Kept]) -> Result<Self, UnknownRun> {
        let all = cases::all().into_iter().map(|it| (it.id.clone(), it));
        let all: BTreeMap<String, Case> = all.collect();
        let mut rows = BTreeMap::new();
        for one in kept {
            let (case, generation) = one.run()?;
            let known = all.get(&case).ok_or_else(|| UnknownRun::of(one))?;
            let why = one.why.clone();
            let row = Row {
                slower: one.slower,
                times: one.times.clone(),
                ..Row::new(known, generation, one.verdict, why, Duration::ZERO)
            };
            rows.insert((case, generation), row);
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
}
