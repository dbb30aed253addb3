//! Whether the clients of each role are served, as [`play::serving`] defines it.

use std::collections::BTreeMap;

use base::GroupId;
use play::{Backend, CORE_GROUP, serving};
use serde::Serialize;

/// What the clients of a role get.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Service {
    /// Answers from this node.
    By(String),
    /// No answer, for this reason.
    Outage(String),
}

/// Follows the service of all roles.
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
