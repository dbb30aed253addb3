//! `looksalive shrink`: reduces the plan of a failing swarm seed to what its failure needs.

use std::borrow::Cow;
use std::io::{self, IsTerminal};
use std::path::PathBuf;
use std::time::Duration;

use clap::Args;
use serde_json::json;
use sim::swarm::{Shrunk, SwarmPlan, plan, shrink};

use crate::exit::Exit;
use crate::format::Format;
use crate::variables::{self, Variables};
use crate::{check, output, units};

/// Version of the JSON that the command prints.
const FORMAT_VERSION: u32 = 1;

/// Reduce a failing swarm seed to the faults that matter
#[derive(Debug, Args)]
#[command(mut_arg("assignments", variables::needs_file))]
pub(crate) struct Shrink {
    /// The lab that `swarm` was given; without one the seed generates its own
    file: Option<PathBuf>,
    #[command(flatten)]
    variables: Variables,
    /// The seed that fails
    #[arg(long, value_name = "N")]
    seed: u64,
    /// Virtual time with faults, as given to `swarm`
    #[arg(long = "for", value_name = "TIME", default_value = "1h", value_parser = units::duration)]
    length: Duration,
    /// Output format
    #[arg(long, value_enum, default_value_t = Format::Text)]
    format: Format,
}

impl Shrink {
    pub(crate) fn run(self) -> anyhow::Result<Exit> {
        let lab = match &self.file {
            None => None,
            Some(path) => match check::load_with(path, &self.variables) {
                Some(lab) => Some(lab),
                None => return Ok(Exit::Usage),
            },
        };
        let whole = plan(self.seed, lab.as_ref(), self.length);
        let watched = io::stderr().is_terminal();
        let shrunk = shrink(&whole, |acts| {
            if watched {
                output::error_text(&format!("\r{acts} of {} acts ", whole.acts.len()));
            }
        });
        if watched {
            output::error_text("\n");
        }
        match self.format {
            Format::Json => output::print(&self.json(&whole, shrunk.as_ref()))?,
            Format::Text => output::print(&self.text(&whole, shrunk.as_ref()))?,
        }
        // Asked to reduce a failure; without one nothing was shown.
        Ok(if shrunk.is_some() {
            Exit::Failed
        } else {
            Exit::Inconclusive
        })
    }

    fn text(&self, whole: &SwarmPlan, shrunk: Option<&Shrunk>) -> String {
        let Some(shrunk) = shrunk else {
            return format!("seed {} does not fail\n", self.seed);
        };
        let mut text = format!(
            "{} of {} acts are needed, found with {} runs\n",
            shrunk.acts.len(),
            whole.acts.len(),
            shrunk.trials
        );
        // The numbers are those of the whole plan, which `--only` takes; its lines go by time.
        for (place, line) in whole.to_string().lines().enumerate() {
            let number = line
                .split_whitespace()
                .next()
                .and_then(|it| it.parse().ok());
            if place == 0 || number.is_some_and(|it| shrunk.acts.contains(&it)) {
                text.push_str(line);
                text.push('\n');
            }
        }
        if let Some(failure) = &shrunk.outcome.failure {
            let rule = failure.invariant.as_deref().unwrap_or("-");
            let (kind, at) = (failure.kind.label(), failure.at.0);
            text += &format!("failed ({kind}, {rule}) at {at:.3} ms: {}\n", failure.what);
        }
        text + &format!("    {}\n", self.replay(shrunk))
    }

    fn json(&self, whole: &SwarmPlan, shrunk: Option<&Shrunk>) -> String {
        let document = json!({
            "version": FORMAT_VERSION,
            "seed": self.seed,
            "all_acts": whole.acts.len(),
            "acts": shrunk.map(|it| &it.acts),
            "trials": shrunk.map(|it| it.trials),
            "failure": shrunk.and_then(|it| it.outcome.failure.as_ref()),
            "replay": shrunk.map(|it| self.replay(it)),
        });
        format!("{document:#}\n")
    }

    fn replay(&self, shrunk: &Shrunk) -> String {
        let acts: Vec<String> = shrunk.acts.iter().map(ToString::to_string).collect();
        let command = command(self.file.as_ref(), &self.variables, self.seed, self.length);
        format!("{command} --only={}", acts.join(","))
    }
}

/// The command that plays a seed of the swarm again.
pub(crate) fn command(
    file: Option<&PathBuf>,
    variables: &Variables,
    seed: u64,
    length: Duration,
) -> String {
    let quoted = |word: String| {
        // Only a zero byte cannot be quoted, and no argument has one.
        let quoted = shlex::try_quote(&word).map(Cow::into_owned);
        quoted.unwrap_or(word) + " "
    };
    let name = file.map(|it| it.display().to_string());
    let file: String = name
        .into_iter()
        .chain(variables.arguments())
        .map(quoted)
        .collect();
    let length = file::span_words(length);
    format!("looksalive replay {file}--seed {seed} --for {length}")
}
