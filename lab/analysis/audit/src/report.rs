//! The results of an audit, as plain data for text, JSON and HTML.
//!
//! An audit plays (simulates) failures on a copy of a cluster. The copy of a real cluster is built
//! from its listing, the PowerShell output that describes it.

use std::collections::{BTreeMap, BTreeSet};

use admin_api::Advice;
use base::{GroupId, NodeId};
use import::{Note, NoteKind};
use serde::Serialize;

use crate::accepted::Accepted;
use crate::baseline::Baseline;
use crate::copies::{self, DataAtRisk};
use crate::failure::{Failure, FailureKind};
use crate::finding::{Finding, FindingKind};
use crate::findings::Damage;
use crate::pauses::StoragePause;
use crate::picture::Picture;
use crate::remedy::Command;
use crate::subject::Subject;
use crate::trial::{Downtime, Outcome};
use crate::unknowns::UnknownFact;

/// Version of the JSON document. It only gains keys.
const VERSION: u32 = 1;

/// The verdict of an audit.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Verdict {
    /// No failure of the kinds in [`Report::fail_on`] takes a role down, and the listing shows no
    /// error.
    Passed,
    /// Such a failure takes a role down, or the listing shows an error.
    Failed,
    /// The input is not sufficient for a verdict.
    Inconclusive,
}

/// The results of an audit.
#[derive(Clone, Debug, Serialize)]
#[serde(rename_all = "kebab-case")]
pub struct Report {
    /// Version of this document.
    pub version: u32,
    /// The cluster's name.
    pub cluster: String,
    /// The release that was simulated.
    pub generation: String,
    /// The verdict.
    pub verdict: Verdict,
    /// The kinds of failures that the verdict is about.
    pub fail_on: Vec<FailureKind>,
    /// What is broken before any failure.
    pub broken: Vec<admin_api::Defect>,
    /// The roles that run now, and were assessed.
    pub roles: Vec<String>,
    /// The differences between the simulated and the listed cluster. If there are any, no failure
    /// is played.
    pub differences: Vec<String>,
    /// One finding for each cause of harm, those that decide the verdict first.
    pub findings: Vec<Finding>,
    /// The entries of the user's file of accepted findings. What they accept is not in `findings`.
    pub accepted: Vec<Accepted>,
    /// The notes that limit the verdict so much that its headline names them.
    pub caveats: Vec<Note>,
    /// The failures that do not decide the verdict and that no cluster design survives, such as
    /// that of the only array, by position in [`Self::failures`].
    pub unavoidable: BTreeSet<usize>,
    /// Facts that were not listed, those that decide the verdict first.
    pub unknowns: Vec<UnknownFact>,
    /// Every failure.
    pub failures: Vec<PlayedFailure>,
    /// How long each array may pause.
    pub storage_pauses: Vec<StoragePause>,
    /// Settings and states that published advice warns of.
    pub advice: Vec<Advice>,
    /// The advice that is neither a finding nor listed as broken.
    #[serde(skip)]
    pub(crate) warnings: Vec<Advice>,
    /// Notes on assumptions, and on settings that are not modelled.
    pub notes: Vec<Note>,
    #[serde(skip)]
    pub(crate) picture: Picture,
}

/// A failure and its worst outcome.
#[derive(Clone, Debug, Serialize)]
#[serde(rename_all = "kebab-case")]
pub struct PlayedFailure {
    /// The description of the failure, such as `node n1 fails`.
    pub failure: String,
    /// The kind of the failure.
    pub kind: FailureKind,
    /// False if the failure was not played itself, but given the outcome of an equivalent one.
    pub played: bool,
    /// Whether no node has quorum afterwards.
    pub stops_cluster: bool,
    /// The roles that are down at any time.
    pub outages: BTreeMap<String, PredictedOutage>,
    /// The roles whose replicated disks lose all nodes of their source, with the writes that only
    /// those had.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub data_at_risk: BTreeMap<String, DataAtRisk>,
    /// The roles that a drain leaves on its node.
    pub undrained: Vec<String>,
    /// The condition under which this outcome occurs, if the failure can also end better.
    pub only_if: Option<String>,
    /// What the longest outage has waited for most, with its setting, if it ended after a minute.
    pub waited: Option<String>,
    /// The invariant that did not hold, which makes the audit inconclusive.
    pub violation: Option<String>,
    /// The longest time in which two nodes ran the same thing; set only if `played` is true.
    pub overlap: Option<lab_report::report::LateStop>,
    /// The position in [`Report::failures`] of the equivalent failure that was played; this
    /// failure's own position if `played` is true.
    #[serde(skip)]
    pub(crate) like: usize,
    /// The events with their times in seconds; empty unless `played` is true.
    #[serde(skip)]
    pub(crate) timeline: Vec<(u64, String)>,
    /// The number of events after the end of `timeline`.
    #[serde(skip)]
    pub(crate) events_omitted: usize,
}

/// The downtime of a role after a failure.
#[derive(Clone, Copy, Debug, PartialEq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub struct PredictedOutage {
    /// The role's total downtime, to a tenth of a second. If the role stays down, the time counts
    /// until the run ends.
    pub seconds: f64,
    /// The part of `seconds` that rests on assumed times for boots, service starts and database
    /// recovery. The rest is the cluster's.
    pub assumed_seconds: f64,
    /// How much longer a client may wait that has the role's former address in its DNS cache.
    pub dns_seconds: u64,
    /// Whether it is still down ten minutes after the cluster has given up the failed part.
    pub stays_down: bool,
}

impl PredictedOutage {
    fn of(downtime: &Downtime) -> Self {
        Self {
            seconds: (downtime.total.as_secs_f64() * 10.0).round() / 10.0,
            assumed_seconds: (downtime.assumed.as_secs_f64() * 10.0).round() / 10.0,
            dns_seconds: downtime.cached.as_secs(),
            stays_down: downtime.stays_down,
        }
    }

    /// Describes the longest of some outages with its parts, such as `42 s (20 s assumed)`.
    pub(crate) fn longest<'a>(all: impl Iterator<Item = &'a Self> + Clone) -> Option<String> {
        let dns = all.clone().map(|it| it.dns_seconds).max()?;
        let longest = all.max_by(|one, other| one.seconds.total_cmp(&other.seconds))?;
        let mut text = format!("{:.0} s", longest.seconds.ceil());
        if longest.assumed_seconds >= 0.5 {
            text += &format!(" ({:.0} s assumed)", longest.assumed_seconds);
        }
        if dns > 0 {
            text += &format!(" plus {dns} s of DNS caching");
        }
        Some(text)
    }
}

impl PlayedFailure {
    /// Returns the length of the longest outage, in seconds.
    pub(crate) fn longest(&self) -> f64 {
        self.outages
            .values()
            .map(|it| it.seconds)
            .fold(0.0, f64::max)
    }

    /// Returns whether a role stays down, or on a drained node.
    pub(crate) fn harms(&self, role: &str) -> bool {
        self.outages.get(role).is_some_and(|it| it.stays_down)
            || self.undrained.iter().any(|it| it == role)
    }

    /// Returns whether the cluster stops, a role stays down, or a drain does not finish.
    #[must_use]
    pub fn does_harm(&self) -> bool {
        self.stops_cluster
            || !self.undrained.is_empty()
            || self.outages.values().any(|it| it.stays_down)
    }
}

/// A failure with its outcome, which may come from playing an equivalent failure.
pub(crate) struct Case<'a> {
    pub(crate) failure: &'a Failure,
    pub(crate) outcome: &'a Outcome,
    pub(crate) is_played: bool,
    /// The position of the equivalent failure that was played; see [`PlayedFailure::like`].
    pub(crate) like: usize,
    pub(crate) counterpart: &'a BTreeMap<GroupId, GroupId>,
}

impl Report {
    pub(crate) fn begin(subject: &Subject, baseline: &Baseline, accepted: Vec<Accepted>) -> Self {
        let model = subject.model();
        let simulated = baseline.snapshot.as_ref();
        let compared = simulated.map_or_else(
            || vec!["the cluster has no quorum in the lab".to_owned()],
            |it| model.map(|model| model.differences(it)).unwrap_or_default(),
        );
        let notes = notes(subject);
        let of_lab = simulated.filter(|_| model.is_none());
        let broken = of_lab.map_or_else(|| subject.defects().to_vec(), admin_api::defects);
        let is_caveat = |note: &&Note| model.is_some_and(|it| it.notes.is_caveat(note));
        Self {
            version: VERSION,
            cluster: baseline.lab.cluster.name.clone(),
            generation: baseline.lab.cluster.generation.to_string(),
            verdict: Verdict::Inconclusive,
            fail_on: Vec::new(),
            broken: [broken, copies::defects(subject, baseline)].concat(),
            roles: baseline
                .roles
                .values()
                .map(|it| subject.name(&it.name).to_owned())
                .collect(),
            differences: compared
                .into_iter()
                .chain(baseline.troubles.iter().cloned())
                .chain(not_running(subject, baseline))
                .collect(),
            findings: Vec::new(),
            accepted,
            caveats: notes.iter().filter(is_caveat).cloned().collect(),
            unavoidable: BTreeSet::new(),
            unknowns: Vec::new(),
            failures: Vec::new(),
            storage_pauses: baseline.pauses.clone(),
            picture: Picture::of(subject, baseline),
            advice: Vec::new(),
            warnings: Vec::new(),
            notes,
        }
    }

    pub(crate) fn add(
        &mut self,
        (subject, baseline): (&Subject, &Baseline),
        case: &Case<'_>,
        damages: &[Damage],
    ) {
        let name = |id: &GroupId| {
            subject
                .name(&baseline.roles[case.counterpart.get(id).unwrap_or(id)].name)
                .to_owned()
        };
        self.add_damages(subject, case, damages, name);
        let node = |id: NodeId| {
            let member = baseline
                .snapshot
                .iter()
                .flat_map(|it| &it.nodes)
                .find(|it| it.id == u32::from(id.number()));
            member.map_or_else(|| id.to_string(), |it| subject.name(&it.name).to_owned())
        };
        self.failures.push(PlayedFailure {
            data_at_risk: copies::at_risk(subject, baseline, case.failure),
            like: case.like,
            timeline: if case.is_played {
                case.outcome.timeline.rows(name, node)
            } else {
                Vec::new()
            },
            events_omitted: case.outcome.timeline.omitted,
            failure: case.failure.words(Some(subject)),
            kind: case.failure.kind(),
            played: case.is_played,
            stops_cluster: case.outcome.stops,
            outages: case
                .outcome
                .roles
                .iter()
                .map(|(id, it)| (name(id), PredictedOutage::of(it)))
                .collect(),
            undrained: case.outcome.undrained.iter().map(name).collect(),
            only_if: case.outcome.condition.map(str::to_owned),
            waited: case.outcome.waited.clone(),
            violation: case.outcome.violation.clone(),
            overlap: case.outcome.overlap.clone().filter(|_| case.is_played),
        });
    }

    /// Adds the harm of the next failure to the findings, without what the user has accepted.
    fn add_damages(
        &mut self,
        subject: &Subject,
        case: &Case<'_>,
        damages: &[Damage],
        name: impl Fn(&GroupId) -> String,
    ) {
        for (at, damage) in damages.iter().enumerate() {
            let mut stops = case.outcome.stops && at == 0;
            let mut roles: BTreeSet<String> = damage.roles.iter().map(&name).collect();
            let has_harm = stops || !roles.is_empty();
            for entry in &mut self.accepted {
                entry.take(&damage.cause, &mut stops, &mut roles);
            }
            if has_harm && !stops && roles.is_empty() {
                continue;
            }
            let failure = self.failures.len();
            let finding = self.finding_of(FindingKind::Failure, &damage.cause);
            if finding.failures.is_empty() {
                finding.change = Some(damage.change.clone());
                finding.is_unavoidable = damage.is_unavoidable;
            }
            finding.stops_cluster |= stops;
            finding.failures.push(failure);
            let is_needed = |it: &&Command| {
                it.role
                    .as_ref()
                    .is_none_or(|it| roles.contains(subject.name(it)))
            };
            for command in damage.fix.iter().filter(is_needed) {
                finding.fix.get_or_insert_default().add(&command.line);
            }
            finding.roles.extend(roles);
        }
    }

    /// Returns the finding with this cause, which is added if it is new.
    pub(crate) fn finding_of(&mut self, kind: FindingKind, cause: &str) -> &mut Finding {
        let is_it = |it: &Finding| it.kind == kind && it.cause == cause;
        let at = self.findings.iter().position(is_it).unwrap_or_else(|| {
            self.findings.push(Finding::new(kind, cause));
            self.findings.len() - 1
        });
        &mut self.findings[at]
    }

    /// Puts the findings that fail the audit first, and moves the failures that no cluster design
    /// survives to `unavoidable`.
    pub(crate) fn rank_findings(&mut self, fail_on: &[FailureKind]) {
        // A stop is printed as one finding with the lesser harm of its cause, so both are accepted.
        let accepted = &self.accepted;
        self.findings
            .retain(|it| !accepted.iter().any(|entry| entry.has_taken_stop(&it.cause)));
        let counts = |at: &usize| {
            fail_on.contains(&self.failures[*at].kind) && self.failures[*at].does_harm()
        };
        self.findings
            .iter_mut()
            .for_each(|it| it.fails = it.failures.iter().any(counts));
        self.findings.sort_by_key(|it| !it.fails);
        let unavoidable = self
            .findings
            .extract_if(.., |it| it.is_unavoidable && !it.fails);
        self.unavoidable = unavoidable.flat_map(|it| it.failures).collect();
        self.fail_on = fail_on.to_vec();
    }

    /// Removes the fix from findings about roles that the audit cannot judge (they have an
    /// inconclusive note). Also clears [`Finding::change`] in findings that have a fix.
    fn withhold_fixes(&mut self) {
        let doubts = self
            .notes
            .iter()
            .filter(|it| it.kind == NoteKind::Inconclusive);
        let doubtful: BTreeSet<&String> = doubts.flat_map(|it| &it.about).collect();
        let findings = self.findings.iter_mut();
        for finding in findings.filter(|it| it.kind == FindingKind::Failure) {
            if !finding.stops_cluster && finding.roles.iter().any(|role| doubtful.contains(role)) {
                let change = "First settle what cannot be judged; no fix is offered until then.";
                (finding.fix, finding.change) = (None, Some(change.to_owned()));
            }
            finding.change.take_if(|_| finding.fix.is_some());
        }
    }

    pub(crate) fn conclude(&mut self, unknowns: Vec<UnknownFact>, is_strict: bool) {
        for note in &mut self.notes {
            if is_strict && note.text == import::UNKNOWN_PROPERTIES {
                note.kind = NoteKind::Inconclusive;
            }
        }
        self.notes
            .splice(0..0, unknowns.iter().map(UnknownFact::note));
        self.notes.sort_by_key(|it| it.kind);
        self.unknowns = unknowns;
        self.withhold_fixes();
        let is_doubtful = self
            .notes
            .iter()
            .any(|it| it.kind == NoteKind::Inconclusive)
            || self.failures.iter().any(|it| it.violation.is_some());
        self.verdict = match () {
            () if self.findings.iter().any(|it| it.fails) => Verdict::Failed,
            () if is_doubtful || !self.differences.is_empty() => Verdict::Inconclusive,
            () => Verdict::Passed,
        };
    }
}

/// Returns the notes of a real cluster under its real names, without the roles that are left out.
fn notes(subject: &Subject) -> Vec<Note> {
    let resources = subject.listed().into_iter().flat_map(|it| &it.resources);
    let left_out = resources.filter(|it| subject.is_left_out(&it.group));
    let left_out = BTreeSet::from_iter(left_out.map(|it| it.name.as_str()));
    let adapt = |mut note: Note| {
        let is_of_cluster = note.about.is_empty();
        note.about
            .retain(|it| !subject.is_left_out(it) && !left_out.contains(it.as_str()));
        note.about
            .iter_mut()
            .for_each(|it| *it = subject.name(it).to_owned());
        (is_of_cluster || !note.about.is_empty()).then_some(note)
    };
    let all = subject
        .model()
        .into_iter()
        .flat_map(|it| it.notes.about_cluster());
    all.filter_map(adapt).collect()
}

/// Returns a message for each role that a lab file starts and that does not come online.
fn not_running<'a>(
    subject: &'a Subject,
    baseline: &'a Baseline,
) -> impl Iterator<Item = String> + 'a {
    let is_lab = subject.model().is_none();
    let running: BTreeSet<&String> = baseline.roles.values().map(|it| &it.name).collect();
    let starts = |it: &&lab_file::model::Group| {
        let is_held = it.priority == lab_file::model::Priority::NoAutoStart
            || it.cold_start != lab_file::model::ColdStart::Always;
        it.start
            && !is_held
            && !it.resources.is_empty()
            && it.name != lab_file::model::core::AVAILABLE_STORAGE
    };
    let groups = baseline
        .lab
        .cluster
        .groups
        .iter()
        .filter(starts)
        .filter(move |it| is_lab && !running.contains(&it.name) && !subject.is_left_out(&it.name));
    groups.map(|it| format!("{} does not come online", it.name))
}
