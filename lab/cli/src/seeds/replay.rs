//! `looksalive replay`: replays a scenario, or a seed of `looksalive swarm` (a run with random
//! faults), for debugging. It offers breakpoints, steps forward and back, extra faults, and diffs
//! between two moments.
//!
//! A simulated run is determined by its seed, so any moment is reached by running it again. On real
//! processes the same faults are injected again, and the outcome is reported as by `looksalive
//! run`.

mod again;
mod crash_state;
mod stepper;
mod tape;

use std::path::{Path, PathBuf};
use std::time::Duration;

use again::Run;
use anyhow::Context;
use base::Timestamp;
use clap::Args;
use lab_file::model::Lab;
use sim::swarm::plan;
use stepper::Stepper;
use tape::Tape;

use crate::arguments::backend::{self, Backend};
use crate::arguments::units;
use crate::arguments::variables::{self, Variables};
use crate::seeds::left_out::LeftOut;
use crate::seeds::schedule::Schedule;
use crate::seeds::swarm::SIMULATED_LENGTH;
use crate::terminal::exit::Exit;
use crate::terminal::output;
use crate::{check, run};

/// Replay a scenario or swarm seed with breakpoints and single steps
#[derive(Debug, Args)]
#[command(after_help = stepper::HELP)]
#[command(mut_arg("assignments", variables::needs_file))]
#[command(mut_arg("file", backend::needs_file))]
pub(crate) struct Replay {
    /// The lab file; without one, or with `--for`, the seed is one of `swarm`
    file: Option<PathBuf>,
    #[command(flatten)]
    variables: Variables,
    /// The seed
    #[arg(long, value_name = "N")]
    seed: Option<u64>,
    /// Replay a seed of `swarm`, with faults for this long
    #[arg(long = "for", value_name = "TIME", value_parser = units::duration)]
    length: Option<Duration>,
    /// Only these actions of the swarm plan, by number, as `shrink` prints them
    #[arg(long, value_name = "ACTS", value_parser = units::acts)]
    only: Option<units::Acts>,
    /// Stop when a line of the timeline contains the text; a violated invariant always stops
    #[arg(long = "break", value_name = "TEXT")]
    breaks: Vec<String>,
    /// Ask for commands on standard input after the first step and at every stop
    #[arg(long, conflicts_with = "diff")]
    step: bool,
    /// Show what differs between two moments of virtual time, for example 1900ms 30s
    #[arg(long, num_args = 2, value_names = ["FROM", "TO"], value_parser = units::duration)]
    diff: Option<Vec<Duration>>,
    /// Write a simulated seed of `swarm` as a lab file, instead of replaying it
    #[arg(long, value_name = "FILE", conflicts_with_all = ["step", "diff", "breaks"])]
    save: Option<PathBuf>,
    /// Start the lab's server on the crash state that a failed drill has saved in its report
    #[arg(long, value_name = "DIR", requires = "file")]
    #[arg(conflicts_with_all = ["length", "only", "step", "diff", "breaks", "save"])]
    crash_state: Option<PathBuf>,
    /// Where the lab runs; overrides the lab file. --break, --step and --diff need `sim`
    #[arg(long, value_enum)]
    backend: Option<Backend>,
    /// On `local` and `docker`: also write the run as a web page
    #[arg(long, value_name = "FILE")]
    html: Option<PathBuf>,
    /// On `local` and `docker`: also write a report into this folder, as `run` does
    #[arg(long, value_name = "DIR")]
    report: Option<PathBuf>,
}

impl Replay {
    pub(crate) fn run(self) -> anyhow::Result<Exit> {
        let lab = match &self.file {
            None => None,
            Some(path) => match check::load_with(path, &self.variables) {
                Some(lab) => Some(lab),
                None => return Ok(Exit::Usage),
            },
        };
        let stops = self.step || self.diff.is_some() || !self.breaks.is_empty();
        let live = lab.as_ref().and_then(|it| Backend::live(it, self.backend));
        let misuse = match (self.file.as_deref().zip(lab.as_ref()), live) {
            (lab, _)
                if self.save.is_some()
                    && (live.is_some() || lab.is_some() && self.length.is_none()) =>
            {
                "--save needs a seed of `swarm` on backend `sim`; give it `--for TIME`"
            }
            (Some(lab), Some(backend)) if !stops => return self.on_processes(lab, backend),
            _ if self.crash_state.is_some() => "--crash-state needs backend `local` or `docker`",
            (_, Some(_)) if self.backend.is_some() => {
                "--break, --step and --diff need backend `sim`"
            }
            _ if self.html.is_some() || self.report.is_some() => {
                "--html and --report need backend `local` or `docker`; `run` has them for `sim`"
            }
            _ => {
                let left_out = lab
                    .as_ref()
                    .and_then(|it| LeftOut::of(it, self.length.is_some()));
                left_out
                    .iter()
                    .try_for_each(|it| output::print(&it.to_string()))?;
                return Ok(LeftOut::limit(left_out.as_ref(), self.simulate(lab)?));
            }
        };
        output::error(misuse);
        Ok(Exit::Usage)
    }

    fn on_processes(&self, (file, lab): (&Path, &Lab), backend: Backend) -> anyhow::Result<Exit> {
        let seed = run::seed(lab, self.seed);
        let length = Schedule::length(lab, self.length);
        let only = self.only.as_ref().map(|it| it.0.as_slice());
        let mut lab = lab.clone();
        if let Some(folder) = &self.crash_state {
            match crash_state::lab_for(&lab, folder) {
                Ok(with_state) => lab = with_state,
                Err(why) => {
                    output::error(&why.to_string());
                    return Ok(Exit::Usage);
                }
            }
        } else if length == self.length || only.is_some() {
            // Draw a schedule of faults if `--for` or `--only` is given, or if the scenario's
            // `random` step uses the run's seed. Any other scenario is played as written.
            let schedule = Schedule::draw(&lab, (seed, length), only)?;
            let mut numbers = only.into_iter().flatten();
            if let Some(unknown) = numbers.find(|it| !schedule.numbers().contains(it)) {
                output::error(&format!("seed {seed} has no act {unknown}"));
                return Ok(Exit::Usage);
            }
            output::print(&format!("{schedule}\n"))?;
            lab = schedule.lab;
        }
        let outputs = (self.html.clone(), self.report.clone());
        run::Run::replay((file, lab), (backend, seed), outputs)
    }

    fn simulate(&self, lab: Option<Lab>) -> anyhow::Result<Exit> {
        let run = self.run_of(lab)?;
        if let Some([from, to]) = self.diff.as_deref() {
            return compare(&run, [*from, *to].map(|it| Timestamp::ZERO + it));
        }
        if let Run::Swarm(plan) = &run {
            output::print(&plan.to_string())?;
            if let Some(path) = &self.save {
                return crate::seeds::shrink::save(plan, path).map(|()| Exit::Good);
            }
        }
        let stepper = Stepper::new(run, &self.breaks, self.step)?;
        if self.step {
            stepper.run_interactively()
        } else {
            stepper.seek()
        }
    }

    fn run_of(&self, lab: Option<Lab>) -> anyhow::Result<Run> {
        if let (Some(lab), None) = (&lab, self.length) {
            let seed = run::seed(lab, self.seed);
            return Ok(Run::Scenario(Box::new(lab.clone()), seed, Vec::new()));
        }
        let seed = self
            .seed
            .context("name the seed of the swarm with --seed N")?;
        let mut plan = plan(seed, lab.as_ref(), self.length.unwrap_or(SIMULATED_LENGTH));
        plan.options.keep = true;
        if let Some(acts) = &self.only {
            plan = plan.only(&acts.0);
        }
        Ok(Run::Swarm(Box::new(plan)))
    }
}

/// Prints the differences between the states at two moments.
fn compare(run: &Run, [from, to]: [Timestamp; 2]) -> anyhow::Result<Exit> {
    let tape = Tape::of(run, |look| look.at <= from.max(to))?;
    stepper::differences(run, tape.place_at(from), tape.place_at(to))?;
    Ok(if tape.has_crashed {
        Exit::Bug
    } else {
        Exit::Good
    })
}
