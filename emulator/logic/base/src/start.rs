//! How a cluster service is started (reference section 4.3).

use crate::NodeSet;

/// The option with which an administrator starts a node's cluster service. It applies to one start;
/// an automatic restart uses `Normal`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
pub enum StartMode {
    /// Join a cluster, or else form one with enough votes.
    #[default]
    Normal,
    /// ForceQuorum: join a cluster, or else form one without enough votes. This node's database
    /// becomes authoritative. Only 2003 uses `nodes`: its `/forcequorum` names the nodes among
    /// which a majority is needed.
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
    /// ResetQuorumLog (2003): a node that forms a cluster overwrites the copy on the quorum disk
    /// with its own database. Only the option's name is sourced.
    ResetQuorumLog,
    /// NoRepEvtLogging (2003): this node's events are not replicated. Only the option's name is
    /// sourced.
    NoEventReplication,
    /// PreventQuorum: join a cluster and never form one.
    PreventQuorum,
    /// ClearQuarantine: start normally, and ask the cluster to end this node's quarantine (2016 and
    /// later; reference section 6.3).
    ClearQuarantine,
}
