//! Task: runs the stages of `xtask/stages.toml` and prints a table of results.
//!
//! Every stage runs even after a failure, so that one run shows all failures.

mod options;
mod passed;
mod report;
mod runner;
mod schedule;
mod stages;

#[cfg(test)]
mod tests;

use anyhow::{Result, bail};
use options::Options;
use passed::Passed;
use runner::Runner;
use stages::Stage;
use std::time::Instant;

/// Runs the stages that the arguments select.
pub(crate) fn command(args: &[String]) -> Result<()> {
    run(args, |_| true)
}

/// As [`command`], but only for the suites that use third-party tools.
pub(crate) fn suites(args: &[String]) -> Result<()> {
    run(args, Stage::is_suite)
}

fn run(args: &[String], counts: fn(&Stage) -> bool) -> Result<()> {
    let options = Options::parse(args, std::env::var("CI").ok().as_deref())?;
    let table = stages::read()?;
    let candidates: Vec<Stage> = table.iter().filter(|it| counts(it)).cloned().collect();
    let wanted = stages::wanted(&candidates, &options)?;
    if options.list {
        let is_listed = |it: &&Stage| options.shard.is_none() || wanted.contains(&it.name);
        for stage in candidates.iter().filter(is_listed) {
            println!("{}", stages::listing(stage));
        }
        return Ok(());
    }
    let passed = Passed::of_checkout();
    let resumed = passed.as_ref().filter(|_| options.all);
    if options.all && passed.is_none() {
        println!("These files are not those of a commit, so this run cannot be resumed.");
    }
    let mut open = wanted.clone();
    open.retain(|name| !resumed.is_some_and(|it| it.has(name)));
    let stages = stages::with_needs(table, open);
    let start = Instant::now();
    let outcomes = Runner::in_workspace(&options)?.run(&stages, |outcome| {
        // An edit during the run may have changed what the stage tested.
        let unchanged = passed.as_ref().filter(|_| Passed::of_checkout() == passed);
        if let Some(Err(why)) = unchanged.map(|it| it.record(outcome)) {
            println!("cannot record the result of {}: {why}", outcome.name);
        }
    });
    let mut report = report::Report::new(outcomes, &options, start.elapsed());
    let is_earlier = |name: &&String| stages.iter().all(|it| it.name != **name);
    report.earlier = wanted.iter().filter(is_earlier).cloned().collect();
    print!("{report}");
    match (report.failed(), resumed) {
        // The run is finished, so the next one tests everything again.
        (0, Some(passed)) => Ok(wanted.iter().try_for_each(|it| passed.forget(it))?),
        (0, None) => Ok(()),
        (failed, _) => bail!("{failed} of {} stages failed", stages.len()),
    }
}
