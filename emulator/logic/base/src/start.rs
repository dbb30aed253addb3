//! How a cluster service is started (reference section 4.3).

use crate::NodeSet;

/// The option with which an administrator starts the cluster service of a node. It holds for one
/// start: a service that is started again by itself starts without.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
pub enum StartMode {
    /// Join a cluster, or else form one with enough votes.
    #[default]
    Normal,
    /// ForceQuorum: join a cluster, or else form one by ForceQuorum; this node's database becomes
    /// the one that counts. `nodes` matters in 2003 only, whose `/forcequorum` names the nodes that
    /// the majority is counted among.
    ForceQuorum {
        /// The node list of 2003, for a majority node set.
        nodes: NodeSet,
    },
    /// FixQuorum (2003): join a cluster, or else form one without its quorum disk. Only the
    /// cluster's own address and name come online; administrators do the rest.
    FixQuorum,
    /// NoQuorumLogging (2003): the copy of the database on the quorum disk is neither read nor
    /// written.
    NoQuorumLogging,
    /// ResetQuorumLog (2003): a node that forms a cluster writes the copy on the quorum disk anew
    /// from its own database, whatever is there. Only its name is sourced.
    ResetQuorumLog,
    /// NoRepEvtLogging (2003): what this node has to say stays in its own event log. Only its name
    /// is sourced.
    NoEventReplication,
    /// PreventQuorum: join a cluster and never form one.
    PreventQuorum,
    /// ClearQuarantine: start normally, and whoever lets this node in forgets that it was
    /// quarantined (2016 and later; reference section 6.3).
    ClearQuarantine,
}
