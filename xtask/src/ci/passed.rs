//! Records which stages have passed on a commit, so that the full tier can resume.

use super::runner::Outcome;
use crate::verdict::Verdict;
use crate::{program, tree};
use std::path::PathBuf;
use std::{fs, io};

/// A folder with an empty file for each stage whose last run on one commit has passed.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Passed(pub PathBuf);

impl Passed {
    /// Returns the records of the current commit; `None` if files differ from it, or without git.
    pub(super) fn of_checkout() -> Option<Self> {
        let git = |args: [&str; 2]| program::output("git", &args).ok();
        git(["status", "--porcelain"]).filter(String::is_empty)?;
        let commit = git(["rev-parse", "HEAD"])?;
        Some(Self(tree::root().join("target/passed").join(commit.trim())))
    }

    pub(super) fn has(&self, stage: &str) -> bool {
        self.0.join(stage).exists()
    }

    pub(super) fn record(&self, outcome: &Outcome) -> io::Result<()> {
        if outcome.verdict != Verdict::Passed {
            return self.forget(&outcome.name);
        }
        fs::create_dir_all(&self.0)?;
        fs::write(self.0.join(&outcome.name), "")
    }

    pub(super) fn forget(&self, stage: &str) -> io::Result<()> {
        match self.has(stage) {
            true => fs::remove_file(self.0.join(stage)),
            false => Ok(()),
        }
    }
}
