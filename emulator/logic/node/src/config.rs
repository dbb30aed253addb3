//! What a node knows before it reads its database.

use std::sync::Arc;

use base::{Defaults, DiskId, Generation, NetworkId, NodeId, StartMode};
use middle::database::Checkpoint;
use top::rcm::model::Model;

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
    /// Saves time and memory, and has no other effect.
    pub setup: Option<SetupDatabase>,
}

/// The cluster database as setup has written it, decoded and parsed once for all nodes of a
/// simulation. A node uses it only as far as its own disk holds the same.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SetupDatabase {
    pub(crate) checkpoint: Arc<Checkpoint>,
    pub(crate) model: Arc<Model>,
}

impl SetupDatabase {
    /// Parses the groups and resources of a checkpoint; nothing if they are invalid.
    #[must_use]
    pub fn parse(checkpoint: Checkpoint) -> Option<Self> {
        let model = Arc::new(Model::read(checkpoint.hive()).ok()?);
        let checkpoint = Arc::new(checkpoint);
        Some(Self { checkpoint, model })
    }
}
