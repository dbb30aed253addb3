//! The event loop of a lab that runs in real time: it handles the messages from the lab's threads
//! (inputs), and runs the actions that are due.

use std::sync::mpsc::RecvTimeoutError;
use std::time::Duration;

use base::{IoId, NodeId, RequestId, ResourceId, Timestamp};
use bottom::share::ShareOutcome;
use lab_backend::{Due, Stop, machines};
use runtime::fabric::FromFabric;
use top::api::AdminReply;
use top::rcm::NameReport;

use super::Live;
use super::input::{ConnectionId, Input};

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
    TellUnits,
    /// The added `node` is set up once the member `asked`, which was asked to add it, reports a
    /// cluster database that lists it.
    SetUp {
        asked: NodeId,
        node: NodeId,
        until: Timestamp,
    },
    /// An administrator is answered once the members that may get the next request have applied
    /// `applied` updates of the cluster database, or at `until`.
    Replied {
        request: RequestId,
        reply: AdminReply,
        applied: u64,
        until: Timestamp,
    },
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

impl Live {
    pub(super) fn run(&mut self, limit: Timestamp) -> Stop {
        let before = self.state.changes;
        lab_backend::update_products(self);
        loop {
            let heard_until = self.clock.mono();
            self.take_inputs();
            self.check_history(heard_until);
            self.do_due();
            lab_backend::update_products(self);
            self.update_ports();
            if self.state.changes != before {
                return Stop::Changed;
            }
            let now = self.clock.mono();
            if now >= limit {
                return Stop::Time;
            }
            let until = self.next_due().unwrap_or(limit).min(limit);
            let wait = self
                .clock
                .real(until.since(now))
                .min(self.checks.interval());
            match self.inbox.recv_timeout(wait) {
                Ok(input) => self.take(input),
                Err(RecvTimeoutError::Timeout | RecvTimeoutError::Disconnected) => {}
            }
        }
    }

    /// Handles all inputs that have arrived.
    pub(super) fn take_inputs(&mut self) {
        while let Some(input) = self.next_input() {
            self.take(input);
        }
    }

    fn next_input(&mut self) -> Option<Input> {
        let aside = self.put_aside.pop_front();
        aside.or_else(|| self.inbox.try_recv().ok())
    }

    pub(super) fn do_later(&mut self, after: Duration, what: Later) {
        self.later.push((self.clock.mono() + after, what));
    }

    fn do_due(&mut self) {
        let now = self.clock.mono();
        let due = |(at, _): &(Timestamp, Later)| *at <= now;
        let (due, later) = std::mem::take(&mut self.later).into_iter().partition(due);
        self.later = later;
        for (_, what) in due {
            match what {
                Later::ShareAnswer { node, io, outcome } => {
                    self.fabric.tell(node, &FromFabric::Share { io, outcome });
                }
                Later::SetUp { asked, node, until } => {
                    self.set_up_once_shown(asked, node, until);
                }
                Later::Replied {
                    request,
                    reply,
                    applied,
                    until,
                } => self.replied(request, reply, applied, until),
                Later::AskAgain(request) => self.ask_again(request),
                Later::Due(node, what) => machines::on_due(self, node, what),
                Later::StartNic(station) => self.power_nic_on(station),
                Later::TellUnits => self.tell_units(),
                Later::StartTarget(place) => self.restart_target(place),
                Later::NameReport {
                    node,
                    resource,
                    report,
                } => self.report_name(node, resource, report),
                Later::Register(connection) => {
                    if !self.send_packets(connection, None) {
                        self.register_again(connection);
                    }
                }
            }
        }
    }

    fn next_due(&self) -> Option<Timestamp> {
        self.later.iter().map(|(at, _)| *at).min()
    }
}
