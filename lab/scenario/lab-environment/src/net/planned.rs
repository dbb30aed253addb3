//! Builds the networks of a lab from its plan, with routers and attached machines and arrays.

use std::collections::BTreeMap;
use std::time::Duration;

use base::{NetworkId, Rng};
use lab_plan::Plan;

use super::{Networks, Router, Segment, Station, Stations};

impl Networks {
    /// Creates the networks of a plan, without faults; a datagram takes `delay` on each.
    #[must_use]
    pub fn planned(plan: &Plan, delay: Duration, rng: Rng) -> Self {
        let segment = |network: &NetworkId| {
            let here = plan.adapters().filter(|(_, on)| on == network);
            let attached = here.map(|(station, _)| Station::at(station)).collect();
            Segment { attached, delay }
        };
        let segments = plan.settings.networks.keys().map(segment).collect();
        Self::routed(segments, routers(plan), rng).around(plan.all())
    }

    /// Gives a station that was added to the plan an adapter on each of these networks.
    pub fn attach(&mut self, station: Station, networks: &[NetworkId]) {
        for network in networks {
            if let Some(segment) = self.segments.get_mut(usize::from(network.0)) {
                segment.attached = segment.attached.union(Stations::one(station));
            }
        }
        self.recompute_reachability();
    }
}

/// Splits each router of the plan by network role, since it routes only between networks of one
/// role.
fn routers(plan: &Plan) -> Vec<Router> {
    let mut routers = Vec::new();
    for router in &plan.routers {
        let mut by_role: BTreeMap<u32, Vec<NetworkId>> = BTreeMap::new();
        for network in &router.joins {
            if let Some(known) = plan.settings.networks.get(network) {
                by_role
                    .entry(known.role.number())
                    .or_default()
                    .push(*network);
            }
        }
        routers.extend(by_role.into_values().map(|joins| Router {
            joins,
            link: (&router.link).into(),
        }));
    }
    routers
}
