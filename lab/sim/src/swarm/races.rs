//! Faults at every step of an update, a regroup or an arbitration. These last milliseconds, so
//! faults at random times rarely meet one.
//!
//! A race is a short plan whose last act, the trigger, starts such a protocol. It is played once to
//! find the times of its steps. The world is then cloned at each of them, and each clone gets one
//! fault, or two, and goes through both phases of a seed.

mod draw;
#[cfg(test)]
mod tests;

use std::collections::BTreeSet;
use std::time::Duration;

use base::{Rng, Timestamp};
use plan::PlanError;
use play::Backend;
use surroundings::Fault;

use super::phases::{Agenda, Run, in_order};
use super::{Act, Failure, SwarmPlan, caught, run_caught};

/// Random stream of pairs of faults and of how long faults last.
const STREAM: u64 = 0x461;
/// A step counts if it is this close to a change of the cluster, which leaves out routine ones such
/// as the renewal of reservations.
const NEAR: Duration = Duration::from_millis(15);
/// How long a run goes on after its last fault has healed, before the liveness phase.
const AFTERMATH: Duration = Duration::from_secs(5);

/// A plan, and the faults that are tried at each step after its last act.
#[derive(Clone, Debug)]
pub struct Race {
    /// Steps are taken from its last act to the end of its safety phase.
    plan: SwarmPlan,
    /// Each entry is one fault, which may take several rules.
    faults: Vec<Vec<Fault>>,
    /// How long a fault may last; one is drawn for each run.
    durations: Vec<Duration>,
    /// How many pairs of faults are drawn for each step.
    pairs: usize,
}

/// What a race has found.
#[derive(Clone, Debug)]
pub struct RaceOutcome {
    /// The seed.
    pub seed: u64,
    /// At how many steps faults were injected.
    pub steps: usize,
    /// How many clones were played.
    pub runs: usize,
    /// The first failure, with a plan that reproduces it from the start.
    pub failure: Option<(SwarmPlan, Failure)>,
}

impl Race {
    /// The plan without the faults that race with it.
    #[must_use]
    pub fn plan(&self) -> &SwarmPlan {
        &self.plan
    }

    /// Tries all faults at all steps, up to the first failure.
    ///
    /// # Errors
    /// The lab cannot be built.
    pub fn run(&self) -> Result<RaceOutcome, PlanError> {
        let mut go_on = |_: &_| true;
        let mut trunk = Run::new(&self.plan, &mut go_on)?;
        let failure = run_caught(&self.plan).failure;
        let mut outcome = RaceOutcome {
            seed: self.plan.seed,
            steps: 0,
            runs: 1,
            failure: failure.map(|failure| (self.plan.clone(), failure)),
        };
        if outcome.failure.is_some() {
            return Ok(outcome);
        }
        let steps = self.steps()?;
        let (mut acts, mut rng) = (in_order(&self.plan.acts), Rng::new(self.plan.seed, STREAM));
        for (place, at) in steps.iter().enumerate() {
            // It has passed as a whole.
            trunk.attack(&mut acts, Timestamp::ZERO + *at);
            outcome.steps += 1;
            for faults in self.injections(&steps[place..], &mut rng) {
                outcome.runs += 1;
                outcome.failure = self.branch(&trunk, &acts, &faults);
                if outcome.failure.is_some() {
                    return Ok(outcome);
                }
            }
        }
        Ok(outcome)
    }

    /// The times of the steps after the trigger.
    fn steps(&self) -> Result<Vec<Duration>, PlanError> {
        let (mut changes, mut seen) = (BTreeSet::new(), 0);
        let mut watch = |world: &crate::World| {
            if std::mem::replace(&mut seen, world.changes) != seen {
                changes.insert(world.now());
            }
            true
        };
        let mut run = Run::new(&self.plan, &mut watch)?;
        let mut acts = in_order(&self.plan.acts);
        let trigger = acts.back().map_or(Duration::ZERO, |(at, _)| *at);
        run.attack(&mut acts, Timestamp::ZERO + trigger);
        run.world.record_event_times();
        run.attack(&mut acts, Timestamp::ZERO + self.plan.length);
        let mut times = run.world.event_times().to_vec();
        times.dedup();
        times.retain(|at| changes.range(*at - NEAR..=*at + NEAR).next().is_some());
        Ok(times.iter().map(|at| at.since(Timestamp::ZERO)).collect())
    }

    /// Every fault at the first of `steps`, and some pairs whose second fault comes at any of them.
    fn injections(&self, steps: &[Duration], rng: &mut Rng) -> Vec<Vec<(Duration, Act)>> {
        let act = |at: Duration, faults: &Vec<Fault>, rng: &mut Rng| {
            let (faults, lasts) = (faults.clone(), *rng.pick(&self.durations)?);
            Some((at, Act::Break { faults, lasts }))
        };
        let singles = self
            .faults
            .iter()
            .filter_map(|it| Some(vec![act(steps[0], it, rng)?]));
        let mut all: Vec<_> = singles.collect();
        all.extend((0..self.pairs).filter_map(|_| {
            let first = act(steps[0], rng.pick(&self.faults)?, rng)?;
            let second = act(*rng.pick(steps)?, rng.pick(&self.faults)?, rng)?;
            Some(vec![first, second])
        }));
        all
    }

    /// Plays a clone of `trunk`, of whose plan `acts` are left, with further faults.
    fn branch(
        &self,
        trunk: &Run<'_>,
        acts: &Agenda<'_>,
        faults: &[(Duration, Act)],
    ) -> Option<(SwarmPlan, Failure)> {
        let mut plan = self.plan.clone();
        plan.acts.extend_from_slice(faults);
        let ends = faults.iter().map(|(at, act)| match act {
            Act::Break { lasts, .. } => *at + *lasts,
            Act::AdminAction(_) => *at,
        });
        plan.length = ends.max()? + AFTERMATH;
        let outcome = caught(&plan, || {
            let acts = in_order(acts.iter().copied().chain(faults));
            Run::fork(trunk, &mut |_| true).finish(&plan, acts)
        });
        outcome.failure.map(|failure| (plan, failure))
    }
}
