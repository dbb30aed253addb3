//! Waits until the lab has received all that its nodes have reported so far.
//!
//! Replies arrive over a node's control socket, but state reports over each node's standard output.
//! If a reply overtook those reports, the scenario's next expectation could pass on the state from
//! before the action.

use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::thread;
use std::time::{Duration, Instant};

use runtime::control::{self, Answer, Request};

/// How long one node is waited for; it may have been frozen or killed meanwhile.
const WAIT_MAX: Duration = Duration::from_secs(2);
const POLL_EVERY: Duration = Duration::from_micros(200);

/// The number of reports of one node process that have reached the lab's inbox (its queue of
/// inputs).
#[derive(Clone, Debug)]
pub(super) struct ReportCounter {
    control: PathBuf,
    count: Arc<AtomicU64>,
}

impl ReportCounter {
    /// Creates the counter for the process that listens at this control socket.
    pub(super) fn new(control: PathBuf) -> Self {
        let count = Arc::default();
        Self { control, count }
    }

    /// Counts a report that was put into the inbox.
    pub(super) fn one_more(&self) {
        self.count.fetch_add(1, Ordering::SeqCst);
    }

    /// Blocks until all that the node has reported so far is in the inbox.
    pub(super) fn catch_up(&self) {
        let until = Instant::now() + WAIT_MAX;
        let answer = control::ask(&self.control, &Request::CountReports, WAIT_MAX);
        let Ok(Answer::Reports(made)) = answer else {
            return;
        };
        while self.count.load(Ordering::SeqCst) < made && Instant::now() < until {
            thread::sleep(POLL_EVERY);
        }
    }
}
