//! The inputs of slow stages: which files they name, and what these files hold.

use super::stages::Stage;
use anyhow::{Context, Result, ensure};
use std::collections::BTreeMap;
use std::fs;
use std::path::Path;
use std::process::Command;

/// Returns whether an input names a file: as itself, as its folder, or as a pattern with one `*`.
/// No input names Markdown.
pub(crate) fn matches(input: &str, path: &str) -> bool {
    let is_named = match input.split_once('*') {
        Some((start, end)) => path.strip_prefix(start).is_some_and(|it| it.ends_with(end)),
        None => Path::new(path).starts_with(input),
    };
    is_named && !path.ends_with(".md")
}

/// The files of a checkout or a commit: git's hash of each one's content, by path.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Files(pub BTreeMap<String, String>);

impl Files {
    /// Reads the files as they are now, committed or not, without those that git ignores.
    pub(super) fn of_checkout(root: &Path) -> Result<Self> {
        let listed = git(root, &["ls-files", "-z", "-co", "--exclude-standard"])?;
        let mut paths = Vec::from_iter(listed.split_terminator('\0'));
        paths.retain(|it| fs::metadata(root.join(it)).is_ok_and(|it| it.is_file()));
        let mut files = BTreeMap::new();
        // In parts, because a command line has a limit.
        for part in paths.chunks(1000) {
            let hashes = git(root, &[&["hash-object", "--"], part].concat())?;
            let pairs = part.iter().zip(hashes.lines());
            files.extend(pairs.map(|(path, hash)| ((*path).to_owned(), hash.to_owned())));
        }
        Ok(Self(files))
    }

    pub(super) fn of_commit(root: &Path, commit: &str) -> Result<Self> {
        let listed = git(root, &["ls-tree", "-r", "-z", commit, "--"])?;
        let file = |entry: &str| {
            let (object, path) = entry.split_once('\t')?;
            Some((path.to_owned(), object.rsplit(' ').next()?.to_owned()))
        };
        Ok(Self(listed.split('\0').filter_map(file).collect()))
    }

    /// Returns all that the result of a stage depends on: a line for each of its files, and one for
    /// its commands.
    pub(super) fn state_of(&self, stage: &Stage) -> State {
        let is_input = |path: &str| stage.inputs.iter().any(|it| matches(it, path));
        let files = self.0.iter().filter(|(path, _)| is_input(path));
        let mut state: BTreeMap<_, _> = files.map(|(a, b)| (a.clone(), b.clone())).collect();
        state.insert("its commands".to_owned(), stage.run.clone());
        State(state)
    }
}

/// The content of each input of a stage, by its name.
#[derive(Debug, Default, Hash, PartialEq, Eq, serde::Deserialize, serde::Serialize)]
pub(super) struct State(BTreeMap<String, String>);

impl State {
    /// Names an input that differs between two states, and how many others do.
    pub(super) fn difference(&self, other: &Self) -> Option<String> {
        let added = other.0.keys().filter(|it| !self.0.contains_key(*it));
        let names = self.0.keys().chain(added);
        let mut names = names.filter(|it| self.0.get(*it) != other.0.get(*it));
        let first = names.next()?;
        Some(match names.count() {
            0 => first.clone(),
            others => format!("{first} and {others} more"),
        })
    }
}

/// Runs git in a checkout, and returns its output.
pub(crate) fn git(root: &Path, args: &[&str]) -> Result<String> {
    let output = Command::new("git").args(args).current_dir(root).output();
    let output = output.context("start git")?;
    let why = String::from_utf8_lossy(&output.stderr);
    ensure!(output.status.success(), "git {}: {}", args[0], why.trim());
    Ok(String::from_utf8_lossy(&output.stdout).into_owned())
}
