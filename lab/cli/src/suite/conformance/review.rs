//! Sets the results of a conformance run against the user's known failures and an earlier run.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context, Error, ensure};
use clap::Args;
use conformance::{Earlier, KnownFailures, Report, Selection};

use super::folder::JSON;
use crate::suite::merge;
use crate::terminal::output::files;

/// The flags that `conformance run` and `merge` share.
#[derive(Debug, Args)]
pub(crate) struct ReviewFlags {
    /// Name the verdicts that have changed and the times that have grown since this earlier
    /// report on a cluster: its folder, page or JSON
    #[arg(long, value_name = "REPORT")]
    compare: Option<PathBuf>,
    /// A file with a line `CASE [RELEASE] [on SUBJECT]: REASON` for each failure that you know of.
    /// These are reported, but leave the exit code 0
    #[arg(long, value_name = "FILE")]
    known_failures: Option<PathBuf>,
}

/// The contents of those files.
pub(crate) struct Review<'a> {
    earlier: Option<(&'a Path, Earlier)>,
    known: Option<KnownFailures>,
}

impl ReviewFlags {
    pub(crate) fn are_given(&self) -> bool {
        self.compare.is_some() || self.known_failures.is_some()
    }

    /// Reads the files. That must precede the run, which may replace the earlier report.
    pub(crate) fn read(&self) -> anyhow::Result<Review<'_>> {
        let earlier = self.compare.as_deref().map(|path| {
            let because = || format!("cannot compare with {}", path.display());
            anyhow::Ok((path, read_earlier(path).with_context(because)?))
        });
        let known = self.known_failures.as_deref().map(|path| {
            files::protect(path);
            let read = || anyhow::Ok(KnownFailures::parse(&read_text(path)?)?);
            read().with_context(|| format!("cannot use the known failures {}", path.display()))
        });
        Ok(Review {
            earlier: earlier.transpose()?,
            known: known.transpose()?,
        })
    }
}

impl Review<'_> {
    /// Checks before a long run that there will be something to compare.
    pub(super) fn check(&self, subjects: &[(String, Selection)]) -> anyhow::Result<()> {
        if let Some((path, earlier)) = &self.earlier {
            let mut all = subjects.iter();
            ensure!(
                all.any(|(name, it)| earlier.has_run_of((name, subjects.len()), it)),
                "cannot compare with {}: it has none of these cases on this subject and release",
                path.display()
            );
        }
        Ok(())
    }

    pub(crate) fn apply(&self, reports: &mut [Report]) {
        if let Some(known) = &self.known {
            reports.iter_mut().for_each(|it| known.mark(it));
        }
        if let Some((_, earlier)) = &self.earlier {
            earlier.compare(reports);
        }
    }
}

/// Reads a report, or else the results of shards, which are all that some folders have.
fn read_earlier(path: &Path) -> anyhow::Result<Earlier> {
    let file = match path.is_dir() {
        true => path.join(JSON),
        false => path.to_owned(),
    };
    match path.is_dir() && !file.exists() {
        true => merge::earlier(path),
        false => Earlier::read(&read_text(&file)?).map_err(Error::msg),
    }
}

fn read_text(path: &Path) -> anyhow::Result<String> {
    Ok(encoding::decode(&fs::read(path)?)
        .map_err(Error::msg)?
        .into_owned())
}
