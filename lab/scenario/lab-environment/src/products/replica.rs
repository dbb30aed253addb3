//! One replica of a SQL Server availability group on one node, and whether it may become primary.
//!
//! It decides by the group's record in its own node's cluster database. The record allows it if the
//! group has never had a primary, or an administrator forces a failover to it. Otherwise it must
//! have every acknowledged write, by a record written since the last ForceQuorum start, and be the
//! last primary, an automatic failover partner of that one, or the target of a planned failover.

use std::sync::Arc;

use base::{NodeId, ProductEvent, ResourceId};
use lab_file::model::{ReplicaRole, ReplicaState, SqlFault};
use lab_plan::products::SqlServer;
use middle::database::Hive;
use top::api::replicas::ReplicaRecord;

use super::inputs::Update;
use super::log::Log;

/// The databases of a replica, and its knowledge of the group.
#[derive(Clone, Debug, Default)]
pub(super) struct Replica {
    pub log: Log,
    /// The availability group's record as last read from this node's cluster database.
    pub record: ReplicaRecord,
    /// Identifies the ForceQuorum start that the node's cluster descends from; 0 for none.
    pub authority: u64,
    /// The database that `record` was read from.
    source: Option<Arc<Hive>>,
    /// The latest term (the number of a primary's period in that role) that the cluster has
    /// recorded and that this replica has led or followed. It follows no primary of an earlier
    /// term.
    pub known_term: u32,
    /// Its SQL Server runs and answers.
    pub works: bool,
    /// One of its databases has lost its disk.
    pub lacks_database: bool,
    /// The reason why it would refuse to come online, if any.
    pub refusal: Option<ProductEvent>,
    /// It is in a failover cluster instance that runs on no node, so its Online has to wait.
    pub awaits_instance: bool,
    /// Its resource has come online since the last update.
    pub starts: bool,
    /// It has ceased to be primary while its resource still runs, so the next health check fails.
    pub has_lost_lease: bool,
    /// It began its term without all acknowledged writes, which is still to be logged.
    pub lacks_writes: bool,
    pub role: Option<ReplicaRole>,
    pub state: Option<ReplicaState>,
}

impl Replica {
    /// Reads the record from its node's database, and determines whether it works and may become
    /// primary.
    pub(super) fn refresh(
        &mut self,
        id: ResourceId,
        node: NodeId,
        of: &SqlServer,
        update: &Update<'_>,
    ) {
        if let Some(snapshot) = (update.inputs.snapshot)(node) {
            if self
                .source
                .as_ref()
                .is_none_or(|it| !Arc::ptr_eq(it, &snapshot.hive))
            {
                self.record = ReplicaRecord::read(&snapshot.hive, id);
                self.source = Some(Arc::clone(&snapshot.hive));
            }
            let authority = snapshot.tag.authority();
            if std::mem::replace(&mut self.authority, authority) != authority {
                // The node has changed sides, and the primary there may have an earlier term.
                self.known_term = 0;
            }
        }
        let runs = update.inputs.awake.contains(node) && !update.has(id, node, SqlFault::Stalled);
        self.works = runs && update.is_up(id, node);
        self.lacks_database = update.has(id, node, SqlFault::DatabaseDiskLost);
        // `None`: the replica is in no failover cluster instance. `Some(None)`: its instance runs
        // nowhere. `Some(Some(host))`: its instance runs on `host`, and so nowhere else.
        let host = of
            .instances
            .get(&node)
            .map(|instance| update.servers.get(instance));
        self.awaits_instance = host == Some(None);
        self.refusal = match host {
            Some(Some(host)) if *host != node => Some(ProductEvent::ServiceDown),
            _ if self.lacks_database && of.db_failover => Some(ProductEvent::DatabaseOffline),
            _ => self.why_not_primary(node, of),
        };
    }

    pub(super) fn is_forced_on(&self, node: NodeId) -> bool {
        self.record.is_forced && self.record.target == Some(node)
    }

    fn why_not_primary(&self, node: NodeId, of: &SqlServer) -> Option<ProductEvent> {
        let record = &self.record;
        let last = record.primary.filter(|_| !self.is_forced_on(node))?;
        let is_allowed = record.target == Some(node) || of.owners(last).contains(&node);
        if record.authority != self.authority {
            return Some(ProductEvent::NeedsForcedFailover);
        }
        let is_ready = of.hosts(node).iter().any(|it| record.is_failover_ready(it));
        (!is_allowed || !is_ready).then_some(ProductEvent::NotFailoverReady)
    }
}
