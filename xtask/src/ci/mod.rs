//! Task: runs the stages of `xtask/stages.toml` and prints a table of results.
//!
//! Every stage runs even after a failure, so that one run shows all failures.

mod changed;
pub(crate) mod inputs;
mod options;
mod passed;
mod report;
mod runner;
mod schedule;
pub(crate) mod stages;
pub(crate) mod supervisor;

#[cfg(test)]
mod tests;

use crate::tree;
use crate::verdict;
use anyhow::{Context, Result, bail, ensure};
use inputs::Files;
use options::Options;
use passed::Passed;
use runner::Runner;
use stages::Stage;
use std::collections::BTreeSet;
use std::fs::{self, File, TryLockError};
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
    let mut wanted = stages::wanted(&candidates, &options)?;
    if options.changed {
        let slow = table.iter().filter(|it| wanted.contains(&it.name));
        let since = options.since.as_deref();
        let selection = changed::select(slow, since, &tree::root(), &Passed::of_user()?)?;
        print!("{selection}");
        wanted = selection.stages.into_keys().collect();
        if options.list || wanted.is_empty() {
            return Ok(());
        }
    }
    if options.list {
        // Without a selection, the list has both tiers.
        let is_whole = options.shard.is_none() && options.names.is_empty();
        let is_listed = |it: &&Stage| match is_whole {
            true => !options.except.iter().any(|name| it.is_named(name)),
            false => wanted.contains(&it.name),
        };
        for stage in candidates.iter().filter(is_listed) {
            println!("{}", stages::listing(stage));
        }
        return Ok(());
    }
    ensure!(!wanted.is_empty(), "these arguments leave no stage to run");
    let _lock = lock_checkout()?;
    run_stages(table, wanted, &options)
}

/// Keeps out a second run, which would use the same logs, ports and program.
fn lock_checkout() -> Result<File> {
    let logs = verdict::logs();
    fs::create_dir_all(&logs).with_context(|| format!("create {}", logs.display()))?;
    let file = File::create(logs.join("lock"))?;
    let is_taken = matches!(file.try_lock(), Err(TryLockError::WouldBlock));
    ensure!(
        !is_taken,
        "scripts/test is already running in this checkout; wait for it, or stop it"
    );
    Ok(file)
}

fn run_stages(table: Vec<Stage>, wanted: BTreeSet<String>, options: &Options) -> Result<()> {
    let stages = stages::with_needs(table, wanted);
    let is_needed = |name: &&String| stages.iter().any(|it| it.is_named(name));
    if let Some(name) = options.except.iter().find(is_needed) {
        bail!("{name} cannot be left out, because another stage of this run needs it");
    }
    let slow = || stages.iter().filter(|it| it.is_slow());
    // Without git the stages run all the same, and nothing is recorded.
    let records = slow().next().and_then(|_| {
        let files = Files::of_checkout(&tree::root()).ok()?;
        Some((Passed::of_user().ok()?, files))
    });
    if let Some((passed, files)) = &records {
        slow().try_for_each(|it| passed.begin(it, files))?;
    }
    let runner = Runner::in_workspace(options)?;
    let start = Instant::now();
    let interruption = runner.interruption.clone();
    ctrlc::set_handler(move || interruption.request())?;
    let outcomes = runner.run(&stages, |outcome| {
        let stage = slow().find(|it| it.name == outcome.name);
        let Some((stage, (passed, before))) = stage.zip(records.as_ref()) else {
            return;
        };
        if let Err(why) = passed.end(stage, &outcome.verdict, before, &tree::root()) {
            println!("cannot record the result of {}: {why:#}", outcome.name);
        }
    });
    let report = report::Report::new(outcomes, options, start.elapsed());
    print!("{report}");
    if runner.interruption.is_requested() {
        eprintln!("interrupted; all that the stages had started has ended");
        std::process::exit(supervisor::INTERRUPTED);
    }
    let failed = report.failed();
    ensure!(failed == 0, "{failed} of {} stages failed", stages.len());
    Ok(())
}
