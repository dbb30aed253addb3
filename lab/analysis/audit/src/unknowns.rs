//! Checks whether the verdict depends on facts that the listings (PowerShell output) of the real
//! cluster lack. Each doubtful fact is played (simulated) with its worst value. If none changes the
//! verdict alone, all of them are played together.

use import::{Fact, Note, NoteKind, Unknown};
use serde::Serialize;

use crate::baseline::Baseline;
use crate::failure::{self, Failure, FailureKind};
use crate::subject::Subject;
use crate::symmetry::Symmetry;
use crate::trial::{self, Outcome};
use crate::{Error, Options, Progress, Report, in_parallel};

/// A fact that was not listed, and that can or does decide the verdict.
#[derive(Clone, Debug, Serialize)]
pub struct UnknownFact {
    /// The question that the fact answers, as a clause: `which nodes have a vote`.
    pub question: &'static str,
    /// The value that the audit has assumed.
    pub assumed: &'static str,
    /// The command or option that provides the fact.
    pub command: &'static str,
    /// The objects that it is about; none if it is about the cluster.
    pub about: Vec<String>,
    /// True if the fact's worst value changes the verdict; false if that value was not played.
    pub decides: bool,
}

impl UnknownFact {
    pub(crate) fn note(&self) -> Note {
        let (kind, text) = match self.decides {
            true => (
                NoteKind::Inconclusive,
                format!("`{}` tells {}", self.command, self.question),
            ),
            false => (
                NoteKind::Assumed,
                format!("{} ({})", self.assumed, self.command),
            ),
        };
        Note {
            kind,
            text,
            about: self.about.clone(),
            is_detail: false,
        }
    }
}

/// Returns the unknown facts to report, without those whose worst value does not change the
/// verdict. Nothing is played unless the audit may still pass.
pub(crate) fn assess(
    (subject, baseline): (&Subject, &Baseline),
    options: &Options,
    report: &Report,
    progress: Progress<'_>,
) -> Result<Vec<UnknownFact>, Error> {
    let Some(all) = subject.model().map(import::Model::unknowns) else {
        return Ok(Vec::new());
    };
    let may_pass = report.differences.is_empty() && report.findings.iter().all(|it| !it.fails);
    let counts_sites = [FailureKind::Site, FailureKind::Split, FailureKind::Pair]
        .iter()
        .any(|it| options.fail_on.contains(it));
    let is_open = |it: &Unknown| match it.fact {
        _ if !all[it].is_empty() && all[it].iter().all(|it| subject.is_left_out(it)) => false,
        Fact::Sites => counts_sites,
        fact if fact.is_about_sites() && baseline.zones.members.is_empty() => false,
        Fact::WitnessServer | Fact::WitnessGuest | Fact::WitnessSite | Fact::NodeAddresses => {
            options.witness_at.is_none()
        }
        Fact::ArrayServer | Fact::ArraySite => options.array_at.is_none(),
        _ => true,
    };
    let is_played = |it: &Unknown| {
        may_pass
            && (it.is_doubtful || options.strict)
            && (counts_sites || !it.fact.is_about_sites())
    };
    let (played, assumed): (Vec<Unknown>, Vec<Unknown>) =
        all.keys().copied().filter(is_open).partition(is_played);
    let harms =
        |unknowns: &[Unknown]| does_harm((subject, baseline, report), unknowns, options, progress);
    let mut decisive = Vec::new();
    for unknown in &played {
        let decides = harms(&[*unknown])?;
        tracing::info!(decides, "not listed: {}", unknown.fact.question());
        decisive.extend(decides.then_some(*unknown));
    }
    if decisive.is_empty() && played.len() > 1 && harms(&played)? {
        decisive = played;
    }
    let fact = |decides| {
        move |it: Unknown| UnknownFact {
            question: it.fact.question(),
            assumed: it.fact.usual(),
            command: it.fact.command(),
            about: all[&it]
                .iter()
                .map(|it| subject.name(it).to_owned())
                .collect(),
            decides,
        }
    };
    Ok(decisive
        .into_iter()
        .map(fact(true))
        .chain(assumed.into_iter().map(fact(false)))
        .collect())
}

/// Returns whether a failure of the kinds in `options.fail_on` does more harm than in the report,
/// if these unknowns have their worst values.
/// Also true if the cluster cannot reach its listed state with those values.
fn does_harm(
    (subject, original, report): (&Subject, &Baseline, &Report),
    unknowns: &[Unknown],
    options: &Options,
    progress: Progress<'_>,
) -> Result<bool, Error> {
    let worse = subject.at_worst(unknowns);
    let baseline = worse.as_ref().and_then(|it| Baseline::form(it, &[]).ok());
    let Some(baseline) = baseline.filter(|it| it.stands_for(original)) else {
        return Ok(true);
    };
    let mut baseline = baseline.located(subject, options)?;
    if let Some(worse) = worse.filter(|_| options.fail_on.contains(&FailureKind::Drain)) {
        baseline = baseline.for_drains(&worse, &[])?;
    }
    let mut failures = failure::all(&baseline, options.pairs);
    failures.retain(|it| options.fail_on.contains(&it.kind()));
    let distinct = Symmetry::of(&baseline, options.exhaustive)
        .classify(&failures)
        .0;
    let outcomes = in_parallel(
        &distinct,
        ("simulating what is not listed", progress),
        |it| trial::worst(&baseline, it),
    )?;
    // Harm that the report has was accepted, or else nothing would be played here.
    let is_new = |(failure, outcome): (&&Failure, &Outcome)| {
        let words = failure.words(Some(subject));
        let Some(known) = report.failures.iter().find(|it| it.failure == words) else {
            return outcome.is_bad();
        };
        let mut roles = outcome.down().chain(outcome.undrained.iter().copied());
        outcome.violation.is_some()
            || (outcome.stops && !known.stops_cluster)
            || roles.any(|it| !known.harms(subject.name(&baseline.roles[&it].name)))
    };
    Ok(distinct.iter().zip(&outcomes).any(is_new))
}
