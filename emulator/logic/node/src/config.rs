//! The local configuration of a node, which is known before the cluster database is read.

use std::sync::Arc;

use base::{Defaults, DiskId, Generation, NetworkId, NodeId, StartMode};
use middle::database::Checkpoint;
use top::rcm::model::Model;

/// The settings of one machine. Cluster-wide settings come from the cluster database (the hive).
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NodeConfig {
    /// This node's number in the cluster.
    pub me: NodeId,
    /// The cluster networks on which this machine has an interface. Every link is up at the start.
    pub interfaces: Vec<NetworkId>,
    /// The clustered disks whose file system this machine mounts while they are online.
    pub file_systems: Vec<DiskId>,
    /// The Windows release that this node runs. The cluster's behaviour depends on the functional
    /// level in the hive instead.
    pub generation: Generation,
    /// The mode in which the administrator starts the service.
    pub start: StartMode,
    /// Whether every health check emits a notice. Conformance cases that measure timing need this.
    pub trace_polls: bool,
    /// The documented timeouts of the node's release, with the lab file's overrides.
    pub defaults: Defaults,
    /// The initial database, already parsed. This is only a cache.
    pub setup: Option<SetupDatabase>,
}

/// The initial cluster database, parsed once and shared by all nodes of a simulation.
///
/// A node uses it only if the database on its own disk is identical.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SetupDatabase {
    pub(crate) checkpoint: Arc<Checkpoint>,
    pub(crate) model: Arc<Model>,
}

impl SetupDatabase {
    /// Parses the groups and resources of a checkpoint. Returns `None` if they are invalid.
    #[must_use]
    pub fn parse(checkpoint: Checkpoint) -> Option<Self> {
        let model = Arc::new(Model::read(checkpoint.hive()).ok()?);
        let checkpoint = Arc::new(checkpoint);
        Some(Self { checkpoint, model })
    }
}
