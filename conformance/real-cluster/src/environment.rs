//! The clock and the connections through which all code for real clusters acts.
//!
//! [`Network`] is the implementation for real clusters. Tests put a simulated cluster behind the
//! same trait, and so run the same code in virtual time.

mod hook;
mod network;

use std::fmt::Debug;
use std::sync::Arc;
use std::time::Duration;

use base::Timestamp;
pub use remote_sessions::Answer;

pub use crate::look::Records;
pub use crate::operation::{
    FaultProbe, Member, NodeAction, Object, Own, Property, RecorderFiles, RecorderFlag,
    RemoteOperation,
};
pub use crate::roles::{FailedOn, ManualStep, Placement, Role, RoleCommand, RoleKind};
pub use crate::spare::SpareCommand;
pub use crate::states::State;
pub use network::Network;

/// One of the ways to a node. Each answers its requests in order, whatever the others do.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Channel {
    /// The session that takes commands.
    Main,
    /// A second session, for polls while a command blocks the first.
    Watch,
    /// This machine and its operator, for what they do to the node.
    Local,
}

/// A request on a channel.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Request<'a> {
    /// Reads the cluster's configuration.
    Setup,
    /// Reads the node's status, and the events logged since these records.
    Status(Option<Records>),
    /// Reads the status with all of the user's objects.
    Roles {
        /// The records after which events are wanted.
        after: Records,
        /// Whether to read the health of pooled storage too, which is slow.
        with_storage: bool,
        /// The holder whose lock it renews.
        holder: Option<&'a str>,
    },
    /// Takes the node's lock for a holder if it is free, and answers with whoever holds it then.
    Lock(&'a str),
    /// Removes the node's lock if this holder has it.
    Unlock(&'a str),
    /// Asks Pacemaker what each of these steps would interrupt, and changes nothing.
    Forecast(&'a [Vec<RemoteOperation>]),
    /// Lists the running programs, without using the cluster service.
    Programs,
    /// Runs a command line of the user's.
    Line(&'a str),
    /// Carries out an operation.
    Operation(&'a RemoteOperation),
}

/// Time, and the transport to the nodes of one cluster, which are named as in its subject file.
///
/// A channel is opened by its first request, and again after it has failed or was closed.
pub trait Environment: Debug + Send + Sync {
    /// Returns the time, which never goes back.
    fn now(&self) -> Timestamp;

    /// Lets time pass up to `until`. It may return earlier, and does so when an answer may have
    /// come.
    fn wait(&self, until: Timestamp);

    /// Sends a request without waiting for its answer.
    ///
    /// # Errors
    /// The request was not sent.
    fn send(&self, node: &str, channel: Channel, request: Request<'_>) -> Result<(), String>;

    /// Returns the answer to a channel's last request, or `None` if it has not come by `until`.
    ///
    /// # Errors
    /// The channel has failed, so the request may or may not have been carried out.
    fn receive(
        &self,
        node: &str,
        channel: Channel,
        until: Timestamp,
    ) -> Result<Option<Answer>, String>;

    /// Returns whether this was the last request on a channel, and has no answer yet.
    fn awaits(&self, node: &str, channel: Channel, request: Request<'_>) -> bool;

    /// Closes a channel whose answer has not come, and returns the reason as far as it is known.
    fn give_up(&self, node: &str, channel: Channel) -> String;

    /// Closes a session at once, or only if it has left a request unanswered for some time.
    fn close(&self, node: &str, channel: Channel, if_silent_for: Option<Duration>);
}

/// The time of an environment, counted from some moment.
#[derive(Debug, Clone)]
pub(crate) struct Clock {
    environment: Arc<dyn Environment>,
    zero: Timestamp,
}

impl Clock {
    pub(crate) fn start(environment: &Arc<dyn Environment>) -> Self {
        Self {
            zero: environment.now(),
            environment: Arc::clone(environment),
        }
    }

    pub(crate) fn now(&self) -> Timestamp {
        Timestamp::ZERO + self.environment.now().since(self.zero)
    }

    pub(crate) fn since(&self, earlier: Timestamp) -> Duration {
        self.now().since(earlier)
    }

    /// Converts a time of this clock to one of its environment.
    pub(crate) fn outside(&self, time: Timestamp) -> Timestamp {
        self.zero + time.since(Timestamp::ZERO)
    }

    /// Waits like [`Environment::wait`].
    pub(crate) fn wait(&self, until: Timestamp) {
        self.environment.wait(self.outside(until));
    }

    pub(crate) fn sleep(&self, time: Duration) {
        let until = self.now() + time;
        while self.now() < until {
            self.wait(until);
        }
    }
}
