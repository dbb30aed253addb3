//! Task: runs the stages of `xtask/stages.toml` and prints a table of results.
//!
//! Every stage runs even after a failure, so that one run shows all failures.

mod options;
mod report;
mod runner;
mod stages;

#[cfg(test)]
mod tests;

use anyhow::{Result, bail};
use options::Options;
use runner::Runner;
use stages::Stage;
use std::time::Instant;

/// Runs the stages that the arguments select.
pub(crate) fn command(args: &[String]) -> Result<()> {
    run(args, stages::read()?)
}

/// As [`command`], but only for the suites that use third-party tools.
pub(crate) fn suites(args: &[String]) -> Result<()> {
    let mut stages = stages::read()?;
    stages.retain(|it| it.is_suite() || it.is_preparation());
    run(args, stages)
}

fn run(args: &[String], stages: Vec<Stage>) -> Result<()> {
    let options = Options::parse(args, std::env::var("CI").ok().as_deref())?;
    if options.list {
        print!("{}", stages::listing(&stages));
        return Ok(());
    }
    let stages = stages::select(stages, &options)?;
    let start = Instant::now();
    let outcomes = Runner::in_workspace(&options)?.run(&stages);
    let report = report::Report::new(outcomes, &options, start.elapsed());
    print!("{report}");
    match report.failed() {
        0 => Ok(()),
        failed => bail!("{failed} of {} stages failed", stages.len()),
    }
}
