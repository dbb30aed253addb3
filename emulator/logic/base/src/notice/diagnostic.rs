//! Internal steps of the cluster service that only the cluster log shows.

use crate::{NetworkId, NodeId, NodeSet, PaxosTag};

/// A step that changes no state of a cluster object. Its wording in the log is ours.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Diagnostic {
    /// The transaction log was replayed at startup. `records` counts those after the checkpoint.
    LogReplayed { records: u64 },
    /// A checkpoint is on disk, so earlier log records are obsolete.
    CheckpointWritten,
    /// The copy on the quorum disk was read; `adopted` if it was newer than the node's own.
    QuorumLogRead { tag: PaxosTag, adopted: bool },
    /// The opening stage of a regroup has ended. The nodes in `from` have sent their gossip, which
    /// tells whom they can reach.
    GossipHeard { epoch: u64, from: NodeSet },
    /// The nodes in `to` did not reply to a request in time, so it is sent to them again.
    RequestRepaired { request: u64, to: NodeSet },
    /// `peer` has left `missed` heartbeats in a row unanswered on a route that is still up.
    HeartbeatsMissed {
        network: NetworkId,
        peer: NodeId,
        missed: u32,
    },
    /// Votes were counted with the configuration of `tag`, in which `voters` have a vote, and the
    /// witness has one if `witness_votes`.
    Voters {
        tag: PaxosTag,
        voters: NodeSet,
        witness_votes: bool,
    },
}
