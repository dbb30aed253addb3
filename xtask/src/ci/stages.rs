//! Reads the table of stages, and selects those of a run.

use super::Options;
use anyhow::{Context, Result, bail, ensure};
use serde::Deserialize;
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

/// The stage that installs the tools that the other stages list.
const TOOLS: &str = "tools";
/// The stage that builds `$PROGRAM`.
const BUILD: &str = "build";
const SUITES: &str = "conformance/suites/";
/// The path of the table in the repository.
pub(crate) const PATH: &str = "xtask/stages.toml";

/// Lists of paths by name.
type Lists = BTreeMap<String, BTreeSet<String>>;

/// One entry of `xtask/stages.toml`, whose head explains the keys.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Stage {
    pub name: String,
    about: String,
    /// The paths and patterns that a slow stage depends on; empty for a stage of the default tier.
    #[serde(default)]
    pub inputs: BTreeSet<String>,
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
    /// Returns whether the default tier leaves this stage out.
    pub(super) fn is_slow(&self) -> bool {
        !self.inputs.is_empty()
    }

    pub(super) fn is_suite(&self) -> bool {
        self.run.contains(SUITES)
    }

    /// Returns whether a name is that of this stage, or of the entry that it is a part of.
    pub(super) fn is_named(&self, name: &str) -> bool {
        self.name == name || self.name.split(':').next() == Some(name)
    }

    /// Returns a stage for each part, with the needs and inputs that follow from its other keys.
    fn expand(mut self, areas: &Lists) -> Vec<Self> {
        if self.is_slow() {
            let is_script = |it: &&str| it.starts_with(SUITES) || it.starts_with("scripts/");
            let scripts = self.run.split_whitespace().filter(is_script);
            self.inputs.extend(scripts.map(str::to_owned));
            let common = self.is_suite().then(|| format!("{SUITES}common"));
            self.inputs = paths_of(&self.inputs, areas);
            self.inputs.extend(common);
        }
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

/// Replaces the names of areas by their paths. An area may name other areas.
fn paths_of(inputs: &BTreeSet<String>, areas: &Lists) -> BTreeSet<String> {
    let mut open = Vec::from_iter(inputs);
    let mut seen = BTreeSet::new();
    while let Some(input) = open.pop() {
        if seen.insert(input.clone()) {
            open.extend(areas.get(input).into_iter().flatten());
        }
    }
    seen.retain(|it| !areas.contains_key(it));
    seen
}

/// The content of `xtask/stages.toml`.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Table {
    /// The source that needs no slow stage, by the reason.
    #[serde(default)]
    pub covered: Lists,
    #[serde(default)]
    areas: Lists,
    #[serde(rename = "stage")]
    pub stages: Vec<Stage>,
}

pub(super) fn read() -> Result<Vec<Stage>> {
    Ok(parse(include_str!("../../stages.toml"))?.stages)
}

/// Returns the commands of each stage by its name, also from a table whose other keys are outdated.
pub(super) fn commands(text: &str) -> Result<BTreeMap<String, String>> {
    let table: toml::Table = toml::from_str(text)?;
    let entries = table.get("stage").and_then(toml::Value::as_array);
    let mut commands = BTreeMap::new();
    for entry in entries.into_iter().flatten() {
        let mut entry: toml::Table = entry.clone().try_into()?;
        entry.retain(|key, _| ["name", "about", "parts", "run"].contains(&key));
        let stages = entry.try_into::<Stage>()?.expand(&Lists::new());
        commands.extend(stages.into_iter().map(|it| (it.name, it.run)));
    }
    Ok(commands)
}

pub(crate) fn parse(text: &str) -> Result<Table> {
    let mut table: Table = toml::from_str(text).with_context(|| format!("read {PATH}"))?;
    let entries = std::mem::take(&mut table.stages).into_iter();
    let stages: Vec<Stage> = entries.flat_map(|it| it.expand(&table.areas)).collect();
    let mut above = BTreeSet::new();
    for Stage { name, needs, .. } in &stages {
        ensure!(needs.is_subset(&above), "{name} must stand below {needs:?}");
        ensure!(above.insert(name.clone()), "two stages are named {name}");
    }
    Ok(Table { stages, ..table })
}

/// Returns the names of the stages that the options ask for; with `--changed`, of all slow ones.
pub(super) fn wanted(stages: &[Stage], options: &Options) -> Result<BTreeSet<String>> {
    let is_unknown = |name: &&String| !stages.iter().any(|it| it.is_named(name));
    let mut names = options.names.iter().chain(&options.except);
    if let Some(name) = names.find(is_unknown) {
        bail!("there is no stage {name}; `scripts/test --list` shows them");
    }
    let is_wanted = |stage: &&Stage| {
        let is_among = |names: &[String]| names.iter().any(|it| stage.is_named(it));
        let in_tier = options.all || options.names.is_empty() && stage.is_slow() == options.changed;
        (in_tier || is_among(&options.names)) && !is_among(&options.except)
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
pub(super) const NAME_WIDTH: usize = 42;

/// Returns the line of `--list` for a stage.
pub(super) fn listing(stage: &Stage) -> String {
    let tier = if stage.is_slow() { "slow" } else { "default" };
    format!("{:<NAME_WIDTH$}{tier:<9}{}", stage.name, stage.about)
}
