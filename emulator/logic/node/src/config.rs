//! What a node knows before it reads its database.

use base::{Defaults, DiskId, Generation, NetworkId, NodeId, StartMode};

/// What a node knows from its own machine; everything cluster-wide comes from the hive.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NodeConfig {
    /// This node's number in the cluster.
    pub me: NodeId,
    /// Cluster networks that this machine has an interface on, all links up.
    pub interfaces: Vec<NetworkId>,
    /// Clustered disks from which this machine mounts a file system while it has them online.
    pub file_systems: Vec<DiskId>,
    /// The release that this node runs. Whether the cluster behaves like it is for its functional
    /// level to say, which is in the hive.
    pub generation: Generation,
    /// How an administrator starts the service.
    pub start: StartMode,
    /// Whether every health check is noted, for cases about their timing.
    pub trace_polls: bool,
    /// Documented timing of the node's generation, with what the lab file overrides.
    pub defaults: Defaults,
}
