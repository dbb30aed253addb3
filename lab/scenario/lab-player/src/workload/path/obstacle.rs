//! Finds in the lab's state why a modelled client gets no answer, to explain its outages.

use std::fmt;

use base::ResourceId;
use lab_backend::backend::Backend;
use lab_backend::lookup::data_disks;
use lab_file::model::GuestState;

use super::super::replicated;
use super::super::route::{Route, resource_at};
use super::{Path, serves};

/// The reason why a request gets no answer in time.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Obstacle {
    /// The service, or its address, works on no node.
    NotServing,
    /// The service's node holds its I/O.
    HeldIo,
    /// The guest is paused or saved.
    GuestNotReady,
    /// The load balancer cannot find an address that has no ProbePort.
    NoProbePort,
    /// The load balancer has not yet found the address on its new node.
    AwaitsProbe,
    /// DNS has the working address, and the client's cache has not.
    CachedRecord,
    /// The client tries its addresses in turn, and waits for one that is offline.
    OfflineAddress,
    /// DNS does not give the client an address.
    NoRecord,
    /// The networks do not lead to the server.
    Unreachable,
    /// The server is reached, but the request is lost, late or refused.
    NotCompleted,
}

impl Obstacle {
    /// Returns whether a timer of the client ends it.
    pub(crate) fn expires(self) -> bool {
        matches!(self, Self::CachedRecord | Self::OfflineAddress)
    }

    /// Returns a short sentence for a client that is waiting now.
    pub(crate) fn now(self) -> &'static str {
        match self {
            Self::NotServing => "No node runs its service.",
            Self::HeldIo => "Its server waits for a disk.",
            Self::GuestNotReady => "The guest is paused or saved.",
            Self::NoProbePort => "The address has no ProbePort.",
            Self::AwaitsProbe => "The load balancer has not probed yet.",
            Self::CachedRecord => "Its DNS cache has the old address.",
            Self::OfflineAddress => "It tries an address that is offline.",
            Self::NoRecord => "DNS gives it no working address.",
            Self::Unreachable => "It cannot reach the server.",
            Self::NotCompleted => "Its requests are lost or late.",
        }
    }
}

impl fmt::Display for Obstacle {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::NotServing => "its service did not work on any node",
            Self::HeldIo => "its server held I/O for a disk that did not answer",
            Self::GuestNotReady => "its guest was paused, or being saved or restored",
            Self::NoProbePort => {
                "its address has no ProbePort, so the load balancer sends no clients"
            }
            Self::AwaitsProbe => "the load balancer had not found its address yet (probe-interval)",
            Self::CachedRecord => "its cached DNS record had the old address (HostRecordTTL)",
            Self::OfflineAddress => {
                "it waited for an offline address from DNS (MultiSubnetFailover)"
            }
            Self::NoRecord => "DNS gave it no working address",
            Self::Unreachable => "it could not reach the server",
            Self::NotCompleted => "the network or the storage lost or delayed its requests",
        })
    }
}

impl Path {
    /// Returns why the request that has just been sent got no answer.
    pub(in crate::workload) fn obstacle(&self, backend: &dyn Backend) -> Obstacle {
        let balancers = backend.outside.products().balancers();
        let own = || backend.plan.model.of_group(self.role).map(|(id, _)| id);
        if own().any(|it| balancers.lacks_probe_port(it)) {
            return Obstacle::NoProbePort;
        }
        if !self.has_service(backend) {
            let own = self.services.iter().find_map(|it| of_service(backend, *it));
            return own.unwrap_or(Obstacle::NotServing);
        }
        if self.clone().server(backend).is_some() {
            return Obstacle::NotCompleted;
        }
        if own().any(|it| balancers.awaits_probe(it)) {
            return Obstacle::AwaitsProbe;
        }
        let is_served = |id| backend.awake().iter().any(|it| serves(&[id], backend, it));
        let resolver = match &self.route {
            Route::Name(name) => &name.resolver,
            Route::Addresses(all) if !all.iter().copied().any(is_served) => {
                return Obstacle::NotServing;
            }
            _ => return Obstacle::Unreachable,
        };
        let works = |address: &String| self.is_served_at(address, backend);
        if resolver.cached().iter().any(works) {
            return Obstacle::OfflineAddress;
        }
        let current = resolver.resolve(backend, self.station);
        let known = current.iter().chain(resolver.cached());
        let addresses = Vec::from_iter(known.filter_map(|it| resource_at(backend, it)));
        match () {
            () if current.iter().any(works) => Obstacle::CachedRecord,
            () if addresses.iter().copied().any(is_served) => Obstacle::Unreachable,
            () if addresses.is_empty() || !self.services.is_empty() => Obstacle::NoRecord,
            () => Obstacle::NotServing,
        }
    }
}

/// Returns what a service waits for that has not failed.
fn of_service(backend: &dyn Backend, service: ResourceId) -> Option<Obstacle> {
    let volume = backend
        .plan
        .products
        .machines
        .get(&service)
        .and_then(|it| it.volume);
    let hosts = Vec::from_iter(
        backend
            .outside
            .runs(service)
            .iter()
            .filter(|it| backend.awake().contains(*it)),
    );
    let mut disks = data_disks(&backend.plan, service).chain(volume);
    if disks.any(|disk| hosts.iter().any(|it| backend.io_holds.has(*it, disk)))
        || (!hosts.is_empty() && replicated::holds_writes(backend, service))
    {
        return Some(Obstacle::HeldIo);
    }
    let guest = backend.outside.products().guest(service)?;
    let is_waiting = matches!(
        guest.state(),
        GuestState::Saved | GuestState::PausedCritical
    ) || guest.is_saving();
    is_waiting.then_some(Obstacle::GuestNotReady)
}
