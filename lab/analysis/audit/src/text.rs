//! Formats an audit as text: the verdict first, then the findings and the assumptions.

use std::collections::BTreeMap;
use std::fmt::{self, Write};

use admin_api::Advice;
use base::{counted, some_of};
use import::NoteKind;

use crate::failure::FailureKind;
use crate::finding::{Finding, FindingKind};
use crate::report::{PlayedFailure, PredictedOutage, Report, Verdict};

/// The number of differences that are listed before the rest is counted.
const DIFFERENCES_SHOWN: usize = 12;
/// The number of lines of a fix that are listed before the rest is counted.
const FIX_LINES_SHOWN: usize = 8;
/// The ids of the advice checks that even a sound cluster with Windows' defaults fails. They are
/// shown as hints, not as warnings.
const HINTS: [&str; 5] = [
    "migration-network",
    "one-network",
    "role-not-online",
    "shared-monitor",
    "slow-listener",
];

/// The heading above the findings that do not decide the verdict.
pub const OTHER_FINDINGS: &str = "Also found, in failures that do not count";

/// A heading with its lines.
pub(crate) type Section = (&'static str, Vec<Line>);

/// A line of a section.
pub(crate) struct Line {
    pub(crate) text: String,
    /// The URL of the publication that supports the line.
    pub(crate) source: Option<String>,
}

impl From<String> for Line {
    fn from(text: String) -> Self {
        Self { text, source: None }
    }
}

impl Report {
    /// Returns the sentences after the findings, which state the limits of the verdict.
    #[must_use]
    pub fn closing_lines(&self) -> Vec<String> {
        let unavoidable: Vec<String> = self
            .unavoidable
            .iter()
            .map(|at| self.failures[*at].failure.clone())
            .collect();
        let unavoidable = (!unavoidable.is_empty()).then(|| {
            format!(
                "No design survives the loss of its only array or network: {}.",
                some_of(&unavoidable)
            )
        });
        let assumed = self.unknowns.iter().filter(|it| !it.decides).count();
        let assumed = (assumed > 0 && self.verdict == Verdict::Passed).then(|| {
            format!(
                "The pass rests on the usual value of {} that the listing lacks: see Assumed, \
                 or use --strict.",
                counted(assumed, "fact")
            )
        });
        let fixed = self.findings.iter().filter(|it| it.fix.is_some());
        let (played, shown): (Vec<_>, Vec<_>) =
            fixed.partition(|it| it.kind == FindingKind::Failure);
        let verified = match (played.is_empty(), shown.is_empty()) {
            (true, true) => None,
            (false, true) => Some("Each fix was verified by simulating it."),
            (true, false) => Some("No fix was simulated."),
            (false, false) => Some("Only the fixes of failures were verified by simulating them."),
        };
        let verified = verified.map(|it| format!("{it} Nothing was changed on the cluster."));
        [verified, assumed, unavoidable]
            .into_iter()
            .flatten()
            .chain(self.storage_pauses.iter().map(ToString::to_string))
            .collect()
    }

    /// Returns the sections before the findings: what is broken, the data at risk, and what makes
    /// the audit inconclusive.
    pub(crate) fn doubts(&self) -> [Section; 4] {
        let broken = self.broken.iter().map(|it| it.text.clone());
        let broken = first_and_rest(broken, DIFFERENCES_SHOWN, |more| format!("and {more} more"));
        let differences = self.differences.iter().cloned();
        let differences = first_and_rest(differences, DIFFERENCES_SHOWN, |more| {
            format!("and {more} more")
        });
        [
            ("Broken now", broken.into_iter().map(Line::from).collect()),
            self.site_losses(),
            (
                "Differences between the listing and the lab",
                differences.into_iter().map(Line::from).collect(),
            ),
            self.notes_of(NoteKind::Inconclusive),
        ]
    }

    /// Returns the sections on advice and assumptions, which end the report.
    pub(crate) fn remarks(&self) -> [Section; 5] {
        let applying = self.accepted.iter().filter(|it| it.applies);
        let stale = self.accepted.iter().filter(|_| self.differences.is_empty());
        let stale = stale.filter_map(|it| it.staleness().map(Line::from));
        [
            (
                "Accepted",
                applying.map(|it| it.to_string().into()).collect(),
            ),
            ("Accepted, but no longer applies", stale.collect()),
            (
                "Settings to check",
                self.warnings.iter().map(advice).collect(),
            ),
            self.notes_of(NoteKind::Assumed),
            self.notes_of(NoteKind::NotModelled),
        ]
    }

    /// Describes the longest time with two owners, for each kind of failure.
    pub(crate) fn overlaps(&self) -> Section {
        let all = self.failures.iter();
        let mut all: Vec<_> = all
            .filter_map(|it| Some((it, it.overlap.as_ref()?)))
            .collect();
        all.sort_by_key(|(played, it)| (played.kind, std::cmp::Reverse(it.took.duration())));
        all.dedup_by_key(|(played, _)| played.kind);
        let line = |(played, it): (&PlayedFailure, &lab_report::report::LateStop)| {
            format!("when {}: {}", played.failure, it.text).into()
        };
        let lines = all.into_iter().map(line).collect();
        ("Two owners at once, as on Windows", lines)
    }

    fn notes_of(&self, kind: NoteKind) -> Section {
        (
            kind.heading(),
            self.notes
                .iter()
                .filter(|it| it.kind == kind && !it.is_detail)
                .map(|note| note.to_string().into())
                .collect(),
        )
    }

    /// Returns the effect and the cause of a finding of this report.
    #[must_use]
    pub fn headline(&self, finding: &Finding) -> String {
        let mut failures = finding.failures.iter().map(|at| &self.failures[*at]);
        let harm = match finding.roles.len() {
            _ if finding.kind == FindingKind::Setting => "A setting is wrong",
            _ if finding.kind == FindingKind::Unreachable => "Clients do not reach a role",
            _ if finding.kind == FindingKind::Guest => "A guest is no role",
            _ if finding.stops_cluster => "The cluster stops",
            0 => "An invariant does not hold",
            _ if failures.all(|it| !it.undrained.is_empty()) => "A drain does not finish",
            1 => "A role stays down",
            _ => "Roles stay down",
        };
        format!("{harm}: {}", finding.cause)
    }

    /// Returns the first failures of a finding of this report, as a clause to follow "when";
    /// empty if it has none.
    #[must_use]
    pub fn when(&self, finding: &Finding) -> String {
        let words = |at: &usize| {
            let played = &self.failures[*at];
            let mut words = played.failure.clone();
            words.extend(played.only_if.as_ref().map(|it| format!(" (if {it})")));
            let is_milder = finding.stops_cluster && !played.stops_cluster;
            words
                + if is_milder {
                    " (the cluster goes on)"
                } else {
                    ""
                }
        };
        let all = finding.failures.iter().map(words);
        first_and_rest(all, 3, |more| format!("and {more} more")).join("; ")
    }

    fn finding(&self, mark: &str, finding: &Finding, text: &mut String) -> fmt::Result {
        writeln!(text, "\n{mark} {}", one_line(&self.headline(finding)))?;
        let mut roles = some_of(&Vec::from_iter(finding.roles.iter().cloned()));
        if finding.kind == FindingKind::Failure && !roles.is_empty() {
            roles += ", until somebody acts";
        }
        let rows = [
            ("when", self.when(finding)),
            ("where", some_of(&finding.objects)),
            ("roles", roles),
        ];
        for (label, words) in rows.iter().filter(|(_, words)| !words.is_empty()) {
            writeln!(text, "   {label:6} {}", one_line(words))?;
        }
        if let Some(change) = &finding.change {
            writeln!(text, "   change {}", one_line(change))?;
        }
        let lines = finding.fix.iter().flat_map(|it| it.powershell.lines());
        let lines = lines.map(|line| format!("   fix    {line}"));
        let rest = |more| {
            format!(
                "          and {} in --format json",
                counted(more, "more line")
            )
        };
        first_and_rest(lines, FIX_LINES_SHOWN, rest)
            .iter()
            .try_for_each(|line| writeln!(text, "{line}"))
    }

    /// Describes the longest outage for each kind of failure that does no lasting harm.
    fn survived(&self) -> Section {
        let mut kinds = BTreeMap::<FailureKind, Vec<&PlayedFailure>>::new();
        self.failures
            .iter()
            .filter(|it| !it.does_harm())
            .for_each(|it| kinds.entry(it.kind).or_default().push(it));
        let line = |(kind, all): (FailureKind, Vec<&PlayedFailure>)| {
            let worst = all
                .iter()
                .rev()
                .max_by(|one, other| one.longest().total_cmp(&other.longest()))?;
            let of = self.failures.iter().filter(|it| it.kind == kind).count();
            let outage =
                match PredictedOutage::longest(all.iter().flat_map(|it| it.outages.values())) {
                    None => "no outage".to_owned(),
                    Some(time) => format!(
                        "up to {time}, for {} when {}",
                        counted(worst.outages.len(), "role"),
                        worst.failure
                    ),
                };
            let line = format!(
                "{:<10} {:>3} of {of:<3} {outage}",
                kind.to_string(),
                all.len()
            );
            let waited = worst.waited.as_ref().map(|it| format!("{:22}{it}", ""));
            Some([line].into_iter().chain(waited))
        };
        let lines = kinds.into_iter().filter_map(line).flatten().map(Line::from);
        ("Survived", lines.collect())
    }
}

/// Writes the report as text. Control characters in names are replaced, so that a terminal does not
/// execute them.
impl fmt::Display for Report {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let roles = counted(self.roles.len(), "running role");
        let failures = counted(self.failures.len(), "failure");
        let mut text = format!(
            "{} (release {}, {roles}, {failures} simulated)\n{}\n",
            one_line(&self.cluster),
            self.generation,
            one_line(&self.summary())
        );
        self.doubts()
            .iter()
            .try_for_each(|it| section(it, &mut text))?;
        let (decisive, others) = self
            .findings
            .split_at(self.findings.partition_point(|it| it.fails));
        for (number, finding) in (1..).zip(decisive) {
            self.finding(&format!("{number}."), finding, &mut text)?;
        }
        text.extend(
            others
                .first()
                .map(|_| format!("\n{OTHER_FINDINGS} (--fail-on)\n")),
        );
        others
            .iter()
            .try_for_each(|it| self.finding(" -", it, &mut text))?;
        let closing = Vec::from_iter(self.closing_lines().iter().map(|it| one_line(it)));
        text.extend(
            closing
                .first()
                .map(|_| format!("\n{}\n", closing.join("\n"))),
        );
        [self.overlaps(), self.survived()]
            .iter()
            .chain(&self.remarks())
            .try_for_each(|it| section(it, &mut text))?;
        f.write_str(&text.replace(|c: char| c.is_control() && c != '\n', "?"))
    }
}

fn advice(advice: &Advice) -> Line {
    let level = match HINTS.contains(&advice.check.as_str()) {
        true => "hint",
        false => "warning",
    };
    let objects = advice
        .objects
        .first()
        .map(|_| format!(": {}", some_of(&advice.objects)));
    Line {
        text: format!("{level}: {}{}", advice.text, objects.unwrap_or_default()),
        source: Some(advice.source.clone()).filter(|it| !it.is_empty()),
    }
}

/// Returns the first `count` items, and then the result of `rest` for the number of the others.
pub(crate) fn first_and_rest<T>(
    mut items: impl Iterator<Item = T>,
    count: usize,
    rest: impl FnOnce(usize) -> T,
) -> Vec<T> {
    let mut shown = Vec::from_iter(items.by_ref().take(count));
    shown.extend(Some(items.count()).filter(|more| *more > 0).map(rest));
    shown
}

fn section((heading, lines): &Section, text: &mut String) -> fmt::Result {
    if !lines.is_empty() {
        writeln!(text, "\n{heading}")?;
    }
    for line in lines {
        writeln!(text, "  {}", one_line(&line.text))?;
        if let Some(source) = &line.source {
            writeln!(text, "    {source}")?;
        }
    }
    Ok(())
}

/// Replaces line breaks and control characters with `?`.
fn one_line(text: &str) -> String {
    text.replace(
        |c: char| c.is_control() || "\u{2028}\u{2029}".contains(c),
        "?",
    )
}
