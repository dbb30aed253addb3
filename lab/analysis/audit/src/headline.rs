//! Words the verdict of an audit and its reason as one sentence.

use std::collections::BTreeSet;

use base::{counted, some_of};
use import::NoteKind;

use crate::failure::FailureKind;
use crate::report::{PlayedFailure, Report, Verdict};

impl Report {
    /// Returns the verdict with its reason, as one sentence.
    #[must_use]
    pub fn summary(&self) -> String {
        let verdict = match self.verdict {
            Verdict::Passed => "passed",
            Verdict::Failed => "failed",
            Verdict::Inconclusive => "inconclusive",
        };
        format!("{verdict}: {}", self.reason())
    }

    /// Returns the reason for the verdict, as a clause.
    #[must_use]
    pub fn reason(&self) -> String {
        let reason = match self.verdict {
            Verdict::Passed => self.why_passed(),
            Verdict::Failed => self.why_failed(),
            Verdict::Inconclusive => self.why_inconclusive(),
        };
        let applying = || self.accepted.iter().filter(|it| it.applies);
        let left_out = applying().filter(|it| it.cause.is_none());
        let left_out = Vec::from_iter(left_out.flat_map(|it| it.roles.clone()));
        let left_out = (!left_out.is_empty()).then(|| format!("left out: {}", some_of(&left_out)));
        let caveats = self.caveats.iter().map(ToString::to_string);
        let clauses = [reason].into_iter().chain(self.data_at_risk());
        Vec::from_iter(clauses.chain(left_out).chain(caveats)).join("; ")
    }

    /// Returns the number of the user's accepted findings that were found.
    pub(crate) fn accepted_count(&self) -> usize {
        self.accepted
            .iter()
            .filter(|it| it.applies && it.cause.is_some())
            .count()
    }

    fn counted(&self) -> impl Iterator<Item = &PlayedFailure> + Clone {
        self.failures
            .iter()
            .filter(|it| self.fail_on.contains(&it.kind))
    }

    fn why_passed(&self) -> String {
        let who = if self.roles.is_empty() {
            "no role runs; the cluster survives"
        } else {
            "every running role survives"
        };
        let impaired = self.advice.iter().find(|it| it.check == "role-not-online");
        let impaired =
            impaired.map(|it| format!("; not fully online already: {}", some_of(&it.objects)));
        let broken = Vec::from_iter(self.broken.iter().map(|it| it.text.clone()));
        let broken = (!broken.is_empty()).then(|| format!("; broken now: {}", some_of(&broken)));
        let harmful = self
            .findings
            .iter()
            .flat_map(|it| &it.failures)
            .map(|at| &self.failures[*at]);
        let others = self
            .findings
            .first()
            .map(|_| format!(", but not always {}", kinds(harmful, " or ")));
        let accepted = Some(self.accepted_count()).filter(|it| *it > 0);
        let accepted =
            accepted.map(|it| format!(" (except for {})", counted(it, "accepted finding")));
        format!(
            "{who} {}{}{}{}{}",
            kinds(self.counted(), " and "),
            accepted.unwrap_or_default(),
            others.unwrap_or_default(),
            impaired.unwrap_or_default(),
            broken.unwrap_or_default()
        )
    }

    fn why_failed(&self) -> String {
        // What the user has accepted is in no finding.
        let counts = |at: &usize| self.fail_on.contains(&self.failures[*at].kind);
        let all = self.findings.iter().filter(|it| it.fails);
        let (played, shown): (Vec<_>, Vec<_>) = all.partition(|it| it.failures.iter().any(counts));
        let failing = || played.iter();
        let roles = BTreeSet::from_iter(failing().flat_map(|it| &it.roles));
        let places = BTreeSet::from_iter(failing().flat_map(|it| &it.failures));
        let failures = places.iter().map(|at| &self.failures[**at]);
        let counted = failures.filter(|it| self.fail_on.contains(&it.kind));
        let stops = counted.clone().filter(|it| it.stops_cluster);
        let others = counted.filter(|it| !it.stops_cluster);
        let down = |it: &PlayedFailure| {
            let down = it
                .outages
                .iter()
                .filter(|(role, outage)| outage.stays_down && roles.contains(*role));
            Vec::from_iter(down.map(|(role, _)| role.clone()))
        };
        let behind = |it: &PlayedFailure| {
            Vec::from_iter(it.undrained.iter().filter(|it| roles.contains(it)).cloned())
        };
        let leaves = |roles_of: &dyn Fn(&PlayedFailure) -> Vec<String>, state: &str| {
            let failures = others.clone().filter(|it| !roles_of(it).is_empty());
            let roles =
                Vec::from_iter(failures.clone().flat_map(roles_of).collect::<BTreeSet<_>>());
            (!roles.is_empty()).then(|| {
                format!(
                    "{} leaves {} {state}",
                    kinds(failures, " or "),
                    some_of(&roles)
                )
            })
        };
        let stop = stops
            .clone()
            .next()
            .map(|_| format!("{} stops the cluster", kinds(stops, " or ")));
        let clauses = [stop, leaves(&down, "down"), leaves(&behind, "behind")];
        let shown = shown.iter().map(|it| it.clause());
        Vec::from_iter(clauses.into_iter().flatten().chain(shown)).join("; ")
    }

    fn why_inconclusive(&self) -> String {
        let questions: BTreeSet<&str> = self
            .unknowns
            .iter()
            .filter(|it| it.decides)
            .map(|it| it.question)
            .collect();
        let doubt = self
            .notes
            .iter()
            .find(|it| it.kind == NoteKind::Inconclusive);
        match doubt {
            _ if !self.differences.is_empty() => {
                "the lab is not in the state of the cluster, so no failure was tried".to_owned()
            }
            _ if !questions.is_empty() => format!(
                "it is not known {}",
                Vec::from_iter(questions).join(", nor ")
            ),
            Some(doubt) => doubt.to_string(),
            None => "an invariant of the simulator did not hold".to_owned(),
        }
    }
}

/// Lists the kinds of these failures as a phrase, with `last_joint` before the last.
fn kinds<'a>(failures: impl Iterator<Item = &'a PlayedFailure>, last_joint: &str) -> String {
    phrases(failures.map(|it| it.kind), last_joint)
}

/// Lists kinds of failures as a phrase, with `last_joint` before the last.
pub(crate) fn phrases(kinds: impl Iterator<Item = FailureKind>, last_joint: &str) -> String {
    let kinds = BTreeSet::from_iter(kinds);
    let phrases: Vec<&str> = kinds.into_iter().map(FailureKind::phrase).collect();
    match phrases.split_last() {
        Some((last, rest @ [_, ..])) => format!("{}{last_joint}{last}", rest.join(", ")),
        _ => phrases.concat(),
    }
}
