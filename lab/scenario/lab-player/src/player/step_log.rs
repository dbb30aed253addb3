//! The lines that `-v` prints about steps and the verdict.

use base::Timestamp;
use lab_file::model::Lab;
use lab_file::secrets::{Masks, cut_at_arguments, redacted};
use lab_report::report::Verdict;

/// Logs without what users must not pass on with a log: the lab's secrets, the arguments of
/// commands, and their output, which follows the first line.
#[derive(Debug)]
pub(super) struct StepLog(Masks);

impl StepLog {
    /// Returns `None` if nobody listens, because finding the secrets parses the lab.
    pub(super) fn of(lab: &Lab) -> Option<Self> {
        tracing::enabled!(tracing::Level::INFO).then(|| Self(redacted(&lab.text).masks))
    }

    pub(super) fn step(&self, now: Timestamp, line: u32, what: &str, detail: Option<&str>) {
        let at = now.since(Timestamp::ZERO);
        let detail = detail.map(|text| self.loggable(text));
        tracing::info!(?at, detail, "step in line {line}: {what}");
    }

    pub(super) fn wait(&self, now: Timestamp, line: u32, why: &str) {
        let at = now.since(Timestamp::ZERO);
        tracing::debug!(?at, why = self.loggable(why), "step in line {line}: waits");
    }

    pub(super) fn verdict(&self, verdict: Verdict, why: Option<&String>) {
        let why = why.map(|text| self.loggable(text));
        tracing::info!(why, "verdict: {}", verdict.label());
    }

    fn loggable(&self, text: &str) -> String {
        cut_at_arguments(self.0.hide(text).lines().next().unwrap_or_default())
    }
}
