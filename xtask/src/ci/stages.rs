//! Reads the table of stages, and selects those of a run.

use super::Options;
use anyhow::{Context, Result, bail, ensure};
use serde::Deserialize;
use std::cmp::Reverse;
use std::collections::BTreeSet;

/// The stage that installs the tools that the other stages list.
const TOOLS: &str = "tools";
/// The stage that builds `$PROGRAM`.
const BUILD: &str = "build";

/// One entry of `xtask/stages.toml`, whose head explains the keys.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Stage {
    pub name: String,
    about: String,
    #[serde(default)]
    full: bool,
    #[serde(default = "one")]
    pub minutes: u32,
    pub load: Option<usize>,
    pub lock: Option<String>,
    #[serde(default)]
    pub needs: BTreeSet<String>,
    #[serde(default)]
    parts: Vec<String>,
    #[serde(default)]
    pub tools: BTreeSet<String>,
    pub run: String,
}

fn one() -> u32 {
    1
}

impl Stage {
    pub(super) fn is_suite(&self) -> bool {
        self.run.contains("conformance/suites/")
    }

    /// Returns whether a name is that of this stage, or of the entry that it is a part of.
    fn is_named(&self, name: &str) -> bool {
        self.name == name || self.name.split(':').next() == Some(name)
    }

    /// Returns a stage for each part, with the needs that follow from its tools and commands.
    fn expand(mut self) -> Vec<Self> {
        if !self.tools.is_empty() {
            self.needs.insert(TOOLS.to_owned());
        }
        if self.run.contains("$PROGRAM") {
            self.needs.insert(BUILD.to_owned());
        }
        let stage = |part: &String| Self {
            name: format!("{}:{}", self.name, part.replace([' ', '/'], "-")),
            run: self.run.replace("{part}", part),
            ..self.clone()
        };
        match self.parts.is_empty() {
            true => vec![self],
            false => self.parts.iter().map(stage).collect(),
        }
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
    let stages: Vec<Stage> = table.stage.into_iter().flat_map(Stage::expand).collect();
    let mut above = BTreeSet::new();
    for Stage { name, needs, .. } in &stages {
        ensure!(needs.is_subset(&above), "{name} must stand below {needs:?}");
        ensure!(above.insert(name.clone()), "two stages are named {name}");
    }
    Ok(stages)
}

/// Returns the names of the stages that the options ask for.
pub(super) fn wanted(stages: &[Stage], options: &Options) -> Result<BTreeSet<String>> {
    let is_unknown = |name: &&String| !stages.iter().any(|it| it.is_named(name));
    if let Some(name) = options.names.iter().find(is_unknown) {
        bail!("there is no stage {name}; `scripts/test --list` shows them");
    }
    let is_wanted = |stage: &&Stage| {
        let in_tier = options.all || options.names.is_empty() && !stage.full;
        in_tier || options.names.iter().any(|it| stage.is_named(it))
    };
    let mut wanted: Vec<&Stage> = stages.iter().filter(is_wanted).collect();
    if let Some((own, count)) = options.shard {
        ensure!(count <= wanted.len(), "there are more shards than stages");
        // Longest first, each to the shard that has the least work so far.
        wanted.sort_by_key(|it| Reverse(it.minutes));
        let mut work = vec![0; count];
        wanted.retain(|stage| {
            let least = (0..count).min_by_key(|it| work[*it]).unwrap_or_default();
            work[least] += stage.minutes;
            least + 1 == own
        });
    }
    Ok(wanted.iter().map(|it| it.name.clone()).collect())
}

/// Returns the named stages with all that they need, in the order of the table.
pub(super) fn with_needs(mut stages: Vec<Stage>, mut names: BTreeSet<String>) -> Vec<Stage> {
    for stage in stages.iter().rev() {
        if names.contains(&stage.name) {
            names.extend(stage.needs.clone());
        }
    }
    stages.retain(|it| names.contains(&it.name));
    let tools = stages.iter().flat_map(|it| it.tools.clone()).collect();
    if let Some(installer) = stages.iter_mut().find(|it| it.name == TOOLS) {
        installer.tools = tools;
    }
    stages
}

/// The width of a column of stage names, in characters.
pub(super) const NAME_WIDTH: usize = 34;

/// Returns the line of `--list` for a stage.
pub(super) fn listing(stage: &Stage) -> String {
    let tier = if stage.full { "--all" } else { "default" };
    format!("{:<NAME_WIDTH$}{tier:<9}{}", stage.name, stage.about)
}
