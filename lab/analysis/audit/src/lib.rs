//! Finds the failures that would take a cluster or its roles down, and fixes for them.
//!
//! Start at [`Audit::of`]. The cluster forms once in the simulator and is compared with its
//! listing, the description taken from the real cluster. Each failure is then played on a clone of
//! the simulation; failures of equivalent nodes are played once. For each outage the audit tries
//! possible fixes and reports the first that works. Before a cluster passes, facts that the listing
//! leaves in doubt are played with their worst value. Errors that the listing shows without any
//! failure join the same list of findings.
//!
//! A [`Rehearsal`] plays one incident from real logs in the same way, for `looksalive why`,
//! and a [`DamagedCopy`] tries the commands that are to bring a cluster back.

mod accepted;
mod baseline;
mod causes;
mod copies;
mod failure;
mod finding;
mod findings;
mod headline;
mod html;
mod pauses;
mod picture;
mod recovery;
mod rehearsal;
mod remedy;
mod report;
mod rules;
mod shown;
mod simulated;
mod step;
mod subject;
mod symmetry;
mod text;
mod trial;
mod unknowns;
mod workers;
mod zones;

use baseline::Baseline;
use findings::Diagnosis;
use symmetry::Symmetry;

pub use accepted::Accepted;
pub use copies::DataAtRisk;
pub use failure::FailureKind;
pub use finding::{Finding, FindingKind, Fix};
pub use pauses::StoragePause;
pub use recovery::{
    Action, DamagedCopy, DownObject, GroupHistory, RepairAttempt, Replica, ReplicatedDisk,
    ReplicationReversal,
};
pub use rehearsal::{Fault, Incident, Prevention, Rehearsal, ResourceFault};
pub use remedy::{NewWitness, string as powershell_string};
pub use report::{PlayedFailure, PredictedOutage, Report, Verdict};
pub use simulated::SimulatedCluster;
pub use subject::Subject;
pub use text::OTHER_FINDINGS;
pub use unknowns::UnknownFact;
pub use workers::in_parallel;

/// The options of an audit.
#[derive(Clone, Debug)]
pub struct Options {
    /// Whether pairs of failures are played too.
    pub pairs: bool,
    /// The kinds of failures that fail the audit if they take a role down.
    pub fail_on: Vec<FailureKind>,
    /// Whether failures are played even if an equivalent one was.
    pub exhaustive: bool,
    /// Whether every fact that the listing lacks is treated as doubtful, even a fact that has a
    /// usual value, and whether an unknown property prevents a pass.
    pub strict: bool,
    /// The node, role or site that has the witness share, or `outside`; overrides the listing.
    pub witness_at: Option<String>,
    /// The node, role or site that has the array, or `outside`; overrides the listing.
    pub array_at: Option<String>,
    /// The findings and roles that the audit is not to fail for.
    pub acceptance: lab_file::Acceptance,
}

impl Default for Options {
    fn default() -> Self {
        Self {
            pairs: false,
            fail_on: vec![FailureKind::Node, FailureKind::Witness],
            exhaustive: false,
            strict: false,
            witness_at: None,
            array_at: None,
            acceptance: lab_file::Acceptance::default(),
        }
    }
}

/// An error that prevents an audit.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Error {
    /// An option names an object that the cluster does not have.
    #[error("{0}")]
    Usage(String),
    /// The simulator cannot build or play the lab.
    #[error("{0}")]
    Lab(String),
}

/// A progress callback. Receives the current phase, and its finished and total number of runs.
pub type Progress<'a> = &'a (dyn Fn(&str, usize, usize) + Sync);

/// A finished audit.
#[derive(Debug)]
pub struct Audit {
    /// The results.
    pub report: Report,
    baseline: Baseline,
    /// The failures in the order of [`Report::failures`]. A failure may be played in several
    /// variants; each entry has the index of the worst variant.
    failures: Vec<(failure::Failure, usize)>,
}

impl Audit {
    /// Audits a cluster, on all processors.
    ///
    /// # Errors
    /// The simulator cannot build the lab, or the options do not fit the cluster.
    pub fn of(subject: &Subject, options: &Options, progress: Progress<'_>) -> Result<Self, Error> {
        progress("forming the cluster", 0, 1);
        let (rest, baseline) = form_without_odd_roles(subject, options)?;
        let accepted = Accepted::all(&options.acceptance, |it| {
            subject.has_role(it, &baseline.lab)
        });
        let subject = &rest;
        let baseline = baseline
            .located(subject, options)?
            .for_drains(subject, &[])?;
        let mut audit = Self {
            report: Report::begin(subject, &baseline, accepted),
            failures: Vec::new(),
            baseline,
        };
        if audit.report.differences.is_empty() {
            audit.play(subject, options, progress)?;
        }
        audit.report.rank_findings(&options.fail_on);
        for at in 0..audit.report.findings.len() {
            audit.report.findings[at].lab = audit.replay(audit.report.findings[at].failures[0])?;
        }
        audit.report.add_shown((subject, &audit.baseline), options);
        audit.note_tight_rules(subject);
        let unknowns =
            unknowns::assess((subject, &audit.baseline), options, &audit.report, progress)?;
        audit.report.conclude(unknowns, options.strict);
        tracing::info!(?audit.report.differences, "verdict: {:?}", audit.report.verdict);
        Ok(audit)
    }

    fn play(
        &mut self,
        subject: &Subject,
        options: &Options,
        progress: Progress<'_>,
    ) -> Result<(), Error> {
        let baseline = &self.baseline;
        let all = failure::all(baseline, options.pairs);
        let symmetry = Symmetry::of(baseline, options.exhaustive);
        let (distinct, classes) = symmetry.classify(&all);
        let outcomes = in_parallel(&distinct, ("simulating failures", progress), |it| {
            trial::worst(baseline, it)
        })?;
        let diagnosis = Diagnosis::of(
            (subject, baseline),
            (&distinct, &outcomes),
            &options.fail_on,
            progress,
        )?;
        // Of each class of equivalent failures, the first is the one that was played.
        let mut played = Vec::new();
        for (at, (failure, class)) in all.iter().zip(classes).enumerate() {
            if class == played.len() {
                played.push(at);
            }
            let counterpart = symmetry.counterparts(distinct[class], failure);
            let case = report::Case {
                failure,
                outcome: &outcomes[class],
                is_played: played[class] == at,
                like: played[class],
                counterpart: &counterpart,
            };
            self.report
                .add((subject, baseline), &case, &diagnosis.damages[class]);
            self.failures
                .push((failure.clone(), outcomes[class].variant));
        }
        Ok(())
    }

    /// Returns a lab file that plays an entry of [`Report::failures`]. A run of that file fails if
    /// a role stays down.
    ///
    /// # Errors
    /// There is no such entry.
    pub fn replay(&self, failure: usize) -> Result<String, Error> {
        let (found, variant) = self
            .failures
            .get(failure)
            .ok_or_else(|| Error::Lab(format!("there is no failure {failure}")))?;
        trial::lab_file(&self.baseline, found, *variant)
    }
}

/// Forms the cluster. Roles that do not get into their listed state are removed, in a few rounds.
fn form_without_odd_roles(
    subject: &Subject,
    options: &Options,
) -> Result<(Subject, Baseline), Error> {
    const ROUNDS_MAX: usize = 3;
    let mut subject = subject.clone();
    let left_out = options.acceptance.left_out.iter();
    subject.left_out = left_out.map(|it| it.role.to_lowercase()).collect();
    let mut baseline = Baseline::form(&subject, &[])?;
    let odd_roles = |subject: &Subject, baseline: &Baseline| {
        Some(
            subject
                .model()?
                .differing_roles(baseline.snapshot.as_ref()?),
        )
    };
    for _ in 0..ROUNDS_MAX {
        let Some(rest) = odd_roles(&subject, &baseline).and_then(|it| subject.without(&it)) else {
            break;
        };
        baseline = Baseline::form(&rest, &[])?;
        subject = rest;
    }
    Ok((subject, baseline))
}
