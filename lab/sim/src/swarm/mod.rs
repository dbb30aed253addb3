//! Many seeds with random faults: each expands to a printable plan, runs through a safety phase in
//! which anything may fail and a liveness phase in which nothing does, and leaves a trace.

mod calls;
mod commands;
mod conditions;
mod draw;
mod exempted;
mod hangs;
mod open_operations;
mod operations;
mod outline;
mod phases;
mod products;
mod properties;
mod races;
mod recovery;
mod requests;
mod shrink;
#[cfg(test)]
mod tests;
mod text;

use std::num::NonZeroUsize;
use std::panic::{self, AssertUnwindSafe};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use bottom::csvfs::PageIo;
use file::model::Lab;
use middle::settings::Witness;
use play::report::{FailureKind, Millis};
use serde::{Deserialize, Serialize};
use surroundings::Fault;
use top::api::AdminCommand;

use crate::world::Options;

pub use commands::Command;
pub use conditions::Reached;
pub use draw::plan;
pub use exempted::Exemptions;
pub use operations::Operation;
pub use phases::{run, run_kept, run_watched};
pub use properties::Setting;
pub use races::{Race, RaceOutcome};
pub use shrink::{Shrunk, minimize, shrink};

/// What a swarm is about.
#[derive(Clone, Debug)]
pub struct Swarm {
    /// The lab whose cluster is attacked; absent: a new outline per seed.
    pub lab: Option<Lab>,
    /// The first seed.
    pub first_seed: u64,
    /// How many seeds.
    pub seeds: u64,
    /// Every how-many-th seed is for this machine, counted from one.
    pub shard: Option<(u64, u64)>,
    /// How long the safety phase lasts, in virtual time.
    pub length: Duration,
    /// How many threads; absent: one per core.
    pub threads: Option<NonZeroUsize>,
}

/// Something that an administrator does in between.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AdminAction {
    /// Moves a group to the best node.
    MoveGroup(base::GroupId),
    /// Takes a group offline.
    OfflineGroup(base::GroupId),
    /// Pauses a node, and moves its groups away or not.
    Pause(base::NodeId, bool),
    /// Ends a pause.
    Resume(base::NodeId),
    /// Declares a resource failed.
    FailResource(base::ResourceId),
    /// Changes what votes beside the nodes; whether the disk counts alone.
    SetQuorum(Witness, bool),
    /// Starts the cluster service of a node that is no active member, so that it only joins.
    PreventQuorum(base::NodeId),
    /// Starts the cluster service of a node that is no active member, with or without quorum.
    ForceQuorum(base::NodeId),
    /// Takes a node out of the cluster's configuration.
    Evict(base::NodeId),
    /// Takes a node that was evicted in again, after what it still had of the cluster was cleared.
    Add(base::NodeId),
    /// Gives a machine the next release, if it still runs that of the functional level.
    Upgrade(base::NodeId),
    /// Raises the functional level of the cluster.
    UpdateFunctionalLevel,
    /// A program on a node reads a page of a shared volume, or writes this to it.
    UseVolume(base::ResourceId, base::NodeId, Option<u64>),
    /// Changes the use of a disk, the witness or the fault domains, or fails groups back.
    Operate(Operation),
    /// Makes the replica on a node the primary of an availability group, by force or not.
    FailOver(base::ResourceId, base::NodeId, bool),
    /// Resumes the replica of an availability group on a node.
    ResumeReplica(base::ResourceId, base::NodeId),
    /// Migrates the virtual machine of a group to the best node.
    Migrate(base::GroupId, base::migration::Migration),
    /// Sets a property.
    Set(Setting),
    /// Gives one of the remaining commands.
    Command(Command),
}

impl AdminAction {
    /// What the administrator asks the cluster for; nothing where the machine is asked, or
    /// where the command depends on what the cluster has by then.
    #[must_use]
    pub fn command(self) -> Option<AdminCommand> {
        Some(match self {
            Self::MoveGroup(group) => AdminCommand::MoveGroup { group, to: None },
            Self::OfflineGroup(group) => AdminCommand::OfflineGroup { group },
            Self::Pause(node, drain) => AdminCommand::PauseNode { node, drain },
            Self::Resume(node) => AdminCommand::ResumeNode {
                node,
                failback: None,
            },
            Self::FailResource(resource) => AdminCommand::FailResource { resource },
            Self::SetQuorum(witness, disk_only) => AdminCommand::SetQuorum {
                witness,
                endpoint: 0,
                disk_only,
            },
            Self::FailOver(resource, to, allow_data_loss) => AdminCommand::FailOverReplica {
                resource,
                to,
                allow_data_loss,
            },
            Self::ResumeReplica(resource, node) => AdminCommand::ResumeReplica { resource, node },
            Self::Migrate(group, migration) => AdminCommand::MigrateMachine {
                group,
                to: None,
                migration,
            },
            Self::Set(setting) => setting.command(),
            Self::Evict(node) => AdminCommand::EvictNode { node },
            Self::UpdateFunctionalLevel => AdminCommand::UpdateFunctionalLevel,
            Self::PreventQuorum(_)
            | Self::ForceQuorum(_)
            | Self::Add(_)
            | Self::Upgrade(_)
            | Self::Command(_)
            | Self::Operate(_) => {
                return None;
            }
            Self::UseVolume(resource, at, value) => {
                let page = 0;
                let write = |value: u64| PageIo::Write {
                    page,
                    data: value.to_be_bytes().to_vec(),
                };
                let io = value.map_or(PageIo::Read { page }, write);
                AdminCommand::VolumeIo { resource, at, io }
            }
        })
    }
}

/// One thing that a plan does.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Act {
    /// Breaks something for a while.
    Break {
        /// What; all of it heals together.
        faults: Vec<Fault>,
        /// For how long.
        lasts: Duration,
    },
    /// Does what an administrator would.
    AdminAction(AdminAction),
}

/// A plan: what a seed expands to.
#[derive(Clone, Debug)]
pub struct SwarmPlan {
    /// The seed.
    pub seed: u64,
    /// The lab that is attacked.
    pub lab: Lab,
    /// Clocks and ties.
    pub options: Options,
    /// How long the safety phase lasts.
    pub length: Duration,
    /// What happens in it: acts that a seed always had, by time, then those of newer kinds.
    pub acts: Vec<(Duration, Act)>,
    /// If the seed has added products to `lab`: the lab without them, and how many of the acts
    /// are not about them.
    pub without_products: Option<(Lab, usize)>,
}

impl SwarmPlan {
    /// The same plan with only these acts, counted from one as the plan prints them.
    #[must_use]
    pub fn only(&self, acts: &[usize]) -> Self {
        let numbered = (1..).zip(&self.acts);
        let kept = numbered.filter(|(number, _)| acts.contains(number));
        let plain = self.without_products.as_ref();
        let plain = plain.filter(|(_, count)| acts.iter().all(|it| it <= count));
        Self {
            acts: kept.map(|(_, act)| act.clone()).collect(),
            lab: plain.map_or(&self.lab, |it| &it.0).clone(),
            without_products: None,
            ..*self
        }
    }
}

/// Why a seed failed.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Failure {
    /// The kind of it.
    pub kind: FailureKind,
    /// The checker that found it, for safety.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub invariant: Option<String>,
    /// The clause that it stands for.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub clause: Option<String>,
    /// The time of the lab at which it failed.
    pub at: Millis,
    /// The description for people.
    pub what: String,
}

/// What became of a seed.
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
    /// The overlaps that invariants have exempted.
    pub exempted: Exemptions,
    /// The rare conditions that it has reached.
    pub reached: Reached,
    /// Why it failed, if it did.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub failure: Option<Failure>,
}

impl Swarm {
    /// The seeds that this machine runs.
    pub fn own_seeds(&self) -> impl Iterator<Item = u64> + '_ {
        let seeds = self.first_seed..self.first_seed.saturating_add(self.seeds);
        seeds.filter(|seed| match self.shard {
            Some((place, of)) => seed % of.max(1) == place % of.max(1),
            None => true,
        })
    }

    /// Runs all seeds on all cores; `heard` hears of each as it ends, in no order. The outcomes
    /// come in the order of the seeds.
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

/// Runs a plan; an assertion of a node is a failure of its seed and not of the whole swarm.
#[must_use]
pub fn run_caught(plan: &SwarmPlan) -> Outcome {
    caught(plan, || run(plan))
}

fn caught(plan: &SwarmPlan, run: impl FnOnce() -> Outcome) -> Outcome {
    panic::catch_unwind(AssertUnwindSafe(run)).unwrap_or_else(|payload| {
        let text = payload.downcast_ref::<String>().map(String::as_str);
        let text = text.or_else(|| payload.downcast_ref::<&str>().copied());
        phases::unplayed(plan, text.unwrap_or("a panic without a message"))
    })
}
