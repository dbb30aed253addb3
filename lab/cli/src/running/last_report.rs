//! The report that a lab of `up` saves at its end: its logs, timeline and capture.
//!
//! Each lab has a folder that is named after its id, so labs that share `--report` never meet.
//! Without that flag only a lab that fails to start saves a report, beside the folders of labs.

use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use admin_server::access::{self, FAILED, Folder};
use anyhow::Context;
use lab_file::model::{Lab, Report};
use parking_lot::Mutex;

use crate::run::folder::Logs;

/// The most reports of failed starts that are kept without `--report`.
const FAILED_MAX: usize = 10;

/// The report of a daemon's lab. Any thread may be the one that ends the lab.
#[derive(Debug)]
pub(crate) struct LastReport {
    /// The folder of `--report`.
    named: Option<PathBuf>,
    settings: Report,
    state: Mutex<State>,
}

#[derive(Debug)]
enum State {
    /// If the lab ends now, it has failed to start.
    Starting,
    /// The lab has started, or was told to end.
    NotFailed,
    /// The lab has ended, and these words say what became of its report.
    Done(String),
}

impl LastReport {
    pub(crate) fn new(lab: &Lab, named: Option<PathBuf>) -> Self {
        Self {
            named,
            settings: lab.report.clone(),
            state: Mutex::new(State::Starting),
        }
    }

    /// Notes that the end of the lab will not be a failure of its start.
    pub(crate) fn rule_out_failure(&self) {
        let mut state = self.state.lock();
        if matches!(*state, State::Starting) {
            *state = State::NotFailed;
        }
    }

    /// Saves the report of a lab that is about to end, if one is due.
    pub(crate) fn save(&self, lab: &Folder, logs: impl FnOnce() -> Logs) -> anyhow::Result<()> {
        let mut state = self.state.lock();
        let failed = lab.path().with_file_name(FAILED);
        let parent = match (&*state, &self.named) {
            (State::Done(_), _) | (State::NotFailed, None) => return Ok(()),
            (_, Some(named)) => named,
            (State::Starting, None) => &failed,
        };
        let logs = logs();
        if logs.is_empty() {
            return Ok(());
        }
        let folder = parent.join(lab.uid().as_str());
        let saved = logs.write(&folder, &self.settings);
        let saved = saved.context("the lab's logs are not all saved");
        *state = State::Done(match &saved {
            Ok(()) => format!("The lab's logs are in {}", folder.display()),
            Err(why) => format!("Besides, {why:#}"),
        });
        if self.named.is_none() {
            let _left_to_gc = remove_failed(&failed, FAILED_MAX);
        }
        saved
    }

    /// Adds to the reason for a failed start where its logs are.
    pub(crate) fn added_to(&self, reason: String) -> String {
        match &*self.state.lock() {
            State::Done(words) => format!("{reason}\n{words}"),
            State::Starting | State::NotFailed => reason,
        }
    }
}

/// Removes the reports of all failed starts, and returns their number.
pub(crate) fn collect() -> anyhow::Result<usize> {
    let mut count = 0;
    for root in access::roots() {
        let failed = root.join(FAILED);
        count += remove_failed(&failed, 0)
            .with_context(|| format!("cannot remove the logs in {}", failed.display()))?;
        let _in_use = fs::remove_dir(failed).and_then(|()| fs::remove_dir(root));
    }
    Ok(count)
}

/// Removes all reports but the `newest`, and returns their number.
fn remove_failed(failed: &Path, newest: usize) -> io::Result<usize> {
    let reports = Folder::all(failed);
    let mut old = reports.iter().rev().skip(newest);
    let count = old.len();
    old.try_for_each(|it| fs::remove_dir_all(it.path()))?;
    Ok(count)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_last_failed_starts_keep_their_logs() {
        let root = tempfile::tempdir().unwrap();
        let lab = |number: usize| Folder::of(root.path(), format!("{number:026}").parse().unwrap());
        for number in 0..FAILED_MAX + 3 {
            let report = LastReport {
                named: None,
                settings: Report::default(),
                state: Mutex::new(State::Starting),
            };
            if number == FAILED_MAX + 2 {
                report.rule_out_failure();
            }
            let logs = || Logs {
                machines: vec![("n1".to_owned(), b"why".to_vec())],
                ..Logs::default()
            };
            report.save(&lab(number), logs).unwrap();
        }
        let kept = Folder::all(&root.path().join(FAILED));
        let kept = Vec::from_iter(kept.iter().map(|it| it.uid().clone()));
        let last = (2..FAILED_MAX + 2).map(|it| lab(it).uid().clone());
        assert_eq!(kept, Vec::from_iter(last));
    }
}
