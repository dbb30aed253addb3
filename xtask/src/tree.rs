//! Reads the workspace into a map from path to text, so that checks need no file access.

use crate::ci::inputs::git;
use anyhow::Result;
use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

/// Text files of the workspace by path relative to its root, with `/` between parts.
#[derive(Debug, Default)]
pub(crate) struct Tree {
    files: BTreeMap<String, String>,
}

impl Tree {
    /// Reads all files below the workspace root, except those that `.gitignore` names.
    pub(crate) fn of_workspace() -> Result<Self> {
        // To an empty repository every file is new, also in an archive that is no checkout.
        let root = root();
        let empty = tempfile::tempdir()?;
        let repository = format!("--git-dir={}", empty.path().display());
        git(empty.path(), &[&repository, "init", "--bare"])?;
        let ignored = "--exclude-per-directory=.gitignore";
        let list = [
            &repository,
            "--work-tree=.",
            "ls-files",
            "-z",
            "--others",
            ignored,
        ];
        let paths = git(&root, &list)?;
        // A file that is not text has no lines to check, but links may lead to it.
        let text = |path| fs::read_to_string(root.join(path)).unwrap_or_default();
        let files = paths
            .split_terminator('\0')
            .map(|path| (path.to_owned(), text(path)));
        Ok(Self {
            files: files.collect(),
        })
    }

    pub(crate) fn text(&self, path: &str) -> Option<&str> {
        self.files.get(path).map(String::as_str)
    }

    /// Returns whether `path` is a file, or a folder that contains one.
    pub(crate) fn has(&self, path: &str) -> bool {
        let below = format!("{}/", path.trim_end_matches('/'));
        self.files.contains_key(path) || self.files.keys().any(|known| known.starts_with(&below))
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = (&str, &str)> {
        self.files
            .iter()
            .map(|(path, text)| (path.as_str(), text.as_str()))
    }

    /// Returns the files whose path ends with `end`, for example `.rs` or `/Cargo.toml`.
    pub(crate) fn ending<'a>(
        &'a self,
        end: &'a str,
    ) -> impl Iterator<Item = (&'a str, &'a str)> + 'a {
        self.iter().filter(move |(path, _)| path.ends_with(end))
    }
}

#[cfg(test)]
impl<const N: usize> From<[(&str, &str); N]> for Tree {
    fn from(files: [(&str, &str); N]) -> Self {
        let own = |(path, text): (&str, &str)| (path.to_owned(), text.to_owned());
        Self {
            files: files.into_iter().map(own).collect(),
        }
    }
}

/// Returns the folder that holds the workspace's `Cargo.toml`.
pub(crate) fn root() -> PathBuf {
    let here = Path::new(env!("CARGO_MANIFEST_DIR"));
    here.parent().unwrap_or(here).to_path_buf()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_folder_exists_when_a_file_lies_below_it() {
        let tree = Tree::from([("docs/adr/0001.md", "")]);
        assert!(tree.has("docs/adr") && tree.has("docs/adr/0001.md"));
        assert!(!tree.has("docs/ad"));
    }

    #[test]
    fn the_workspace_tree_holds_its_own_manifest_and_no_build_output() {
        let tree = Tree::of_workspace().unwrap();
        assert!(
            tree.text("Cargo.toml")
                .is_some_and(|text| text.contains("[workspace]"))
        );
        assert!(tree.iter().all(|(path, _)| !path.starts_with("target/")));
        assert!(tree.has("lab/cli/src/real/target") && !tree.has(".git"));
    }
}
