//! Why a failure does harm. The cause is the first remedy, or pair of them, that prevents the harm
//! when it is played; what none prevents is explained by what has failed.

use std::collections::BTreeSet;

use admin::Snapshot;
use base::GroupId;
use file::model::NetworkRole;

use crate::baseline::Baseline;
use crate::failure::{Failure, FailureKind};
use crate::remedy::{DISK_ONLY, Remedy, Search};
use crate::report::Fix;
use crate::subject::Subject;
use crate::trial::{self, Outcome};
use crate::{Error, Progress, in_parallel};

/// Harm that one failure does for one cause.
#[derive(Clone, Debug)]
pub(crate) struct Damage {
    pub(crate) cause: String,
    pub(crate) fix: Option<Fix>,
    pub(crate) roles: Vec<GroupId>,
}

/// Harm that is not explained yet.
#[derive(Clone, Debug)]
struct Open {
    stops: bool,
    roles: BTreeSet<GroupId>,
}

impl Open {
    fn of(outcome: &Outcome) -> Self {
        let roles = outcome
            .down()
            .chain(outcome.undrained.iter().copied())
            .collect();
        Self {
            stops: outcome.stops,
            roles,
        }
    }

    fn is_empty(&self) -> bool {
        !self.stops && self.roles.is_empty()
    }
}

/// The damages of each failure that was played.
pub(crate) struct Diagnosis {
    pub(crate) damages: Vec<Vec<Damage>>,
    open: Vec<Open>,
}

impl Diagnosis {
    pub(crate) fn of(
        cluster: (&Subject, &Baseline),
        (failures, outcomes): (&[&Failure], &[Outcome]),
        progress: Progress<'_>,
    ) -> Result<Self, Error> {
        let mut diagnosis = Self {
            damages: vec![Vec::new(); failures.len()],
            open: outcomes.iter().map(Open::of).collect(),
        };
        let remedies = diagnosis.remedies(cluster);
        let pairs = remedies
            .iter()
            .enumerate()
            .flat_map(|(at, one)| remedies[at + 1..].iter().map(move |other| vec![one, other]));
        for remedies in remedies.iter().map(|it| vec![it]).chain(pairs) {
            diagnosis.try_remedies(cluster, &remedies, failures, progress)?;
        }
        for (at, (failure, outcome)) in failures.iter().zip(outcomes).enumerate() {
            diagnosis.explain_rest(cluster.1, at, (failure, outcome));
        }
        Ok(diagnosis)
    }

    fn remedies(&self, (subject, baseline): (&Subject, &Baseline)) -> Vec<Remedy> {
        let harmed = self
            .open
            .iter()
            .flat_map(|it| &it.roles)
            .map(|it| baseline.roles[it].name.as_str())
            .collect();
        let search = baseline.snapshot.as_ref().map(|snapshot| Search {
            subject,
            snapshot,
            lab: &baseline.lab,
            harmed,
        });
        search.map(|it| it.all()).unwrap_or_default()
    }

    fn try_remedies(
        &mut self,
        (subject, baseline): (&Subject, &Baseline),
        remedies: &[&Remedy],
        failures: &[&Failure],
        progress: Progress<'_>,
    ) -> Result<(), Error> {
        let may_help = |open: &Open, remedy: &Remedy| {
            remedy.roles.as_ref().is_none_or(|roles| {
                open.roles
                    .iter()
                    .any(|it| roles.contains(&baseline.roles[it].name))
            })
        };
        let is_job = |at: &usize| {
            !self.open[*at].is_empty() && remedies.iter().all(|it| may_help(&self.open[*at], it))
        };
        let jobs: Vec<usize> = (0..failures.len()).filter(is_job).collect();
        let Some(changed) = (!jobs.is_empty())
            .then(|| changed(subject, baseline, remedies))
            .flatten()
        else {
            return Ok(());
        };
        let outcomes = in_parallel(&jobs, ("trying fixes", progress), |at| {
            trial::worst(&changed, failures[*at])
        })?;
        jobs.into_iter()
            .zip(outcomes)
            .for_each(|(at, outcome)| self.credit(at, remedies, &outcome));
        Ok(())
    }

    /// Puts down to remedies the harm that a failure no longer does with them.
    fn credit(&mut self, at: usize, remedies: &[&Remedy], outcome: &Outcome) {
        let (open, left) = (&mut self.open[at], Open::of(outcome));
        let roles: Vec<GroupId> = open.roles.difference(&left.roles).copied().collect();
        if left.stops || outcome.violation.is_some() || (roles.is_empty() && !open.stops) {
            return;
        }
        let all = |part: fn(&Remedy) -> &String, joint| {
            remedies
                .iter()
                .map(|it| part(it).as_str())
                .collect::<Vec<_>>()
                .join(joint)
        };
        let fix = Some(Fix {
            powershell: all(|it| &it.powershell, "\n"),
        });
        self.damages[at].push(Damage {
            cause: all(|it| &it.cause, ", and "),
            fix,
            roles,
        });
        open.stops = false;
        open.roles.retain(|it| left.roles.contains(it));
    }

    fn explain_rest(
        &mut self,
        baseline: &Baseline,
        at: usize,
        (failure, outcome): (&Failure, &Outcome),
    ) {
        let (open, damages) = (&self.open[at], &mut self.damages[at]);
        let mut add = |cause: String, role: Option<GroupId>| {
            let at = damages
                .iter()
                .position(|it| it.cause == cause)
                .unwrap_or(damages.len());
            damages.extend((at == damages.len()).then(|| Damage {
                cause,
                fix: None,
                roles: Vec::new(),
            }));
            damages[at].roles.extend(role);
        };
        let stop = open.stops.then(|| why_it_stops(baseline, failure));
        stop.iter()
            .chain(&outcome.violation)
            .for_each(|it| add(it.clone(), None));
        for role in &open.roles {
            add(
                stop.clone()
                    .unwrap_or_else(|| why_it_stays(baseline, (failure, outcome), *role)),
                Some(*role),
            );
        }
    }
}

/// The cluster with remedies, if it takes them and all its roles still run.
fn changed(subject: &Subject, baseline: &Baseline, remedies: &[&Remedy]) -> Option<Baseline> {
    let overlays: Vec<String> = remedies.iter().map(|it| it.overlay.clone()).collect();
    let changed = Baseline::form(subject, &overlays).ok()?;
    let runs_all = baseline
        .roles
        .keys()
        .all(|it| changed.roles.contains_key(it));
    (runs_all && changed.troubles.is_empty() && changed.snapshot.is_some()).then_some(changed)
}

fn why_it_stops(baseline: &Baseline, failure: &Failure) -> String {
    let networks = baseline
        .lab
        .networks
        .iter()
        .filter(|it| it.role != NetworkRole::None);
    let is_disk_only = baseline
        .snapshot
        .as_ref()
        .is_some_and(Snapshot::is_disk_only);
    let text = match () {
        () if is_disk_only && failure.has(&[FailureKind::Witness, FailureKind::Array]) => DISK_ONLY,
        () if failure.has(&[FailureKind::Network]) && networks.count() == 1 => {
            "there is only one network"
        }
        () if failure.has(&[FailureKind::Network, FailureKind::Adapter]) => {
            "too few votes can reach each other"
        }
        () => "too few votes remain",
    };
    text.to_owned()
}

fn why_it_stays(
    baseline: &Baseline,
    (failure, outcome): (&Failure, &Outcome),
    role: GroupId,
) -> String {
    let has_pool = baseline
        .snapshot
        .as_ref()
        .is_some_and(|it| !it.pools.is_empty());
    let text = match &baseline.roles[&role] {
        _ if outcome.undrained.contains(&role) => outcome
            .refusal
            .as_deref()
            .unwrap_or("no other node takes the role"),
        role if role.has_storage && failure.has(&[FailureKind::Array]) => {
            "the disks are on one array"
        }
        role if role.has_storage && has_pool => "too little of the pool remains",
        _ if failure.has(&[FailureKind::Network, FailureKind::Adapter]) => {
            "no node that may run the role has its network left"
        }
        _ => "no node that remains can bring the role online",
    };
    text.to_owned()
}
