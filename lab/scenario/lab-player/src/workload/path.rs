//! The path of a modelled client's requests: DNS, the network, the address, the service behind it,
//! and that service's disks and synchronous replicas. No packets travel along it: the fate of
//! each request is computed from the state of the lab.

mod obstacle;
mod roaming;

use std::time::Duration;

use base::restype::{ResourceKind, Runner};
use base::{GroupId, NetworkId, NodeId, ResourceId, Rng, Timestamp};
use lab_backend::backend::{Backend, Look};
use lab_backend::serving;
use lab_environment::net::Station;
use lab_file::model::{Workload, WorkloadKind};
use lab_plan::Plan;
use top::rcm::ResourceParameters;

use super::replicated;
use super::resolver::Resolver;
use super::route::{ByName, Route, Server, address_of, server_at};
pub(crate) use obstacle::Obstacle;

/// The first and the longest retransmission timeout; it doubles with each loss. Our assumptions.
const RETRANSMIT_MIN: Duration = Duration::from_millis(300);
const RETRANSMIT_MAX: Duration = Duration::from_millis(9_600);
/// The size of a request with its reply, which matters on a link with a `rate`.
const REQUEST_BYTES: u64 = 1_500;
/// The first stream number of the random generators that draw losses; each machine has its own.
const STREAM: u64 = 0x380;

/// One client's path, with the time of its next request.
#[derive(Clone, Debug)]
pub(super) struct Path {
    station: Station,
    pub(super) kind: WorkloadKind,
    route: Route,
    /// The role of its target.
    pub(super) role: GroupId,
    /// The resources that have to serve on the node that the route leads to.
    pub(super) services: Vec<ResourceId>,
    every: Duration,
    pub(super) next: Timestamp,
    /// The timeout after the latest loss; zero if the latest request was not lost.
    backoff: Duration,
    /// The node that the latest request has got to.
    pub(super) reached: Option<NodeId>,
    /// Whether the networks lose packets at random, as of the latest request.
    pub(super) may_lose_packets: bool,
    in_burst: bool,
    rng: Rng,
}

impl Path {
    /// Creates the path to a workload's target; `None` if the plan lacks that.
    pub(super) fn new(
        workload: &Workload,
        station: Station,
        target: ResourceId,
        plan: &Plan,
        seed: u64,
    ) -> Option<Self> {
        let settings = plan.model.resources.get(&target)?;
        let kind = settings.kind();
        let services = match workload.kind {
            WorkloadKind::SmbIo | WorkloadKind::SqlWrites => vec![target],
            _ if kind.is_machine() => vec![target],
            WorkloadKind::Connect | WorkloadKind::ConnectByName => services_behind(target, plan),
            _ => Vec::new(),
        };
        let route = route(workload, target, plan)?;
        Some(Self {
            station,
            rng: Rng::new(seed, STREAM + u64::from(station.0)),
            ..Self::of(
                workload.kind,
                settings.group,
                route,
                services,
                workload.every,
            )
        })
    }

    fn of(
        kind: WorkloadKind,
        role: GroupId,
        route: Route,
        services: Vec<ResourceId>,
        every: Duration,
    ) -> Self {
        Self {
            station: Station(0),
            kind,
            route,
            role,
            services,
            every,
            next: Timestamp::ZERO,
            backoff: Duration::ZERO,
            reached: None,
            may_lose_packets: false,
            in_burst: false,
            rng: Rng::new(0, STREAM),
        }
    }

    /// Returns the server that the client reaches now, if no packet is lost.
    pub(super) fn server(&mut self, backend: &dyn Backend) -> Option<Server> {
        self.route.connect(backend, self.station, &|node| {
            serves(&self.services, backend, node)
        })
    }

    /// Returns whether the services work on any node.
    pub(super) fn has_service(&self, backend: &dyn Backend) -> bool {
        backend
            .awake()
            .iter()
            .any(|it| serves(&self.services, backend, it))
    }

    /// Sends a request; returns the node that gets it, and the time that the networks take.
    pub(super) fn send(&mut self, backend: &dyn Backend) -> Option<(NodeId, Duration)> {
        let backoff = std::mem::take(&mut self.backoff);
        let Server { node, network } = self.server(backend)?;
        self.reached = Some(node);
        let delay = self.delay(backend, node, network);
        if delay.is_none() && self.kind != WorkloadKind::Ping {
            self.backoff = (backoff * 2).clamp(RETRANSMIT_MIN, RETRANSMIT_MAX);
        }
        Some((node, delay?))
    }

    /// Ends a request whose reply `took` so long, or never came, and schedules the next. A reply
    /// that takes longer than the client's interval is an outage.
    pub(super) fn finish(&mut self, backend: &dyn Backend, took: Option<Duration>) -> Vec<Look> {
        let now = backend.now();
        self.next = now
            + match self.backoff.is_zero() {
                true => self.every.max(took.unwrap_or_default()),
                false => self.backoff,
            };
        let silence = took
            .is_none_or(|it| it > self.every)
            .then_some((now, false));
        silence
            .into_iter()
            .chain(took.map(|it| (now + it, true)))
            .collect()
    }

    /// Returns whether a client that keeps its connection will be served once it gets to the right
    /// address: one that it has cached or, with `after_ttl`, one that DNS has now.
    pub(super) fn will_reconnect(&self, backend: &dyn Backend, after_ttl: bool) -> bool {
        let Route::Name(name) = &self.route else {
            return false;
        };
        let works = |address: &String| self.is_served_at(address, backend);
        name.keeps_connection
            && !name.is_connected()
            && (name.resolver.cached().iter().any(works)
                || (after_ttl
                    && name
                        .resolver
                        .resolve(backend, self.station)
                        .iter()
                        .any(works)))
    }

    fn is_served_at(&self, address: &str, backend: &dyn Backend) -> bool {
        server_at(backend, self.station, address)
            .is_some_and(|it| serves(&self.services, backend, it.node))
    }

    /// Draws the round trip to a server, and that of a write to its synchronous copies.
    fn delay(
        &mut self,
        backend: &dyn Backend,
        node: NodeId,
        network: Option<NetworkId>,
    ) -> Option<Duration> {
        let mut round_trip = |from: Station, to: NodeId, on| {
            backend.networks.round_trip(from, to.into(), on).delay_of(
                REQUEST_BYTES,
                &mut self.in_burst,
                &mut self.rng,
            )
        };
        let own = round_trip(self.station, node, network)?;
        let writes = matches!(self.kind, WorkloadKind::SqlWrites | WorkloadKind::SmbIo);
        let Some(&service) = self.services.first().filter(|_| writes) else {
            return Some(own);
        };
        let group = backend.outside.products().availability_group(service);
        let secondaries = group.map(|it| it.awaited_by(node)).unwrap_or_default();
        let mut links = (secondaries.iter().map(|it| (node, it)))
            .chain(replicated::awaited_links(backend, service));
        links.try_fold(own, |longest, (from, to)| {
            Some(longest.max(own + round_trip(from.into(), to, None)?))
        })
    }
}

fn serves(services: &[ResourceId], backend: &dyn Backend, node: NodeId) -> bool {
    let products = backend.outside.products();
    services.iter().all(|&id| {
        let runs = match (products.availability_group(id), products.guest(id)) {
            (Some(group), _) => group.primaries().contains(node),
            (_, Some(guest)) => guest.host() == Some(node),
            _ => backend.outside.runs(id).contains(node),
        };
        runs && serving::resource(backend, node, id).is_ok()
    })
}

fn route(workload: &Workload, target: ResourceId, plan: &Plan) -> Option<Route> {
    let model = &plan.model;
    let by_name = |name: &str| {
        let keeps_connection =
            matches!(workload.kind, WorkloadKind::SmbIo | WorkloadKind::SqlWrites);
        Route::Name(ByName::new(
            Resolver::new(name),
            workload.multi_subnet_failover,
            keeps_connection,
        ))
    };
    let of_name = |id: ResourceId| match &model.resources.get(&id)?.parameters {
        ResourceParameters::NetworkName { name, .. } => Some(by_name(name)),
        _ => None,
    };
    let settings = model.resources.get(&target)?;
    match workload.kind {
        WorkloadKind::SmbIo => plan
            .written_shares
            .iter()
            .find(|it| it.share == target)
            .map(|it| by_name(&it.server)),
        WorkloadKind::SqlWrites => {
            let role = || model.of_group(settings.group);
            let addresses: Vec<_> = role()
                .filter_map(|(id, it)| address_of(&it.parameters).map(|_| id))
                .collect();
            if addresses.is_empty() {
                return Some(Route::Host(None));
            }
            let mut names = model
                .providers_of(target, |_| true)
                .into_iter()
                .chain(role().map(|(id, _)| id));
            names
                .find_map(of_name)
                .or(Some(Route::Addresses(addresses)))
        }
        _ if settings.kind().is_machine() => {
            Some(Route::Host(serving::guest_network(plan, target)))
        }
        _ => of_name(target).or(Some(Route::Addresses(vec![target]))),
    }
}

/// Returns what answers a connection to an address or name: the SQL Server of its role, or else
/// the role's programs and servers, or else its shares. If some of these depend on the target,
/// only they count.
fn services_behind(target: ResourceId, plan: &Plan) -> Vec<ResourceId> {
    let model = &plan.model;
    let rank = |id: ResourceId, kind: ResourceKind| {
        let is_apart = !model.providers_of(id, |_| true).contains(&target);
        match kind.runner() {
            Runner::Disk | Runner::Network | Runner::Witness => None,
            _ if !model.is_kept_online(id) => None,
            Runner::SqlServer { .. } => Some((is_apart, 0)),
            _ => Some((is_apart, 1 + u8::from(kind == ResourceKind::FileShare))),
        }
    };
    let role = model
        .resources
        .get(&target)
        .into_iter()
        .flat_map(|it| model.of_group(it.group));
    let ranked: Vec<_> = role
        .filter_map(|(id, it)| Some((rank(id, it.kind())?, id)))
        .collect();
    let best = ranked.iter().map(|(rank, _)| *rank).min();
    ranked
        .iter()
        .filter(|(rank, _)| Some(*rank) == best)
        .map(|(_, id)| *id)
        .collect()
}
