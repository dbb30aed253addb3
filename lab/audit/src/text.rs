//! An audit for people: the answer first, then what it rests on.

use std::collections::BTreeMap;
use std::fmt::{self, Write};

use admin::Advice;
use import::{NoteKind, some_of};

use crate::failure::FailureKind;
use crate::report::{Finding, Played, Report, Verdict};

/// Differences that are shown before the rest is counted.
const DIFFERENCES_SHOWN: usize = 12;

impl Report {
    /// The verdict as a sentence.
    #[must_use]
    pub fn summary(&self) -> String {
        let kinds = self
            .fail_on
            .iter()
            .map(ToString::to_string)
            .collect::<Vec<_>>()
            .join(", ");
        match self.verdict {
            Verdict::Passed => {
                let impaired = self.advice.iter().find(|it| it.check == "role-not-online");
                let impaired = impaired.map_or(String::new(), |it| {
                    format!("; not fully online already: {}", some_of(&it.objects))
                });
                format!("passed: no failure of these kinds leaves a role down: {kinds}{impaired}")
            }
            Verdict::Failed => format!(
                "failed: a failure of these kinds stops the cluster or leaves a role down: {kinds}"
            ),
            Verdict::Inconclusive if self.differences.is_empty() => {
                "inconclusive: something that can take a role down cannot be judged".to_owned()
            }
            Verdict::Inconclusive => {
                "inconclusive: the lab is not in the state of the cluster, so no failure was played"
                    .to_owned()
            }
        }
    }

    /// What a finding of this report does, and its cause.
    #[must_use]
    pub fn headline(&self, finding: &Finding) -> String {
        let mut failures = finding.failures.iter().map(|at| &self.failures[*at]);
        let harm = match finding.roles.len() {
            _ if finding.stops_cluster => "The cluster stops",
            0 => "An invariant does not hold",
            _ if failures.all(|it| !it.undrained.is_empty()) => "A drain does not finish",
            1 => "A role stays down",
            _ => "Roles stay down",
        };
        format!("{harm}: {}", finding.cause)
    }

    /// The first failures of a finding of this report, as a clause after "when".
    #[must_use]
    pub fn when(&self, finding: &Finding) -> String {
        let words = |at: &usize| {
            let played = &self.failures[*at];
            played.only_if.as_ref().map_or_else(
                || played.failure.clone(),
                |it| format!("{} (if {it})", played.failure),
            )
        };
        let shown: Vec<String> = finding.failures.iter().take(3).map(words).collect();
        match finding.failures.len() - shown.len() {
            0 => shown.join("; "),
            more => format!("{}; and {more} more", shown.join("; ")),
        }
    }

    fn finding(&self, number: usize, finding: &Finding, text: &mut String) -> fmt::Result {
        let mark = if finding.fails {
            ""
        } else {
            " (not part of the verdict)"
        };
        writeln!(
            text,
            "\n{number}. {}{mark}\n   when   {}",
            self.headline(finding),
            self.when(finding)
        )?;
        if !finding.roles.is_empty() {
            writeln!(
                text,
                "   roles  {}, until somebody acts",
                some_of(&finding.roles.iter().cloned().collect::<Vec<_>>())
            )?;
        }
        finding
            .fix
            .iter()
            .flat_map(|it| it.powershell.lines())
            .try_for_each(|it| writeln!(text, "   fix    {it}"))
    }

    /// For each kind of failure that does no lasting harm, the one with the longest outage.
    fn survived(&self) -> Vec<String> {
        let mut kinds = BTreeMap::<FailureKind, Vec<&Played>>::new();
        self.failures
            .iter()
            .filter(|it| !it.does_harm())
            .for_each(|it| kinds.entry(it.kind).or_default().push(it));
        let longest = |it: &Played| it.outages.values().map(|it| it.seconds).fold(0.0, f64::max);
        let line = |(kind, all): (FailureKind, Vec<&Played>)| {
            let worst = all
                .iter()
                .rev()
                .max_by(|one, other| longest(one).total_cmp(&longest(other)))?;
            let of = self.failures.iter().filter(|it| it.kind == kind).count();
            let outage = match worst.outages.len() {
                0 => "no outage".to_owned(),
                roles => format!(
                    "up to {:.0} s, for {} when {}",
                    longest(worst).ceil(),
                    counted(roles, "role"),
                    worst.failure
                ),
            };
            Some(format!(
                "{:<8} {:>3} of {of:<3} {outage}",
                kind.to_string(),
                all.len()
            ))
        };
        kinds.into_iter().filter_map(line).collect()
    }
}

/// What names say stays text on a terminal.
impl fmt::Display for Report {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (roles, failures) = (
            counted(self.roles.len(), "running role"),
            counted(self.failures.len(), "failure"),
        );
        let mut text = format!(
            "{} (release {}, {roles}, {failures})\n{}\n",
            self.cluster,
            self.generation,
            self.summary()
        );
        let more = self
            .differences
            .len()
            .checked_sub(DIFFERENCES_SHOWN + 1)
            .map(|it| format!("and {} more", it + 1));
        section(
            "Differences",
            self.differences
                .iter()
                .take(DIFFERENCES_SHOWN)
                .cloned()
                .chain(more),
            &mut text,
        )?;
        let notes = |kind| {
            self.notes
                .iter()
                .filter(move |it| it.kind == kind)
                .map(ToString::to_string)
        };
        section(
            NoteKind::Inconclusive.heading(),
            notes(NoteKind::Inconclusive),
            &mut text,
        )?;
        (1..)
            .zip(&self.findings)
            .try_for_each(|(number, it)| self.finding(number, it, &mut text))?;
        if self.findings.iter().any(|it| it.fix.is_some()) {
            text +=
                "\nEach fix was verified by simulating it. Nothing was changed on the cluster.\n";
        }
        section("Survived", self.survived().into_iter(), &mut text)?;
        section(
            "Settings to check",
            self.advice
                .iter()
                .map(|it| format!("{}\n    {}", advice(it), it.source)),
            &mut text,
        )?;
        [NoteKind::Assumed, NoteKind::NotModelled]
            .into_iter()
            .try_for_each(|it| section(it.heading(), notes(it), &mut text))?;
        f.write_str(&text.replace(|c: char| c.is_control() && c != '\n', "?"))
    }
}

pub(crate) fn advice(advice: &Advice) -> String {
    let level = if advice.error { "error" } else { "warning" };
    match advice.objects.as_slice() {
        [] => format!("{level}: {}", advice.text),
        objects => format!("{level}: {}: {}", advice.text, some_of(objects)),
    }
}

fn counted(count: usize, noun: &str) -> String {
    format!("{count} {noun}{}", if count == 1 { "" } else { "s" })
}

fn section(heading: &str, lines: impl Iterator<Item = String>, text: &mut String) -> fmt::Result {
    let mut lines = lines.peekable();
    if lines.peek().is_some() {
        writeln!(text, "\n{heading}")?;
    }
    lines.try_for_each(|it| writeln!(text, "  {it}"))
}
