//! The requests of clients at this node that are not answered yet.

use std::collections::BTreeMap;

use base::{NodeId, RequestId};

use crate::api::Task;

/// The maximum number of requests that wait for a reply from another node.
const FORWARDED_MAX: usize = 1_024;
/// The maximum number of tasks that clients wait for at one node. A task is the work that continues
/// after a command was accepted.
const AWAITED_MAX: usize = 1_024;

/// The open requests, in two bounded tables.
#[derive(Clone, Debug, Default)]
pub(crate) struct Clients {
    /// Forwarded requests, with the node that carries them out.
    forwarded: BTreeMap<RequestId, NodeId>,
    /// Requests that wait for the end of a task.
    awaited: BTreeMap<RequestId, Task>,
}

impl Clients {
    /// Records that a request is forwarded to `node`. Returns false if too many are forwarded
    /// already.
    pub(crate) fn forward(&mut self, request: RequestId, node: NodeId) -> bool {
        let has_room = self.forwarded.len() < FORWARDED_MAX;
        self.forwarded.extend(has_room.then_some((request, node)));
        has_room
    }

    /// Removes a forwarded request when its reply has come from the node `from`. Returns whether a
    /// client waits for that reply.
    pub(crate) fn replied(&mut self, request: RequestId, from: NodeId) -> bool {
        self.forwarded.get(&request) == Some(&from) && self.forwarded.remove(&request).is_some()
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
