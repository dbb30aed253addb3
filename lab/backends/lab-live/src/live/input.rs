//! The messages that a running lab receives from its threads, and their queue. An incarnation is
//! one run of a process, from its start to its exit.

use std::collections::VecDeque;
use std::os::unix::net::UnixStream;
use std::sync::mpsc::Receiver;
use std::time::Duration;

use base::{DiskId, IoId, NodeId, RequestId, Timestamp};
use bottom::share::ShareRequest;
use lab_backend::backend::Look;
use lab_backend::shell::{CommandId, Finished};
use lab_environment::net::Station;
use rhs::outside::ToLab;
use runtime::telemetry::Record;
use top::api::AdminReply;

use super::domain::FinishedJob;
use super::holders::Reserved;
use crate::machine::MachineId;

/// The id of a connection of a resource host.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct ConnectionId(pub(crate) u64);

/// A message in the lab's inbox.
#[derive(Debug)]
pub(crate) enum Input {
    /// An incarnation of a node has sent a report.
    Record {
        node: NodeId,
        incarnation: u32,
        record: Box<Record>,
    },
    /// An incarnation of a node has ended.
    Ended {
        node: NodeId,
        incarnation: u32,
        at: Timestamp,
    },
    /// A node sends a request to the file server of the witness share.
    Share {
        node: NodeId,
        io: IoId,
        request: ShareRequest,
    },
    /// A resource host connects.
    Connected(ConnectionId, UnixStream),
    /// A resource host has sent a message.
    Outside(ConnectionId, ToLab, Timestamp),
    /// A request of a resource host that was held back until all earlier reports of the host's node
    /// had reached the inbox.
    CaughtUp(ConnectionId, ToLab),
    /// A network name has finished its exchange with the lab's Active Directory.
    Registered(Box<FinishedJob>),
    /// A resource host is gone.
    Gone(ConnectionId, Timestamp),
    /// An administrator's request was answered.
    Replied(RequestId, AdminReply),
    /// The node that was sent a request ended without replying. `unheard` means that the node never
    /// received the request.
    Unanswered { request: RequestId, unheard: bool },
    /// Polling an iSCSI target has found a change of a disk's reservation holder.
    Holder(DiskId, Option<NodeId>),
    /// The iSCSI target of the array with index `place` has logged a change of a reservation
    /// holder.
    Reserved { place: usize, logged: Reserved },
    /// A client has sent a request to the lab's daemon.
    Call(admin_server::Call),
    /// A machine has lost or regained power, and the lab did not cause that.
    Power(MachineId, bool),
    /// The process that provides a machine's virtual NICs has ended.
    NicEnded { station: usize, incarnation: u32 },
    /// That process has a line for its machine's log.
    Log(Station, String),
    /// That process could not change the machine's adapters.
    NicError(Station, String),
    /// The container engine could not start or kill the machine with this name.
    EngineError(String, String),
    /// A background client has made a probe.
    Looked { name: String, look: Look },
    /// A signal asks the lab to stop in order.
    Stop,
    /// A thread of the lab has a line for the lab's log.
    Note(String),
    /// A shell command has ended, at this time.
    CommandEnded(CommandId, Timestamp, Box<Finished>),
    /// An incarnation of an iSCSI target's process has begun to listen.
    TargetReady { place: usize, incarnation: u32 },
    /// An incarnation of an iSCSI target's process has ended.
    TargetEnded { place: usize, incarnation: u32 },
}

/// The receiving end of the lab's queue of inputs.
#[derive(Debug)]
pub(super) struct Inbox {
    receiver: Receiver<Input>,
    /// Inputs that were received while another was looked for, and are not handled yet.
    put_aside: VecDeque<Input>,
}

impl Inbox {
    pub(super) fn new(receiver: Receiver<Input>) -> Self {
        Self {
            receiver,
            put_aside: VecDeque::new(),
        }
    }

    /// Takes the oldest input that has arrived.
    pub(super) fn take(&mut self) -> Option<Input> {
        let aside = self.put_aside.pop_front();
        aside.or_else(|| self.receiver.try_recv().ok())
    }

    /// Waits for a new input.
    pub(super) fn wait(&self, timeout: Duration) -> Option<Input> {
        self.receiver.recv_timeout(timeout).ok()
    }

    /// Takes the next [`Input::Holder`] that has arrived, ahead of its turn. Other inputs keep
    /// their order.
    pub(super) fn take_holder(&mut self) -> Option<(DiskId, Option<NodeId>)> {
        loop {
            match self.receiver.try_recv().ok()? {
                Input::Holder(disk, holder) => return Some((disk, holder)),
                other => self.put_aside.push_back(other),
            }
        }
    }
}

#[test]
fn a_holder_overtakes_other_inputs_and_they_keep_their_order() {
    let (sender, receiver) = std::sync::mpsc::channel();
    let mut inbox = Inbox::new(receiver);
    sender.send(Input::Stop).unwrap();
    sender.send(Input::Holder(DiskId(0), None)).unwrap();
    sender.send(Input::Note(String::new())).unwrap();
    assert_eq!(inbox.take_holder(), Some((DiskId(0), None)));
    assert!(matches!(inbox.take(), Some(Input::Stop)));
    assert!(matches!(inbox.take(), Some(Input::Note(_))));
}
