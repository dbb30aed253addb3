//! The actions that a lab has put off until a time of its clock.

use std::time::Duration;

use base::{IoId, NodeId, RequestId, ResourceId, Timestamp};
use bottom::share::ShareOutcome;
use lab_backend::Due;
use runtime::Clock;
use top::api::AdminReply;
use top::rcm::NameReport;

use super::input::ConnectionId;

/// A scheduled action.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Later {
    /// The file server of the witness share answers, or the request times out.
    ShareAnswer {
        node: NodeId,
        io: IoId,
        outcome: ShareOutcome,
    },
    /// A delayed action of a node's machine.
    Due(NodeId, Due),
    /// A machine that is not a member gets its adapters back.
    StartNic(usize),
    /// The iSCSI target of the array with this index is started again after it has ended.
    StartTarget(usize),
    /// LUN faults are sent again to the targets that did not answer.
    SendLunFaults,
    /// The added `node` is set up once the member `asked`, which was asked to add it, reports a
    /// cluster database that lists it.
    SetUp {
        asked: NodeId,
        node: NodeId,
        until: Timestamp,
    },
    /// An administrator is answered, if the request's effect is visible by then.
    Replied(HeldReply),
    /// A request is retried, possibly at another node.
    AskAgain(RequestId),
    /// A network name's resource host gets the report of the name's Active Directory and DNS
    /// operations.
    NameReport {
        node: NodeId,
        resource: ResourceId,
        report: NameReport,
    },
    /// The Network Name resource behind this connection from a resource host renews its
    /// registration.
    Register(ConnectionId),
}

/// A reply that is held back until the members that may get the next request have applied `applied`
/// updates of the cluster database, or at most until `until`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct HeldReply {
    pub(super) request: RequestId,
    pub(super) reply: AdminReply,
    pub(super) applied: u64,
    pub(super) until: Timestamp,
}

/// The actions that have not run yet, in the order in which they were added.
#[derive(Debug)]
pub(super) struct Schedule {
    clock: Clock,
    actions: Vec<(Timestamp, Later)>,
}

impl Schedule {
    pub(super) fn new(clock: Clock) -> Self {
        let actions = Vec::new();
        Self { clock, actions }
    }

    pub(super) fn add(&mut self, after: Duration, action: Later) {
        self.actions.push((self.clock.mono() + after, action));
    }

    pub(super) fn cancel(&mut self, action: &Later) {
        self.actions.retain(|(_, it)| it != action);
    }

    pub(super) fn has(&self, wanted: impl Fn(&Later) -> bool) -> bool {
        self.actions.iter().any(|(_, it)| wanted(it))
    }

    /// Removes the actions that are due, and returns them.
    pub(super) fn take_due(&mut self) -> Vec<Later> {
        let now = self.clock.mono();
        let due = self.actions.extract_if(.., |(at, _)| *at <= now);
        due.map(|(_, action)| action).collect()
    }

    pub(super) fn next_due(&self) -> Option<Timestamp> {
        self.actions.iter().map(|(at, _)| *at).min()
    }
}
