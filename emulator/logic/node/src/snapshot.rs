//! A node's state as plain data, for checkers, queries and the debugger.

use std::collections::BTreeMap;
use std::sync::Arc;

use base::{
    DiskId, Generation, GroupId, Incarnation, InterfaceState, NetworkId, NetworkState, NodeId,
    NodeSet, NodeStanding, NodeState, PaxosTag, QuorumState, ResourceId, ResourceState, SharedMap,
    ViewId,
};
use bottom::csvfs::VolumeFact;
use middle::database::Hive;
use middle::object::GroupRow;
use middle::quorum::Tally;
use top::eventlog::Events;

/// Nodes whose versions are equal have equal cluster databases. The tag alone is not enough,
/// because ForceQuorum can make two partitions count on from the same tag.
pub type DatabaseVersion = (PaxosTag, Option<(ViewId, NodeSet)>);

/// The state of one node at one instant.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NodeSnapshot {
    /// The node's id.
    pub node: NodeId,
    /// The incarnation of its cluster service.
    pub incarnation: Incarnation,
    /// The Windows release that the node runs.
    pub version: Generation,
    /// Up, paused or joining. A stopped node has no snapshot.
    pub state: NodeState,
    /// The nodes that the cluster has isolated or quarantined. Includes this node if its join was
    /// refused because of quarantine.
    pub standings: BTreeMap<NodeId, NodeStanding>,
    /// This node and the nodes that answer its heartbeats.
    pub reachable: NodeSet,
    /// The id and the members of the current view.
    pub view: Option<(ViewId, NodeSet)>,
    /// Whether that view has quorum.
    pub quorum: QuorumState,
    /// The latest vote count.
    pub tally: Option<Tally>,
    /// Whether the view is open for global updates.
    pub ready: bool,
    /// The node that holds the global update lock.
    pub lock_owner: Option<NodeId>,
    /// The Paxos tag of the committed replica.
    pub tag: PaxosTag,
    /// The number of the last applied update.
    pub applied: u64,
    /// The committed content of the cluster database.
    pub hive: Arc<Hive>,
    /// That content after the prepared update, if that changes settings. Its voters count too.
    pub prepared_hive: Option<Arc<Hive>>,
    /// The committed owner and state of each group.
    pub groups: SharedMap<GroupId, GroupRow>,
    /// The states of the resources that this node runs.
    pub running: SharedMap<ResourceId, ResourceState>,
    /// The event log, oldest first, including events replicated from other members.
    pub events: Events,
    /// The disks whose reservation this node believes it holds.
    pub disks: SharedMap<DiskId, ()>,
    /// Whether this node believes it holds the witness disk's reservation or the witness share's
    /// lock.
    pub witness_held: bool,
    /// The networks that are not up, in the cluster's committed state; none before the first view.
    pub networks: BTreeMap<NetworkId, NetworkState>,
    /// The interfaces that are not up, likewise.
    pub interfaces: BTreeMap<(NodeId, NetworkId), InterfaceState>,
    /// How this node reaches each cluster shared volume.
    pub volumes: BTreeMap<DiskId, VolumeFact>,
    /// Whether the witness disk's copy of the database is loaded as the hive `0.Cluster` (reference
    /// section 7).
    pub witness_hive: bool,
}

impl NodeSnapshot {
    /// Returns the version of [`Self::hive`].
    #[must_use]
    pub fn database_version(&self) -> DatabaseVersion {
        (self.tag, self.view)
    }

    /// Returns [`Self::hive`] if it has this version. It shares most of its memory with the node's
    /// next database, so comparing those two is much faster than comparing across nodes.
    #[must_use]
    pub fn database_at(&self, version: DatabaseVersion) -> Option<&Arc<Hive>> {
        (self.ready && self.database_version() == version).then_some(&self.hive)
    }
}
