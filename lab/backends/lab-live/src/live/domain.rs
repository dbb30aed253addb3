//! The lab's domain as its machines use it: where its Active Directory ("the directory") answers,
//! and how Network Name resources register there.
//!
//! If the nodes and the domain controller have virtual NICs, a request of a resource host becomes a
//! *job*, which sends packets from a thread in the node's network namespace. The host waits for its
//! answer while the lab continues; when the job is done, the request is served as on any backend.

use std::net::IpAddr;
use std::path::PathBuf;
use std::rc::Rc;
use std::sync::Arc;
use std::thread;

use base::NodeId;
use lab_backend::LabState;
use lab_environment::names::{Done, Names, Task};
use lab_environment::net::{Networks, Station};
use lab_environment::outside::Outside;
use lab_file::model::Unsupported;
use lab_plan::Plan;
use rhs::outside::ToLab;
use top::rcm::ResourceParameters;

use super::directory::{self, Place, Running};
use super::history::Instance;
use super::hosts::OpenResource;
use super::input::{ConnectionId, Input};
use super::logons::Route;
use super::nics::Nics;
use super::packets::Packets;
use super::resolver::{self, Resolver};
use super::schedule::{Later, Schedule};
use super::site::Site;
use crate::LabError;

/// The name services of a lab.
#[derive(Debug)]
pub(crate) struct Domain {
    site: Rc<Site>,
    pub(crate) resolver: Resolver,
    /// Present while the directory listens in the network namespace of a machine. Without it,
    /// network names send no packets, but call the directory's code directly.
    controller: Option<Controller>,
    /// The directory, if it has the accounts of a domain.
    accounts: Option<Running>,
}

/// The directory's services, and the machine on which they answer.
#[derive(Debug)]
struct Controller {
    running: Running,
    place: Place,
}

/// A finished job, and the request that waits for it. The daily renewal of a name's registration
/// has no request.
#[derive(Debug)]
pub(crate) struct FinishedJob {
    pub(super) connection: ConnectionId,
    pub(super) request: Option<ToLab>,
    /// The job's result; absent if the machine had lost its network namespace.
    pub(super) done: Option<Done>,
}

impl Domain {
    pub(super) fn new(site: Rc<Site>) -> Self {
        Self {
            resolver: Resolver::new(site.clone()),
            site,
            controller: None,
            accounts: None,
        }
    }

    /// Starts the services of the directory, once machines have their adapters.
    pub(super) fn start(&mut self, state: &mut LabState, nics: &Nics) -> Result<(), LabError> {
        let Site {
            options, folder, ..
        } = &*self.site;
        let plan = &state.plan;
        let place = place_of_controller(plan, nics);
        if place.is_some() && plan.controllers.len() > 1 {
            let backend = options.backend.label();
            let what = Unsupported::SEVERAL_CONTROLLERS;
            return Err(LabError::NotHere { backend, what });
        }
        let mut name_server = None;
        let mut relayed_kdc = None;
        let names = match &plan.directory {
            None => Names::of(plan),
            Some(directory) => {
                let running =
                    directory::start(plan, directory, folder, place.as_ref(), options.progress)?;
                // Resolvers can only use port 53, so a server with a shifted port is of no use.
                if directory.port_base.unwrap_or(0) == 0 {
                    name_server = place.as_ref().map(|it| it.address);
                }
                if resolver::relays_kdc(plan, options) {
                    relayed_kdc = running.address("kerberos");
                }
                self.accounts = directory.has_accounts.then(|| running.clone());
                self.controller = place.map(|place| Controller {
                    running: running.clone(),
                    place,
                });
                Names::behind(plan, directory, Box::new(running))
            }
        };
        state.outside = Outside::with(names).beside(plan);
        self.resolver.configure(plan, name_server, relayed_kdc)
    }

    /// Handles the loss of a machine's network namespace, and of the directory's sockets there.
    pub(super) fn network_lost(&mut self, station: usize) {
        self.controller
            .take_if(|it| usize::from(it.place.station.0) == station);
    }

    /// Starts a job for `request` or, if that is `None`, for a name's daily registration. Returns
    /// `None` if no job is needed. `namespace` finds the network namespace of a node.
    pub(super) fn start_job(
        &self,
        connection: ConnectionId,
        open: &OpenResource,
        request: Option<&ToLab>,
        state: &mut LabState,
        namespace: impl FnOnce(NodeId, &Plan) -> Option<PathBuf>,
    ) -> Option<()> {
        let controller = self.controller.as_ref()?;
        let serves = open.serves.as_ref();
        let (parameters, task) = match request {
            None => (serves?, Task::Again),
            Some(ToLab::Acquire(parameters)) => (parameters, Task::Online),
            Some(ToLab::Release) => (serves?, Task::Offline),
            Some(ToLab::Control {
                code,
                input,
                parameters,
            }) => (
                serves.unwrap_or(parameters),
                Task::Control(*code, input.clone()),
            ),
            Some(
                ToLab::Works
                | ToLab::Failed(_)
                | ToLab::Host { .. }
                | ToLab::Resource { .. }
                | ToLab::Logon { .. },
            ) => {
                return None;
            }
        };
        let ResourceParameters::NetworkName { name, .. } = parameters else {
            return None;
        };
        let Instance { node, resource } = open.instance;
        let sends_netbios = state.outside.names().answers_netbios(name);
        let running = controller
            .answers(node, &state.networks)
            .then(|| controller.running.clone())?;
        let domain = &state.plan.directory.as_ref()?.domain;
        let packets = Packets::new(running, domain, sends_netbios, Arc::downgrade(&open.exists));
        let namespace = namespace(node, &state.plan)?;
        let job = state.outside.job(
            (node, resource),
            (parameters, task),
            (&state.networks, self.site.clocks()),
            Box::new(packets),
        );
        let inbox = self.site.inbox.clone();
        let request = request.cloned();
        thread::spawn(move || {
            // If the namespace is gone, give up rather than send from this computer's own network.
            let done = rhs::enter(&namespace).ok().map(|()| job.run());
            let finished = FinishedJob {
                connection,
                request,
                done,
            };
            let _closing = inbox.send(Input::Registered(Box::new(finished)));
        });
        Some(())
    }

    /// Returns the way that a node's logons take now. `namespace` finds its network namespace.
    pub(super) fn route(
        &self,
        node: NodeId,
        state: &LabState,
        namespace: impl FnOnce(NodeId, &Plan) -> Option<PathBuf>,
    ) -> Route {
        let Some(running) = self.accounts.clone() else {
            return Route::NoDomain;
        };
        let networks = &state.networks;
        if state
            .outside
            .names()
            .lacks_controller(node.into(), networks)
        {
            return Route::NoController;
        }
        let controller = self.controller.as_ref();
        let controller = controller.filter(|it| it.answers(node, networks));
        match controller.and_then(|_| namespace(node, &state.plan)) {
            Some(namespace) => Route::Packets(running, namespace),
            None => Route::Direct(running),
        }
    }

    /// Schedules the report of a network name's last operation in the directory, if there was one,
    /// for its resource host, and the name's next registration.
    pub(super) fn follow_up(
        &mut self,
        connection: ConnectionId,
        open: &mut OpenResource,
        state: &mut LabState,
        schedule: &mut Schedule,
    ) {
        let Instance { node, resource } = open.instance;
        let again = state.outside.registered_again_after(resource);
        let Some(outcome) = state.outside.take_report(resource) else {
            return;
        };
        let followed = self.resolver.follow_network_names(state);
        self.site.report(state, followed);
        let report = outcome.report;
        if let Some(ResourceParameters::NetworkName { settings, .. }) = &mut open.serves
            && let Some(account) = &report.account
        {
            settings.account.clone_from(account);
        }
        if !report.is_empty() {
            schedule.add(
                outcome.delay,
                Later::NameReport {
                    node,
                    resource,
                    report,
                },
            );
        }
        schedule.cancel(&Later::Register(connection));
        if let Some(after) = again {
            schedule.add(after, Later::Register(connection));
        }
    }
}

impl Controller {
    /// Returns whether a node's packets reach the controller and come back. Otherwise no packets
    /// are sent, and the lab's model of the networks decides the result at once, as in the
    /// simulator.
    fn answers(&self, node: NodeId, networks: &Networks) -> bool {
        let Place {
            station, network, ..
        } = self.place;
        let node = Station::from(node);
        networks
            .of(node)
            .any(|it| networks.reaches(it, node, station))
            && networks.reaches(network, station, node)
    }
}

/// Returns the location of the domain controller's machine, if it has adapters.
fn place_of_controller(plan: &Plan, nics: &Nics) -> Option<Place> {
    let name = plan.directory.as_ref()?.controllers.first()?;
    let (machine, station) = plan.machines().zip(0..).find(|(it, _)| it.name == *name)?;
    let (network, address) = *machine.adapters.first()?;
    Some(Place {
        station: Station(u8::try_from(station).ok()?),
        network,
        address: IpAddr::V4(address),
        namespace: nics.sockets(station, plan)?.namespace?,
    })
}
