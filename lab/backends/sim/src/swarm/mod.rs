//! A swarm: many simulated runs with random faults, one per seed. Each seed expands to a plan: a
//! lab with timed faults and operations (acts). The plan runs through a safety phase, in which
//! anything may fail, and a liveness phase, in which nothing does and the cluster must recover.

mod act;
mod conditions;
mod draw;
mod exempted;
mod open_operations;
mod outline;
mod own_checks;
mod phases;
mod races;
mod recovery;
mod shrink;
#[cfg(test)]
mod tests;
mod text;
mod unaided;
mod undo;

use std::num::NonZeroUsize;
use std::panic::{self, AssertUnwindSafe};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use lab_backend::millis::Millis;
use lab_file::model::Lab;
use lab_report::report::FailureKind;
use serde::{Deserialize, Serialize};

use crate::world::Options;

pub use act::{Act, ActKind};
pub use conditions::Reached;
pub use draw::plan;
pub use exempted::Exemptions;
pub use phases::{run, run_kept, run_watched};
pub use races::{Race, RaceOutcome};
pub use shrink::{Reduced, RunFailures, reduce};

/// The parameters of a swarm.
#[derive(Clone, Debug)]
pub struct Swarm {
    /// The lab to test; `None` generates one for each seed.
    pub lab: Option<Lab>,
    /// The first seed.
    pub first_seed: u64,
    /// The number of seeds.
    pub seeds: u64,
    /// This computer's share of the seeds, as (shard number from one, number of shards).
    pub shard: Option<(u64, u64)>,
    /// How long the safety phase lasts, in virtual time.
    pub length: Duration,
    /// The number of threads; `None` for one per core.
    pub threads: Option<NonZeroUsize>,
}

/// The lab and the timed steps that a seed expands to.
#[derive(Clone, Debug)]
pub struct SwarmPlan {
    /// The seed.
    pub seed: u64,
    /// The lab under test.
    pub lab: Lab,
    /// The simulator's options, such as clock drift and the order of simultaneous events.
    pub options: Options,
    /// How long the safety phase lasts.
    pub length: Duration,
    /// The steps of the safety phase, each with its time.
    pub acts: Vec<(Duration, Act)>,
}

impl SwarmPlan {
    /// Returns the same plan with only these acts (steps), numbered from one as the plan prints
    /// them.
    #[must_use]
    pub fn only(&self, acts: &[usize]) -> Self {
        let numbered = (1..).zip(&self.acts);
        let kept = numbered.filter(|(number, _)| acts.contains(number));
        Self {
            acts: kept.map(|(_, act)| act.clone()).collect(),
            lab: self.lab.clone(),
            ..*self
        }
    }

    /// Returns the options of a plan that varies nothing but the seed.
    fn options(seed: u64) -> Options {
        Options {
            keep: false,
            assertions: true,
            by_bytes: false,
            ..Options::new(seed)
        }
    }
}

/// The failure of a seed.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Failure {
    /// The kind of failure.
    pub kind: FailureKind,
    /// The invariant checker that found the failure, if a safety rule was violated.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub invariant: Option<String>,
    /// The ids of the specification clauses that this checker covers.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub clause: Option<String>,
    /// The virtual time at which the run failed.
    pub at: Millis,
    /// The description for people.
    pub what: String,
}

impl Failure {
    /// Returns the failure of a plan that could not be played to its end.
    fn of_assertion(what: &str) -> Self {
        Self {
            kind: FailureKind::Assertion,
            invariant: None,
            clause: None,
            at: Millis(0.0),
            what: what.to_owned(),
        }
    }
}

/// The result of a seed.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Outcome {
    /// The seed.
    pub seed: u64,
    /// Hash of everything that happened.
    pub trace: String,
    /// How many nodes the cluster has.
    pub nodes: usize,
    /// How much virtual time passed.
    pub elapsed: Millis,
    /// The periods in which a resource or an address had two owners at once, but which did not
    /// count as violations, for example because one owner was paused.
    pub exempted: Exemptions,
    /// The rare cluster conditions that the run has reached.
    pub reached: Reached,
    /// Whether a client with `verify` could not read its data back.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub unverified: bool,
    /// The failure of the run, if it failed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub failure: Option<Failure>,
}

impl Swarm {
    /// Iterates over the seeds that this computer runs.
    pub fn own_seeds(&self) -> impl Iterator<Item = u64> + '_ {
        let seeds = self.first_seed..self.first_seed.saturating_add(self.seeds);
        seeds.filter(|seed| match self.shard {
            Some((place, of)) => seed % of.max(1) == place % of.max(1),
            None => true,
        })
    }

    /// Runs all seeds on all cores, and calls `heard` with each outcome as its seed ends. Returns
    /// the outcomes in the order of the seeds.
    pub fn run(&self, heard: impl Fn(&Outcome) + Sync) -> Vec<Outcome> {
        self.for_each_seed(|seed| {
            let outcome = run_caught(&plan(seed, self.lab.as_ref(), self.length));
            heard(&outcome);
            outcome
        })
    }

    /// Does `work` for all seeds on all cores, and returns the results in the order of the seeds.
    pub fn for_each_seed<T: Send>(&self, work: impl Fn(u64) -> T + Sync) -> Vec<T> {
        let seeds: Vec<u64> = self.own_seeds().collect();
        let next = AtomicU64::new(0);
        let results = Mutex::new(Vec::with_capacity(seeds.len()));
        let cores = std::thread::available_parallelism().ok();
        let threads = self.threads.or(cores).map_or(1, NonZeroUsize::get);
        std::thread::scope(|scope| {
            for _ in 0..threads.min(seeds.len()) {
                scope.spawn(|| {
                    while let Some(seed) = take(&next, &seeds) {
                        let result = work(seed);
                        let mut all = results.lock().unwrap_or_else(PoisonError::into_inner);
                        all.push((seed, result));
                    }
                });
            }
        });
        let mut results = results.into_inner().unwrap_or_else(PoisonError::into_inner);
        results.sort_by_key(|(seed, _)| *seed);
        results.into_iter().map(|(_, result)| result).collect()
    }
}

fn take(next: &AtomicU64, seeds: &[u64]) -> Option<u64> {
    let place = usize::try_from(next.fetch_add(1, Ordering::Relaxed)).ok()?;
    seeds.get(place).copied()
}

/// Runs a plan. A failed assertion in a node fails only this seed, not the whole swarm.
#[must_use]
pub fn run_caught(plan: &SwarmPlan) -> Outcome {
    caught(|| run(plan)).unwrap_or_else(|failure| phases::unplayed(plan, failure))
}

/// Calls `run`, and turns a panic into a failure.
fn caught<T>(run: impl FnOnce() -> T) -> Result<T, Failure> {
    panic::catch_unwind(AssertUnwindSafe(run)).map_err(|payload| {
        let text = payload.downcast_ref::<String>().map(String::as_str);
        let text = text.or_else(|| payload.downcast_ref::<&str>().copied());
        Failure::of_assertion(text.unwrap_or("a panic without a message"))
    })
}
