//! Tasks: the asynchronous work that remains after the cluster has accepted a command.

use base::{GroupId, NodeId, ResourceId, ViewId};

/// One part of an operation that goes on after [`super::AdminReply::Accepted`].
///
/// [`super::AdminCommand::AwaitTask`] gets the task's outcome. No node keeps a record of the task,
/// so the wait survives the loss of any node: the client then asks another node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Task {
    /// The work to wait for.
    pub work: Work,
    /// The view (membership of the cluster) in which the command was accepted.
    pub view: ViewId,
    /// The number of the last global update applied by then. A member that has not applied that
    /// update yet delays its reply.
    pub applied: u64,
}

/// The condition for a task to succeed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Work {
    /// The group moves from `from` to `to` (`None`: any other node), and its resources that should
    /// be online come online there.
    MoveGroup {
        group: GroupId,
        from: Option<NodeId>,
        to: Option<NodeId>,
    },
    /// All resources of the group come online, or go offline.
    SwitchGroup { group: GroupId, online: bool },
    /// The resource comes online, or goes offline.
    SwitchResource { resource: ResourceId, online: bool },
    /// Every group leaves the node.
    Drain { node: NodeId },
    /// The node leaves the configuration and the membership.
    Evict { node: NodeId },
}

wire::codec!(struct Task { work, view, applied });
wire::codec!(enum Work {
    0 = MoveGroup { group, from, to },
    1 = SwitchGroup { group, online },
    2 = SwitchResource { resource, online },
    3 = Drain { node },
    4 = Evict { node },
});
