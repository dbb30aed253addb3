//! All SQL Server resources of a lab: availability groups and failover cluster instances.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use base::{NodeId, ResourceId};
use lab_file::model::SqlFault;
use lab_plan::Plan;

use super::health::Health;
use super::inputs::Update;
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
    /// The products that were planned at the last update.
    planned: Arc<lab_plan::Products>,
    /// The resources that have started since the last update, or had a fault then. The health of
    /// any other instance can only change with a new fault.
    due: BTreeSet<ResourceId>,
    /// The resources that were updated since [`Self::take_touched`].
    touched: BTreeSet<ResourceId>,
}

impl Sql {
    /// Records that a resource has started or stopped on a node; returns whether it is SQL Server.
    pub(super) fn set_running(&mut self, node: NodeId, resource: ResourceId, runs: bool) -> bool {
        let Some(health) = self.health.get_mut(&resource) else {
            return false;
        };
        health.remove(&node);
        if runs {
            health.insert(node, Health::default());
            self.servers.insert(resource, node);
            self.due.insert(resource);
        } else if self.servers.get(&resource) == Some(&node) {
            self.servers.remove(&resource);
        }
        if let Some(group) = self.groups.get_mut(&resource) {
            group.set_hosted(node, runs);
        }
        true
    }

    /// Returns the resources that may have changed since the last call.
    pub(super) fn take_touched(&mut self) -> BTreeSet<ResourceId> {
        std::mem::take(&mut self.touched)
    }
}

impl Product for Sql {
    fn update(&mut self, update: &mut Update<'_>) {
        let planned = &update.inputs.plan.products;
        let faulty = update.faults.iter().filter_map(|fault| match fault {
            ProductFault::Sql(resource, ..) => Some(*resource),
            _ => None,
        });
        let mut due = std::mem::replace(&mut self.due, faulty.collect());
        due.extend(self.due.iter().chain(self.groups.keys()));
        if !Arc::ptr_eq(&self.planned, planned) {
            self.planned = Arc::clone(planned);
            self.health.retain(|id, _| planned.sql.contains_key(id));
            self.groups.retain(|id, _| planned.sql.contains_key(id));
            due.extend(planned.sql.keys());
        }
        update.servers = std::mem::take(&mut self.servers);
        for (id, server) in due.iter().filter_map(|it| planned.sql.get_key_value(it)) {
            if !server.replicas.is_empty() {
                self.groups
                    .entry(*id)
                    .or_default()
                    .update(*id, server, update);
            }
            for (node, health) in self.health.entry(*id).or_default() {
                health.update((*id, *node), server, update);
            }
        }
        self.servers = std::mem::take(&mut update.servers);
        self.touched.extend(due);
    }

    fn outage(&self, of: &Service<'_>, faults: &Faults) -> Option<String> {
        if is_silent(of.node, of.resource, faults) {
            return Some(format!("SQL Server on {} does not answer", of.host()));
        }
        let group = self.groups.get(&of.resource)?;
        group.lacks_secondaries(of.node).then(|| {
            let name = of.name();
            let host = of.host();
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
        faults.iter().any(|(_, active)| *active == fault)
    };
    has(SqlFault::Stalled) || has(SqlFault::ServiceDown) || has(SqlFault::DatabaseDiskLost)
}
