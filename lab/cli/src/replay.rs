//! `looksalive replay`: plays a scenario or a swarm seed once more to look into it: stops where
//! something is said or a rule breaks, goes on and back, takes new faults,
//! shows how two moments differ.
//!
//! A run is decided by its seed alone, so any moment of it is reached by playing it once more.

mod again;
mod stepper;
mod tape;

use std::path::PathBuf;
use std::time::Duration;

use again::Run;
use anyhow::Context;
use base::Timestamp;
use clap::Args;
use file::model::Lab;
use play::Acts;
use sim::swarm::plan;
use stepper::Stepper;
use tape::Tape;

use crate::exit::Exit;
use crate::variables::{self, Variables};
use crate::{check, output, run, units};

/// Virtual time of a swarm seed where the command line names none, as in `swarm`.
const SWARM_LENGTH: Duration = Duration::from_secs(3_600);

/// Replay a scenario or swarm seed with breakpoints and single steps
#[derive(Debug, Args)]
#[command(after_help = stepper::HELP)]
#[command(mut_arg("assignments", variables::needs_file))]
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
        let run = self.run_of(lab)?;
        if let Some([from, to]) = self.diff.as_deref() {
            return compare(&run, [*from, *to].map(|it| Timestamp::ZERO + it));
        }
        if let Run::Swarm(plan) = &run {
            output::print(&plan.to_string())?;
        }
        let stepper = Stepper::new(run, &self.breaks, self.step)?;
        if self.step {
            stepper.converse()
        } else {
            stepper.seek()
        }
    }

    fn run_of(&self, lab: Option<Lab>) -> anyhow::Result<Run> {
        if let (Some(lab), None) = (&lab, self.length) {
            let seed = run::seed(lab, self.seed);
            return Ok(Run::Scenario(Box::new(lab.clone()), seed, Acts::default()));
        }
        let seed = self
            .seed
            .context("name the seed of the swarm with --seed N")?;
        let mut plan = plan(seed, lab.as_ref(), self.length.unwrap_or(SWARM_LENGTH));
        plan.options.keep = true;
        if let Some(acts) = &self.only {
            plan = plan.only(&acts.0);
        }
        Ok(Run::Swarm(Box::new(plan)))
    }
}

/// What differs between two moments.
fn compare(run: &Run, [from, to]: [Timestamp; 2]) -> anyhow::Result<Exit> {
    let tape = Tape::of(run, |look| look.at <= from.max(to))?;
    stepper::differences(run, tape.place_at(from), tape.place_at(to))?;
    Ok(if tape.has_crashed {
        Exit::Bug
    } else {
        Exit::Good
    })
}
