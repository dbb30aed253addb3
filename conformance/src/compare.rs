//! Compares a run with an earlier one: changed verdicts, and times that have grown.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use serde::{Deserialize, Serialize};

use crate::case::Verdict;
use crate::cases;
use crate::report::{Report, Row, TestedCluster, counted};
use crate::selection::Selection;
use crate::timed::{Timed, seconds};

/// A time has become slower if it has grown by this share and by [`SLOWER_SECONDS`].
const SLOWER_SHARE: f64 = 0.2;
/// More than the interval of polls and heartbeats, between two of which a fault may fall.
const SLOWER_SECONDS: f64 = 2.0;

/// Returns whether a time in seconds has grown by more than two runs of one cluster differ, and by
/// more than the `error` of both measurements together.
#[must_use]
pub fn is_slower(now: f64, before: f64, error: f64) -> bool {
    now - before > SLOWER_SECONDS.max(before * SLOWER_SHARE).max(error)
}

/// The results of an earlier run, as far as they are compared. Its JSON is a part of a report's.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Earlier {
    version: u32,
    date: Option<String>,
    reports: Vec<Subject>,
}

#[derive(Debug, Clone, Serialize, Deserialize)]
struct Subject {
    subject: String,
    cluster: Option<TestedCluster>,
    cases: Vec<Before>,
}

/// The earlier result of a run.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Before {
    case: String,
    generation: Option<String>,
    pub(crate) verdict: Verdict,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    times: Vec<Timed>,
}

/// The changes since an earlier run. They do not affect the verdict.
#[derive(Debug, Clone, Default, Serialize)]
pub struct Comparison {
    /// The subject of the earlier run, with its release and date.
    pub earlier: String,
    /// The number of runs that both have.
    pub runs: usize,
    /// The number of runs that only the earlier one has.
    pub only_before: usize,
    /// The number of runs that only this one has.
    pub only_now: usize,
    /// The number of times that were compared.
    pub times: usize,
    /// The runs whose verdict has changed.
    pub verdicts: Vec<String>,
    /// The times that have grown.
    pub slower: Vec<String>,
    /// The settings of a real cluster that have changed.
    pub settings: Vec<String>,
}

impl Earlier {
    /// Keeps what a later run compares of these reports.
    #[must_use]
    pub fn of(reports: &[Report], date: Option<String>) -> Self {
        let before = |row: &Row| Before {
            case: row.case.clone(),
            generation: row.generation.clone(),
            verdict: row.verdict,
            times: Vec::from_iter(row.times.iter().filter(|it| it.bound.is_some()).cloned()),
        };
        let subject = |report: &Report| Subject {
            subject: report.subject.clone(),
            cluster: report.cluster.clone(),
            cases: report.cases.iter().map(before).collect(),
        };
        Self {
            version: 1,
            date,
            reports: reports.iter().map(subject).collect(),
        }
    }

    /// Reads a report in JSON or HTML.
    ///
    /// # Errors
    /// The text is no report of a version that this program knows.
    pub fn read(text: &str) -> Result<Self, String> {
        let damaged = |why| {
            format!(
                "it is no whole report of `conformance run` ({why}); name the folder of --report"
            )
        };
        let mut json: serde_json::Value =
            serde_json::from_str(&report_html::data_of(text)).map_err(damaged)?;
        if json["version"].as_u64().is_some_and(|it| it > 1) {
            return Err("it is from a newer looksalive".to_owned());
        }
        if json["shards"]["done"] != json["shards"]["of"] {
            return Err("not all of its shards had finished".to_owned());
        }
        if json.get("reports").is_none() {
            let version = &json["version"];
            let date = &json["date"];
            json = serde_json::json!({ "version": version, "date": date, "reports": [json] });
        }
        let mut earlier: Self = serde_json::from_value(json).map_err(damaged)?;
        let all = cases::all();
        let by_id = cases::by_id(&all);
        for row in earlier.reports.iter_mut().flat_map(|it| &mut it.cases) {
            if let Some(case) = by_id.get(&row.case) {
                row.case.clone_from(&case.id);
            }
        }
        Ok(earlier)
    }

    /// Returns whether a subject, which is one `of` so many, has a selected run in common with
    /// these results.
    #[must_use]
    pub fn has_run_of(&self, (name, of): (&str, usize), selection: &Selection) -> bool {
        let runs = selection.runs();
        let releases = BTreeSet::from_iter(runs.iter().map(|(_, release)| release)).len();
        self.subject(name, of).is_some_and(|subject| {
            let earlier = subject.runs(releases);
            let mut runs = runs.iter();
            runs.any(|(case, release)| earlier.find(&case.id, Some(release.label())).is_some())
        })
    }

    /// Fills [`Report::comparison`] of each subject.
    pub fn compare(&self, reports: &mut [Report]) {
        let count = reports.len();
        for report in reports {
            let Some(subject) = self.subject(report.name(), count) else {
                report.comparison = Some(Comparison {
                    earlier: "a report without this subject".to_owned(),
                    only_now: report.cases.len(),
                    ..Comparison::default()
                });
                continue;
            };
            let date = self.date.iter().map(|it| format!(", {it}"));
            let earlier = subject.words() + &String::from_iter(date);
            report.comparison = Some(Comparison {
                earlier: earlier.replace(char::is_control, " "),
                ..subject.compare(report)
            });
        }
    }

    /// Returns the earlier subject of this name. One subject is compared with one of any name.
    fn subject(&self, name: &str, of: usize) -> Option<&Subject> {
        let are_alone = of == 1 && self.reports.len() == 1;
        let mut all = self.reports.iter();
        all.find(|it| are_alone || it.name().eq_ignore_ascii_case(name))
    }
}

/// The earlier runs by case and release. If each side has one release, they are paired whatever
/// those are, so that a cluster can be compared across an upgrade.
struct Runs<'a> {
    by_case: BTreeMap<(&'a str, Option<&'a str>), &'a Before>,
    by_release: bool,
}

impl<'a> Runs<'a> {
    fn find(&self, case: &'a str, release: Option<&'a str>) -> Option<&'a Before> {
        let key = (case, release.filter(|_| self.by_release));
        self.by_case.get(&key).copied()
    }
}

impl Subject {
    fn name(&self) -> &str {
        self.cluster.as_ref().map_or(&self.subject, |it| &it.name)
    }

    fn releases(&self) -> BTreeSet<Option<&str>> {
        self.cases
            .iter()
            .map(|it| it.generation.as_deref())
            .collect()
    }

    fn words(&self) -> String {
        match (&self.cluster, Vec::from_iter(self.releases()).as_slice()) {
            (Some(cluster), _) => format!("{}, {}", cluster.name, cluster.release()),
            (None, [Some(release)]) => format!("{} {release}", self.subject),
            (None, _) => self.subject.clone(),
        }
    }

    fn runs(&self, releases_now: usize) -> Runs<'_> {
        let by_release = releases_now > 1 || self.releases().len() > 1;
        let mut by_case = BTreeMap::new();
        for it in &self.cases {
            let key = (
                it.case.as_str(),
                it.generation.as_deref().filter(|_| by_release),
            );
            // Several former cases may have become one.
            let known: &mut &Before = by_case.entry(key).or_insert(it);
            if it.verdict > known.verdict {
                *known = it;
            }
        }
        Runs {
            by_case,
            by_release,
        }
    }

    fn compare(&self, report: &mut Report) -> Comparison {
        let earlier = self.runs(report.releases().len());
        let mut found = Comparison::default();
        let count = earlier.by_case.len();
        let rows = report.cases.iter();
        let paired = rows.map(|it| earlier.find(&it.case, it.generation.as_deref()).cloned());
        for (before, row) in Vec::from_iter(paired).into_iter().zip(&mut report.cases) {
            match &before {
                Some(before) => found.add(row, before),
                None => found.only_now += 1,
            }
            row.before = before;
        }
        found.only_before = count.saturating_sub(found.runs);
        if let Some((now, before)) = report.cluster.as_ref().zip(self.cluster.as_ref()) {
            found
                .settings
                .extend(now.settings.iter().filter_map(|(name, now)| {
                    let before = before.settings.get(name).filter(|it| *it != now)?;
                    Some(format!("{name} is {now}, before {before}"))
                }));
        }
        found
    }
}

impl Before {
    /// Returns the earlier measurement of a time. Only times with a bound are compared: the others
    /// depend on when in its interval a health check comes.
    pub(crate) fn time(&self, now: &Timed) -> Option<&Timed> {
        let mut times = self.times.iter().filter(|_| now.bound.is_some());
        times.find(|it| it.what == now.what)
    }
}

impl Comparison {
    fn add(&mut self, row: &Row, before: &Before) {
        self.runs += 1;
        let name = row.name();
        if row.verdict != before.verdict {
            let change = format!("{name} is {}, before {}", row.label(), before.verdict);
            self.verdicts.push(change);
        }
        for (now, was) in row
            .times
            .iter()
            .filter_map(|it| Some((it, before.time(it)?)))
        {
            self.times += 1;
            let error = now.error_ms.saturating_add(was.error_ms);
            if is_slower(seconds(now.ms), seconds(was.ms), seconds(error)) {
                let what = &now.what;
                let now = now.with_error();
                let was = was.with_error();
                self.slower
                    .push(format!("{name}: {what} after {now}, before {was}"));
            }
        }
    }

    /// Returns the numbers of changes, and of what was compared.
    pub(crate) fn counts(&self) -> String {
        let mut text = format!(
            "{} of {} changed, {} of {} grew",
            self.verdicts.len(),
            counted(self.runs, "verdict"),
            self.slower.len(),
            counted(self.times, "time")
        );
        for (count, which) in [(self.only_before, "the earlier"), (self.only_now, "this")] {
            if count > 0 {
                text += &format!("; {} only in {which} one", counted(count, "run"));
            }
        }
        text
    }

    /// Returns each change with a word for its kind.
    pub(crate) fn changes(&self) -> impl Iterator<Item = (&'static str, &String)> {
        let kinds = [
            ("changed", &self.verdicts),
            ("slower", &self.slower),
            ("setting", &self.settings),
        ];
        let kinds = kinds.into_iter();
        kinds.flat_map(|(kind, all)| all.iter().map(move |it| (kind, it)))
    }
}

impl fmt::Display for Comparison {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "compared with {}: {}", self.earlier, self.counts())?;
        let mut changes = self.changes();
        changes.try_for_each(|(kind, it)| write!(f, "\n    {kind}: {it}"))
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    const CASE: &str = "failover-timing/a-silent-node-is-removed-in-time";

    fn report(release: &str, verdict: &str, (ms, error_ms): (u64, u64)) -> Report {
        let bound = json!({ "least_ms": 0, "most_ms": 1, "from": "" });
        let times = json!([
            { "what": "it is gone", "ms": ms, "error_ms": error_ms, "bound": bound },
            { "what": "a check comes", "ms": ms * 3, "error_ms": 0 },
        ]);
        let run =
            json!({ "case": CASE, "generation": release, "verdict": verdict, "times": times });
        Report::of_kept("sim", &[serde_json::from_value(run).unwrap()]).unwrap()
    }

    fn changes(now: Report) -> Vec<String> {
        let before = report("2019", "passed", (20_000, 3_000)).json().unwrap();
        let mut now = [now];
        Earlier::read(&before).unwrap().compare(&mut now);
        let comparison = now[0].comparison.as_ref().unwrap();
        assert_eq!((comparison.runs, comparison.times), (1, 1));
        comparison.changes().map(|it| it.1.clone()).collect()
    }

    #[test]
    fn only_a_changed_verdict_and_a_time_that_has_grown_beyond_the_errors_are_named() {
        for time in [(10_000, 0), (23_900, 0), (26_000, 3_000)] {
            assert!(changes(report("2019", "passed", time)).is_empty());
        }
        assert_eq!(
            changes(report("2022", "failed", (40_000, 500))),
            [
                format!("{CASE} 2022 is failed, before passed"),
                format!("{CASE} 2022: it is gone after 40.0 ± 0.5 s, before 20.0 ± 3.0 s"),
            ]
        );
    }

    #[test]
    fn damaged_and_foreign_results_are_refused() {
        let whole = report("2019", "passed", (1, 0)).json().unwrap();
        let misspelt = whole.replace("passed", "pased");
        let unfinished = whole.replacen('{', r#"{"shards": {"done": 1, "of": 2},"#, 1);
        for text in [
            &unfinished,
            "",
            "{}",
            "[]",
            "7",
            "<html>",
            &whole[..whole.len() / 2],
            &misspelt,
        ] {
            assert!(Earlier::read(text).is_err(), "{text}");
        }
    }
}
