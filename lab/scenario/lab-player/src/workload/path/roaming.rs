//! The path to the server for a client that the console adds to show what a role gives. No lab file
//! describes that client: it follows its role, and has no machine.

use std::time::Duration;

use base::restype::{ResourceKind, Runner};
use base::{GroupId, Timestamp};
use lab_backend::backend::Backend;
use lab_backend::serving;
use lab_environment::net::Stations;
use lab_file::model::WorkloadKind;
use lab_plan::Plan;
use top::rcm::ResourceParameters;

use super::super::resolver::Resolver;
use super::super::route::{ByName, Route, address_of};
use super::{Path, services_behind};

impl Path {
    /// Returns the path to a role's database, guest, name or address; `None` if it has none.
    pub(in crate::workload) fn to_role(
        role: GroupId,
        every: Duration,
        plan: &Plan,
    ) -> Option<Self> {
        let own = || plan.model.of_group(role);
        let addresses = own().filter_map(|(id, it)| address_of(&it.parameters).map(|_| id));
        let addresses = Vec::from_iter(addresses);
        let first = |is_it: fn(ResourceKind) -> bool| {
            own().find_map(|(id, it)| is_it(it.kind()).then_some(id))
        };
        let database = first(|kind| matches!(kind.runner(), Runner::SqlServer { .. }));
        let name = own().find_map(|(id, it)| match &it.parameters {
            ResourceParameters::NetworkName { name, .. } if plan.directory.is_some() => {
                let resolver = Resolver::new(name);
                Some((id, ByName::new(resolver, true, database.is_some())))
            }
            _ => None,
        });
        let guest = first(ResourceKind::is_machine);
        let entrance = name
            .as_ref()
            .map(|(id, _)| *id)
            .or(addresses.first().copied());
        let services = match database.or(guest) {
            Some(service) => vec![service],
            None => services_behind(entrance?, plan),
        };
        let route = match (guest, name) {
            (Some(guest), _) => Route::Host(serving::guest_network(plan, guest)),
            _ if addresses.is_empty() => Route::Host(None),
            (_, Some((_, name))) => Route::Name(name),
            _ => Route::Addresses(addresses),
        };
        let kind = database.map_or(WorkloadKind::Connect, |_| WorkloadKind::SqlWrites);
        Some(Self::of(kind, role, route, services, every))
    }

    /// Takes over the changes of the role that a new path shows. The client keeps its DNS cache,
    /// and still needs a service that an administrator has only stopped.
    pub(in crate::workload) fn follow(&mut self, new: &Self, plan: &Plan) {
        let is_same = matches!((&self.route, &new.route), (Route::Name(one), Route::Name(other))
            if one.resolver.name == other.resolver.name);
        if !is_same {
            self.route = new.route.clone();
        }
        let resources = &plan.model.resources;
        let is_own = |id| resources.get(id).is_some_and(|it| it.group == self.role);
        let has_all = new.services.iter().all(|it| self.services.contains(it));
        if !has_all || !self.services.iter().all(is_own) {
            self.services.clone_from(&new.services);
        }
    }

    /// Puts the client beside a machine of `side` from which it gets to a server, if there is one.
    pub(in crate::workload) fn stand_beside(&mut self, side: Stations, backend: &dyn Backend) {
        let networks = &backend.networks;
        self.may_lose_packets = networks.may_lose_packets();
        let linked = || side.iter().filter(|it| networks.has_link(*it));
        let is_served = |station: &_| {
            let station = *station;
            Self {
                station,
                ..self.clone()
            }
            .server(backend)
            .is_some()
        };
        let can_differ = !networks.rules().is_empty() && self.has_service(backend);
        let served = linked().filter(|_| can_differ).find(is_served);
        self.station = served.or(linked().next()).unwrap_or(self.station);
    }

    /// Returns when its cached DNS record expires.
    pub(in crate::workload) fn cached_until(&self) -> Option<Timestamp> {
        match &self.route {
            Route::Name(name) if !name.resolver.cached().is_empty() => Some(name.resolver.until),
            _ => None,
        }
    }
}
