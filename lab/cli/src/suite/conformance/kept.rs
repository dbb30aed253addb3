//! Saves the results of conformance runs in a shard's file, so that the shard can resume. A run is
//! one case on one release of Windows.

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Arc;

use base::Generation;
use conformance::{Heard, Kept, Report, Row, Verdict};
use parking_lot::Mutex;

use crate::output;
use crate::results::{Journal, Work};
use crate::shard::Shard;

/// All runs of a shard, including those from before a restart.
pub(super) struct KeptRuns(Arc<Mutex<(Journal, Vec<Kept>)>>);

impl KeptRuns {
    /// Opens the shard's file and loads the runs that it already has.
    pub(super) fn open(
        folder: &Path,
        command: Vec<String>,
        shard: Option<Shard>,
    ) -> anyhow::Result<Self> {
        let (journal, runs) = Journal::open(folder, Work::of(command, None)?, shard)?;
        let runs: Vec<Kept> = runs.unwrap_or_default();
        if !runs.is_empty() {
            output::error(&format!("going on, with {} runs done before", runs.len()));
        }
        Ok(Self(Arc::new(Mutex::new((journal, runs)))))
    }

    /// Returns the pairs of case and release that need not be run again.
    pub(super) fn done(&self) -> anyhow::Result<BTreeSet<(String, Generation)>> {
        let kept = self.0.lock();
        Ok(kept.1.iter().map(Kept::run).collect::<Result<_, _>>()?)
    }

    /// Returns a callback that saves each run as it ends.
    pub(super) fn saver(&self) -> Heard {
        let kept = Arc::clone(&self.0);
        Arc::new(move |row: &Row| {
            let mut kept = kept.lock();
            let (journal, runs) = &mut *kept;
            runs.push(Kept::from(row));
            // Save failures at once: a restarted shard repeats unsaved runs, which might pass.
            match row.verdict {
                Verdict::Failed | Verdict::Inconclusive => journal.keep_now(&*runs),
                Verdict::Passed | Verdict::NotApplicable => journal.keep(|| &*runs),
            }
        })
    }

    /// Marks the shard as complete and returns the report of all its runs.
    pub(super) fn end(&self, subject: &str) -> anyhow::Result<Report> {
        let kept = self.0.lock();
        let (journal, runs) = &*kept;
        journal.finish(runs)?;
        Ok(Report::of_kept(subject, runs)?)
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_failure_is_on_the_disk_before_the_shard_can_be_killed() {
        let folder = tempfile::tempdir().unwrap();
        let runs = KeptRuns::open(folder.path(), Vec::new(), None).unwrap();
        let case = "looks-alive/asked-every-five-seconds";
        let found = json!([{ "case": case, "generation": "2022", "verdict": "failed" }]);
        let kept: Vec<Kept> = serde_json::from_value(found.clone()).unwrap();
        runs.saver()(&Report::of_kept("local", &kept).unwrap().cases[0]);
        let written = crate::results::read_one(folder.path(), None).unwrap();
        assert_eq!(written.map(|(_, it)| it), Some(found));
    }
}
