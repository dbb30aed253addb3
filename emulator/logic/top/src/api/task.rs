//! What is left to do when the cluster has accepted a command that takes time.

use base::{GroupId, NodeId, ResourceId, ViewId};

/// One part of an operation that goes on after [`super::AdminReply::Accepted`].
///
/// [`super::AdminCommand::AwaitTask`] gets its outcome. No node keeps a record of it, so the wait
/// survives the loss of any node: the client asks the next one.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Task {
    /// What has to happen.
    pub work: Work,
    /// The view in which the command was accepted.
    pub view: ViewId,
    /// The last update that was applied by then. A member that is behind it does not answer yet.
    pub applied: u64,
}

/// What has to happen for a task to succeed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Work {
    /// The group leaves `from` for `to`, or for any other node, and what is meant to run of it
    /// comes online there.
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
    /// The node leaves the configuration and the view.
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
