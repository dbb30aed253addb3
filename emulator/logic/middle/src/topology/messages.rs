//! The inputs and outputs of the topology manager.

use base::{NetworkId, NodeId, Notice};
use bottom::netft::{Network, Peer};

use crate::database::Change;

/// An input of the topology manager.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Input {
    /// From database: the settings fact is new.
    SettingsChanged,
    /// From the shell: an interface of this node changed its link.
    Interface { network: NetworkId, up: bool },
    /// From the shell: the network has hosts outside the cluster, and none answers a ping; or one
    /// does again.
    OutsideHosts { network: NetworkId, silent: bool },
    /// From netft: heartbeats of the peer are answered on the network, or no longer.
    Route {
        network: NetworkId,
        peer: NodeId,
        up: bool,
    },
    /// From gum: the view is open.
    Opened,
    /// From object: the object table fact is new.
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
    /// To rcm: an interface of this node works, or no longer; the flag that IP Address resources
    /// read.
    Interface { network: NetworkId, up: bool },
    /// To gum: this node's report on its interfaces.
    Propose { changes: Vec<Change> },
    /// To the event log.
    Notice(Notice),
}
