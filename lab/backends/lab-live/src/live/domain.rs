//! On nodes with virtual NICs, Network Name resources register in the lab's Active Directory ("the
//! directory") by packets from the node's own adapters.
//!
//! A request of a resource host becomes a job on a thread in the node's network namespace. The host
//! waits for its answer while the lab continues; when the job is done, the request is served as on
//! any backend.

use std::path::{Path, PathBuf};
use std::sync::Weak;
use std::thread;

use base::{NetworkId, NodeId, ResourceId, code};
use lab_backend::Backend;
use lab_environment::names::{Done, Job, Task};
use lab_environment::net::Station;
use rhs::outside::ToLab;
use top::rcm::ResourceParameters;

use super::Live;
use super::directory::Running;
use super::input::{ConnectionId, Input};
use super::packets::Packets;

/// The domain controller: the directory's services, and the machine of the lab on which they
/// answer.
#[derive(Debug)]
pub(super) struct Controller {
    pub(super) running: Running,
    pub(super) station: Station,
    /// The network that it listens on.
    pub(super) network: NetworkId,
}

/// The resource behind a connection from a resource host.
#[derive(Debug)]
pub(super) struct Holder {
    pub(super) node: NodeId,
    pub(super) resource: ResourceId,
    pub(super) serves: Option<ResourceParameters>,
    /// A token that exists as long as the connection does.
    pub(super) host: Weak<()>,
}

/// A finished job, and the request that waits for it. The daily renewal of a name's registration
/// has no request.
#[derive(Debug)]
pub(crate) struct Registered {
    connection: ConnectionId,
    request: Option<ToLab>,
    /// The job's result; absent if the machine had lost its network namespace.
    done: Option<Done>,
}

impl Live {
    /// Starts a registration job for `request` or, if that is `None`, for a name's daily
    /// registration. Returns whether the request has to wait for the job.
    pub(super) fn send_packets(&mut self, id: ConnectionId, request: Option<&ToLab>) -> bool {
        if self.controller.is_none() || request == Some(&ToLab::Works) {
            return false;
        }
        let Some((job, network)) = self
            .holder_of_connection(id)
            .and_then(|it| self.job(&it, request))
        else {
            return false;
        };
        let (inbox, request) = (self.sender.clone(), request.cloned());
        thread::spawn(move || {
            let done = run_in(&network, job);
            let registered = Registered {
                connection: id,
                request,
                done,
            };
            let _closing = inbox.send(Input::Registered(Box::new(registered)));
        });
        true
    }

    /// Serves the request that has waited for a job.
    pub(super) fn registered(&mut self, registered: Registered) {
        let Registered {
            connection,
            request,
            done,
        } = registered;
        let Some(done) = done else {
            return request.map_or((), |_| self.refuse(connection, code::NETWORK_NOT_AVAILABLE));
        };
        let holder = self.holder_of_connection(connection);
        if holder.is_none_or(|it| request.is_none() && it.serves.is_none()) {
            return self.state.outside.names_mut().abandon(&done);
        }
        self.state.outside.names_mut().finish(done);
        match request {
            Some(request) => self.answer(connection, request, self.clock.mono()),
            None => self.register_again(connection),
        }
        self.state.outside.names_mut().discard_result();
    }

    /// Handles the loss of a machine's network namespace. If the directory's sockets were in that
    /// namespace, network names send no more packets, but call the directory's code directly.
    pub(super) fn network_lost(&mut self, station: usize) {
        self.controller
            .take_if(|it| usize::from(it.station.0) == station);
    }

    fn job(&mut self, holder: &Holder, request: Option<&ToLab>) -> Option<(Job, PathBuf)> {
        let serves = holder.serves.as_ref();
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
            Some(ToLab::Works | ToLab::Failed(_) | ToLab::Host { .. } | ToLab::Resource { .. }) => {
                return None;
            }
        };
        let ResourceParameters::NetworkName { name, .. } = parameters else {
            return None;
        };
        let sends_netbios = self.state.outside.names().answers_netbios(name);
        let running = self.controller_for(holder.node)?.running.clone();
        let domain = &self.state.plan.directory.as_ref()?.domain;
        let services = Box::new(Packets::new(
            running,
            domain,
            sends_netbios,
            holder.host.clone(),
        ));
        let network = self.network_of(holder.node)?;
        let (of, clocks) = ((holder.node, holder.resource), self.clocks());
        let job = self.state.outside.job(
            of,
            (parameters, task),
            (&self.state.networks, clocks),
            services,
        );
        Some((job, network))
    }

    /// Returns the domain controller if a node's packets reach it and come back. Otherwise no
    /// packets are sent, and the lab's model of the networks decides the result at once, as in the
    /// simulator.
    fn controller_for(&self, node: NodeId) -> Option<&Controller> {
        let (controller, me) = (self.controller.as_ref()?, Station::from(node));
        let networks = &self.state.networks;
        let there = networks
            .of(me)
            .any(|it| networks.reaches(it, me, controller.station));
        let back = networks.reaches(controller.network, controller.station, me);
        (there && back).then_some(controller)
    }

    /// Returns the network namespace of a member.
    fn network_of(&self, node: NodeId) -> Option<PathBuf> {
        let own = self.sockets_of(node.index())?.namespace;
        own.or_else(|| self.server(node)?.network())
    }
}

/// Runs a job in a network namespace.
fn run_in(network: &Path, job: Job) -> Option<Done> {
    // If the namespace is gone, give up rather than send from this computer's own network.
    rhs::enter(network).ok()?;
    Some(job.run())
}
