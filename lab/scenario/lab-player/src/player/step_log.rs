//! The lines that `-v` prints about steps and the verdict.

use base::Timestamp;
use lab_file::secrets::cut_at_arguments;
use lab_report::report::Verdict;

/// Logs without what users must not pass on with a log: the arguments of commands, and their
/// output, which follows the first line.
#[derive(Debug)]
pub(super) struct StepLog;

impl StepLog {
    /// Returns `None` if nobody listens.
    pub(super) fn if_enabled() -> Option<Self> {
        tracing::enabled!(tracing::Level::INFO).then_some(Self)
    }

    pub(super) fn step(&self, now: Timestamp, line: u32, what: &str, detail: Option<&str>) {
        let at = now.since(Timestamp::ZERO);
        let detail = detail.map(loggable);
        tracing::info!(?at, detail, "step in line {line}: {what}");
    }

    pub(super) fn wait(&self, now: Timestamp, line: u32, why: &str) {
        let at = now.since(Timestamp::ZERO);
        tracing::debug!(?at, why = loggable(why), "step in line {line}: waits");
    }

    pub(super) fn verdict(&self, verdict: Verdict, why: Option<&String>) {
        let why = why.map(|text| loggable(text));
        tracing::info!(why, "verdict: {}", verdict.label());
    }
}

fn loggable(text: &str) -> String {
    cut_at_arguments(text.lines().next().unwrap_or_default())
}
