//! Tracks whether the clients of each role are served, as [`lab_backend::serving`] defines it.

use std::collections::{BTreeMap, BTreeSet};

use base::GroupId;
use lab_backend::{Backend, CORE_GROUP, serving};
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

/// The last known service state of each role, by its name: to the page, a renamed role is new.
#[derive(Clone, Debug, Default)]
pub(crate) struct Clients(BTreeMap<String, Service>);

impl Clients {
    /// Returns the roles among `groups` whose service has changed since the last call, by their
    /// names. With `hides_causes`, an outage has an empty reason.
    pub(crate) fn changes(
        &mut self,
        world: &dyn Backend,
        groups: &BTreeSet<GroupId>,
        hides_causes: bool,
    ) -> BTreeMap<String, Service> {
        let (names, mut changes) = (&world.plan.names, BTreeMap::new());
        for &role in groups.iter().filter(|it| **it != CORE_GROUP) {
            let Some(name) = world.plan.model.groups.get(&role).map(|it| &it.name) else {
                continue;
            };
            let service = match serving::group(world, role) {
                Ok(node) => Service::By(names.of_node(node)),
                Err(_) if hides_causes => Service::Outage(String::new()),
                Err(outage) => Service::Outage(outage.text),
            };
            if self.0.get(name) != Some(&service) {
                self.0.insert(name.clone(), service.clone());
                changes.insert(name.clone(), service);
            }
        }
        changes
    }
}
