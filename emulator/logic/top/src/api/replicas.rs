//! The record of an availability group's replicas in the cluster database.
//!
//! Facts: reference section 16. SQL Server records there which replicas may take over
//! (`is_failover_ready`), so that a replica can tell without asking the old primary. The layout is
//! ours.

use base::{NodeId, NodeSet, ResourceId};
use middle::database::{Change, Hive, HiveChange, Value};
use wire::Codec;

use crate::rcm::model::ResourceSettings;

const VALUE: &str = "LabReplicaRecord";

/// The record of one availability group.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ReplicaRecord {
    /// The replica that was primary last; `None` before the group has ever been online.
    pub primary: Option<NodeId>,
    /// The nodes that have a replica.
    pub replicas: NodeSet,
    /// The secondaries that have every acknowledged write.
    pub synchronized: NodeSet,
    /// The replicas that wait for an administrator after a forced failover.
    pub suspended: NodeSet,
    /// The ForceQuorum start after which the record was written ([`base::PaxosTag::authority`]).
    pub authority: u64,
    /// The target of an administrator's failover that is under way.
    pub target: Option<NodeId>,
    /// Whether that failover may lose data.
    pub is_forced: bool,
}

/// The state that a primary replica asks the cluster to record.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ReplicaReport {
    /// The nodes that have a replica.
    pub replicas: NodeSet,
    /// The secondaries that the primary waits for before it acknowledges a write.
    pub synchronized: NodeSet,
    /// As in [`ReplicaRecord`].
    pub authority: u64,
    /// Right after a takeover: the primary and its automatic failover partners, which become the
    /// possible and preferred owners. Otherwise empty.
    pub owners: Vec<NodeId>,
}

impl ReplicaRecord {
    /// Reads the record of a resource, or returns the default if there is none.
    #[must_use]
    pub fn read(hive: &Hive, resource: ResourceId) -> Self {
        match hive.value(&ResourceSettings::key(resource), VALUE) {
            Some(Value::Binary(bytes)) => Self::from_bytes(bytes).unwrap_or_default(),
            _ => Self::default(),
        }
    }

    /// Returns whether, according to the record, the replica on a node has every acknowledged
    /// write. That is true of all replicas before the group has first been online.
    #[must_use]
    pub fn is_failover_ready(&self, node: NodeId) -> bool {
        let is_current = self.primary.is_none_or(|it| it == node);
        is_current || self.synchronized.difference(self.suspended).contains(node)
    }

    /// Returns the change that stores the record.
    pub(crate) fn stored(&self, resource: ResourceId) -> Change {
        Change::Hive(HiveChange::Set {
            key: ResourceSettings::key(resource),
            name: VALUE.to_owned(),
            value: Value::Binary(self.to_bytes()),
        })
    }
}

wire::codec!(struct ReplicaRecord {
    primary, replicas, synchronized, suspended, authority, target, is_forced,
});
wire::codec!(struct ReplicaReport { replicas, synchronized, authority, owners });
