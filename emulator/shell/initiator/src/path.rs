//! The handle of a path, through which the rest of a node sends commands.

use std::time::Duration;

use scsi::{Command, Lun, Outcome};
use tokio::sync::{mpsc, oneshot, watch};
use tokio::time::Instant;

use crate::driver::{Driver, REQUESTS_MAX};
use crate::settings::Settings;

/// The connection state of a path.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum PathState {
    /// The path is connecting, with the reason why any previous attempt or connection ended.
    Connecting(Option<String>),
    /// Commands are carried out.
    Connected,
    /// It was closed.
    Closed,
}

/// An operation for the driver.
#[derive(Debug)]
pub(crate) enum Work {
    Command(Lun, Command),
    /// LOGICAL UNIT RESET.
    Reset(Lun),
}

/// An operation with its deadline and the channel for its outcome.
#[derive(Debug)]
pub(crate) struct Request {
    pub work: Work,
    pub deadline: Instant,
    pub answer: oneshot::Sender<Outcome>,
}

/// One path from an initiator port to a target port. Clones are the same path; when the last one
/// is dropped the session is logged out.
#[derive(Debug, Clone)]
pub struct Path {
    requests: mpsc::Sender<Request>,
    state: watch::Receiver<PathState>,
    timeout: Duration,
}

impl Path {
    /// Opens a path: connects in the background, and again whenever the connection is lost. Must
    /// be called within a tokio runtime.
    #[must_use]
    pub fn open(settings: Settings) -> Self {
        let (requests, incoming) = mpsc::channel(REQUESTS_MAX);
        let (announce, state) = watch::channel(PathState::Connecting(None));
        let timeout = settings.timeouts.command;
        tokio::spawn(Driver::new(settings, incoming, announce).run());
        Self {
            requests,
            state,
            timeout,
        }
    }

    /// Carries out a command within the path's timeout.
    pub async fn execute(&self, lun: Lun, command: Command) -> Outcome {
        self.ask(Work::Command(lun, command), self.timeout).await
    }

    /// Executes a command, and returns `PathLost` if there is no outcome within `time`. The command
    /// may then have executed, but cannot execute after any later command on this path: before a
    /// later command is sent, this one is aborted or answered, or its session is replaced.
    pub async fn execute_within(&self, lun: Lun, command: Command, time: Duration) -> Outcome {
        self.ask(Work::Command(lun, command), time).await
    }

    /// Resets a unit; `false` when the path was lost or the target refused.
    pub async fn reset(&self, lun: Lun) -> bool {
        let outcome = self.ask(Work::Reset(lun), self.timeout).await;
        matches!(outcome, Outcome::Good(_))
    }

    /// Returns the current connection state.
    #[must_use]
    pub fn state(&self) -> PathState {
        self.state.borrow().clone()
    }

    /// Waits until the path is connected; `false` when it was not in time.
    pub async fn connected(&self, time: Duration) -> bool {
        let mut state = self.state.clone();
        let connected = state.wait_for(|state| *state == PathState::Connected);
        tokio::time::timeout(time, connected)
            .await
            .is_ok_and(|state| state.is_ok())
    }

    async fn ask(&self, work: Work, time: Duration) -> Outcome {
        let (answer, outcome) = oneshot::channel();
        let deadline = Instant::now() + time;
        let request = Request {
            work,
            deadline,
            answer,
        };
        let asked = tokio::time::timeout_at(deadline, self.requests.send(request));
        match asked.await {
            Ok(Ok(())) => outcome.await.unwrap_or(Outcome::PathLost),
            _ => Outcome::PathLost,
        }
    }
}
