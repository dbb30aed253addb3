//! `looksalive shrink`: reduces the plan of a failing swarm seed to the acts (faults and actions)
//! that cause the failure.

mod live;

use std::borrow::Cow;
use std::convert::Infallible;
use std::io::{self, IsTerminal};
use std::path::{Path, PathBuf};
use std::time::Duration;

use clap::Args;
use lab_file::model::Lab;
use serde_json::json;
use sim::swarm::{Failure, RunFailures, SwarmPlan, plan, reduce, run_caught};

use crate::arguments::backend::{self, Backend};
use crate::arguments::units;
use crate::arguments::variables::{self, Variables};
use crate::check;
use crate::seeds::left_out::LeftOut;
use crate::seeds::schedule::Schedule;
use crate::seeds::swarm::SIMULATED_LENGTH;
use crate::terminal::exit::Exit;
use crate::terminal::format::Format;
use crate::terminal::output;
use crate::terminal::output::files::{self, Kind};

/// Version of the JSON that the command prints.
const FORMAT_VERSION: u32 = 1;

/// Reduce a failing swarm seed to the faults that matter
#[derive(Debug, Args)]
#[command(mut_arg("assignments", variables::needs_file))]
#[command(mut_arg("file", backend::needs_file))]
pub(crate) struct Shrink {
    /// The lab that `swarm` was given; without one the seed generates its own
    file: Option<PathBuf>,
    #[command(flatten)]
    variables: Variables,
    /// The seed that fails
    #[arg(long, value_name = "N")]
    seed: u64,
    /// Time with faults, as given to `swarm`
    #[arg(long = "for", value_name = "TIME", value_parser = units::duration)]
    length: Option<Duration>,
    /// Where the lab runs; overrides the lab file
    #[arg(long, value_enum)]
    backend: Option<Backend>,
    /// On `local` and `docker`: how many runs must pass before a set of faults counts as harmless
    #[arg(long, value_name = "N", default_value_t = 3)]
    #[arg(value_parser = clap::value_parser!(u16).range(1..))]
    repeat: u16,
    /// On `sim`: write the reduced plan as a lab file for `run`, `replay` and `open`
    #[arg(long, value_name = "FILE")]
    save: Option<PathBuf>,
    /// Output format
    #[arg(long, value_enum, default_value_t = Format::Text)]
    format: Format,
}

/// The result of a reduction.
#[derive(Debug, Default)]
struct Found {
    /// How many acts the seed has.
    all: usize,
    runs: usize,
    /// The acts that are needed, and their failure; absent if the seed does not fail.
    needed: Option<(Vec<usize>, Failure)>,
    /// The needed acts as text, after a line about the seed.
    listing: String,
    /// On real processes: how many runs with just those acts have failed, and how many there were.
    reproduced: Option<(usize, usize)>,
    left_out: Option<LeftOut>,
}

impl Shrink {
    pub(crate) fn run(mut self) -> anyhow::Result<Exit> {
        let lab = match &self.file {
            None => None,
            Some(path) => match check::load_with(path, &self.variables) {
                Some(lab) => Some(lab),
                None => return Ok(Exit::Usage),
            },
        };
        let live = lab
            .as_ref()
            .and_then(|it| Some((it, Backend::live(it, self.backend)?)));
        let found = match live {
            Some(_) if self.save.is_some() => {
                output::error("--save needs backend `sim`");
                return Ok(Exit::Usage);
            }
            Some((lab, backend)) => self.on_processes(lab, backend)?,
            None => self.simulated(lab.as_ref())?,
        };
        match self.format {
            Format::Json => output::print(&self.json(&found))?,
            Format::Text => output::print_text(&self.text(&found))?,
        }
        // If the seed does not fail there is nothing to reduce, which is inconclusive.
        Ok(found.needed.map_or(Exit::Inconclusive, |_| Exit::Failed))
    }

    fn on_processes(&mut self, lab: &Lab, backend: Backend) -> anyhow::Result<Found> {
        (self.backend, self.length) = (Some(backend), Schedule::length(lab, self.length));
        let seed = (self.seed, self.length);
        let all = Schedule::draw(lab, seed, None)?.numbers();
        let (reduced, runs) = live::shrink((lab, backend), seed, &all, self.repeat.into())?;
        let kept = reduced.as_ref().map(|it| it.acts.as_slice());
        Ok(Found {
            all: all.len(),
            runs,
            listing: Schedule::draw(lab, seed, kept)?.to_string(),
            reproduced: reduced.as_ref().map(|it| it.reproduced),
            needed: reduced.map(|it| (it.acts, it.failure)),
            left_out: None,
        })
    }

    fn simulated(&self, lab: Option<&Lab>) -> anyhow::Result<Found> {
        let whole = plan(self.seed, lab, self.length.unwrap_or(SIMULATED_LENGTH));
        let mut found = Found {
            all: whole.acts.len(),
            left_out: lab.and_then(|it| LeftOut::of(it, true)),
            ..Found::default()
        };
        let watched = io::stderr().is_terminal();
        let all = Vec::from_iter(1..=found.all);
        let Ok(reduced) = reduce::<Infallible>(&all, 1, |acts| {
            found.runs += 1;
            let failures = Vec::from_iter(run_caught(&whole.only(acts)).failure);
            if watched && !failures.is_empty() {
                output::error_text(&format!("\r{} of {} acts ", acts.len(), all.len()));
            }
            let suspects = Vec::new();
            Ok(RunFailures { failures, suspects })
        });
        if watched {
            output::error_text("\n");
        }
        let Some(shrunk) = reduced else {
            found.runs = 0;
            return Ok(found);
        };
        if let Some(path) = &self.save {
            save(&whole.only(&shrunk.acts), path)?;
        }
        // Keep each act's number from the whole plan, because `--only` takes those numbers. The
        // plan's lines are sorted by time, so a line's position is not its number.
        for (place, line) in whole.to_string().lines().enumerate() {
            let number = line
                .split_whitespace()
                .next()
                .and_then(|it| it.parse().ok());
            if place == 0 || number.is_some_and(|it| shrunk.acts.contains(&it)) {
                found.listing += &format!("{line}\n");
            }
        }
        found.needed = Some((shrunk.acts, shrunk.failure));
        Ok(found)
    }

    fn text(&self, found: &Found) -> String {
        let Found {
            all, runs, listing, ..
        } = found;
        let mut text = found
            .left_out
            .as_ref()
            .map(ToString::to_string)
            .unwrap_or_default();
        let Some((acts, failure)) = &found.needed else {
            let tried = (*runs > 1).then(|| format!(" in {runs} runs"));
            return format!(
                "{text}seed {} does not fail{}\n",
                self.seed,
                tried.unwrap_or_default()
            );
        };
        text += &format!(
            "{} of {all} acts are needed, found with {runs} runs\n{listing}",
            acts.len()
        );
        let rule = failure.invariant.as_deref().unwrap_or("-");
        let kind = failure.kind.label();
        let at = failure.at.0;
        text += &format!("failed ({kind}, {rule}) at {at:.3} ms: {}\n", failure.what);
        if let Some((failed, runs)) = found.reproduced {
            text += &format!("{failed} of {runs} runs with these acts failed\n");
        }
        text + &format!("    {}\n", self.replay(acts))
    }

    fn json(&self, found: &Found) -> String {
        let (acts, failure) = found
            .needed
            .as_ref()
            .map(|(acts, failure)| (acts, failure))
            .unzip();
        let reproduced = |(failed, runs)| json!({ "failed": failed, "runs": runs });
        let document = json!({
            "version": FORMAT_VERSION,
            "seed": self.seed,
            "backend": self.backend.map_or("sim", Backend::label),
            "all_acts": found.all,
            "acts": acts,
            "trials": (found.runs > 0).then_some(found.runs),
            "failure": failure,
            "reproduced": found.reproduced.map(reproduced),
            "left_out": found.left_out,
            "replay": acts.map(|it| self.replay(it)),
        });
        format!("{document:#}\n")
    }

    fn replay(&self, acts: &[usize]) -> String {
        let acts: Vec<String> = acts.iter().map(ToString::to_string).collect();
        let options = options(self.backend, self.length);
        let command = command(self.file.as_ref(), &self.variables, self.seed, &options);
        format!("{command} --only={}", acts.join(","))
    }
}

/// Writes a plan as a lab file.
pub(crate) fn save(plan: &SwarmPlan, path: &Path) -> anyhow::Result<()> {
    let text = plan.to_lab_file().map_err(anyhow::Error::msg)?;
    files::write(path, Kind::Lab, lab_file::secrets::redacted(&text).text)?;
    output::error(&format!("saved as {}", path.display()));
    Ok(())
}

/// Returns the options with which another command reproduces a seed. For the simulator they always
/// include `--for`.
pub(crate) fn options(backend: Option<Backend>, length: Option<Duration>) -> Vec<String> {
    let is_simulated = backend.is_none_or(|it| it == Backend::Sim);
    let length = length.or(is_simulated.then_some(SIMULATED_LENGTH));
    let length = length.map(|it| ["--for".to_owned(), lab_file::span_text(it)]);
    let backend = backend.map(|it| ["--backend", it.label()].map(str::to_owned));
    length.into_iter().chain(backend).flatten().collect()
}

/// Quotes a word for the shell.
pub(crate) fn quoted(word: String) -> String {
    // Only a zero byte cannot be quoted, and no argument has one.
    let quoted = shlex::try_quote(&word).map(Cow::into_owned);
    quoted.unwrap_or(word)
}

/// Returns the command that replays a swarm seed.
pub(crate) fn command(
    file: Option<&PathBuf>,
    variables: &Variables,
    seed: u64,
    options: &[String],
) -> String {
    let name = file.map(|it| it.display().to_string());
    let file: String = name
        .into_iter()
        .chain(variables.shown())
        .map(|it| quoted(it) + " ")
        .collect();
    format!(
        "looksalive replay {file}--seed {seed} {}",
        options.join(" ")
    )
}
