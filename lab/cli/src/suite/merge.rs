//! `looksalive merge`: combines the results of a run's shards into one report.

use std::path::{Path, PathBuf};

use anyhow::{Context, bail, ensure};
use clap::{Args, Parser};
use conformance::{Earlier, Kept, Verdict};
use serde_json::{Value, json};

#[cfg(live)]
use crate::arguments::shard::Shard;
use crate::seeds::results::{self, Census, Work};
use crate::seeds::swarm::{Attack, Tally};
use crate::suite::conformance::review::ReviewFlags;
use crate::suite::conformance::{Suite, printing};
use crate::terminal::exit::Exit;
use crate::terminal::format::Format;
use crate::terminal::output;
use crate::{Arguments, Command, suite};

/// Version of the JSON that the command prints for the results of `looksalive swarm`.
const FORMAT_VERSION: u32 = 1;

/// Merge the results of shards into one report, also while they run
#[derive(Debug, Args)]
pub(crate) struct Merge {
    /// The folder that all shards were given with --report
    folder: PathBuf,
    /// Output format
    #[arg(long, value_enum, default_value_t = Format::Text)]
    format: Format,
    #[command(flatten)]
    review: ReviewFlags,
}

/// The merged results, with the arguments of the command that produced them.
enum Results {
    Seeds(Box<Attack>, Option<Tally>),
    /// A conformance suite and its runs.
    Cases(Box<Suite>, Vec<Kept>),
}

/// The maximum number of conformance runs that are loaded; the suite has fewer.
const RUNS_MAX: usize = 100_000;

impl Results {
    /// Creates empty results for the command that the shards ran.
    fn of(work: &Work) -> anyhow::Result<Self> {
        // The files are untrusted, so their command is parsed as strictly as a typed one.
        // Shards up to 0.3.0 store `--timeout` as `--patience`.
        let arguments = work.command.iter().map(|argument| match argument.as_str() {
            "--patience" => "--timeout",
            other => other,
        });
        let argv = ["looksalive"].into_iter().chain(arguments);
        let command = Arguments::try_parse_from(argv).map(|it| it.command);
        match command.context("this release does not know the command that wrote it")? {
            Command::Swarm(swarm) => Ok(Self::Seeds(Box::new(swarm.attack), None)),
            Command::Suite(command) => {
                let suite::Command::Conformance(command) = *command else {
                    bail!("its command has no results");
                };
                let suite = command.suite().context("listing cases has no results")?;
                Ok(Self::Cases(Box::new(suite), Vec::new()))
            }
            _ => bail!("its command has no results"),
        }
    }

    /// Adds the results of one shard.
    fn take(&mut self, found: Value) -> anyhow::Result<()> {
        let because = "its results do not have the format of its command";
        match self {
            Self::Seeds(_, all) => {
                let found: Tally = serde_json::from_value(found).context(because)?;
                match all {
                    Some(all) => all.join(found),
                    None => *all = Some(found),
                }
            }
            Self::Cases(_, all) => {
                let found: Vec<Kept> = serde_json::from_value(found).context(because)?;
                all.extend(found);
                ensure!(all.len() <= RUNS_MAX, "the results have too many runs");
            }
        }
        Ok(())
    }

    /// Formats the first failure; for a seed, with the command that replays it.
    #[cfg(live)]
    fn first_failure(&self) -> anyhow::Result<Option<String>> {
        Ok(match self {
            Self::Seeds(attack, tally) => tally.as_ref().and_then(|it| it.first_failure(attack)),
            Self::Cases(suite, runs) => {
                let reports = suite.reports(runs)?;
                let mut rows = reports.iter().flat_map(|it| &it.cases);
                let failed = rows.find(|row| row.verdict == Verdict::Failed);
                failed.map(|row| format!("{row}\n"))
            }
        })
    }
}

/// Formats the first failure that a shard has saved.
///
/// # Errors
/// When its file cannot be read.
#[cfg(live)]
pub(crate) fn first_failure(folder: &Path, shard: Option<Shard>) -> anyhow::Result<Option<String>> {
    let Some((work, found)) = results::read_one(folder, shard)? else {
        return Ok(None);
    };
    let mut results = Results::of(&work)?;
    results.take(found)?;
    Ok(results
        .first_failure()?
        .map(|it| without_control_characters(&it)))
}

/// Reads the results of a whole conformance run from the files of its shards, for `--compare`.
pub(super) fn earlier(folder: &Path) -> anyhow::Result<Earlier> {
    let (census, Results::Cases(suite, runs)) = read_all(folder)? else {
        bail!("it has no results of `conformance run`");
    };
    ensure!(
        census.is_complete(),
        "its run has not finished; run that command again, which resumes it"
    );
    let reports = suite.reports(&runs)?;
    Ok(Earlier::of(&reports, census.written.last().cloned()))
}

impl Merge {
    pub(crate) fn run(self) -> anyhow::Result<Exit> {
        let read = || anyhow::Ok((read_all(&self.folder)?, self.review.read()?));
        let ((census, results), review) = match read() {
            Ok(all) => all,
            Err(error) => {
                output::error(&without_control_characters(&format!("{error:#}")));
                return Ok(Exit::Usage);
            }
        };
        let (text, exit) = match results {
            Results::Seeds(..) if self.review.are_given() => {
                output::error(
                    "--compare and --known-failures are for results of `conformance run`",
                );
                return Ok(Exit::Usage);
            }
            Results::Seeds(attack, tally) => {
                let tally = tally.context("there are no seeds")?;
                self.seeds(&census, &attack, &tally)
            }
            Results::Cases(suite, runs) => {
                let mut reports = suite.reports(&runs)?;
                review.apply(&mut reports);
                self.cases(&census, printing::Results::of(reports))?
            }
        };
        output::print(&without_control_characters(&text))?;
        Ok(exit)
    }

    fn seeds(&self, census: &Census, attack: &Attack, tally: &Tally) -> (String, Exit) {
        let text = match self.format {
            Format::Text => tally.text(attack, usize::MAX) + &shards_text(census),
            Format::Json => {
                let mut document = tally.json(attack);
                document["version"] = FORMAT_VERSION.into();
                document["shards"] = shards_json(census);
                format!("{document:#}\n")
            }
        };
        (text, at_least_inconclusive(census, tally.verdict()))
    }

    fn cases(
        &self,
        census: &Census,
        mut report: printing::Results,
    ) -> anyhow::Result<(String, Exit)> {
        let exit = at_least_inconclusive(census, report.exit());
        if exit == Exit::Inconclusive {
            let verdict = report.verdict_mut();
            *verdict = Verdict::Inconclusive.max(*verdict);
        }
        let text = match self.format {
            Format::Text => format!("{report}\n{}", shards_text(census)),
            Format::Json => {
                let mut document = serde_json::to_value(report)?;
                document["shards"] = shards_json(census);
                format!("{document:#}\n")
            }
        };
        Ok((text, exit))
    }
}

fn read_all(folder: &Path) -> anyhow::Result<(Census, Results)> {
    let mut all = None;
    let census = results::read_all(folder, |work, found| {
        let mut results = match all.take() {
            Some(results) => results,
            None => Results::of(work)?,
        };
        results.take(found)?;
        all = Some(results);
        Ok(())
    })?;
    Ok((census, all.context("there are no results")?))
}

/// Turns a pass into inconclusive while shards are unfinished. A failure stays a failure.
fn at_least_inconclusive(census: &Census, exit: Exit) -> Exit {
    match exit {
        Exit::Good if !census.is_complete() => Exit::Inconclusive,
        other => other,
    }
}

fn shards_text(census: &Census) -> String {
    let mut text = format!("{} of {} shards are done", census.done(), census.of);
    for (what, shards) in [
        ("not finished", census.unfinished()),
        ("missing", census.missing()),
    ] {
        if !shards.is_empty() {
            text += &format!("; {what}: {shards}");
        }
    }
    let written = census.written.first().zip(census.written.last());
    let written = written.map(|(from, to)| format!("results were written from {from} to {to}\n"));
    written.unwrap_or_default() + &text + "\n"
}

fn shards_json(census: &Census) -> Value {
    json!({
        "of": census.of,
        "done": census.done(),
        "unfinished": census.unfinished(),
        "missing": census.missing(),
        "oldest": census.written.first(),
        "newest": census.written.last(),
    })
}

/// Replaces control characters in untrusted text, so that a terminal does not interpret them.
fn without_control_characters(text: &str) -> String {
    let safe = |c: char| match c {
        '\n' => c,
        c if c.is_control() => '\u{fffd}',
        c => c,
    };
    text.chars().map(safe).collect()
}
