//! What an availability group keeps in the cluster database.
//!
//! Facts: reference section 16. SQL Server records there which replicas may take over
//! (`is_failover_ready`), so a replica knows it without the old primary. The layout is ours.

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
    /// The forced start of the cluster that the record was written after
    /// ([`base::PaxosTag::authority`]).
    pub authority: u64,
    /// The target of an administrator's failover that is under way.
    pub target: Option<NodeId>,
    /// Whether that failover may lose data.
    pub is_forced: bool,
}

/// What a primary replica has the cluster record.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ReplicaReport {
    /// The nodes that have a replica.
    pub replicas: NodeSet,
    /// The secondaries that it waits for before it acknowledges a write.
    pub synchronized: NodeSet,
    /// As in [`ReplicaRecord`].
    pub authority: u64,
    /// When it has just taken over: itself and its automatic failover partners, which become the
    /// possible and preferred owners. Otherwise empty.
    pub owners: Vec<NodeId>,
}

impl ReplicaRecord {
    /// The record of a resource; the default where there is none.
    #[must_use]
    pub fn read(hive: &Hive, resource: ResourceId) -> Self {
        match hive.value(&ResourceSettings::key(resource), VALUE) {
            Some(Value::Binary(bytes)) => Self::from_bytes(bytes).unwrap_or_default(),
            _ => Self::default(),
        }
    }

    /// Whether the replica on a node has every acknowledged write, as far as the record says.
    /// Before the group was first online there are none.
    #[must_use]
    pub fn is_failover_ready(&self, node: NodeId) -> bool {
        let is_current = self.primary.is_none_or(|it| it == node);
        is_current || self.synchronized.difference(self.suspended).contains(node)
    }

    /// The change that stores it.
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
