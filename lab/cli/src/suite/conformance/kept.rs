//! Saves the results of conformance runs in a shard's file, so that the shard can resume. A run is
//! one case on one release of Windows.

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Arc;

use base::Generation;
use conformance::{Kept, Report, Resumed, Row, RowListener, Verdict};
use parking_lot::Mutex;

use super::{Opened, Suite};
use crate::arguments::shard::Shard;
use crate::seeds::results::{Earlier, Journal, Work};
use crate::terminal::output;
use crate::terminal::output::files::Origin;

/// All runs of a shard, including those from before a restart.
pub(super) struct KeptRuns {
    shared: Arc<Mutex<(Journal, Vec<Kept>)>>,
    /// The number of runs from before a restart, which come first, and when they were saved.
    resumed: Option<(usize, String)>,
}

impl KeptRuns {
    /// Opens the shard's file and loads the runs of an interrupted attempt.
    pub(super) fn open(
        folder: &Path,
        work: Work,
        shard: Option<Shard>,
        origin: Origin,
    ) -> anyhow::Result<Self> {
        let (journal, earlier) = Journal::open::<Vec<Kept>>(folder, work, shard, origin)?;
        let mut runs = Vec::new();
        let mut resumed = None;
        if let Some(Earlier { found, saved }) = earlier {
            output::error(&format!("going on, with {} runs done before", found.len()));
            resumed = Some((found.len(), saved));
            runs = found;
        }
        let shared = Arc::new(Mutex::new((journal, runs)));
        Ok(Self { shared, resumed })
    }

    /// Returns the pairs of case and release that need not be run again.
    pub(super) fn done(&self, subject: usize) -> anyhow::Result<BTreeSet<(String, Generation)>> {
        let kept = self.shared.lock();
        let own = kept.1.iter().filter(|it| it.subject == subject);
        Ok(own.map(Kept::run).collect::<Result<_, _>>()?)
    }

    /// Returns a callback that saves each run as it ends.
    pub(super) fn saver(&self, subject: usize) -> RowListener {
        let kept = Arc::clone(&self.shared);
        Arc::new(move |row: &Row| {
            let mut kept = kept.lock();
            let (journal, runs) = &mut *kept;
            runs.push(Kept {
                subject,
                ..Kept::from(row)
            });
            // Save failures at once: a restarted shard repeats unsaved runs, which might pass.
            match row.verdict {
                Verdict::Failed | Verdict::Inconclusive => journal.keep_now(&*runs),
                Verdict::Passed | Verdict::NotApplicable => journal.keep(|| &*runs),
            }
        })
    }

    /// Marks the shard as complete and returns the report of each subject, with all its runs.
    pub(super) fn end(&self, subjects: &[&str]) -> anyhow::Result<Vec<Report>> {
        let kept = self.shared.lock();
        let (journal, runs) = &*kept;
        journal.finish(runs)?;
        let mut reports = Report::of_each(subjects, runs)?;
        if let Some((count, saved)) = &self.resumed {
            for (subject, report) in reports.iter_mut().enumerate() {
                let own = runs.iter().take(*count).filter(|it| it.subject == subject);
                let own = Vec::from_iter(own.cloned());
                report.resumed = (!own.is_empty()).then(|| Resumed::new(&own, saved.clone()));
            }
        }
        Ok(reports)
    }
}

/// Identifies a run. The arguments only name a real cluster or its file, so the identity also has
/// what the cluster says of itself, and the file's destinations and permissions.
pub(super) fn work(suite: &Suite, clusters: &[Opened]) -> anyhow::Result<Work> {
    let real = |it: &Opened| Some(format!("{:?} {:?}", it.factory.cluster()?, it.access));
    let real = clusters.iter().filter_map(real).reduce(|all, it| all + &it);
    Work::of(suite.argv(), real.as_deref())
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn only_an_unfinished_run_of_the_same_cluster_is_resumed() {
        let folder = tempfile::tempdir().unwrap();
        let open = |cluster: &str| {
            let work = Work {
                command: Vec::new(),
                lab: Some(cluster.to_owned()),
                program: String::new(),
            };
            KeptRuns::open(folder.path(), work, None, Origin::Evidence)
        };
        let case = "looks-alive/asked-every-five-seconds";
        let found = json!([{ "case": case, "generation": "2022", "verdict": "passed" }]);
        open("CLU1").unwrap().shared.lock().0.keep_now(&found);
        assert!(open("CLU2").is_err_and(|it| it.to_string().contains("its cluster")));
        assert_eq!(open("CLU1").unwrap().done(0).unwrap().len(), 1);
        for cluster in ["CLU1", "CLU2"] {
            open("CLU1")
                .unwrap()
                .shared
                .lock()
                .0
                .finish(&found)
                .unwrap();
            assert!(open(cluster).unwrap().done(0).unwrap().is_empty());
        }
    }

    #[test]
    fn a_failure_is_on_the_disk_before_the_shard_can_be_killed() {
        let folder = tempfile::tempdir().unwrap();
        let runs = KeptRuns::open(
            folder.path(),
            Work::of(Vec::new(), None).unwrap(),
            None,
            Origin::Lab,
        )
        .unwrap();
        let case = "looks-alive/asked-every-five-seconds";
        let found = json!([{ "case": case, "generation": "2022", "verdict": "failed" }]);
        let kept: Vec<Kept> = serde_json::from_value(found.clone()).unwrap();
        runs.saver(0)(&Report::of_kept("local", &kept).unwrap().cases[0]);
        let written = crate::seeds::results::read_one(folder.path(), None).unwrap();
        assert_eq!(written.map(|(_, it)| it), Some(found));
    }
}
