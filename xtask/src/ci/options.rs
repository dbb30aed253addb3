//! The arguments of `scripts/test`.

use anyhow::{Context, Result, bail};

const USAGE: &str = "scripts/test [--all] [--shard I/N] [--list] [--no-install] \
                     [--allow-skip STAGE=REASON]... [STAGE]...";

/// The selection of stages, and the handling of skips.
#[derive(Debug, Default)]
pub(super) struct Options {
    /// Whether to also run the stages that the default run leaves out (the full tier).
    pub all: bool,
    /// The shard to run, counted from 1, and the number of shards.
    pub shard: Option<(usize, usize)>,
    /// Prints the stages and runs none.
    pub list: bool,
    /// Does not install missing tools.
    pub no_install: bool,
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
        let mut options = Self {
            strict: !matches!(ci, None | Some("" | "0" | "false")),
            ..Self::default()
        };
        let mut args = args.iter();
        while let Some(arg) = args.next() {
            match arg.as_str() {
                "--all" => options.all = true,
                "--shard" => options.shard = Some(shard(args.next())?),
                "--list" => options.list = true,
                "--no-install" => options.no_install = true,
                "--allow-skip" => options.allowed_skips.push(allowed_skip(args.next())?),
                flag if flag.starts_with('-') => bail!("unknown flag {flag}; usage: {USAGE}"),
                name => options.names.push(name.to_owned()),
            }
        }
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
