//! Records with which inputs each slow stage has passed on this computer.
//!
//! The records are in the user's cache folder, so that other clones and branches have them too.

use super::inputs::{Files, State};
use super::stages::Stage;
use crate::program::variable;
use crate::verdict::Verdict;
use anyhow::{Context, Result};
use std::fs;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::path::{Path, PathBuf};

/// The number of passes that are kept for each stage.
const KEPT: usize = 20;

/// The folder of the records: a folder for each stage that was ever started, a file for each pass.
#[derive(Debug)]
pub(super) struct Passed(pub PathBuf);

impl Passed {
    pub(super) fn of_user() -> Result<Self> {
        let home = || Some(PathBuf::from(variable("HOME")?).join(".cache"));
        let cache = variable("XDG_CACHE_HOME").map(PathBuf::from).or_else(home);
        let cache = cache.context("set HOME or XDG_CACHE_HOME, for the records of passes")?;
        Ok(Self(cache.join("looksalive-tests")))
    }

    /// Returns the inputs with which a stage has passed, the latest first; `None` if it has never
    /// been started here.
    pub(super) fn of(&self, stage: &Stage) -> Option<Vec<State>> {
        let read = |path| serde_json::from_slice(&fs::read(path).ok()?).ok();
        Some(self.files(stage)?.into_iter().filter_map(read).collect())
    }

    /// Withdraws the pass with these inputs before a stage runs again, so that a failure or an
    /// interruption leaves it to be repeated.
    pub(super) fn begin(&self, stage: &Stage, files: &Files) -> Result<()> {
        let folder = self.0.join(&stage.name);
        let state = files.state_of(stage);
        let context = || format!("change {}; XDG_CACHE_HOME moves it", folder.display());
        fs::create_dir_all(&folder).with_context(context)?;
        let path = self.path(stage, &state);
        match path.exists() {
            true => fs::remove_file(path).with_context(context),
            false => Ok(()),
        }
    }

    /// Records a pass, unless an input was edited while the stage ran.
    pub(super) fn end(
        &self,
        stage: &Stage,
        verdict: &Verdict,
        before: &Files,
        checkout: &Path,
    ) -> Result<()> {
        let state = before.state_of(stage);
        if *verdict != Verdict::Passed || state != Files::of_checkout(checkout)?.state_of(stage) {
            return Ok(());
        }
        fs::write(self.path(stage, &state), serde_json::to_vec(&state)?)?;
        let mut oldest = self.files(stage).into_iter().flatten().skip(KEPT);
        Ok(oldest.try_for_each(fs::remove_file)?)
    }

    /// The hash only names the file; records are compared by their content.
    fn path(&self, stage: &Stage, state: &State) -> PathBuf {
        let mut hasher = DefaultHasher::new();
        state.hash(&mut hasher);
        let name = format!("{:016x}.json", hasher.finish());
        self.0.join(&stage.name).join(name)
    }

    /// Returns the records of a stage, the latest first.
    fn files(&self, stage: &Stage) -> Option<Vec<PathBuf>> {
        let entries = fs::read_dir(self.0.join(&stage.name)).ok()?;
        let mut paths = Vec::from_iter(entries.flatten().map(|it| it.path()));
        paths.sort_by_cached_key(|it| fs::metadata(it).and_then(|it| it.modified()).ok());
        paths.reverse();
        Some(paths)
    }
}
