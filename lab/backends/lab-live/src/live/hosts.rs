//! The lab's side of its connections with resource hosts, the processes that run a node's
//! resources. The lab tracks what each resource *serves* (provides to clients while online, such as
//! an address or a name), and sends the hosts the faults that are injected into resources.

use std::io::Write;
use std::os::unix::net::UnixStream;
use std::sync::Arc;
use std::thread;
use std::time::Duration;

use base::{EntryName, NodeId, ResourceId, Timestamp, code};
use lab_backend::Backend;
use lab_environment::outside::Outside;
use rhs::frames;
use rhs::outside::{FromLab, ToLab};
use top::rcm::ResourceParameters;

use super::Live;
use super::catch_up::ReportCounter;
use super::domain::Holder;
use super::history::{Event, Instance};
use super::input::{ConnectionId, Input};

/// One connection of a resource host.
#[derive(Debug)]
pub(super) struct Connection {
    stream: UnixStream,
    who: Option<Who>,
    /// Whether a fault has broken the connection's resource, and the resource has not been released
    /// or started since.
    is_broken: bool,
    /// A token whose drop cancels this connection's background requests to Active Directory and
    /// DNS.
    exists: Arc<()>,
}

/// The party behind a connection.
#[derive(Debug)]
enum Who {
    /// A resource host on this node, which receives its faults over the connection.
    Host(NodeId),
    /// A single resource.
    Resource {
        node: NodeId,
        resource: ResourceId,
        /// The parameters with which it is serving, if it is.
        parameters: Option<ResourceParameters>,
    },
}

impl Connection {
    fn say(&mut self, message: &FromLab) {
        // A failed write is ignored, because the reading thread reports the closed connection.
        let _gone = frames::write(&mut self.stream, message);
    }

    /// Returns whether the other end is closed, as it is once its process has ended.
    fn is_closed(&self) -> bool {
        (&self.stream).write(&[]).is_err()
    }

    fn resource(&self) -> Option<ResourceId> {
        match self.who {
            Some(Who::Resource { resource, .. }) => Some(resource),
            _ => None,
        }
    }

    fn node(&self) -> Option<NodeId> {
        self.who.as_ref().map(|who| match who {
            Who::Host(node) | Who::Resource { node, .. } => *node,
        })
    }
}

impl Live {
    pub(super) fn connected(&mut self, id: ConnectionId, stream: UnixStream) {
        let (who, is_broken) = (None, false);
        self.connections.insert(
            id,
            Connection {
                stream,
                who,
                is_broken,
                exists: Arc::default(),
            },
        );
    }

    pub(super) fn on_host_message(&mut self, id: ConnectionId, message: ToLab, at: Timestamp) {
        if let ToLab::Failed(failure) = message {
            self.program_failed(id, failure, at);
        } else if let Some(node) = self.reports_needed_for(id, &message) {
            let inbox = self.sender.clone();
            thread::spawn(move || {
                node.catch_up();
                let _closing = inbox.send(Input::CaughtUp(id, message));
            });
        } else if !self.send_packets(id, Some(&message)) {
            self.answer(id, message, at);
        } else if message == ToLab::Release
            && let Some(Holder {
                node,
                resource,
                serves: Some(name),
                ..
            }) = self.holder_of_connection(id)
        {
            // The resource counts as stopped at once, however long its deregistration takes.
            self.stop_serving(at, (node, resource), &name);
        }
    }

    /// Returns the counter of the node's state reports if they must all reach the lab before
    /// `request` is served; `None` if the request need not wait. The lab's simulated SQL Server
    /// decides by the node's cluster database whether an availability group's replica comes online,
    /// and the host's request can overtake the node's report of the database change that caused the
    /// request.
    fn reports_needed_for(&self, id: ConnectionId, request: &ToLab) -> Option<ReportCounter> {
        let is_replica = matches!(request, ToLab::Acquire(it) if it.kind().is_replicated());
        let node = self.connections.get(&id)?.node().filter(|_| is_replica)?;
        self.server(node)?.heard.clone()
    }

    /// Returns the resource behind a connection.
    pub(super) fn holder_of_connection(&self, id: ConnectionId) -> Option<Holder> {
        let connection = self.connections.get(&id)?;
        let Some(Who::Resource {
            node,
            resource,
            parameters,
        }) = &connection.who
        else {
            return None;
        };
        Some(Holder {
            node: *node,
            resource: *resource,
            serves: parameters.clone(),
            host: Arc::downgrade(&connection.exists),
        })
    }

    /// Answers the request of a connection with an error.
    pub(super) fn refuse(&mut self, id: ConnectionId, code: u32) {
        if let Some(connection) = self.connections.get_mut(&id) {
            connection.say(&FromLab::Answer(code));
        }
    }

    pub(super) fn answer(&mut self, id: ConnectionId, message: ToLab, at: Timestamp) {
        let Some(mut connection) = self.connections.remove(&id) else {
            return;
        };
        match (message, &mut connection.who) {
            (ToLab::Host { node, .. }, _) => {
                connection.who = Some(Who::Host(node));
                for resource in self.state.scripts.resources() {
                    connection.say(&self.script_of(resource, node));
                }
                connection.say(&FromLab::Answer(0));
            }
            (ToLab::Resource { node, resource }, _) => {
                connection.who = Some(Who::Resource {
                    node,
                    resource,
                    parameters: None,
                });
            }
            (
                request,
                Some(Who::Resource {
                    node,
                    resource,
                    parameters,
                }),
            ) => {
                let (node, resource) = (*node, *resource);
                let changes_hold = matches!(request, ToLab::Acquire(_) | ToLab::Release);
                if changes_hold {
                    connection.is_broken = false;
                    self.drop_closed_connections(Some(resource), at);
                    lab_backend::update_products(self);
                }
                let answer = self.serve(node, resource, parameters, request);
                if changes_hold {
                    self.record_hold(at, (node, resource), parameters.as_ref());
                }
                self.send_name_result(id, node, resource, parameters);
                connection.say(&answer.unwrap_or_else(FromLab::Answer));
            }
            (_, Some(Who::Host(_)) | None) => return,
        }
        self.connections.insert(id, connection);
        self.count_runs();
    }

    /// Serves a resource's request; an error is a Windows error code.
    fn serve(
        &mut self,
        node: NodeId,
        resource: ResourceId,
        serves: &mut Option<ResourceParameters>,
        request: ToLab,
    ) -> Result<FromLab, u32> {
        let (awake, clocks) = (self.awake(), self.clocks());
        let (networks, left_over) = (&self.state.networks, self.virtual_machine(resource));
        match request {
            ToLab::Acquire(parameters) => {
                if self.state.outside.is_crowded(node, resource) {
                    return Err(code::NO_SYSTEM_RESOURCES);
                }
                self.state
                    .outside
                    .acquire(node, resource, &parameters, networks, awake, clocks)?;
                *serves = Some(parameters);
            }
            ToLab::Release => {
                if let Some(parameters) = serves.take().or(left_over) {
                    self.state
                        .outside
                        .retire(node, resource, &parameters, networks, clocks);
                }
            }
            ToLab::Works => {
                let parameters = serves.as_ref().ok_or(code::RESOURCE_FAILED)?;
                self.state
                    .outside
                    .examine(node, resource, parameters, networks, clocks);
                if !self
                    .state
                    .outside
                    .works(node, resource, parameters, networks)
                {
                    return Err(Outside::failure(parameters));
                }
            }
            ToLab::Control {
                code,
                input,
                parameters,
            } => {
                let asked = (code, input.as_slice());
                let parameters = serves.as_ref().unwrap_or(&parameters);
                return self
                    .state
                    .outside
                    .control(node, resource, parameters, asked, networks, clocks)
                    .map(FromLab::Controlled);
            }
            ToLab::Host { .. } | ToLab::Resource { .. } | ToLab::Failed(_) => {
                return Err(code::RESOURCE_FAILED);
            }
        }
        Ok(FromLab::Answer(0))
    }

    /// Repeats the daily registration of the network name behind a connection.
    pub(super) fn register_again(&mut self, id: ConnectionId) {
        let Some(mut connection) = self.connections.remove(&id) else {
            return;
        };
        if let Some(Who::Resource {
            node,
            resource,
            parameters,
        }) = &mut connection.who
            && let Some(serves) = parameters
        {
            let (clocks, asks) = (self.clocks(), (*node, *resource));
            self.state
                .outside
                .register_again(asks.0, asks.1, serves, &self.state.networks, clocks);
            self.send_name_result(id, asks.0, asks.1, parameters);
        }
        self.connections.insert(id, connection);
    }

    /// Removes a closed connection, and releases what its resource served.
    pub(super) fn on_host_closed(&mut self, id: ConnectionId, at: Timestamp) {
        if let Some(connection) = self.connections.remove(&id) {
            self.release(connection, at);
        }
    }

    /// Removes the closed connections of one resource, or of all, without waiting for their reading
    /// threads to report them.
    pub(super) fn drop_closed_connections(&mut self, of: Option<ResourceId>, at: Timestamp) {
        self.drop_connections(at, |it| {
            (of.is_none() || it.resource() == of) && it.is_closed()
        });
    }

    fn drop_connections(&mut self, at: Timestamp, is_gone: impl Fn(&Connection) -> bool) {
        let gone = self.connections.iter().filter(|(_, it)| is_gone(it));
        let gone: Vec<ConnectionId> = gone.map(|(id, _)| *id).collect();
        gone.into_iter().for_each(|id| self.on_host_closed(id, at));
    }

    /// Records for the invariant checkers what a resource on a node serves from `at` on and, if the
    /// resource runs a program, scans for its processes.
    fn record_hold(&mut self, at: Timestamp, of: Instance, serves: Option<&ResourceParameters>) {
        let event = match serves {
            Some(parameters) => Event::Started(of, Box::new(parameters.clone())),
            None => Event::Stopped(of),
        };
        self.checks.history.record(at, event);
        if self.is_program(of.1) {
            self.scan_programs();
        }
    }

    /// Iterates over the connection ids of a node's resource hosts that have not ended.
    pub(super) fn hosts_of_node(&self, node: NodeId) -> impl Iterator<Item = u64> {
        let is_host = move |it: &Connection| matches!(it.who, Some(Who::Host(of)) if of == node);
        let all = self.connections.iter();
        let hosts = all.filter(move |(_, it)| is_host(it) && !it.is_closed());
        hosts.map(|(id, _)| id.0)
    }

    /// Returns whether a host that has not ended has opened a resource.
    pub(super) fn has_connection_of(&self, resource: ResourceId) -> bool {
        let mut all = self.connections.values();
        all.any(|it| it.resource() == Some(resource) && !it.is_closed())
    }

    /// Removes all connections of a node whose hosts have ended.
    pub(super) fn forget_hosts(&mut self, node: NodeId) {
        self.drop_connections(self.clock.mono(), |it| it.node() == Some(node));
    }

    /// Stops the virtual machines on a node that has lost power. They need this separate step
    /// because they survive the end of the node's resource hosts.
    pub(super) fn stop_guests(&mut self, node: NodeId) {
        let here = self
            .state
            .outside
            .running()
            .filter(|(_, on)| on.contains(node));
        let guests = here.filter_map(|(id, _)| Some((id, self.virtual_machine(id)?)));
        for (resource, parameters) in guests.collect::<Vec<_>>() {
            self.stop_serving(self.clock.mono(), (node, resource), &parameters);
        }
    }

    fn virtual_machine(&self, resource: ResourceId) -> Option<ResourceParameters> {
        let settings = self.state.plan.model.resources.get(&resource);
        settings
            .filter(|it| it.kind().is_machine())
            .map(|it| it.parameters.clone())
    }

    fn release(&mut self, connection: Connection, at: Timestamp) {
        if let Some(Who::Resource {
            node,
            resource,
            parameters: Some(parameters),
        }) = connection.who
            && !parameters.kind().is_machine()
        {
            self.stop_serving(at, (node, resource), &parameters);
        }
    }

    fn stop_serving(&mut self, at: Timestamp, of: Instance, served: &ResourceParameters) {
        self.state.outside.release(of.0, of.1, served);
        self.record_hold(at, of, None);
        self.count_runs();
    }

    fn count_runs(&mut self) {
        self.state.changes += u64::from(!self.state.outside.take_changes().is_empty());
    }

    /// Returns the message with a resource's fault script, which tells a host on this node how each
    /// entry point of the resource is to misbehave.
    fn script_of(&self, resource: ResourceId, node: NodeId) -> FromLab {
        let of_entry = |entry| {
            let mut script = self.state.scripts.of(resource, node, entry);
            script.slow = self.clock.real(script.slow).min(SLOW_MAX);
            (entry, script)
        };
        let script = EntryName::ALL.map(of_entry).into();
        FromLab::Script { resource, script }
    }

    /// Sends a resource's current fault script to every host and cluster service.
    pub(super) fn tell_script(&mut self, resource: ResourceId) {
        for node in self.state.plan.all().iter() {
            self.tell_hosts_of(node, &self.script_of(resource, node));
            self.tell_faults(node);
        }
    }

    /// Sends a node's cluster service those faults of resource entry points that the service
    /// applies itself.
    pub(super) fn tell_faults(&self, node: NodeId) {
        if let Some(server) = self.server(node) {
            server.tell_faults(lab_backend::faults::scripts_of_service(&self.state, node));
        }
    }

    /// Sends a message to the hosts of one node.
    pub(super) fn tell_hosts_of(&mut self, node: NodeId, message: &FromLab) {
        for connection in self.connections.values_mut() {
            if matches!(connection.who, Some(Who::Host(of)) if of == node) {
                connection.say(message);
            }
        }
    }

    pub(super) fn tell_hosts(&mut self, message: &FromLab) {
        for connection in self.connections.values_mut() {
            if let Some(Who::Host(_)) = connection.who {
                connection.say(message);
            }
        }
    }

    /// Breaks a resource where it runs, until it is restarted.
    pub(super) fn break_resource(&mut self, resource: ResourceId) {
        let connections = self.connections.values_mut();
        for connection in connections.filter(|it| it.resource() == Some(resource)) {
            connection.is_broken = true;
        }
        self.state.changes += 1;
        self.tell_hosts(&FromLab::Break(resource));
    }

    /// Returns whether a fault keeps a resource from working on a node, detected or not.
    pub(super) fn is_faulted(&self, node: NodeId, resource: ResourceId) -> bool {
        let mut broken = self.connections.values().filter(|it| it.is_broken);
        self.state.scripts.is_broken(resource, node)
            || broken.any(|it| (it.node(), it.resource()) == (Some(node), Some(resource)))
    }
}

/// The longest delay that a fault script may add to a call; it is as good as a hang.
const SLOW_MAX: Duration = Duration::from_secs(3_600);
