//! Injects faults and operations at every step of an update, a regroup or an arbitration. These
//! protocols last milliseconds, so faults at random times rarely hit them.
//!
//! A race is a short plan of acts (faults and operations) whose last act, the trigger, starts such
//! a protocol. The plan is played once to find the times of the protocol's steps. The world is then
//! cloned at each of these times, and each clone gets one fault, two faults or an operation. Each
//! clone then runs through the safety phase, in which invariants are checked, and the liveness
//! phase, in which the cluster must recover.

mod commands;
mod draw;
#[cfg(test)]
mod tests;

use std::collections::BTreeSet;
use std::time::Duration;

use base::{Rng, Timestamp};
use lab_backend::Backend;
use lab_plan::PlanError;

use super::phases::{Agenda, Run, in_order};
use super::{Act, Failure, SwarmPlan, caught, run_caught};
use crate::World;
use commands::{Ending, SerialOrders, await_answer};

/// The stream number of the random generator that draws pairs of faults and the faults' durations.
const STREAM: u64 = 0x461;
/// A protocol step is used only if it is this close in time to a change of the cluster. That leaves
/// out routine steps such as the renewal of reservations.
const NEAR: Duration = Duration::from_millis(15);
/// How long a run continues after its last fault has healed, before the liveness phase.
const AFTERMATH: Duration = Duration::from_secs(5);

/// The most protocol steps of the trigger at which a competing operation is tried.
const OPERATION_STEPS_MAX: usize = 6;

/// A plan, and the rivals (competing faults or operations) that are tried at each protocol step
/// after its last act.
#[derive(Clone, Debug)]
pub struct Race {
    /// The protocol steps are those between this plan's last act and the end of its safety phase.
    plan: SwarmPlan,
    rivals: Rivals,
}

/// The faults or operations that race with the last act of a plan.
#[derive(Clone, Debug)]
enum Rivals {
    Faults {
        /// Each entry is one fault with several durations, of which one is drawn for each run.
        faults: Vec<Vec<Act>>,
        /// How many pairs of faults are drawn for each step.
        pairs: usize,
    },
    /// Operations, which begin before the last act is answered.
    Operations(Vec<Act>),
}

/// The result of a race.
#[derive(Clone, Debug)]
pub struct RaceOutcome {
    /// The seed.
    pub seed: u64,
    /// The number of steps at which faults or operations were injected.
    pub steps: usize,
    /// How many clones were played.
    pub runs: usize,
    /// The first failure, with a plan that reproduces it from the start.
    pub failure: Option<(SwarmPlan, Failure)>,
}

impl Race {
    /// Tries all rivals at all steps, up to the first failure.
    ///
    /// # Errors
    /// The lab cannot be built.
    pub fn run(&self) -> Result<RaceOutcome, PlanError> {
        let mut outcome = self.nothing_found();
        outcome.runs = 1;
        if let Some(failure) = run_caught(&self.plan).failure {
            outcome.failure = Some((self.plan.clone(), failure));
            return Ok(outcome);
        }
        match &self.rivals {
            Rivals::Faults { faults, pairs } => self.race_faults(faults, *pairs, outcome),
            Rivals::Operations(all) => self.race_operations(all, &self.operation_steps()?, true),
        }
    }

    fn nothing_found(&self) -> RaceOutcome {
        RaceOutcome {
            seed: self.plan.seed,
            steps: 0,
            runs: 0,
            failure: None,
        }
    }

    /// Plays the plan up to its last act, the trigger; returns the run and the acts still to come.
    fn before_trigger<'w>(
        &self,
        watch: &'w mut dyn FnMut(&World) -> bool,
    ) -> Result<(Run<'w>, Agenda<'_>), PlanError> {
        let mut run = Run::new(&self.plan, watch)?;
        let mut acts = in_order(&self.plan.acts);
        let trigger = acts.back().map_or(Duration::ZERO, |(at, _)| *at);
        // The whole plan has already passed, so this part cannot fail.
        let _passed = run.attack(&mut acts, Timestamp::ZERO + trigger);
        Ok((run, acts))
    }

    fn race_faults(
        &self,
        faults: &[Vec<Act>],
        pairs: usize,
        mut outcome: RaceOutcome,
    ) -> Result<RaceOutcome, PlanError> {
        let mut go_on = |_: &_| true;
        let (mut trunk, mut acts) = self.before_trigger(&mut go_on)?;
        let steps = self.fault_steps()?;
        let mut rng = Rng::new(self.plan.seed, STREAM);
        for (place, at) in steps.iter().enumerate() {
            let _passed = trunk.attack(&mut acts, Timestamp::ZERO + *at);
            outcome.steps += 1;
            for faults in injections(faults, pairs, &steps[place..], &mut rng) {
                outcome.runs += 1;
                let plan = self.with(&faults);
                let acts = in_order(acts.iter().copied().chain(&faults));
                let ended = caught(|| Run::fork(&trunk, &mut |_| true).finish(&plan, acts));
                if let Some(failure) = ended.map_or_else(Some, |it| it.failure) {
                    outcome.failure = Some((plan, failure));
                    return Ok(outcome);
                }
            }
        }
        Ok(outcome)
    }

    /// Races each rival operation with the trigger at each of the times in `steps`. If `recovers`
    /// is set, each run continues with the liveness phase.
    fn race_operations(
        &self,
        rivals: &[Act],
        steps: &[Duration],
        recovers: bool,
    ) -> Result<RaceOutcome, PlanError> {
        let mut outcome = self.nothing_found();
        let mut go_on = |_: &_| true;
        let (start, acts) = self.before_trigger(&mut go_on)?;
        let Some((_, trigger)) = acts.back() else {
            return Ok(outcome);
        };
        outcome.steps = steps.len();
        for rival in rivals {
            let mut orders = SerialOrders::new(&start, [trigger, rival]);
            for at in steps {
                outcome.runs += 1;
                let ended = caught(|| {
                    let mut go_on = |_: &_| true;
                    let mut run = Run::fork(&start, &mut go_on);
                    let first = run.act(trigger);
                    run.run_until(Timestamp::ZERO + *at, |_| false)?;
                    let second = run.act(rival);
                    let ending = Ending::of(&mut run, [&first, &second])?;
                    orders.check(ending, &run).map_or(Ok(()), Err)?;
                    if recovers { run.conclude() } else { Ok(()) }
                });
                if let Err(failure) = ended.flatten() {
                    outcome.failure = Some((self.with(&[(*at, rival.clone())]), failure));
                    return Ok(outcome);
                }
            }
            outcome.runs += orders.played();
        }
        Ok(outcome)
    }

    /// Returns the times of the protocol's steps after the trigger.
    fn fault_steps(&self) -> Result<Vec<Duration>, PlanError> {
        let mut changes = BTreeSet::new();
        let mut seen = 0;
        let mut watch = |world: &World| {
            if std::mem::replace(&mut seen, world.changes) != seen {
                changes.insert(world.now());
            }
            true
        };
        let (mut run, mut acts) = self.before_trigger(&mut watch)?;
        run.session.world_mut().record_event_times();
        let _passed = run.attack(&mut acts, Timestamp::ZERO + self.plan.length);
        let mut times = run.world().event_times().to_vec();
        times.dedup();
        times.retain(|at| changes.range(*at - NEAR..=*at + NEAR).next().is_some());
        Ok(times.iter().map(|at| at.since(Timestamp::ZERO)).collect())
    }

    /// Returns the time of the trigger, and the times of some protocol steps before the trigger is
    /// answered.
    fn operation_steps(&self) -> Result<Vec<Duration>, PlanError> {
        let mut go_on = |_: &_| true;
        let (mut run, acts) = self.before_trigger(&mut go_on)?;
        let mut times = vec![run.world().now()];
        run.session.world_mut().record_event_times();
        let begun = acts.back().and_then(|(_, trigger)| run.act(trigger));
        let _passed = await_answer(&mut run, &begun);
        let answered = run.world().now();
        let steps = run.world().event_times().iter();
        times.extend(steps.filter(|it| **it < answered));
        times.dedup();
        let stride = times.len().div_ceil(OPERATION_STEPS_MAX);
        let times = times.into_iter().step_by(stride);
        Ok(times.map(|at| at.since(Timestamp::ZERO)).collect())
    }

    /// Returns the plan with further acts.
    fn with(&self, acts: &[(Duration, Act)]) -> SwarmPlan {
        let mut plan = self.plan.clone();
        plan.acts.extend_from_slice(acts);
        let ends = acts.iter().map(|(at, act)| *at + act.lasts());
        plan.length = plan.length.max(ends.max().unwrap_or_default() + AFTERMATH);
        plan
    }
}

/// Returns the sets of faults to try: each fault alone at the first of `steps`, and some pairs with
/// one fault at the first step and the other at a random step.
fn injections(
    faults: &[Vec<Act>],
    pairs: usize,
    steps: &[Duration],
    rng: &mut Rng,
) -> Vec<Vec<(Duration, Act)>> {
    let act =
        |at: Duration, variants: &Vec<Act>, rng: &mut Rng| Some((at, rng.pick(variants)?.clone()));
    let singles = faults.iter();
    let singles = singles.filter_map(|it| Some(vec![act(steps[0], it, rng)?]));
    let mut all: Vec<_> = singles.collect();
    all.extend((0..pairs).filter_map(|_| {
        let first = act(steps[0], rng.pick(faults)?, rng)?;
        let second = act(*rng.pick(steps)?, rng.pick(faults)?, rng)?;
        Some(vec![first, second])
    }));
    all
}
