//! The inputs and outputs of the topology manager.
//!
//! "From" and "To" name other parts of the same node: the shell does the I/O, netft is the
//! heartbeat and routing layer, gum the global update manager and rcm the resource control manager.

use base::{NetworkId, NodeId, Notice};
use bottom::netft::{Network, Peer};

use crate::database::Change;

/// An input of the topology manager.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Input {
    /// From database: the cluster-wide settings have changed.
    SettingsChanged,
    /// From the shell: an interface of this node changed its link.
    Interface { network: NetworkId, up: bool },
    /// From the shell: the hosts outside the cluster on this network have all stopped answering
    /// pings (`silent`), or one of them answers again.
    OutsideHosts { network: NetworkId, silent: bool },
    /// From netft: the peer has begun (`up`) or ceased to answer heartbeats on the network.
    Route {
        network: NetworkId,
        peer: NodeId,
        up: bool,
    },
    /// From gum: a new membership is open for updates.
    Opened,
    /// From object: the tables of owners and states have changed.
    ObjectsChanged,
    /// From gum: the proposal has ended, whether or not it was carried out.
    Done,
}

/// An output of the topology manager.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Output {
    /// To netft: the peers to monitor, and the networks to use.
    Configure {
        peers: Vec<Peer>,
        networks: Vec<Network>,
    },
    /// To netft: an interface of this node has gained or lost its link. Never sent in 2003.
    Link { network: NetworkId, up: bool },
    /// To the facts, then to membership and rcm: this node has lost its last link, or has one
    /// again.
    Publish { unplugged: bool },
    /// To the node: this member has stayed unplugged, so its service ends.
    ConnectivityLost,
    /// To rcm: an interface of this node has failed or recovered. IP Address resources depend on
    /// it.
    Interface { network: NetworkId, up: bool },
    /// To gum: this node's report on its interfaces.
    Propose { changes: Vec<Change> },
    /// To the event log.
    Notice(Notice),
}
