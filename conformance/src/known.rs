//! The user's list of cases that are known to fail, each with a reason.

use std::fmt;

use base::Generation;

use crate::case::Verdict;
use crate::cases;
use crate::report::{Report, Row};

const FORM: &str = "a line is `CASE [RELEASE] [on SUBJECT]: REASON`";

/// The contents of a file of known failures.
#[derive(Debug, Clone)]
pub struct KnownFailures(Vec<Entry>);

#[derive(Debug, Clone)]
struct Entry {
    case: String,
    release: Option<Generation>,
    subject: Option<String>,
    reason: String,
}

/// A line of the file that cannot be used.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct BadLine {
    /// Its number, counted from one.
    pub number: usize,
    /// What is wrong, and what to write instead.
    pub problem: String,
}

impl fmt::Display for BadLine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "line {}: {}", self.number, self.problem)
    }
}

impl std::error::Error for BadLine {}

impl KnownFailures {
    /// Parses the file. Empty lines and those that begin with `#` are skipped.
    ///
    /// # Errors
    /// The first line that lacks a reason, or names a case or a release that does not exist.
    pub fn parse(text: &str) -> Result<Self, BadLine> {
        let all = cases::all();
        let by_id = cases::by_id(&all);
        let parse = |line: &str| {
            let (run, reason) = line.split_once(':').unwrap_or((line, ""));
            let words = Vec::from_iter(run.split_whitespace());
            let (id, release, subject) = match words[..] {
                [id] => (id, None, None),
                [id, "on", subject] => (id, None, Some(subject)),
                [id, release] => (id, Some(release), None),
                [id, release, "on", subject] => (id, Some(release), Some(subject)),
                _ => return Err(FORM.to_owned()),
            };
            let unknown = || format!("there is no case `{id}`; `conformance list` shows the ids");
            let case = by_id.get(id).ok_or_else(unknown)?;
            if reason.trim().is_empty() {
                return Err(format!("the reason is missing; {FORM}"));
            }
            let of_case = |word: &str| {
                let mut all = case.generations.iter().copied();
                all.find(|it| it.label().eq_ignore_ascii_case(word))
                    .ok_or_else(|| {
                        let labels = Vec::from_iter(case.generations.iter().map(|it| it.label()));
                        format!(
                            "the case has no release `{word}`, only {}",
                            labels.join(", ")
                        )
                    })
            };
            Ok(Entry {
                case: case.id.clone(),
                release: release.map(of_case).transpose()?,
                subject: subject.map(str::to_owned),
                reason: reason.trim().replace(char::is_control, " "),
            })
        };
        // Windows begins a file, and each part that is appended to it, with a byte order mark.
        let lines = text
            .lines()
            .map(|it| it.trim_start_matches('\u{feff}').trim());
        let lines = (1..).zip(lines);
        let lines = lines.filter(|(_, line)| !line.is_empty() && !line.starts_with('#'));
        let entries =
            lines.map(|(number, line)| parse(line).map_err(|problem| BadLine { number, problem }));
        entries.collect::<Result<_, _>>().map(Self)
    }

    /// Gives the listed runs that have failed or passed their reasons. An inconclusive run has not
    /// shown the known failure, so it counts as if it were not listed.
    pub fn mark(&self, report: &mut Report) {
        let names = [report.subject.clone(), report.name().to_owned()];
        let is_for = |entry: &&Entry, row: &Row| {
            let is_subject = |it: &String| names.iter().any(|name| name.eq_ignore_ascii_case(it));
            let is_release = |it: Generation| row.generation.as_deref() == Some(it.label());
            entry.case == row.case
                && entry.release.is_none_or(is_release)
                && entry.subject.as_ref().is_none_or(is_subject)
        };
        for row in &mut report.cases {
            if matches!(row.verdict, Verdict::Failed | Verdict::Passed) {
                let entry = self.0.iter().find(|it| is_for(it, row));
                row.known_failure = entry.map(|it| it.reason.clone());
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    const CASE: &str = "quorum/never-two-owners";

    fn marked(list: &str, verdicts: [&str; 2]) -> Report {
        let run = |(release, it)| json!({ "case": CASE, "generation": release, "verdict": it });
        let runs = Vec::from_iter(["2019", "2022"].into_iter().zip(verdicts).map(run));
        let runs: Vec<crate::Kept> = serde_json::from_value(runs.into()).unwrap();
        let mut report = Report::of_kept("sim", &runs).unwrap();
        let list = KnownFailures::parse(&list.replace("CASE", CASE)).unwrap();
        list.mark(&mut report);
        report
    }

    #[test]
    fn only_a_failure_of_the_listed_release_and_subject_is_excused() {
        for (list, verdicts, code) in [
            ("# ours\r\n\r\nCASE: why\r\n", ["failed", "failed"], 0),
            ("CASE 2022 on SIM: why", ["passed", "failed"], 0),
            ("CASE 2022: why", ["failed", "failed"], 1),
            ("CASE on CLU1: why", ["passed", "failed"], 1),
            ("CASE: why", ["inconclusive", "failed"], 2),
        ] {
            let report = marked(list, verdicts);
            assert_eq!(report.exit_code(), code, "{list}");
            assert!(report.label().starts_with("failed"), "{list}");
        }
    }

    #[test]
    fn a_listed_case_is_reported_whether_it_fails_or_passes() {
        let text = marked("CASE: no fencing: yet", ["passed", "failed"]).to_string();
        for line in [
            format!("listed as a known failure, but passed: {CASE} 2019"),
            format!("known failure: {CASE} 2022\n    no fencing: yet"),
        ] {
            assert!(text.contains(&line), "{text}");
        }
    }

    #[test]
    fn a_bad_line_is_named() {
        for (line, problem) in [
            ("CASE", "the reason is missing"),
            ("CASE:  ", "the reason is missing"),
            ("quorum/: all", "there is no case `quorum/`"),
            ("CASE 2021: why", "no release `2021`"),
            ("CASE is broken here: why", "a line is"),
        ] {
            let bad = KnownFailures::parse(&format!("\n{}", line.replace("CASE", CASE)));
            assert!(bad.is_err_and(|it| it.number == 2 && it.problem.contains(problem)));
        }
    }
}
