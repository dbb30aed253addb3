//! Chooses the slow stages for `--changed`.

#[cfg(test)]
mod tests;

use super::inputs::{Files, State, git};
use super::passed::Passed;
use super::stages::{self, NAME_WIDTH, Stage};
use anyhow::{Context, Result};
use std::collections::BTreeMap;
use std::fmt;
use std::path::Path;

/// The stages to run.
#[derive(Debug, Default)]
pub(super) struct Selection {
    /// The reason for each stage, by its name.
    pub stages: BTreeMap<String, String>,
    /// The sum of their usual durations.
    minutes: u32,
    /// The number of stages that were left out only because they are as in `commit`.
    as_in_commit: usize,
    commit: String,
}

/// Chooses among slow stages, in the checkout at `root`.
///
/// A stage that has passed with its present inputs is left out. With `since`, so is one whose
/// inputs are as in that commit. Without, that holds only for a stage that was never started here,
/// and the commit is where the branch has left its upstream, or else HEAD.
pub(super) fn select<'a>(
    slow: impl Iterator<Item = &'a Stage>,
    since: Option<&str>,
    root: &Path,
    passed: &Passed,
) -> Result<Selection> {
    let now = Files::of_checkout(root).context("--changed needs a git checkout")?;
    let upstream = || git(root, &["merge-base", "HEAD", "@{upstream}"]).ok();
    let name = since.map(str::to_owned).or_else(upstream);
    let name = name.as_deref().map_or("HEAD", str::trim);
    let peeled = format!("{name}^{{commit}}");
    let commit = git(root, &["rev-parse", "--verify", "--short", &peeled]).ok();
    let commit = commit.with_context(|| format!("--changed takes a commit, and {name} is none"))?;
    let commit = commit.trim();
    let then = Files::of_commit(root, commit)?;
    let old_commands = commands_in(root, commit);
    let mut selection = Selection {
        commit: commit.to_owned(),
        ..Selection::default()
    };
    for stage in slow {
        let state = now.state_of(stage);
        let passes = passed.of(stage);
        if passes.iter().flatten().any(|it| *it == state) {
            continue;
        }
        let why = match passes.filter(|_| since.is_none()) {
            Some(passes) => Some(since_last_pass(&state, passes.first())),
            None => {
                let mut old = stage.clone();
                old.run = old_commands.get(&stage.name).cloned().unwrap_or_default();
                let difference = state.difference(&then.state_of(&old));
                difference.map(|it| format!("changed since {commit}: {it}"))
            }
        };
        match why {
            Some(why) => {
                selection.stages.insert(stage.name.clone(), why);
                selection.minutes += stage.minutes;
            }
            None => selection.as_in_commit += 1,
        }
    }
    Ok(selection)
}

fn since_last_pass(state: &State, last: Option<&State>) -> String {
    match last.and_then(|it| state.difference(it)) {
        Some(difference) => format!("changed since its last pass: {difference}"),
        None => "has not passed with these inputs".to_owned(),
    }
}

/// Returns the commands of each stage in a commit, by its name.
fn commands_in(root: &Path, commit: &str) -> BTreeMap<String, String> {
    let text = git(root, &["show", &format!("{commit}:{}", stages::PATH)]);
    let table = text.and_then(|it| stages::commands(&it));
    table.unwrap_or_default()
}

impl fmt::Display for Selection {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (name, why) in &self.stages {
            writeln!(f, "{name:<NAME_WIDTH$}{why}")?;
        }
        match (self.stages.len(), self.minutes) {
            (0, _) => writeln!(f, "No slow stage needs to run.")?,
            (count, minutes) => writeln!(
                f,
                "Slow stages to run: {count}, about {minutes} min if run one after another."
            )?,
        }
        if self.as_in_commit > 0 {
            let count = self.as_in_commit;
            let commit = &self.commit;
            writeln!(
                f,
                "{count} others have no pass on this computer, but are unchanged since {commit}."
            )?;
        }
        Ok(())
    }
}
