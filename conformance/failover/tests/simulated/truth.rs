//! What really happens in a simulated cluster during a test.

use std::collections::BTreeMap;

use base::{GroupId, Period, Timestamp};
use play::observation::Observer;
use play::{Backend, CORE_GROUP, Outage, serving};
use remote::environment::RemoteOperation;

use crate::status::role_name;
use crate::surprise::Surprise;

#[derive(Debug, Default, Clone)]
pub(crate) struct Truth {
    pub(crate) outages: Vec<Outage>,
    /// The commands that have changed the cluster, each with the time of its arrival.
    pub(crate) commands: Vec<(Timestamp, RemoteOperation)>,
    /// The surprises that have had an effect.
    pub(crate) surprises: Vec<(Timestamp, Surprise)>,
    /// When the test last polled, after which it has rolled back.
    pub(crate) watched_until: Timestamp,
}

/// Returns the roles that serve clients.
pub(crate) fn services(world: &dyn Backend) -> BTreeMap<String, GroupId> {
    let is_service = |id: &GroupId| {
        let name = world.plan.names.of_group(*id);
        *id != CORE_GROUP
            && name != file::model::core::AVAILABLE_STORAGE
            && name == role_name(world, *id)
    };
    let all = world.plan.model.groups.keys().copied().filter(is_service);
    all.map(|it| (role_name(world, it), it)).collect()
}

/// Returns the state of each node and service, by its name.
pub(crate) fn states(world: &dyn Backend) -> BTreeMap<String, String> {
    let (observer, names) = (Observer::of(world), &world.plan.names);
    let nodes = world.plan.all().iter().map(|it| {
        (
            names.of_node(it),
            observer.node(it).state.label().to_owned(),
        )
    });
    let roles = services(world).into_iter().map(|(name, id)| {
        let seen = observer.group(id);
        let state = seen.state.map(|it| it.to_string()).unwrap_or_default();
        (
            name,
            format!(
                "{state} on {}",
                seen.owner().map(|it| names.of_node(it)).unwrap_or_default()
            ),
        )
    });
    nodes.chain(roles).collect()
}

impl Truth {
    /// Notes which of these services are down now.
    pub(crate) fn follow(&mut self, world: &dyn Backend, services: &BTreeMap<String, GroupId>) {
        for (role, id) in services {
            let (now, is_down) = (world.now(), serving::group(world, *id).is_err());
            match self
                .outages
                .iter_mut()
                .find(|it| it.period.to.is_none() && it.role == *role)
            {
                Some(open) => open.period.to = (!is_down).then_some(now),
                None if is_down => self.outages.push(Outage {
                    role: role.clone(),
                    period: Period {
                        from: now,
                        to: None,
                    },
                }),
                None => {}
            }
        }
    }

    /// Returns the seconds of a role's longest outage.
    pub(crate) fn longest_outage_s(&self, role: &str) -> u64 {
        let own = self.outages.iter().filter(|it| it.role == role);
        own.map(|it| it.period.length_at(Timestamp::NEVER).as_secs())
            .max()
            .unwrap_or_default()
    }
}
