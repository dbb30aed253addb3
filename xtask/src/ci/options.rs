//! The arguments of `scripts/test`.

use anyhow::{Context, Result, bail, ensure};

const USAGE: &str = "scripts/test [--changed [COMMIT] | --all] [--install] [--list] [--shard I/N] \
                     [--except STAGE]... [--allow-skip STAGE=REASON]... [STAGE]...";

/// The selection of stages, and the handling of skips.
#[derive(Debug, Default)]
pub(super) struct Options {
    /// Whether to also run the stages that the default run leaves out (the full tier).
    pub all: bool,
    /// Whether to run only the slow stages whose inputs have changed.
    pub changed: bool,
    /// The commit that `--changed` compares with, instead of the last pass of each stage.
    pub since: Option<String>,
    /// The shard to run, counted from 1, and the number of shards.
    pub shard: Option<(usize, usize)>,
    /// Prints the stages and runs none.
    pub list: bool,
    /// Whether missing tools are installed, which may change the system.
    pub install: bool,
    /// The stages to leave out.
    pub except: Vec<String>,
    /// The stages to run, if they are named instead of running the default or the full tier.
    pub names: Vec<String>,
    /// Whether a skipped stage fails the run unless it is in `allowed_skips`.
    strict: bool,
    /// The allowed skips: a stage, and text that the reason for its skip must contain.
    allowed_skips: Vec<(String, String)>,
}

impl Options {
    /// Parses the arguments. `ci` is the value of the environment variable `CI`.
    pub(super) fn parse(args: &[String], ci: Option<&str>) -> Result<Self> {
        let is_ci = !matches!(ci, None | Some("" | "0" | "false"));
        let mut options = Self {
            strict: is_ci,
            install: is_ci,
            ..Self::default()
        };
        let mut args = args.iter().peekable();
        while let Some(arg) = args.next() {
            match arg.as_str() {
                "--all" => options.all = true,
                "--changed" => {
                    options.changed = true;
                    options.since = args.next_if(|it| !it.starts_with('-')).cloned();
                }
                "--except" => {
                    let stage = args.next().context("--except takes a stage")?;
                    options.except.push(stage.clone());
                }
                "--shard" => options.shard = Some(shard(args.next())?),
                "--list" => options.list = true,
                "--install" => options.install = true,
                "--no-install" => options.install = false,
                "--allow-skip" => options.allowed_skips.push(allowed_skip(args.next())?),
                flag if flag.starts_with('-') => bail!("unknown flag {flag}; usage: {USAGE}"),
                name => options.names.push(name.to_owned()),
            }
        }
        ensure!(
            !options.changed || !options.all && options.names.is_empty(),
            "--changed chooses the stages itself; leave out --all and their names"
        );
        Ok(options)
    }

    /// Returns whether the run may succeed although this stage was skipped for this reason.
    pub(super) fn tolerates(&self, stage: &str, reason: &str) -> bool {
        let covers = |(name, text): &(String, String)| name == stage && reason.contains(text);
        !self.strict || self.allowed_skips.iter().any(covers)
    }
}

fn shard(value: Option<&String>) -> Result<(usize, usize)> {
    let parts = value.and_then(|it| it.split_once('/'));
    let numbers = parts.and_then(|(own, count)| own.parse().ok().zip(count.parse().ok()));
    let numbers = numbers.filter(|(own, count)| (1..=*count).contains(own));
    numbers.context("--shard takes I/N with I from 1 to N, such as 2/4")
}

fn allowed_skip(value: Option<&String>) -> Result<(String, String)> {
    let parts = value.and_then(|it| it.split_once('='));
    let parts = parts.filter(|(_, reason)| !reason.trim().is_empty());
    let (stage, reason) = parts.context("--allow-skip takes STAGE=REASON")?;
    Ok((stage.to_owned(), reason.to_owned()))
}
