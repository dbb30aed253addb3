//! Finds why a failure does harm. The cause is named after the first remedy (configuration change),
//! or pair of remedies, that prevents the harm in the simulator. Remaining harm is explained by the
//! failed component.

use std::collections::BTreeSet;

use base::GroupId;
use import::Location;

use crate::baseline::Baseline;
use crate::causes::{Cause, Harm};
use crate::failure::{Failure, FailureKind};
use crate::remedy::{Command, Effect, Remedy, Search};
use crate::subject::Subject;
use crate::trial::{self, Outcome};
use crate::{Error, Progress, in_parallel};

/// The harm that one failure does through one cause.
#[derive(Clone, Debug)]
pub(crate) struct Damage {
    pub(crate) cause: String,
    pub(crate) fix: Vec<Command>,
    /// Advice on what to change, for the case that there is no fix.
    pub(crate) change: String,
    /// Whether no design of the cluster would prevent it.
    pub(crate) is_unavoidable: bool,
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
        cluster @ (_, baseline): (&Subject, &Baseline),
        (failures, outcomes): (&[&Failure], &[Outcome]),
        fail_on: &[FailureKind],
        progress: Progress<'_>,
    ) -> Result<Self, Error> {
        let mut diagnosis = Self {
            damages: vec![Vec::new(); failures.len()],
            open: outcomes.iter().map(Open::of).collect(),
        };
        let harms = failures
            .iter()
            .zip(outcomes)
            .map(|(failure, outcome)| Harm {
                baseline,
                failure,
                outcome,
            });
        // Before the search for remedies, set unavoidable harm aside, but only for failures that do
        // not decide the verdict. For failures that decide it, every remedy is tried, even enabling
        // a network whose Role is None.
        harms
            .clone()
            .enumerate()
            .filter(|(_, harm)| !fail_on.contains(&harm.failure.kind()))
            .for_each(|(at, it)| diagnosis.explain_unavoidable(at, &it));
        let remedies = Search::of(cluster).map(|it| it.all()).unwrap_or_default();
        let pairs = remedies
            .iter()
            .enumerate()
            .flat_map(|(at, one)| remedies[at + 1..].iter().map(move |other| vec![one, other]));
        for remedies in remedies.iter().map(|it| vec![it]).chain(pairs) {
            diagnosis.try_remedies(cluster, &remedies, failures, progress)?;
        }
        for (at, harm) in harms.enumerate() {
            diagnosis.explain_unavoidable(at, &harm);
            diagnosis.explain_rest(at, &harm);
        }
        Ok(diagnosis)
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
        if jobs.is_empty() {
            return Ok(());
        }
        let causes = Vec::from_iter(remedies.iter().map(|remedy| &remedy.cause));
        let _span = tracing::info_span!("fix", ?causes).entered();
        let Some(changed) = changed(subject, baseline, remedies) else {
            return Ok(());
        };
        let changed = match jobs.iter().any(|at| failures[*at].drained().is_some()) {
            true => changed.for_drains(subject, remedies)?,
            false => changed,
        };
        let outcomes = in_parallel(&jobs, ("trying fixes", progress), |at| {
            trial::worst(&changed, &failures[*at].within(&changed.zones))
        })?;
        for (at, outcome) in jobs.into_iter().zip(outcomes) {
            let helps = self.credit(at, remedies, &outcome);
            tracing::info!(helps, "fix tried against: {}", failures[at].words(None));
        }
        Ok(())
    }

    /// Attributes to `remedies` the harm that no longer occurs with them; false if none.
    fn credit(&mut self, at: usize, remedies: &[&Remedy], outcome: &Outcome) -> bool {
        let open = &mut self.open[at];
        let left = Open::of(outcome);
        let roles: Vec<GroupId> = open.roles.difference(&left.roles).copied().collect();
        if left.stops || outcome.violation.is_some() || (roles.is_empty() && !open.stops) {
            return false;
        }
        let causes: Vec<&str> = remedies.iter().map(|it| it.cause.as_str()).collect();
        // Commands are offered only if each of the combined remedies has commands.
        let is_whole = remedies.iter().all(|it| !it.fix.is_empty());
        self.damages[at].push(Damage {
            cause: causes.join(", and "),
            fix: remedies
                .iter()
                .filter(|_| is_whole)
                .flat_map(|it| it.fix.clone())
                .collect(),
            change: Vec::from_iter(remedies.iter().map(|it| change_of(it))).join(" "),
            is_unavoidable: false,
            roles,
        });
        open.stops = false;
        let left = BTreeSet::from_iter(&left.roles);
        open.roles.retain(|it| left.contains(it));
        true
    }

    fn explain_unavoidable(&mut self, at: usize, harm: &Harm<'_>) {
        let open = &mut self.open[at];
        let damages = &mut self.damages[at];
        // If the stop of the cluster may be avoidable, leave both the stop and the harm to the
        // roles to the search for remedies.
        let stop = harm.unavoidable_stop().filter(|_| open.stops);
        if open.stops && stop.is_none() {
            return;
        }
        stop.into_iter()
            .for_each(|it| add(damages, (it, true), None));
        open.stops = false;
        open.roles.retain(|role| {
            let cause = stop.or_else(|| harm.unavoidable(*role));
            cause
                .map(|it| add(damages, (it, true), Some(*role)))
                .is_none()
        });
    }

    fn explain_rest(&mut self, at: usize, harm: &Harm<'_>) {
        let open = &self.open[at];
        let damages = &mut self.damages[at];
        let stop = open.stops.then(|| harm.why_it_stops());
        let violation = harm.outcome.violation.as_deref();
        for cause in stop.into_iter().chain(violation.map(Cause::without_advice)) {
            add(damages, (cause, false), None);
        }
        for role in &open.roles {
            let cause = stop.unwrap_or_else(|| harm.why_it_stays(*role));
            add(damages, (cause, false), Some(*role));
        }
    }
}

fn change_of(remedy: &Remedy) -> String {
    match remedy.fix.first() {
        Some(command) if remedy.change.is_empty() => format!("Run `{}`.", command.line),
        _ => remedy.change.clone(),
    }
}

/// Adds harm that has no fix.
fn add(
    damages: &mut Vec<Damage>,
    (cause, is_unavoidable): (Cause<'_>, bool),
    role: Option<GroupId>,
) {
    match damages.iter_mut().find(|it| it.cause == cause.text) {
        Some(known) => known.roles.extend(role),
        None => damages.push(Damage {
            cause: cause.text.to_owned(),
            fix: Vec::new(),
            change: cause.change.to_owned(),
            is_unavoidable,
            roles: Vec::from_iter(role),
        }),
    }
}

/// Forms the cluster with remedies applied; `None` if the cluster refuses them or a role no longer
/// runs.
pub(crate) fn changed(
    subject: &Subject,
    baseline: &Baseline,
    remedies: &[&Remedy],
) -> Option<Baseline> {
    let mut changed = Baseline::form(subject, remedies)
        .inspect_err(|why| tracing::info!("the fix is dropped: {why}"))
        .ok()?;
    if !changed.stands_for(baseline) {
        tracing::info!(troubles = ?changed.troubles, "the fix is dropped: something does not run");
        return None;
    }
    changed.array = baseline.array.clone();
    changed.witness = match remedies.iter().any(|it| it.effect == Effect::NewWitness) {
        true => Location::Outside,
        false => baseline.witness.clone(),
    };
    Some(changed)
}
