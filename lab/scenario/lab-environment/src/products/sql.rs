//! All SQL Server resources of a lab: availability groups and failover cluster instances.

use std::collections::BTreeMap;
use std::time::Duration;

use base::{NodeId, ResourceId};
use lab_file::model::SqlFault;
use lab_plan::Plan;

use super::health::Health;
use super::inputs::Turn;
use super::product::{Faults, Product, Service};
use super::starts::Starts;
use super::{AvailabilityGroup, ProductFault};

#[derive(Clone, Debug, Default)]
pub(super) struct Sql {
    pub groups: BTreeMap<ResourceId, AvailabilityGroup>,
    /// The health of each resource, on each node where it runs.
    pub health: BTreeMap<ResourceId, BTreeMap<NodeId, Health>>,
    /// The node on which each resource was started last, while it runs there.
    pub servers: BTreeMap<ResourceId, NodeId>,
    pub starts: Starts,
}

impl Product for Sql {
    fn update(&mut self, turn: &mut Turn<'_>) {
        let servers = &turn.inputs.plan.products.sql;
        turn.servers.clone_from(&self.servers);
        self.health.retain(|id, _| servers.contains_key(id));
        self.groups.retain(|id, _| servers.contains_key(id));
        for (id, server) in servers {
            if !server.replicas.is_empty() {
                self.groups
                    .entry(*id)
                    .or_default()
                    .update(*id, server, turn);
            }
            for (node, health) in self.health.entry(*id).or_default() {
                health.update((*id, *node), server, turn);
            }
        }
    }

    fn outage(&self, of: &Service<'_>, faults: &Faults) -> Option<String> {
        if is_silent(of.node, of.resource, faults) {
            return Some(format!("SQL Server on {} does not answer", of.host()));
        }
        let group = self.groups.get(&of.resource)?;
        group.lacks_secondaries(of.node).then(|| {
            let (name, host) = (of.name(), of.host());
            format!("{name} on {host} lacks its required synchronized secondaries")
        })
    }

    fn is_busy(&self) -> bool {
        self.groups.values().any(AvailabilityGroup::is_catching_up)
    }

    /// Returns how long a primary replica counts a secondary that does not answer as synchronized.
    fn detection_time(&self, plan: &Plan) -> Option<Duration> {
        let servers = plan.products.sql.values();
        let groups = servers.filter(|it| !it.replicas.is_empty());
        groups.map(|it| it.session_timeout).max()
    }
}

/// Returns whether the SQL Server of a resource answers no client on a node.
pub(super) fn is_silent(node: NodeId, resource: ResourceId, faults: &Faults) -> bool {
    let has = |fault| {
        let fault = ProductFault::Sql(resource, node, fault);
        faults.iter().any(|it| it.1 == fault)
    };
    has(SqlFault::Stalled) || has(SqlFault::ServiceDown) || has(SqlFault::DatabaseDiskLost)
}
