//! The requests of clients at this node that are not answered yet.

use std::collections::BTreeMap;

use base::{NodeId, RequestId};

use crate::api::{AdminReply, Task};

/// The maximum number of requests that wait for a reply from another node.
const FORWARDED_MAX: usize = 1_024;
/// The maximum number of tasks that clients wait for at one node. A task is the work that continues
/// after a command was accepted.
const AWAITED_MAX: usize = 1_024;

/// The reply of another node to a forwarded request.
#[derive(Clone, Debug)]
struct Held {
    reply: AdminReply,
    /// The last global update that the other node had applied.
    applied: u64,
}

/// The open requests, in bounded tables.
#[derive(Clone, Debug, Default)]
pub(crate) struct Clients {
    /// Forwarded requests, with the node that carries them out.
    forwarded: BTreeMap<RequestId, NodeId>,
    /// Forwarded requests that are answered. They still count as forwarded for the bound.
    held: BTreeMap<RequestId, Held>,
    /// Requests that wait for the end of a task.
    awaited: BTreeMap<RequestId, Task>,
}

impl Clients {
    /// Records that a request is forwarded to `node`. Returns false if too many are forwarded
    /// already.
    pub(crate) fn forward(&mut self, request: RequestId, node: NodeId) -> bool {
        let has_room = self.forwarded.len() + self.held.len() < FORWARDED_MAX;
        self.forwarded.extend(has_room.then_some((request, node)));
        has_room
    }

    /// Keeps the reply of the node `from` for [`Self::take_replies`], if a client waits for it.
    pub(crate) fn replied(
        &mut self,
        request: RequestId,
        from: NodeId,
        reply: AdminReply,
        applied: u64,
    ) {
        if self.forwarded.get(&request) == Some(&from) {
            self.forwarded.remove(&request);
            self.held.insert(request, Held { reply, applied });
        }
    }

    /// Removes and returns the replies that rest on no update after the number `applied`.
    pub(crate) fn take_replies(&mut self, applied: u64) -> Vec<(RequestId, AdminReply)> {
        let due = self.held.extract_if(.., |_, held| held.applied <= applied);
        due.map(|(request, held)| (request, held.reply)).collect()
    }

    /// Removes and returns the forwarded requests.
    pub(crate) fn take_forwarded(&mut self) -> BTreeMap<RequestId, NodeId> {
        std::mem::take(&mut self.forwarded)
    }

    /// Records that a request waits for a task. Returns false if too many wait already.
    pub(crate) fn wait(&mut self, request: RequestId, task: Task) -> bool {
        let has_room = self.awaited.len() < AWAITED_MAX;
        self.awaited.extend(has_room.then_some((request, task)));
        has_room
    }

    /// Removes and returns the requests that wait for tasks.
    pub(crate) fn take_awaited(&mut self) -> BTreeMap<RequestId, Task> {
        std::mem::take(&mut self.awaited)
    }
}
