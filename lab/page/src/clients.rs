//! Tracks whether the clients of each role are served, as [`play::serving`] defines it.

use std::collections::BTreeMap;

use base::GroupId;
use play::{Backend, CORE_GROUP, serving};
use serde::Serialize;

/// The state of a role as its clients see it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Service {
    /// This node serves the clients.
    By(String),
    /// The clients are not served, for this reason.
    Outage(String),
}

/// The last known service state of each role.
#[derive(Debug, Default)]
pub(crate) struct Clients(BTreeMap<GroupId, Service>);

impl Clients {
    /// Returns the roles whose service has changed since the last call, by their names.
    pub(crate) fn changes(&mut self, world: &dyn Backend) -> BTreeMap<String, Service> {
        let (names, mut changes) = (&world.plan.names, BTreeMap::new());
        for &role in world
            .plan
            .model
            .groups
            .keys()
            .filter(|it| **it != CORE_GROUP)
        {
            let service = match serving::group(world, role) {
                Ok(node) => Service::By(names.of_node(node)),
                Err(outage) => Service::Outage(outage.to_string()),
            };
            if self.0.get(&role) != Some(&service) {
                self.0.insert(role, service.clone());
                changes.insert(names.of_group(role), service);
            }
        }
        changes
    }
}
