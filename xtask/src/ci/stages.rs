//! Reads the table of stages, and selects those of a run.

use super::Options;
use anyhow::{Context, Result, bail};
use serde::Deserialize;
use std::collections::BTreeSet;

/// The stage that installs the tools that the other stages list.
pub(super) const TOOLS: &str = "tools";
/// The stage that builds `$PROGRAM` and the tests.
pub(super) const BUILD: &str = "build";

/// One entry of `xtask/stages.toml`, whose head explains the keys.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Stage {
    pub name: String,
    about: String,
    pub lane: Lane,
    #[serde(default)]
    full: bool,
    #[serde(default)]
    pub tools: BTreeSet<String>,
    pub run: String,
}

/// A sequence of stages, which run in the order of the table.
#[derive(Clone, Copy, Debug, Deserialize, PartialEq, Eq)]
#[serde(rename_all = "lowercase")]
pub(super) enum Lane {
    /// Downloads, and checks that need no build.
    Setup,
    Build,
    /// CPU-bound stages, whose results do not depend on the clock.
    Computing,
    /// A suite that mostly sleeps, and takes as long as the whole [`Self::Waiting`] lane.
    Sleeping,
    /// Suites that mostly wait, with timeouts that a busy machine does not reach.
    Waiting,
    /// Timing-sensitive stages, which could fail on a busy machine.
    Alone,
}

/// The lanes of each phase. Phases run in sequence; the lanes of one phase run concurrently.
pub(super) const PHASES: [&[Lane]; 3] = [
    &[Lane::Setup, Lane::Build],
    &[Lane::Computing, Lane::Sleeping, Lane::Waiting],
    &[Lane::Alone],
];

impl Stage {
    pub(super) fn is_suite(&self) -> bool {
        self.run.contains("conformance/suites/")
    }

    pub(super) fn is_preparation(&self) -> bool {
        [TOOLS, BUILD].contains(&self.name.as_str())
    }

    /// Returns whether the stage runs `$PROGRAM`, which is stale or missing unless [`BUILD`] has
    /// passed.
    pub(super) fn needs_build(&self) -> bool {
        self.lane != Lane::Build && self.run.contains("$PROGRAM")
    }
}

pub(super) fn read() -> Result<Vec<Stage>> {
    parse(include_str!("../../stages.toml"))
}

pub(super) fn parse(text: &str) -> Result<Vec<Stage>> {
    #[derive(Deserialize)]
    #[serde(deny_unknown_fields)]
    struct Table {
        stage: Vec<Stage>,
    }
    let table: Table = toml::from_str(text).context("read xtask/stages.toml")?;
    Ok(table.stage)
}

/// Returns the named stages, or else all default stages (with `--all`, every stage), plus the tool
/// and build stages that they need.
pub(super) fn select(mut stages: Vec<Stage>, options: &Options) -> Result<Vec<Stage>> {
    let is_unknown = |name: &&String| stages.iter().all(|it| it.name != **name);
    if let Some(name) = options.names.iter().find(is_unknown) {
        bail!("there is no stage {name}; `scripts/test --list` shows them");
    }
    let is_wanted = |stage: &Stage| {
        let in_tier = options.all || options.names.is_empty() && !stage.full;
        in_tier || options.names.contains(&stage.name)
    };
    let wanted = || stages.iter().filter(|it| is_wanted(it));
    let tools: BTreeSet<String> = wanted().flat_map(|it| it.tools.clone()).collect();
    let builds = wanted().any(Stage::needs_build);
    stages.retain(|it| {
        is_wanted(it) || it.name == TOOLS && !tools.is_empty() || it.name == BUILD && builds
    });
    if let Some(installer) = stages.iter_mut().find(|it| it.name == TOOLS) {
        installer.tools = tools;
    }
    Ok(stages)
}

/// Returns the text of `--list`, one line for each stage.
pub(super) fn listing(stages: &[Stage]) -> String {
    let line = |stage: &Stage| {
        let tier = if stage.full { "--all" } else { "default" };
        format!("{:<19}{tier:<9}{}\n", stage.name, stage.about)
    };
    stages.iter().map(line).collect()
}
