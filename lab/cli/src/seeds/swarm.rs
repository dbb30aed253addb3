//! `looksalive swarm`: runs many seeds with random faults, in the simulator or on real processes,
//! and prints for each failure the command that replays it.

mod cause;
mod live;
mod progress;
mod races;
mod tally;

use std::fmt::Write;
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::Context;
use clap::Args;
use lab_backend::words;
use lab_file::model::Lab;
use serde_json::json;
use sim::swarm::{Failure, Outcome, Swarm as Seeds, plan, run_kept};

pub(crate) use live::{doubt, failures};
use progress::Progress;

use crate::arguments::backend::{self, Backend};
use crate::arguments::shard::{self, Shard};
use crate::arguments::units;
use crate::arguments::variables::{self, Variables};
use crate::check;
use crate::seeds::left_out::LeftOut;
use crate::seeds::results::{Earlier, Journal, Work};
use crate::seeds::schedule::Schedule;
use crate::seeds::shrink;
use crate::terminal::exit::Exit;
use crate::terminal::format::Format;
use crate::terminal::output;
use crate::terminal::output::files::Origin;
pub(crate) use tally::Tally;

/// The default virtual duration of fault injection for a simulated seed.
pub(crate) const SIMULATED_LENGTH: Duration = Duration::from_secs(3_600);
/// Version of the JSON that the command prints.
const FORMAT_VERSION: u32 = 1;
/// How many failures the text output shows in full.
const FAILURES_SHOWN: usize = 20;
/// How many events before the failure are shown when a single seed is run.
const EVENTS_SHOWN: usize = 200;

/// Search for invariant violations and lost writes with many seeds of random faults
#[derive(Debug, Args)]
pub(crate) struct Swarm {
    #[command(flatten)]
    pub(crate) attack: Attack,
    /// Run only shard i of n, written i/n; by default taken from a Kubernetes Indexed Job, a Slurm
    /// array or a GitLab parallel job
    #[arg(long, value_name = "I/N", value_parser = units::shard)]
    shard: Option<Shard>,
    /// Save results in this folder, for `merge`; an interrupted run resumes from it, a finished one
    /// is replaced. On `local` and `docker` it also gets the report of each seed that did not pass
    #[arg(long, value_name = "DIR")]
    report: Option<PathBuf>,
    /// Instead of faults at random times, try every fault at every step of one update, regroup or
    /// arbitration per seed, in the simulator
    #[arg(long, conflicts_with_all = ["report", "length", "backend"])]
    races: bool,
    /// Output format
    #[arg(long, value_enum, default_value_t = Format::Text)]
    format: Format,
}

/// The lab, the seeds and the duration of a swarm.
#[derive(Debug, Args)]
#[command(mut_arg("assignments", variables::needs_file))]
#[command(mut_arg("file", backend::needs_file))]
pub(crate) struct Attack {
    /// The lab to test; without one every seed generates its own
    pub(crate) file: Option<PathBuf>,
    #[command(flatten)]
    pub(crate) variables: Variables,
    /// How many seeds
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u64).range(1..=10_000_000))]
    pub(crate) seeds: u64,
    /// The first seed
    #[arg(long, value_name = "K", default_value_t = 1)]
    first_seed: u64,
    /// Time with faults for each seed [default: 1h on `sim`; on the others that of the lab's
    /// `random` steps, or 2m]
    #[arg(long = "for", value_name = "TIME", value_parser = units::duration)]
    length: Option<Duration>,
    /// Where the lab runs; overrides the lab file
    #[arg(long, value_enum)]
    backend: Option<Backend>,
}

impl Attack {
    /// For a lab on real processes, fills in the backend and the length from the lab file, so that
    /// the arguments alone define the run.
    pub(crate) fn resolve(&mut self, lab: &Lab) {
        if let Some(backend) = Backend::live(lab, self.backend) {
            self.backend = Some(backend);
            self.length = Schedule::length(lab, self.length);
        }
    }

    /// Returns the backend; `None` for the simulator.
    fn live(&self) -> Option<Backend> {
        self.backend.filter(|it| *it != Backend::Sim)
    }

    fn options(&self) -> Vec<String> {
        shrink::options(self.backend, self.length)
    }

    /// Returns the arguments of a command that runs these seeds.
    pub(crate) fn argv(&self, file: Option<&Path>) -> Vec<String> {
        let mut argv = vec!["swarm".to_owned()];
        argv.extend(file.map(|it| it.display().to_string()));
        argv.extend(self.variables.shown());
        let seeds = self.seeds.to_string();
        let first = self.first_seed.to_string();
        argv.extend(["--seeds", &seeds, "--first-seed", &first].map(str::to_owned));
        argv.extend(self.options());
        argv
    }

    /// Returns the command that replays one seed.
    fn replay(&self, seed: u64) -> String {
        shrink::command(self.file.as_ref(), &self.variables, seed, &self.options())
    }

    /// Formats a failure with the command that replays it.
    fn failure(&self, seed: u64, nodes: usize, failure: &Failure) -> String {
        format!(
            "seed {seed} failed ({}, {}) at {:.3} ms with {nodes} nodes: {}\n    {}\n",
            failure.kind.label(),
            failure.invariant.as_deref().unwrap_or("-"),
            failure.at.0,
            failure.what,
            self.replay(seed)
        )
    }

    /// Returns the seeds that `tally`, the results so far, does not include yet.
    fn seeds(
        &self,
        lab: Option<Lab>,
        tally: &Tally,
        shard: Option<Shard>,
    ) -> anyhow::Result<Seeds> {
        let end = self.first_seed.checked_add(self.seeds);
        let end = end
            .with_context(|| format!("there are not that many seeds after {}", self.first_seed))?;
        Ok(Seeds {
            lab,
            first_seed: tally.next,
            seeds: end.saturating_sub(tally.next),
            shard,
            length: self.length.unwrap_or(SIMULATED_LENGTH),
            threads: None,
        })
    }
}

impl Swarm {
    pub(crate) fn run(mut self) -> anyhow::Result<Exit> {
        let lab = match &self.attack.file {
            None => None,
            Some(path) => match check::load_with(path, &self.attack.variables) {
                Some(lab) => Some(lab),
                None => return Ok(Exit::Usage),
            },
        };
        if lab.as_ref().is_some_and(|it| it.cluster.members.is_empty()) {
            output::error(
                "this lab has no cluster, so `swarm` would test nothing; use `run` with a `drill` \
                 of its `nodes`",
            );
            return Ok(Exit::Usage);
        }
        lab.iter().for_each(|it| self.attack.resolve(it));
        let shard = shard::own(self.shard);
        let (mut tally, journal) = self.before(lab.as_ref(), shard)?;
        let simulated = lab.as_ref().filter(|_| self.attack.live().is_none());
        tally.left_out = simulated.and_then(|it| LeftOut::of(it, true));
        let seeds = self.attack.seeds(lab, &tally, shard)?;
        if self.races {
            return races::run(&self.attack, &seeds, self.format);
        }
        let all = seeds.own_seeds().count() as u64;
        let progress = Progress::new(&self.attack, (all, seeds.own_seeds()), (tally, journal));
        let outcomes = match seeds.lab.as_ref().zip(self.attack.live()) {
            None => seeds.run(|outcome| progress.record(outcome, live::Evidence::default())),
            Some((lab, backend)) => {
                let run = |seed| {
                    let folder = self.report.as_deref();
                    let (outcome, evidence) =
                        live::run_seed((&self.attack, lab, backend), seed, folder)?;
                    progress.record(&outcome, evidence);
                    Ok(outcome)
                };
                seeds.own_seeds().map(run).collect::<anyhow::Result<_>>()?
            }
        };
        let tally = progress.end()?;
        match self.format {
            Format::Json => output::print(&self.json(&tally, &outcomes))?,
            Format::Text => output::print_text(&self.text(&seeds, &tally, &outcomes)?)?,
        }
        Ok(tally.verdict())
    }

    /// Returns the tally saved by an earlier attempt of this shard, and the file for saving it.
    fn before(
        &self,
        lab: Option<&Lab>,
        shard: Option<Shard>,
    ) -> anyhow::Result<(Tally, Option<Journal>)> {
        let nothing = Tally::new(self.attack.first_seed);
        let Some(folder) = &self.report else {
            return Ok((nothing, None));
        };
        let argv = self.attack.argv(self.attack.file.as_deref());
        let work = Work::of(argv, lab.map(|it| it.text.as_str()))?;
        let backend = self.attack.backend.unwrap_or(Backend::Sim);
        let origin = lab.map_or(Origin::Lab, |it| crate::run::origin(it, backend));
        let (journal, found) = Journal::open::<Tally>(folder, work, shard, origin)?;
        let Some(Earlier {
            found: mut tally,
            saved,
        }) = found
        else {
            return Ok((nothing, Some(journal)));
        };
        let next = tally.next;
        let seeds = tally.seeds;
        output::error(&format!(
            "going on at seed {next}, with {seeds} seeds done before"
        ));
        tally.resumed = Some(tally::Resumed {
            before_seed: next,
            seeds,
            saved,
        });
        Ok((tally, Some(journal)))
    }

    /// Returns the JSON output. It has the trace (a hash of a run's events) only of the seeds that
    /// this process ran.
    fn json(&self, tally: &Tally, outcomes: &[Outcome]) -> String {
        let trace = |it: &Outcome| json!({ "seed": it.seed, "trace": it.trace });
        let mut document = tally.json(&self.attack);
        document["version"] = FORMAT_VERSION.into();
        document["traces"] = outcomes.iter().map(trace).collect();
        format!("{document:#}\n")
    }

    fn text(&self, seeds: &Seeds, tally: &Tally, outcomes: &[Outcome]) -> anyhow::Result<String> {
        let mut text = String::new();
        if let ([only], 1) = (outcomes, tally.seeds) {
            // A single seed is run for debugging, so show its plan.
            if let Some(lab) = seeds.lab.as_ref().filter(|_| self.attack.live().is_some()) {
                text = Schedule::draw(lab, (only.seed, self.attack.length), None)?.to_string();
            } else {
                let plan = plan(only.seed, seeds.lab.as_ref(), seeds.length);
                let _ = writeln!(text, "{plan}trace {}", only.trace);
                text.extend(
                    only.failure
                        .as_ref()
                        .map(|_| events_before_failure(seeds, only.seed)),
                );
            }
        }
        let file = self
            .attack
            .file
            .as_ref()
            .filter(|_| self.attack.live().is_none());
        let cause = file
            .zip(tally.first_failed())
            .map(|(file, (seed, failure))| {
                cause::text(&plan(seed, seeds.lab.as_ref(), seeds.length), failure, file)
            });
        text += &tally.failures_text(&self.attack, FAILURES_SHOWN);
        Ok(text + &cause.unwrap_or_default() + &tally.totals_text(&self.attack))
    }
}

/// Reruns a failed seed with full logging and formats the events before the failure.
fn events_before_failure(seeds: &Seeds, seed: u64) -> String {
    last_events(plan(seed, seeds.lab.as_ref(), seeds.length))
}

fn last_events(mut plan: sim::swarm::SwarmPlan) -> String {
    plan.options.keep = true;
    let Ok(Ok((_, world))) = std::panic::catch_unwind(|| run_kept(&plan)) else {
        return String::new();
    };
    let entries = world.log.entries();
    let last = &entries[entries.len().saturating_sub(EVENTS_SHOWN)..];
    let mut text = format!("the last {} events, virtual milliseconds:\n", last.len());
    for entry in last {
        let event = words::event(entry, &world.plan.names);
        let who = event.node.as_deref().unwrap_or("-");
        let _ = writeln!(text, "{:>14.3}  {who:<4}  {}", event.at.0, event.text);
    }
    text
}
